/* SPDX-License-Identifier: MPL-2.0 */
/* From records to what clients are told. */
#ifndef BROKER_NAMESPACE_QUERY_ATTRIBUTES_H
#define BROKER_NAMESPACE_QUERY_ATTRIBUTES_H

#include "broker/namespace/db/state.h"

/* All from ARENA. BASIC: no more than an Attr must have, ctime_ns and what it is. */
int attributes_new (const view_t *view, arena_t *arena, uint64_t id,
                    const Dfs__RecInode *rec, bool basic, Dfs__Attr **out,
                    dfs_error_t *err);
/* namespace_stat of INODE, through any view: now or at view->at. */
int attributes_stat (view_t *view, arena_t *scratch, uint64_t inode, unsigned how,
                     arena_t *arena, Dfs__Attr **attr, dfs_error_t *err);

#endif
