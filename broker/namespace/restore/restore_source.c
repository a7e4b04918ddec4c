/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the source and the point in time of a new restore, on the storage thread. */
#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/last_name.h"
#include "broker/namespace/restore/restore_private.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

int restore_set_point (restore_t *r, uint64_t at, dfs_error_t *err)
{
    int rc = history_view (r->op->view, at, r->op->ns->applied, &r->then, err);

    set_field (r->job, at, at);
    message_tell (r->report, at, at);
    message_tell (r->report, at_ns, r->then.at_ns);
    return rc;
}

/* Returns DFS_EAGAIN if another job conflicts with a restore to log index AT. For
 * example, the inodes of a tree that is still being removed cannot come back yet. */
static int wait_for_jobs (op_t *op, uint64_t at, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    int rc;

    for (uint64_t id = 0;
         (rc = table_seek (op->view, T_JOB, key, key_id (key, id), &k, &v, err)) > 0;
         id = get_be64 (k.mv_data) + 1) {
        arena_reset (op->ns->leaf);
        const Dfs__RecJob *job =
            dfs__rec_job__unpack (arena_allocator (op->ns->leaf), v.mv_size, v.mv_data);
        if (!job)
            return broken (op->view, err, DFS_EDAMAGED, "cannot decode a job record",
                           id);
        if (job->kind == DFS__JOB_KIND__JOB_REMOVE_TREE
                ? job->index > at
                : job->kind != DFS__JOB_KIND__JOB_UPLOAD &&
                      job->kind != DFS__JOB_KIND__JOB_COPIED &&
                      job->kind != DFS__JOB_KIND__JOB_RECOUNT &&
                      job->kind != DFS__JOB_KIND__JOB_SNAPSHOT)
            return fail_reason (err, DFS_EAGAIN, REASON_RESTORE_WAITS);
    }
    return rc;
}

/* Finds the source of a restore that names no point in time. A directory needs the find
 * pass. The directory may still exist if all of its files were deleted. */
static int find_deleted (restore_t *r, const Dfs__OpRestore *request, place_t *from,
                         dfs_error_t *err)
{
    op_t *op = r->op;
    dirstat_t row = {{0}};
    last_name_t last;
    int rc = r->reads_all || namespace_level (op->ns) < FEATURE_RESTORE_PARENTS
                 ? last_name_of_path (op->view, op->scratch, WHERE (request), 0,
                                      r->reads_all, &last, err)
                 : last_name_filtered (op->view, op->scratch, WHERE (request), 0,
                                       access_history_filter, op->user, &last, err);

    if (rc < 0)
        return rc;
    *from = (place_t){
        .parent = last.dir, .inode = last.dentry->inode, .type = last.dentry->type};
    const bool directory = from->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    if (last.at == 0 && directory &&
        (rc = dirstat_read (op->view, from->inode, &row, err)) < 0)
        return rc;
    if (last.at == 0 && (!directory || row.n[D_FILES] || row.n[D_OTHERS]))
        return fail_reason (err, DFS_EEXIST, REASON_RESTORE_PATH_EXISTS);
    if (directory && !last.dentry->has_to_name)
        r->state->pass = DFS__RESTORE_PASS__RESTORE_FIND;
    message_tell (r->state, deleted, last.at ? last.at + 1 : 0);
    return restore_set_point (r, last.at ? last.at : op->ns->applied, err);
}

/* ACCESS_STAT also permits a directory that only leads to a shared one, but a restore
 * copies all of it. */
static int check_readable (restore_t *r, const place_t *from, dfs_error_t *err)
{
    op_t *op = r->op;

    if (r->reads_all || from->type != DFS__FILE_TYPE__FILE_DIRECTORY ||
        namespace_level (op->ns) < FEATURE_RESTORE_PARENTS)
        return 0;
    int rc = access_history_filter (op->view, op->scratch, op->user, from->parent, err);
    if (rc == 0)
        rc = access_history_filter (op->view, op->scratch, op->user, from->inode, err);
    return rc < 0 ? rc : rc == 0 ? refuse (err, DFS_EPERM) : 0;
}

int restore_find_source (restore_t *r, const Dfs__OpRestore *request, dfs_error_t *err)
{
    op_t *op = r->op;
    place_t from;
    int rc = request->at ? restore_set_point (r, request->at, err)
                         : find_deleted (r, request, &from, err);

    if (rc == 0 && request->at)
        rc = access_check (&r->then, op->scratch, SUBJECT (op->user), WHERE (request),
                           0, ACCESS_STAT, &from, err);
    if (rc == 0 && request->at)
        rc = check_readable (r, &from, err);
    if (rc < 0)
        return rc;
    r->state->source = from.inode;
    r->state->source_type = from.type;
    message_tell (r->state, source_parent, from.parent);
    if (namespace_level (op->ns) < FEATURE_RESTORE_IN_PLACE)
        return 0; /* only a preview, of a restore that waits for no job */
    return wait_for_jobs (
        op, r->state->pass == DFS__RESTORE_PASS__RESTORE_FIND ? 0 : r->job->at, err);
}
