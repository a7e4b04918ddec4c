/* SPDX-License-Identifier: MPL-2.0 */
/* What an operator does: workers that leave, policies. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/policy_change.h"

#define ERRAND_POLL (200 * MS)
#define ERRAND_EACH 5 /* polls */
#define NAME_LEN_MAX 63 /* of a node */

static int ask_about_worker (dfs_t *dfs, Dfs__Admin *request, const char *worker,
                             dfs_error_t *err)
{
    if (!worker || strlen (worker) > NAME_LEN_MAX)
        return fail (err, DFS_EINVAL, "the worker name is missing or too long");
    request->worker = message_text (worker);
    return client_ask (dfs, request, NULL, err);
}

int dfs_worker_maintenance (dfs_t *dfs, const char *worker, uint64_t duration_ns,
                            dfs_error_t *err)
{
    return ask_about_worker (dfs, ADMIN (MAINTENANCE, WITH (duration_ns, duration_ns)),
                             worker, err);
}

int dfs_worker_drain (dfs_t *dfs, const char *worker, bool drain, dfs_error_t *err)
{
    return ask_about_worker (dfs, drain ? ADMIN (DRAIN) : ADMIN (UNDRAIN), worker, err);
}

int dfs_worker_remove (dfs_t *dfs, const char *worker, dfs_error_t *err)
{
    return ask_about_worker (dfs, ADMIN (REMOVE), worker, err);
}

int dfs_worker_abandon (dfs_t *dfs, const char *worker, dfs_error_t *err)
{
    return ask_about_worker (dfs, ADMIN (REMOVE, WITH (force, true)), worker, err);
}

int dfs_repair_resume (dfs_t *dfs, dfs_error_t *err)
{
    return client_ask (dfs, ADMIN (REPAIR_RESUME), NULL, err);
}

int dfs_policies (dfs_t *dfs, dfs_policy_t **policies, size_t *n, dfs_error_t *err)
{
    SCOPED Dfs__AdminReply *reply = NULL;
    const int rc = client_ask (dfs, ADMIN (POLICIES), &reply, err);

    *n = reply ? reply->n_policies : 0;
    *policies = reply ? memory_calloc (*n + 1, sizeof **policies) : NULL;
    for (size_t i = 0; i < *n; i++) {
        const Dfs__Policy *from = reply->policies[i];
        dfs_policy_t *to = &(*policies)[i];

        to->id = from->id;
        snprintf (to->name, sizeof to->name, "%s",
                  from->name      ? from->name
                  : from->id == 1 ? "default"
                                  : "");
        to->replicas = from->replicas;
        to->min_replicas = from->min_replicas;
        to->chunk_size = from->chunk_size;
        to->history_ns = from->history_ns;
        to->removing = from->removing > 0;
    }
    return rc;
}

int dfs_policy_set (dfs_t *dfs, const dfs_policy_t *policy, dfs_error_t *err)
{
    return dfs_policy_set_storage (dfs, policy, NULL, err);
}

#define SAME_BIT(name) ((int)DFS_POLICY_##name == (int)POLICY_CHANGE_##name)
_Static_assert(SAME_BIT (REPLICAS) && SAME_BIT (MIN_REPLICAS) &&
                   SAME_BIT (CHUNK_SIZE) && SAME_BIT (COMPRESS) && SAME_BIT (CODE) &&
                   SAME_BIT (CODE_AFTER) && SAME_BIT (BUCKET),
               "the public flags are sent as they are");
#define TOLERANCE_FLAGS                                                                \
    (DFS_POLICY_ACCEPT_LOWER_TOLERANCE | DFS_POLICY_REFUSE_LOWER_TOLERANCE)

