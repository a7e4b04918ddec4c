/* SPDX-License-Identifier: MPL-2.0 */
/* Limits each user of a shared mount to that user's own access, in trees with enforced
 * modes. The brokers decide, and this module caches their verdicts. A cached verdict
 * only allows, so each refusal is current. The functions run in the FUSE threads, and
 * return a negative code if the access is refused. doc/design/access.md explains how
 * the kernel's caches are covered. */
#ifndef CLIENT_MOUNT_REQUEST_VERDICTS_H
#define CLIENT_MOUNT_REQUEST_VERDICTS_H

#include "client/mount/request/request.h"

enum { VERDICT_FRESH = 256 }; /* in NEEDED: bypasses the cache */

/* Checks that the local user UID has NEEDED, a set of DFS_CALLER_ bits, on the
 * request's node. After a check of DFS_CALLER_CHANGE, the brokers do not check the user
 * again for the changes of this request, because their commit may come much later. */
int verdicts_require (request_t *request, uint32_t uid, int needed);
/* Checks that the brokers would accept a commit to the request's file, on any mount.
 * Many programs ignore the error of a close, so they must learn of a refusal earlier.
 */
int verdicts_require_commit (request_t *request);
/* Returns 1 if the caller may see all names in the request's directory, and 0 if each
 * name needs verdicts_require_name. */
int verdicts_enter (request_t *request);
/* Checks that NAME exists in the request's directory, and that the caller may see it.
 * DFS is the handle from history_reader_acquire. */
int verdicts_require_name (request_t *request, dfs_t *dfs, const char *name);
/* Records that the brokers have let the caller create the file INODE. */
void verdicts_note_created (const request_t *request, uint64_t inode);

/* Shortens the times for which the kernel caches ENTRY, a name of NODE in DIR. */
void verdicts_limit_entry (mount_t *mount, uint64_t dir, node_t *node,
                           struct fuse_entry_param *entry);
/* Returns how old the attributes of NODE may be. Enforced modes shorten that time,
 * because only the kernel checks them for a caller. */
uint64_t verdicts_attr_max_age (const mount_t *mount, const node_t *node);
/* Returns the time for which the kernel may cache the attributes of NODE. */
uint64_t verdicts_attr_lifetime (const mount_t *mount, const node_t *node);

#endif
