/* SPDX-License-Identifier: MPL-2.0 */
/* The erase job walks depth first through the current and former names of a tree. The
 * job record holds the position, so a step can end after any history record. An erasure
 * of the root then sweeps the history tables for records that no name leads to. */
#include "broker/namespace/retention/erase.h"

#include <string.h>

#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/lock.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/history/time_index.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/history_names.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/job.h"
#include "broker/namespace/retention/erase_report.h"
#include "broker/namespace/retention/prune.h"
#include "broker/namespace/retention/snapshot.h"
#include "broker/namespace/retention/erase_versions.h"
#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"

/* In the job record, `sources` is the stack of directories, and `after` is the path of
 * the name that is being visited. For each directory, `made` holds the progress on the
 * visited name: NAME_DONE, NAME_CURRENT or a log index. The dentries that ended at or
 * before that index still have to be visited.
 *
 * During the sweep, the only directory is 0, its progress is the table, and `after` is
 * the next key. */
enum {
    NAME_DONE = 0,     /* the name is finished, and the next name follows */
    NAME_CURRENT = 1,  /* the old dentries are done; the current inode follows */
    DROP_RECORDS = 12, /* the most records that deleting one history record writes */
};

#define MINUTE (60ULL * 1000000000) /* resolution of the time index for old times */

typedef struct erase {
    op_t *op;
    Dfs__RecJob *job;
    Dfs__RecErase *state; /* job->erase, which is NULL below FEATURE_ERASE_REPORT */
} erase_t;

/* --- deleting history records --- */

static bool is_sweeping (const Dfs__RecJob *job)
{
    return job->sources[0] == 0;
}

/* Deletes the history record of KEY that log index END replaced, unless it is locked.
 * Returns 1 if it was deleted, 0 or a negative code. */
static int drop (const erase_t *e, enum table table, const uint8_t *key, size_t len,
                 uint64_t end, dfs_error_t *err)
{
    past_record_t record;
    lock_t lock;
    int rc = past_record_find (e->op, table, key, len, end, &record, err);

    if (rc <= 0)
        return rc;
    if (record.is_directory && PLANTED_HISTORY (LOCK_BUG_ERASES_PATH))
        record.policies.n = 1;
    rc = lock_find (e->op, &record, &lock, err);
    /* The sweep meets the locked records of the walk again. */
    if (rc > 0 && e->state && !(is_sweeping (e->job) && e->state->report->has_path))
        erase_report_kept (e->op, e->job, &record, &lock);
    if (rc != 0)
        return rc < 0 ? rc : 0;
    if (e->state)
        message_tell (e->state->report, erased, e->state->report->erased + 1);
    rc = past_record_dequeue (e->op, &record, err);
    if (rc == 0 && table == T_PAST_DENTRY)
        rc = prune_heirs_gap (e->op, get_be64 (key), GAP_ERASED, err);
    return rc < 0 || (rc = past_drop (e->op, &record.row, err)) < 0 ? rc : 1;
}

/* Deletes the old versions of inode ID that ended at or before job->at. Returns 1 when
 * all are handled, 0 if the entry is full, or a negative code. */
static int drop_versions (const erase_t *e, uint64_t id, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t n = key_id (key, id), len;
    uint64_t until = e->state && e->state->inode == id ? e->state->until : e->job->at,
             end;
    const void *value;

    for (bool must_advance = e->state != NULL;
         must_advance || e->op->records + DROP_RECORDS <= e->op->limit;
         must_advance = false) {
        int rc = past_last (e->op->view, T_PAST_INODE, key, n, until, &value, &len,
                            &end, err);
        if (rc <= 0)
            return rc < 0 ? rc : 1;
        rc = drop (e, T_PAST_INODE, key, n, end, err);
        if (rc < 0)
            return rc;
        e->op->records++; /* a locked version counts too, to bound the step */
        until = end - 1;
        if (e->state) {
            set_field (e->state, inode, id);
            set_field (e->state, until, until);
        }
    }
    return 0;
}

/* --- names --- */

