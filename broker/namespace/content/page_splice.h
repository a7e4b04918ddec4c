/* SPDX-License-Identifier: MPL-2.0 */
/* Writing into the extents of a file. What is not touched stays where it is: the new
 * tree names the old leaves, or parts of them, and has index pages of its own on the
 * way. */
#ifndef BROKER_NAMESPACE_CONTENT_PAGE_SPLICE_H
#define BROKER_NAMESPACE_CONTENT_PAGE_SPLICE_H

#include "broker/namespace/content/page.h"

/* Bytes [from, to) give way to extents, which may be longer or shorter. */
typedef struct edit {
    uint64_t from, to;
    Dfs__RecExtent **extents;
    size_t n;
} edit_t;

/* A tree like ROOT (0: none, SIZE is 0) of SIZE bytes but for EDITS, which rise and do
 * not overlap; ROOT keeps its references. Refused before anything is changed
 * (DFS_ETOOBIG) when the tree is too deep for more. No extents are left: OUT is 0. */
int page_splice (op_t *op, uint32_t policy, uint64_t root, uint64_t size,
                 const edit_t *edits, size_t n, branch_t *out, dfs_error_t *err);

#endif
