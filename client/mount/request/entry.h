/* SPDX-License-Identifier: MPL-2.0 */
/* Converts nodes and attributes to the kernel's types, and records in the node table
 * what the kernel receives. Any thread may call these functions. */
#ifndef CLIENT_MOUNT_REQUEST_ENTRY_H
#define CLIENT_MOUNT_REQUEST_ENTRY_H

#include "client/mount/mount.h"

node_t *node_of (const mount_t *mount, fuse_ino_t id);
dfs_at_t at_name (const node_t *parent, const char *name);
double seconds (uint64_t ns);
void entry_fill_stat (const mount_t *mount, const dfs_attr_t *attr, struct stat *st);
/* With the option ganesha, removes the permissions from ST that the ACL of the live
 * INODE denies to any user of their class. */
void entry_narrow_mode (const mount_t *mount, uint64_t inode, struct stat *st);
/* Prepares ATTR of NODE for the kernel. If the file is open, its attributes replace
 * ATTR, because they include the uncommitted changes and match the content that reads
 * return. Unless the result is REPORT_OK, the kernel must not cache ATTR, so that its
 * next read sends a getattr, which can invalidate stale pages. */
enum report entry_report_attr (mount_t *mount, node_t *node, dfs_attr_t *attr);
/* Fills ENTRY for NODE, which has ATTR. The kernel may cache the entry for CACHE_NS. */
void entry_fill_node (mount_t *mount, node_t *node, dfs_attr_t attr, uint64_t cache_ns,
                      struct fuse_entry_param *entry);
/* Fills ENTRY for NAME, which has ATTR, and takes a reference to its node. The kernel
 * may cache the entry for CACHE_NS. Returns rename_effect_t.needs_retry. */
bool entry_fill (mount_t *mount, dfs_at_t name, dfs_attr_t attr, uint64_t cache_ns,
                 struct fuse_entry_param *entry);
/* Gets the attributes that the kernel last received for NODE from the name cache.
 * Returns their age, or UINT64_MAX if they are not cached or may have changed. */
uint64_t entry_recall (mount_t *mount, node_t *node, dfs_attr_t *attr);

/* Fills ENTRY for ATTR at ORIGIN, which has NAME in PARENT. Returns a reference to its
 * node. */
node_t *entry_fill_history (mount_t *mount, const node_t *parent, const char *name,
                            node_origin_t origin, const dfs_attr_t *attr,
                            struct fuse_entry_param *entry);
void entry_fill_history_stat (const mount_t *mount, node_origin_t origin,
                              const dfs_attr_t *attr, struct stat *st);

#endif
