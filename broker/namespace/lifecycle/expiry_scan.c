/* SPDX-License-Identifier: MPL-2.0 */
/* Implements JOB_EXPIRY_SCAN, which recomputes the rows of one bucket after its rules
 * have changed. The job walks the bucket, its version tree and the multipart uploads.
 * RecJob.current is the pass, and RecJob.after is the last path of that pass, which
 * ends in a slash if the walk has just entered a directory.
 *
 * No directory with files can move inside a tracked bucket. A file that moves, or gets
 * its label late, is noted like any changed inode. The walk therefore misses nothing.
 */
#include <string.h>

#include "broker/namespace/access/walk.h"
#include "broker/namespace/lifecycle/expiry.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/job.h"
#include "msgs/unpack.h"

enum pass { PASS_FILES, PASS_VERSIONS, PASS_UPLOADS, PASSES };
enum { VISIT_RECORDS = 4 }; /* that a visit writes, at most */

typedef struct scan {
    op_t *op;
    enum pass pass;
    unsigned cost; /* of the visits so far, in records */
    size_t len;
    char path[PATH_MAX_LEN + NAME_MAX_LEN + 2];
} scan_t;

/* --- starting --- */

static int start (op_t *op, const tracked_t *bucket, dfs_error_t *err)
{
    Dfs__RecJob job = DFS__REC_JOB__INIT;
    const Dfs__OpResult before = *op->result;

    if (!bucket->rec->settings->lifecycle)
        return 0;
    job.kind = DFS__JOB_KIND__JOB_EXPIRY_SCAN;
    job.index = op->index;
    set_field (&job, to_base, bucket->dir);
    if (bucket->rec->expiry_job)
        return job_write (op, bucket->rec->expiry_job, &job, PUT_ANY, err);
    const int rc = job_add (op, &job, err);
    set_field (bucket->rec, expiry_job, op->result->job);
    *op->result = before; /* the client need not wait */
    return rc < 0 ? rc : bucket_write (op, bucket, err);
}

int expiry_scan_start (op_t *op, uint64_t dir, dfs_error_t *err)
{
    arena_t *arena = op->ns->leaf;
    uint8_t key[KEY_MAX];
    tracked_t bucket;
    MDB_val k, v;

    arena_reset (arena);
    int rc = bucket_find (op->view, arena, dir, &bucket, err);
    if (rc != 0)
        return rc < 0 ? rc : start (op, &bucket, err);
    for (uint64_t id = 0; rc >= 0; id++) {
        rc = table_seek (op->view, T_BUCKET, key, key_id (key, id), &k, &v, err);
        if (rc <= 0)
            break;
        id = get_be64 (k.mv_data);
        arena_reset (arena);
        rc = dirstat_is_within (op->view, arena, id, dir, err);
        if (rc > 0 && (rc = bucket_read (op->view, arena, id, &bucket, err)) > 0)
            rc = start (op, &bucket, err);
    }
    return rc;
}

/* --- walking --- */

/* Finds the first name of DIR after the one at the offset AT of the path, and puts it
 * in its place. If the path continues below the old name and that name still exists, it
 * is found again, and the path stays. Returns 1, 0 or a negative code. */
static int next_name (scan_t *self, uint64_t dir, size_t at, Dfs__RecDentry *out,
                      dfs_error_t *err)
{
    const char *name = self->path + at, *slash = memchr (name, '/', self->len - at);
    const size_t len = slash ? (size_t)(slash - name) : self->len - at;
    uint8_t key[KEY_MAX];
    MDB_val k, v;

    if (len > NAME_MAX_LEN)
        return broken (self->op->view, err, DFS_EDAMAGED, "a job is malformed", dir);
    const size_t n = key_dentry (key, dir, name, len);
    key[n] = 0;
    const int rc = table_seek (self->op->view, T_DENTRY, key, n + !slash, &k, &v, err);
    if (rc <= 0 || get_be64 (k.mv_data) != dir)
        return rc < 0 ? rc : 0;
    arena_reset (self->op->ns->leaf);
    const Dfs__RecDentry *dentry = unpack_record (
        &dfs__rec_dentry__descriptor, self->op->ns->leaf, v.mv_data, v.mv_size);
    if (!dentry || k.mv_size > 8 + NAME_MAX_LEN)
        return broken (self->op->view, err, DFS_EDAMAGED,
                       "cannot decode a directory entry", dir);
    *out = *dentry;
    if (k.mv_size != n || memcmp (k.mv_data, key, n) != 0 ||
        dentry->type != DFS__FILE_TYPE__FILE_DIRECTORY) {
        memcpy (self->path + at, (const uint8_t *)k.mv_data + 8, k.mv_size - 8);
        self->len = at + k.mv_size - 8;
    }
    return 1;
}

