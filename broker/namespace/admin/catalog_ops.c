/* SPDX-License-Identifier: MPL-2.0 */
/* Checks that a policy, member or user is consistent with the existing records, and
 * writes it to the catalog. */
#include "broker/namespace/admin/catalog_ops.h"

#include <string.h>

#include "broker/namespace/admin/policy.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/retention/retention.h"
#include "msgs/frames/stripe.h"
#include "msgs/policy_change.h"
#include "msgs/transport/envelope.h"

/* A request that names no storage settings, as from an older client, matches any. */
static bool same_storage (const Dfs__PolicyStorage *stored,
                          const Dfs__PolicyStorage *requested)
{
    static const Dfs__PolicyStorage defaults = DFS__POLICY_STORAGE__INIT;

    if (!stored)
        stored = &defaults;
    return !requested ||
           (!stored->compress == !requested->compress &&
            stored->data_shards == requested->data_shards &&
            stored->parity_shards == requested->parity_shards &&
            stored->accepted_replicas == requested->accepted_replicas &&
            stored->code_after_ns == requested->code_after_ns &&
            !stored->has_bucket_after_ns == !requested->has_bucket_after_ns &&
            stored->bucket_after_ns == requested->bucket_after_ns);
}

static bool same_policy (const Dfs__Policy *a, const Dfs__Policy *b)
{
    return a->replicas == b->replicas && a->min_replicas == b->min_replicas &&
           a->chunk_size == b->chunk_size && a->history_ns == b->history_ns &&
           a->variant_of == b->variant_of && same_storage (a->storage, b->storage);
}

/* Gives the new POLICY the next unused ID. Returns 1 if an equal policy with the same
 * name exists, else 0 or a negative code. */
static int number_policy (op_t *op, Dfs__Policy *policy, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    uint32_t last;
    int rc = policy_highest (op->view, op->scratch, &last, err);
    if (rc < 0)
        return rc;
    for (size_t i = 0; i < catalog->n_policies; i++) {
        const Dfs__Policy *there = catalog->policies[i];
        last = there->id > last ? there->id : last;
        if (!policy->name || !there->name || strcmp (there->name, policy->name) != 0)
            continue;
        return same_policy (there, policy) && !there->removing
                   ? 1
                   : fail_reason (err, DFS_EEXIST, REASON_POLICY_NAME_TAKEN);
    }
    policy->id = last + 1;
    return 0;
}

/* Sets the base policy of FRESH. Only a new policy can become a variant, and a variant
 * never changes its base. */
static int check_variant (const catalog_t *catalog, Dfs__Policy *fresh,
                          dfs_error_t *err)
{
    const Dfs__Policy *old = catalog_policy (catalog, fresh->id);

    if (old)
        message_tell (fresh, variant_of, old->variant_of);
    if (old || !fresh->variant_of)
        return 0;
    message_tell (fresh, variant_of, catalog_base (catalog, fresh->variant_of));
    return catalog_assign (catalog, fresh->variant_of, err);
}

/* The refusal needs a reason, so it must not come from stripe_check_code. */
static int check_code (const Dfs__PolicyStorage *storage, dfs_error_t *err)
{
    if (!storage || (storage->data_shards == 0 && storage->parity_shards == 0) ||
        stripe_check_code (storage->data_shards, storage->parity_shards, NULL) == 0)
        return 0;
    return fail_reason (err, DFS_EINVAL, REASON_CODE_UNSUPPORTED, storage->data_shards,
                        storage->parity_shards);
}

/* Checks the storage settings of FRESH, or completes them if the request has none. */
static int inherit_storage (const catalog_t *catalog, Dfs__Policy *fresh,
                            dfs_error_t *err)
{
    const Dfs__Policy *old = catalog_policy (catalog, fresh->id);
    const Dfs__Policy *model = old ? old : catalog_policy (catalog, 1);

    if (fresh->variant_of && fresh->storage)
        return fail_reason (err, DFS_EINVAL, REASON_VARIANT_STORAGE, fresh->variant_of);
    if (!fresh->variant_of && !fresh->storage && model)
        fresh->storage = model->storage;
    return check_code (fresh->storage, err);
}

/* An accepted loss of fault tolerance belongs to one policy and one code. FRESH may
 * point to STORAGE afterwards. Below FEATURE_TOLERANCE, no policy has the field. */
static void inherit_acceptance (const Dfs__Policy *old, Dfs__Policy *fresh,
                                Dfs__PolicyStorage *storage)
{
    const Dfs__PolicyStorage *before = old ? old->storage : NULL;

    *storage = *fresh->storage;
    fresh->storage = storage;
    bool same = before && before->data_shards == storage->data_shards &&
                before->parity_shards == storage->parity_shards;
    storage->accepted_replicas = same ? before->accepted_replicas : 0;
    storage->has_accepted_replicas = storage->accepted_replicas > 0;
}

