/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpBucket, and the rules that tracked buckets impose on the removal and the
 * renaming of directories. */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/mirror.h"
#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/events/event_queue.h"
#include "broker/namespace/history/object_lock.h"
#include "broker/namespace/ops/label.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/version_modes.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/expiry_table.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/versions/version_tree.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"

static const Dfs__BucketSettings untracked = DFS__BUCKET_SETTINGS__INIT;

static bool is_tracked (const Dfs__BucketSettings *settings)
{
    return settings->versioning || settings->lifecycle || settings->notifications;
}

/* Returns 1 if DIR is a tracked bucket or lies above one, else 0 or a negative code. */
static int has_buckets (op_t *op, uint64_t dir, dfs_error_t *err)
{
    dirstat_t row;
    const int rc = dirstat_read (op->view, dir, &row, err);

    return rc < 0 ? rc : row.n[D_BUCKETS] > 0;
}

/* Returns 1 if the tree of DIR overlaps a tracked bucket, else 0 or a negative code. */
static int overlaps_bucket (op_t *op, uint64_t dir, dfs_error_t *err)
{
    tracked_t bucket;
    const int rc = bucket_find (op->view, op->scratch, dir, &bucket, err);

    return rc != 0 ? rc : has_buckets (op, dir, err);
}

/* Checks that DIR can become a tracked bucket. */
static int check_trackable (op_t *op, uint64_t dir, dfs_error_t *err)
{
    Dfs__RecDentry *system;
    int rc = dentry_read (op->view, op->scratch, ROOT_INODE, PATH_SYSTEM_NAME,
                          strlen (PATH_SYSTEM_NAME), &system, err);

    if (rc > 0)
        rc = dirstat_is_within (op->view, op->scratch, dir, system->inode, err);
    if (rc != 0 || dir == ROOT_INODE)
        return rc < 0 ? rc : fail_reason (err, DFS_EINVAL, REASON_BUCKET_RESERVED);
    if (op->ns->counters[C_COUNTING])
        return fail_reason (err, DFS_EAGAIN, REASON_STILL_COUNTING);
    rc = overlaps_bucket (op, dir, err);
    return rc > 0 ? fail_reason (err, DFS_ECONFLICT, REASON_BUCKET_NESTED) : rc;
}

static int merge_settings (const Dfs__OpBucket *request, Dfs__BucketSettings *settings,
                           dfs_error_t *err)
{
    if (request->has_versioning && settings->versioning && !request->versioning)
        return fail_reason (err, DFS_ECONFLICT, REASON_VERSIONING_STAYS);
    if (request->has_versioning)
        message_tell (settings, versioning, request->versioning);
    if (request->has_object_lock) {
        message_tell (settings, object_lock, request->object_lock);
        settings->retention = request->retention;
    }
    if (request->lifecycle)
        settings->lifecycle = request->lifecycle->n_rules ? request->lifecycle : NULL;
    if (request->notifications)
        settings->notifications =
            request->notifications->n_rules ? request->notifications : NULL;
    return 0;
}

/* Gives the directory DIR the SETTINGS. ROW is its row, whether it is stored or not. */
static int store_settings (op_t *op, uint64_t dir, Dfs__RecBucket *row,
                           Dfs__BucketSettings *settings, dfs_error_t *err)
{
    const Dfs__BucketSettings *old = row->settings ? row->settings : &untracked;
    const sums_t by = {
        .n[D_BUCKETS] = (uint64_t)is_tracked (settings) - is_tracked (old),
        .n[D_LOCKED_BUCKETS] = (uint64_t) !!settings->object_lock - !!old->object_lock};
    tracked_t bucket = {dir, row};
    uint8_t key[KEY_MAX];
    int rc = dirstat_change (op, dir, &by, err);

    inode_touch (op, dir);
    row->settings = settings;
    set_field (row, version, op->index);
    if (rc == 0 && settings->versioning && !row->version_tree)
        rc = version_tree_create (op, &bucket, err);
    if (rc == 0 && !is_tracked (old))
        rc = label_start (op, &bucket, err);
    if (rc == 0)
        rc = is_tracked (settings)
                 ? bucket_write (op, &bucket, err)
                 : table_del (op, T_BUCKET, key, key_id (key, dir), err);
    return rc;
}

/* Rules delete and report files regardless of their modes. */
static int check_may_ignore_modes (op_t *op, uint64_t dir, dfs_error_t *err)
{
    if (access_everywhere (op->view, op->scratch, SUBJECT (op->user), ACCESS_OWN))
        return 0;
    const int rc = acl_tree_enforces (op->view, op->scratch, dir, err);
    return rc > 0 ? fail_reason (err, DFS_EPERM, REASON_RULES_MODES) : rc;
}

/* Lifecycle rules also delete the files of private directories. */
static int check_may_expire (op_t *op, uint64_t dir, dfs_error_t *err)
{
    const int rc = access_decide (op->view, op->scratch, SUBJECT_OF (op), INSIDE (dir),
                                  ACCESS_WRITE_TREE, NULL, err);

    if (rc == 0)
        return fail_reason (err, DFS_EPERM, REASON_RULES_PRIVATE);
    return rc < 0 ? rc : check_may_ignore_modes (op, dir, err);
}

