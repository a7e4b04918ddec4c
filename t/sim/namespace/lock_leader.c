/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the leader's entries under the same conditions as maintenance.c and
 * frontend_policy.c in broker/links. The state machine trusts these entries. */
#include <inttypes.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "msgs/features.h"
#include "msgs/level.h"
#include "msgs/transport/envelope.h"
#include "t/sim/namespace/lock_sim.h"

static uint64_t log_time (const world_t *w)
{
    return w->fx.time > w->time ? w->fx.time : w->time;
}

/* Small steps interrupt the work at many positions. */
static uint32_t step_size (world_t *w)
{
    return chance (w, 40) ? 16 + (uint32_t)below (w, 50) : 4096;
}

static Dfs__Op *job_step (world_t *w)
{
    Dfs__OpJobStep *step = message_new (w->arena, op_job_step);

    step->job = namespace_next_job (w->fx.ns, 0);
    step->max_records = step_size (w);
    if (!step->job)
        return NULL;
    /* A job needs at most a few steps for each record, even with the smallest steps. */
    w->job_steps = step->job == w->stepped ? w->job_steps + 1 : 0;
    w->stepped = step->job;
    if (w->job_steps > 20 + 4 * w->versions &&
        namespace_level (w->fx.ns) >= FEATURE_ERASE_REPORT)
        world_fail (w, "job %" PRIu64 " does not end", step->job);
    return world_op (w, step);
}

static Dfs__Op *prune (world_t *w)
{
    Dfs__OpPrune *body = message_new (w->arena, op_prune);

    body->up_to_time_ns = log_time (w) > w->latest ? log_time (w) : w->latest;
    body->max_records = step_size (w);
    message_set (body, now_ns, log_time (w));
    return world_op (w, body);
}

/* Prunes as on a full disk, or without regard to the retention. */
static Dfs__Op *forced_prune (world_t *w)
{
    Dfs__Op *op = prune (w);

    if (chance (w, 60))
        message_set (op->prune, down_to, 0);
    else {
        op->prune->has_now_ns = false;
        op->prune->up_to_time_ns -= below (w, 3) * HOUR;
    }
    return op;
}

static Dfs__Op *policy_removal (world_t *w)
{
    Dfs__OpPolicyRemove *body = message_new (w->arena, op_policy_remove);
    policy_use_t use = {.policy = draw_policy (w)};

    assert_ok (namespace_commit (w->fx.ns, NULL));
    assert_ok (namespace_policy_use (w->reader, &use, SIZE_MAX, NULL));
    const bool used = use.files || use.directories || use.versions || use.past ||
                      use.uploads || use.chunks;
    body->id = use.policy;
    body->step = used           ? DFS__POLICY_REMOVE_STEP__POLICY_REMOVE_CANCEL
                 : use.removing ? DFS__POLICY_REMOVE_STEP__POLICY_REMOVE_END
                                : DFS__POLICY_REMOVE_STEP__POLICY_REMOVE_BEGIN;
    message_tell (body, begun, use.removing);
    return used && !use.removing ? NULL : world_op (w, body);
}

static Dfs__Op *upgrade (world_t *w)
{
    Dfs__OpLevel *body = message_new (w->arena, op_level);

    body->level = LEVEL_MAX;
    return w->may_upgrade ? world_op (w, body) : NULL;
}

bool leader_operation (world_t *w, const operation_t *row, Dfs__Op **op)
{
    if (row->kind == DFS__OP__OP_JOB_STEP)
        *op = job_step (w);
    else if (row->kind == DFS__OP__OP_PRUNE)
        *op = forced_prune (w);
    else if (row->kind == DFS__OP__OP_POLICY_REMOVE)
        *op = policy_removal (w);
    else if (row->kind == DFS__OP__OP_LEVEL)
        *op = upgrade (w);
    else if (row->kind == DFS__OP__OP_OFFLOADED &&
             namespace_level (w->fx.ns) >= FEATURE_CARRIED_CHUNKS)
        *op = world_op (w, fast_offload (&w->fx, w->arena));
    else
        return false;
    return true;
}

/* --- periodic work --- */

static void remove_snapshot (world_t *w, enum actor actor, const char *name)
{
    Dfs__OpSnapshotRemove *body = message_new (w->arena, op_snapshot_remove);

    body->name = arena_dup (w->arena, name, strlen (name));
    world_apply (w, actor, world_op (w, body));
}

static void take_scheduled_snapshot (world_t *w)
{
    namespace_boundary_t due;

    namespace_boundary (w->fx.ns, log_time (w), &due);
    if (!due.index)
        return;
    Dfs__OpSnapshot *body = message_new (w->arena, op_snapshot);
    body->name = arena_dup (w->arena, due.name, strlen (due.name));
    body->n_policies = 1;
    body->policies = arena_dup (w->arena, &due.policy, sizeof due.policy);
    message_set (body, at, due.index);
    message_set (body, boundary_ns, due.time_ns);
    world_apply (w, LEADER, world_op (w, body));
}

