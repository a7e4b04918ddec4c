/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and writes the table `copied`. Each key begins with the key of a restore, so
 * the rows of one restore are adjacent. */
#include "broker/namespace/restore/restore_links.h"

#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/job.h"

bool restore_links_possible (const Dfs__RecInode *rec)
{
    return rec->type != DFS__FILE_TYPE__FILE_DIRECTORY &&
           (rec->nlink > 1 || rec->linked);
}

int restore_links_find (op_t *op, uint64_t root, uint64_t source, uint64_t *id,
                        dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const void *value;
    size_t len;
    int rc = table_fetch (op->view, T_COPIED, key, key_pair (key, root, source), &value,
                          &len, err);

    if (rc > 0 && len != 8)
        return broken (op->view, err, DFS_EDAMAGED,
                       "a record of table copied is malformed", root);
    *id = rc > 0 ? get_be64 (value) : 0;
    return rc;
}

int restore_links_add (op_t *op, uint64_t root, uint64_t source, uint64_t id,
                       dfs_error_t *err)
{
    uint8_t key[KEY_MAX], value[8];

    put64 (value, id);
    return table_store (op, T_COPIED, key, key_pair (key, root, source), value,
                        sizeof value, PUT_ANY, err);
}

/* Copies the key of the first row of ROOT to KEY. Returns 1, 0 if there is no row, or a
 * negative code. */
static int first_row (op_t *op, uint64_t root, uint8_t key[KEY_MAX], size_t *len,
                      dfs_error_t *err)
{
    MDB_val k, v;
    int rc = table_seek (op->view, T_COPIED, key, key_id (key, root), &k, &v, err);

    if (rc <= 0 || k.mv_size != 16 || get_be64 (k.mv_data) != root)
        return rc < 0 ? rc : 0;
    memcpy (key, k.mv_data, k.mv_size);
    *len = k.mv_size;
    return 1;
}

int restore_links_release (op_t *op, uint64_t root, dfs_error_t *err)
{
    Dfs__RecJob job = DFS__REC_JOB__INIT;
    uint8_t key[KEY_MAX];
    size_t len;
    bool had_job = op->result->has_job;
    uint64_t saved_job = op->result->job;
    int rc = first_row (op, root, key, &len, err);

    if (rc <= 0)
        return rc;
    job.kind = DFS__JOB_KIND__JOB_COPIED;
    set_field (&job, root, root);
    rc = job_add (op, &job, err);
    op->result->has_job = had_job; /* hide the cleanup job from the client */
    op->result->job = saved_job;
    return rc;
}

int restore_links_step (op_t *op, const Dfs__RecJob *job, dfs_error_t *err)
{
    while (op->records < op->limit) {
        uint8_t key[KEY_MAX];
        size_t len;
        int rc = first_row (op, job->root, key, &len, err);
        if (rc <= 0)
            return rc < 0 ? rc : 1;
        rc = table_del (op, T_COPIED, key, len, err);
        if (rc < 0)
            return rc;
    }
    return 0;
}
