/* SPDX-License-Identifier: MPL-2.0 */
/* Converts attributes between the protocol messages and the public structs. The
 * functions keep no state, so any thread may call them. */
#include "client/lib/util/attr.h"
#include "client/lib/dfs_fs.h"
#include "msgs/path.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/memory.h"

static bool is_implicit (const Dfs__Attr *attr)
{
    return attr->type == DFS__FILE_TYPE__FILE_DIRECTORY && attr->mode & DIR_IMPLICIT &&
           !attr->setuid;
}

static uint32_t visible_mode (const Dfs__Attr *attr)
{
    return is_implicit (attr) ? attr->mode & ~(uint32_t)DIR_IMPLICIT : attr->mode;
}

uint32_t attr_wire_mode (uint32_t mode, protobuf_c_boolean *setuid)
{
    *setuid = mode & S_ISUID && !(mode & MODE_IMPLICIT);
    return (mode & 07777) | (mode & MODE_IMPLICIT ? DIR_IMPLICIT : 0);
}

void attr_to_stat (const Dfs__Attr *attr, dfs_stat_t *st)
{
    memset (st, 0, sizeof *st);
    st->type = (enum dfs_type)attr->type;
    st->mode = visible_mode (attr);
    st->uid = attr->uid;
    st->gid = attr->gid;
    st->nlink = attr->nlink;
    st->inode = attr->inode;
    st->size = attr->size;
    st->mtime_ns = attr->mtime_ns;
    st->ctime_ns = attr->ctime_ns;
    st->version = attr->version;
    st->chunks = attr->chunks;
    st->chunk_size = attr->chunk_size;
    st->replicas = attr->replicas;
    st->policy = attr->policy;
    if (attr->owner)
        memccpy (st->owner, attr->owner, 0, sizeof st->owner - 1);
    if (attr->has_sha256_tree && attr->sha256_tree.len == 32) {
        memcpy (st->sha256_tree, attr->sha256_tree.data, 32);
        st->has_tree = true;
    }
}

void attr_target (const Dfs__Attr *attr, dfs_stat_t *st)
{
    if (!attr->has_target)
        return;
    st->target = memory_alloc (attr->target.len + 1);
    memcpy (st->target, attr->target.data, attr->target.len);
    st->target[attr->target.len] = 0;
}

static uint32_t type_of (const Dfs__Attr *attr)
{
    static const uint32_t special[] = {0, S_IFIFO, S_IFSOCK, S_IFCHR, S_IFBLK};

    switch (attr->type) {
    case DFS__FILE_TYPE__FILE_DIRECTORY:
        return S_IFDIR;
    case DFS__FILE_TYPE__FILE_SYMLINK:
        return S_IFLNK;
    case DFS__FILE_TYPE__FILE_SPECIAL:
        return attr->special < sizeof special / sizeof *special ? special[attr->special]
                                                                : 0;
    default:
        return S_IFREG;
    }
}

uint64_t attr_layout (const Dfs__Attr *attr)
{
    return attr->layout ? attr->layout : attr->version;
}

void attr_take (const Dfs__Attr *from, dfs_attr_t *to)
{
    memset (to, 0, sizeof *to);
    to->inode = from->inode;
    to->size = from->size;
    to->version = from->version;
    to->mode = type_of (from) | visible_mode (from);
    to->implicit = is_implicit (from);
    to->nlink = from->has_nlink ? from->nlink : 1;
    to->uid = from->has_uid ? from->uid : UINT32_MAX;
    to->gid = from->has_gid ? from->gid : UINT32_MAX;
    to->rdev = from->rdev;
    to->mtime_ns = (int64_t)from->mtime_ns;
    to->atime_ns = (int64_t)(from->has_atime_ns ? from->atime_ns : from->mtime_ns);
    to->ctime_ns = (int64_t)(from->has_ctime_ns ? from->ctime_ns : from->mtime_ns);
    to->written_ns = from->has_written_ns ? from->written_ns : (uint64_t)to->ctime_ns;
    to->chunk_size = from->chunk_size;
    to->policy = from->policy;
    to->replicas = from->replicas;
    to->key_id = from->key_id;
    to->generation = from->generation;
    to->layout = attr_layout (from);
    to->hole_bytes = from->hole_bytes;
    to->below_bytes = from->below ? from->below->bytes : 0;
    to->below_files = from->below ? from->below->files : 0;
}

void attr_set (const dfs_attr_t *from, int fields, Dfs__OpSetattr *to)
{
    to->has_mode = (fields & DFS_ATTR_MODE) != 0;
    to->mode = attr_wire_mode (from->mode, &to->setuid);
    to->has_setuid = to->has_mode && to->setuid;
    to->has_clear_setid = to->clear_setid = (fields & DFS_ATTR_CLEAR_SETID) != 0;
    to->has_uid = (fields & DFS_ATTR_UID) != 0;
    to->uid = from->uid;
    to->has_gid = (fields & DFS_ATTR_GID) != 0;
    to->gid = from->gid;
    to->has_mtime_ns = (fields & DFS_ATTR_MTIME) != 0;
    to->mtime_ns = (uint64_t)from->mtime_ns;
    to->has_atime_ns = (fields & DFS_ATTR_ATIME) != 0;
    to->atime_ns = (uint64_t)from->atime_ns;
}

static uint32_t ownerless_bits (const Dfs__Attr *attr)
{
    if (attr->type != DFS__FILE_TYPE__FILE_REGULAR)
        return 0;
    return (attr->has_uid ? 0 : S_ISUID) | (attr->has_gid ? 0 : S_ISGID);
}

tree_entry_t attr_to_entry (const Dfs__Attr *attr)
{
    tree_entry_t entry = {
        .type = (enum dfs_type)attr->type,
        .mode = visible_mode (attr) & ~ownerless_bits (attr),
        .uid = attr->has_uid ? attr->uid : ID_NONE,
        .gid = attr->has_gid ? attr->gid : ID_NONE,
        .nlink = attr->nlink,
        .size = attr->size,
        .mtime_ns = attr->mtime_ns,
        .inode = attr->inode,
        .version = attr->version,
        .ctime_ns = attr->ctime_ns,
        .chunk_size = attr->chunk_size,
        .policy = attr->policy,
        .has_digest = attr->has_sha256_tree && attr->sha256_tree.len == 32,
        .mapped = attr->mapped,
        .xattrs_hash = attr->xattrs_hash,
        .key_id = attr->key_id,
        .in_bucket = attr->bucket != 0 || attr->object,
        .remote_link = attr->elsewhere,
        .special = attr->type == DFS__FILE_TYPE__FILE_SPECIAL ? type_of (attr) : 0,
        .rdev = attr->rdev,
        .implicit = is_implicit (attr),
        .is_private = attr->closed,
        .enforces_modes = attr->enforce_modes,
        .modes_apply = attr->modes_apply,
        .is_bucket = attr->tracked != NULL,
        .is_mirrored_bucket = attr->tracked && (attr->tracked->settings->versioning ||
                                                attr->tracked->settings->lifecycle),
        .denied = attr->denied,
        .shares = attr->shares_hash,
        .quota_bytes = attr->quota_bytes,
        .quota_files = attr->quota_files};

    if (entry.has_digest)
        memcpy (entry.digest, attr->sha256_tree.data, sizeof entry.digest);
    if (attr->owner)
        memccpy (entry.owner, attr->owner, 0, sizeof entry.owner - 1);
    return entry;
}
