/* SPDX-License-Identifier: MPL-2.0 */
#include <stdio.h>
#include <string.h>

#include "broker/namespace/content/extent.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/lifecycle/expiry.h"
#include "broker/namespace/query/attributes.h"
#include "broker/namespace/query/bucket_attributes.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/object_headers.h"
#include "broker/namespace/records/setid.h"
#include "broker/namespace/records/xattrs.h"
#include "common/units.h"
#include "msgs/auth/names.h"
#include "msgs/auth/user_name.h"
#include "msgs/transport/envelope.h"

/* As POSIX counts: a directory has its name, "." and the ".." of those in it. One that
 * is older than the count of these has 1, which says that nobody counts. */
static uint32_t links_of (const Dfs__RecInode *rec)
{
    return rec->type == DFS__FILE_TYPE__FILE_DIRECTORY && rec->has_subdirs
               ? rec->subdirs + 2
               : rec->nlink;
}

/* A directory's record has only its current times. At an earlier point, a time that is
 * certainly later than that point is replaced by the time of the point. */
static uint64_t by_then (const view_t *view, const Dfs__RecInode *rec, uint64_t time)
{
    const uint64_t resolution = view->at_coarse ? 60 * SEC : SEC;
    bool later =
        view->at_ns && rec->type == DFS__FILE_TYPE__FILE_DIRECTORY &&
        (int64_t)time >= (int64_t)((view->at_ns / resolution + 1) * resolution);
    return later ? view->at_ns : time;
}

static void fill_basic (const view_t *view, uint64_t id, const Dfs__RecInode *rec,
                        Dfs__Attr *out)
{
    dfs__attr__init (out);
    out->inode = id;
    out->type = rec->type;
    out->mode = setid_visible_mode (view, rec);
    message_tell (out, setuid, rec->setuid);
    out->size = rec->size;
    out->mtime_ns = by_then (view, rec, rec->mtime_ns);
    out->version = rec->version;
    set_field (out, ctime_ns, by_then (view, rec, rec->ctime_ns));
    out->has_special = rec->has_special;
    out->special = rec->special;
    message_tell (out, key_id, rec->key_id);
    message_tell (out, serial, object_headers_serial (id, rec));
}

/* The rest. OUT borrows from REC. */
static void fill (const view_t *view, const Dfs__RecInode *rec, Dfs__Attr *out)
{
    const inode_ids_t ids = inode_ids (view->catalog, rec);

    if (ids.uid != UINT32_MAX)
        set_field (out, uid, ids.uid);
    if (ids.gid != UINT32_MAX)
        set_field (out, gid, ids.gid);
    message_tell (out, mapped, ids.mapped);
    message_tell (out, acl, xattrs_acl (view, rec, XATTR_ACL_ACCESS).len > 0);
    set_field (out, nlink, links_of (rec));
    set_field (out, policy, rec->policy);
    const Dfs__Policy *policy = catalog_policy (view->catalog, rec->policy);
    if (policy) {
        set_field (out, replicas, policy->replicas);
        set_field (out, chunk_size, policy->chunk_size);
    }
    if (rec->type == DFS__FILE_TYPE__FILE_REGULAR)
        set_field (out, chunks, rec->has_chunks ? rec->chunks : rec->extents);
    if (rec->has_target)
        set_field (out, target, rec->target);
    if (rec->type != DFS__FILE_TYPE__FILE_DIRECTORY && rec->parent && !rec->hidden)
        set_field (out, parent, rec->parent);
    out->has_elsewhere = rec->has_elsewhere;
    out->elsewhere = rec->elsewhere;
    if (rec->has_tree)
        set_field (out, sha256_tree, rec->tree);
    out->has_atime_ns = rec->has_atime_ns;
    out->atime_ns = rec->atime_ns;
    out->has_rdev = rec->has_rdev;
    out->rdev = rec->rdev;
    message_tell (out, generation, rec->generation);
    message_tell (out, layout, rec->layout > rec->version ? rec->layout : 0);
    message_tell (out, hole_bytes, rec->hole_bytes);
    if (inode_written (rec) != rec->ctime_ns)
        set_field (out, written_ns, inode_written (rec));
    if (rec->n_xattrs)
        set_field (out, xattrs_hash, xattrs_hash (rec));
}

/* Clients select files by this name, so a removed user must not share it with a later
 * one, or with one who was renamed to it. */
