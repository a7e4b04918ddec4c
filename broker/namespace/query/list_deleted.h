/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the deleted names of a directory or tree, one page at a time. The listing runs
 * on the reader thread. It omits names that were moved away or that exist again. A tree
 * that was removed as a whole appears as one entry. */
#ifndef BROKER_NAMESPACE_QUERY_LIST_DELETED_H
#define BROKER_NAMESPACE_QUERY_LIST_DELETED_H

#include "broker/namespace/records/dentry.h"

/* Fills OUT with one page of the deleted names in directory DIR. Returns 0 or a
 * negative code. */
int list_deleted (view_t *view, uint64_t dir, const Dfs__List *asked, arena_t *arena,
                  Dfs__Listing *out, dfs_error_t *err);

#endif
