/* SPDX-License-Identifier: MPL-2.0 */
/* A record does not store its deadline. The deadline follows from the time at which the
 * record was replaced, and from the current and former locks of its policies. */
#include "broker/namespace/history/lock.h"

#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/history/object_lock.h"
#include "broker/namespace/history/planted.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

enum { FORMER_LOCKS_MAX = 16 };

static uint64_t now (const namespace_t *ns)
{
    return ns->counters[C_RUNNING];
}

static const Dfs__Policy *base_policy (const namespace_t *ns, uint32_t id)
{
    return catalog_policy (&ns->catalog, catalog_base (&ns->catalog, id));
}

static const char *policy_name (const Dfs__Policy *policy)
{
    return policy->name ? policy->name : "default";
}

/* --- deadlines --- */

uint64_t lock_end (const namespace_t *ns, uint64_t start, uint64_t period)
{
    return period > UINT64_MAX - start && namespace_level (ns) >= FEATURE_LOCK_DELAY
               ? UINT64_MAX
               : start + period;
}

/* Returns how long POLICY locks a record that was replaced at the running time
 * REPLACED. */
static uint64_t period_at (const Dfs__Policy *policy, uint64_t replaced)
{
    for (size_t i = 0; policy && i < policy->n_former_locks; i++)
        if (replaced < policy->former_locks[i]->until)
            return policy->former_locks[i]->lock_ns;
    return policy ? policy->lock_ns : 0;
}

static uint64_t own_deadline (const namespace_t *ns, uint32_t policy, uint64_t replaced)
{
    const uint64_t period = period_at (base_policy (ns, policy), replaced);

    return period ? lock_end (ns, replaced, period) : 0;
}

uint64_t lock_deadline (const namespace_t *ns, uint32_t id, uint64_t replaced)
{
    const Dfs__Policy *policy = base_policy (ns, id);
    uint64_t deadline = own_deadline (ns, id, replaced);

    for (size_t i = 0; policy && i < policy->n_former_locks; i++) {
        const Dfs__FormerLock *former = policy->former_locks[i];
        const uint64_t end = lock_end (ns, former->until, former->lock_ns);
        if (former->until <= replaced && end > deadline)
            deadline = end;
    }
    return deadline;
}

static bool is_exhausted (const namespace_t *ns, const Dfs__FormerLock *former)
{
    return lock_end (ns, former->until, former->lock_ns) <= now (ns);
}

/* Returns the longest lock that a record of POLICY may still be under, or 0. */
static uint64_t longest_period (const namespace_t *ns, const Dfs__Policy *policy)
{
    for (size_t i = 0; policy && i < policy->n_former_locks; i++)
        if (!is_exhausted (ns, policy->former_locks[i]))
            return policy->former_locks[i]->lock_ns;
    return policy ? policy->lock_ns : 0;
}

int lock_find (op_t *op, const past_record_t *record, lock_t *out, dfs_error_t *err)
{
    snapshot_row_t row;
    size_t position = 0;
    uint32_t policy;

    *out = (lock_t){.deadline = now (op->ns)};
    while (
        (policy = policy_list_next (&record->policies, &op->ns->catalog, &position))) {
        const uint64_t own = own_deadline (op->ns, policy, record->rec.running_ns);
        const uint64_t all = lock_deadline (op->ns, policy, record->rec.running_ns);
        const int is_path = all > own ? past_record_is_path (op, record, err) : 0;
        if (is_path < 0)
            return is_path;
        const uint64_t deadline = is_path ? all : own;
        if (deadline > out->deadline) {
            out->deadline = deadline;
            out->policy = policy;
        }
    }
    /* Below this level, a policy's lock does not protect a record that has expired. */
    if (record->table == T_KEPT && namespace_level (op->ns) < FEATURE_LOCK_DELAY)
        out->policy = 0;
    if (out->policy)
        return 1;
    int rc = past_record_snapshot (op, record, true, &row, err);
    if (rc > 0) {
        out->deadline = row.rec->locked;
        memcpy (out->snapshot, row.name, sizeof row.name);
    }
    return rc;
}

/* Finds a locked snapshot, from log index SINCE on, that includes one of the N
 * POLICIES. If N is 0, any locked snapshot qualifies. Returns 1, 0 or a negative code.
 */
static int find_locked_snapshot (namespace_t *ns, uint64_t since,
                                 const uint32_t *policies, size_t n,
                                 snapshot_row_t *row, dfs_error_t *err)
{
    *row = (snapshot_row_t){.index = since};
    for (;;) {
        arena_reset (ns->leaf);
        int rc = snapshot_next (&ns->view, ns->leaf, row->index, row->name, row, err);
        if (rc <= 0)
            return rc;
        bool includes = n == 0;
        for (size_t i = 0; i < n && !includes; i++)
            includes = snapshot_has_policy (row->rec,
                                            catalog_base (&ns->catalog, policies[i]));
        if (includes && row->rec->locked > now (ns))
            return 1;
    }
}