static void expire_objects (world_t *w)
{
    Dfs__OpExpire *body = message_new (w->arena, op_expire);

    body->max_records = step_size (w);
    if (namespace_expiry_due (w->fx.ns, log_time (w)))
        world_apply (w, LEADER, world_op (w, body));
}

bool leader_work (world_t *w)
{
    const uint64_t before = w->index;
    namespace_place_t place = {.len = 0};
    Dfs__Op *step = job_step (w);
    char name[256];

    if (step)
        world_apply (w, LEADER, step);
    expire_objects (w);
    take_scheduled_snapshot (w);
    if (namespace_snapshot_ended (w->fx.ns, log_time (w), name))
        remove_snapshot (w, LEADER, name);
    if (namespace_prune_due (w->fx.ns, log_time (w), UINT64_MAX, &place))
        world_apply (w, LEADER, prune (w));
    return w->index > before;
}

/* --- the end of a run --- */

static void idle (world_t *w, uint64_t time)
{
    for (uint64_t passed = 0; passed < time; passed += HOUR) {
        w->fx.time = log_time (w) + HOUR;
        while (leader_work (w))
            continue;
    }
}

static void expire_sessions (world_t *w)
{
    idle (w, HOUR);
    for (int actor = ADMIN; actor < ACTORS; actor++) {
        Dfs__OpSessionExpire *body = message_new (w->arena, op_session_expire);
        body->n_sessions = 1;
        body->sessions = arena_dup (w->arena, &w->sessions[actor], sizeof (uint64_t));
        world_apply (w, LEADER, world_op (w, body));
    }
}

/* Ends the snapshot schedules, and the sessions with their uploads and open files. */
static void stop_clients (world_t *w)
{
    Dfs__Policy **policies;
    size_t n;

    assert_ok (namespace_policies (w->fx.ns, w->arena, &policies, &n, NULL));
    for (size_t i = 0; i < n; i++) {
        Dfs__OpPolicyPast *body = message_new (w->arena, op_policy_past);
        body->id = policies[i]->id;
        body->keep = message_new (w->arena, policy_keep);
        if (policies[i]->keep)
            world_apply (w, LEADER, world_op (w, body));
    }
    expire_sessions (w);
    expire_sessions (
        w); /* if log time had gone back, the first one only began the wait */
}

/* Rules would keep adding to the history. */
static void remove_rules (world_t *w)
{
    const tree_t *tree = w->tree;

    for (size_t i = 1; w->has_buckets && i < tree->n; i++) {
        Dfs__OpBucket *body = message_new (w->arena, op_bucket);
        uint8_t key[KEY_MAX];
        const void *value;
        size_t len;

        ns_text (&body->path, tree->nodes[i].path);
        body->lifecycle = message_new (w->arena, lifecycle);
        assert_ok (state_begin (w->fx.ns, NULL));
        if (table_fetch (&w->fx.ns->view, T_BUCKET, key,
                         key_id (key, tree->nodes[i].inode), &value, &len, NULL) > 0)
            world_apply (w, LEADER, world_op (w, body));
    }
}

static void remove_files (world_t *w)
{
    const tree_t *tree = w->tree;

    for (size_t i = 1; i < tree->n; i++) {
        Dfs__OpUnlink *body = message_new (w->arena, op_unlink);
        ns_text (&body->path, tree->nodes[i].path);
        message_set (body, recursive, true);
        if (!tree->nodes[i].parent->parent)
            world_apply (w, LEADER, world_op (w, body));
    }
}

void leader_settle (world_t *w)
{
    Dfs__Snapshots request = DFS__SNAPSHOTS__INIT;
    Dfs__SnapshotsReply snapshots;
    namespace_totals_t totals;

    stop_clients (w);
    remove_rules (w);
    remove_files (w);
    idle (w, 2 * DURATION_MAX); /* a shortened lock lasts for up to two periods */
    assert_ok (namespace_snapshots (w->fx.ns, &request, w->arena, &snapshots, NULL));
    for (size_t i = 0; i < snapshots.n_rows; i++)
        remove_snapshot (w, LEADER, snapshots.rows[i]->name);
    idle (w, 2 * DURATION_MAX); /* running time stood still if nothing was due */
    namespace_totals (w->fx.ns, &totals);
    if (totals.jobs || totals.past_records)
        world_fail (w, "%" PRIu64 " jobs and %" PRIu64 " history records remain",
                    totals.jobs, totals.past_records);
    else if (totals.files == 0 && totals.bytes_unique + totals.carried_bytes > 0)
        world_fail (w, "chunks remain without any file");
}
