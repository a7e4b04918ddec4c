/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_stat and its batch forms. One operation in the I/O thread sends the
 * paths in batches, and keeps several batches in flight. The calling thread then
 * repeats the paths that belong to other clusters. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/namespace/stat.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/at.h"
#include "client/lib/session/client.h"
#include "client/lib/util/attr.h"
#include "common/memory.h"
#include "msgs/transport/envelope.h"

#define STAT_BATCH     512 /* paths in one request */
#define STAT_BYTES     (512 * 1024)
#define STAT_IN_FLIGHT 4

void dfs_stat_clear (dfs_stat_t *st)
{
    if (!st)
        return;
    free (st->target);
    st->target = NULL;
}

typedef struct stats {
    op_t op;
    const char *const *paths;
    size_t n, next, done, in_flight;
    bool follow;
    dfs_stat_t *st;
    tree_entry_t *extra; /* may be NULL */
    int *codes;
    dfs_error_t err; /* the first failure */
} stats_t;

typedef struct stat_batch {
    stats_t *stats;
    size_t first, n;
} stat_batch_t;

static void stat_end (stats_t *stats, int code, const char *text)
{
    requests_cancel (stats->op.dfs->requests, &stats->op, free);
    op_end (&stats->op, code, text, NULL, 0);
}

static void store_results (stat_batch_t *batch, const Dfs__StatReply *reply)
{
    stats_t *stats = batch->stats;

    for (size_t i = 0; i < batch->n; i++) {
        const Dfs__StatResult *result = reply->results[i];
        size_t at = batch->first + i;
        stats->codes[at] = result->code < 0       ? result->code
                           : result->attr != NULL ? 0
                                                  : DFS_EPROTO;
        if (stats->codes[at] < 0) {
            if (stats->err.code == 0)
                fail (&stats->err, stats->codes[at], "%s",
                      result->text ? result->text : dfs_error_text (result->code));
            continue;
        }
        attr_to_stat (result->attr, &stats->st[at]);
        attr_target (result->attr, &stats->st[at]);
        stats->st[at].inode ^= route_inode_tag (stats->op.dfs);
        if (stats->extra) {
            stats->extra[at] = attr_to_entry (result->attr);
            stats->extra[at].inode = stats->st[at].inode;
        }
    }
}

static void stat_send_batches (stats_t *stats);

static void stat_done (void *arg, int code, const Dfs__Envelope *reply,
                       const dfs_error_t *err)
{
    stat_batch_t *batch = arg;
    stats_t *stats = batch->stats;

    op_progress (&stats->op);
    stats->in_flight--;
    stats->done += batch->n;
    if (code == 0 && (reply->body_case != DFS__ENVELOPE__BODY_STAT_REPLY ||
                      reply->stat_reply->n_results != batch->n))
        stat_end (stats, DFS_EPROTO, WRONG_REPLY);
    else if (code < 0)
        stat_end (stats, code, err->text);
    else {
        store_results (batch, reply->stat_reply);
        if (stats->done == stats->n)
            stat_end (stats, 0, NULL);
        else
            stat_send_batches (stats);
    }
    free (batch);
}

/* Sends as many of the remaining paths as fit into one request. Returns false if the
 * request is too large. */
static bool stat_send (stats_t *stats)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    ProtobufCBinaryData paths[STAT_BATCH];
    size_t n = 0, bytes = 0;

    while (n < STAT_BATCH && stats->next + n < stats->n && bytes < STAT_BYTES) {
        paths[n] = at_path ((dfs_at_t){0, stats->paths[stats->next + n]});
        if (paths[n].len > STAT_BYTES)
            return false;
        bytes += paths[n++].len;
    }
    stat_batch_t *batch = memory_zalloc (sizeof *batch);
    *batch = (stat_batch_t){.stats = stats, .first = stats->next, .n = n};
    Dfs__Stat *request = MESSAGE (Stat, stat, .paths = paths, .n_paths = n,
                                  WITH (follow, stats->follow));
    envelope_put (&env, &request->base);
    stats->next += n;
    stats->in_flight++;
    if (requests_send (stats->op.dfs->requests, &stats->op, &env, 0, stat_done,
                       batch) != 0)
        return true;
    free (batch);
    return false;
}

