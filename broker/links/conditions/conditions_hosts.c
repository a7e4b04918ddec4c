/* SPDX-License-Identifier: MPL-2.0 */
/* Checks that the cluster could lose any one host. */

#include "broker/links/conditions/conditions.h"
#include "broker/links/membership/registry.h"

/* The sums of the running workers that have disks. */
typedef struct host_space {
    const core_member_t *first;
    uint64_t stored, free;
    uint32_t workers; /* that are not draining */
} host_space_t;

static bool has_disks (const core_worker_status_t *w)
{
    return !w->member.bucket && w->state != WORKER_DEAD;
}

static void add_worker (host_space_t *sum, const core_worker_status_t *w)
{
    const event_heartbeat_t *beat = &w->beat;

    if (!sum->first)
        sum->first = &w->member;
    /* Repair does not copy quarantined replicas, which the usage rows omit. */
    for (uint32_t tier = 0; tier < DISK_CLASSES; tier++)
        for (uint32_t form = 0; form < FORMS; form++)
            sum->stored += beat->usage.forms[tier][form].stored_bytes;
    sum->stored += beat->has_usage ? 0 : beat->used;
    if (w->member.draining)
        return;
    sum->workers++;
    sum->free += beat->capacity > beat->used ? beat->capacity - beat->used : 0;
}

/* On a single host, each worker stands for a host. If too few workers would remain,
 * repair could not use any space, so that loss is not considered. */
static void check_space (const mail_totals_t *mail, bool single_host,
                         condition_list_t *list)
{
    map_t *hosts = map_new (0);
    host_space_t all = {0}, *host, *largest = NULL;
    char needed[32], left[32];

    for (size_t i = 0; i < mail->n_workers; i++) {
        const core_worker_status_t *w = &mail->workers[i];
        const uint64_t key = single_host ? w->member.id : w->host;

        if (!has_disks (w))
            continue;
        if (!(host = map_get (hosts, key)))
            map_put (hosts, key, host = arena_need (list->arena, sizeof *host));
        add_worker (host, w);
        add_worker (&all, w);
    }
    for (size_t at = 0; (host = map_next (hosts, &at));)
        if (all.workers - host->workers >= mail->core.replicas &&
            (!largest || host->stored + host->free > largest->stored + largest->free))
            largest = host;
    /* The largest host changes with the load, so it is not an object. */
    if (largest && largest->stored > all.free - largest->free)
        condition_add (list, COND_NO_SPACE_FOR_REPAIR, NULL,
                       "if %s failed, repair would need %s, but the other workers have "
                       "only %s free",
                       single_host ? largest->first->name : largest->first->host,
                       units_format_size (needed, sizeof needed, largest->stored),
                       units_format_size (left, sizeof left, all.free - largest->free));
    map_destroy (&hosts, NULL);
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
    check_space (mail, only != NULL, list);
    /* A cluster on a single machine is a trial. */
    for (size_t i = 0; only && i < cluster->n_brokers; i++)
        if (core_host_hash (cluster->brokers[i].host) != only->host)
            condition_add (list, COND_WORKERS_ON_ONE_HOST, only->member.host,
                           "all replicas go to %s, so no file would survive its loss",
                           only->member.host);
}
