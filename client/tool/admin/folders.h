/* SPDX-License-Identifier: MPL-2.0 */
/* Protects the settings of directories from S3 clients, which delete directories and
 * create them again without knowing it, and from copies. Any thread may call these
 * functions. */
#ifndef CLIENT_TOOL_ADMIN_FOLDERS_H
#define CLIENT_TOOL_ADMIN_FOLDERS_H

#include "client/lib/dfs.h"

typedef struct folder {
    uint64_t inode, key_id;
    uint32_t mode;
    bool implicit, is_private;
    bool is_bucket;    /* it has versioning or rules */
    bool confidential; /* it is private, or has its own encryption key */
    bool has_settings; /* either of these, or its own permissions, quota or policy */
} folder_t;

/* Compares the directory PATH with its parent. Returns DFS_ENOENT if PATH is missing or
 * is of another type, such as a symlink. */
int folder_read (dfs_t *dfs, const char *path, folder_t *out, dfs_error_t *err);
/* Marks a directory with settings as implicit. Returns DFS_EINUSE at a format level at
 * which the brokers would then remove it. */
int folder_make_implicit (dfs_t *dfs, const folder_t *folder, dfs_error_t *err);
/* A directory that is a key counts as its version "null". Deleting that version must
 * add no marker, so the directory becomes implicit, and is removed if it is empty. */
int folder_remove_key (dfs_t *dfs, const char *path, dfs_error_t *err);
/* Removes the directory PATH if it contains only implicit directories. Otherwise
 * returns DFS_ENOTEMPTY, or DFS_EINUSE if one of the directories is confidential.
 * WITH_KEY allows PATH itself to have its own encryption key. */
int folder_remove_tree (dfs_t *dfs, const char *path, bool with_key, dfs_error_t *err);

#endif
