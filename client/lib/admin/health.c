/* SPDX-License-Identifier: MPL-2.0 */
/* dfs_status: the cluster's health as the broker sees it; dfs_scrub. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/admin/storage.h"
#include "client/lib/session/client.h"
#include "msgs/counters.h"

#define COPY(to, from) snprintf (to, sizeof to, "%s", (from) ? (from) : "")

/* Figures that the message and the struct of dfs.h have by the same name. */
#define WORKER(field) COUNTER_FIELD (dfs_worker_info_t, field)
static const counter_field_t worker_places[] = {
    WORKER (id),           WORKER (chunks),        WORKER (bytes_used),
    WORKER (bytes_free),   WORKER (memory),        WORKER (bytes_in),
    WORKER (bytes_out),    WORKER (cache_hits),    WORKER (cache_misses),
    WORKER (heard_ago_ns), WORKER (cpu_permille),  WORKER (disk_permille),
    WORKER (streams),      WORKER (drained),       WORKER (scrub_passes),
    WORKER (scrubbed),     WORKER (scrub_damaged), WORKER (bytes_live),
    WORKER (flaps),        WORKER (damped_ns),
};
#define STATUS(field) COUNTER_FIELD (dfs_status_t, field)
static const counter_field_t status_places[] = {
    STATUS (files),
    STATUS (directories),
    STATUS (chunks),
    STATUS (bytes_logical),
    STATUS (bytes_unique),
    STATUS (bytes_stored),
    STATUS (chunks_under_replicated),
    STATUS (chunks_lost),
    STATUS (chunks_surplus),
    STATUS (chunks_moving),
    STATUS (repair_queued),
    STATUS (repair_active),
    STATUS (repair_waiting),
    STATUS (repair_no_worker),
    STATUS (repair_no_room),
    STATUS (repair_bytes_per_second),
    STATUS (repair_eta_seconds),
    STATUS (repair_held_ns),
    STATUS (reads),
    STATUS (reads_hedged),
    STATUS (reads_stolen),
    STATUS (reclaim_held),
    STATUS (reclaim_waits),
    STATUS (chunks_free),
    STATUS (chunks_condemned),
    STATUS (chunks_reclaimed),
    STATUS (bytes_reclaimed),
    STATUS (copies_dropping),
    STATUS (copies_trimmed),
    STATUS (rebalancing),
    STATUS (rebalance_moved),
    STATUS (fill_mean),
    STATUS (fill_farthest),
    STATUS (rebalance_end),
    STATUS (rebalance_ended_ago_ns),
    STATUS (rebalance_looks),
    STATUS (uptime_ns),
    STATUS (sessions),
    STATUS (inline_bytes),
    STATUS (files_lost),
    STATUS (files_lost_known),
};

static void take_brokers (dfs_status_t *status, const Dfs__ClusterStatusReply *reply)
{
    uint64_t last = 0;

    for (size_t i = 0; i < reply->n_brokers; i++)
        if (reply->brokers[i]->log_index > last)
            last = reply->brokers[i]->log_index;
    status->brokers = calloc (reply->n_brokers + 1, sizeof *status->brokers);
    assert (status->brokers);
    status->n_brokers = reply->n_brokers;
    for (size_t i = 0; i < reply->n_brokers; i++) {
        const Dfs__BrokerStatus *from = reply->brokers[i];
        dfs_broker_info_t *to = &status->brokers[i];
        COPY (to->name, from->name);
        COPY (to->endpoint, from->endpoint);
        COPY (to->role, from->role);
        to->log_index = from->log_index;
        to->applied = from->applied;
        to->memory = from->memory;
        to->lag = last - from->log_index;
        to->heard_ago_ns = from->heard_ago_ns;
        to->term = from->term;
        to->voter = !from->has_voter || from->voter;
    }
}

static void take_workers (dfs_status_t *status, const Dfs__ClusterStatusReply *reply)
{
    status->workers = storage_new_workers (reply);
    status->n_workers = reply->n_workers;
    for (size_t i = 0; i < reply->n_workers; i++) {
        const Dfs__WorkerStatus *from = reply->workers[i];
        dfs_worker_info_t *to = &status->workers[i];
        counters_to_struct (&from->base, to, worker_places,
                            sizeof worker_places / sizeof worker_places[0]);
        COPY (to->name, from->name);
        COPY (to->endpoint, from->endpoint);
        COPY (to->state, from->state);
        COPY (to->condition, from->condition);
        COPY (to->location, from->location);
        to->copies = from->has_copies ? from->copies : from->chunks;
        COPY (to->trouble, from->trouble);
    }
}

