/* SPDX-License-Identifier: MPL-2.0 */
/* Derives promises from the trees, policies and snapshots that are visible after each
 * entry, and checks them. It shares no logic with the broker's lock module. Of the
 * operations it knows only the two that may end a promise early: erasure and pruning.
 * Any other operation that loses history therefore fails the simulation.
 *
 * A version that leaves a path is promised there, at its last log index, for the
 * retention of its policy. A snapshot promises the versions of its policies. While a
 * promise is locked, nothing ends it. Below FEATURE_LOCK_DELAY promises are only
 * collected, and the upgrade drops those that are already broken. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/history/snapshot_table.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"
#include "t/sim/namespace/lock_sim.h"

enum { POLICY_IDS = 256 };

/* A shortened lock still applies to the versions that are replaced before UNTIL. */
typedef struct notice {
    uint64_t lock, until;
} notice_t;

typedef struct policy {
    uint64_t history, history_max, lock;
    uint32_t replicas;
    notice_t **notices;
    size_t n_notices;
} policy_t;

typedef struct snapshot {
    snapshot_row_t row;
    uint64_t locked_until;
    uint64_t seen; /* the last log index at which it existed */
} snapshot_t;

typedef struct promise {
    node_t *node;
    uint64_t at;
    const snapshot_t *snapshot; /* NULL: the policy of the node has made the promise */
    uint64_t locked_until;
    bool current;    /* the version still exists under another name, or none */
    bool redundant;  /* it is locked, and had two replicas */
    bool encrypted;  /* it has a key that was not shredded */
    bool spared;     /* it was locked during an erasure */
    bool incomplete; /* other names of its directories may be gone */
} promise_t;

struct promises {
    promise_t **list;
    size_t n_list;
    policy_t policies[POLICY_IDS];
    snapshot_t **snapshots;
    size_t n_snapshots;
    uint64_t observed; /* the log index of w->tree */
    /* Earlier states may have lost versions without notice. */
    uint64_t erased, upgraded;
    uint64_t pruned; /* the last prune before the upgrade that ignored the locks */
    bool binding;    /* the format level keeps the promises */
};

promises_t *promises_new (void)
{
    promises_t *self = calloc (1, sizeof *self);

    assert_non_null (self);
    return self;
}

void promises_destroy (promises_t **self_p)
{
    free (*self_p);
    *self_p = NULL;
}

static bool by_ordinary_user (const world_t *w)
{
    return w->steps[w->index].actor > ADMIN;
}

/* Returns the first entry after which the version of P was no longer at its path. */
static const step_t *replacement (const world_t *w, const promise_t *p)
{
    return &w->steps[p->at + 1];
}

/* --- policies --- */

/* Returns how long POLICY locks a version that is replaced at the running time AT. */
static uint64_t lock_period (const policy_t *policy, uint64_t at)
{
    uint64_t period = policy->lock;

    for (size_t i = 0; i < policy->n_notices; i++)
        if (at < policy->notices[i]->until && policy->notices[i]->lock > period)
            period = policy->notices[i]->lock;
    return period;
}

static void change_lock (world_t *w, uint32_t id, uint64_t lock)
{
    promises_t *self = w->promises;
    policy_t *policy = &self->policies[id];
    const notice_t notice = {policy->lock, w->running + policy->lock};

    if (self->binding && lock < policy->lock)
        message_add (w->arena, policy, notices,
                     arena_dup (w->arena, &notice, sizeof notice));
    policy->lock = lock;
    for (size_t i = 0; i < self->n_list; i++) {
        promise_t *p = self->list[i];
        if (p->snapshot || p->node->base != id)
            continue;
        const uint64_t deadline = replacement (w, p)->running + lock;
        if (deadline > p->locked_until || !self->binding)
            p->locked_until = deadline;
    }
}