static void stat_send_batches (stats_t *stats)
{
    while (stats->next < stats->n && stats->in_flight < STAT_IN_FLIGHT)
        if (!stat_send (stats)) {
            stat_end (stats, DFS_ENAMETOOLONG, "path is too long");
            return;
        }
}

static void stat_begin (op_t *op)
{
    stat_send_batches ((stats_t *)op);
}

static void stat_abort (op_t *op, int code, const char *text)
{
    stat_end ((stats_t *)op, code, text);
}

/* Looks up the paths in the cluster of DFS only. */
static int stat_local (dfs_t *dfs, stats_t *stats, dfs_error_t *err)
{
    static const op_kind_t kind = {.begin = stat_begin, .abort = stat_abort};
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    for (size_t i = 0; i < stats->n; i++) {
        memset (&stats->st[i], 0, sizeof stats->st[i]);
        stats->codes[i] = DFS_EUNAVAIL;
    }
    if (stats->n > 0)
        rc = call_run (&call, &stats->op, &kind, err);
    call_end (&call);
    return rc;
}

int stat_many_local (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                     dfs_stat_t *st, int *codes, dfs_error_t *err)
{
    stats_t stats = {
        .paths = paths, .n = n, .follow = follow, .st = st, .codes = codes};
    int rc = stat_local (dfs, &stats, err);

    return rc < 0 ? rc : call_first_failure (codes, n, stats.err.text, err);
}

/* --- paths in other clusters --- */

static const char *stat_remote_path (size_t i, void *arg)
{
    const stats_t *stats = arg;

    return stats->codes[i] == DFS_EELSEWHERE ? stats->paths[i] : NULL;
}

static void stat_failed (size_t i, const dfs_error_t *err, void *arg)
{
    stats_t *stats = arg;

    stats->codes[i] = err->code;
    stats->err = *err;
}

static void stat_remote (dfs_t *dfs, const size_t *which, const char *const *paths,
                         size_t n, void *arg)
{
    stats_t *stats = arg;
    dfs_stat_t *st = memory_calloc (n, sizeof *st);
    tree_entry_t *extra = memory_calloc (n, sizeof *extra);
    int *codes = memory_calloc (n, sizeof *codes);
    dfs_error_t err = {0};

    for (size_t i = 0; i < n; i++)
        codes[i] = DFS_EUNAVAIL;
    if (stat_with_extra (dfs, paths, n, stats->follow, st, extra, codes, &err) < 0)
        stats->err = err;
    for (size_t i = 0; i < n; i++) {
        stats->st[which[i]] = st[i];
        stats->codes[which[i]] = codes[i];
        if (stats->extra)
            stats->extra[which[i]] = extra[i];
    }
    free (st);
    free (extra);
    free (codes);
}

int stat_with_extra (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                     dfs_stat_t *st, tree_entry_t *extra, int *codes, dfs_error_t *err)
{
    stats_t stats = {.paths = paths,
                     .n = n,
                     .follow = follow,
                     .st = st,
                     .extra = extra,
                     .codes = codes};
    const route_items_t items = {.n = n,
                                 .path = stat_remote_path,
                                 .failed = stat_failed,
                                 .run = stat_remote,
                                 .arg = &stats,
                                 .reads = true};
    int rc = stat_local (dfs, &stats, err);

    if (rc < 0)
        return rc;
    if (stats.err.code < 0) {
        if (stats.err.code == DFS_EELSEWHERE) /* the other cluster may succeed */
            stats.err = (dfs_error_t){0};
        route_items (dfs, &items);
    }
    return call_first_failure (codes, n, stats.err.text, err);
}

int dfs_stat_many (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                   dfs_stat_t *st, int *codes, dfs_error_t *err)
{
    return stat_with_extra (dfs, paths, n, follow, st, NULL, codes, err);
}

int dfs_stat (dfs_t *dfs, const char *path, bool follow, dfs_stat_t *st,
              dfs_error_t *err)
{
    int code, rc;

    ROUTE (dfs, path, true, rc, err,
           stat_many_local (dfs, &path, 1, follow, st, &code, err));
    return rc;
}
