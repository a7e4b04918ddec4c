/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the path of a key from its last name upward. A label is trusted only if its
 * directory entry confirms it, so an outdated label costs time but does no harm. */
#include "broker/namespace/versions/version_key.h"

#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/inode.h"
#include "msgs/key_path.h"
#include "msgs/path.h"
#include "msgs/unpack.h"

enum {
    NAMES_SCANNED = 1024,     /* in the directory of an inode without a label */
    RECORD_BUDGET = 16 << 20, /* bytes */
};

/* A path that grows toward the front. One that overflows maps to no key. */
typedef struct trail {
    char text[PATH_MAX_LEN];
    size_t start;
    bool overflow;
} trail_t;

static void prepend (trail_t *trail, const void *name, size_t len)
{
    const bool slash = trail->start < sizeof trail->text;

    trail->overflow |= len + slash > trail->start;
    if (trail->overflow || len == 0)
        return;
    if (slash)
        trail->text[--trail->start] = '/';
    trail->start -= len;
    memcpy (trail->text + trail->start, name, len);
}

/* Prepends each component of PATH, which may have repeated slashes. */
static void prepend_path (trail_t *trail, const char *path, size_t len)
{
    while (len > 0) {
        const char *slash = memrchr (path, '/', len);
        const size_t start = slash ? (size_t)(slash - path) + 1 : 0;
        prepend (trail, path + start, len - start);
        len = slash ? start - 1 : 0;
    }
}

/* Returns 1 and prepends NAME if it leads from DIR to the inode ID. */
static int try_name (view_t *view, arena_t *arena, uint64_t dir, const void *name,
                     size_t len, uint64_t id, trail_t *trail, dfs_error_t *err)
{
    Dfs__RecDentry *dentry;
    const int rc = len > 0 && len <= NAME_MAX_LEN
                       ? dentry_read (view, arena, dir, name, len, &dentry, err)
                       : 0;

    if (rc <= 0 || dentry->inode != id)
        return rc < 0 ? rc : 0;
    prepend (trail, name, len);
    return 1;
}

static int scan_names (view_t *view, uint64_t dir, uint64_t id, trail_t *trail,
                       dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t len = key_id (key, dir);
    arena_t *arena = arena_new (64 * 1024);
    bool found = false;
    int rc = 0;

    for (int i = 0; i < NAMES_SCANNED && !found; i++) {
        MDB_val k, v;
        key[len] = 0;
        rc = table_seek (view, T_DENTRY, key, len + 1, &k, &v, err);
        if (rc <= 0 || k.mv_size > 8 + NAME_MAX_LEN || get_be64 (k.mv_data) != dir)
            break;
        memcpy (key, k.mv_data, len = k.mv_size);
        arena_reset (arena);
        const Dfs__RecDentry *dentry =
            unpack_record (&dfs__rec_dentry__descriptor, arena, v.mv_data, v.mv_size);
        found = dentry && dentry->inode == id;
    }
    arena_destroy (&arena);
    if (found)
        prepend (trail, key + 8, len - 8);
    return rc < 0 ? rc : found;
}

/* Prepends the name of the inode ID, whose record is REC. */
static int prepend_inode (view_t *view, arena_t *arena, uint64_t id,
                          const Dfs__RecInode *rec, const where_t *hint, trail_t *trail,
                          dfs_error_t *err)
{
    const char *name;
    size_t len, position = 0;

    if (rec->hidden) {
        prepend (trail, rec->name.data, rec->name.len);
        return 0;
    }
    int rc = try_name (view, arena, rec->parent, rec->name.data, rec->name.len, id,
                       trail, err);
    while (rc == 0 && hint && hint->len &&
           (len = path_next (hint->path, hint->len, &position, &name)) > 0)
        rc = try_name (view, arena, rec->parent, name, len, id, trail, err);
    if (rc == 0)
        rc = scan_names (view, rec->parent, id, trail, err);
    if (rc == 0)
        return fail_reason (err, DFS_EAGAIN, REASON_BUCKET_LABELING);
    return rc < 0 ? rc : 0;
}

/* Prepends the names from the inode ID up to the directory TOP. Large attributes can
 * make the records of a deep path exceed any arena, so only one is kept at a time. */
static int prepend_inodes (view_t *view, uint64_t id, uint64_t top, const where_t *hint,
                           trail_t *trail, dfs_error_t *err)
{
    if (id == top)
        return 0;
    arena_t *arena = arena_new (RECORD_BUDGET);
    Dfs__RecInode *rec;
    int rc = 0;

    while (id != top && !trail->overflow &&
           (rc = inode_must (view, arena, id, &rec, err)) == 0 &&
           (rc = prepend_inode (view, arena, id, rec, hint, trail, err)) == 0) {
        id = rec->parent;
        arena_reset (arena);
    }
    arena_destroy (&arena);
    return rc;
}

