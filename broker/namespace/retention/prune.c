/* SPDX-License-Identifier: MPL-2.0 */
/* OpPrune: past records that are old enough, as the policy of each says, go for good,
 * with what they refer to. Each policy has a queue of its own, of which only the head
 * is looked at. */
#include "broker/namespace/retention/prune.h"

#include <string.h>

#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/content/chunk.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/lock.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/retention/snapshot.h"
#include "msgs/features.h"

enum {
    PRUNE_MIN = 16,
    PRUNE_RECORDS = 8, /* that one row writes, but for its pages */
    PRUNE_TURN = 64,   /* rows of one policy before the next has its turn */
};

/* The head of a queue. */
typedef struct head {
    uint32_t policy;
    past_row_t row;
    Dfs__RecPast *rec;
    MDB_val k, v;
} head_t;

int past_drop (op_t *op, const past_row_t *row, dfs_error_t *err)
{
    uint64_t index = get_be64 (row->key), root = 0;
    enum table table = (enum table)row->key[8];
    bool directory = false;
    uint8_t key[KEY_MAX];
    size_t n = past_prefix (table, row->key + 9, row->len - 9, key);
    put64 (key + n, ~index);
    n += 8;
    const bool keeps_heirs = namespace_level (op->ns) >= FEATURE_KEPT_HEIRS;
    Dfs__RecInode *rec = NULL;
    Dfs__RecDentry *dentry = NULL;
    if (table == T_PAST_DENTRY && keeps_heirs &&
        table_read (op->view, table, key, n, &dfs__rec_dentry__descriptor, op->ns->leaf,
                    &dentry, err) < 0)
        return DFS_EDAMAGED;
    if (table == T_PAST_INODE) {
        int rc = table_read (op->view, table, key, n, &dfs__rec_inode__descriptor,
                             op->ns->leaf, &rec, err);
        if (rc == 0)
            return broken (op->view, err, DFS_EDAMAGED,
                           "an inode is missing from the history", index);
        if (rc < 0)
            return rc;
        root = rec->root;
        directory = rec->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    }
    int rc = table_del (op, table, key, n, err);
    past_alter (op);
    op->ns->counters[C_PAST]--;
    if (rc == 0 && keeps_heirs)
        rc = rec ? prune_heirs_inode (op, get_be64 (row->key + 9), rec, index, err)
                 : prune_heirs_name (op, row, dentry, err);
    if (rc == 0 && table == T_PAST_INODE)
        rc = dir_settings_prune (op, get_be64 (row->key + 9), err);
    if (rc == 0 && (directory || table == T_PAST_DENTRY)) /* the key begins with it */
        rc = policies_below_prune (op, get_be64 (row->key + 9), err);
    return rc < 0 ? rc : page_release (op, root, err);
}

/* 1 with the head of the first queue from POLICY on, 0, negative. */
static int find_head (view_t *view, arena_t *arena, uint32_t policy, head_t *out,
                      dfs_error_t *err)
{
    uint8_t key[4];
    MDB_val k, v;
    put32 (key, policy);
    int rc = table_seek (view, T_DUE, key, sizeof key, &k, &v, err);
    if (rc <= 0)
        return rc;
    arena_reset (arena);
    out->rec = dfs__rec_past__unpack (arena_allocator (arena), v.mv_size, v.mv_data);
    if (!out->rec || k.mv_size < 4 ||
        !past_row ((const uint8_t *)k.mv_data + 4, k.mv_size - 4, &out->row))
        return broken (view, err, DFS_EDAMAGED,
                       "a record of the history expiry queue is malformed", policy);
    out->policy = get_be32 (k.mv_data);
    out->k = k;
    out->v = v;
    return 1;
}

static enum prune_age age_for (const namespace_t *self, uint64_t down_to)
{
    return self->counters[C_HISTORY_BYTES] > down_to ? AGE_MINIMUM : AGE_MAXIMUM;
}

static enum prune_age op_age (const op_t *op, const Dfs__OpPrune *prune)
{
    return prune->has_now_ns
               ? age_for (op->ns, prune->has_down_to ? prune->down_to : UINT64_MAX)
               : AGE_ANY;
}

