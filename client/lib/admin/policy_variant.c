/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_policy_variant, which finds or creates a policy that differs from
 * another only in its replica count. Any thread may call it. */
#include <stdio.h>
#include <string.h>

#include "client/lib/history/policy_list.h"
#include "client/lib/session/client.h"
#include "common/error.h"

/* The empty policy marks a search, which ordinary users may send too. */
static int search (dfs_t *dfs, Dfs__AdminReply **all, dfs_error_t *err)
{
    return client_ask (dfs, ADMIN (POLICIES, .policy = MESSAGE (Policy, policy)), all,
                       err);
}

static bool is_taken (const Dfs__AdminReply *all, const char *name)
{
    for (size_t i = 0; i < all->n_policies; i++)
        if (all->policies[i]->name && strcmp (all->policies[i]->name, name) == 0)
            return true;
    return false;
}

static int create (dfs_t *dfs, const Dfs__AdminReply *all, const Dfs__Policy *base,
                   uint32_t replicas, dfs_error_t *err)
{
    char name[64];
    const char *prefix = base->id == 1 || !base->name ? "" : base->name;
    int len = snprintf (name, sizeof name, "%.32s%scopies-%u", prefix,
                        *prefix ? "-" : "", replicas);

    for (unsigned n = 2; is_taken (all, name); n++)
        snprintf (name + len, sizeof name - (size_t)len, ".%u", n);
    const uint32_t minimum = base->min_replicas > 2 ? base->min_replicas : 2;
    Dfs__Policy *policy =
        MESSAGE (Policy, policy, .name = name, .replicas = replicas,
                 .min_replicas = replicas < minimum ? replicas : minimum,
                 .chunk_size = base->chunk_size, .history_ns = base->history_ns,
                 WITH (variant_of, base->id));
    return client_ask (dfs, ADMIN (POLICY_SET, .policy = policy), NULL, err);
}

/* Returns 1 and sets *VARIANT if the variant exists. Otherwise, if MAY_CREATE is true,
 * creates the variant and returns 0. Returns a negative code on failure. */
static int find (dfs_t *dfs, uint32_t policy, uint32_t replicas, bool may_create,
                 uint32_t *variant, dfs_error_t *err)
{
    SCOPED Dfs__AdminReply *all = NULL;
    int rc = search (dfs, &all, err);
    const Dfs__Policy *base = all ? policy_list_base (all, policy) : NULL;

    for (size_t i = 0; base && rc == 0 && i < all->n_policies; i++) {
        const Dfs__Policy *other = all->policies[i];
        *variant = other->id;
        rc = other->variant_of == base->id && other->replicas == replicas &&
             !other->removing;
    }
    if (rc == 0 && !base)
        rc = fail (err, DFS_ENOENT, "policy %u does not exist", policy);
    else if (rc == 0)
        rc = may_create ? create (dfs, all, base, replicas, err)
                        : fail (err, DFS_EVERSION,
                                "a policy variant with a different number of replicas "
                                "needs format level 3");
    return rc;
}

int dfs_policy_variant (dfs_t *dfs, uint32_t policy, uint32_t replicas,
                        uint32_t *variant, dfs_error_t *err)
{
    int rc = find (dfs, policy, replicas, true, variant, err);

    if (rc == 0)
        rc = find (dfs, policy, replicas, false, variant, err);
    return rc < 0 ? rc : 0;
}

int client_policy_schedule (dfs_t *dfs, uint32_t id, uint32_t counts[5],
                            dfs_error_t *err)
{
    static const Dfs__PolicyKeep none = DFS__POLICY_KEEP__INIT;
    SCOPED Dfs__AdminReply *reply = NULL;
    const int rc = search (dfs, &reply, err);
    const Dfs__Policy *policy = reply ? policy_list_base (reply, id) : NULL;
    const Dfs__PolicyKeep *keep = policy && policy->keep ? policy->keep : &none;
    const uint32_t all[] = {keep->hourly, keep->daily, keep->weekly, keep->monthly,
                            keep->yearly};
    memcpy (counts, all, sizeof all);
    return rc;
}

static dfs_policy_storage_t storage_of (const Dfs__Policy *policy)
{
    static const Dfs__PolicyStorage defaults = DFS__POLICY_STORAGE__INIT;
    const Dfs__PolicyStorage *wire = policy->storage ? policy->storage : &defaults;

    return (dfs_policy_storage_t){.compress = wire->compress,
                                  .data_shards = wire->data_shards,
                                  .parity_shards = wire->parity_shards,
                                  .code_after_ns = wire->code_after_ns,
                                  .bucket = wire->has_bucket_after_ns,
                                  .bucket_after_ns = wire->bucket_after_ns};
}

static int read_storage (dfs_t *dfs, uint32_t id, dfs_policy_storage_t *storage,
                         uint32_t *accepted, dfs_error_t *err)
{
    SCOPED Dfs__AdminReply *reply = NULL;
    int rc = client_ask (dfs, ADMIN (POLICIES), &reply, err);
    const Dfs__Policy *policy = reply ? policy_list_base (reply, id) : NULL;

    *accepted = policy && policy->storage ? policy->storage->accepted_replicas : 0;
    if (policy)
        *storage = storage_of (policy);
    else if (rc == 0)
        rc = fail (err, DFS_ENOENT, "policy %u does not exist", id);
    return rc;
}

int dfs_policy_storage (dfs_t *dfs, uint32_t id, dfs_policy_storage_t *storage,
                        dfs_error_t *err)
{
    uint32_t accepted;

    return read_storage (dfs, id, storage, &accepted, err);
}

int dfs_policy_accepted (dfs_t *dfs, uint32_t id, uint32_t *replicas, dfs_error_t *err)
{
    dfs_policy_storage_t storage;

    return read_storage (dfs, id, &storage, replicas, err);
}