bool lock_needs_clock (namespace_t *ns)
{
    snapshot_row_t row;

    for (size_t i = 0; i < ns->catalog.n_policies; i++) {
        const Dfs__Policy *policy = ns->catalog.policies[i];
        if (longest_period (ns, policy) > policy->lock_ns ||
            object_lock_exists (ns, LOCKED_BY_POLICY, policy->id, NULL) > 0)
            return true;
    }
    return find_locked_snapshot (ns, 0, NULL, 0, &row, NULL) > 0;
}

/* --- deletions --- */

int lock_check_erase (const op_t *op, uint32_t policy, dfs_error_t *err)
{
    const uint64_t period =
        period_at (base_policy (op->ns, policy ? policy : 1), now (op->ns));

    return period == 0 ? 0 : fail_reason (err, DFS_EPERM, REASON_ERASE_LOCKED, period);
}

int lock_check_shred (op_t *op, const Dfs__DirKey *key, dfs_error_t *err)
{
    snapshot_row_t row;
    int rc = object_lock_exists (op->ns, LOCKED_BY_KEY, key->id, err);

    if (rc != 0)
        return rc < 0 ? rc : fail_reason (err, DFS_EPERM, REASON_SHRED_LOCKED_VERSIONS);
    for (size_t i = 0; i < key->n_policies; i++) {
        const Dfs__Policy *policy = base_policy (op->ns, key->policies[i]);
        const uint64_t period = longest_period (op->ns, policy);
        if (period)
            return fail_reason (err, DFS_EPERM, REASON_SHRED_LOCKED_POLICY,
                                policy_name (policy), period);
    }
    rc = key->n_policies == 0
             ? 0
             : find_locked_snapshot (op->ns, key->created, key->policies,
                                     key->n_policies, &row, err);
    return rc <= 0
               ? rc
               : fail_reason (err, DFS_EPERM, REASON_SHRED_LOCKED_SNAPSHOT, row.name);
}

int lock_check_snapshot_remove (const op_t *op, const Dfs__RecSnapshot *snapshot,
                                dfs_error_t *err)
{

    return snapshot->locked <= now (op->ns)
               ? 0
               : fail_reason (err, DFS_EPERM, REASON_SNAPSHOT_LOCKED,
                              snapshot->locked - now (op->ns));
}

/* --- changes of policies --- */

/* The data that survives the failure of one worker. */
enum redundancy { REDUNDANT_NEVER, REDUNDANT_WHEN_CODED, REDUNDANT_ALWAYS };

/* BASE is the base of the variant POLICY, or POLICY itself. */
static enum redundancy redundancy_of (const Dfs__Policy *policy,
                                      const Dfs__Policy *base)
{
    return policy->replicas > 1                            ? REDUNDANT_ALWAYS
           : base->storage && base->storage->parity_shards ? REDUNDANT_WHEN_CODED
                                                           : REDUNDANT_NEVER;
}

int lock_check_reassign (const op_t *op, uint32_t from, uint32_t to, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__Policy *old = base_policy (op->ns, from),
                      *next = base_policy (op->ns, to);
    const uint64_t period = period_at (old, now (op->ns));

    if (period == 0 || !next)
        return 0;
    if (old != next && next->lock_ns < period)
        return fail_reason (err, DFS_EPERM, REASON_ASSIGN_SHORTER_LOCK);
    if (namespace_level (op->ns) >= FEATURE_LOCKED_REPLICAS &&
        redundancy_of (catalog_policy (catalog, to), next) <
            redundancy_of (catalog_policy (catalog, from), old))
        return fail_reason (err, DFS_EPERM, REASON_ASSIGN_LESS_REDUNDANT);
    return 0;
}

int lock_check_version_reassign (const op_t *op, const Dfs__RecInode *rec, uint32_t to,
                                 dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;

    if (object_lock_is_active (op, rec) &&
        redundancy_of (catalog_policy (catalog, to), base_policy (op->ns, to)) <
            redundancy_of (catalog_policy (catalog, rec->policy),
                           base_policy (op->ns, rec->policy)))
        return fail_reason (err, DFS_EPERM, REASON_ASSIGN_LOCKED_VERSION);
    return 0;
}

/* Returns true if POLICY is OLD or a variant of it, and its data would lose its
 * redundancy under UPDATED. */
static bool loses_redundancy (const namespace_t *ns, const Dfs__Policy *policy,
                              const Dfs__Policy *old, const Dfs__Policy *updated)
{
    const Dfs__Policy *base = base_policy (ns, old->id);

    return (policy == old || policy->variant_of == old->id) &&
           redundancy_of (policy == old ? updated : policy,
                          base == old ? updated : base) < redundancy_of (policy, base);
}