static int visit (scan_t *self, const Dfs__RecDentry *dentry, dfs_error_t *err)
{
    op_t *op = self->op;
    uint64_t inode = dentry->inode;
    const int rc = self->pass == PASS_UPLOADS
                       ? expiry_upload_link (op->view, op->ns->leaf, inode, &inode, err)
                       : dentry->type == DFS__FILE_TYPE__FILE_REGULAR;

    return rc <= 0 ? rc : expiry_update (op, inode, err);
}

/* Continues the walk of DIR, whose names begin at the offset AT of the path. Longer
 * paths than PATH_MAX_LEN have no key. Returns 1 if DIR is complete, 0 if the step is
 * full, or a negative code. */
static int walk_below (scan_t *self, uint64_t dir, size_t at, dfs_error_t *err)
{
    for (;;) {
        Dfs__RecDentry dentry = DFS__REC_DENTRY__INIT;

        if (self->cost + VISIT_RECORDS > self->op->limit)
            return 0;
        int rc = next_name (self, dir, at, &dentry, err);
        if (rc <= 0)
            return rc < 0 ? rc : 1;
        const char *slash = memchr (self->path + at, '/', self->len - at);
        const size_t end = slash ? (size_t)(slash - self->path) : self->len;

        self->cost += slash ? 0 : VISIT_RECORDS;
        if (dentry.type == DFS__FILE_TYPE__FILE_DIRECTORY &&
            self->pass != PASS_UPLOADS && end < PATH_MAX_LEN) {
            if (!slash)
                self->path[self->len++] = '/';
            if ((rc = walk_below (self, dentry.inode, end + 1, err)) <= 0)
                return rc;
        } else if ((rc = visit (self, &dentry, err)) < 0)
            return rc;
        self->len = end;
    }
}

/* Returns like walk_below. */
static int run_pass (scan_t *self, const tracked_t *bucket, dfs_error_t *err)
{
    uint64_t root = self->pass == PASS_FILES      ? bucket->dir
                    : self->pass == PASS_VERSIONS ? bucket->rec->version_tree
                                                  : 0;
    const int rc = self->pass == PASS_UPLOADS
                       ? walk_to_uploads (self->op->view, self->op->scratch, &root, err)
                       : root != 0;

    return rc < 0 ? rc : rc == 0 ? 1 : walk_below (self, root, 0, err);
}

int expiry_scan_step (op_t *op, uint64_t id, Dfs__RecJob *job, dfs_error_t *err)
{
    scan_t *self = arena_need (op->scratch, sizeof *self);
    tracked_t bucket;
    int rc = bucket_read (op->view, op->scratch, job->to_base, &bucket, err);

    if (rc <= 0 || bucket.rec->expiry_job != id)
        return rc < 0 ? rc : 1;
    if (job->after.len >= sizeof self->path)
        return broken (op->view, err, DFS_EDAMAGED, "a job is malformed", id);
    *self = (scan_t){.op = op, .pass = (enum pass)job->current, .len = job->after.len};
    if (self->len > 0)
        memcpy (self->path, job->after.data, self->len);
    while (self->pass < PASSES && (rc = run_pass (self, &bucket, err)) > 0) {
        self->pass++;
        self->len = 0;
    }
    if (rc <= 0) {
        set_field (job, current, self->pass);
        set_field (job, after,
                   ((ProtobufCBinaryData){self->len, (uint8_t *)self->path}));
        return rc;
    }
    bucket.rec->has_expiry_job = false;
    rc = bucket_write (op, &bucket, err);
    return rc < 0 ? rc : 1;
}
