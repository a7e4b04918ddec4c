/* SPDX-License-Identifier: MPL-2.0 */
/* Compares and copies the records of directory keys between clusters. A record has no
 * secret. Any thread may call these functions; internal.h declares the others. */
#ifndef CLIENT_LIB_REMOTE_REMOTE_KEYS_H
#define CLIENT_LIB_REMOTE_REMOTE_KEYS_H

#include "client/lib/dfs.h"
#include "msgs/entry.pb-c.h"

Dfs__DirKey *remote_key_copy (const Dfs__DirKey *key);
/* Compares two records of one key. Returns 1 if OWN lacks generations of KEY, 0 if it
 * has them all, and DFS_ENOKEY if the clusters have replaced the key independently. */
int remote_key_is_behind (const Dfs__DirKey *own, const Dfs__DirKey *key,
                          dfs_error_t *err);
/* Gives the end-to-end KEY to the directory PATH, or adds its new generations. */
int remote_key_store (dfs_t *dfs, const char *path, Dfs__DirKey *key, dfs_error_t *err);

#endif
