/* SPDX-License-Identifier: MPL-2.0 */
/* From the wire's attributes to the public ones. Plain functions. */
#ifndef CLIENT_LIB_UTIL_ATTR_H
#define CLIENT_LIB_UTIL_ATTR_H

#include "client/lib/dfs.h"
#include "client/lib/internal.h"
#include "msgs/control.pb-c.h"

/* All but the target of a symlink. */
void attr_to_stat (const Dfs__Attr *attr, dfs_stat_t *st);
/* Sets ST's target to a copy (dfs_stat_clear frees it). */
void attr_target (const Dfs__Attr *attr, dfs_stat_t *st);

void attr_take (const Dfs__Attr *from, dfs_attr_t *to);
/* Of FIELDS (enum dfs_attr_fields), all but the size. */
void attr_set (const dfs_attr_t *from, int fields, Dfs__OpSetattr *to);
/* Identifies the extent list that a read handle for ATTR refers to. */
uint64_t attr_layout (const Dfs__Attr *attr);
tree_entry_t attr_to_entry (const Dfs__Attr *attr);

/* Returns MODE, which may have MODE_IMPLICIT, as a request carries it, with the
 * request's flag in *SETUID. */
uint32_t attr_wire_mode (uint32_t mode, protobuf_c_boolean *setuid);

#endif
