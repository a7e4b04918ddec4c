/* SPDX-License-Identifier: MPL-2.0 */
/* Converts the nodes, the counters and the stored data of a status reply. Any thread
 * may call the functions. Unknown counters, tiers and forms are skipped. */
#include "client/lib/admin/storage.h"

#include <stdio.h>
#include <string.h>

#include "client/lib/admin/conditions.h"
#include "common/memory.h"
#include "msgs/counters.h"
#include "msgs/transport/envelope.h"
#include "msgs/usage.h"

_Static_assert((int)DFS_FORM_PLAIN == FORM_PLAIN &&
                   (int)DFS_FORM_COMPRESSED == FORM_COMPRESSED &&
                   (int)DFS_FORM_SHARD == FORM_SHARD && FORMS <= DFS_FORMS_MAX,
               "the public forms have the numbers of the protocol");

static const enum dfs_tier tiers[DISK_CLASSES] = {[DISK_SSD] = DFS_TIER_SSD,
                                                  [DISK_HDD] = DFS_TIER_HDD,
                                                  [DISK_BUCKET] = DFS_TIER_BUCKET};

#define DISKS_MAX 16 /* of one worker */

typedef struct worker_details {
    uint32_t id;
    dfs_worker_storage_t storage;
    dfs_disk_t disks[DISKS_MAX];
    size_t n_disks;
    uint64_t counters[N_COUNTERS];
} worker_details_t;

typedef struct broker_details {
    char name[64];
    uint64_t counters[N_COUNTERS];
} broker_details_t;

typedef struct details {
    dfs_storage_t cluster;
    bool has_census;
    dfs_health_t health;
    uint64_t counters[N_COUNTERS];
    broker_details_t *brokers;
    size_t n_brokers;
    worker_details_t workers[];
} details_t;

static void read_usage (Dfs__FormUsage *const *rows, size_t n,
                        dfs_form_usage_t usage[DFS_TIERS_MAX][DFS_FORMS_MAX])
{
    for (size_t i = 0; i < n; i++) {
        const Dfs__FormUsage *row = rows[i];

        if (row->form < FORMS && row->disk_class != DISK_AUTO &&
            row->disk_class < DISK_CLASSES)
            usage[tiers[row->disk_class]][row->form] =
                (dfs_form_usage_t){.copies = row->copies,
                                   .true_bytes = row->true_bytes,
                                   .stored_bytes = row->stored_bytes};
    }
}

static void read_counters (const ProtobufCMessage *from, enum counter_scope scope,
                           uint64_t counters[N_COUNTERS])
{
    for (size_t i = 0; i < N_COUNTERS; i++)
        if (counter_table[i].scope == scope)
            counters[i] = counters_get (from, counter_table[i].field);
}

/* Expands a row of counter_table.h to the assignment of its released member. */
#define COPY_MEMBER(field, source, member, ...) member (field);
#define FROM(field)                             from->field
#define MEMBER(field)                           to->field = from->field
#define OPTIONAL                                MEMBER
#define STORAGE(member)                         storage->member = FROM
#define BY_NAME(field)
#define OTHER(field)

static void read_cluster (Dfs__ClusterStatusReply *from, dfs_status_t *to,
                          details_t *details)
{
    dfs_storage_t *storage = &details->cluster;

    details->has_census = from->has_workers_uncounted;
    if (!from->has_workers_uncounted) /* an older broker counts no worker */
        message_set (from, workers_uncounted, (uint32_t)from->n_workers);
    read_counters (&from->base, OF_CLUSTER, details->counters);
    CORE_COUNTERS (COPY_MEMBER)
    CLUSTER_COUNTERS (COPY_MEMBER)
    storage->backup_age_ns = counters_get (&from->base, "backup_age_ns");
    storage->repair_space = counters_get (&from->base, "repair_space");
    read_usage (from->usage, from->n_usage, storage->usage);
}

/* LAST is the highest log index of all brokers. */
static void read_broker (Dfs__BrokerStatus *from, uint64_t last, dfs_broker_info_t *to,
                         broker_details_t *details)
{
    COPY_TEXT (details->name, from->name);
    COPY_TEXT (to->name, from->name);
    COPY_TEXT (to->endpoint, from->endpoint);
    COPY_TEXT (to->role, from->role);
    if (!from->has_voter)
        message_set (from, voter, true);
    from->has_term = from->term > 0;
    from->has_heard_ago_ns = from->heard_ago_ns > 0;
    read_counters (&from->base, OF_BROKER, details->counters);
    BROKER_COUNTERS (COPY_MEMBER)
    details->counters[counters_find ("broker.lag")] = to->lag = last - from->log_index;
}

