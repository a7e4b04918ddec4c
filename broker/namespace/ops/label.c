/* SPDX-License-Identifier: MPL-2.0 */
/* The job walks the bucket depth first, and stores only the path of the last name. That
 * suffices because a directory with entries cannot move in a tracked bucket, and every
 * operation labels the names that it creates. */
#include "broker/namespace/ops/label.h"

#include <stdio.h>
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/ops/tree_walk.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/job.h"
#include "broker/namespace/records/recent_versions.h"
#include "msgs/transport/envelope.h"

enum {
    NAME_RECORDS = 14, /* the most records that splitting one link writes */
    STEP_NAMES = 2048,
    ARENA_BUDGET = 32 * 1024 * 1024,
    CHECKED_MAX = 10000, /* names, and rows of `link`, that one check examines */
    SHOWN_MAX = 3,
    SHOWN_LEN = 80,
};

/* --- finding hard links --- */

typedef struct found_links {
    unsigned n;
    char names[SHOWN_MAX * (SHOWN_LEN + 2) + 1]; /* those that the user may read */
} found_links_t;

static int note_link (const tree_walk_t *walk, uint64_t dir, found_links_t *found,
                      dfs_error_t *err)
{
    op_t *op = walk->op;
    const int rc = access_decide (op->view, op->ns->item, SUBJECT_OF (op), INSIDE (dir),
                                  ACCESS_READ_IN, NULL, err);
    const size_t used = strlen (found->names);

    found->n++;
    if (rc > 0)
        snprintf (found->names + used, sizeof found->names - used, "%s%.*s",
                  used ? ", " : "", walk->len < SHOWN_LEN ? (int)walk->len : SHOWN_LEN,
                  walk->path);
    return rc < 0 ? rc : 0;
}

/* Searches the names below DIR. Returns 1 if it has seen them all, else 0 or a negative
 * code. */
static int search_names (op_t *op, uint64_t dir, found_links_t *found, dfs_error_t *err)
{
    tree_walk_t walk;
    int rc = tree_walk_resume (&walk, op, dir, &(ProtobufCBinaryData){0}, err);

    for (int i = 0; rc == 0 && i < CHECKED_MAX && found->n < SHOWN_MAX; i++) {
        Dfs__RecInode *rec;
        place_t at;
        arena_reset (op->ns->item);
        if ((rc = tree_walk_next (&walk, op->ns->item, &at, &rec, err)) <= 0)
            return rc < 0 ? rc : 1;
        rc = rec->nlink > 1 ? note_link (&walk, at.parent, found, err) : 0;
    }
    return rc;
}

/* Searches the table `link` for a directory below TOP. Returns like search_names. */
static int search_table (op_t *op, uint64_t top, found_links_t *found, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t len = key_pair (key, 0, 0);
    MDB_val k, v;

    for (int i = 0; i < CHECKED_MAX && found->n == 0; i++) {
        int rc = table_seek (op->view, T_LINK, key, len, &k, &v, err);
        if (rc <= 0)
            return rc < 0 ? rc : op->view->counted;
        const uint64_t dir = get_be64 ((const uint8_t *)k.mv_data + 8);
        len = key_pair (key, get_be64 (k.mv_data), dir + 1);
        arena_reset (op->ns->item);
        if ((rc = dirstat_is_within (op->view, op->ns->item, dir, top, err)) < 0)
            return rc;
        found->n += (unsigned)rc;
    }
    return 0;
}

int label_check_links (op_t *op, uint64_t dir, dfs_error_t *err)
{
    found_links_t found = {0};

    if (op->view->counted && table_size (op->view, T_LINK) == 0)
        return 0;
    int rc = search_names (op, dir, &found, err);
    if (rc == 0)
        rc = search_table (op, dir, &found, err);
    if (rc < 0)
        return rc;
    if (found.n > 0)
        return fail_reason (err, DFS_EXDEV, REASON_BUCKET_HAS_LINKS,
                            *found.names ? found.names : NULL);
    return rc > 0 ? 0 : fail_reason (err, DFS_EXDEV, REASON_BUCKET_LINKS_UNKNOWN);
}

