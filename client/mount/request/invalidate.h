/* SPDX-License-Identifier: MPL-2.0 */
/* Invalidates the kernel's cached attributes, pages and names. Any thread may call
 * these functions. */
#ifndef CLIENT_MOUNT_REQUEST_INVALIDATE_H
#define CLIENT_MOUNT_REQUEST_INVALIDATE_H

#include "client/mount/mount.h"

/* Makes the kernel request the attributes of NODE again. The call never blocks. */
void invalidate_attr (mount_t *mount, const node_t *node);
/* Makes the kernel drop the attributes and pages of NODE, whose open file is at
 * VERSION, and then replies to REQ with ST, or with success if ST is NULL. An
 * asynchronous task does this, because the kernel waits for the reads in flight, and
 * those need the FUSE threads. */
void invalidate_pages (node_t *node, uint64_t version, fuse_req_t req,
                       const struct stat *st);
/* Makes the kernel drop the pages of NODE from OFFSET on, and then ends the
 * direct write REQ of SIZE bytes. This is an asynchronous task too. */
void invalidate_written (node_t *node, off_t offset, fuse_req_t req, size_t size);
/* Makes the kernel drop the attributes of NODE now, and its pages asynchronously. */
void invalidate_content (mount_t *mount, const node_t *node);
/* Makes the kernel drop the name FORMER, and takes ownership of its path. An
 * asynchronous task does this, because the kernel waits for the requests in that
 * directory. */
void invalidate_name (mount_t *mount, dfs_at_t former);
/* Makes the kernel drop the name AT now. Only an asynchronous task may call this. */
void invalidate_entry (mount_t *mount, dfs_at_t at);

#endif
