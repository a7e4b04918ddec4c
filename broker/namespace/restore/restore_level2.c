/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpRestore at format level 2, on the storage thread. The restore builds a
 * nameless copy of the tree, and its last entry swaps the copy in. This code is frozen,
 * because brokers of release 2 apply the same log. */
#include "broker/namespace/restore/restore.h"

#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/history_names.h"
#include "broker/namespace/records/job.h"
#include "broker/namespace/records/last_name.h"
#include "broker/namespace/restore/restore_links.h"
#include "msgs/path.h"

enum {
    STEP_MIN = 256,
    NAME_RECORDS = 8,   /* the most records that restoring one name writes */
    PLACE_RECORDS = 40, /* reserved for the target's parents and the job record */
};

typedef struct restore {
    op_t *op;
    view_t then;
    place_t to;
    Dfs__RecJob *job;
    arena_t *leaf; /* holds the records of one name at a time */
} restore_t;

/* --- one inode --- */

/* Creates a new inode *ID from REC, the old record of inode SOURCE. A new directory is
 * empty. */
static int copy_inode (restore_t *r, uint64_t source, const Dfs__RecInode *rec,
                       uint64_t parent, uint64_t *id, dfs_error_t *err)
{
    op_t *op = r->op;
    Dfs__RecInode copy = *rec;
    int rc = rec->root ? page_share (op, rec->root, 1, err) : 0;
    if (rc < 0)
        return rc;
    *id = op->ns->counters[C_NEXT_INODE]++;
    copy.nlink = 1;
    copy.since = copy.version = op->index;
    inode_stamp (op, &copy, true);
    copy.has_orphan = copy.has_orphan_owner = 0;
    copy.orphan = false;
    hardlinks_set_parent (op, &copy, parent);
    copy.subdirs = 0;
    copy.has_linked = 0;
    copy.linked = false;
    set_field (&copy, origin, source);
    set_field (&copy, origin_at, r->then.at);
    rc = inode_add (op, *id, &copy, err);
    return rc < 0 || rec->type != DFS__FILE_TYPE__FILE_DIRECTORY
               ? rc
               : dir_settings_copy (op, source, *id, true, err);
}

/* Counts another hard link in DIR for the file ID, which this restore has created. */
static int link_again (op_t *op, uint64_t id, uint64_t dir, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_must (op->view, op->scratch, id, &rec, err);

    if (rc == 0)
        rc = hardlinks_add (op, id, rec, dir, err);
    if (rc < 0)
        return rc;
    rec->nlink++;
    return inode_amend (op, id, rec, err);
}

/* Sets *ID to the copy of SOURCE for a name in DIR of the new tree. All hard links of
 * one source share one copy. */
static int restore_inode (restore_t *r, uint64_t source, const Dfs__RecInode *rec,
                          uint64_t dir, uint64_t *id, dfs_error_t *err)
{
    uint64_t root = r->job->root;
    bool linked = restore_links_possible (rec);
    int rc = linked ? restore_links_find (r->op, root, source, id, err) : 0;

    if (rc != 0)
        return rc < 0 ? rc : link_again (r->op, *id, dir, err);
    rc = copy_inode (r, source, rec, dir, id, err);
    return rc < 0 || !linked ? rc : restore_links_add (r->op, root, source, *id, err);
}

/* Gives inode ID the name TO, and creates the missing parents. An existing file or tree
 * with that name is removed. */
