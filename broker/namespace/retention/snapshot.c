/* SPDX-License-Identifier: MPL-2.0 */
/* Creates, removes and lists the rows of the table `snapshot`. snapshot_retain.c
 * manages the history records that the snapshots retain. */
#include "broker/namespace/retention/snapshot.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/lock.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/history/snapshot_table.h"
#include "broker/namespace/history/time_index.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/job.h"
#include "msgs/path.h"

enum {
    SNAPSHOT_PAGE = 2000, /* rows in one reply */
};

#define READER_NS     (3600ULL * 1000000000) /* lifetime of a reader snapshot */
#define READER_PREFIX '~'                    /* starts only reader snapshot names */

/* --- creating and removing snapshots --- */

int snapshot_check_name (const char *name, dfs_error_t *err)
{
    size_t len = strlen (name);
    bool valid = len <= 64 && isalpha ((unsigned char)name[0]);
    for (size_t i = 0; i < len; i++)
        valid = valid && (isalnum ((unsigned char)name[i]) || strchr ("-_.:", name[i]));
    return valid ? 0
                 : fail_reason (err, DFS_EINVAL, REASON_SNAPSHOT_NAME_INVALID, name);
}

/* Counts the reader snapshots into *N if READERS is set, or else the named snapshots.
 * If the whole table has fewer than MAX rows, the scan is skipped and *N is 0. Returns
 * 0 or a negative code. */
static int count_snapshots (view_t *view, bool readers, size_t max, size_t *n,
                            dfs_error_t *err)
{
    MDB_val k, v;
    *n = 0;
    if (table_size (view, T_SNAPSHOT) < max)
        return 0;
    kv_cursor_t *cursor = table_cursor (view, T_SNAPSHOT, err);
    if (!cursor)
        return err->code;
    int rc;
    while ((rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT)) == 0)
        *n += (((const char *)k.mv_data)[8] == READER_PREFIX) == readers;
    return table_end_scan (view, T_SNAPSHOT, cursor, rc, err);
}

/* Returns DFS_EPRUNED unless the state after log index AT is complete for every policy
 * that the snapshot is to include. */
static int check_complete (op_t *op, uint64_t at, const Dfs__OpSnapshot *request,
                           dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    view_t then;
    int rc = history_view (op->view, at, op->index, &then, err);
    for (size_t i = 0; rc == 0 && i < catalog->n_policies; i++) {
        uint32_t id = catalog->policies[i]->id;
        bool wanted = request->n_policies == 0;
        for (size_t k = 0; k < request->n_policies; k++)
            wanted = wanted || request->policies[k] == id;
        if (wanted && !history_is_complete (&then, op->scratch, id))
            rc = history_refuse_pruned (&then, id, err);
    }
    return rc;
}

/* Deletes a snapshot, and starts a job for the records that it retains. */
static int remove_row (op_t *op, uint64_t at, const char *name, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;

    past_alter (op);
    int rc = table_del (op, T_SNAPSHOT, key, snapshot_key (key, at, name), err);
    if (rc == 0)
        rc = table_seek (op->view, T_KEPT, key, key_id (key, at), &k, &v, err);
    if (rc <= 0 || get_be64 (k.mv_data) != at ||
        PLANTED_HISTORY (HISTORY_BUG_RETAINS_TOO_MANY))
        return rc < 0 ? rc : 0;
    Dfs__RecJob job = DFS__REC_JOB__INIT;
    job.kind = DFS__JOB_KIND__JOB_SNAPSHOT;
    set_field (&job, at, at);
    set_field (&job, after, ((ProtobufCBinaryData){8, key}));
    return job_add (op, &job, err);
}

/* The name is stored, so its form must never change. */
static void reader_name (const op_t *op, uint64_t at, char name[64])
{
    snprintf (name, 64, "%c%016" PRIx64 "-%" PRIu64, READER_PREFIX, op->session, at);
}