static void observe_policies (world_t *w)
{
    Dfs__Policy **list;
    size_t n;

    assert_ok (namespace_policies (w->fx.ns, w->fx.arena, &list, &n, NULL));
    for (size_t i = 0; i < n; i++) {
        const Dfs__Policy *now = list[i];
        assert_true (now->id < POLICY_IDS);
        policy_t *policy = &w->promises->policies[now->id];
        if (by_ordinary_user (w) &&
            (now->history_ns < policy->history || now->lock_ns < policy->lock ||
             now->history_max_ns < policy->history_max))
            world_fail (w, "an ordinary user has weakened policy %u", now->id);
        policy->history = now->history_ns;
        policy->history_max = now->history_max_ns;
        policy->replicas = now->replicas;
        if (now->lock_ns != policy->lock)
            change_lock (w, now->id, now->lock_ns);
    }
}

/* --- checking one promise --- */

static bool includes (const snapshot_t *snapshot, uint32_t policy)
{
    const Dfs__RecSnapshot *rec = snapshot->row.rec;

    for (size_t i = 0; i < rec->n_policies; i++)
        if (rec->policies[i] == policy)
            return true;
    return rec->n_policies == 0;
}

/* Each ancestor must list the next name. An ancestor under another policy may refuse
 * the listing instead, because its other names may have expired. */
static const char *find_listing_fault (world_t *w, const promise_t *p)
{
    for (node_t *node = p->node; node->parent; node = node->parent) {
        const uint32_t base = node->parent->base;
        const bool complete =
            !p->incomplete &&
            (p->snapshot ? includes (p->snapshot, base) : base == p->node->base);
        if (node->listed_in != w->index || node->listed_at != p->at)
            node->listed = read_listing (w, node, p->at);
        node->listed_in = w->index;
        node->listed_at = p->at;
        if (node->listed == DFS_EPRUNED && complete)
            return "an ancestor refuses its listing";
        if (node->listed < 0 && node->listed != DFS_EPRUNED)
            return "the listing of an ancestor fails or lacks it";
    }
    return NULL;
}

static void check (world_t *w, const promise_t *p)
{
    const char *fault = read_version (w, p->node, p->at, p->redundant);

    if (!fault && p->encrypted && !read_has_key (w, p->node))
        fault = "its key was shredded";
    if (!fault)
        fault = find_listing_fault (w, p);
    w->tally->checks++;
    w->tally->locked += p->locked_until > w->running;
    w->tally->redundant += p->redundant;
    w->tally->snapshots += p->snapshot != NULL;
    if (fault)
        world_fail (w,
                    "broken promise of %s%s: %s (inode %" PRIu64 ", policy %u) at log "
                    "index %" PRIu64 ", locked until %llu s: %s",
                    p->snapshot ? "snapshot " : "its policy",
                    p->snapshot ? p->snapshot->row.name : "", p->node->path,
                    p->node->inode, p->node->policy, p->at, p->locked_until / SECOND,
                    fault);
}

/* Reduces P to the part that holds now. Returns false if the version is gone. */
static bool accept_losses (world_t *w, promise_t *p)
{
    p->encrypted = read_has_key (w, p->node);
    /* After an erasure or an old prune, the listing may depend on another snapshot of
     * the same index. */
    p->incomplete |= (p->at < w->promises->erased && !(p->snapshot && p->spared)) ||
                     (p->at < w->promises->pruned && !p->snapshot) ||
                     find_listing_fault (w, p) != NULL;
    return !read_version (w, p->node, p->at, false);
}

/* --- new promises --- */

static void add_promise (world_t *w, promise_t promise)
{
    promises_t *self = w->promises;

    promise.encrypted = read_has_key (w, promise.node);
    if (!promise.snapshot || !self->binding ||
        (promise.at >= self->erased && promise.at >= self->upgraded) ||
        accept_losses (w, &promise))
        message_add (w->arena, self, list,
                     arena_dup (w->arena, &promise, sizeof promise));
}