/* Returns the running time from which POLICY no longer retains REC. Running time began at
 * the upgrade to level 2, and older records count as replaced then. */
static uint64_t expiry (const namespace_t *self, uint32_t policy, const Dfs__RecPast *rec,
                        enum prune_age age)
{
    const uint64_t history = age == AGE_MAXIMUM ? past_history_max (&self->catalog, policy)
                                                : past_history (&self->catalog, policy);
    const uint64_t end = age == AGE_ANY                          ? 0
                         : history < UINT64_MAX - rec->running_ns ? rec->running_ns + history + 1
                                                                  : UINT64_MAX;
    const uint64_t deadline = namespace_level (self) >= FEATURE_LOCK_DELAY
                                  ? lock_deadline (self, policy, rec->running_ns)
                                  : 0;
    return end > deadline ? end : deadline;
}

bool namespace_prune_due (namespace_t *self, uint64_t now, uint64_t down_to,
                          namespace_place_t *at)
{
    if (state_begin (self, NULL) < 0 || self->counters[C_RESTORE_JOB])
        return false;
    if (table_size (&self->view, T_REAP) > 0)
        return true;
    if (namespace_level (self) < FEATURE_HISTORY_QUEUES)
        return prune_level1_due (self, now, at);
    uint64_t time = self->counters[C_TIME], passed = now > time ? now - time : 0;
    uint64_t running = namespace_running (self, now);
    head_t head = {0};
    at->len = 0;
    if (table_size (&self->view, T_PAST_LOG) > 0)
        return true;
    while (find_head (&self->view, self->leaf, head.policy, &head, NULL) > 0) {
        /* An idle log has one entry an hour, or its past would stay for ever. */
        if (passed >= PAUSE_NS ||
            expiry (self, head.policy, head.rec, age_for (self, down_to)) <= running)
            return true;
        if (head.policy++ == UINT32_MAX)
            break;
    }
    return passed >= PAUSE_NS && lock_needs_clock (self);
}

bool namespace_keeps_more (const namespace_t *self)
{
    for (size_t i = 0; i < self->catalog.n_policies; i++)
        if (self->catalog.policies[i]->history_max_ns >
            self->catalog.policies[i]->history_ns)
            return true;
    return false;
}

uint64_t namespace_oldest_past (namespace_t *self)
{
    uint64_t oldest = UINT64_MAX;
    head_t head = {0};
    if (state_begin (self, NULL) < 0)
        return oldest;
    if (table_size (&self->view, T_REAP) > 0)
        return 0;
    if (namespace_level (self) < FEATURE_HISTORY_QUEUES ||
        table_size (&self->view, T_PAST_LOG) > 0)
        return prune_level1_oldest (self);
    while (find_head (&self->view, self->leaf, head.policy, &head, NULL) > 0) {
        oldest = head.rec->time_ns < oldest ? head.rec->time_ns : oldest;
        if (head.policy++ == UINT32_MAX)
            break;
    }
    return oldest;
}

/* Returns the policy that retains RECORD longest, or 0 if it has expired under all. */
static uint32_t find_retainer (const op_t *op, const past_record_t *record,
                               enum prune_age age)
{
    uint64_t latest = op->ns->counters[C_RUNNING];
    uint32_t retainer = 0, policy;
    size_t position = 0;

    if (record->is_directory && PLANTED_HISTORY (LOCK_BUG_EXPIRES_PATH))
        return 0;
    while ((policy = policy_list_next (&record->policies, &op->ns->catalog, &position))) {
        const uint64_t end = expiry (op->ns, policy, &record->rec, age);
        if (end > latest) {
            latest = end;
            retainer = policy;
        }
    }
    return retainer;
}

static int requeue (op_t *op, const past_record_t *record, uint32_t policy,
                    dfs_error_t *err)
{
    Dfs__RecPast rec = record->rec;

    if (namespace_level (op->ns) < FEATURE_PATH_RETENTION)
        rec.other = record->queue;
    else if (!rec.has_policy)
        set_field (&rec, policy, record->queue);
    return past_keep (op, &record->row, policy, &rec, err);
}

