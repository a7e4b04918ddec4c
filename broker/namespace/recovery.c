/* SPDX-License-Identifier: MPL-2.0 */
/* Prepares a restored namespace to continue with a new metadata log, after the original
 * log was lost (doc/format/backup.md). The function runs on the thread that owns the
 * namespace. The applied index and the incarnation must both increase. */
#include <stdlib.h>

#include "broker/namespace/content/reclaim.h"
#include "broker/namespace/db/state_hash.h"
#include "broker/namespace/db/stored_reason.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/terms.h"
#include "common/memory.h"

int namespace_inspect (const char *dir, namespace_summary_t *out, dfs_error_t *err)
{
    char *path = memory_printf ("%s/namespace", dir);
    view_t view = {
        .kv = kv_open (path, table_names, T_COUNT, KV_MAP_DISK, KV_READONLY, err)};
    Dfs__RecState *state = NULL;
    Dfs__RecSeed *seed = NULL;

    free (path);
    *out = (namespace_summary_t){0};
    if (!view.kv)
        return err->code;
    arena_t *arena = arena_new (1 << 20);
    view.txn = kv_begin (view.kv, false, err);
    int rc = view.txn ? state_read (&view, arena, &state, err) : err->code;
    if (rc > 0)
        rc = table_read (&view, T_META, "seed", 4, &dfs__rec_seed__descriptor, arena,
                         &seed, err);
    if (rc > 0 && state)
        *out = (namespace_summary_t){
            seed->incarnation, state->applied,
            state->n_counters > C_TIME ? state->counters[C_TIME] : 0, state->term};
    arena_destroy (&arena);
    kv_abort (&view.txn);
    kv_close (&view.kv);
    return rc < 0 ? rc : DFS_OK;
}

/* Running mounts still use the inode numbers that the lost log has assigned. The new
 * numbers follow the clock, like the incarnation, because a backup can be restored
 * twice. They stay below 2^40, since clients use the higher bits. */
static void skip_lost_inodes (namespace_t *ns, uint32_t incarnation)
{
    enum { FIRST_SECOND = 1700000000, INODES_PER_SECOND = 256 };
    const uint64_t seconds =
        incarnation > FIRST_SECOND ? incarnation - FIRST_SECOND : 0;

    if (ns->counters[C_NEXT_INODE] < seconds * INODES_PER_SECOND)
        ns->counters[C_NEXT_INODE] = seconds * INODES_PER_SECOND;
}

/* Ends the epoch, stores the new incarnation and pauses reclaim. No other record may
 * differ from the state that the old log produced. */
static int write_changes (op_t *op, uint32_t incarnation, dfs_error_t *err)
{
    namespace_t *ns = op->ns;
    Dfs__RecSeed seed = *ns->seed;
    Dfs__OpReclaimHold hold = DFS__OP_RECLAIM_HOLD__INIT;
    dfs_error_t why;

    seed.incarnation = incarnation;
    int rc = terms_end_epoch (op, err);
    if (rc == 0)
        rc = table_write (op, T_META, "seed", 4, &seed.base, PUT_ANY, err);
    if (rc == 0)
        rc = state_load_seed (ns, err);
    hold.held = true;
    fail_reason (&why, DFS_OK, REASON_PAUSE_RESTORED);
    stored_reason_set (namespace_level (ns), op->scratch, &why, &hold.why,
                       &hold.reason);
    return rc < 0 ? rc : op_reclaim_hold (op, &hold, err);
}

int namespace_renew (namespace_t *ns, uint64_t index, uint32_t incarnation,
                     dfs_error_t *err)
{
    if (!ns->seeded || index <= ns->applied || incarnation <= ns->seed->incarnation)
        return fail (err, DFS_EINVAL,
                     "cannot restart the metadata: it is uninitialized, or the new log "
                     "index or incarnation is too low");
    int rc = state_begin (ns, err);
    if (rc < 0)
        return rc;
    arena_reset (ns->scratch);
    op_t op = {.ns = ns,
               .view = &ns->view,
               .index = index,
               .time = ns->counters[C_TIME],
               .limit = ENTRY_RECORDS,
               .scratch = ns->scratch};
    op.result = arena_alloc (ns->scratch, sizeof *op.result);
    if (!op.result)
        return fail (err, DFS_ENOMEM, "out of memory for the result of an operation");
    dfs__op_result__init (op.result);
    rc = write_changes (&op, incarnation, err);
    if (rc < 0) {
        ns->view.broken = true;
        return rc;
    }
    skip_lost_inodes (ns, incarnation);
    ns->applied = index;
    ns->dirty = true;
    state_hash_remember (ns);
    return namespace_commit (ns, err);
}
