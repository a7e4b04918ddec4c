/* SPDX-License-Identifier: MPL-2.0 */
/* Deletes object versions and keys, and holds the steps that the operations on files
 * share in a versioned bucket. */
#include "broker/namespace/ops/version_ops.h"

#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/version_path.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/history/object_lock.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/expiry_table.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/versions/version_event.h"
#include "broker/namespace/versions/version_tree.h"

static int prune_key (op_t *op, const version_key_t *key, dfs_error_t *err)
{
    return object_prune_below (op, (where_t){key->bucket.dir, key->path, key->len},
                               err);
}

/* --- deleting a version --- */

/* Finds the version that becomes current once VERSION is gone. AT is the place of the
 * key. Returns 1, 0 if there is none, or a negative code. */
static int find_successor (op_t *op, const version_key_t *key, const place_t *at,
                           const version_t *version, version_t *out, dfs_error_t *err)
{
    const uint64_t number = version_number (version->rec);
    uint64_t dir = version->rec->parent;
    int rc;

    if (!version->rec->hidden)
        rc = version_dir (op->view, op->scratch, key, &dir, err);
    else if (at->type == DFS__FILE_TYPE__FILE_REGULAR)
        return 0;
    else if ((rc = version_newer (op->view, op->scratch, dir, number, out, err)) > 0)
        return 0;
    if (rc >= 0)
        rc = version_older (op->view, op->scratch, dir, number, out, err);
    return rc <= 0 ? rc : !out->rec->marker;
}

/* Makes the hidden VERSION the current file at AT, in place of the one that is there.
 */
static int promote (op_t *op, const version_key_t *key, place_t *at,
                    const version_t *version, dfs_error_t *err)
{
    Dfs__RecInode rec;
    uint64_t id;
    int rc = make_parents (op, at, err);

    if (rc == 0)
        rc = version_tree_copy (op, version->rec, &rec, &id, err);
    if (rc < 0)
        return rc;
    set_field (&rec, parent, at->parent);
    bucket_label (&key->bucket, at, &rec);
    inode_stamp (op, &rec, false);
    rc = inode_add (op, id, &rec, err);
    if (rc == 0)
        rc = place_inode (op, at, id, rec.type, err);
    return rc < 0 ? rc : version_remove_hidden (op, version, err);
}

/* A marker may remain as the only version of KEY, and then expire. */
static int note_deletion (op_t *op, const version_key_t *key, dfs_error_t *err)
{
    uint64_t dir = 0;
    const int rc = key->bucket.rec->settings->lifecycle
                       ? version_dir (op->view, op->scratch, key, &dir, err)
                       : 0;

    expiry_note_key (op, dir);
    return rc < 0 ? rc : 0;
}

int version_delete (op_t *op, const version_key_t *key, const version_t *version,
                    bool bypass, dfs_error_t *err)
{
    Dfs__RecInode final = *version->rec;
    version_t next;
    place_t at;
    int rc = version_path_check_open (op->view, op->scratch, key, err);
    const int reachable =
        rc < 0 ? rc : version_key_place (op->view, op->scratch, key, &at, err);
    const int promotes =
        reachable < 0 ? reachable : find_successor (op, key, &at, version, &next, err);

    if (promotes < 0)
        return promotes;
    if (promotes && !reachable)
        return fail_reason (err, DFS_EEXIST, REASON_VERSION_BLOCKED);
    /* The version gets the readers of its mode, like a copy. */
    if (promotes && op->user && op->view->level >= FEATURE_VERSION_MODES &&
        (rc = access_require (op->view, op->scratch, SUBJECT_OF (op),
                              &(place_t){.inode = next.inode}, ACCESS_MODE_READ, err)) <
            0)
        return rc;
    version_end_draft (op, &key->bucket, &final);
    rc = object_lock_check_delete (op, &final, bypass, err);
    if (rc == 0 && !promotes)
        rc = note_deletion (op, key, err);
    if (rc == 0 && version->rec->draft)
        rc = open_files_end_draft (op, version->rec->draft, version->inode, err);
    version_change_t change = {.key = *key, .at = at};
    if (!reachable) /* the key may continue behind the name that is in its way */
        change.at.rest_len = strlen (change.at.rest = at.name + at.name_len);
    if (rc == 0 && version->rec->draft)
        rc = version_event (op, &change, OBJECT_PUT, version->inode, version->rec, err);
    if (rc == 0)
        rc = version_event (op, &change, OBJECT_DELETED, 0, version->rec, err);
    if (rc == 0 && version->rec->hidden)
        rc = version_remove_hidden (op, version, err);
    if (rc == 0 && promotes)
        return promote (op, key, &at, &next, err);
    if (rc < 0 || version->rec->hidden)
        return rc;
    rc = take_away (op, &at, err);
    return rc < 0 ? rc : prune_key (op, key, err);
}

/* Outside of tracked buckets, the only version is the file. */
static int delete_untracked (op_t *op, const Dfs__OpVersionDelete *request,
                             dfs_error_t *err)
{
    Dfs__OpUnlink unlink = DFS__OP_UNLINK__INIT;

    unlink.path = request->path;
    unlink.path_base = request->path_base;
    unlink.object =
        request->path.len && memmem (request->path.data, request->path.len, "//", 2);
    return op_unlink (op, &unlink, err);
}

