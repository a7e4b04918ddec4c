/* SPDX-License-Identifier: MPL-2.0 */
/* The personal mount of an ordinary local user shows that user's IDs in place of the
 * mapped ones. Programs such as cp -p and gzip therefore cannot copy the group of a
 * file, although they copy its mode. The mount recognizes such a copy because it gets
 * the modification time of a file that its program has opened, and then copies the
 * group itself. Programs such as touch(1) set times too, so an entry that the process
 * has neither created nor written must also get the mode of that file. On other mounts,
 * these functions do nothing. Any thread may call them. */
#ifndef CLIENT_MOUNT_REQUEST_HIDDEN_IDS_H
#define CLIENT_MOUNT_REQUEST_HIDDEN_IDS_H

#include "client/mount/request/request.h"

/* Records that the caller has begun to read the request's file or directory. */
void hidden_ids_note_source (const request_t *request);
/* Records that the caller has created NODE. */
void hidden_ids_note_new (const request_t *request, node_t *node);
/* These precede a change of the modification time or the mode of the request's node. If
 * the node is a copy, it gets the group of its source, unless the brokers refuse that.
 */
int hidden_ids_set_time (request_t *request, int64_t mtime_ns);
int hidden_ids_set_mode (request_t *request, uint32_t mode);
/* Returns SET without the IDs of TO that only repeat what the mount has shown. */
int hidden_ids_filter (const request_t *request, const dfs_attr_t *to, int set);

#endif