static size_t last_name_offset (const Dfs__RecJob *job)
{
    size_t n = job->after.len;

    while (n > 0 && job->after.data[n - 1] != '/')
        n--;
    return n;
}

/* A name that ended after AT stays, but can lead to records that ended before. */
static uint64_t visit_limit (const op_t *op, uint64_t at)
{
    if (PLANTED_HISTORY (LOCK_BUG_KEEPS_NAMELESS))
        return at;
    return op->view->level >= FEATURE_ERASE_NAMELESS ? op->index : at;
}

/* Former names can form a cycle. */
static bool is_entered (const Dfs__RecJob *job, uint64_t dir)
{
    for (size_t i = 0; i < job->n_sources; i++)
        if (job->sources[i] == dir)
            return true;
    return false;
}

static void descend (const erase_t *e, uint64_t dir)
{
    Dfs__RecJob *job = e->job;

    job->after.data[job->after.len++] = '/';
    job->sources[job->n_sources++] = dir;
    job->made[job->n_made++] = NAME_DONE;
}

/* Sets *AT to the latest log index whose state under POLICY the erase may leave
 * incomplete. The records that the policy's history lock protects were replaced after
 * that index. */
static int erase_limit (const erase_t *e, uint32_t policy, uint64_t *at,
                        dfs_error_t *err)
{
    const Dfs__Policy *found = catalog_policy (
        &e->op->ns->catalog, catalog_base (&e->op->ns->catalog, policy));
    uint64_t lock = found ? found->lock_ns : 0, index = 0;

    *at = e->job->at < e->op->index ? e->job->at : e->op->index;
    if (lock == 0)
        return 0;
    int rc = lock >= e->op->time
                 ? 0
                 : time_index_find (e->op->view, e->op->time - lock + MINUTE,
                                    e->op->index, &index, err);
    *at = index < *at ? index : *at;
    return rc < 0 ? rc : 0;
}

/* Records in directory ID, if it exists, that its names before log index END are being
 * erased, so that lookups at earlier points in time fail with DFS_EPRUNED. If END is 0,
 * the function assumes that all unlocked names will be erased. */
static int mark_pruned (const erase_t *e, uint64_t id, uint64_t end, dfs_error_t *err)
{
    Dfs__RecInode *rec;

    arena_reset (e->op->ns->item);
    int rc = inode_read (e->op->view, e->op->ns->item, id, &rec, err);
    if (rc > 0 && !end && erase_limit (e, rec->policy, &end, err) < 0)
        rc = err->code;
    if (rc <= 0 || rec->pruned >= end || (rc = erase_is_in_parts (e->op, id, err)))
        return rc < 0 ? rc : 0;
    past_alter (e->op);
    set_field (rec, pruned, end);
    return inode_amend (e->op, id, rec, err);
}

/* Returns 0 if the sweep follows the walk that has just ended, and otherwise 1. */
static int begin_sweep (const erase_t *e)
{
    Dfs__RecJob *job = e->job;

    if (e->op->view->level < FEATURE_ERASE_NAMELESS || !e->state ||
        e->state->emptied != ROOT_INODE || e->state->only_depth ||
        PLANTED_HISTORY (LOCK_BUG_KEEPS_NAMELESS))
        return 1;
    job->n_sources = job->n_made = 1;
    job->sources[0] = 0;
    job->made[0] = T_PAST_INODE;
    return 0;
}