int prune_record (op_t *op, const past_record_t *record, enum prune_age age,
                  dfs_error_t *err)
{
    const uint32_t retainer = find_retainer (op, record, age);
    int rc = past_record_dequeue (op, record, err);

    if (rc == 0 && retainer)
        return requeue (op, record, retainer, err);
    if (rc < 0 || (rc = snapshot_retain (op, record, err)) != 0)
        return rc < 0 ? rc : 0;
    rc = past_drop (op, &record->row, err);
    for (size_t i = 1; rc == 0 && i < record->policies.n; i++)
        rc = history_set_complete_from (op, record->policies.ids[i], record->end, err);
    return rc < 0 ? rc : 1;
}

static bool goes (const op_t *op, const Dfs__OpPrune *prune, const head_t *head)
{
    return head->rec->time_ns <= prune->up_to_time_ns &&
           expiry (op->ns, head->policy, head->rec, op_age (op, prune)) <=
               op->ns->counters[C_RUNNING];
}

/* Takes rows of POLICY that are due. 1 when its turn ended before they did. */
static int prune_turn (op_t *op, const Dfs__OpPrune *prune, uint32_t policy,
                       dfs_error_t *err)
{
    uint64_t last = 0;
    int rc = 1, i;
    for (i = 0; i < PRUNE_TURN && op->records + PRUNE_RECORDS < op->limit; i++) {
        past_record_t record;
        head_t head;
        rc = find_head (op->view, op->ns->leaf, policy, &head, err);
        if (rc <= 0 || head.policy != policy || !goes (op, prune, &head))
            break;
        rc = past_record_read (op, T_DUE, &head.k, &head.v, &record, err);
        if (rc == 0)
            rc = prune_record (op, &record, op_age (op, prune), err);
        if (rc < 0)
            return rc;
        last = rc > 0 ? get_be64 (head.row.key) : last;
    }
    if (rc >= 0 && last)
        rc = history_set_complete_from (op, policy, last, err);
    return rc < 0 ? rc : i == PRUNE_TURN;
}

static int prune_queues (op_t *op, const Dfs__OpPrune *prune, dfs_error_t *err)
{
    bool more = true;
    while (more && op->records + PRUNE_RECORDS < op->limit) {
        head_t head = {0};
        int rc;
        more = false;
        while ((rc = find_head (op->view, op->ns->leaf, head.policy, &head, err)) > 0) {
            if ((rc = prune_turn (op, prune, head.policy, err)) < 0)
                return rc;
            more |= rc > 0;
            if (head.policy++ == UINT32_MAX)
                break;
        }
        if (rc < 0)
            return rc;
    }
    return 0;
}

int op_prune (op_t *op, const Dfs__OpPrune *prune, dfs_error_t *err)
{
    if (prune->max_records < PRUNE_MIN || prune->max_records > ENTRY_RECORDS)
        return fail_reason (err, DFS_EINVAL, REASON_PRUNE_LIMIT_INVALID, PRUNE_MIN,
                            ENTRY_RECORDS);
    if (prune->has_from && prune->from.len > sizeof (namespace_place_t){0}.key)
        return fail_reason (err, DFS_EINVAL, REASON_PRUNE_START_INVALID);
    if (restore_gate_history (op, err) < 0)
        return DFS_EAGAIN;
    op->limit = prune->max_records;
    bool gather = namespace_level (op->ns) >=
                  FEATURE_HISTORY_QUEUES; /* release 1 counts otherwise */
    int rc = gather ? contents_gather (op, err) : 0;
    if (rc == 0)
        rc = page_reap (op, err);
    if (rc < 0 || !gather)
        return rc < 0 ? rc : prune_level1 (op, prune, err);
    rc = prune_level1_migrate (op, err);
    if (rc == 0)
        rc = prune_queues (op, prune, err);
    return rc < 0 ? rc : contents_settle (op, err);
}
