/* SPDX-License-Identifier: MPL-2.0 */
/* Evaluates and describes the replicas and shards of one chunk, for the explain and
 * verify commands. The module has no state, and any thread may call it. */
#ifndef CLIENT_CLI_STATUS_LAYOUT_H
#define CLIENT_CLI_STATUS_LAYOUT_H

#include "client/lib/dfs_admin.h"
#include "msgs/frames/redundancy.h"
#include "msgs/frames/tolerance.h"

#define LAYOUT_TEXT 64

/* Selects the rows of a layout that count. */
typedef bool (layout_filter_f) (const dfs_replica_t *row);

static inline bool layout_is_shard (const dfs_layout_t *layout, size_t row)
{
    return layout->stored[row].form == DFS_FORM_SHARD;
}

/* Returns the number of shards in a complete stripe, or 0 if the chunk has no shard. */
static inline uint32_t layout_width (const dfs_layout_t *layout)
{
    return layout->data_shards + layout->parity_shards;
}

redundancy_t layout_redundancy (const dfs_layout_t *layout, layout_filter_f *counts);
/* Returns how many of the rows that count are in a bucket that is read-only according
 * to STATUS, and that may therefore be unreadable. */
uint32_t layout_doubtful (const dfs_layout_t *layout, layout_filter_f *counts,
                          const dfs_status_t *status);
/* Returns whether the chunk relies on its stripe. A conversion that is under way can
 * leave a chunk with replicas and too few shards. */
bool layout_is_coded (const dfs_layout_t *layout, const redundancy_t *redundancy);
/* These functions write "4+2" and "parity shard 5 of 4+2", and return TEXT. */
const char *layout_code_text (const dfs_layout_t *layout, char text[LAYOUT_TEXT]);
const char *layout_shard_text (const dfs_layout_t *layout, uint32_t index,
                               char text[LAYOUT_TEXT]);
/* Returns the code of LAYOUT and the shards that count, which point into SITES. */
tolerance_stripe_t layout_stripe (const dfs_layout_t *layout, layout_filter_f *counts,
                                  tolerance_site_t sites[STRIPE_SHARDS_MAX]);

#endif
