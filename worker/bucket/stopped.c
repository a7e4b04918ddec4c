/* SPDX-License-Identifier: MPL-2.0 */
/* The offline commands of a bucket worker, on the main thread. They open the store
 * without its background threads, so no object is deleted meanwhile. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/memory.h"
#include "common/units.h"
#include "msgs/mark.h"
#include "worker/bucket/bucket_private.h"

enum { PREFIX_MIN = 8 }; /* characters of a chunk ID */

typedef struct stopped {
    const char *dir;
    mark_t mark;
    bucket_t *bucket;
} stopped_t;

static int stopped_open (stopped_t *self, const char *dir,
                         const cluster_bucket_t *bucket, bool rebuild, dfs_error_t *err)
{
    int rc = mark_read (dir, &self->mark, err);
    dfs_error_t why;

    if (rc < 0)
        return rc;
    self->dir = dir;
    store_config_t config = {
        .dirs = &self->dir, .n_dirs = 1, .node = self->mark.node, .bucket = bucket};
    memcpy (config.cluster_id, self->mark.cluster_id, sizeof config.cluster_id);
    self->bucket = bucket_load (&config, rebuild, &why);
    return self->bucket ? DFS_OK : fail (err, why.code, "%s", why.text);
}

static void stopped_close (stopped_t *self)
{
    store_close (&(store_t *){(void *)self->bucket});
}

int bucket_rebuild_index (const char *dir, const cluster_bucket_t *bucket,
                          dfs_error_t *err)
{
    stopped_t stopped = {0};
    int rc = stopped_open (&stopped, dir, bucket, true, err);

    stopped_close (&stopped);
    return rc;
}

/* Counts the objects in a listing, because the index may lack those of the owner. */
static int preview_takeover (bucket_t *self, FILE *out, dfs_error_t *err)
{
    s3_page_t *page = memory_zalloc (sizeof *page);
    uint64_t objects = 0, bytes = 0;
    char size[32];
    object_t object;
    int rc = bucket_describe_owner (self, out, err);

    for (bool more = true; more && rc == DFS_OK; more = *page->next.token) {
        rc = bucket_list_page (self, page, S3_PAGE, err);
        for (size_t i = 0; i < page->n; i++)
            if (object_parse (&object, page->objects[i].name)) {
                objects++;
                bytes += page->objects[i].size;
            }
    }
    free (page);
    if (rc == DFS_OK)
        fprintf (out,
                 "would take over %" PRIu64 " object%s (%s); reclaim would then delete "
                                            "all that no file of this cluster uses\n",
                 objects, objects == 1 ? "" : "s",
                 units_format_size (size, sizeof size, bytes));
    return rc;
}

/* The rebuild empties the quarantine, so that no earlier drop deletes an object. */
int bucket_take_over (const char *dir, const cluster_bucket_t *bucket, bool dry_run,
                      FILE *out, dfs_error_t *err)
{
    stopped_t stopped = {0};
    int rc = stopped_open (&stopped, dir, bucket, !dry_run, err);

    if (rc == DFS_OK)
        rc = dry_run ? preview_takeover (stopped.bucket, out, err)
                     : bucket_become_owner (stopped.bucket, err);
    if (rc == DFS_OK && !dry_run)
        fprintf (out, "%s now owns the objects of worker %s in %s\n", dir,
                 stopped.mark.node, bucket->url);
    stopped_close (&stopped);
    return rc;
}

typedef int (visit_f) (bucket_t *bucket, const row_t *row, void *arg, dfs_error_t *err);

static int visit_rows (const char *dir, const cluster_bucket_t *bucket, visit_f *visit,
                       void *arg, dfs_error_t *err)
{
    stopped_t stopped = {0};
    int rc = stopped_open (&stopped, dir, bucket, false, err);
    row_t row;

    for (const object_t *after = NULL;
         rc == DFS_OK &&
         (rc = ledger_next (stopped.bucket->ledger, after, &row, err)) == 1;
         after = &row.object)
        rc = visit (stopped.bucket, &row, arg, err);
    stopped_close (&stopped);
    return rc;
}

