/* SPDX-License-Identifier: MPL-2.0 */
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/job.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

enum {
    REMOVE_RECORDS = 6, /* that taking one name away writes, at most */
};

int job_write (op_t *op, uint64_t id, const Dfs__RecJob *job, enum put_how how,
               dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    op->ns->job_step_ns = op->time;
    return table_write (op, T_JOB, key, key_id (key, id), &job->base, how, err);
}

int job_add (op_t *op, Dfs__RecJob *job, dfs_error_t *err)
{
    uint64_t id = op->ns->counters[C_NEXT_JOB]++;
    op->ns->counters[C_JOBS]++;
    job->index = op->index;
    set_field (op->result, job, id);
    return job_write (op, id, job, PUT_NEW, err);
}

/* Takes the first name of DIR away, or goes down into it: *DIR is then the directory
 * below. 1 when DIR has no names. */
static int remove_first (op_t *op, uint64_t *dir, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    int rc = table_seek (op->view, T_DENTRY, key, key_id (key, *dir), &k, &v, err);
    if (rc < 0)
        return rc;
    if (rc == 0 || k.mv_size <= 8 || memcmp (k.mv_data, key, 8) != 0)
        return 1;
    size_t len = k.mv_size - 8;
    if (len > 255)
        return broken (op->view, err, DFS_EDAMAGED,
                       "the name in a directory entry is too long", *dir);
    uint8_t name[255];
    memcpy (name, (const uint8_t *)k.mv_data + 8, len);
    Dfs__RecDentry *dentry =
        dfs__rec_dentry__unpack (arena_allocator (op->scratch), v.mv_size, v.mv_data);
    if (!dentry)
        return broken (op->view, err, DFS_EDAMAGED, "cannot decode a directory entry",
                       *dir);
    if (dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY) {
        rc = dentry_none (op->view, dentry->inode, err);
        if (rc < 0)
            return rc;
        if (rc == 0) {
            op->records++; /* nothing is written, but no depth must make it endless */
            *dir = dentry->inode;
            return 0;
        }
    }
    rc = dentry_remove (op, *dir, name, len, err);
    const place_t at = {*dir, (const char *)name, len, .inode = dentry->inode};
    return rc < 0 ? rc : inode_unlink (op, &at, err);
}

static int set_parent (op_t *op, uint64_t dir, uint64_t parent, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_must (op->view, op->scratch, dir, &rec, err);
    if (rc < 0)
        return rc;
    message_tell (rec, parent, parent);
    return inode_amend (op, dir, rec, err);
}

/* Goes on below ROOT at *CURRENT until the limit; 1 when ROOT itself is gone. A
 * detached ROOT gets its PARENT back before it moves to the history, where it inherits
 * permissions. */
int job_remove_below (op_t *op, uint64_t root, uint64_t parent, uint64_t *current,
                      dfs_error_t *err)
{
    op->untold = op->detached = true;
    while (op->records + REMOVE_RECORDS <= op->limit) {
        int rc = remove_first (op, current, err);
        if (rc < 0)
            return rc;
        if (rc == 0)
            continue;
        if (*current == root) {
            rc = parent ? set_parent (op, root, parent, err) : 0;
            if (rc == 0)
                rc = inode_unlink (op, &(place_t){.inode = root}, err);
            return rc < 0 ? rc : 1;
        }
        Dfs__RecInode *rec;
        arena_reset (op->ns->leaf);
        rc = inode_must (op->view, op->ns->leaf, *current, &rec, err);
        if (rc < 0)
            return rc;
        *current = rec->parent;
    }
    return 0;
}

int job_remove_tree (op_t *op, uint64_t root, dfs_error_t *err)
{
    unsigned limit = op->limit;
    uint64_t current = root;
    Dfs__RecInode *rec;
    int rc = inode_must (op->view, op->scratch, root, &rec, err);
    if (rc == 0)
        rc = dirstat_move (op, root, rec->parent, 0, err);
    if (rc < 0)
        return rc;
    op->limit = REMOVE_AT_ONCE;
    rc = job_remove_below (op, root, 0, &current, err);
    op->limit = limit;
    op->detached = false;
    if (rc != 0)
        return rc < 0 ? rc : 0;
    /* A walk that starts at an inode of the tree finds that it is detached. */
    if (namespace_level (op->ns) >= FEATURE_BY_INODE &&
        (rc = set_parent (op, root, 0, err)) < 0)
        return rc;
    Dfs__RecJob job = DFS__REC_JOB__INIT;
    job.kind = DFS__JOB_KIND__JOB_REMOVE_TREE;
    set_field (&job, root, root);
    set_field (&job, current, current);
    set_field (&job, parent, rec->parent);
    return job_add (op, &job, err);
}

int job_widen (op_t *op, Dfs__RecJob *job, dfs_error_t *err)
{
    if (job->n_made == 0 || job->n_made != job->n_sources || job->n_made > JOB_DEPTH ||
        job->after.len > PATH_MAX_LEN)
        return broken (op->view, err, DFS_EDAMAGED, "a job record is malformed",
                       job->index);
    uint64_t *sources = arena_alloc (op->scratch, (JOB_DEPTH + 1) * sizeof *sources);
    uint64_t *made = arena_alloc (op->scratch, (JOB_DEPTH + 1) * sizeof *made);
    uint8_t *after = arena_alloc (op->scratch, PATH_MAX_LEN + 1);
    if (!sources || !made || !after)
        return broken (op->view, err, DFS_ENOMEM, "out of memory for a job",
                       job->index);
    memcpy (sources, job->sources, job->n_sources * sizeof *sources);
    memcpy (made, job->made, job->n_made * sizeof *made);
    if (job->after.len) /* an empty field has no data */
        memcpy (after, job->after.data, job->after.len);
    job->sources = sources;
    job->made = made;
    job->after.data = after;
    return 0;
}