int op_policy_set (op_t *op, const Dfs__OpPolicySet *request, dfs_error_t *err)
{
    const Dfs__Policy *asked = request->policy;
    const Dfs__Policy *old =
        asked->id ? catalog_policy (&op->ns->catalog, asked->id) : NULL;
    Dfs__PolicyStorage storage;
    Dfs__Policy fresh = *asked;

    if (old && request->has_changes)
        policy_change_merge (&fresh, &storage, old, request->changes);
    const Dfs__Policy *policy = &fresh;
    fresh.has_removing = 0; /* a change cancels a pending removal */
    fresh.removing = 0;
    int rc = asked->id ? 0 : number_policy (op, &fresh, err);
    if (rc != 0)
        return rc < 0 ? rc : 0;
    rc = catalog_check_policy (policy, err);
    uint32_t highest = 0;
    if (rc == 0)
        rc = policy_highest (op->view, op->scratch, &highest, err);
    if (rc < 0)
        return rc;
    if (policy->id <= highest && !catalog_policy (&op->ns->catalog, policy->id))
        return fail_reason (err, DFS_ENOENT, REASON_POLICY_REMOVED, policy->id);
    if (!catalog_policy (&op->ns->catalog, policy->id) &&
        op->ns->catalog.n_policies >= POLICIES_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_POLICY_LIMIT);
    rc = check_variant (&op->ns->catalog, &fresh, err);
    if (rc == 0)
        rc = retention_inherit (op, &fresh, err);
    if (rc == 0)
        rc = inherit_storage (&op->ns->catalog, &fresh, err);
    if (rc < 0)
        return rc;
    if (fresh.storage && !(asked->storage && asked->storage->has_accepted_replicas))
        inherit_acceptance (old, &fresh, &storage);
    rc = catalog_write (op, T_POLICY, policy->id, &policy->base, err);
    return rc < 0 ? rc : catalog_reload (op, err);
}

int op_member_set (op_t *op, const Dfs__OpMemberSet *request, dfs_error_t *err)
{
    const Dfs__Member *member = request->member;
    int rc = catalog_check_member (member, err);
    if (rc < 0)
        return rc;
    Dfs__Member **all;
    size_t n;
    rc = namespace_members (op->ns, op->scratch, &all, &n, err);
    if (rc < 0)
        return rc;
    bool known = false;
    for (size_t i = 0; i < n; i++) {
        if (all[i]->id == member->id) {
            known = true;
            if (all[i]->role != member->role ||
                strcmp (all[i]->name, member->name) != 0)
                return fail_reason (err, DFS_EEXIST, REASON_NODE_ID_TAKEN, member->id,
                                    all[i]->name);
            if (all[i]->removed && !member->removed)
                return fail_reason (err, DFS_EEXIST, REASON_NODE_REMOVED, member->id);
        } else if (!member->removed && !all[i]->removed &&
                   strcmp (all[i]->name, member->name) == 0)
            return fail_reason (err, DFS_EEXIST, REASON_NODE_NAME_TAKEN, member->name,
                                all[i]->id);
    }
    if (!known && n >= MEMBERS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_NODE_LIMIT);
    Dfs__Member next = *member;
    if (request->has_maintenance_ns) {
        next.has_maintenance_until_ns = request->maintenance_ns > 0;
        next.maintenance_until_ns =
            request->maintenance_ns > 0 ? op->time + request->maintenance_ns : 0;
    }
    return catalog_write (op, T_MEMBER, member->id, &next.base, err);
}

int op_user_set (op_t *op, const Dfs__OpUserSet *request, dfs_error_t *err)
{
    const Dfs__User *user = request->user;
    int rc = catalog_check_user (user, err);
    if (rc < 0)
        return rc;
    const catalog_t *catalog = &op->ns->catalog;
    for (size_t i = 0; i < catalog->n_users; i++)
        if (catalog->users[i]->id != user->id && !catalog->users[i]->removed &&
            strcmp (catalog->users[i]->name, user->name) == 0)
            return fail_reason (err, DFS_EEXIST, REASON_NAME_OF_OTHER_USER, user->name,
                                catalog->users[i]->id);
    if (!catalog_user (catalog, user->id) && catalog->n_users >= USERS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_USER_LIMIT);
    rc = catalog_write (op, T_USER, user->id, &user->base, err);
    return rc < 0 ? rc : catalog_reload (op, err);
}