static int check_redundancy (op_t *op, const Dfs__Policy *old,
                             const Dfs__Policy *updated, dfs_error_t *err)
{
    const Dfs__Policy *base = base_policy (op->ns, old->id);
    snapshot_row_t row;
    bool loses = false;

    for (size_t i = 0; i < op->ns->catalog.n_policies; i++) {
        const Dfs__Policy *policy = op->ns->catalog.policies[i];
        if (!loses_redundancy (op->ns, policy, old, updated))
            continue;
        const int rc = object_lock_exists (op->ns, LOCKED_BY_POLICY, policy->id, err);
        if (rc != 0)
            return rc < 0
                       ? rc
                       : fail_reason (err, DFS_EPERM, REASON_REPLICAS_LOCKED_VERSIONS,
                                      policy_name (policy));
        loses = true;
    }
    int rc =
        loses ? object_lock_exists (op->ns, LOCKED_BY_RECOUNT, LOCKED_RECOUNTING, err)
              : 0;
    if (rc != 0)
        return rc < 0 ? rc
                      : fail_reason (err, DFS_EPERM, REASON_REPLICAS_LOCKED_RECOUNT,
                                     policy_name (old));
    if (namespace_level (op->ns) < FEATURE_LOCKED_REPLICAS || !loses)
        return 0;
    if (longest_period (op->ns, base))
        return fail_reason (err, DFS_EPERM, REASON_REPLICAS_LOCKED_POLICY,
                            policy_name (base));
    rc = find_locked_snapshot (op->ns, 0, &old->id, 1, &row, err);
    return rc <= 0 ? rc
                   : fail_reason (err, DFS_EPERM, REASON_REPLICAS_LOCKED_SNAPSHOT,
                                  row.name);
}

int lock_inherit (op_t *op, Dfs__Policy *updated, dfs_error_t *err)
{
    static const Dfs__Policy none = DFS__POLICY__INIT;
    const Dfs__Policy *found = catalog_policy (&op->ns->catalog, updated->id);
    const Dfs__Policy *old = found ? found : &none;

    updated->has_lock_ns = old->has_lock_ns;
    updated->lock_ns = old->lock_ns;
    updated->has_locked_until = old->has_locked_until;
    updated->locked_until = old->locked_until;
    updated->n_former_locks = old->n_former_locks;
    updated->former_locks = old->former_locks;
    if (updated->history_ns < updated->lock_ns)
        return fail_reason (err, DFS_EPERM, REASON_RETENTION_LOCKED);
    return found ? check_redundancy (op, old, updated, err) : 0;
}

/* Makes the lock of POLICY a former lock if LOCK_NS is shorter, and drops the former
 * locks that no longer decide a deadline. Each remaining one is shorter than the one
 * before it, and ends later. */
static void update_former_locks (op_t *op, Dfs__Policy *policy, uint64_t lock_ns)
{
    Dfs__FormerLock **list = arena_need (op->scratch, (policy->n_former_locks + 1) *
                                                          sizeof (Dfs__FormerLock *));
    Dfs__FormerLock *added = message_new (op->scratch, former_lock);
    size_t n = 0;

    for (size_t i = 0; i < policy->n_former_locks; i++) {
        Dfs__FormerLock *former = policy->former_locks[i];
        if (former->lock_ns > lock_ns && !is_exhausted (op->ns, former))
            list[n++] = former;
    }
    added->lock_ns = policy->lock_ns;
    added->until = lock_end (op->ns, now (op->ns), policy->lock_ns);
    if (lock_ns < policy->lock_ns && (n == 0 || list[n - 1]->until < added->until)) {
        if (n == FORMER_LOCKS_MAX) /* the last one is extended instead */
            added->lock_ns = list[--n]->lock_ns;
        list[n++] = added;
    }
    policy->former_locks = list;
    policy->n_former_locks = n;
}

int lock_change (op_t *op, Dfs__Policy *policy, uint64_t lock_ns, dfs_error_t *err)
{
    const uint64_t running = now (op->ns);

    if (namespace_level (op->ns) >= FEATURE_LOCK_DELAY) {
        if (!PLANTED_HISTORY (LOCK_BUG_SHORTENS_AT_ONCE))
            update_former_locks (op, policy, lock_ns);
        message_tell (policy, locked_until, 0);
    } else if (lock_ns < policy->lock_ns && running < policy->locked_until)
        return fail_reason (err, DFS_EPERM, REASON_LOCK_TOO_RECENT,
                            policy->locked_until - running);
    else
        set_field (policy, locked_until, running + lock_ns);
    set_field (policy, lock_ns, lock_ns);
    return 0;
}
