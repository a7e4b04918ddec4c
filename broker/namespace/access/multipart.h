/* SPDX-License-Identifier: MPL-2.0 */
/* Grants the implicit permissions for S3 multipart uploads. Each upload is a directory
 * in PATH_PARTS, which belongs to no user. An access key may start an upload there. The
 * upload is also open to the other access keys of the same user that may write in the
 * entire directory of that key. The functions change nothing, and run on the thread
 * that owns the view. */
#ifndef BROKER_NAMESPACE_ACCESS_MULTIPART_H
#define BROKER_NAMESPACE_ACCESS_MULTIPART_H

#include "broker/namespace/records/dentry.h"

/* Returns true if PATH is PATH_PARTS itself, which any user may create. */
bool multipart_is_root (const ProtobufCBinaryData *path, uint64_t base);
/* Raises *RIGHT to the implicit permission of the access key PROGRAM on DIR: add on
 * PATH_PARTS itself, and write within the uploads that are open to the key. */
int multipart_permission (view_t *view, arena_t *arena, uint32_t program, uint64_t dir,
                          int *right, dfs_error_t *err);
/* Lowers *RIGHT, a permission that is granted on the root, for a directory DEPTH levels
 * below it. SECOND is the directory two levels below the root on that path. While any
 * directory is private or enforces modes, the parts of uploads inherit nothing, since
 * they may be for it. */
int multipart_limit_inherited (view_t *view, arena_t *arena, uint64_t second,
                               unsigned depth, int *right, dfs_error_t *err);
/* Returns 1 if DIR is PATH_PARTS or its parent, else 0 or a negative code. Moving or
 * replacing these directories would take the uploads out of that protection. */
int multipart_pins (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err);
/* Returns 1 if AT is a multipart upload that USER may remove, else 0 or a negative
 * code. A user may remove their own uploads, and any upload that has not changed for a
 * week. */
int multipart_may_remove (view_t *view, arena_t *arena, uint32_t user,
                          const place_t *at, uint64_t now, dfs_error_t *err);

#endif