/* Visits one history record. Returns 1 at the end, 0 or a negative code. */
static int sweep (const erase_t *e, dfs_error_t *err)
{
    ProtobufCBinaryData *key = &e->job->after;
    const bool is_name = e->job->made[0] == T_PAST_DENTRY;
    const enum table table = is_name ? T_PAST_DENTRY : T_PAST_INODE;
    Dfs__RecInode *now;
    MDB_val k, v;
    int rc = table_seek (e->op->view, table, key->data, key->len, &k, &v, err);

    if (rc <= 0) {
        e->job->made[0] = T_PAST_DENTRY;
        key->len = 0;
        return rc < 0 ? rc : is_name;
    }
    memcpy (key->data, k.mv_data, k.mv_size);
    key->data[k.mv_size] = 0;
    key->len = k.mv_size + 1;
    const uint64_t id = get_be64 (key->data),
                   end = ~get_be64 (key->data + k.mv_size - 8);
    if (end > e->job->at)
        return 0;
    /* The roots of the namespace and of version trees keep their versions. */
    arena_reset (e->op->ns->item);
    rc = is_name ? 0 : inode_read (e->op->view, e->op->ns->item, id, &now, err);
    if (rc < 0 || (rc > 0 && now->type == DFS__FILE_TYPE__FILE_DIRECTORY))
        return rc < 0 ? rc : 0;
    rc = drop (e, table, key->data, k.mv_size - 8 - is_name, end, err);
    if (rc > 0 && is_name)
        rc = mark_pruned (e, id, end, err);
    return rc < 0 ? rc : 0;
}

/* Moves to the next name of the innermost directory, or leaves that directory if it has
 * no more names. Returns 1 at the end of the walk, 0 or a negative code. */
static int next_name (const erase_t *e, dfs_error_t *err)
{
    Dfs__RecJob *job = e->job;
    size_t top = job->n_sources - 1, offset = last_name_offset (job);
    history_names_t names;

    if (top == 0 && job->one_name)
        return erase_versions_begin (job);
    history_names_init (&names, job->sources[top], job->after.data + offset,
                        job->after.len - offset);
    int rc = erase_versions_step (e->op->view, job, &names, err);
    if (rc > 0 && offset + names.len - 8 < PATH_MAX_LEN) {
        memcpy (job->after.data + offset, names.key + 8, names.len - 8);
        job->after.len = offset + names.len - 8;
        job->made[top] = visit_limit (e->op, job->at);
        return 0;
    }
    job->after.len = offset;
    if (rc < 0 || (e->state && (rc = erase_versions_leave (e->op, job, err)) != 0))
        return rc < 0 ? rc : 0;
    job->n_sources = job->n_made = top;
    job->after.len = offset ? offset - 1 : 0;
    return top == 0 && erase_versions_begin (job) && begin_sweep (e);
}

/* Returns 1 if the job must enter the deleted directory of DENTRY, which ended at END,
 * before it deletes the directory's own records. A directory that a restore brought
 * back is entered only through its later name. */
static int must_empty (const erase_t *e, const Dfs__RecDentry *dentry, uint64_t end,
                       dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const void *value;
    size_t len;
    uint64_t last, until = end > e->job->at ? UINT64_MAX : e->job->at;

    if (e->state->emptied == dentry->inode ||
        (end > e->job->at && is_entered (e->job, dentry->inode)))
        return 0;
    int rc = past_last (e->op->view, T_PAST_INODE, key, key_id (key, dentry->inode),
                        until, &value, &len, &last, err);
    if (rc <= 0)
        return rc < 0 ? rc : 1;
    const Dfs__RecInode *rec =
        dfs__rec_inode__unpack (arena_allocator (e->op->ns->item), len, value);
    return !rec || rec->restored < end;
}

/* Returns 1 if the deleted inode ID has history under the name that it got at log index
 * MOVED, or under a later one. Returns 0 if all that has expired, or a negative code.
 */
static int has_later_name (const erase_t *e, uint64_t id, uint64_t moved,
                           dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t n = key_id (key, id), len;
    past_record_t last;
    snapshot_row_t snapshot;
    const void *value;
    uint64_t end;

    if (is_entered (e->job, id))
        return 1;
    int rc = past_last (e->op->view, T_PAST_INODE, key, n, UINT64_MAX, &value, &len,
                        &end, err);
    if (rc <= 0 || end <= moved)
        return rc < 0 ? rc : 0;
    rc = past_record_find (e->op, T_PAST_INODE, key, n, end, &last, err);
    if (rc <= 0 || last.table == T_DUE || last.since >= moved)
        return rc < 0 ? rc : 1;
    rc = past_record_snapshot (e->op, &last, false, &snapshot, err);
    return rc <= 0 ? rc : snapshot.index >= moved;
}