/* --- the job --- */

/* Gives the name AT a copy of its inode REC. */
static int split_link (op_t *op, const tracked_t *bucket, const place_t *at,
                       const Dfs__RecInode *rec, dfs_error_t *err)
{
    const uint64_t id = op->ns->counters[C_NEXT_INODE]++;
    Dfs__RecInode copy = *rec;
    int rc = copy.root ? page_share (op, copy.root, 1, err) : 0;

    copy.nlink = 1;
    copy.since = op->index;
    copy.has_linked = copy.linked = false;
    inode_part_owner (op, &copy);
    hardlinks_set_parent (op, &copy, at->parent);
    bucket_label (bucket, at, &copy);
    if (rc == 0)
        rc = inode_add (op, id, &copy, err);
    if (rc == 0)
        rc = dentry_replace (op, at->parent, at->name, at->name_len, id, at->type, err);
    inode_touch (op, at->parent);
    return rc < 0 ? rc : inode_unlink (op, at, err);
}

static int label (op_t *op, const tracked_t *bucket, const place_t *at,
                  Dfs__RecInode *rec, dfs_error_t *err)
{
    if (rec->bucket == bucket->dir && rec->name.len == at->name_len &&
        memcmp (rec->name.data, at->name, at->name_len) == 0)
        return 0;
    bucket_label (bucket, at, rec);
    return inode_amend (op, at->inode, rec, err);
}

/* Returns 1 at the end of the walk, 0 if the entry is full, or a negative code. */
static int label_names (tree_walk_t *walk, const tracked_t *bucket, Dfs__RecJob *job,
                        arena_t *arena, dfs_error_t *err)
{
    op_t *op = walk->op;
    int rc = 0;

    for (int i = 0; rc == 0 && i < STEP_NAMES &&
                    (i == 0 || op->records + NAME_RECORDS <= op->limit);
         i++) {
        Dfs__RecInode *rec;
        place_t at;
        arena_reset (arena);
        if ((rc = tree_walk_next (walk, arena, &at, &rec, err)) <= 0)
            return rc < 0 ? rc : 1;
        const bool shared = rec->nlink > 1;
        message_tell (job, split, job->split + shared);
        rc = shared ? split_link (op, bucket, &at, rec, err)
                    : label (op, bucket, &at, rec, err);
    }
    return rc;
}

int label_step (op_t *op, uint64_t id, Dfs__RecJob *job, dfs_error_t *err)
{
    arena_t *const scratch = op->scratch;
    tree_walk_t walk;
    tracked_t bucket;
    int rc = bucket_read (op->view, scratch, job->to_base, &bucket, err);

    if (rc <= 0 || bucket.rec->label_job != id) /* the bucket has lost its settings */
        return rc < 0 ? rc : 1;
    if ((rc = tree_walk_resume (&walk, op, bucket.dir, &job->after, err)) < 0)
        return rc;
    op->scratch = arena_new (ARENA_BUDGET); /* holds the records of one name */
    rc = label_names (&walk, &bucket, job, op->scratch, err);
    arena_destroy (&op->scratch);
    op->scratch = scratch;
    if (rc > 0) {
        message_tell (bucket.rec, label_job, 0);
        inode_touch (op, bucket.dir);
        recent_versions_note_all (op, bucket.dir);
        rc = bucket_write (op, &bucket, err);
        return rc < 0 ? rc : 1;
    }
    job->has_after = true;
    job->after.len = walk.len;
    job->after.data = memcpy (arena_need (scratch, walk.len + 1), walk.path, walk.len);
    return rc;
}

int label_start (op_t *op, tracked_t *bucket, dfs_error_t *err)
{
    Dfs__RecJob job = DFS__REC_JOB__INIT;
    int rc = dentry_none (op->view, bucket->dir, err);

    if (rc != 0)
        return rc < 0 ? rc : 0;
    job.kind = DFS__JOB_KIND__JOB_LABEL;
    set_field (&job, to_base, bucket->dir);
    set_field (bucket->rec, label_job, op->ns->counters[C_NEXT_JOB]);
    return job_add (op, &job, err);
}
