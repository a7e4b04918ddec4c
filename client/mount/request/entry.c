/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the entries and attributes of replies. */
#include "client/mount/request/entry.h"

#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/mount/request/invalidate.h"
#include "client/mount/request/node_xattrs.h"
#include "client/mount/request/verdicts.h"
#include "common/units.h"

node_t *node_of (const mount_t *mount, fuse_ino_t id)
{
    return node_table_borrow (mount->nodes, id);
}

dfs_at_t at_name (const node_t *parent, const char *name)
{
    return (dfs_at_t){.inode = parent->inode, .path = name};
}

double seconds (uint64_t ns)
{
    return (double)ns / (double)SEC;
}

static struct timespec time_of (int64_t t)
{
    int64_t rest = t % (int64_t)SEC;

    return (struct timespec){.tv_sec = t / (int64_t)SEC - (rest < 0),
                             .tv_nsec = rest < 0 ? rest + (int64_t)SEC : rest};
}

/* Returns MODE without the bits that lend the owner's privileges to other users. */
static uint32_t without_owner_privileges (uint32_t mode)
{
    if (S_ISCHR (mode) || S_ISBLK (mode))
        mode &= ~(uint32_t)(S_IRWXG | S_IRWXO);
    return mode & ~(uint32_t)(S_ISUID | S_ISGID);
}

/* Any dfs user may have chosen the mode of a file without a stored owner. */
static uint32_t visible_mode (const dfs_attr_t *attr)
{
    if (S_ISDIR (attr->mode))
        return attr->mode;
    if (attr->uid == UINT32_MAX)
        return without_owner_privileges (attr->mode);
    return attr->gid == UINT32_MAX ? attr->mode & ~(uint32_t)S_ISGID : attr->mode;
}

void entry_fill_stat (const mount_t *mount, const dfs_attr_t *attr, struct stat *st)
{
    bool root = attr->inode == node_table_root (mount->nodes)->inode;

    memset (st, 0, sizeof *st);
    st->st_ino = root ? FUSE_ROOT_ID : attr->inode;
    st->st_mode = visible_mode (attr);
    st->st_nlink = attr->nlink;
    /* A file without an owner appears to belong to the user who mounted the file
     * system, so that only the brokers restrict that user's access. */
    st->st_uid = attr->uid == UINT32_MAX ? getuid () : attr->uid;
    st->st_gid = attr->gid == UINT32_MAX ? getgid () : attr->gid;
    st->st_rdev = attr->rdev;
    st->st_size = (off_t)attr->size;
    st->st_blocks = (blkcnt_t)((attr->size - attr->hole_bytes + 511) / 512);
    st->st_blksize = 1024 * 1024; /* the preferred I/O size for programs */
    st->st_atim = time_of (attr->atime_ns);
    st->st_mtim = time_of (attr->mtime_ns);
    /* A backup must notice new content even while the cluster's time stands still. */
    st->st_ctim =
        time_of (attr->ctime_ns + (mount->backup ? (int64_t)attr->version : 0));
}

void entry_narrow_mode (const mount_t *mount, uint64_t inode, struct stat *st)
{
    uint8_t acl[POSIX_ACL_SIZE_MAX];

    if (!mount->ganesha)
        return;
    const ssize_t n = dfs_xattr_cached (mount->dfs, inode, false, XATTR_ACL_ACCESS, acl,
                                        sizeof acl, NULL);
    if (n > 0)
        st->st_mode =
            posix_acl_narrow_mode ((posix_acl_t){acl, (size_t)n}, st->st_mode);
    else if (n != DFS_ENOATTR)
        st->st_mode &= ~(mode_t)(S_IRWXG | S_IRWXO);
}

/* The kernel stores a larger size before it drops the last page, and a reader would
 * take the padding of that page for data. A direct append therefore counts only after
 * it has dropped the page itself. */
static uint64_t size_without_append (const node_t *node, uint64_t size)
{
    const uint64_t length = node->append_length, base = node->append_base;

    return length && size > base ? MAX (base + length, size) - length : size;
}

enum report entry_report_attr (mount_t *mount, node_t *node, dfs_attr_t *attr)
{
    enum report result;