/* Prepares ROW of DIR for its new SETTINGS. Events carry the path in case the bucket is
 * deleted before their delivery. */
static int change_notifications (op_t *op, uint64_t dir, Dfs__RecBucket *row,
                                 const Dfs__BucketSettings *settings, dfs_error_t *err)
{
    const Dfs__Notifications *old = row->settings ? row->settings->notifications : NULL;
    ProtobufCBinaryData path = {0, (uint8_t[1]){0}};

    row->path = NULL;
    if (!settings->notifications)
        return old && !settings->versioning ? open_files_drop_drafts (op, dir, err) : 0;
    int rc = check_may_ignore_modes (op, dir, err);
    if (rc == 0)
        rc = event_queue_check_rules (op, old, settings->notifications, err);
    if (rc == 0)
        rc =
            dir_path_join (op->view, op->ns->item, op->scratch, dir, &path, &path, err);
    if (rc == 0) /* without the trailing slash */
        row->path = arena_dup (op->scratch, path.data, path.len - 1);
    return rc;
}

int op_bucket (op_t *op, const Dfs__OpBucket *request, dfs_error_t *err)
{
    Dfs__RecBucket fresh = DFS__REC_BUCKET__INIT;
    tracked_t bucket;
    place_t at;
    int rc =
        walk_existing (op->view, op->scratch, WHERE (request), WALK_FOLLOW, &at, err);

    if (rc == 0 && at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = refuse (err, DFS_ENOTDIR);
    if (rc == 0)
        rc = mirror_check_writable (op, WHERE (request), WALK_FOLLOW, ACCESS_CHANGE,
                                    err);
    if (rc == 0)
        rc = restore_gate_history (op, err);
    if (rc < 0 || (rc = acl_check_request (op, at.inode, err)) < 0 ||
        (rc = bucket_read (op->view, op->scratch, at.inode, &bucket, err)) < 0)
        return rc;
    const Dfs__BucketSettings *old = bucket.dir ? bucket.rec->settings : &untracked;
    Dfs__BucketSettings settings = *old;
    if (request->has_expected_version &&
        request->expected_version != (bucket.dir ? bucket.rec->version : 0))
        return fail_reason (err, DFS_ECONFLICT, REASON_BUCKET_CHANGED);
    rc = merge_settings (request, &settings, err);
    if (rc == 0)
        rc = object_lock_check_settings (old, &settings, err);
    if (rc == 0 && request->lifecycle && settings.lifecycle)
        rc = check_may_expire (op, at.inode, err);
    if (rc == 0 && !bucket.dir && is_tracked (&settings))
        rc = check_trackable (op, at.inode, err);
    if (rc == 0 && !bucket.dir && is_tracked (&settings) && !request->split_links)
        rc = label_check_links (op, at.inode, err);
    Dfs__RecBucket *row = bucket.dir ? bucket.rec : &fresh;
    if (rc == 0 && request->notifications)
        rc = change_notifications (op, at.inode, row, &settings, err);
    if (rc < 0)
        return rc;
    set_field (op->result, inode, at.inode);
    if (bucket.dir || is_tracked (&settings)) {
        if (request->lifecycle)
            expiry_note_rescan (op, at.inode);
        rc = store_settings (op, at.inode, row, &settings, err);
    }
    return rc < 0 ? rc : acl_note_request (op, at.inode, err);
}

/* --- the rules for directories --- */

static int check_no_versions (op_t *op, uint64_t dir, dfs_error_t *err)
{
    tracked_t bucket;
    int rc = bucket_read (op->view, op->scratch, dir, &bucket, err);

    if (rc <= 0 || !bucket_is_versioned (&bucket))
        return rc < 0 ? rc : 0;
    rc = dentry_none (op->view, bucket.rec->version_tree, err);
    if (rc == 0)
        return fail_reason (err, DFS_ENOTEMPTY, REASON_BUCKET_HAS_VERSIONS);
    return rc < 0 ? rc : 0;
}

static int is_key_root (op_t *op, const place_t *at, dfs_error_t *err)
{
    uint64_t own, outer;
    int rc = dirkey_of_inode (op->view, op->scratch, at->inode, &own, err);

    if (rc == 0)
        rc = dirkey_of_inode (op->view, op->scratch, at->parent, &outer, err);
    return rc < 0 ? rc : own != outer;
}

static int has_versions_below (op_t *op, const place_t *at, dfs_error_t *err)
{
    version_key_t key;
    uint64_t dir;
    const int rc = version_key_of_place (op->view, op->scratch, at, NULL, &key, err);

    return rc > 0 ? version_dir (op->view, op->scratch, &key, &dir, err) : rc;
}

/* Versions depend on the private directories, enforced modes and key roots of their
 * keys. */
static int check_unguarded (op_t *op, const place_t *at, dfs_error_t *err)
{
    int rc = dir_settings_is_private (op->view, op->scratch, at->inode, err);

    if (rc == 0)
        rc = is_key_root (op, at, err);
    if (rc > 0)
        rc = has_versions_below (op, at, err);
    else if (rc == 0 && namespace_level (op->ns) >= FEATURE_TRANSFER_RULES)
        rc = bucket_is_guard (op, at, err);
    return rc > 0 ? fail_reason (err, DFS_ENOTEMPTY, REASON_DIRECTORY_GUARDS_VERSIONS)
                  : rc;
}

int bucket_is_guard (op_t *op, const place_t *at, dfs_error_t *err)
{
    Dfs__RecAcl acl;
    const int rc = acl_read (op, at->inode, &acl, err);

    return rc < 0                            ? rc
           : acl.closed || acl.enforce_modes ? has_versions_below (op, at, err)
                                             : version_modes_protect (op, at, err);
}

int bucket_check_rmdir (op_t *op, const place_t *at, dfs_error_t *err)
{
    if (table_size (op->view, T_BUCKET) == 0)
        return 0;
    const int rc = check_no_versions (op, at->inode, err);
    return rc < 0 ? rc : check_unguarded (op, at, err);
}

int bucket_forget (op_t *op, uint64_t dir, dfs_error_t *err)
{
    Dfs__BucketSettings none = untracked;
    tracked_t bucket;
    int rc = bucket_read (op->view, op->scratch, dir, &bucket, err);

    if (rc <= 0)
        return rc;
    rc =
        bucket.rec->version_tree ? inode_remove (op, bucket.rec->version_tree, err) : 0;
    return rc < 0 ? rc : store_settings (op, dir, bucket.rec, &none, err);
}

int bucket_check_remove_tree (op_t *op, const place_t *at, dfs_error_t *err)
{
    int rc = overlaps_bucket (op, at->inode, err);

    if (rc <= 0)
        return rc;
    rc = dentry_none (op->view, at->inode, err);
    if (rc == 0)
        return fail_reason (err, DFS_EXDEV, REASON_BUCKET_REMOVE_TREE);
    return rc < 0 ? rc : bucket_check_rmdir (op, at, err);
}

int bucket_check_move (op_t *op, const place_t *from, bool leaves, bool enters,
                       dfs_error_t *err)
{
    dirstat_t row;
    int rc = dirstat_read (op->view, from->inode, &row, err);

    if (rc >= 0 && row.n[D_LOCKED_BUCKETS])
        return fail_reason (err, DFS_EPERM, REASON_LOCKED_BUCKET_MOVE);
    if (rc < 0 || (!leaves && !enters))
        return rc < 0 ? rc : 0;
    rc = dentry_none (op->view, from->inode, err);
    if (rc == 0)
        return fail_reason (err, DFS_EXDEV, REASON_BUCKET_MOVE_TREE);
    if (rc > 0 && row.n[D_BUCKETS])
        return fail_reason (err, DFS_EXDEV, REASON_BUCKET_NESTED);
    if (rc > 0 && enters && (rc = is_key_root (op, from, err)) > 0)
        return fail_reason (err, DFS_EXDEV, REASON_BUCKET_KEY_ROOT);
    return rc < 0 ? rc : check_unguarded (op, from, err);
}

int bucket_note_move (op_t *op, uint64_t dir, const place_t *to, dfs_error_t *err)
{
    ProtobufCBinaryData path = {to->name_len, (uint8_t *)(uintptr_t)to->name};
    tracked_t bucket;
    int rc = bucket_read (op->view, op->scratch, dir, &bucket, err);

    if (rc <= 0 || !bucket_notifies (&bucket))
        return rc < 0 ? rc : 0;
    rc = dir_path_join (op->view, op->ns->item, op->scratch, to->parent, &path, &path,
                        err);
    if (rc < 0)
        return rc;
    bucket.rec->path = arena_dup (op->scratch, path.data, path.len);
    return bucket_write (op, &bucket, err);
}

/* A mirror must repeat the key roots of its primary, which may be older than the
 * settings. They are harmless while no version lies below them. */
int bucket_check_key_root (op_t *op, const place_t *at, dfs_error_t *err)
{
    version_key_t key;
    uint64_t dir;
    int rc = version_key_of_place (op->view, op->scratch, at, NULL, &key, err);

    if (rc <= 0)
        return rc < 0 || !at->inode ? rc : check_no_versions (op, at->inode, err);
    rc = mirror_contains (op->view, op->scratch, key.bucket.dir, err);
    if (rc > 0 && (rc = version_dir (op->view, op->scratch, &key, &dir, err)) == 0)
        return 0;
    return rc < 0 ? rc : fail_reason (err, DFS_EINVAL, REASON_BUCKET_KEY_ROOT);
}

int bucket_check_link (op_t *op, const Dfs__RecInode *rec, const place_t *to,
                       dfs_error_t *err)
{
    tracked_t bucket;
    int rc = bucket_find (op->view, op->scratch, rec->parent, &bucket, err);

    if (rc == 0)
        rc = bucket_find (op->view, op->scratch, to->parent, &bucket, err);
    return rc > 0 ? fail_reason (err, DFS_EPERM, REASON_BUCKET_LINK) : rc;
}
