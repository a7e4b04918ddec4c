/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the extended attributes of nodes from the cache of libdfs, in the FUSE threads.
 * They are valid for as long as the other attributes of the node. */
#ifndef CLIENT_MOUNT_REQUEST_NODE_XATTRS_H
#define CLIENT_MOUNT_REQUEST_NODE_XATTRS_H

#include "client/mount/request/request.h"
#include "msgs/posix_acl.h"

/* Records that the attributes of NODE are valid for NS more nanoseconds. */
void node_xattrs_set_lifetime (node_t *node, uint64_t ns);
/* Reads the attribute NAME of the request's node, or all names if NAME is NULL. Returns
 * the length, which may exceed SIZE, or an error. */
ssize_t node_xattrs_read (request_t *request, const char *name, void *buf, size_t size);

typedef struct acl_buffer {
    posix_acl_t acl;
    uint8_t bytes[POSIX_ACL_SIZE_MAX];
} acl_buffer_t;

/* Reads the access ACL of INODE in the live tree, as of its last attributes. */
int node_xattrs_acl (request_t *request, uint64_t inode, acl_buffer_t *out);
/* Records that the kernel receives ACL for NODE. */
void node_xattrs_report_acl (node_t *node, posix_acl_t acl);
/* Returns false if the kernel has received an ACL for NODE that differs from ACL. */
bool node_xattrs_is_reported (const node_t *node, posix_acl_t acl);

#endif
