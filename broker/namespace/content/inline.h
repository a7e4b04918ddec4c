/* SPDX-License-Identifier: MPL-2.0 */
/* Stores the contents of small files in the namespace, with a reference count for each
 * distinct content. These functions run on the thread that owns the view.
 *
 * The table `inline` is ordered by digest, so every access touches a random page. From
 * format level 3 on, its new rows therefore hold only a slot number, and the bytes are
 * appended to the table `inline_data`. Older rows keep their bytes. */
#ifndef BROKER_NAMESPACE_CONTENT_INLINE_H
#define BROKER_NAMESPACE_CONTENT_INLINE_H

#include "broker/namespace/db/state.h"

/* Returns 1 and the content with DIGEST in ARENA, 0 if there is none, or an error. */
int inline_read (view_t *view, arena_t *arena, const uint8_t digest[32],
                 const void **data, size_t *len, dfs_error_t *err);
/* Returns 1 and the bytes of REC, 0 if its slot is missing, or an error. The bytes are
 * valid until the next write. */
int inline_content (view_t *view, const Dfs__RecInline *rec, const void **data,
                    size_t *len, dfs_error_t *err);
/* Adds a reference if MORE is true, and otherwise removes one. The first reference
 * takes the content from the log entry, and the last one deletes it. */
int inline_change_refs (op_t *op, const uint8_t digest[32], bool more,
                        dfs_error_t *err);

#endif
