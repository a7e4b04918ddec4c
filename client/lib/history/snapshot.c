/* SPDX-License-Identifier: MPL-2.0 */
/* Creates, lists and removes snapshots, and reads and sets the retention of policies.
 * Any thread may call these functions, and the callbacks run in that thread. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_past.h"
#include "client/lib/history/policy_list.h"
#include "client/lib/history/time_spec.h"
#include "client/lib/session/client.h"
#include "msgs/transport/envelope.h"

static void use_version (void *arg, const Dfs__OpResult *result)
{
    *(uint64_t *)arg = result->version;
}

static int change (dfs_t *dfs, const Dfs__Op *op, uint64_t *version, dfs_error_t *err)
{
    return client_change_with (dfs, op, use_version, version ? version : &(uint64_t){0},
                               NULL, err);
}

int dfs_snapshot_create (dfs_t *dfs, const char *name,
                         const dfs_snapshot_options_t *options, uint64_t *version,
                         dfs_error_t *err)
{
    static const dfs_snapshot_options_t none = {0};

    if (time_spec_is_keyword (name))
        return fail (err, DFS_EINVAL,
                     "'%s' would be read as a point in time: choose another name for "
                     "the snapshot",
                     name);
    if (!options)
        options = &none;
    uint32_t policy = options->policy;
    return change (dfs,
                   OP (snapshot, .name = message_text (name), NONZERO (at, options->at),
                       .policies = &policy, .n_policies = policy != 0,
                       NONZERO (for_ns, options->for_ns),
                       NONZERO (lock_ns, options->lock_ns)),
                   version, err);
}

int dfs_snapshot_remove (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    return change (dfs, OP (snapshot_remove, .name = message_text (name)), NULL, err);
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
    Dfs__Snapshots request = DFS__SNAPSHOTS__INIT;
    char name[256] = "";
    int rc = 0;

    for (bool more = true; more;) {
        SCOPED Dfs__SnapshotsReply *page = NULL;

        rc = client_ask (dfs, &request, &page, err);
        for (size_t i = 0; rc == 0 && i < page->n_rows; i++) {
            rc = report_snapshot (page->rows[i], each, arg);
            message_set (&request, from, page->rows[i]->index);
            memccpy (name, page->rows[i]->name, 0, sizeof name - 1);
            request.from_name = name;
        }
        more = rc == 0 && page->more && page->n_rows > 0;
    }
    return rc;
}

/* --- retention settings --- */

const Dfs__Policy *policy_list_find (const Dfs__AdminReply *all, uint32_t id)
{
    for (size_t i = 0; i < all->n_policies; i++)
        if (all->policies[i]->id == id)
            return all->policies[i];
    return NULL;
}

const Dfs__Policy *policy_list_base (const Dfs__AdminReply *all, uint32_t id)
{
    const Dfs__Policy *found = policy_list_find (all, id);

    return found && found->variant_of ? policy_list_find (all, found->variant_of)
                                      : found;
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
    SCOPED Dfs__AdminReply *reply = NULL;
    int rc = client_ask (dfs, ADMIN (POLICIES), &reply, err);
    const Dfs__Policy *found = reply ? policy_list_base (reply, policy) : NULL;

    if (rc == 0 && !found)
        rc = fail (err, DFS_ENOENT, "policy %u does not exist", policy);
    if (rc == 0) {
        *past = (dfs_policy_past_t){.history_ns = found->history_ns,
                                    .lock_ns = found->lock_ns,
                                    .history_max_ns = found->history_max_ns,
                                    .variant_of =
                                        policy_list_find (reply, policy)->variant_of};
        describe_former_locks (found, reply->running_ns, past);
        if (found->keep) {
            past->hourly = found->keep->hourly;
            past->daily = found->keep->daily;
            past->weekly = found->keep->weekly;
            past->monthly = found->keep->monthly;
            past->yearly = found->keep->yearly;
        }
    }
    return rc;
}

int dfs_policy_past_set (dfs_t *dfs, uint32_t policy, const dfs_policy_past_t *past,
                         dfs_error_t *err)
{
    const uint32_t yearly =
        past->yearly < UINT32_MAX ? (uint32_t)past->yearly : UINT32_MAX;
    Dfs__PolicyKeep *keep =
        MESSAGE (PolicyKeep, policy_keep, WITH (hourly, past->hourly),
                 WITH (daily, past->daily), WITH (weekly, past->weekly),
                 WITH (monthly, past->monthly), NONZERO (yearly, yearly));
    const Dfs__Op *op = OP (policy_past, .id = policy, .keep = past->keep ? keep : NULL,
                            UNLESS (UINT64_MAX, history_ns, past->history_ns),
                            UNLESS (UINT64_MAX, lock_ns, past->lock_ns),
                            UNLESS (UINT64_MAX, history_max_ns, past->history_max_ns));

    return change (dfs, op, NULL, err);
}
