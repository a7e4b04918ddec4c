/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains RecInode.hole_bytes, from which a mount computes st_blocks. The count may
 * be too low but never too high, because archivers skip a file that claims to have no
 * blocks. The functions run on the storage thread. */
#ifndef BROKER_NAMESPACE_CONTENT_HOLES_H
#define BROKER_NAMESPACE_CONTENT_HOLES_H

#include "broker/namespace/content/page_splice.h"

/* Returns the number of bytes in the holes among N extents. */
uint64_t holes_count (Dfs__RecExtent *const *extents, size_t n);
/* Computes the count that REC has after N EDITS. Changes nothing. */
int holes_after_edits (op_t *op, const Dfs__RecInode *rec, const edit_t *edits,
                       size_t n, uint64_t *holes, dfs_error_t *err);
/* Returns 1 if N EDITS certainly replace or remove nothing but holes of REC. Data that
 * the file at KEPT_ROOT (0: none) has at the same offset counts as a hole. Otherwise
 * the function returns 0 or an error. */
int holes_cover_edits (op_t *op, const Dfs__RecInode *rec, uint64_t kept_root,
                       const edit_t *edits, size_t n, dfs_error_t *err);

#endif