static void read_worker (Dfs__WorkerStatus *from, dfs_worker_info_t *to,
                         worker_details_t *details)
{
    COPY_TEXT (to->name, from->name);
    COPY_TEXT (to->endpoint, from->endpoint);
    COPY_TEXT (to->state, from->state);
    COPY_TEXT (to->condition, from->condition);
    COPY_TEXT (to->location, from->location);
    COPY_TEXT (to->trouble, from->trouble);
    if (!from->has_copies)
        message_set (from, copies, from->chunks);
    read_counters (&from->base, OF_WORKER, details->counters);
    WORKER_COUNTERS (COPY_MEMBER)
    HEARTBEAT_COUNTERS (COPY_MEMBER)
    details->id = to->id = from->id;
    details->storage.bucket = from->bucket;
    read_usage (from->usage, from->n_usage, details->storage.usage);
    for (size_t k = 0; k < from->n_disks && k < DISKS_MAX; k++)
        details->disks[details->n_disks++] = (dfs_disk_t){
            from->disks[k]->disk_class == DISK_SSD ? DFS_TIER_SSD : DFS_TIER_HDD,
            from->disks[k]->capacity, from->disks[k]->used};
}

void storage_read (Dfs__ClusterStatusReply *reply, dfs_status_t *status)
{
    const size_t n = status->n_workers = reply->n_workers;
    size_t size = n * (sizeof (dfs_worker_info_t) + sizeof (worker_details_t)) +
                  sizeof (details_t) + reply->n_brokers * sizeof (broker_details_t);
    uint64_t last = 0;

    status->workers =
        memory_zalloc (size + conditions_read (reply, NULL, &(dfs_health_t){0}));
    details_t *details = (void *)(status->workers + n);
    read_cluster (reply, status, details);
    conditions_read (reply, (char *)status->workers + size, &details->health);
    for (size_t i = 0; i < n; i++)
        read_worker (reply->workers[i], &status->workers[i], &details->workers[i]);
    details->brokers = (void *)(details->workers + n);
    details->n_brokers = status->n_brokers = reply->n_brokers;
    for (size_t i = 0; i < reply->n_brokers; i++)
        if (reply->brokers[i]->log_index > last)
            last = reply->brokers[i]->log_index;
    for (size_t i = 0; i < reply->n_brokers; i++)
        read_broker (reply->brokers[i], last, &status->brokers[i],
                     &details->brokers[i]);
}

/* A status that was cleared has no details. */
static const details_t *details_of (const dfs_status_t *status)
{
    static const details_t none = {
        .health = {.state = DFS_SEVERITY_UNKNOWN, .summary = ""}};

    return status->workers ? (const void *)(status->workers + status->n_workers)
                           : &none;
}

const dfs_health_t *dfs_status_health (const dfs_status_t *status)
{
    return &details_of (status)->health;
}

bool storage_has_census (const dfs_status_t *status)
{
    return details_of (status)->has_census;
}

const dfs_storage_t *dfs_status_storage (const dfs_status_t *status)
{
    return &details_of (status)->cluster;
}

static const worker_details_t *find_worker (const dfs_status_t *status,
                                            const dfs_worker_info_t *worker)
{
    static const worker_details_t none;
    const worker_details_t *all = details_of (status)->workers;

    /* The search is needed only if the caller has sorted or copied the workers. */
    size_t at = ((uintptr_t)worker - (uintptr_t)status->workers) / sizeof *worker;
    if (at < status->n_workers && all[at].id == worker->id)
        return &all[at];
    for (size_t i = 0; i < status->n_workers; i++)
        if (all[i].id == worker->id)
            return &all[i];
    return &none;
}

const dfs_worker_storage_t *dfs_worker_storage (const dfs_status_t *status,
                                                const dfs_worker_info_t *worker)
{
    return &find_worker (status, worker)->storage;
}

const dfs_disk_t *dfs_worker_disk (const dfs_status_t *status,
                                   const dfs_worker_info_t *worker, size_t index)
{
    const worker_details_t *details = find_worker (status, worker);

    return index < details->n_disks ? &details->disks[index] : NULL;
}

static uint64_t counter_value (const dfs_status_t *status, size_t row, size_t node)
{
    const details_t *details = details_of (status);
    const enum counter_scope scope = counter_table[row].scope;

    if (scope == OF_CLUSTER && node == 0 && status->workers)
        return details->counters[row];
    if (scope == OF_WORKER && node < status->n_workers)
        return find_worker (status, &status->workers[node])->counters[row];
    if (scope == OF_BROKER && node < status->n_brokers)
        for (size_t i = node; i < node + details->n_brokers; i++) {
            const broker_details_t *broker = &details->brokers[i % details->n_brokers];

            if (strcmp (broker->name, status->brokers[node].name) == 0)
                return broker->counters[row];
        }
    return COUNTER_UNSET;
}

bool dfs_counter (const dfs_status_t *status, const char *name, size_t node,
                  uint64_t *value)
{
    const size_t row = counters_find (name);
    uint64_t found =
        row < N_COUNTERS ? counter_value (status, row, node) : COUNTER_UNSET;

    *value = found == COUNTER_UNSET ? 0 : found;
    return found != COUNTER_UNSET;
}

int dfs_storage (dfs_t *dfs, dfs_storage_t *storage, dfs_error_t *err)
{
    dfs_status_t status = {0};
    int rc = dfs_status (dfs, &status, err);

    if (rc == 0)
        *storage = *dfs_status_storage (&status);
    dfs_status_clear (&status);
    return rc;
}
