/* SPDX-License-Identifier: MPL-2.0 */
/* The personal mount of an ordinary local user shows that user's IDs in place of the
 * mapped ones. Programs such as cp -p and gzip therefore cannot copy the group of a
 * file, although they copy its mode. The mount recognizes such a copy because it gets
 * the modification time of a file that its program has opened, and then copies the
 * group itself. On other mounts, these functions do nothing. Any thread may call them.
 */
#ifndef CLIENT_MOUNT_REQUEST_HIDDEN_IDS_H
#define CLIENT_MOUNT_REQUEST_HIDDEN_IDS_H

#include "client/mount/request/request.h"

/* Records that the caller has opened the request's node for reading. */
void hidden_ids_note_source (const request_t *request);
/* Precedes a change of the modification time of the request's node to MTIME_NS. If the
 * node is a copy, it gets the group of its source, unless the brokers refuse that. */
int hidden_ids_copy_group (request_t *request, int64_t mtime_ns);
/* Returns SET without the IDs of TO that only repeat what the mount has shown. */
int hidden_ids_filter (const request_t *request, const dfs_attr_t *to, int set);

#endif
