/* SPDX-License-Identifier: MPL-2.0 */
/* dfs_layout reports the shards of one stripe only, so no stripe ID is needed. */
#include "client/cli/status/layout.h"

#include <stdio.h>
#include <string.h>

#include "msgs/frames/stripe.h"

redundancy_t layout_redundancy (const dfs_layout_t *layout, layout_filter_f *counts)
{
    redundancy_copy_t copies[REDUNDANCY_COPIES];
    size_t n = 0;

    for (size_t i = 0; i < layout->chunk.n_replicas && n < REDUNDANCY_COPIES; i++) {
        if (!counts (&layout->chunk.replicas[i]))
            continue;
        copies[n] = (redundancy_copy_t){.worker = layout->chunk.replicas[i].worker};
        if (layout_is_shard (layout, i))
            copies[n].part = stripe_part (layout->data_shards, layout->stored[i].shard);
        n++;
    }
    return redundancy_of (n > 0 ? copies : NULL, n);
}

uint32_t layout_doubtful (const dfs_layout_t *layout, layout_filter_f *counts,
                          const dfs_status_t *status)
{
    uint32_t n = 0;

    for (size_t i = 0; i < layout->chunk.n_replicas; i++) {
        const dfs_replica_t *row = &layout->chunk.replicas[i];

        for (size_t w = 0; layout->stored[i].bucket && w < status->n_workers; w++)
            n += status->workers[w].id == row->worker && counts (row) &&
                 strcmp (status->workers[w].condition, "read-only") == 0;
    }
    return n;
}

tolerance_stripe_t layout_stripe (const dfs_layout_t *layout, layout_filter_f *counts,
                                  tolerance_site_t sites[STRIPE_SHARDS_MAX])
{
    tolerance_stripe_t stripe = {.k = layout->data_shards, .m = layout->parity_shards};

    for (size_t i = 0; i < layout->chunk.n_replicas; i++) {
        const dfs_replica_t *row = &layout->chunk.replicas[i];
        uint32_t index = layout->stored[i].shard;

        if (!layout_is_shard (layout, i) || !counts (row) ||
            index >= STRIPE_SHARDS_MAX || stripe.shards[index])
            continue;
        sites[index] = tolerance_site (row->location, row->worker);
        stripe.shards[index] = &sites[index];
        stripe.m += index >= layout_width (layout); /* parity of an earlier code */
    }
    return stripe;
}

bool layout_is_coded (const dfs_layout_t *layout, const redundancy_t *redundancy)
{
    return layout->data_shards > 0 &&
           (redundancy->decodable || redundancy->replicas == 0);
}

const char *layout_code_text (const dfs_layout_t *layout, char text[LAYOUT_TEXT])
{
    snprintf (text, LAYOUT_TEXT, "%u+%u", layout->data_shards, layout->parity_shards);
    return text;
}

const char *layout_shard_text (const dfs_layout_t *layout, uint32_t index,
                               char text[LAYOUT_TEXT])
{
    snprintf (text, LAYOUT_TEXT, "%s shard %u of %u+%u",
              index < layout->data_shards ? "data" : "parity", index,
              layout->data_shards, layout->parity_shards);
    return text;
}
