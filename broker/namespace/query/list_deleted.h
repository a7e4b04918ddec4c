/* SPDX-License-Identifier: MPL-2.0 */
#ifndef BROKER_NAMESPACE_QUERY_LIST_DELETED_H
#define BROKER_NAMESPACE_QUERY_LIST_DELETED_H

#include "broker/namespace/records/dentry.h"

/* A page of what was removed from directory DIR and is not there again, into OUT. */
int list_deleted (view_t *view, uint64_t dir, const Dfs__List *asked, arena_t *arena,
                  Dfs__Listing *out, dfs_error_t *err);

#endif