/* Sets the settings in *CHANGES, or all of them if CHANGES is NULL. */
static int send_policy (dfs_t *dfs, const dfs_policy_t *policy,
                        const dfs_policy_storage_t *storage, const unsigned *changes,
                        dfs_error_t *err)
{
    Dfs__PolicyStorage wire = DFS__POLICY_STORAGE__INIT;
    Dfs__Policy p = DFS__POLICY__INIT;
    Dfs__Admin *request = ADMIN (POLICY_SET, .policy = &p);
    char name[sizeof policy->name];

    memccpy (name, policy->name, 0, sizeof name - 1);
    name[sizeof name - 1] = 0;
    p.id = policy->id;
    p.name = name;
    p.replicas = policy->replicas;
    p.min_replicas = policy->min_replicas;
    p.chunk_size = policy->chunk_size;
    p.history_ns = policy->history_ns;
    if (storage) {
        wire.has_compress = true;
        wire.compress = storage->compress;
        wire.has_data_shards = wire.has_parity_shards = wire.has_code_after_ns = true;
        wire.data_shards = storage->data_shards;
        wire.parity_shards = storage->parity_shards;
        wire.code_after_ns = storage->code_after_ns;
        wire.has_bucket_after_ns = storage->bucket;
        wire.bucket_after_ns = storage->bucket ? storage->bucket_after_ns : 0;
        p.storage = &wire;
    }
    if (changes) {
        request->has_policy_changes = true;
        request->policy_changes = *changes & ~(unsigned)TOLERANCE_FLAGS;
        wire.has_accepted_replicas = (*changes & TOLERANCE_FLAGS) != 0;
        if (*changes & DFS_POLICY_ACCEPT_LOWER_TOLERANCE)
            wire.accepted_replicas = policy->replicas;
    }
    return client_ask (dfs, request, NULL, err);
}

int dfs_policy_set_storage (dfs_t *dfs, const dfs_policy_t *policy,
                            const dfs_policy_storage_t *storage, dfs_error_t *err)
{
    return send_policy (dfs, policy, storage, NULL, err);
}

int dfs_policy_update (dfs_t *dfs, const dfs_policy_t *policy,
                       const dfs_policy_storage_t *storage, unsigned changes,
                       dfs_error_t *err)
{
    if (changes >= 2 * DFS_POLICY_REFUSE_LOWER_TOLERANCE ||
        (changes & TOLERANCE_FLAGS) == TOLERANCE_FLAGS ||
        (changes >= DFS_POLICY_COMPRESS && !storage))
        return fail (err, DFS_EINVAL,
                     "the changes are unknown, contradict each other, or lack the "
                     "storage settings");
    return send_policy (dfs, policy, storage, &changes, err);
}

int dfs_policy_remove (dfs_t *dfs, uint32_t policy, dfs_error_t *err)
{
    return client_ask (
        dfs, ADMIN (POLICY_REMOVE, .policy = MESSAGE (Policy, policy, .id = policy)),
        NULL, err);
}

static int assign (dfs_t *dfs, uint64_t base, const char *path, uint32_t policy,
                   dfs_error_t *err)
{
    return client_change (dfs,
                          OP (setattr, .path = BYTES (path), NONZERO (path_base, base),
                              WITH (policy, policy)),
                          err);
}

int dfs_policy_assign (dfs_t *dfs, const char *path, uint32_t policy, dfs_error_t *err)
{
    return assign (dfs, 0, path, policy, err);
}

int client_policy_assign (dfs_t *dfs, const char *path, uint64_t inode, uint32_t policy,
                          dfs_error_t *err)
{
    int rc = assign (dfs, inode, "", policy, err);

    return rc == DFS_EVERSION ? assign (dfs, 0, path, policy, err) : rc;
}

/* --- brokers --- */

/* Asks again and again until it has ended. */
static int errand (dfs_t *dfs, Dfs__AdminAction action, const char *broker,
                   int (*each) (void *arg), void *arg, dfs_error_t *err)
{
    Dfs__Admin *request =
        MESSAGE (Admin, admin, .action = action, .broker = message_text (broker));

    if (!broker || strlen (broker) > NAME_LEN_MAX)
        return fail (err, DFS_EINVAL, "the broker name is missing or too long");
    for (unsigned polls = 1;; polls++) {
        SCOPED Dfs__AdminReply *reply = NULL;
        int rc = client_ask (dfs, request, &reply, err);

        if (rc < 0 || !reply->going)
            return rc;
        if (each && polls % ERRAND_EACH == 0 && (rc = each (arg)) != 0)
            return rc;
        nanosleep (&(struct timespec){.tv_nsec = ERRAND_POLL}, NULL);
    }
}

int dfs_broker_transfer (dfs_t *dfs, const char *broker, dfs_error_t *err)
{
    return errand (dfs, DFS__ADMIN_ACTION__ADMIN_BROKERS_TRANSFER, broker, NULL, NULL,
                   err);
}

int dfs_broker_remove (dfs_t *dfs, const char *broker, dfs_error_t *err)
{
    return errand (dfs, DFS__ADMIN_ACTION__ADMIN_BROKERS_REMOVE, broker, NULL, NULL,
                   err);
}

int dfs_broker_replace (dfs_t *dfs, const char *broker, int (*each) (void *arg),
                        void *arg, dfs_error_t *err)
{
    return errand (dfs, DFS__ADMIN_ACTION__ADMIN_BROKERS_REPLACE, broker, each, arg,
                   err);
}
