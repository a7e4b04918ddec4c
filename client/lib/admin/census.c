/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_census, which adds up the broker's counts page by page. The pages
 * follow the order of the digests, so the first ones are a uniform sample. Any thread
 * may call the function. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/admin/storage.h"
#include "common/bytes.h"
#include "common/memory.h"

#define FAILURES_MAX 4096

/* The counters that are sums over the pages. */
#define SUMS(X)                                                                        \
    X (replicated_chunks), X (replicas), X (coded_chunks), X (bucket_chunks),          \
        X (small_chunks), X (small_bytes), X (large_chunks), X (large_bytes),          \
        X (unreadable_chunks), X (unreadable_bytes), X (degraded_chunks),              \
        X (exposed_chunks), X (unplaceable_chunks), X (repair_replicas),               \
        X (repair_shards), X (repair_bytes)
#define ADD(field)   (census->field += page->field)
#define SCALE(field) (census->field = (uint64_t)((double)census->field * factor + 0.5))

typedef struct failures {
    Dfs__Failure rows[FAILURES_MAX];
    Dfs__Failure *pointers[FAILURES_MAX];
    size_t n;
} failures_t;

/* --- names --- */

/* DISK 0 stands for the whole worker. */
static int add_failure (failures_t *self, uint32_t worker, uint32_t disk,
                        dfs_error_t *err)
{
    if (self->n == FAILURES_MAX)
        return fail (err, DFS_ETOOBIG, "cannot predict more than %d failures at once",
                     FAILURES_MAX);
    Dfs__Failure *row = self->pointers[self->n] = &self->rows[self->n];

    self->n++;
    dfs__failure__init (row);
    row->worker = worker;
    row->has_disk = disk > 0;
    row->disk = disk;
    return DFS_OK;
}

/* Returns the number in TEXT, or 0 if TEXT is not the number of a disk. */
static uint32_t parse_disk (const char *text)
{
    size_t digits = strspn (text, "0123456789");

    return digits <= 4 && !text[digits] ? (uint32_t)strtoul (text, NULL, 10) : 0;
}

/* The name of a worker takes precedence over a failure domain. */
static int resolve (failures_t *self, const dfs_status_t *status, const char *name,
                    dfs_error_t *err)
{
    size_t before = self->n, len = strlen (name);
    int rc = DFS_OK;

    for (size_t i = 0; i < status->n_workers; i++) {
        const dfs_worker_info_t *worker = &status->workers[i];
        size_t own = strlen (worker->name);

        if (strncmp (name, worker->name, own) != 0)
            continue;
        if (!name[own])
            return add_failure (self, worker->id, 0, err);
        if (name[own] == ':' && parse_disk (name + own + 1) > 0)
            return add_failure (self, worker->id, parse_disk (name + own + 1), err);
    }
    for (size_t i = 0; i < status->n_workers && len > 0 && rc == DFS_OK; i++) {
        const char *location = status->workers[i].location;

        if (strncmp (location, name, len) == 0 &&
            (!location[len] || location[len] == '/'))
            rc = add_failure (self, status->workers[i].id, 0, err);
    }
    if (rc == DFS_OK && self->n == before)
        return fail (err, DFS_ENOENT, "no such worker, disk or failure domain: '%s'",
                     name);
    return rc;
}

static int resolve_all (dfs_t *dfs, const char *const *names, size_t n, failures_t *out,
                        dfs_error_t *err)
{
    dfs_status_t status = {0};
    int rc = dfs_status (dfs, &status, err);

    if (rc == DFS_OK && !storage_has_census (&status))
        rc = fail (err, DFS_EVERSION,
                   "the broker is too old to count chunks: upgrade the brokers");
    for (size_t i = 0; i < n && rc == DFS_OK; i++)
        rc = resolve (out, &status, names[i], err);
    dfs_status_clear (&status);
    return rc;
}

/* --- pages --- */

/* Adds the page that starts at FROM to CENSUS, and advances FROM. Returns 1 if more
 * pages follow. */
static int add_page (dfs_t *dfs, failures_t *failures, uint8_t from[32],
                     dfs_census_t *census, dfs_error_t *err)
{
    SCOPED Dfs__CensusReply *page = NULL;
    const int rc =
        client_ask (dfs,
                    MESSAGE (Census, census, WITH (from, DATA (from, 32)),
                             .failures = failures->pointers, .n_failures = failures->n),
                    &page, err);

    if (rc < 0)
        return rc;
    SUMS (ADD);
    census->workers_left = page->workers_left;
    census->bytes_free = page->bytes_free;
    if (!page->has_next)
        return 0;
    if (page->next.len != 32 || memcmp (page->next.data, from, 32) <= 0)
        return fail (err, DFS_EPROTO, "the broker's census does not advance");
    memcpy (from, page->next.data, 32);
    return 1;
}

static uint64_t chunks_counted (const dfs_census_t *census)
{
    return census->replicated_chunks + census->coded_chunks + census->bucket_chunks;
}

/* Scales the counts of the digests before END to all digests. */
static void extrapolate (dfs_census_t *census, const uint8_t end[32])
{
    double factor = (double)UINT32_MAX / ((double)get_be32 (end) + 1);

    census->sample = chunks_counted (census);
    SUMS (SCALE);
}

int dfs_census (dfs_t *dfs, const char *const *failures, size_t n, uint64_t max_chunks,
                dfs_census_t *census, dfs_error_t *err)
{
    failures_t *resolved = memory_zalloc (sizeof *resolved);
    dfs_census_t total = {0};
    uint8_t from[32] = {0};
    int rc = resolve_all (dfs, failures, n, resolved, err);

    if (rc == DFS_OK)
        do
            rc = add_page (dfs, resolved, from, &total, err);
        while (rc > 0 && (max_chunks == 0 || chunks_counted (&total) < max_chunks));
    free (resolved);
    if (rc < 0)
        return rc;
    if (rc > 0)
        extrapolate (&total, from);
    *census = total;
    return DFS_OK;
}