/* Deletes the newest old dentry of KEY that ended at or before *AT, and advances *AT.
 * If the dentry's inode was deleted, this function deletes the inode's versions first,
 * and enters the inode if it was a directory.
 *
 * From FEATURE_ERASE_REPORT on, it enters the directory first and returns to the dentry
 * afterwards. The directory's records then stay only if something in it has stayed. */
static int erase_old_dentry (const erase_t *e, const uint8_t *key, size_t n,
                             uint64_t *at, dfs_error_t *err)
{
    arena_t *arena = e->op->ns->item;
    const void *value;
    size_t len;
    uint64_t end, limit = visit_limit (e->op, e->job->at);
    Dfs__RecInode *now;
    int rc = past_last (e->op->view, T_PAST_DENTRY, key, n, *at < limit ? *at : limit,
                        &value, &len, &end, err);
    if (rc <= 0) {
        *at = NAME_CURRENT;
        return rc;
    }
    arena_reset (arena);
    Dfs__RecDentry *dentry =
        dfs__rec_dentry__unpack (arena_allocator (arena), len, value);
    if (!dentry)
        return broken (e->op->view, err, DFS_EDAMAGED,
                       "a directory entry in the history is damaged", end);
    const uint64_t id = dentry->inode;
    if (erase_versions_passes (e->job)) {
        *at = end > 2 ? end - 1 : NAME_CURRENT;
        descend (e, id);
        return 0;
    }
    rc = inode_read (e->op->view, arena, id, &now, err);
    /* The history of a moved inode belongs to its later name, which may be elsewhere.
     * An inode that still exists keeps its history. */
    bool moved = dentry->has_to_name && e->op->view->level >= FEATURE_ERASE_MOVED;
    if (rc == 0 && moved && e->op->view->level >= FEATURE_ERASE_NAMELESS) {
        rc = has_later_name (e, id, end, err);
        moved = rc != 0;
    }
    bool deleted = rc == 0 && !moved;
    bool down = deleted && dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY &&
                e->job->n_sources < JOB_DEPTH && e->job->after.len + 1 < PATH_MAX_LEN;
    if (down && e->state && (rc = must_empty (e, dentry, end, err)) > 0) {
        descend (e, id);
        return 0;
    }
    if (rc < 0 || (deleted && (rc = drop_versions (e, id, err)) <= 0))
        return rc;
    rc = end > e->job->at ? 0 : drop (e, T_PAST_DENTRY, key, n, end, err);
    *at = end > 2 ? end - 1 : NAME_CURRENT;
    if (rc > 0 && e->state && !(e->job->one_name && e->job->n_sources == 1))
        rc = mark_pruned (e, get_be64 (key), end, err);
    if (rc >= 0 && down && !e->state)
        descend (e, id);
    return rc < 0 ? rc : 0;
}

/* Deletes the old versions of the inode that the name KEY refers to now, and enters the
 * inode if it is a directory. The current records stay. */
static int erase_current_dentry (const erase_t *e, const uint8_t *key, size_t n,
                                 uint64_t *at, dfs_error_t *err)
{
    Dfs__RecDentry *dentry;
    int rc = dentry_read (e->op->view, e->op->scratch, get_be64 (key), key + 8, n - 8,
                          &dentry, err);
    if (rc > 0)
        rc = erase_versions_passes (e->job) ? 1 : drop_versions (e, dentry->inode, err);
    else if (rc == 0) {
        *at = NAME_DONE;
        return 0;
    }
    if (rc <= 0)
        return rc;
    *at = NAME_DONE;
    if (dentry->type != DFS__FILE_TYPE__FILE_DIRECTORY ||
        e->job->n_sources >= JOB_DEPTH || e->job->after.len + 1 >= PATH_MAX_LEN)
        return 0;
    rc = e->state ? 0 : mark_pruned (e, dentry->inode, 0, err);
    if (rc == 0)
        descend (e, dentry->inode);
    return rc;
}

/* Does the next unit of work. Returns 1 at the end of the walk, 0 or a negative
 * code. */