static void take_unmet (dfs_status_t *status, const Dfs__ClusterStatusReply *reply)
{
    status->unmet = calloc (reply->n_placement_unmet + 1, sizeof *status->unmet);
    assert (status->unmet);
    for (size_t i = 0; i < reply->n_placement_unmet; i++) {
        const Dfs__UnmetRule *from = reply->placement_unmet[i];
        dfs_unmet_t *to = &status->unmet[status->n_unmet++];
        to->level = from->level;
        to->chunks = from->chunks;
        COPY (to->example, from->example);
    }
}

static int take_status (void *arg, const Dfs__Envelope *env, dfs_error_t *err)
{
    dfs_status_t *status = arg;
    const Dfs__ClusterStatusReply *reply = env->cluster_status_reply;

    if (env->body_case != DFS__ENVELOPE__BODY_CLUSTER_STATUS_REPLY)
        return fail (err, DFS_EPROTO, "unexpected reply type from broker");
    COPY (status->cluster, reply->cluster);
    COPY (status->health, reply->health);
    COPY (status->security, reply->security);
    snprintf (status->epoch, sizeof status->epoch, "%" PRIu32 ".%" PRIu64,
              reply->epoch->incarnation, reply->epoch->term);
    take_brokers (status, reply);
    take_workers (status, reply);
    status->notes = calloc (reply->n_notes + 1, sizeof *status->notes);
    assert (status->notes);
    for (size_t i = 0; i < reply->n_notes; i++) {
        status->notes[i] = strdup (reply->notes[i]);
        assert (status->notes[i]);
        status->n_notes++;
    }
    status->lost_files = calloc (reply->n_lost_paths + 1, sizeof *status->lost_files);
    assert (status->lost_files);
    for (size_t i = 0; i < reply->n_lost_paths; i++) {
        const ProtobufCBinaryData *path = &reply->lost_paths[i];
        status->lost_files[i] = strndup ((const char *)path->data, path->len);
        assert (status->lost_files[i]);
        status->n_lost_files++;
    }
    take_unmet (status, reply);
    counters_to_struct (&reply->base, status, status_places,
                        sizeof status_places / sizeof status_places[0]);
    status->repair_eta_known = reply->has_repair_eta_seconds;
    if (reply->reclaim_why)
        COPY (status->reclaim_why, reply->reclaim_why);
    if (reply->fill_farthest_worker)
        COPY (status->fill_farthest_worker, reply->fill_farthest_worker);
    if (reply->policy) {
        status->replicas = reply->policy->replicas;
        status->min_replicas = reply->policy->min_replicas;
        status->chunk_size = reply->policy->chunk_size;
    }
    return 0;
}

int dfs_status (dfs_t *dfs, dfs_status_t *status, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__ClusterStatus body = DFS__CLUSTER_STATUS__INIT;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    memset (status, 0, sizeof *status);
    body.has_detail = true;
    body.detail = true;
    env.body_case = DFS__ENVELOPE__BODY_CLUSTER_STATUS;
    env.cluster_status = &body;
    rc = call_ask (&call, &env, 0, take_status, status, err);
    call_end (&call);
    return rc;
}

void dfs_status_clear (dfs_status_t *status)
{
    if (!status)
        return;
    for (size_t i = 0; i < status->n_notes; i++)
        free (status->notes[i]);
    free (status->notes);
    for (size_t i = 0; i < status->n_lost_files; i++)
        free (status->lost_files[i]);
    free (status->lost_files);
    free (status->unmet);
    free (status->brokers);
    free (status->workers);
    memset (status, 0, sizeof *status);
}

/* --- scrub --- */

static int take_scrub (void *arg, const Dfs__Envelope *env, dfs_error_t *err)
{
    if (env->body_case != DFS__ENVELOPE__BODY_SCRUB_REPLY)
        return fail (err, DFS_EPROTO, "unexpected reply type from broker");
    *(unsigned *)arg = (unsigned)env->scrub_reply->n_workers;
    return 0;
}

int dfs_scrub (dfs_t *dfs, const char *worker, unsigned *workers, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Scrub body = DFS__SCRUB__INIT;
    unsigned told = 0;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    body.worker = (char *)(uintptr_t)worker;
    env.body_case = DFS__ENVELOPE__BODY_SCRUB;
    env.scrub = &body;
    rc = call_ask (&call, &env, 0, take_scrub, &told, err);
    call_end (&call);
    if (workers)
        *workers = told;
    return rc;
}
