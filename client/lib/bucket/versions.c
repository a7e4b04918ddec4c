/* SPDX-License-Identifier: MPL-2.0 */
/* Deletes and locks object versions. Any thread may call these functions. */
#include <stdlib.h>

#include "client/lib/namespace/names.h"
#include "client/lib/session/at.h"
#include "client/lib/util/version_info.h"
#include "common/memory.h"

enum { IN_FLIGHT = 1024, UNANSWERED = 1 /* no result is above 0 */ };

/* --- removals --- */

typedef struct slot {
    change_t change;
    struct batch *batch;
    dfs_removal_t *removal;
} slot_t;

typedef struct batch {
    op_t op;
    dfs_removal_t *removals;
    size_t n, next, done;
    slot_t *slots;
    size_t n_slots;
} batch_t;

static void build_delete (const dfs_removal_t *removal, arena_t *arena, Dfs__Op *op)
{
    Dfs__OpVersionDelete *body = arena_need (arena, sizeof *body);

    dfs__op_version_delete__init (body);
    body->path = at_path ((dfs_at_t){0, removal->path});
    body->version_id = at_path ((dfs_at_t){0, removal->id});
    body->has_bypass = body->bypass = removal->bypass;
    body->has_expected_version = removal->if_version != 0;
    body->expected_version = removal->if_version;
    op->op_case = DFS__OP__OP_VERSION_DELETE;
    op->version_delete = body;
}

static void build_removal (change_t *change, arena_t *arena, Dfs__Op *op)
{
    const dfs_removal_t *removal = ((slot_t *)change)->removal;

    if (removal->id)
        build_delete (removal, arena, op);
    else
        names_build_remove (&(dfs_change_t){.kind = DFS_CHANGE_REMOVE_OBJECT,
                                            .path = removal->path,
                                            .if_version = removal->if_version},
                            arena, op);
}

static void start_next (slot_t *slot)
{
    batch_t *batch = slot->batch;

    slot->removal = &batch->removals[batch->next++];
    changes_add (batch->op.dfs->changes, &batch->op, &slot->change);
}

static void on_removed (change_t *change, int code, const Dfs__OpResult *result,
                        const dfs_error_t *err)
{
    slot_t *slot = (slot_t *)change;
    batch_t *batch = slot->batch;

    slot->removal->err = code < 0 ? *err : (dfs_error_t){0};
    if (code == 0 && result)
        version_info_of_result (result, &slot->removal->info);
    if (++batch->done == batch->n)
        op_end (&batch->op, 0, NULL, NULL, 0);
    else if (batch->next < batch->n)
        start_next (slot);
}

static void batch_begin (op_t *op)
{
    batch_t *batch = (batch_t *)op;

    for (size_t i = 0; i < batch->n_slots; i++) {
        batch->slots[i] = (slot_t){
            .change = {.build = build_removal, .done = on_removed}, .batch = batch};
        start_next (&batch->slots[i]);
    }
}

static void batch_abort (op_t *op, int code, const char *text)
{
    batch_t *batch = (batch_t *)op;

    for (size_t i = 0; i < batch->n_slots; i++)
        changes_drop (op->dfs->changes, &batch->slots[i].change);
    op_end (op, code, text, NULL, 0);
}

static int run_batch (dfs_t *dfs, dfs_removal_t *removals, size_t n, dfs_error_t *err)
{
    static const op_kind_t kind = {.begin = batch_begin, .abort = batch_abort};
    batch_t batch = {
        .removals = removals, .n = n, .n_slots = n < IN_FLIGHT ? n : IN_FLIGHT};
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    batch.slots = memory_zalloc (batch.n_slots * sizeof *batch.slots);
    rc = call_run (&call, &batch.op, &kind, err);
    free (batch.slots);
    call_end (&call);
    return rc;
}

int dfs_versions_remove (dfs_t *dfs, dfs_removal_t *removals, size_t n,
                         dfs_error_t *err)
{
    const dfs_error_t *first = NULL;
    dfs_error_t why = {0};

    for (size_t i = 0; i < n; i++) {
        removals[i].err.code = UNANSWERED;
        removals[i].info = (dfs_version_info_t){0};
    }
    if (n > 0)
        run_batch (dfs, removals, n, &why);
    for (size_t i = 0; i < n; i++) {
        if (removals[i].err.code == UNANSWERED)
            removals[i].err = why;
        if (!first && removals[i].err.code < 0)
            first = &removals[i].err;
    }
    return first ? fail_from (err, first->code, first) : 0;
}

/* --- locks --- */

int dfs_version_set_lock (dfs_t *dfs, const char *path, const char *id,
                          const dfs_object_lock_t *lock, int fields, dfs_error_t *err)
{
    const bool retention = fields & DFS_OBJECT_RETENTION;
    const bool retains = retention && lock->mode != DFS_RETENTION_NONE;
    const Dfs__Op *op =
        OP (object_lock, .path = BYTES (path), .has_version_id = id != NULL,
            .version_id = BYTES (id), NONZERO (set_retention, retention),
            .has_mode = retains, .mode = (Dfs__RetentionMode)lock->mode,
            .has_until_ns = retains, .until_ns = lock->until_ns,
            .has_hold = (fields & DFS_OBJECT_LEGAL_HOLD) != 0, .hold = lock->legal_hold,
            NONZERO (bypass, (fields & DFS_OBJECT_BYPASS) != 0));

    return at_change (dfs, op, err);
}