static int advance (const erase_t *e, dfs_error_t *err)
{
    Dfs__RecJob *job = e->job;
    size_t top = job->n_sources - 1, offset = last_name_offset (job);
    uint64_t *at = &job->made[top];
    uint8_t key[KEY_MAX];

    e->op->records++; /* bounds a step that writes nothing */
    if (is_sweeping (job))
        return sweep (e, err);
    if (*at == NAME_DONE)
        return next_name (e, err);
    size_t n = key_dentry (key, job->sources[top], job->after.data + offset,
                           job->after.len - offset);
    return *at == NAME_CURRENT ? erase_current_dentry (e, key, n, at, err)
                               : erase_old_dentry (e, key, n, at, err);
}

/* --- the job --- */

int erase_step (op_t *op, uint64_t id, Dfs__RecJob *job, dfs_error_t *err)
{
    if (!job->erase && namespace_level (op->ns) >= FEATURE_ERASE_REPORT) {
        job->erase = message_new (op->scratch, rec_erase);
        job->erase->report = message_new (op->scratch, erase_report);
        job->at = job->at < op->index ? job->at : op->index;
    }
    const erase_t e = {op, job, job->erase};
    int rc = job_widen (op, job, err);
    if (rc == 0)
        rc = snapshot_exempt_from_erase (op, job->index, err);
    if (rc == 0 && e.state) /* even the smallest step advances */
        rc = advance (&e, err);
    while (rc == 0 && op->records + 2 * DROP_RECORDS <= op->limit)
        rc = advance (&e, err);
    if (rc > 0 && e.state && erase_report_store (op, id, e.state->report, err) < 0)
        return err->code;
    return rc;
}

/* Returns 1 if the name at PLACE exists or has history, 0 if not, or a negative
 * code. */
static int has_records (op_t *op, const place_t *place, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const void *value;
    size_t len;
    uint64_t end;
    size_t n = key_dentry (key, place->parent, place->name, place->name_len);

    return place->inode ? 1
                        : past_last (op->view, T_PAST_DENTRY, key, n, UINT64_MAX,
                                     &value, &len, &end, err);
}

static int check_lock (op_t *op, uint64_t inode, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_must (op->view, op->scratch, inode, &rec, err);

    return rc < 0 ? rc : lock_check_erase (op, rec->policy, err);
}

int op_erase (op_t *op, const Dfs__OpErase *request, dfs_error_t *err)
{
    Dfs__RecJob job = DFS__REC_JOB__INIT;
    place_t place;
    int rc = walk (op->view, op->scratch, WHERE (request), 0, &place, err);

    if (rc == 0)
        rc = erase_versions_plan (op, &place, WHERE (request), &job, err);
    if (rc == 0 && place.name_len) {
        rc = has_records (op, &place, err);
        if (rc == 0)
            return refuse (err, DFS_ENOENT);
    }
    if (rc >= 0)
        rc = check_lock (op, place.inode ? place.inode : place.parent, err);
    if (rc < 0)
        return rc;
    uint64_t source = place.name_len ? place.parent : place.inode;
    uint64_t at = request->up_to ? request->up_to : UINT64_MAX;
    if (job.erase && at > op->index)
        at = op->index;
    uint64_t made = place.name_len ? visit_limit (op, at) : NAME_DONE;
    job.kind = DFS__JOB_KIND__JOB_ERASE;
    set_field (&job, at, at);
    job.has_one_name = job.one_name = place.name_len > 0;
    job.has_after = 1;
    job.after.data = (uint8_t *)(uintptr_t)place.name;
    job.after.len = place.name_len;
    job.sources = &source;
    job.made = &made;
    job.n_sources = job.n_made = 1;
    set_field (op->result, version, op->index);
    const erase_t e = {op, &job, NULL};
    rc = snapshot_exempt_from_erase (op, 0, err);
    if (rc == 0 && !place.name_len && namespace_level (op->ns) < FEATURE_ERASE_REPORT)
        rc = mark_pruned (&e, source, 0, err);
    return rc < 0 ? rc : erase_add_jobs (op, &job, err);
}