static void retire (world_t *w, node_t *node)
{
    const promises_t *self = w->promises;
    promise_t promise = {.node = node, .at = self->observed, .current = true};
    const uint64_t period = lock_period (&self->policies[node->base], w->running);

    promise.locked_until = replacement (w, &promise)->running + period;
    promise.redundant =
        self->binding && !node->recounting && self->policies[node->policy].replicas > 1;
    add_promise (w, promise);
}

static void observe_tree (world_t *w)
{
    promises_t *self = w->promises;
    step_t *step = &w->steps[w->index];
    const tree_t *old = w->tree;
    const tree_t *tree = step->tree =
        step->code < 0 && step[-1].tree ? old : read_tree (w);

    w->tally->hidden += !tree;
    erasures_observe (w, tree);
    if (!tree)
        return;
    for (size_t i = 0; old && tree != old && i < old->n; i++) {
        const node_t *now = tree_find (tree, old->nodes[i].path);
        if (!now || now->attributes != old->nodes[i].attributes)
            retire (w, &old->nodes[i]);
    }
    w->tree = tree;
    self->observed = w->index;
}

static snapshot_t *add_snapshot (world_t *w, const snapshot_row_t *row)
{
    snapshot_t *snapshot = arena_need (w->arena, sizeof *snapshot);
    const tree_t *tree = w->steps[row->index].tree;
    const Dfs__Op *op = w->steps[w->index].op;
    Dfs__RecSnapshot *rec = arena_dup (w->arena, row->rec, sizeof *rec);

    if (rec->n_policies)
        rec->policies = arena_dup (w->arena, rec->policies,
                                   rec->n_policies * sizeof *rec->policies);
    snapshot->row = *row;
    snapshot->row.rec = rec;
    snapshot->locked_until = op->op_case == DFS__OP__OP_SNAPSHOT && !rec->reader
                                 ? w->running + op->snapshot->lock_ns
                                 : rec->locked;
    for (size_t i = 0; tree && i < tree->n; i++)
        if (includes (snapshot, tree->nodes[i].base))
            add_promise (w, (promise_t){.node = &tree->nodes[i],
                                        .at = row->index,
                                        .snapshot = snapshot,
                                        .locked_until = snapshot->locked_until});
    return message_add (w->arena, w->promises, snapshots, snapshot);
}

static void observe_snapshots (world_t *w)
{
    promises_t *self = w->promises;
    snapshot_row_t row = {.index = 0};
    size_t n = 0;

    assert_ok (state_begin (w->fx.ns, NULL));
    while (snapshot_next (&w->fx.ns->view, w->fx.arena, row.index, row.name, &row,
                          NULL) > 0) {
        snapshot_t *found = NULL;
        for (size_t i = 0; i < self->n_snapshots; i++)
            if (self->snapshots[i]->row.index == row.index &&
                strcmp (self->snapshots[i]->row.name, row.name) == 0)
                found = self->snapshots[i];
        (found ? found : add_snapshot (w, &row))->seen = w->index;
    }
    for (size_t i = 0; i < self->n_snapshots; i++) {
        snapshot_t *snapshot = self->snapshots[i];
        if (snapshot->seen == w->index)
            self->snapshots[n++] = snapshot;
        else if (snapshot->locked_until > w->running ||
                 (by_ordinary_user (w) && !snapshot->row.rec->reader))
            world_fail (w, "snapshot %s was removed", snapshot->row.name);
    }
    self->n_snapshots = n;
}

/* --- the end of unlocked promises --- */

