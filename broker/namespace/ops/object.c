/* SPDX-License-Identifier: MPL-2.0 */
/* Maps the keys of S3-style objects to files and directories, as msgs/path.h describes.
 * The functions run on the storage thread.
 *
 * Each operation resolves its key, and creates or removes the necessary directories,
 * within one log entry. An object therefore never disappears temporarily, however many
 * gateways work in parallel. */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/time_index.h"
#include "broker/namespace/ops/inherit.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/version_modes.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/versions/version_event.h"
#include "msgs/auth/key_grant.h"
#include "msgs/features.h"
#include "msgs/path.h"

/* Splits the object path WHERE at its "//". The directory before the separator must
 * exist. *KEY gets the rest of the path, relative to that directory. */
static int split_path (op_t *op, const where_t *where, where_t *key, dfs_error_t *err)
{
    const char *path = where->path;
    const char *at = where->len ? memmem (path, where->len, "//", 2) : NULL;
    place_t dir;

    if (!at || at + 2 == path + where->len)
        return fail_reason (err, DFS_EINVAL, REASON_OBJECT_PATH_INVALID);
    const where_t top = {where->base, path, (size_t)(at - path)};
    int rc = walk_existing (op->view, op->scratch, &top, WALK_FOLLOW, &dir, err);
    if (rc == 0 && dir.type != DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = refuse (err, DFS_ENOENT);
    if (rc == 0)
        *key = (where_t){dir.inode, at + 2, where->len - top.len - 2};
    return rc;
}

/* Resolves KEY to the place that it has, or would have once its parents exist. */
static int walk_key (op_t *op, const where_t *key, place_t *out, dfs_error_t *err)
{
    int rc = walk (op->view, op->scratch, key, WALK_PARENTS | WALK_LIFT, out, err);

    out->passing = true;
    return rc;
}

/* Works like walk_key, but finds the file that holds the object's data. If KEY names a
 * directory, that file is OBJECT_PLAIN in the directory. */
static int find_data_file (op_t *op, const where_t *key, place_t *out, dfs_error_t *err)
{
    int rc = walk_key (op, key, out, err);

    return rc == 0 && out->type == DFS__FILE_TYPE__FILE_DIRECTORY
               ? walk_key (op,
                           &(where_t){out->inode, OBJECT_PLAIN, strlen (OBJECT_PLAIN)},
                           out, err)
               : rc;
}

/* Keeps a late change from recreating the object at the path KEY, whose place AT is
 * free. A deletion leaves that name in the history, or that of a directory above it. */
static int check_deleted (op_t *op, where_t key, place_t at, dfs_error_t *err)
{
    uint8_t name[KEY_MAX];
    uint64_t since = 0, end;
    int rc = time_index_find (op->view, op->late->time_ns, op->index, &since, err);

    for (const char *path = key.path; rc >= 0;) {
        const size_t n = key_dentry (name, at.parent, at.name, at.name_len);
        rc = past_end (op->view, T_PAST_DENTRY, name, n, since, &end, err);
        if (rc != 0 || key.len == 0)
            break;
        rc = walk_key (op, &key, &at, err);
        const char *slash = memrchr (path, '/', key.len);
        key.len = slash ? (size_t)(slash - path) : 0;
    }
    return rc > 0 ? fail_reason (err, DFS_ESTALE, REASON_FILE_SAVED_AGAIN) : rc;
}

int object_walk (op_t *op, const where_t *where, bool creates, place_t *out,
                 dfs_error_t *err)
{
    where_t key;
    int rc = split_path (op, where, &key, err);

    if (rc == 0)
        rc = find_data_file (op, &key, out, err);
    if (rc == 0 && creates && op->late && !out->inode)
        rc = check_deleted (op, *where, *out, err);
    return rc < 0 ? rc : walk_confirm (op->view, where, out, err);
}

/* Works like split_path for the folder object `a/`. *KEY gets the path of the file
 * OBJECT_SLASH, which holds the folder object's data. */
static int split_folder_path (op_t *op, const where_t *where, where_t *key,
                              dfs_error_t *err)
{
    int rc = split_path (op, where, key, err);
    size_t size = key->len + strlen ("/" OBJECT_SLASH);
    char *path = rc < 0 ? NULL : arena_alloc (op->scratch, size);

    if (!path)
        return rc < 0 ? rc : refuse (err, DFS_ENOMEM);
    memcpy (path, key->path, key->len);
    memcpy (path + key->len, "/" OBJECT_SLASH, size - key->len);
    *key = (where_t){key->base, path, size};
    return 0;
}

int object_lift (op_t *op, uint64_t file, const place_t *at, uint64_t dir,
                 dfs_error_t *err)
{
    const place_t inside = {
        .parent = dir, .name = OBJECT_PLAIN, .name_len = strlen (OBJECT_PLAIN)};
    Dfs__RecInode *rec;

    op->to = &inside;
    int rc = dentry_replace (op, at->parent, at->name, at->name_len, dir,
                             DFS__FILE_TYPE__FILE_DIRECTORY, err);
    op->to = NULL;
    if (rc == 0)
        rc = inode_must (op->view, op->scratch, file, &rec, err);
    if (rc == 0)
        rc = hardlinks_move (op, file, rec, at->parent, dir, err);
    if (rc == 0)
        rc = bucket_label_at (op, &inside, rec, err);
    if (rc == 0)
        rc = inode_amend (op, file, rec, err);
    op->from = at;
    if (rc == 0)
        rc = dentry_add (op, dir, inside.name, inside.name_len, file,
                         DFS__FILE_TYPE__FILE_REGULAR, err);
    op->from = NULL;
    return rc;
}

/* Returns 1 if the directory AT, whose record is REC, has permissions, a quota, a
 * policy or encryption key of its own, an access key or bucket settings. Otherwise
 * returns 0 or a negative code. */
static int has_settings (op_t *op, place_t *at, const Dfs__RecInode *rec,
                         dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    Dfs__RecAcl acl;
    dirstat_t row;
    uint32_t policy;
    int rc = acl_read (op, at->inode, &acl, err);

    if (rc > 0 && namespace_level (op->ns) >= FEATURE_FOLDER_SETTINGS)
        /* A row outlives its last share. */
        rc = acl.n_shares || acl.closed || acl.enforce_modes || acl.home ||
             acl.anonymous;
    if (rc != 0 || (rc = dirstat_read (op->view, at->inode, &row, err)) < 0 ||
        (rc = inherited_policy (op, at, &policy, err)) < 0 ||
        (rc = inherit_is_narrower (op, at, rec, err)) != 0 ||
        (rc = version_modes_protect (op, at, err)) != 0)
        return rc;
    for (size_t i = 0; i < catalog->n_users; i++)
        if (key_grant_names (catalog->users[i], at->inode) &&
            !catalog->users[i]->removed)
            return 1;
    return row.n[D_QUOTA_BYTES] || row.n[D_QUOTA_FILES] || row.n[D_BUCKETS] ||
           rec->policy != policy || rec->key_id != at->dir->key_id;
}

/* Undoes object_lift: the file INSIDE takes the place of its directory AT. */
static int unlift (op_t *op, const place_t *inside, const place_t *at, dfs_error_t *err)
{
    Dfs__RecInode *rec;

    op->to = at;
    int rc = dentry_remove (op, inside->parent, inside->name, inside->name_len, err);
    op->to = NULL;
    if (rc == 0)
        rc = inode_must (op->view, op->scratch, inside->inode, &rec, err);
    if (rc == 0)
        rc = hardlinks_move (op, inside->inode, rec, inside->parent, at->parent, err);
    if (rc == 0)
        rc = bucket_label_at (op, at, rec, err);
    if (rc == 0)
        rc = inode_amend (op, inside->inode, rec, err);
    op->from = inside;
    if (rc == 0)
        rc = place_inode (op, at, inside->inode, inside->type, err);
    op->from = NULL;
    return rc;
}

/* Replaces the directory AT, whose record is REC, by the file OBJECT_PLAIN if it holds
 * nothing else and has no settings. Returns 1 if it did, else 0 or a negative code. */
static int unlift_if_alone (op_t *op, place_t *at, const Dfs__RecInode *rec,
                            dfs_error_t *err)
{
    place_t inside;
    int rc = namespace_level (op->ns) >= FEATURE_IMPLICIT_SETTINGS
                 ? dentry_only (op->view, at->inode, OBJECT_PLAIN, err)
                 : 0;

    if (rc <= 0 || (rc = has_settings (op, at, rec, err)) < 0)
        return rc;
    if (rc > 0 ||
        (rc = walk_key (op, &(where_t){at->inode, OBJECT_PLAIN, strlen (OBJECT_PLAIN)},
                        &inside, err)) < 0 ||
        inside.type != DFS__FILE_TYPE__FILE_REGULAR)
        return rc < 0 ? rc : 0;
    return (rc = unlift (op, &inside, at, err)) < 0 ? rc : 1;
}

/* Removes AT if it is an implicit directory that no object needs. Returns 1 if its name
 * is free afterwards, else 0 or a negative code. */
static int prune_one (op_t *op, place_t *at, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_must (op->view, op->scratch, at->inode, &rec, err);

    if (rc < 0 || !inode_is_implicit (rec) ||
        (rc = dentry_none (op->view, at->inode, err)) < 0)
        return rc;
    if (rc == 0)
        return (rc = unlift_if_alone (op, at, rec, err)) < 0 ? rc : 0;
    if (namespace_level (op->ns) >= FEATURE_IMPLICIT_SETTINGS &&
        (rc = has_settings (op, at, rec, err)) != 0)
        return rc < 0 ? rc : 0;
    return (rc = take_away (op, at, err)) < 0 ? rc : 1;
}

/* Removes the implicit directories on the way to KEY, the deepest first. */
int object_prune_below (op_t *op, where_t key, dfs_error_t *err)
{
    int rc = 0;

    for (const char *path = key.path; rc >= 0 && key.len > 0;) {
        place_t at;
        rc = walk_key (op, &key, &at, err);
        if (rc == 0 && at.inode && (rc = prune_one (op, &at, err)) == 0)
            break;
        const char *slash = memrchr (path, '/', key.len);
        key.len = slash ? (size_t)(slash - path) : 0;
    }
    return op->view->broken ? rc : 0;
}

int object_prune (op_t *op, const where_t *where, dfs_error_t *err)
{
    where_t key;
    int rc = split_path (op, where, &key, err);

    return rc < 0 ? rc : object_prune_below (op, key, err);
}

/* Marks directory ID as implicit if PASSING is set, or else as explicit. MADE means
 * that this entry created the directory, so the change needs no history record. */
static int set_implicit (op_t *op, uint64_t id, bool passing, bool made,
                         dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_must (op->view, op->scratch, id, &rec, err);

    if (rc < 0)
        return rc;
    answer (op, id, rec);
    if (passing == inode_is_implicit (rec))
        return 0;
    inherit_set_mode (
        rec, passing ? rec->mode | DIR_IMPLICIT : rec->mode & ~(uint32_t)DIR_IMPLICIT,
        false);
    if (made || namespace_level (op->ns) < FEATURE_TRANSFER_RULES)
        return made ? inode_amend (op, id, rec, err) : inode_replace (op, id, rec, err);
    /* As its new author, a key could change the directory under the one-day rule. */
    inode_stamp (op, rec, false);
    return inode_supersede (op, id, rec, err);
}

/* In a versioned bucket, a folder object is the empty file AT, whose path is KEY. */
static int commit_folder (op_t *op, const where_t *key, const place_t *at,
                          dfs_error_t *err)
{
    Dfs__OpCommit commit = DFS__OP_COMMIT__INIT;
    Dfs__KeyUse use = DFS__KEY_USE__INIT;
    uint8_t *path = arena_need (op->scratch, key->len + 2);
    int rc = at->inode ? access_check (op->view, op->scratch, SUBJECT_OF (op), key,
                                       WALK_LIFT, ACCESS_PUT, NULL, err)
                       : 0;

    memcpy (mempcpy (path, "//", 2), key->path, key->len);
    commit.path = (ProtobufCBinaryData){key->len + 2, path};
    commit.path_base = key->base;
    commit.create = commit.replace = commit.object = true;
    commit.key = &use;
    if (rc == 0)
        rc = dirkey_of_place (op->view, op->scratch, at, &use.id, err);
    return rc < 0 ? rc : op_commit (op, &commit, err);
}

/* The check of a folder object's path has stopped at its last name. KEY, its data file,
 * has other permissions if that name is a symbolic link or a private directory. Public
 * grants reach neither. */
static int check_inside (op_t *op, const where_t *key, enum access_action action,
                         bool has_data, dfs_error_t *err)
{
    if (namespace_level (op->ns) < FEATURE_CHECKED_PLACE || !op->checked ||
        principal_is_anonymous (op->view->catalog, op->user) ||
        (!has_data && op->checked->place.type != DFS__FILE_TYPE__FILE_SYMLINK))
        return 0;
    return access_check (op->view, op->scratch, SUBJECT_OF (op), key, WALK_LIFT, action,
                         NULL, err);
}

int object_folder (op_t *op, const Dfs__OpMkdir *mkdir, dfs_error_t *err)
{
    where_t key;
    place_t at;
    int rc = split_folder_path (op, WHERE (mkdir), &key, err);

    if (rc == 0)
        rc = check_inside (op, &key, ACCESS_ADD, false, err);
    if (rc == 0)
        rc = walk_key (op, &key, &at, err);
    if (rc == 0 && op->late && at.rest_len > 0)
        rc = check_deleted (op, *WHERE (mkdir), at, err);
    version_change_t change = {.hint = WHERE (mkdir)};
    if (rc == 0)
        rc = version_prepare (op, &at, &change, err);
    /* A mirror marks a directory as implicit that it needs without a folder object. */
    if (rc == 0 && change.versioned && !(mkdir->mode & DIR_IMPLICIT))
        return commit_folder (op, &key, &at, err);
    const bool missing = rc == 0 && at.rest_len > 0;
    if (missing)
        rc = quota_check_new (op, &at, &(sums_t){{0}}, err);
    if (rc == 0)
        rc = make_parents (op, &at, err);
    if (rc == 0 && !at.inode && !(mkdir->mode & DIR_IMPLICIT))
        rc = version_event (op, &change, OBJECT_PUT, 0, NULL, err);
    return rc < 0 ? rc : set_implicit (op, at.parent, false, missing, err);
}

/* Returns 1 if the directory DIR must outlive its folder object, because the next
 * object would create it again without its settings. KEY is the path of its
 * OBJECT_SLASH. */
static int must_keep (op_t *op, where_t key, uint64_t dir, const Dfs__RecInode *rec,
                      dfs_error_t *err)
{
    place_t at;

    if (namespace_level (op->ns) < FEATURE_FOLDER_SETTINGS)
        return 0;
    key.len -= strlen ("/" OBJECT_SLASH);
    int rc = walk_key (op, &key, &at, err);
    if (rc == 0 && at.inode != dir) /* the key names a symlink */
        rc = refuse (err, DFS_ENOENT);
    return rc < 0 ? rc : has_settings (op, &at, rec, err);
}

int object_remove_folder (op_t *op, const Dfs__OpRmdir *rmdir, dfs_error_t *err)
{
    where_t key;
    place_t at, data_file;
    Dfs__RecInode *rec;
    int rc = split_folder_path (op, WHERE (rmdir), &key, err);

    if (rc == 0)
        rc = check_inside (op, &key, ACCESS_REMOVE, false, err);
    if (rc == 0)
        rc = walk_key (op, &key, &at, err);
    if (rc == 0 && (at.rest_len > 0 || at.in_way))
        return version_mark_missing (op, &at, WHERE (rmdir), err);
    const uint64_t dir = at.parent;
    if (rc == 0)
        rc = inode_must (op->view, op->scratch, dir, &rec, err);
    if (rc == 0)
        rc = find_data_file (op, &key, &data_file, err);
    if (rc < 0)
        return rc;
    const bool has_data =
        data_file.inode && data_file.type != DFS__FILE_TYPE__FILE_DIRECTORY;
    const bool sees_settings = namespace_level (op->ns) >= FEATURE_IMPLICIT_SETTINGS;
    const int empty = sees_settings ? dentry_none (op->view, dir, err) : 0;
    /* An empty directory counts as a folder object, even if it is marked implicit. */
    const bool passing = inode_is_implicit (rec) && !empty;
    if (empty < 0)
        return empty;
    if (!has_data && passing)
        return data_file.inode
                   ? refuse (err, DFS_ENOENT)
                   : version_mark_missing (op, &data_file, WHERE (rmdir), err);
    if (has_data && (rc = check_inside (op, &key, ACCESS_REMOVE, true, err)) < 0)
        return rc;
    Dfs__RecInode *saved = rec;
    if (has_data && op->late)
        rc = inode_must (op->view, op->scratch, data_file.inode, &saved, err);
    if (rc < 0 || (rc = check_stale (op, saved, false, 0, err)) < 0)
        return rc;
    const int keep = must_keep (op, key, dir, rec, err);
    if (keep < 0)
        return keep;
    if (keep && empty)
        return fail_reason (err, DFS_EINUSE, REASON_FOLDER_HAS_SETTINGS);
    version_change_t change = {.hint = WHERE (rmdir), .type = data_file.type};
    if (has_data || !data_file.inode)
        rc = version_prepare (op, &data_file, &change, err);
    if (rc == 0 && (has_data || !data_file.inode))
        rc = version_take_away (op, &data_file, &change, err);
    if (rc == 0 && !data_file.inode && !change.versioned)
        rc = version_event (op, &change, OBJECT_DELETED, 0, NULL, err);
    if (rc == 0 && !empty)
        rc = object_prune_below (op, key, err);
    if (rc == 0 && !passing)
        rc = dentry_none (op->view, dir, err);
    if (rc < 0 || passing)
        return rc;
    const bool stays = keep || rc == 0; /* or other objects need the directory */
    key.len -= strlen ("/" OBJECT_SLASH);
    if (stays && !sees_settings)
        return set_implicit (op, dir, true, false, err);
    if ((rc = walk_key (op, &key, &at, err)) < 0)
        return rc;
    if (stays) {
        rc = at.inode == dir ? unlift_if_alone (op, &at, rec, err) : 0;
        return rc < 0 ? rc : rc > 0 ? 0 : set_implicit (op, dir, true, false, err);
    }
    rc = take_away (op, &at, err);
    return rc < 0 ? rc : object_prune_below (op, key, err);
}