/* Deletes the session's own temporary snapshot of log index AT, if it has one. */
static int release_for_reader (op_t *op, uint64_t at, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    char name[64];
    const void *value;
    size_t len;

    reader_name (op, at, name);
    int rc = table_fetch (op->view, T_SNAPSHOT, key, snapshot_key (key, at, name),
                          &value, &len, err);
    return rc <= 0 ? rc : remove_row (op, at, name, err);
}

/* Creates a temporary snapshot for a session that reads the state after log index AT.
 * The snapshot includes the policies whose history is still complete at that index. A
 * repeated request extends its lifetime. */
static int create_for_reader (op_t *op, uint64_t at, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    uint8_t key[KEY_MAX];
    char name[64];
    const void *value;
    size_t n, len;
    Dfs__RecSnapshot rec = DFS__REC_SNAPSHOT__INIT;
    view_t then;

    reader_name (op, at, name);
    int rc = history_view (op->view, at, op->index, &then, err);
    if (rc == 0)
        rc = table_fetch (op->view, T_SNAPSHOT, key, snapshot_key (key, at, name),
                          &value, &len, err);
    if (rc == 0 && (rc = count_snapshots (op->view, true, READERS_MAX, &n, err)) == 0 &&
        n >= READERS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_READER_LIMIT, READERS_MAX);
    if (rc < 0)
        return rc;
    rec.policies =
        arena_alloc (op->scratch, (catalog->n_policies + 1) * sizeof *rec.policies);
    for (size_t i = 0; rec.policies && i < catalog->n_policies; i++)
        if (history_is_complete (&then, op->scratch, catalog->policies[i]->id))
            rec.policies[rec.n_policies++] = catalog->policies[i]->id;
    if (rec.n_policies == 0)
        return history_refuse_pruned (&then, 0, err);
    rec.time_ns = op->time;
    set_field (&rec, ends, op->ns->counters[C_RUNNING] + READER_NS);
    set_field (&rec, reader, true);
    rec.has_by = op->user != 0;
    rec.by = op->user;
    set_field (op->result, version, at);
    return table_write (op, T_SNAPSHOT, key, snapshot_key (key, at, name), &rec.base,
                        PUT_ANY, err);
}

int op_snapshot (op_t *op, const Dfs__OpSnapshot *request, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    snapshot_row_t row;
    Dfs__RecSnapshot rec = DFS__REC_SNAPSHOT__INIT;
    uint64_t at = request->at ? request->at : op->index;
    uint64_t running = op->ns->counters[C_RUNNING];
    size_t n = 0;
    at = PLANTED_HISTORY (HISTORY_BUG_SHORT_INDEX) ? (uint32_t)at : at;
    if (request->reader)
        return request->release ? release_for_reader (op, at, err)
                                : create_for_reader (op, at, err);
    int rc = snapshot_check_name (request->name, err);
    if (rc == 0)
        rc = snapshot_read (op->view, op->ns->leaf, request->name, &row, err);
    if (rc > 0)
        return fail_reason (err, DFS_EEXIST, REASON_SNAPSHOT_NAME_TAKEN);
    if (rc == 0)
        rc = count_snapshots (op->view, false, SNAPSHOTS_MAX, &n, err);
    if (rc == 0 && n >= SNAPSHOTS_MAX)
        rc = fail_reason (err, DFS_ETOOBIG, REASON_SNAPSHOT_LIMIT, SNAPSHOTS_MAX);
    for (size_t i = 0; rc == 0 && i < request->n_policies; i++)
        if (!catalog_policy (&op->ns->catalog, request->policies[i]))
            rc = fail_reason (err, DFS_EINVAL, REASON_NO_POLICY, request->policies[i]);
    if (rc == 0)
        rc = check_complete (op, at, request, err);
    if (rc < 0)
        return rc;
    past_alter (op);
    uint64_t time = time_index_time (op->view, at);
    rec.time_ns = request->boundary_ns  ? request->boundary_ns
                  : request->at && time ? time
                                        : op->time;
    rec.has_rule = rec.rule = request->has_boundary_ns;
    rec.n_policies = request->n_policies;
    rec.policies =
        arena_need (op->scratch, request->n_policies * sizeof *rec.policies + 1);
    for (size_t i = 0; i < request->n_policies; i++)
        rec.policies[i] = catalog_base (&op->ns->catalog, request->policies[i]);
    rec.has_ends = request->for_ns != 0;
    rec.ends = request->for_ns ? lock_end (op->ns, running, request->for_ns) : 0;
    rec.has_locked = request->lock_ns != 0;
    rec.locked = request->lock_ns ? lock_end (op->ns, running, request->lock_ns) : 0;
    rec.has_by = op->user != 0;
    rec.by = op->user;
    set_field (op->result, version, at);
    return table_write (op, T_SNAPSHOT, key, snapshot_key (key, at, request->name),
                        &rec.base, PUT_NEW, err);
}