static version_key_t copy_key (arena_t *arena, const tracked_t *bucket,
                               const char *path, size_t len)
{
    char *copy = arena_need (arena, len + 1);

    *(char *)mempcpy (copy, path, len) = 0;
    return (version_key_t){*bucket, copy, len};
}

version_key_t version_key_make (arena_t *arena, const tracked_t *bucket,
                                const char *path, size_t len)
{
    const size_t n = strlen ("/" OBJECT_PLAIN);
    const bool lifted = len > n && memcmp (path + len - n, "/" OBJECT_PLAIN, n) == 0;

    return copy_key (arena, bucket, path, lifted ? len - n : len);
}

static int find_key (view_t *view, arena_t *arena, const place_t *at,
                     const where_t *hint, tracked_t bucket, bool directory,
                     version_key_t *out, dfs_error_t *err)
{
    const uint64_t id = at->name_len ? at->parent : at->inode;
    trail_t trail;
    int rc;

    trail.start = sizeof trail.text;
    trail.overflow = false;
    prepend_path (&trail, at->rest, at->rest_len);
    prepend (&trail, at->name, at->name_len);
    if ((rc = prepend_inodes (view, id, bucket.dir, hint, &trail, err)) < 0)
        return rc;
    const size_t len = trail.overflow ? 0 : sizeof trail.text - trail.start;
    *out = directory ? copy_key (arena, &bucket, trail.text + trail.start, len)
                     : version_key_make (arena, &bucket, trail.text + trail.start, len);
    return 1;
}

int version_key_below (view_t *view, arena_t *arena, const place_t *at,
                       const where_t *hint, version_key_t *key, dfs_error_t *err)
{
    return find_key (view, arena, at, hint, key->bucket, false, key, err);
}

int version_key_of_place (view_t *view, arena_t *arena, const place_t *at,
                          const where_t *hint, version_key_t *out, dfs_error_t *err)
{
    bool directory = at->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    const uint64_t id = at->name_len ? at->parent : at->inode;
    Dfs__RecInode *rec = NULL;
    tracked_t bucket;
    int rc = 0;

    *out = (version_key_t){.path = ""};
    if (table_size (view, T_BUCKET) == 0)
        return 0;
    if (!at->name_len && (rc = inode_must (view, arena, id, &rec, err)) < 0)
        return rc;
    if ((rc = bucket_find (view, arena, rec ? rec->parent : id, &bucket, err)) <= 0)
        return rc;
    directory |= rec && rec->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    return find_key (view, arena, at, hint, bucket, directory, out, err);
}

int version_key_of_inode (view_t *view, arena_t *arena, uint64_t inode,
                          version_key_t *out, dfs_error_t *err)
{
    return version_key_of_place (view, arena, &(place_t){.inode = inode}, NULL, out,
                                 err);
}

char *version_key_text (arena_t *arena, const version_key_t *key)
{
    const char *last = strrchr (key->path, '/');
    /* The path of a key already lacks one OBJECT_PLAIN. */
    char *text = last && strcmp (last + 1, OBJECT_PLAIN) == 0
                     ? NULL
                     : key_path_decode (key->path);
    const size_t size = text ? strlen (text) + 1 : 0;
    char *copy = text ? memcpy (arena_need (arena, size), text, size) : NULL;

    free (text);
    return copy;
}

/* Looks up the name of AT. Returns 1, 0 or a negative code. */
static int look_up (view_t *view, arena_t *arena, place_t *at, dfs_error_t *err)
{
    Dfs__RecDentry *dentry;
    const int rc =
        dentry_read (view, arena, at->parent, at->name, at->name_len, &dentry, err);

    at->inode = rc > 0 ? dentry->inode : 0;
    at->type = rc > 0 ? dentry->type : DFS__FILE_TYPE__FILE_NONE;
    return rc;
}

int version_key_place (view_t *view, arena_t *arena, const version_key_t *key,
                       place_t *out, dfs_error_t *err)
{
    size_t position = 0;
    int rc;

    *out = (place_t){.inode = key->bucket.dir, .passing = true};
    do {
        out->parent = out->inode;
        out->name_len = path_next (key->path, key->len, &position, &out->name);
        if (out->name_len == 0) {
            out->name = OBJECT_PLAIN;
            out->name_len = strlen (OBJECT_PLAIN);
            rc = look_up (view, arena, out, err);
            break;
        }
        rc = look_up (view, arena, out, err);
    } while (out->type == DFS__FILE_TYPE__FILE_DIRECTORY);
    if (rc < 0 || (out->inode && out->type != DFS__FILE_TYPE__FILE_REGULAR))
        return rc < 0 ? rc : 0;
    if (position < key->len) {
        out->rest = key->path + position + 1;
        out->rest_len = key->len - position - 1;
        out->in_way = out->inode;
        out->inode = 0;
        out->type = DFS__FILE_TYPE__FILE_NONE;
    }
    return 1;
}
