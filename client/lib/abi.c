/* SPDX-License-Identifier: MPL-2.0 */
/* Checks at compile time that the public structs keep their sizes, because programs
 * that were built with an earlier release allocate them. A new field needs a new
 * struct, or space from the `reserved` member of a newer one
 * (doc/design/clients.md). */
#include "client/lib/dfs.h"

#ifdef __x86_64__
#define FROZEN(type, size) _Static_assert(sizeof (type) == (size), #type " has changed")

FROZEN (dfs_error_t, 512);
FROZEN (dfs_hop_t, 128);
FROZEN (dfs_options_t, 64);
FROZEN (dfs_stat_t, 208);
FROZEN (dfs_list_options_t, 40);
FROZEN (dfs_progress_t, 40);
FROZEN (dfs_put_item_t, 592);
FROZEN (dfs_put_options_t, 40);
FROZEN (dfs_get_item_t, 576);
FROZEN (dfs_get_options_t, 24);
FROZEN (dfs_broker_info_t, 264);
FROZEN (dfs_worker_info_t, 840);
FROZEN (dfs_unmet_t, 272);
FROZEN (dfs_status_t, 768);
FROZEN (dfs_replica_t, 360);
FROZEN (dfs_chunk_info_t, 136);
FROZEN (dfs_policy_t, 104);
FROZEN (dfs_reclaim_copy_t, 24);
FROZEN (dfs_reclaim_chunk_t, 168);
/* These structs date from release 2. */
FROZEN (dfs_attr_t, 152);
FROZEN (dfs_restore_options_t, 88);
#endif