int op_snapshot_remove (op_t *op, const Dfs__OpSnapshotRemove *request,
                        dfs_error_t *err)
{
    snapshot_row_t row;
    int rc = snapshot_read (op->view, op->ns->leaf, request->name, &row, err);
    if (rc == 0)
        return fail_reason (err, DFS_ENOENT, REASON_NO_SNAPSHOT);
    if (rc > 0)
        rc = lock_check_snapshot_remove (op, row.rec, err);
    return rc < 0 ? rc : remove_row (op, row.index, row.name, err);
}

/* --- queries --- */

int namespace_snapshots (namespace_t *self, const Dfs__Snapshots *request,
                         arena_t *arena, Dfs__SnapshotsReply *out, dfs_error_t *err)
{
    uint64_t running = self->counters[C_RUNNING];
    snapshot_row_t row = {.index = request->from};
    int rc = state_begin (self, err);
    dfs__snapshots_reply__init (out);
    out->rows = arena_alloc (arena, SNAPSHOT_PAGE * sizeof *out->rows);
    if (!out->rows ||
        strlen (request->from_name ? request->from_name : "") > NAME_MAX_LEN)
        return refuse (err, DFS_EINVAL);
    strcpy (row.name, request->from_name ? request->from_name : "");
    while (rc == 0 && out->n_rows < SNAPSHOT_PAGE) {
        arena_reset (self->leaf);
        rc = snapshot_next (&self->view, self->leaf, row.index, row.name, &row, err);
        if (rc <= 0)
            return rc;
        rc = 0;
        if (row.rec->reader)
            continue;
        Dfs__SnapshotRow *r = out->rows[out->n_rows++] = arena_alloc (arena, sizeof *r);
        if (!r)
            return refuse (err, DFS_ENOMEM);
        dfs__snapshot_row__init (r);
        r->name = arena_dup (arena, row.name, strlen (row.name));
        r->index = row.index;
        r->time_ns = row.rec->time_ns;
        r->n_policies = row.rec->n_policies;
        r->policies =
            arena_dup (arena, row.rec->policies, r->n_policies * sizeof *r->policies);
        r->has_rule = r->rule = row.rec->rule;
        r->has_left_ns = row.rec->has_ends;
        r->left_ns = row.rec->ends > running ? row.rec->ends - running : 0;
        r->has_locked_ns = row.rec->locked > running;
        r->locked_ns = r->has_locked_ns ? row.rec->locked - running : 0;
        const Dfs__User *user = catalog_user (&self->catalog, row.rec->by);
        if (user)
            r->user = arena_dup (arena, user->name, strlen (user->name));
    }
    set_field (out, more, rc == 0);
    return rc;
}

uint64_t namespace_reader_holds (namespace_t *self)
{
    dfs_error_t err;
    size_t n = 0;

    if (state_begin (self, NULL) == 0)
        count_snapshots (&self->view, true, 1, &n, &err);
    return n;
}