    if (S_ISREG (attr->mode)) /* ATTR is at least as recent as the cached result */
        dir_attr_cache_invalidate (mount->dir_attr_cache, node->inode);
    if (mount->ganesha) /* the mode that the kernel needs also depends on the ACL */
        node->pages_suspect = true;
    do {
        open_file_t *open =
            S_ISREG (attr->mode) ? open_files_find (mount->open_files, node) : NULL;
        if (open) {
            open_files_catch_up (open, attr, NULL);
            dfs_file_stat (open->file, attr, NULL);
            attr->size = size_without_append (node, attr->size);
        }
        result = node_table_report_attr (mount->nodes, node, attr, open != NULL);
        if (open)
            open_files_put (mount->open_files, open);
    } while (result == REPORT_OPEN);
    /* The kernel passes a reply that follows an invalidation on without storing it. */
    if (result == REPORT_OWN_WRITE)
        invalidate_attr (mount, node);
    return result;
}

void entry_fill_node (mount_t *mount, node_t *node, dfs_attr_t attr, uint64_t cache_ns,
                      struct fuse_entry_param *entry)
{
    bool cacheable = entry_report_attr (mount, node, &attr) == REPORT_OK;

    memset (entry, 0, sizeof *entry);
    entry_fill_stat (mount, &attr, &entry->attr);
    entry_narrow_mode (mount, node->inode, &entry->attr);
    entry->ino = node->id;
    entry->generation = node->epoch;
    entry->entry_timeout = mount->ganesha ? 0 : seconds (cache_ns); /* see do_lookup */
    entry->attr_timeout = cacheable ? seconds (cache_ns) : 0;
    node_xattrs_set_lifetime (node, cache_ns);
    /* The cache of libdfs does not hold all entries of a very large directory. */
    if (mount->backup)
        node->lacks_xattrs =
            dfs_xattr_cached (mount->dfs, node->inode, false, NULL, NULL, 0, NULL) == 0;
}

bool entry_fill (mount_t *mount, dfs_at_t name, dfs_attr_t attr, uint64_t cache_ns,
                 struct fuse_entry_param *entry)
{
    rename_effect_t renamed;
    node_t *node = node_table_get (mount->nodes, &attr, name, &renamed);

    if (renamed.former.path)
        invalidate_name (mount, renamed.former);
    entry_fill_node (mount, node, attr, cache_ns, entry);
    verdicts_limit_entry (mount, name.inode, node, entry);
    return renamed.needs_retry;
}

uint64_t entry_recall (mount_t *mount, node_t *node, dfs_attr_t *attr)
{
    char name[NAME_MAX + 1];
    dfs_attr_t last;
    node_t *parent = node_table_parent (mount->nodes, node, name);

    if (!parent)
        return UINT64_MAX;
    const uint64_t age =
        name_cache_find (mount->name_cache, at_name (parent, name), attr);
    node_table_put (mount->nodes, parent, 1);
    node_table_last_attr (mount->nodes, node, &last);
    return age != UINT64_MAX && attr->inode == last.inode &&
                   attr->version == last.version && attr->ctime_ns == last.ctime_ns
               ? age
               : UINT64_MAX;
}

void entry_fill_history_stat (const mount_t *mount, node_origin_t origin,
                              const dfs_attr_t *attr, struct stat *st)
{
    entry_fill_stat (mount, attr, st);
    /* Programs must not mistake the old version for the live file. */
    st->st_ino = (ino_t)origin.time_id << TIME_ID_SHIFT | attr->inode;
    /* A program or a device that was replaced or removed must lose its privileges. The
     * kernel opens a device without a request, so not even its old owner has access. */
    if (S_ISCHR (attr->mode) || S_ISBLK (attr->mode))
        st->st_mode &= S_IFMT;
    else if (!S_ISDIR (attr->mode))
        st->st_mode = without_owner_privileges (st->st_mode);
}

node_t *entry_fill_history (mount_t *mount, const node_t *parent, const char *name,
                            node_origin_t origin, const dfs_attr_t *attr,
                            struct fuse_entry_param *entry)
{
    const bool same_time = parent->origin.time_id == origin.time_id;
    node_t *node = node_table_get_history (mount->nodes, attr->inode, origin, parent,
                                           same_time ? name : "");

    *entry = (struct fuse_entry_param){.ino = node->id,
                                       .generation = node->epoch,
                                       .attr_timeout = seconds (mount->cache_ns),
                                       .entry_timeout = seconds (mount->cache_ns)};
    /* All users share the kernel's names, but each needs a check (history_access.h). */
    if (mount->shared && same_time)
        entry->entry_timeout = 0;
    if (mount->ganesha) /* only a getattr narrows the mode */
        entry->attr_timeout = 0;
    node_table_report_attr (mount->nodes, node, attr, false);
    entry_fill_history_stat (mount, origin, attr, &entry->attr);
    return node;
}
