/* SPDX-License-Identifier: MPL-2.0 */
/* Derives the failure domains of the workers from their locations and hosts, on the
 * storage thread. Workers on one host fail together. If the cluster has several hosts,
 * and no domain holds exactly the workers of a host, they all take the location of the
 * oldest of them. If another host has that location too, the host becomes a further
 * level of every path. Workers in buckets take no part in this. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "broker/core/cluster/members_private.h"
#include "common/memory.h"

typedef struct host_group {
    const worker_t *oldest;
    size_t n;
    uint32_t common; /* the leading components that all its workers share */
} host_group_t;

uint64_t core_host_hash (const char *host)
{
    uint64_t hash = 1;

    if (strncmp (host, "127.", 4) == 0 || strcasecmp (host, "localhost") == 0 ||
        strcmp (host, "::1") == 0 || strcmp (host, "[::1]") == 0)
        return hash;
    for (const char *c = host; *c && strcmp (c, ".") != 0; c++)
        hash = map_hash (hash + (uint64_t)tolower ((unsigned char)*c));
    return hash;
}

/* Returns a host_group_t for each host, and counts the configured DOMAINS. */
static map_t *group_by_host (const members_t *self, domains_t *domains)
{
    map_t *groups = map_new (0);

    for (size_t i = 0; i < self->n_all; i++) {
        const worker_t *worker = self->all[i];
        host_group_t *group = map_get (groups, worker->host_hash);

        if (worker->member.bucket)
            continue;
        if (!group) {
            group = memory_zalloc (sizeof *group);
            *group = (host_group_t){.oldest = worker, .common = DOMAIN_DEPTH};
            map_put (groups, worker->host_hash, group);
        }
        const uint32_t common =
            domains_common (&worker->configured, &group->oldest->configured);
        if (common < group->common)
            group->common = common;
        if (worker->member.id < group->oldest->member.id)
            group->oldest = worker;
        group->n++;
        domains_count (domains, &worker->configured, 1);
    }
    return groups;
}

static bool lacks_domain (const host_group_t *group, const domains_t *domains)
{
    const uint64_t *nodes = group->oldest->configured.nodes;

    return group->n > 1 &&
           (group->common == 0 ||
            domains_size (domains, nodes[group->common - 1]) > group->n);
}

static bool shares_location (const members_t *self, const worker_t *worker)
{
    for (size_t i = 0; i < self->n_all; i++)
        if (self->all[i]->host_hash != worker->host_hash &&
            !self->all[i]->member.bucket &&
            domains_common (&self->all[i]->configured, &worker->configured) ==
                worker->configured.depth)
            return true;
    return false;
}

/* Gives WORKER the location of MODEL. */
static void place (core_t *core, worker_t *worker, const worker_t *model, bool by_host)
{
    const bool was_eligible = worker->eligible;
    domain_path_t path = model->configured;

    if (by_host && path.depth < DOMAIN_DEPTH) {
        path.nodes[path.depth] = map_hash (
            (path.depth ? path.nodes[path.depth - 1] : 0) + worker->host_hash);
        path.depth++;
    }
    const bool is_new = !worker->location;
    worker->location = model->member.location;
    if (!is_new && path.depth == worker->path.depth &&
        domains_common (&path, &worker->path) == path.depth)
        return;
    core->domains_changed = true;
    core->any_lost |= worker->was_live; /* its replicas may now share a domain */
    if (was_eligible)
        eligible_remove (core, worker);
    worker->path = path;
    worker->site = tolerance_site (worker->location, worker->member.id);
    if (was_eligible)
        eligible_add (core, worker);
}

void members_derive_domains (core_t *core)
{
    members_t *self = core->members;
    domains_t domains = {0};
    map_t *groups = group_by_host (self, &domains);
    const bool several = map_count (groups) > 1;
    const host_group_t *group;
    bool by_host = false;

    self->several_hosts = several;
    for (size_t at = 0; !by_host && (group = map_next (groups, &at));)
        by_host =
            lacks_domain (group, &domains) && shares_location (self, group->oldest);
    for (size_t i = 0; i < self->n_all; i++) {
        worker_t *worker = self->all[i];

        group = map_get (groups, worker->host_hash);
        const bool merged =
            several && !worker->member.bucket && lacks_domain (group, &domains);
        place (core, worker, merged ? group->oldest : worker, by_host);
    }
    domains_clear (&domains);
    map_destroy (&groups, free);
}

bool members_on_several_hosts (const core_t *core)
{
    return core->members->several_hosts;
}

void members_set_location (core_t *core, worker_t *worker)
{
    const domain_path_t path = domains_path (worker->member.location);
    const uint64_t host = core_host_hash (worker->member.host);

    core->members->stale = true;
    if (host == worker->host_hash && path.depth == worker->configured.depth &&
        domains_common (&path, &worker->configured) == path.depth)
        return;
    worker->configured = path;
    worker->host_hash = host;
    members_derive_domains (core);
}
