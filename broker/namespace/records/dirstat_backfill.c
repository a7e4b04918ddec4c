/* SPDX-License-Identifier: MPL-2.0 */
/* Adds the names that existed before format level 2 to the directory totals. A job on
 * the storage thread walks through the table `dentry` in key order. An old name that
 * the job has not reached is not counted, even if its file changes in the meantime. A
 * name that is created during the job is counted immediately. */
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/job.h"

enum {
    STEP_NAMES = 4096, /* names that one entry examines */
    NAME_RECORDS = 3,  /* records written for one name, apart from dirstat rows */
};

/* Gives each tree that a job is removing a row without a parent. Such a tree is
 * detached, but its records from format level 1 do not show that. */
static int detach_deleted_trees (op_t *op, dfs_error_t *err)
{
    static const dirstat_t top;
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    uint64_t id = 0;

    for (;;) {
        int rc = table_seek (op->view, T_JOB, key, key_id (key, id), &k, &v, err);
        if (rc <= 0)
            return rc;
        id = get_be64 (k.mv_data) + 1;
        arena_reset (op->ns->leaf);
        Dfs__RecJob *job =
            dfs__rec_job__unpack (arena_allocator (op->ns->leaf), v.mv_size, v.mv_data);
        if (!job)
            return broken (op->view, err, DFS_EDAMAGED, "cannot decode a job record",
                           id - 1);
        if (job->has_root && (rc = dirstat_write (op, job->root, &top, err)) < 0)
            return rc;
    }
}

int dirstat_backfill_start (op_t *op, dfs_error_t *err)
{
    Dfs__RecJob job = DFS__REC_JOB__INIT;
    int rc = detach_deleted_trees (op, err);

    if (rc < 0)
        return rc;
    job.kind = DFS__JOB_KIND__JOB_COUNT;
    op->ns->counters[C_COUNTING] = op->ns->counters[C_NEXT_JOB];
    rc = job_add (op, &job, err);
    op->result->has_job = 0; /* no client waits for this job */
    return rc;
}

int dirstat_backfill_pending (op_t *op, const void *key, size_t len, uint64_t since,
                              dfs_error_t *err)
{
    uint8_t id[KEY_MAX];
    Dfs__RecJob *job;
    uint64_t counting = op->ns->counters[C_COUNTING];

    if (!counting)
        return 0;
    arena_reset (op->ns->item);
    int rc = table_read (op->view, T_JOB, id, key_id (id, counting),
                         &dfs__rec_job__descriptor, op->ns->item, &job, err);
    if (rc <= 0)
        return rc < 0 ? rc
                      : broken (op->view, err, DFS_EDAMAGED, "a job record is missing",
                                counting);
    size_t n = len < job->after.len ? len : job->after.len;
    int order = n ? memcmp (key, job->after.data, n) : 0;
    bool ahead_of_job = order > 0 || (order == 0 && len > job->after.len);
    return since <= job->index && ahead_of_job;
}

/* The totals of the names in the current directory. They are added to the directory and
 * its ancestors in one update. */
typedef struct dir_batch {
    uint64_t dir;
    sums_t sums;
} dir_batch_t;

static int flush_batch (op_t *op, dir_batch_t *batch, uint64_t dir, dfs_error_t *err)
{
    int rc = dirstat_change (op, batch->dir, &batch->sums, err);

    *batch = (dir_batch_t){.dir = dir};
    return rc;
}

static int count_name (op_t *op, dir_batch_t *batch, uint64_t dir,
                       const Dfs__RecDentry *dentry, dfs_error_t *err)
{
    static const sums_t one = {.n[D_DIRECTORIES] = 1};
    Dfs__RecInode *rec;

    if (dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY) {
        sums_add (&batch->sums, &one);
        return 0;
    }
    uint64_t id = dentry->inode;
    int rc = inode_must (op->view, op->scratch, id, &rec, err);
    if (rc < 0)
        return rc;
    if (rec->nlink > 1)
        rc = hardlinks_backfill (op, id, rec, dir, err);
    else {
        const sums_t sums = sums_of (rec);
        hardlinks_set_parent (op, rec, dir);
        sums_add (&batch->sums, &sums);
    }
    return rc < 0 ? rc : inode_amend (op, id, rec, err);
}

int dirstat_backfill_step (op_t *op, Dfs__RecJob *job, dfs_error_t *err)
{
    uint8_t key[KEY_MAX] = {0};
    size_t len = job->after.len < KEY_MAX - 1 ? job->after.len : 0;
    dir_batch_t batch = {0};
    int rc = 1;

    if (len)
        memcpy (key, job->after.data, len);
    op->untold = true;
    for (int i = 0; i < STEP_NAMES && op->records + NAME_RECORDS <= op->limit; i++) {
        MDB_val k, v;
        key[len] = 0; /* the smallest key after the previous name */
        rc = table_seek (op->view, T_DENTRY, key, len + 1, &k, &v, err);
        if (rc <= 0)
            break;
        Dfs__RecDentry *dentry = dfs__rec_dentry__unpack (arena_allocator (op->scratch),
                                                          v.mv_size, v.mv_data);
        if (!dentry || k.mv_size <= 8 || k.mv_size > 8 + 255)
            return broken (op->view, err, DFS_EDAMAGED,
                           "a directory entry is malformed", 0);
        len = k.mv_size;
        memcpy (key, k.mv_data, len);
        uint64_t dir = get_be64 (key);
        rc = dir == batch.dir ? 0 : flush_batch (op, &batch, dir, err);
        if (rc == 0 && dentry->since <= job->index)
            rc = count_name (op, &batch, dir, dentry, err);
        if (rc < 0)
            return rc;
        rc = 1;
    }
    if (rc < 0)
        return rc;
    bool ended = rc == 0;
    rc = flush_batch (op, &batch, 0, err);
    job->after.data = arena_dup (op->scratch, key, len);
    job->after.len = len;
    job->has_after = 1;
    if (ended)
        op->ns->counters[C_COUNTING] = 0;
    return rc < 0 ? rc : ended;
}
