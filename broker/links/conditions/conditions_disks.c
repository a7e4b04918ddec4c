/* SPDX-License-Identifier: MPL-2.0 */
/* Completes the workers' own reports about their disks and buckets, which are already
 * in the list. A worker of an earlier release reports only its overall state. */
#include <string.h>

#include "broker/links/conditions/conditions.h"
#include "broker/links/conditions/node_reports.h"
#include "broker/links/membership/registry.h"
#include "msgs/features.h"

enum { REPLICAS_PER_OBJECT = 2 };

static void add_overall_state (const core_worker_status_t *w, condition_list_t *list)
{
    const char *name = w->member.name;
    const enum condition_code code = w->condition == CONDITION_FULL ? COND_DISK_FULL
                                     : w->condition == CONDITION_READ_ONLY
                                         ? COND_DISK_READ_ONLY
                                         : COND_DISK_FAILING;

    if (w->beat.trouble[0])
        condition_add (list, code, name, "%s: %s", name, w->beat.trouble);
    else if (w->condition != CONDITION_OK)
        condition_add (list, code, name, "the disk of worker %s is %s", name,
                       worker_condition_name (w->condition));
}

/* Returns true if every policy with a bucket also keeps a replica on a disk, and all
 * chunks meet their policies. */
static bool disks_have_all_chunks (const links_t *links, const core_status_t *core)
{
    const mail_directory_t *directory = links->registry->directory;
    bool found = false;

    for (size_t i = 0; i < directory->n_policies; i++) {
        const Dfs__Policy *policy = directory->policies[i];
        const Dfs__Policy *base =
            policy->variant_of
                ? registry_policy_by_id (links->registry, policy->variant_of)
                : policy;

        if (!base || !base->storage || !base->storage->has_bucket_after_ns)
            continue;
        if (policy->replicas <= REPLICAS_PER_OBJECT || base->storage->data_shards)
            return false;
        found = true;
    }
    return found && core->under_replicated == 0 && core->moves == 0;
}

/* A worker does not know whether its objects are the only replicas. */
static void downgrade_buckets (condition_list_t *list)
{
    condition_list_t added = {.arena = list->arena};

    for (size_t i = 0; i < list->n; i++) {
        const Dfs__Condition *c = list->items[i];

        if (c->n_objects > 0 &&
            strcmp (c->code, condition_kinds[COND_BUCKET_UNREADABLE].code) == 0)
            list->items[i] = condition_add (&added, COND_BUCKET_FAILING, c->objects[0],
                                            "%s", c->text);
    }
}

static void check_release (condition_list_t *list, const char *node, uint32_t level)
{
    if (level > 0 && level < FEATURE_NODE_REPORTS)
        condition_add (
            list, COND_NODE_UNCHECKED, node,
            "%s runs an earlier release, which does not check its files and peers",
            node);
}

void conditions_disks (links_t *links, const mail_totals_t *mail,
                       Dfs__ClusterStatusReply *out, condition_list_t *list)
{
    if (list->n > 0 && disks_have_all_chunks (links, &mail->core))
        downgrade_buckets (list);
    for (size_t i = 0; i < mail->n_workers; i++) {
        const core_worker_status_t *w = &mail->workers[i];
        const uint32_t level = out->workers[i]->level;

        if (w->state == WORKER_DEAD || w->state == WORKER_REMOVED)
            continue;
        check_release (list, w->member.name, level);
        if ((level > 0 && level < FEATURE_NODE_REPORTS) ||
            node_reports_age (links, w->member.name) == UINT64_MAX)
            add_overall_state (w, list);
    }
    for (size_t i = 0; i < out->n_brokers; i++)
        if (strcmp (out->brokers[i]->role, "down") != 0)
            check_release (list, out->brokers[i]->name, out->brokers[i]->level);
}
