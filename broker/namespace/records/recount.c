/* SPDX-License-Identifier: MPL-2.0 */
/* A step descends to the first leaf that is not yet counted, replaces as many leaves of
 * that index page as fit into the entry, and copies the index pages above them. */
#include "broker/namespace/records/recount.h"

#include "broker/namespace/content/page.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/lock.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/job.h"
#include "msgs/features.h"
#include "msgs/unpack.h"

enum {
    /* Records that are reserved for the index pages on one path from the root. */
    PATH_RECORDS = PAGE_LEVELS * (PAGE_CHILDREN + 1),
    LEAF_RECORDS = 2 * PAGE_EXTENTS,
    SHARED_MAX = 64, /* history records that one entry gives the new tree */
};

int recount_start (op_t *op, uint64_t id, dfs_error_t *err)
{
    Dfs__RecJob job = DFS__REC_JOB__INIT;
    const Dfs__OpResult before = *op->result;

    job.kind = DFS__JOB_KIND__JOB_RECOUNT;
    set_field (&job, root, id);
    int rc = job_add (op, &job, err);
    op->result->has_job = before.has_job;
    op->result->job = before.job;
    return rc;
}

/* Replaces the leaf PART by one under the policy of REC, unless it already is under
 * that policy. The caller owns one reference to the resulting PART. */
static int recount_leaf (op_t *op, const Dfs__RecInode *rec, branch_t *part,
                         dfs_error_t *err)
{
    leaf_t leaf;
    int rc = page_part (op->view, op->scratch, part, &leaf, err);

    if (rc < 0)
        return rc;
    return leaf.policy == rec->policy
               ? page_share (op, part->page, 1, err)
               : page_leaf (op, rec->policy, leaf.extents, leaf.n, part, err);
}

/* Replaces TREE, which begins at the file offset START and contains rec->recount_from,
 * and advances that offset by at least one leaf. The old tree keeps its references, and
 * the caller owns one reference to the new one. */
static int recount_tree (op_t *op, Dfs__RecInode *rec, uint64_t start, branch_t *tree,
                         dfs_error_t *err)
{
    branch_t children[PAGE_CHILDREN];
    Dfs__RecPage *page;
    bool begun = false;
    int rc = page_read (op->view, op->scratch, tree->page, &page, err);

    if (rc < 0)
        return rc;
    if (page->level == 0) {
        rec->recount_from = start + tree->length;
        return recount_leaf (op, rec, tree, err);
    }
    for (size_t i = 0; rc == 0 && i < page->n_child; i++) {
        children[i] = page_branch (page, i);
        const uint64_t end = start + children[i].length;
        const bool fits = op->records + LEAF_RECORDS + PATH_RECORDS < op->limit;

        if (end > rec->recount_from && (!begun || (page->level == 1 && fits))) {
            begun = true;
            rc = recount_tree (op, rec, start, &children[i], err);
        } else {
            rc = page_share (op, children[i].page, 1, err);
        }
        start = end;
    }
    return rc < 0 ? rc
                  : page_index (op, page->level, children, page->n_child, tree, err);
}

/* Replaces the tree of PAST, the history record of inode ID that ended at index END. */
static int replace_tree (op_t *op, uint64_t id, uint64_t end, Dfs__RecInode *past,
                         uint64_t root, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    int rc = page_share (op, root, 1, err);

    if (rc == 0)
        rc = page_release (op, past->root, err);
    if (rc < 0)
        return rc;
    past->root = root;
    set_field (past, recount_from, 0);
    return table_write (op, T_PAST_INODE, key, key_pair (key, id, ~end), &past->base,
                        PUT_ANY, err);
}

/* Returns 1 if the version of inode ID that ended at END must keep its own tree,
 * because the new policy may have fewer replicas, now or later. */
static int is_locked (op_t *op, uint64_t id, uint64_t end, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    past_record_t record;
    lock_t lock;

    if (namespace_level (op->ns) < FEATURE_LOCKED_REPLICAS ||
        PLANTED_HISTORY (LOCK_BUG_LOSES_REPLICAS))
        return 0;
    int rc =
        past_record_find (op, T_PAST_INODE, key, key_id (key, id), end, &record, err);
    return rc <= 0 ? rc : lock_find (op, &record, &lock, err);
}

int recount_share_tree (op_t *op, uint64_t id, const Dfs__RecInode *rec,
                        dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const size_t key_len = key_id (key, id);
    uint64_t end = UINT64_MAX;
    int rc = 0;

    if (namespace_level (op->ns) < FEATURE_RECOUNT || rec->has_recount_from)
        return 0;
    for (int i = 0; rc == 0 && i < SHARED_MAX; i++) {
        const void *value;
        size_t len;

        rc = past_last (op->view, T_PAST_INODE, key, key_len, end - 1, &value, &len,
                        &end, err);
        if (rc <= 0)
            return rc;
        Dfs__RecInode *past =
            unpack_record (&dfs__rec_inode__descriptor, op->scratch, value, len);
        if (!past)
            return broken (op->view, err, DFS_EDAMAGED, "cannot decode an inode", id);
        if (inode_layout (past) != inode_layout (rec))
            return 0;
        if (past->root != rec->root && (rc = is_locked (op, id, end, err)) == 0)
            rc = replace_tree (op, id, end, past, rec->root, err);
        rc = rc < 0 ? rc : 0;
    }
    return rc;
}

int recount_step (op_t *op, const Dfs__RecJob *job, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_read (op->view, op->scratch, job->root, &rec, err);

    if (rc <= 0 || !rec->has_recount_from)
        return rc < 0 ? rc : 1;
    if (rec->recount_from < rec->size) {
        branch_t tree = {.page = rec->root, .length = rec->size};

        rc = recount_tree (op, rec, 0, &tree, err);
        if (rc == 0)
            rc = page_release (op, rec->root, err);
        if (rc < 0)
            return rc;
        rec->root = tree.page;
    }
    rec->has_recount_from = rec->recount_from < rec->size;
    if (!rec->has_recount_from)
        set_field (op->result, inode, job->root);
    rc = inode_amend (op, job->root, rec, err);
    if (rc == 0)
        rc = recount_share_tree (op, job->root, rec, err);
    return rc < 0 ? rc : !rec->has_recount_from;
}
