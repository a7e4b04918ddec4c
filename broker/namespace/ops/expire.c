/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpExpire, on the storage thread. The entry takes the due rows from the
 * head of the table `expiry`, checks the current rules, and then deletes as a client
 * would. Each row is removed or moves into the future, so the leader never repeats an
 * entry in vain. */
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/lifecycle/expiry.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/version_ops.h"

enum { ROW_RECORDS = 16 }; /* the charge for a row, which may write nothing */

bool namespace_expiry_due (namespace_t *self, uint64_t now)
{
    uint64_t due, inode;

    return state_begin (self, NULL) == 0 && !self->counters[C_RESTORE_JOB] &&
           expiry_first (&self->view, &due, &inode, NULL) > 0 &&
           due <= namespace_confirmed (self, MAX (now, self->counters[C_TIME]));
}

static int abort_upload (op_t *op, const where_t *upload, dfs_error_t *err)
{
    Dfs__OpUnlink unlink = DFS__OP_UNLINK__INIT;

    unlink.path =
        (ProtobufCBinaryData){upload->len, (uint8_t *)(uintptr_t)upload->path};
    set_field (&unlink, path_base, upload->base);
    set_field (&unlink, recursive, true);
    return op_unlink (op, &unlink, err);
}

static int carry_out (op_t *op, const expiry_plan_t *plan, dfs_error_t *err)
{
    switch (plan->target) {
    case TARGET_UPLOAD:
        return abort_upload (op, &plan->upload, err);
    case TARGET_CURRENT:
        return version_unlink (op, &plan->key, err);
    default:
        return version_delete (op, &plan->key, &plan->version, false, err);
    }
}

/* Adds the cost of the lookups along the key to *COST. */
static int expire (op_t *op, uint64_t inode, unsigned *cost, dfs_error_t *err)
{
    expiry_plan_t plan;
    int rc = expiry_plan (op->view, op->scratch, inode, &plan, err);
    const uint64_t due =
        expiry_plan_time (&plan, op_confirmed (op), op->ns->counters[C_RUNNING]);

    for (size_t i = 0; rc == 0 && plan.due != EXPIRY_NEVER && i < plan.key.len; i++)
        *cost += plan.key.path[i] == '/';
    if (rc == 0 && due > op_confirmed (op))
        return expiry_set (op, inode, due, err);
    if (rc == 0 && (rc = expiry_set (op, inode, EXPIRY_NEVER, err)) == 0)
        rc = carry_out (op, &plan, err);
    if (rc < 0 && !op->view->broken)
        return expiry_set (op, inode, op_confirmed (op) + EXPIRY_RETRY_NS, err);
    return rc;
}

int op_expire (op_t *op, const Dfs__OpExpire *request, dfs_error_t *err)
{
    const unsigned limit =
        request->max_records < ENTRY_RECORDS ? request->max_records : ENTRY_RECORDS;
    const Dfs__OpResult empty = *op->result;
    arena_t *const scratch = op->scratch;
    unsigned cost = 0;
    uint64_t due, inode;
    int rc = restore_gate_history (op, err);

    if (rc < 0)
        return rc;
    op->scratch = arena_new (EXPIRY_ARENA); /* holds the records of one row */
    do {
        rc = expiry_first (op->view, &due, &inode, err);
        if (rc <= 0 || due > op_confirmed (op))
            break;
        arena_reset (op->scratch);
        rc = expire (op, inode, &cost, err);
        cost += ROW_RECORDS;
    } while (rc == 0 && op->records + cost < limit);
    arena_destroy (&op->scratch);
    op->scratch = scratch;
    *op->result = empty;
    return rc < 0 ? rc : 0;
}
