/* SPDX-License-Identifier: MPL-2.0 */
/* The library makes a list of its own only where no broker provides one. It also
 * adds the advice, because older clients would take the severity OK for UNKNOWN. */
#include "client/lib/admin/conditions.h"

#include <stdio.h>
#include <string.h>

#include "client/lib/admin/storage.h"
#include "common/clock.h"
#include "msgs/health/condition.h"

_Static_assert((int)DFS_SEVERITY_WARNING == SEVERITY_WARNING &&
                   (int)DFS_SEVERITY_CRITICAL == SEVERITY_CRITICAL &&
                   (int)DFS_SEVERITY_UNKNOWN == SEVERITY_UNKNOWN,
               "the public severities have the numbers of the protocol");

/* A broker before release 4 sends only its health and the states of the nodes. */
static void translate_old_reply (const Dfs__ClusterStatusReply *reply,
                                 condition_list_t *list)
{
    bool has_leader = false;

    for (size_t i = 0; i < reply->n_brokers; i++)
        has_leader |= strcmp (reply->brokers[i]->role, "leader") == 0;
    if (!has_leader)
        condition_add (list, COND_NO_QUORUM, NULL, "the brokers have no leader");
    else if (strcmp (reply->health, "critical") == 0)
        condition_add (list, COND_CHUNKS_UNAVAILABLE, NULL,
                       "some files are unreadable");
    else if (strcmp (reply->health, "ok") != 0)
        condition_add (list, COND_CHUNKS_UNCHECKED, NULL,
                       "the health is %s; the leader runs an earlier release, which "
                       "names the cause only in the notes",
                       reply->health)
            ->severity = SEVERITY_WARNING;
    for (size_t i = 0; i < reply->n_workers; i++)
        if (strcmp (reply->workers[i]->state, "dead") == 0)
            condition_add (list, COND_WORKER_DEAD, reply->workers[i]->name,
                           "worker %s is dead", reply->workers[i]->name);
}

typedef struct block {
    char *base; /* NULL: only count */
    size_t used;
} block_t;

static void *store (block_t *block, const void *data, size_t size)
{
    const size_t at = block->used;

    block->used += (size + 7) / 8 * 8;
    return block->base && size ? memcpy (block->base + at, data, size) : NULL;
}

static char *store_text (block_t *block, const char *text)
{
    return store (block, text, strlen (text) + 1);
}

size_t conditions_read (const Dfs__ClusterStatusReply *reply, void *space,
                        dfs_health_t *health)
{
    /* The size of the reply bounds the arena. */
    condition_list_t list = {.arena = arena_new (SIZE_MAX / 2)};
    Dfs__ClusterStatusReply copy = {.cluster = reply->cluster};
    block_t block = {.base = space};

    for (size_t i = 0; i < reply->n_conditions; i++)
        condition_copy (&list, reply->conditions[i]);
    if (!reply->has_state)
        translate_old_reply (reply, &list);
    if (reply->level_next > reply->level)
        condition_add (
            &list, COND_FORMAT_LEVEL_OLD, NULL,
            "the cluster is at format level %u, but its nodes support level %u",
            reply->level, reply->level_next);
    condition_publish (&list, &copy);

    dfs_condition_t *all = arena_need (list.arena, (list.n + 1) * sizeof *all);
    for (size_t i = 0; i < copy.n_conditions; i++) {
        const Dfs__Condition *c = copy.conditions[i];

        for (size_t k = 0; k < c->n_objects; k++)
            c->objects[k] = store_text (&block, c->objects[k]);
        all[i] = (dfs_condition_t){
            .code = store_text (&block, c->code),
            .text = store_text (&block, c->text),
            .remedy = store_text (&block, c->remedy),
            .objects = store (&block, c->objects, c->n_objects * sizeof (char *)),
            .n_objects = c->n_objects,
            .since_ns = c->since_ns,
            .muted_until_ns = c->muted_until_ns,
            .severity = (enum dfs_severity)c->severity,
            .restricted = c->restricted,
            .blocks_restart = c->effect >= EFFECT_BLOCKS};
    }
    *health = (dfs_health_t){.state = (enum dfs_severity)copy.state,
                             .summary = store_text (&block, copy.summary),
                             .conditions = store (&block, all, list.n * sizeof *all),
                             .n_conditions = copy.n_conditions,
                             .first_note = reply->n_conditions};
    arena_destroy (&list.arena);
    return block.used;
}

void dfs_status_unreachable (dfs_status_t *status, const char *cluster, const char *why,
                             uint64_t since_ns)
{
    condition_list_t list = {.arena = arena_new (SIZE_MAX / 2)};
    Dfs__ClusterStatusReply reply = DFS__CLUSTER_STATUS_REPLY__INIT;

    reply.cluster = status->cluster;
    memset (status, 0, sizeof *status);
    snprintf (status->cluster, sizeof status->cluster, "%s", cluster);
    condition_add (&list, COND_CLUSTER_UNREACHABLE, NULL, "%s", why)->since_ns =
        since_ns ? since_ns : clock_wall ();
    condition_publish (&list, &reply);
    snprintf (status->health, sizeof status->health, "%s", reply.health);
    storage_read (&reply, status);
    arena_destroy (&list.arena);
}

const char *dfs_severity_name (enum dfs_severity severity)
{
    return severity_name (severity);
}
