/* SPDX-License-Identifier: MPL-2.0 */
/* Creates, lists and removes snapshots, and reads and sets the retention of policies.
 * Any thread may call these functions, and the callbacks run in that thread. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_past.h"
#include "client/lib/history/policy_list.h"
#include "client/lib/history/time_spec.h"
#include "client/lib/session/client.h"

static void use_version (void *arg, const Dfs__OpResult *result)
{
    *(uint64_t *)arg = result->version;
}

static int change (dfs_t *dfs, const Dfs__Op *op, uint64_t *version, dfs_error_t *err)
{
    uint64_t ignored;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = call_change (&call, op, use_version, version ? version : &ignored, err);
    call_end (&call);
    return rc;
}

int dfs_snapshot_create (dfs_t *dfs, const char *name,
                         const dfs_snapshot_options_t *options, uint64_t *version,
                         dfs_error_t *err)
{
    static const dfs_snapshot_options_t none = {0};
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSnapshot body = DFS__OP_SNAPSHOT__INIT;
    uint32_t policy;

    if (time_spec_is_keyword (name))
        return fail (err, DFS_EINVAL,
                     "'%s' would be read as a point in time: choose another name for "
                     "the snapshot",
                     name);
    if (!options)
        options = &none;
    policy = options->policy;
    op.op_case = DFS__OP__OP_SNAPSHOT;
    op.snapshot = &body;
    body.name = (char *)(uintptr_t)name;
    body.has_at = options->at != 0;
    body.at = options->at;
    body.n_policies = policy != 0;
    body.policies = &policy;
    body.has_for_ns = options->for_ns != 0;
    body.for_ns = options->for_ns;
    body.has_lock_ns = options->lock_ns != 0;
    body.lock_ns = options->lock_ns;
    return change (dfs, &op, version, err);
}

int dfs_snapshot_remove (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSnapshotRemove body = DFS__OP_SNAPSHOT_REMOVE__INIT;

    op.op_case = DFS__OP__OP_SNAPSHOT_REMOVE;
    op.snapshot_remove = &body;
    body.name = (char *)(uintptr_t)name;
    return change (dfs, &op, NULL, err);
}

static int report_snapshot (const Dfs__SnapshotRow *row,
                            int (*each) (const dfs_snapshot_t *snapshot, void *arg),
                            void *arg)
{
    const dfs_snapshot_t snapshot = {
        .name = row->name,
        .version = row->index,
        .time_ns = row->time_ns,
        .policies = row->policies,
        .n_policies = row->n_policies,
        .left_ns = row->has_left_ns ? row->left_ns : UINT64_MAX,
        .locked_ns = row->locked_ns,
        .user = row->user ? row->user : "",
    };

    return each (&snapshot, arg);
}

int dfs_snapshots (dfs_t *dfs, int (*each) (const dfs_snapshot_t *snapshot, void *arg),
                   void *arg, dfs_error_t *err)
{
    Dfs__Snapshots body = DFS__SNAPSHOTS__INIT;
    char name[256] = "";
    bool more = true;
    int rc = 0;

    while (rc == 0 && more) {
        Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;
        env.body_case = DFS__ENVELOPE__BODY_SNAPSHOTS;
        env.snapshots = &body;
        rc = client_query (dfs, &env, &reply, err);
        if (rc == 0 && reply->body_case != DFS__ENVELOPE__BODY_SNAPSHOTS_REPLY)
            rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
        const Dfs__SnapshotsReply *page = rc == 0 ? reply->snapshots_reply : NULL;
        for (size_t i = 0; page && rc == 0 && i < page->n_rows; i++) {
            rc = report_snapshot (page->rows[i], each, arg);
            body.has_from = true;
            body.from = page->rows[i]->index;
            memccpy (name, page->rows[i]->name, 0, sizeof name - 1);
            body.from_name = name;
        }
        more = page && page->more && page->n_rows > 0;
        if (reply)
            dfs__envelope__free_unpacked (reply, NULL);
    }
    return rc;
}

/* --- retention settings --- */