int op_version_delete (op_t *op, const Dfs__OpVersionDelete *request, dfs_error_t *err)
{
    version_key_t key;
    version_t version;
    int rc = version_path_find (op->view, op->scratch, WHERE (request),
                                request->version_id.data, request->version_id.len, &key,
                                &version, err);

    if (rc == 0)
        rc = check_version (version.rec, request->has_expected_version,
                            request->expected_version, err);
    if (rc < 0 || !key.bucket.dir)
        return rc < 0 ? rc : delete_untracked (op, request, err);
    rc = request->bypass ? version_may_manage (op, &key, err) : 0;
    if (rc >= 0)
        rc = version_delete (op, &key, &version, rc > 0, err);
    if (rc == 0 && bucket_is_versioned (&key.bucket))
        op->result->object = version_describe (op->scratch, version.rec);
    return rc;
}

/* --- deleting a key --- */

int version_take_away (op_t *op, const place_t *at, version_change_t *change,
                       dfs_error_t *err)
{
    int rc = version_save (op, change, err);

    if (rc == 0)
        rc = version_add_marker (op, change, err);
    return rc < 0 || !at->inode || change->older ? rc : take_away (op, at, err);
}

int version_mark_missing (op_t *op, const place_t *at, const where_t *hint,
                          dfs_error_t *err)
{
    version_change_t change = {.hint = hint};
    const sums_t marker = {.n[D_FILES] = 1};
    int rc = version_prepare (op, at, &change, err);

    if (rc < 0 || !change.versioned)
        return rc < 0 ? rc : refuse (err, DFS_ENOENT);
    if (!change.replaced.inode &&
        (rc = quota_check (op, change.key.bucket.dir, 0, &marker, err)) == 0)
        rc = quota_check_user (op, principal_creator (op), &marker, err);
    if (rc < 0)
        return rc == DFS_EQUOTA ? refuse (err, DFS_ENOENT) : rc;
    return version_take_away (op, at, &change, err);
}

int version_unlink (op_t *op, const version_key_t *key, dfs_error_t *err)
{
    const where_t hint = {key->bucket.dir, key->path, key->len};
    version_change_t change = {.hint = &hint};
    place_t at;
    int rc = version_path_check_open (op->view, op->scratch, key, err);

    if (rc == 0 && (rc = version_key_place (op->view, op->scratch, key, &at, err)) == 0)
        return refuse (err, DFS_ENOENT);
    if (rc < 0 || !at.inode)
        return rc < 0 ? rc : version_mark_missing (op, &at, &hint, err);
    rc = version_prepare (op, &at, &change, err);
    if (rc == 0)
        rc = version_take_away (op, &at, &change, err);
    return rc < 0 ? rc : prune_key (op, key, err);
}

/* --- new versions --- */

/* A user who may only add could otherwise destroy the version "null" behind a marker. A
 * public grant to put an object includes replacing it. */
int version_prepare (op_t *op, const place_t *at, version_change_t *change,
                     dfs_error_t *err)
{
    int rc = version_plan (op, at, change, err);
    const bool destroys = rc == 0 && change->replaced.inode &&
                          !change->replaced.rec->marker &&
                          !principal_is_anonymous (&op->ns->catalog, op->user);

    if (rc == 0 && change->imported)
        rc = check_named (at, err);
    if (rc < 0 || (!change->imported && !destroys))
        return rc;
    const place_t *object = at->name_len ? at : INSIDE (change->current.rec->parent);
    /* An import escapes the default retention, which is a setting of the bucket. */
    if (change->imported && change->versioned &&
        change->key.bucket.rec->settings->object_lock)
        rc = version_may_manage (op, &change->key, err);
    else
        rc = access_decide (op->view, op->scratch, SUBJECT_OF (op), object,
                            change->imported ? ACCESS_MANAGE_IN : ACCESS_WRITE_IN, NULL,
                            err);
    if (rc != 0)
        return rc < 0 ? rc : 0;
    return change->imported ? fail_reason (err, DFS_EPERM, REASON_IMPORT_DENIED)
                            : refuse (err, DFS_EPERM);
}

int version_import_marker (op_t *op, const place_t *at, version_change_t *change,
                           dfs_error_t *err)
{
    place_t file = *at;

    file.inode = change->current.inode; /* a symbolic link stays */
    const int rc = version_take_away (op, &file, change, err);
    return rc < 0 || !file.inode ? rc : prune_key (op, &change->key, err);
}

int version_check_quota (op_t *op, const version_change_t *change, uint64_t size,
                         uint32_t owner, dfs_error_t *err)
{
    const sums_t growth = {.n[D_FILES] = 1, .n[D_BYTES] = size};

    if (!change->saves && !change->older)
        return 0;
    const int rc = quota_check (op, change->key.bucket.dir, 0, &growth, err);
    return rc < 0 ? rc : quota_check_user (op, owner, &growth, err);
}

int version_place (op_t *op, version_change_t *change, const place_t *at, uint64_t id,
                   Dfs__RecInode *rec, dfs_error_t *err)
{
    int rc = version_save (op, change, err);

    if (rc < 0 || change->older)
        return rc < 0 ? rc : version_add_older (op, change, id, rec, err);
    rc = version_stamp (op, change, at, id, rec, err);
    if (rc == 0)
        rc = inode_add (op, id, rec, err);
    return rc < 0 ? rc : place_inode (op, at, id, rec->type, err);
}

int version_replace (op_t *op, version_change_t *change, const place_t *at,
                     Dfs__RecInode *rec, dfs_error_t *err)
{
    int rc = version_save (op, change, err);

    if (rc == 0)
        rc = version_stamp (op, change, at, at->inode, rec, err);
    return rc < 0 ? rc : inode_replace (op, at->inode, rec, err);
}

int op_release (op_t *op, const Dfs__OpRelease *release, dfs_error_t *err)
{
    return open_files_release (op, release, version_finish_draft, err);
}