static int put_in_place (op_t *op, place_t *to, uint64_t id, Dfs__FileType type,
                         dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = make_parents (op, to, err);
    if (rc == 0)
        rc = inode_must (op->view, op->scratch, id, &rec, err);
    if (rc == 0)
        rc = type == DFS__FILE_TYPE__FILE_DIRECTORY
                 ? dirstat_move (op, id, 0, to->parent, err)
                 : hardlinks_move (op, id, rec, 0, to->parent, err);
    if (rc == 0) {
        hardlinks_set_parent (op, rec, to->parent);
        rc = inode_amend (op, id, rec, err);
    }
    if (rc < 0 || !to->inode || to->type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return rc < 0 ? rc : place_inode (op, to, id, type, err);
    rc = dentry_replace (op, to->parent, to->name, to->name_len, id, type, err);
    if (rc == 0)
        rc = touch_directory (op, to->parent, NULL,
                              (type == DFS__FILE_TYPE__FILE_DIRECTORY) - 1, err);
    return rc < 0 ? rc : job_remove_tree (op, to->inode, err);
}

/* --- a tree --- */

/* Returns the offset of the last name in job->after, the path of the name that was
 * restored last. The path ends in a slash if the walk has just entered a directory. */
static size_t last_name_offset (const Dfs__RecJob *job)
{
    size_t n = job->after.len;
    while (n > 0 && job->after.data[n - 1] != '/')
        n--;
    return n;
}

static int set_after (restore_t *r, size_t keep, const void *name, size_t len,
                      bool down, dfs_error_t *err)
{
    ProtobufCBinaryData *after = &r->job->after;
    if (keep + len + down > PATH_MAX_LEN)
        return refuse (err, DFS_ENAMETOOLONG);
    memcpy (after->data + keep, name, len);
    if (down)
        after->data[keep + len] = '/';
    after->len = keep + len + down;
    r->job->has_after = 1;
    return 0;
}

/* Increments the number of subdirectories of DIR. */
static int count_subdir (restore_t *r, uint64_t dir, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_must (r->op->view, r->op->scratch, dir, &rec, err);
    if (rc < 0 || !rec->has_subdirs)
        return rc;
    rec->subdirs++;
    return inode_amend (r->op, dir, rec, err);
}

/* Restores the next name of the innermost directory. Returns 1 when the tree is
 * complete, 0 or a negative code. */
static int next_name (restore_t *r, dfs_error_t *err)
{
    Dfs__RecJob *job = r->job;
    op_t *op = r->op;
    size_t depth = job->n_made, part = last_name_offset (job), len;
    uint64_t dir = job->made[depth - 1], id = 0;
    history_names_t names;
    Dfs__RecDentry *dentry;
    Dfs__RecInode *rec;
    const void *value;
    size_t budget = op->limit - op->records, max = budget;
    history_names_init (&names, job->sources[depth - 1], job->after.data + part,
                        job->after.len - part);
    int rc = history_names_next (&r->then, r->leaf, &names, &max, &value, &len, &dentry,
                                 err);
    op->records += (unsigned)(budget - max); /* skipped names bound the entry too */
    if (rc < 0)
        return rc;
    if (rc == 0) { /* go up; the directory is the last name done in its parent */
        job->n_made = job->n_sources = depth - 1;
        job->after.len = part ? part - 1 : 0;
        return depth == 1;
    }
    bool down = rc == 1 && dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    uint64_t source = rc == 1 ? dentry->inode : 0;
    Dfs__FileType type = rc == 1 ? dentry->type : DFS__FILE_TYPE__FILE_NONE;
    rc = set_after (r, part, names.key + 8, names.len - 8, down, err);
    if (rc < 0 || !source)
        return rc;
    if (down && depth == JOB_DEPTH)
        return refuse (err, DFS_ENAMETOOLONG);
    rc = inode_must (&r->then, op->scratch, source, &rec, err);
    if (rc == 0 && down)
        rc = history_names_check_complete (&r->then, r->leaf, source, err);
    if (rc == 0)
        rc = restore_inode (r, source, rec, dir, &id, err);
    if (rc == 0)
        rc = dentry_add (op, dir, names.key + 8, names.len - 8, id, type, err);
    if (rc < 0 || !down)
        return rc;
    job->sources[depth] = source;
    job->made[depth] = id;
    job->n_made = job->n_sources = depth + 1;
    return count_subdir (r, dir, err);
}

/* Builds as much of the tree as fits in the entry. Returns 1 when the tree is complete,
 * 0 or a negative code. */
static int build (restore_t *r, dfs_error_t *err)
{
    int rc = 0;
    r->op->untold = true;
    while (rc == 0 && r->op->records + NAME_RECORDS + PLACE_RECORDS <= r->op->limit)
        rc = next_name (r, err);
    r->op->untold = false;
    return rc;
}

static int write_job (restore_t *r, uint64_t id, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    set_field (r->job, seen_ns, r->op->time);
    set_field (r->op->result, goes_on, id);
    return table_write (r->op, T_JOB, key, key_id (key, id), &r->job->base, PUT_ANY,
                        err);
}

int restore_level2_abandon (op_t *op, Dfs__RecJob *job, dfs_error_t *err)
{
    job->kind = DFS__JOB_KIND__JOB_REMOVE_TREE;
    set_field (job, current, job->root);
    job->n_made = job->n_sources = 0;
    job->has_after = job->has_to = 0;
    return restore_links_release (op, job->root, err);
}

/* Fails the restore with the error WHY, and leaves the job to remove the unfinished
 * tree in steps. */
static int abandon (restore_t *r, uint64_t id, const dfs_error_t *why, dfs_error_t *err)
{
    Dfs__RecJob *job = r->job;
    Dfs__OpResult *result = r->op->result;
    int rc = restore_level2_abandon (r->op, job, err);
    if (rc == 0)
        rc = write_job (r, id, err);
    op_set_refusal (r->op, why->code, why);
    result->has_goes_on = result->has_version = result->has_inode = 0;
    return rc;
}

/* Checks that the finished tree ROOT fits within the quotas of the target. */
static int check_quota (restore_t *r, uint64_t root, dfs_error_t *err)
{
    dirstat_t row;
    sums_t growth = {.n[D_DIRECTORIES] = 1};
    int rc = dirstat_read (r->op->view, root, &row, err);

    for (int i = 0; i < D_SUMS; i++)
        growth.n[i] += row.n[i];
    return rc < 0 ? rc : quota_check_new (r->op, &r->to, &growth, err);
}

/* Continues to build the tree, and moves it to the target when it is complete. ID is
 * the job, or 0 if no job exists yet. */
static int advance (restore_t *r, uint64_t id, dfs_error_t *err)
{
    op_t *op = r->op;
    uint8_t key[KEY_MAX];
    dfs_error_t why = {0};
    uint64_t root = r->job->root;
    int rc = build (r, &why);
    if (rc == 1 && check_quota (r, root, &why) < 0)
        rc = why.code;
    if (op->view->broken)
        return fail_from (err, why.code, &why);
    if (rc == 1) {
        if (id) {
            op->ns->counters[C_JOBS]--;
            rc = table_del (op, T_JOB, key, key_id (key, id), err);
        } else
            rc = 0;
        if (rc == 0)
            rc = restore_links_release (op, root, err);
        return rc < 0 ? rc
                      : put_in_place (op, &r->to, root, DFS__FILE_TYPE__FILE_DIRECTORY,
                                      err);
    }
    if (!id) {
        rc = rc < 0 ? rc : 0;
        int added = job_add (op, r->job, err);
        id = op->result->job;
        op->result->has_job = 0;
        if (added < 0)
            return added;
    }
    return rc < 0 ? abandon (r, id, &why, err) : write_job (r, id, err);
}

static int start_tree (restore_t *r, const Dfs__OpRestore *request, const place_t *from,
                       const Dfs__RecInode *rec, dfs_error_t *err)
{
    op_t *op = r->op;
    Dfs__RecJob *job = r->job = arena_alloc (op->scratch, sizeof *job);
    int rc = history_names_check_complete (&r->then, r->leaf, from->inode, err);
    if (rc < 0)
        return rc;
    dfs__rec_job__init (job);
    job->kind = DFS__JOB_KIND__JOB_RESTORE;
    set_field (job, session, op->session);
    set_field (job, at, r->then.at);
    job->sources = arena_alloc (op->scratch, (JOB_DEPTH + 1) * sizeof *job->sources);
    job->made = arena_alloc (op->scratch, (JOB_DEPTH + 1) * sizeof *job->made);
    job->after.data = arena_alloc (op->scratch, PATH_MAX_LEN + 1);
    job->to = request->to;
    job->has_to = 1;
    set_field (job, to_base, request->to_base);
    job->sources[0] = from->inode;
    job->n_sources = job->n_made = 1;
    rc = copy_inode (r, from->inode, rec, 0, &job->made[0], err);
    set_field (job, root, job->made[0]);
    set_field (op->result, inode, job->root);
    return rc < 0 ? rc : advance (r, 0, err);
}

/* --- starting and continuing --- */

/* Finds the point in time and the source inode. */
static int find_source (restore_t *r, const Dfs__OpRestore *request, place_t *from,
                        Dfs__RecInode **rec, dfs_error_t *err)
{
    op_t *op = r->op;
    uint64_t at = request->at;
    if (!at) {
        last_name_t last;
        bool deep = access_everywhere (op->view, op->scratch, SUBJECT (op->user),
                                       ACCESS_READ_IN);
        int rc = last_name_of_path (op->view, op->scratch, WHERE (request), 0, deep,
                                    &last, err);
        if (rc == 0 && last.at == 0)
            rc = fail_reason (err, DFS_EEXIST, REASON_RESTORE2_PATH_EXISTS);
        if (rc < 0)
            return rc;
        at = last.at;
        *from = (place_t){.inode = last.dentry->inode, .type = last.dentry->type};
    }
    int rc = history_view (op->view, at, op->index - 1, &r->then, err);
    if (rc == 0 && request->at)
        rc = walk_existing (&r->then, op->scratch, WHERE (request), 0, from, err);
    return rc < 0 ? rc : inode_must (&r->then, op->scratch, from->inode, rec, err);
}

static int find_target (restore_t *r, const where_t *where, bool no_replace,
                        dfs_error_t *err)
{
    int rc = walk (r->op->view, r->op->scratch, where, WALK_PARENTS, &r->to, err);
    if (rc == 0 && r->to.name_len == 0)
        rc = fail_reason (err, DFS_EINVAL, REASON_RESTORE2_OVER_ROOT);
    return rc == 0 && r->to.inode && no_replace ? refuse (err, DFS_EEXIST) : rc;
}

static int begin (restore_t *r, const Dfs__OpRestore *request, dfs_error_t *err)
{
    op_t *op = r->op;
    place_t from;
    Dfs__RecInode *rec;
    uint64_t id;
    int rc = find_source (r, request, &from, &rec, err);
    if (rc == 0)
        rc = find_target (r, WHERE_TO (request), request->no_replace, err);
    if (rc < 0)
        return rc;
    set_field (op->result, version, op->index);
    if (rec->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return start_tree (r, request, &from, rec, err);
    if (rec->type == DFS__FILE_TYPE__FILE_REGULAR && r->to.inode == from.inode)
        return file_go_back (op, from.inode, rec, err);
    const sums_t growth = sums_of (rec);
    rc = quota_check_new (op, &r->to, &growth, err);
    if (rc == 0)
        rc = copy_inode (r, from.inode, rec, 0, &id, err);
    if (rc == 0)
        set_field (op->result, inode, id);
    return rc < 0 ? rc : put_in_place (op, &r->to, id, rec->type, err);
}

/* Checks that the history still has all names of the source directories on the
 * stack. */
static int check_retained (restore_t *r, dfs_error_t *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < r->job->n_sources; i++) {
        arena_reset (r->leaf);
        rc = history_names_check_complete (&r->then, r->leaf, r->job->sources[i], err);
    }
    return rc;
}

static int step (restore_t *r, const Dfs__OpRestore *request, dfs_error_t *err)
{
    op_t *op = r->op;
    const uint64_t id = request->job;
    uint8_t key[KEY_MAX];
    int rc = table_read (op->view, T_JOB, key, key_id (key, id),
                         &dfs__rec_job__descriptor, op->scratch, &r->job, err);
    if (rc == 0)
        return fail_reason (err, DFS_ESTALE, REASON_RESTORE2_ENDED);
    if (rc < 0)
        return rc;
    Dfs__RecJob *job = r->job;
    if (job->session != op->session || job->kind != DFS__JOB_KIND__JOB_RESTORE)
        return fail_reason (err, DFS_EINVAL, REASON_RESTORE2_OF_OTHER);
    /* The permission check has already covered the target. */
    if (job->to_base != request->to_base || job->to.len != request->to.len ||
        memcmp (job->to.data, request->to.data, request->to.len) != 0)
        return fail_reason (err, DFS_EINVAL, REASON_RESTORE2_OTHER_TARGET);
    rc = job_widen (op, job, err);
    if (rc == 0)
        rc = history_view (op->view, job->at, op->index - 1, &r->then, err);
    if (rc < 0)
        return rc;
    dfs_error_t why = {0};
    if (find_target (r, WHERE_TO (request), request->no_replace, &why) < 0 ||
        check_retained (r, &why) < 0)
        return op->view->broken ? fail_from (err, why.code, &why)
                                : abandon (r, id, &why, err);
    set_field (op->result, version, op->index);
    set_field (op->result, inode, job->root);
    return advance (r, id, err);
}

int restore_level2 (op_t *op, const Dfs__OpRestore *request, dfs_error_t *err)
{
    restore_t r = {.op = op, .leaf = op->ns->leaf};
    if (request->max_records < STEP_MIN || request->max_records > ENTRY_RECORDS)
        return fail_reason (err, DFS_EINVAL, REASON_STEP_LIMIT_INVALID, STEP_MIN,
                            ENTRY_RECORDS);
    op->limit = request->max_records;
    int rc = request->job ? step (&r, request, err) : begin (&r, request, err);
    op->limit = ENTRY_RECORDS;
    return rc;
}
