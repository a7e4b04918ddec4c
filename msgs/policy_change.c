/* SPDX-License-Identifier: MPL-2.0 */
/* A request without storage settings stays without them, which keeps the stored ones.
 */
#include "msgs/policy_change.h"

#define KEEP(field)                                                                    \
    (storage->has_##field = old->has_##field, storage->field = old->field)

static void merge_storage (Dfs__PolicyStorage *storage, const Dfs__PolicyStorage *old,
                           uint32_t changes)
{
    if (!(changes & POLICY_CHANGE_COMPRESS))
        KEEP (compress);
    if (!(changes & POLICY_CHANGE_CODE)) {
        /* An acceptance applies only to the code that the administrator saw. */
        if (storage->accepted_replicas > 0 &&
            (storage->data_shards != old->data_shards ||
             storage->parity_shards != old->parity_shards))
            KEEP (accepted_replicas);
        KEEP (data_shards);
        KEEP (parity_shards);
    }
    if (!(changes & POLICY_CHANGE_CODE_AFTER))
        KEEP (code_after_ns);
    if (!(changes & POLICY_CHANGE_BUCKET))
        KEEP (bucket_after_ns);
}

void policy_change_merge (Dfs__Policy *policy, Dfs__PolicyStorage *storage,
                          const Dfs__Policy *old, uint32_t changes)
{
    if (old->name)
        policy->name = old->name;
    policy->history_ns = old->history_ns;
    if (!(changes & POLICY_CHANGE_REPLICAS))
        policy->replicas = old->replicas;
    if (!(changes & POLICY_CHANGE_MIN_REPLICAS))
        policy->min_replicas =
            old->min_replicas < policy->replicas ? old->min_replicas : policy->replicas;
    if (!(changes & POLICY_CHANGE_CHUNK_SIZE))
        policy->chunk_size = old->chunk_size;
    if (policy->storage && old->storage) {
        *storage = *policy->storage;
        policy->storage = storage;
        merge_storage (storage, old->storage, changes);
    }
}
