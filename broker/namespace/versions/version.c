/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the lookups in a version tree. */
#include "broker/namespace/versions/version.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/inode.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"
#include "msgs/unpack.h"

enum { PREFIX_LEN = VERSION_NAME_LEN - VERSION_DIGITS };

uint64_t version_number (const Dfs__RecInode *rec)
{
    return rec->has_number ? rec->number : inode_written (rec);
}

ProtobufCBinaryData version_alias (const Dfs__RecInode *rec)
{
    static uint8_t null[] = VERSION_NULL;

    if (!rec->has_number)
        return (ProtobufCBinaryData){sizeof null - 1, null};
    return rec->has_alias ? rec->alias : (ProtobufCBinaryData){0, NULL};
}

bool version_is_null (const Dfs__RecInode *rec)
{
    const ProtobufCBinaryData alias = version_alias (rec);

    return version_id_is_null (alias.data, alias.len);
}

Dfs__ObjectVersion *version_describe (arena_t *arena, const Dfs__RecInode *rec)
{
    const ProtobufCBinaryData alias = version_alias (rec);
    Dfs__ObjectVersion *out = arena_alloc (arena, sizeof *out + alias.len);

    if (!out)
        return NULL;
    dfs__object_version__init (out);
    out->number = version_number (rec);
    out->has_alias = alias.len > 0;
    if (out->has_alias)
        out->alias =
            (ProtobufCBinaryData){alias.len, memcpy (out + 1, alias.data, alias.len)};
    message_tell (out, marker, rec->marker);
    message_tell (out, noncurrent, rec->hidden);
    message_tell (out, draft, rec->draft != 0);
    return out;
}

void version_name (uint64_t number, char out[VERSION_NAME_LEN + 1])
{
    snprintf (out, VERSION_NAME_LEN + 1, "%s%016" PRIx64, OBJECT_PLAIN, ~number);
}

bool version_name_parse (const void *name, size_t len, uint64_t *number)
{
    if (len != VERSION_NAME_LEN || memcmp (name, OBJECT_PLAIN, PREFIX_LEN) != 0 ||
        !version_id_parse ((const char *)name + PREFIX_LEN, VERSION_DIGITS, number))
        return false;
    *number = ~*number;
    return true;
}

int version_dir (view_t *view, arena_t *arena, const version_key_t *key, uint64_t *dir,
                 dfs_error_t *err)
{
    const char *name;
    size_t len, position = 0;

    *dir = bucket_is_versioned (&key->bucket) ? key->bucket.rec->version_tree : 0;
    while (*dir && (len = path_next (key->path, key->len, &position, &name)) > 0) {
        Dfs__RecDentry *dentry;
        const int rc = dentry_read (view, arena, *dir, name, len, &dentry, err);
        if (rc < 0)
            return rc;
        *dir = rc > 0 && dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY ? dentry->inode
                                                                        : 0;
    }
    return *dir != 0;
}

static int load (view_t *view, arena_t *arena, uint64_t inode, version_t *out,
                 dfs_error_t *err)
{
    const int rc = inode_must (view, arena, inode, &out->rec, err);

    out->inode = inode;
    return rc < 0 ? rc : 1;
}

int version_current (view_t *view, arena_t *arena, const version_key_t *key,
                     version_t *out, dfs_error_t *err)
{
    place_t at;
    const int rc = version_key_place (view, arena, key, &at, err);

    *out = (version_t){0};
    if (rc <= 0 || !at.inode)
        return rc < 0 ? rc : 0;
    return load (view, arena, at.inode, out, err);
}

static int neighbor (view_t *view, arena_t *arena, uint64_t dir, uint64_t number,
                     bool older, version_t *out, dfs_error_t *err)
{
    char name[VERSION_NAME_LEN + 1];
    uint8_t key[KEY_MAX];
    view_t now = *view;
    MDB_val k, v;

    *out = (version_t){0};
    if (!dir)
        return 0;
    now.at = 0;
    version_name (number, name);
    /* With its NUL, the name is the first possible key after the version. */
    const size_t len = key_dentry (key, dir, name, VERSION_NAME_LEN + older);
    int rc = older ? table_seek (view, T_DENTRY, key, len, &k, &v, err)
                   : table_before (view, T_DENTRY, key, len, &k, &v, err);
    if (rc <= 0 || get_be64 (k.mv_data) != dir ||
        !version_name_parse ((const char *)k.mv_data + 8, k.mv_size - 8, &number))
        return rc < 0 ? rc : 0;
    const Dfs__RecDentry *dentry =
        unpack_record (&dfs__rec_dentry__descriptor, arena, v.mv_data, v.mv_size);
    if (!dentry)
        return broken (view, err, DFS_EDAMAGED, "cannot decode a directory entry", dir);
    rc = load (&now, arena, dentry->inode, out, err);
    view->broken |= now.broken;
    return rc;
}

int version_older (view_t *view, arena_t *arena, uint64_t dir, uint64_t number,
                   version_t *out, dfs_error_t *err)
{
    return neighbor (view, arena, dir, number, true, out, err);
}

int version_newer (view_t *view, arena_t *arena, uint64_t dir, uint64_t number,
                   version_t *out, dfs_error_t *err)
{
    return neighbor (view, arena, dir, number, false, out, err);
}

int version_by_number (view_t *view, arena_t *arena, uint64_t dir, uint64_t number,
                       version_t *out, dfs_error_t *err)
{
    char name[VERSION_NAME_LEN + 1];
    Dfs__RecDentry *dentry;

    *out = (version_t){0};
    version_name (number, name);
    const int rc =
        dir ? dentry_read (view, arena, dir, name, VERSION_NAME_LEN, &dentry, err) : 0;
    return rc <= 0 ? rc : load (view, arena, dentry->inode, out, err);
}

int version_by_alias (view_t *view, arena_t *arena, uint64_t dir, const void *alias,
                      size_t len, version_t *out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const void *value;
    size_t size;

    *out = (version_t){0};
    if (!dir || !version_id_is_valid (alias, len))
        return 0;
    const int rc = table_fetch (view, T_ALIAS, key, key_dentry (key, dir, alias, len),
                                &value, &size, err);
    if (rc <= 0)
        return rc;
    if (size != sizeof (uint64_t))
        return broken (view, err, DFS_EDAMAGED, "the alias of a version is malformed",
                       dir);
    return version_by_number (view, arena, dir, get_be64 (value), out, err);
}

static bool has_alias (const Dfs__RecInode *rec, const void *id, size_t len)
{
    const ProtobufCBinaryData alias = version_alias (rec);

    return alias.len == len && memcmp (alias.data, id, len) == 0;
}

int version_find (view_t *view, arena_t *arena, const version_key_t *key,
                  const void *id, size_t len, version_t *out, dfs_error_t *err)
{
    uint64_t dir, number;
    int rc = version_current (view, arena, key, out, err);
    const version_t current = *out;

    if (rc < 0 || (rc > 0 && (len == 0 || has_alias (current.rec, id, len))))
        return rc;
    if ((rc = version_dir (view, arena, key, &dir, err)) < 0)
        return rc;
    if (len == 0)
        return version_older (view, arena, dir, UINT64_MAX, out, err);
    rc = version_by_alias (view, arena, dir, id, len, out, err);
    if (rc != 0 || !version_id_parse (id, len, &number))
        return rc;
    if (!current.inode || version_number (current.rec) != number)
        return version_by_number (view, arena, dir, number, out, err);
    *out = current;
    return 1;
}
