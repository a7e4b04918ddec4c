/* SPDX-License-Identifier: MPL-2.0 */
/* Checks that the cluster could lose any one host or other failure domain. */

#include <string.h>

#include "broker/links/conditions/conditions.h"
#include "broker/links/membership/registry.h"

/* The kinds of failure domains. The levels of the locations have the numbers from 0. */
enum { BY_WORKER = -2, BY_HOST = -1 };

/* The sums of the running workers that have disks. */
typedef struct domain_space {
    const char *name;
    size_t name_len;
    uint64_t stored, free; /* FREE ends at the fill limit */
    uint32_t workers;      /* that are not draining */
} domain_space_t;

static bool has_disks (const core_worker_status_t *w)
{
    return !w->member.bucket && w->state != WORKER_DEAD;
}

static void add_worker (domain_space_t *sum, const core_worker_status_t *w)
{
    sum->stored += w->stored;
    if (w->member.draining)
        return;
    sum->workers++;
    sum->free += w->repair_space;
}

/* Names the domain of W of that KIND in OUT, and returns a number that identifies it.
 */
static uint64_t find_domain (const core_worker_status_t *w, int kind,
                             domain_space_t *out)
{
    const char *location = w->member.location;

    if (kind < 0) {
        out->name = kind == BY_HOST ? w->member.host : w->member.name;
        out->name_len = strlen (out->name);
        return kind == BY_HOST ? w->host : w->member.id;
    }
    out->name = location;
    out->name_len = strcspn (location, "/");
    for (int level = 0; level < kind && location[out->name_len]; level++)
        out->name_len += 1 + strcspn (location + out->name_len + 1, "/");
    return map_hash_bytes (location, out->name_len);
}

/* Reports the largest domain of that KIND if repair could not replace it, and returns
 * whether it did. If too few workers would remain, repair could not use any space, so
 * that loss is not considered. */
static bool check_space (const mail_totals_t *mail, int kind, condition_list_t *list)
{
    map_t *domains = map_new (0);
    domain_space_t all = {0}, *domain, *largest = NULL;
    char needed[32], left[32];

    for (size_t i = 0; i < mail->n_workers; i++) {
        const core_worker_status_t *w = &mail->workers[i];
        domain_space_t named = {0};
        const uint64_t key = find_domain (w, kind, &named);

        if (!has_disks (w))
            continue;
        if (!(domain = map_get (domains, key))) {
            map_put (domains, key, domain = arena_need (list->arena, sizeof *domain));
            *domain = named;
        }
        add_worker (domain, w);
        add_worker (&all, w);
    }
    for (size_t at = 0; (domain = map_next (domains, &at));)
        if (all.workers - domain->workers >= mail->core.replicas &&
            (!largest ||
             domain->stored + domain->free > largest->stored + largest->free))
            largest = domain;
    map_destroy (&domains, NULL);
    if (!largest || largest->stored <= all.free - largest->free)
        return false;
    /* The largest domain changes with the load, so it is not an object. */
    condition_add (list, COND_NO_SPACE_FOR_REPAIR, NULL,
                   "if %.*s failed, repair would need %s, but the other workers have "
                   "only %s free below %u %% of their capacity",
                   (int)largest->name_len, largest->name,
                   units_format_size (needed, sizeof needed, largest->stored),
                   units_format_size (left, sizeof left, all.free - largest->free),
                   mail->core.max_fill_percent);
    return true;
}

/* Returns a worker on the host that has all disks, or NULL if there is no such host. */
static const core_worker_status_t *only_host (const mail_totals_t *mail)
{
    const core_worker_status_t *first = NULL;

    for (size_t i = 0; i < mail->n_workers; i++) {
        const core_worker_status_t *w = &mail->workers[i];

        if (w->member.bucket || w->member.draining)
            continue;
        if (first && first->host != w->host)
            return NULL;
        first = w;
    }
    return first;
}

void conditions_hosts (links_t *links, const mail_totals_t *mail,
                       Dfs__ClusterStatusReply *out, condition_list_t *list)
{
    const cluster_t *cluster = links->config.cluster;
    const core_worker_status_t *only = only_host (mail);

    (void)out;
    if (links->registry->n_workers == 0 && mail->totals.chunks > 0)
        condition_add (list, COND_CHUNKS_UNAVAILABLE, NULL,
                       "some files are unreadable: all workers have been removed");
    if (mail->core.replicas < 2)
        return;
    /* On a single host, each worker stands for a host. */
    bool reported = check_space (mail, only ? BY_WORKER : BY_HOST, list);
    for (int level = 0; level < CORE_DOMAIN_LEVELS && !reported; level++)
        reported = check_space (mail, level, list);
    /* A cluster on a single machine is a trial. */
    for (size_t i = 0; only && i < cluster->n_brokers; i++)
        if (core_host_hash (cluster->brokers[i].host) != only->host)
            condition_add (list, COND_WORKERS_ON_ONE_HOST, only->member.host,
                           "all replicas go to %s, so no file would survive its loss",
                           only->member.host);
}