void promises_erase (world_t *w, const erasure_t *erasure)
{
    promises_t *self = w->promises;
    size_t n = 0;

    for (size_t i = 0; i < self->n_list; i++) {
        promise_t *p = self->list[i];
        const bool reached = erasure_reaches (w, erasure, p->node, p->at);
        const bool locked = p->locked_until > w->running;
        /* A directory refuses all listings before the last name that was erased in it.
         * A snapshot is exempt from that only while it is locked, and a policy locks
         * the later names of a directory only while the directory has that policy. */
        p->incomplete |= p->snapshot
                             ? p->spared && !locked
                             : reached && erasures_saw_new_policy (w, p->node, p->at);
        p->spared |= locked;
        if (!reached || locked)
            self->list[n++] = p;
    }
    self->n_list = n;
    self->erased = w->index;
}

/* A forced prune deletes by date, and log time can go backward. The history of P is
 * therefore incomplete if its replacement or any later entry is dated up to TIME. */
static bool is_dated_by (const world_t *w, const promise_t *p, uint64_t time)
{
    for (const step_t *step = replacement (w, p); step < &w->steps[w->index]; step++)
        if (step->code == 0 && step->time <= time)
            return true;
    return false;
}

static bool is_retained (const world_t *w, const promise_t *p)
{
    const policy_t *policy = &w->promises->policies[p->node->base];
    const step_t *step = &w->steps[w->index];

    if (p->snapshot)
        return p->snapshot->seen == w->index;
    const uint64_t age = w->running - replacement (w, p)->running;
    const Dfs__OpPrune *prune =
        step->op->op_case == DFS__OP__OP_PRUNE && step->code == 0 ? step->op->prune
                                                                  : NULL;
    if (prune && !prune->has_now_ns && is_dated_by (w, p, prune->up_to_time_ns))
        return false;
    return age < policy->history ||
           (age < policy->history_max && !(prune && prune->has_down_to));
}

/* A version that has only left its path is not locked itself. Its lock is the one that
 * is in force when it is replaced. */
static void follow_lock (world_t *w, promise_t *p)
{
    const policy_t *policy = &w->promises->policies[p->node->base];
    const uint64_t deadline = w->running + lock_period (policy, w->running);

    if (!p->snapshot && deadline < p->locked_until) {
        p->incomplete = true;
        p->locked_until = p->current ? deadline : p->locked_until;
    }
    p->current = p->current && read_is_current (w, p->node);
}

/* Returns false if P has ended. */
static bool update (world_t *w, promise_t *p)
{
    const promises_t *self = w->promises;

    if (p->locked_until <= w->running) {
        p->redundant = false;
        p->encrypted =
            p->encrypted && (by_ordinary_user (w) || read_has_key (w, p->node));
        return is_retained (w, p);
    }
    if (!p->redundant && self->binding && self->policies[p->node->policy].replicas > 1)
        p->redundant = !read_is_recounting (w, p->node->inode, p->at);
    return true;
}

void promises_check (world_t *w, uint64_t job)
{
    promises_t *self = w->promises;
    const step_t *step = &w->steps[w->index];
    const bool upgraded =
        !self->binding && namespace_level (w->fx.ns) >= FEATURE_LOCK_DELAY;
    size_t n = 0;

    if (upgraded)
        self->upgraded = w->index;
    self->binding |= upgraded;
    if (!self->binding && step->op && step->code == 0 &&
        step->op->op_case == DFS__OP__OP_PRUNE && !step->op->prune->has_now_ns)
        self->pruned = w->index;
    observe_policies (w);
    observe_tree (w);
    observe_snapshots (w);
    for (size_t i = 0; i < self->n_list; i++)
        follow_lock (w, self->list[i]);
    erasures_apply (w, job);
    for (size_t i = 0; i < self->n_list; i++) {
        promise_t *p = self->list[i];
        if (update (w, p) && (!upgraded || accept_losses (w, p)))
            self->list[n++] = p;
    }
    self->n_list = n;
    w->tally->upgraded += upgraded ? n : 0;
    /* A refusal changes no record, and a restore blocks lookups until it ends. */
    for (size_t i = 0; self->binding && step->code == 0 && step->tree && i < n; i++)
        check (w, self->list[i]);
}
