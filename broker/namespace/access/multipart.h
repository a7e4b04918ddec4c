/* SPDX-License-Identifier: MPL-2.0 */
/* PATH_PARTS is nobody's directory: a program with a key of access may begin an upload
 * in parts there, and has that one to itself. */
#ifndef BROKER_NAMESPACE_ACCESS_MULTIPART_H
#define BROKER_NAMESPACE_ACCESS_MULTIPART_H

#include "broker/namespace/records/dentry.h"

/* It is the path of that directory itself, which anybody may make. */
bool multipart_is_root (const ProtobufCBinaryData *path, uint64_t base);
/* Raises *RIGHT to what PROGRAM may in directory DIR because of that. */
int multipart_permission (view_t *view, arena_t *arena, uint32_t program, uint64_t dir,
                          int *right, dfs_error_t *err);
/* AT is an upload that USER may clear away: their own, or one that nobody has touched
 * for a week. 1, 0, negative. */
int multipart_may_remove (view_t *view, arena_t *arena, uint32_t user,
                          const place_t *at, uint64_t now, dfs_error_t *err);

#endif