static int print_object (bucket_t *bucket, const row_t *row, void *out,
                         dfs_error_t *err)
{
    static const char *const states[] = {[ROW_LIVE] = "live",
                                         [ROW_STANDBY] = "standby",
                                         [ROW_DROPPED] = "dropped",
                                         [ROW_RETIRED] = "retired",
                                         [ROW_DELETING] = "deleting"};
    char name[S3_NAME_MAX];

    (void)err;
    fprintf (out, "object=%s%s state=%s\n", s3_client_prefix (bucket->s3),
             object_name (&row->object, name), states[row->state]);
    return DFS_OK;
}

int bucket_dump (const char *dir, const cluster_bucket_t *bucket, FILE *out,
                 dfs_error_t *err)
{
    return visit_rows (dir, bucket, print_object, out, err);
}

static int print_dropped (bucket_t *bucket, const row_t *row, void *out,
                          dfs_error_t *err)
{
    char chunk[COPYKEY_TEXT], when[32];
    time_t since = (time_t)(row->since / SEC);
    struct tm tm;

    (void)bucket;
    (void)err;
    if (row->state != ROW_DROPPED)
        return DFS_OK;
    strftime (when, sizeof when, "%Y-%m-%dT%H:%M:%SZ", gmtime_r (&since, &tm));
    fprintf (out, "chunk=%s length=%" PRIu32 " birth=%" PRIu64 " since=%s\n",
             copykey_text (&row->object.key, chunk), row->object.true_len,
             row->object.birth, when);
    return DFS_OK;
}

int bucket_quarantine (const char *dir, const cluster_bucket_t *bucket, FILE *out,
                       dfs_error_t *err)
{
    return visit_rows (dir, bucket, print_dropped, out, err);
}

typedef struct selection {
    const char *prefix; /* of the chunk IDs */
    bool restore;       /* false: the chunks are only counted */
    uint64_t n;
    copykey_t last;
} selection_t;

static int select_dropped (bucket_t *bucket, const row_t *row, void *arg,
                           dfs_error_t *err)
{
    selection_t *selection = arg;
    const copykey_t *key = &row->object.key;
    char chunk[COPYKEY_TEXT];

    if (row->state != ROW_DROPPED ||
        (selection->n > 0 && copykey_cmp (key, &selection->last) == 0) ||
        strncmp (copykey_text (key, chunk), selection->prefix,
                 strlen (selection->prefix)) != 0)
        return DFS_OK;
    int rc = selection->restore ? bucket_restore ((void *)bucket, key, err) : DFS_OK;
    if (rc == DFS_OK) {
        selection->n++;
        selection->last = *key;
    }
    return rc == DFS_ENOENT ? DFS_OK : rc; /* the chunk has a live object */
}

int bucket_take_back (const char *dir, const cluster_bucket_t *bucket,
                      const char *chunk, uint64_t *count, dfs_error_t *err)
{
    selection_t selection = {.prefix = chunk ? chunk : ""};

    *count = 0;
    if (chunk && strlen (chunk) < PREFIX_MIN)
        return fail (err, DFS_EUSAGE, "%s: give at least %d characters of the chunk ID",
                     chunk, PREFIX_MIN);
    int rc = chunk ? visit_rows (dir, bucket, select_dropped, &selection, err) : DFS_OK;
    if (rc < 0)
        return rc;
    if (selection.n > 1)
        return fail (err, DFS_EUSAGE,
                     "%s matches %" PRIu64
                     " chunks in %s: give more characters of the chunk ID",
                     chunk, selection.n, dir);
    selection = (selection_t){.prefix = selection.prefix, .restore = true};
    rc = visit_rows (dir, bucket, select_dropped, &selection, err);
    *count = selection.n;
    return rc;
}
