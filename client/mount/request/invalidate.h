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

typedef struct file_end {
    uint64_t size; /* 0 if the kernel knows the end */
    char last_byte;
} file_end_t;

/* sendfile, splice and copy_file_range stop at the kernel's size, even if that has
 * expired, and only stored data raises it without a request. The first function reads
 * the end of a FILE that has grown. The second stores it, in an asynchronous task. */
file_end_t invalidate_find_end (mount_t *mount, const open_file_t *file);
void invalidate_extend (mount_t *mount, node_t *node, file_end_t end);

#endif