int policy_list_query (dfs_t *dfs, Dfs__Envelope **reply, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Admin body = DFS__ADMIN__INIT;

    body.action = DFS__ADMIN_ACTION__ADMIN_POLICIES;
    env.body_case = DFS__ENVELOPE__BODY_ADMIN;
    env.admin = &body;
    int rc = client_query (dfs, &env, reply, err);
    return rc == 0 && (*reply)->body_case != DFS__ENVELOPE__BODY_ADMIN_REPLY
               ? fail (err, DFS_EPROTO, "unexpected reply type from broker")
               : rc;
}

const Dfs__Policy *policy_list_find (const Dfs__AdminReply *all, uint32_t id)
{
    for (size_t i = 0; i < all->n_policies; i++)
        if (all->policies[i]->id == id)
            return all->policies[i];
    return NULL;
}

/* Describes the former locks of POLICY that are still in force at the time RUNNING. */
static void describe_former_locks (const Dfs__Policy *policy, uint64_t running,
                                   dfs_policy_past_t *past)
{
    for (size_t i = 0; i < policy->n_former_locks; i++) {
        const Dfs__FormerLock *former = policy->former_locks[i];
        if (former->until <= running)
            continue;
        if (!past->former_lock_ns)
            past->former_lock_ns = former->lock_ns;
        past->lock_delay_ns = former->until - running;
    }
}

int dfs_policy_past (dfs_t *dfs, uint32_t policy, dfs_policy_past_t *past,
                     dfs_error_t *err)
{
    Dfs__Envelope *reply = NULL;
    int rc = policy_list_query (dfs, &reply, err);
    const Dfs__Policy *found =
        rc == 0 ? policy_list_find (reply->admin_reply, policy) : NULL;
    const uint32_t base = found ? found->variant_of : 0;
    if (base)
        found = policy_list_find (reply->admin_reply, base);
    if (rc == 0 && !found)
        rc = fail (err, DFS_ENOENT, "policy %u does not exist", policy);
    if (rc == 0) {
        *past = (dfs_policy_past_t){.history_ns = found->history_ns,
                                    .lock_ns = found->lock_ns,
                                    .history_max_ns = found->history_max_ns,
                                    .variant_of = base};
        describe_former_locks (found, reply->admin_reply->running_ns, past);
        if (found->keep) {
            past->hourly = found->keep->hourly;
            past->daily = found->keep->daily;
            past->weekly = found->keep->weekly;
            past->monthly = found->keep->monthly;
            past->yearly = found->keep->yearly;
        }
    }
    if (reply)
        dfs__envelope__free_unpacked (reply, NULL);
    return rc;
}

int dfs_policy_past_set (dfs_t *dfs, uint32_t policy, const dfs_policy_past_t *past,
                         dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpPolicyPast body = DFS__OP_POLICY_PAST__INIT;
    Dfs__PolicyKeep keep = DFS__POLICY_KEEP__INIT;

    op.op_case = DFS__OP__OP_POLICY_PAST;
    op.policy_past = &body;
    body.id = policy;
    body.has_history_ns = past->history_ns != UINT64_MAX;
    body.history_ns = past->history_ns;
    body.has_lock_ns = past->lock_ns != UINT64_MAX;
    body.lock_ns = past->lock_ns;
    body.has_history_max_ns = past->history_max_ns != UINT64_MAX;
    body.history_max_ns = past->history_max_ns;
    if (past->keep) {
        keep.has_hourly = keep.has_daily = keep.has_weekly = keep.has_monthly = true;
        keep.hourly = past->hourly;
        keep.daily = past->daily;
        keep.weekly = past->weekly;
        keep.monthly = past->monthly;
        keep.has_yearly = past->yearly > 0;
        keep.yearly = past->yearly < UINT32_MAX ? (uint32_t)past->yearly : UINT32_MAX;
        body.keep = &keep;
    }
    return change (dfs, &op, NULL, err);
}
