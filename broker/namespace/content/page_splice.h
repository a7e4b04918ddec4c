/* SPDX-License-Identifier: MPL-2.0 */
/* Replaces byte ranges in the extent tree of a file, on the storage thread. Existing
 * pages never change. The new tree shares the untouched pages of the old tree, refers
 * to parts of the leaves that were cut, and has new index pages on the paths to the
 * edits. */
#ifndef BROKER_NAMESPACE_CONTENT_PAGE_SPLICE_H
#define BROKER_NAMESPACE_CONTENT_PAGE_SPLICE_H

#include "broker/namespace/content/page.h"

/* Replaces the bytes [from, to) by N extents, whose total length may differ. */
typedef struct edit {
    uint64_t from, to;
    Dfs__RecExtent **extents;
    size_t n;
} edit_t;

/* Builds the tree that results from applying N EDITS to the tree ROOT of SIZE bytes. An
 * empty file has a ROOT and a SIZE of 0. The edits must be in ascending order and must
 * not overlap. ROOT keeps its references, and the caller owns one reference to OUT. If
 * no extents remain, out->page is 0. Returns DFS_ETOOBIG, before anything is changed,
 * if the tree is too deep to grow. */
int page_splice (op_t *op, uint32_t policy, uint64_t root, uint64_t size,
                 const edit_t *edits, size_t n, branch_t *out, dfs_error_t *err);

#endif
