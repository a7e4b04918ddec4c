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
#include "broker/namespace/history/past.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/retention/snapshot.h"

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
} head_t;

int past_drop (op_t *op, const past_row_t *row, dfs_error_t *err)
{
    uint64_t index = get_be64 (row->key), root = 0;
    enum table table = (enum table)row->key[8];
    uint8_t key[KEY_MAX];
    size_t n = past_prefix (table, row->key + 9, row->len - 9, key);
    put64 (key + n, ~index);
    n += 8;
    if (table == T_PAST_INODE) {
        Dfs__RecInode *rec;
        int rc = table_read (op->view, table, key, n, &dfs__rec_inode__descriptor,
                             op->ns->leaf, &rec, err);
        if (rc == 0)
            return broken (op->view, err, DFS_EDAMAGED,
                           "an inode is missing from the history", index);
        if (rc < 0)
            return rc;
        root = rec->root;
    }
    int rc = table_del (op, table, key, n, err);
    past_alter (op);
    op->ns->counters[C_PAST]--;
    if (rc == 0 && table == T_PAST_INODE)
        rc = dir_settings_prune (op, get_be64 (row->key + 9), err);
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
    return 1;
}

/* Running time began at the raise to level 2, and what was there then is as old. */
static bool is_due (const namespace_t *self, uint32_t policy, const Dfs__RecPast *rec,
                    uint64_t running, uint64_t down_to)
{
    uint64_t history = self->counters[C_HISTORY_BYTES] > down_to
                           ? past_history (&self->catalog, policy)
                           : past_history_max (&self->catalog, policy);
    return running > history && rec->running_ns < running - history;
}

static bool op_due (const op_t *op, const Dfs__OpPrune *prune, uint32_t policy,
                    const Dfs__RecPast *rec)
{
    return is_due (op->ns, policy, rec, op->ns->counters[C_RUNNING],
                   prune->has_down_to ? prune->down_to : UINT64_MAX);
}

bool namespace_prune_due (namespace_t *self, uint64_t now, uint64_t down_to,
                          namespace_place_t *at)
{
    if (state_begin (self, NULL) < 0 || self->counters[C_RESTORE_JOB])
        return false;
    if (table_size (&self->view, T_REAP) > 0)
        return true;
    if (namespace_level (self) < 2)
        return prune_level1_due (self, now, at);
    uint64_t time = self->counters[C_TIME], passed = now > time ? now - time : 0;
    uint64_t running =
        self->counters[C_RUNNING] + (passed < PAUSE_NS ? passed : PAUSE_NS);
    head_t head = {0};
    at->len = 0;
    if (table_size (&self->view, T_PAST_LOG) > 0)
        return true;
    while (find_head (&self->view, self->leaf, head.policy, &head, NULL) > 0) {
        /* An idle log has one entry an hour, or its past would stay for ever. */
        if (passed >= PAUSE_NS ||
            is_due (self, head.policy, head.rec, running, down_to))
            return true;
        if (head.policy++ == UINT32_MAX)
            break;
    }
    return false;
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
    if (namespace_level (self) < 2 || table_size (&self->view, T_PAST_LOG) > 0)
        return prune_level1_oldest (self);
    while (find_head (&self->view, self->leaf, head.policy, &head, NULL) > 0) {
        oldest = head.rec->time_ns < oldest ? head.rec->time_ns : oldest;
        if (head.policy++ == UINT32_MAX)
            break;
    }
    return oldest;
}

/* The record is old enough for the policy that it waits under. 1: it went; 0: it waits
 * under another one, or a snapshot has it. */
static int prune_one (op_t *op, const Dfs__OpPrune *prune, const head_t *head,
                      dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    Dfs__RecPast rec = *head->rec;
    uint32_t other = rec.has_other ? rec.other : head->policy;
    memcpy (put32 (key, head->policy), head->row.key, head->row.len);
    bool due = !prune->has_now_ns || op_due (op, prune, other, &rec);
    int rc = past_leave (op, T_DUE, key, 4 + head->row.len, &rec, err);
    if (rc < 0)
        return rc;
    if (!due) {
        rec.other = head->policy; /* histories have changed since */
        return past_keep (op, &head->row, other, &rec, err);
    }
    rc = snapshot_retain (op, &head->row, head->policy, &rec, err);
    if (rc != 0)
        return rc < 0 ? rc : 0;
    rc = past_drop (op, &head->row, err);
    if (rc == 0 && other != head->policy)
        rc = history_set_complete_from (op, other, get_be64 (head->row.key), err);
    return rc < 0 ? rc : 1;
}

static bool goes (const op_t *op, const Dfs__OpPrune *prune, const head_t *head)
{
    return head->rec->time_ns <= prune->up_to_time_ns &&
           (!prune->has_now_ns || op_due (op, prune, head->policy, head->rec));
}

/* Takes rows of POLICY that are due. 1 when its turn ended before they did. */
static int prune_turn (op_t *op, const Dfs__OpPrune *prune, uint32_t policy,
                       dfs_error_t *err)
{
    uint64_t last = 0;
    int rc = 1, i;
    for (i = 0; i < PRUNE_TURN && op->records + PRUNE_RECORDS < op->limit; i++) {
        head_t head;
        rc = find_head (op->view, op->ns->leaf, policy, &head, err);
        if (rc <= 0 || head.policy != policy || !goes (op, prune, &head))
            break;
        rc = prune_one (op, prune, &head, err);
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
        return fail (err, DFS_EINVAL, "a prune takes %d to %d records", PRUNE_MIN,
                     ENTRY_RECORDS);
    if (prune->has_from && prune->from.len > sizeof (namespace_place_t){0}.key)
        return fail (err, DFS_EINVAL, "place in the past is too long");
    if (restore_gate_history (op, err) < 0)
        return DFS_EAGAIN;
    op->limit = prune->max_records;
    bool gather = namespace_level (op->ns) >= 2; /* release 1 counts otherwise */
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
