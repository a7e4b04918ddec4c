/* SPDX-License-Identifier: MPL-2.0 */
/* Decides what a change of a file does to the versions of its key. Nothing here writes
 * a record. */
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/content/holes.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/object_lock.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/versions/version_save.h"
#include "msgs/features.h"
#include "msgs/path.h"

/* A change in place would also alter the file's other names. The labeling job splits
 * those that lie in a bucket. */
static int check_links (op_t *op, uint64_t id, dfs_error_t *err)
{
    arena_t *arena = arena_new (BUCKET_ARENA);
    uint8_t key[KEY_MAX];
    tracked_t bucket = {0};
    uint64_t dir = 0;
    int rc;

    do {
        MDB_val k, v;
        rc = table_seek (op->view, T_LINK, key, key_pair (key, id, dir + 1), &k, &v,
                         err);
        if (rc <= 0 || k.mv_size != 16 || get_be64 (k.mv_data) != id)
            break;
        dir = get_be64 ((const uint8_t *)k.mv_data + 8);
        arena_reset (arena);
    } while ((rc = bucket_find (op->view, arena, dir, &bucket, err)) == 0);
    arena_destroy (&arena);
    if (rc >= 0 && bucket.dir)
        return fail_reason (err, DFS_EAGAIN, REASON_BUCKET_LABELING);
    return rc < 0 ? rc : 0;
}

static int read_current (op_t *op, const place_t *at, version_change_t *change,
                         dfs_error_t *err)
{
    if (!at->inode || at->type != DFS__FILE_TYPE__FILE_REGULAR)
        return 0;
    const int rc =
        inode_must (op->view, op->scratch, at->inode, &change->current.rec, err);
    if (rc < 0)
        return rc;
    change->current.inode = at->inode;
    if (change->current.rec->hidden)
        return fail_reason (err, DFS_EPERM, REASON_VERSION_READ_ONLY);
    return change->in_place && change->current.rec->nlink > 1
               ? check_links (op, at->inode, err)
               : 0;
}

static bool has_key_below (op_t *op, const version_key_t *key, const char *name)
{
    char *path = arena_need (op->scratch, key->len + strlen (name) + 2);
    const char *end = stpcpy (stpcpy (stpcpy (path, key->path), "/"), name);

    return version_key_text (op->scratch,
                             &(version_key_t){key->bucket, path, (size_t)(end - path)});
}