static char *owner_name (const catalog_t *catalog, uint32_t id, arena_t *arena)
{
    const Dfs__User *user = catalog_user (catalog, id);
    char former[USER_NAME_SIZE];

    if (!user)
        return NULL;
    for (size_t i = catalog->n_users; user->removed && i-- > 0;) {
        const Dfs__User *other = catalog->users[i];

        if (!other->owner && (other->id > id || !other->removed) &&
            strcmp (other->name, user->name) == 0) {
            user_name_former (user->name, id, former);
            return arena_dup (arena, former, strlen (former));
        }
    }
    return arena_dup (arena, user->name, strlen (user->name));
}

int attributes_new (const view_t *view, arena_t *arena, uint64_t id,
                    const Dfs__RecInode *rec, bool basic, Dfs__Attr **out,
                    dfs_error_t *err)
{
    Dfs__Attr *attr = *out = arena_alloc (arena, sizeof *attr);
    if (!attr)
        return refuse (err, DFS_ENOMEM);
    fill_basic (view, id, rec, attr);
    if (basic)
        return 0;
    fill (view, rec, attr);
    attr->owner = owner_name (view->catalog, inode_owner (rec), arena);
    if (attr->has_target)
        attr->target.data = arena_dup (arena, attr->target.data, attr->target.len);
    if (attr->has_sha256_tree)
        attr->sha256_tree.data =
            arena_dup (arena, attr->sha256_tree.data, attr->sha256_tree.len);
    if ((attr->has_target && !attr->target.data) ||
        (attr->has_sha256_tree && !attr->sha256_tree.data))
        return refuse (err, DFS_ENOMEM);
    view_t now = *view;
    const int rc = bucket_attributes_add (&now, arena, rec, attr, err);
    if (rc < 0)
        return rc;
    return rec->type == DFS__FILE_TYPE__FILE_DIRECTORY && view->counted && !view->at
               ? quota_dir_usage (&now, id, arena, &attr->below, err)
               : 0;
}

/* A file is cut as its writer wanted; what its policy says holds for those of one chunk
 * that is no longer. */
static int cut_as (view_t *view, arena_t *scratch, const Dfs__RecInode *rec,
                   Dfs__Attr *out, dfs_error_t *err)
{
    Dfs__RecExtent **extents;
    uint64_t offset, longest = 0;
    size_t n;
    if (rec->type != DFS__FILE_TYPE__FILE_REGULAR || rec->root == 0 ||
        (rec->extents <= 1 && rec->size <= out->chunk_size))
        return 0;
    int rc = page_extents (view, scratch, rec->root, PAGE_BY_NUMBER, 0, 2, &extents, &n,
                           &offset, err);
    for (size_t i = 0; rc == 0 && i < n; i++)
        if (extent_kind (extents[i]) == DFS__EXTENT_KIND__EXTENT_CHUNK &&
            extent_chunk_length (extents[i]) > longest)
            longest = extent_chunk_length (extents[i]);
    if (longest > 0)
        set_field (out, chunk_size, longest);
    return rc;
}

int attributes_stat (view_t *view, arena_t *scratch, uint64_t inode, unsigned how,
                     arena_t *arena, Dfs__Attr **attr, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_must (view, scratch, inode, &rec, err);
    if (rc == 0)
        rc = attributes_new (view, arena, inode, rec, false, attr, err);
    if (rc == 0)
        rc = bucket_attributes_complete (view, scratch, arena, how, *attr, err);
    if (rc == 0 && how & STAT_XATTRS)
        rc = xattrs_describe (view, arena, rec, NULL, *attr, err);
    else if (rc == 0 && how & STAT_SMALL_XATTRS)
        rc = xattrs_describe_small (view, arena, rec, *attr, err);
    if (rc == 0 && how & STAT_SMALL_XATTRS)
        set_field (*attr, born_ns, rec->born_ns);
    if (rc == 0 && how & STAT_QUOTAS && view->counted && !view->at)
        rc = quota_list (view, scratch,
                         rec->type == DFS__FILE_TYPE__FILE_DIRECTORY ? inode
                                                                     : rec->parent,
                         arena, *attr, err);
    if (rc == 0)
        rc = expiry_describe (view, scratch, rec, arena, *attr, err);
    return rc < 0 ? rc : cut_as (view, scratch, rec, *attr, err);
}
