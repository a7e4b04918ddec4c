/* SPDX-License-Identifier: MPL-2.0 */
/* Begins the write transaction, and loads the seed and state records from the table
 * `meta`. Each function runs on the thread that owns its namespace or view. */
#include "broker/namespace/db/state.h"

#include <string.h>

#include "broker/namespace/db/format_level.h"
#include "broker/namespace/db/stored_reason.h"
#include "broker/namespace/db/tables.h"
#include "msgs/features.h"
#include "msgs/level.h"

int state_begin (namespace_t *self, dfs_error_t *err)
{
    if (self->view.txn)
        return 0;
    memset (self->cursors, 0, sizeof self->cursors);
    self->view.txn = kv_begin (self->view.kv, true, err);
    if (self->view.txn)
        return 0;
    self->view.broken = true;
    return err ? err->code : DFS_EINTERNAL;
}

int state_load_seed (namespace_t *ns, dfs_error_t *err)
{
    arena_reset (ns->seed_arena);
    int rc = table_read (&ns->view, T_META, "seed", 4, &dfs__rec_seed__descriptor,
                         ns->seed_arena, &ns->seed, err);
    if (rc > 0 && ns->seed->cluster_id.len != 16)
        return broken (&ns->view, err, DFS_EDAMAGED, "the seed record is malformed", 0);
    ns->seeded = rc > 0;
    atomic_store (&ns->level, rc > 0 ? ns->seed->feature_level : LEVEL_FIRST);
    return rc < 0 ? rc : 0;
}

int state_read (view_t *view, arena_t *arena, Dfs__RecState **out, dfs_error_t *err)
{
    int rc = table_read (view, T_META, "state", 5, &dfs__rec_state__descriptor, arena,
                         out, err);
    if (rc <= 0)
        return rc;
    rc = level_check_supported ((*out)->format, (*out)->needs,
                                "the metadata on this disk", err);
    if (rc < 0)
        return rc;
    if ((*out)->hash.len != 16 ||
        (*out)->n_counters > format_level_n_counters ((*out)->format))
        return broken (view, err, DFS_EDAMAGED, "the state record is malformed", 0);
    return 1;
}

/* Returns true if the directory statistics cover the whole namespace. */
static bool dirstat_is_complete (uint32_t level, const uint64_t *counters)
{
    return level >= FEATURE_TOTALS && counters[C_COUNTING] == 0;
}

void view_follow (view_t *view, uint32_t level, const uint64_t *counters, size_t n)
{
    view->level = level;
    view->counted = C_COUNTING < n && dirstat_is_complete (level, counters);
    view->restore_root = C_RESTORE_ROOT < n ? counters[C_RESTORE_ROOT] : 0;
    view->restore_index = C_RESTORE_INDEX < n ? counters[C_RESTORE_INDEX] : 0;
}

log_clock_t namespace_clock (const namespace_t *self)
{
    return (log_clock_t){.time = self->counters[C_TIME],
                         .running = self->counters[C_RUNNING],
                         .unconfirmed = self->counters[C_UNCONFIRMED],
                         .measured = self->counters[C_TRIAL_END] != 0};
}

uint64_t namespace_confirmed (const namespace_t *self, uint64_t time)
{
    const uint64_t unconfirmed = self->counters[C_UNCONFIRMED];

    return time > unconfirmed ? time - unconfirmed : 0;
}

uint64_t namespace_running (const namespace_t *self, uint64_t now)
{
    const uint64_t time = self->counters[C_TIME], passed = now > time ? now - time : 0;

    return self->counters[C_RUNNING] + (passed < PAUSE_NS ? passed : PAUSE_NS);
}

int refuse (dfs_error_t *err, int code)
{
#define REFUSE(NAME)                                                                   \
    case DFS_##NAME:                                                                   \
        return fail_reason (err, code, REASON_##NAME)
    switch (code) {
        REFUSE (ENOENT);
        REFUSE (EEXIST);
        REFUSE (ENOTDIR);
        REFUSE (EISDIR);
        REFUSE (ENOTEMPTY);
        REFUSE (ECONFLICT);
        REFUSE (EPERM);
        REFUSE (EINVAL);
        REFUSE (ENAMETOOLONG);
        REFUSE (ESTALE);
        REFUSE (ETOOBIG);
        REFUSE (ENOMEM);
        REFUSE (ELOOP);
    default: /* an operation must use fail_reason for other codes */
        return fail (err, code, "%s", dfs_error_text (code));
    }
}

void op_set_refusal (op_t *op, int code, const dfs_error_t *why)
{
    set_field (op->result, code, code);
    stored_reason_set (namespace_level (op->ns), op->scratch, why, &op->result->text,
                       &op->result->reason);
}

const Dfs__ClusterKeys *namespace_cluster_keys (const namespace_t *self)
{
    static const Dfs__ClusterKeys none = DFS__CLUSTER_KEYS__INIT;

    return self->seeded && self->seed->keys ? self->seed->keys : &none;
}