/* A directory is valid if the key of a folder or of a file can pass through it. */
static bool has_key (op_t *op, const place_t *at, const version_change_t *change)
{
    const size_t n = strlen (OBJECT_PLAIN);
    const char *last = at->rest_len ? at->rest : at->name;
    const size_t len = at->rest_len ? at->rest_len : at->name_len;

    if (change->type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return version_key_text (op->scratch, &change->key);
    if (len >= n && memcmp (last + len - n, OBJECT_PLAIN, n) == 0 &&
        (len == n || last[len - n - 1] == '/'))
        return false;
    return has_key_below (op, &change->key, OBJECT_SLASH) ||
           has_key_below (op, &change->key, "x");
}

bool version_change_is_null (const version_change_t *change)
{
    const Dfs__VersionImport *imported = change->imported;

    return imported
               ? version_id_is_null (imported->alias.data, imported->alias.len)
               : !change->restores && change->key.bucket.rec->settings->versioning ==
                                          DFS__VERSIONING__VERSIONING_SUSPENDED;
}

/* Returns 1 if a version of the key has NUMBER, else 0 or a negative code. */
static int is_taken (op_t *op, const version_change_t *change, uint64_t number,
                     dfs_error_t *err)
{
    version_t found;

    if (change->current.inode && version_number (change->current.rec) == number)
        return 1;
    arena_reset (op->ns->item);
    return version_by_number (op->view, op->ns->item, change->dir, number, &found, err);
}

/* Finds the position of an imported version. NEWEST is the newest version so far, and
 * DROPPED is the inode of the version "null" that the import replaces, or 0. */
static int place_import (op_t *op, version_change_t *change, version_t newest,
                         uint64_t dropped, dfs_error_t *err)
{
    const Dfs__VersionImport *imported = change->imported;
    const bool drops_newest = dropped && dropped == newest.inode;
    version_t found;
    int rc = 0;

    if (imported->has_alias && !version_change_is_null (change))
        rc = version_find (op->view, op->scratch, &change->key, imported->alias.data,
                           imported->alias.len, &found, err);
    if (rc == 0 && imported->has_number)
        rc = is_taken (op, change, imported->number, err);
    if (rc != 0)
        return rc < 0 ? rc : fail_reason (err, DFS_EEXIST, REASON_VERSION_EXISTS);
    if (drops_newest &&
        (rc = version_older (op->view, op->scratch, change->dir,
                             version_number (newest.rec), &newest, err)) < 0)
        return rc;
    change->number = imported->has_number ? imported->number : imported->written_ns;
    if (!imported->has_number) {
        if (newest.inode && imported->written_ns >= inode_written (newest.rec))
            change->number = MAX (change->number, version_number (newest.rec) + 1);
        while ((rc = is_taken (op, change, change->number, err)) > 0)
            change->number++;
    }
    change->older = newest.inode && change->number < version_number (newest.rec);
    /* The import would have to promote another version. */
    if (rc >= 0 && change->older && drops_newest)
        return fail_reason (err, DFS_EEXIST, REASON_VERSION_EXISTS);
    return rc < 0 ? rc : 0;
}

bool version_draft_is_retained (const op_t *op, const tracked_t *bucket,
                                const Dfs__RecInode *rec)
{
    return namespace_level (op->ns) >= FEATURE_LOCKED_DRAFTS && rec->draft &&
           rec->size > rec->hole_bytes && bucket->rec->settings->retention;
}

/* Returns 1 if the new draft takes the place of the current version, else 0 or a
 * negative code. A retained draft may only lose data that the previous version keeps
 * locked. */
static int continues_draft (op_t *op, const version_change_t *change, dfs_error_t *err)
{
    const Dfs__RecInode *rec = change->current.rec;
    version_t previous;

    if (!change->draft || rec->draft != op->session)
        return 0;
    if (!version_draft_is_retained (op, &change->key.bucket, rec))
        return 1;
    if (!change->edits)
        return 0;
    const int rc =
        version_older (op->view, op->scratch, change->dir, UINT64_MAX, &previous, err);
    if (rc < 0)
        return rc;
    const bool locked = rc > 0 && object_lock_is_active (op, previous.rec);
    return holes_cover_edits (op, rec, locked ? previous.rec->root : 0, change->edits,
                              change->n_edits, err);
}

static int plan_versions (op_t *op, version_change_t *change, dfs_error_t *err)
{
    const version_t *current = &change->current;
    version_t newest = *current, dropped = {0};
    int rc = version_dir (op->view, op->scratch, &change->key, &change->dir, err);

    if (rc >= 0 && !newest.inode)
        rc = version_older (op->view, op->scratch, change->dir, UINT64_MAX, &newest,
                            err);
    if (rc >= 0 && version_change_is_null (change)) {
        rc = version_by_alias (op->view, op->scratch, change->dir, VERSION_NULL,
                               strlen (VERSION_NULL), &change->replaced, err);
        dropped = current->inode && version_is_null (current->rec) ? *current
                                                                   : change->replaced;
    }
    if (rc >= 0 && change->imported)
        rc = place_import (op, change, newest, dropped.inode, err);
    if (rc >= 0 && dropped.inode)
        rc = object_lock_check_delete (op, dropped.rec, false, err);
    if (rc < 0)
        return rc;
    if (!change->imported) {
        change->number = MAX (op->time, op->ns->counters[C_VERSION_NUMBER] + 1);
        if (newest.inode)
            change->number = MAX (change->number, version_number (newest.rec) + 1);
    }
    const bool outgoing =
        current->inode && !change->older && dropped.inode != current->inode;
    rc = outgoing ? continues_draft (op, change, err) : 0;
    change->saves = outgoing && rc == 0;
    return rc < 0 ? rc : 0;
}

int version_plan (op_t *op, const place_t *at, version_change_t *change,
                  dfs_error_t *err)
{
    const Dfs__VersionImport *imported = change->imported;
    const bool file = !change->type || change->type == DFS__FILE_TYPE__FILE_REGULAR;
    int rc = table_size (op->view, T_BUCKET) ? read_current (op, at, change, err) : 0;

    change->at = *at;
    change->draft &= op->session && !imported && !change->lock;
    if (rc == 0)
        rc = version_key_of_place (op->view, op->scratch, at, change->hint,
                                   &change->key, err);
    if (rc < 0)
        return rc;
    const bool valid = rc > 0 && has_key (op, at, change);
    if (rc > 0 && !valid && !at->inode && !change->restores)
        return fail_reason (err, DFS_EINVAL, REASON_NAME_WITHOUT_KEY);
    change->versioned = valid && bucket_is_versioned (&change->key.bucket) &&
                        (file || change->current.inode);
    if (imported && !change->versioned &&
        (imported->marker ||
         !version_id_is_null (imported->alias.data, imported->alias.len)))
        return fail_reason (err, DFS_EINVAL, REASON_IMPORT_UNVERSIONED);
    rc = object_lock_check_new (op, change->versioned ? change->key.bucket.rec : NULL,
                                change->lock, imported != NULL, err);
    return rc < 0 || !change->versioned ? rc : plan_versions (op, change, err);
}
