/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/admin/audit.h"
#include "broker/namespace/admin/catalog_ops.h"
#include "broker/namespace/admin/cluster_keys.h"
#include "broker/namespace/admin/file_servers.h"
#include "broker/namespace/admin/leap.h"
#include "broker/namespace/admin/mutes.h"
#include "broker/namespace/admin/scheduled_backups.h"
#include "broker/namespace/admin/policy.h"
#include "broker/namespace/admin/upgrade.h"
#include "broker/namespace/content/carried.h"
#include "broker/namespace/content/reclaim.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/format_level.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/state_hash.h"
#include "broker/namespace/db/stored_reason.h"
#include "broker/namespace/db/undo.h"
#include "broker/namespace/events/event_watch.h"
#include "broker/namespace/history/time_index.h"
#include "broker/namespace/job_step.h"
#include "broker/namespace/lifecycle/expiry.h"
#include "broker/namespace/ops/move_check.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/requests.h"
#include "broker/namespace/ops/upload.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/query/attributes.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/file_locks.h"
#include "broker/namespace/records/job.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/restore/restore.h"
#include "broker/namespace/retention/erase.h"
#include "broker/namespace/retention/prune.h"
#include "broker/namespace/retention/retention.h"
#include "broker/namespace/retention/snapshot.h"
#include "broker/namespace/terms.h"
#include "broker/namespace/users/program_keys.h"
#include "broker/namespace/users/users.h"
#include "common/log.h"
#include "msgs/features.h"
#include "msgs/level.h"
#include "msgs/operation.h"

static int apply_op (op_t *op, const Dfs__Op *what, dfs_error_t *err)
{
    const operation_t *row = operation_of (what);

    if (!op->ns->seeded && what->op_case != DFS__OP__OP_SEED)
        return fail_reason (err, DFS_EUNAVAIL, REASON_NOT_SEEDED);
    op->ns->directory = row && row->catalog == CATALOG_CHANGES;
    op->ns->directory_asked = op->ns->directory && row->sender == BY_CLIENT;
#define APPLY(NAME, field, level, sender, check, admit, content, cost, need, transfer, \
              locks, catalog, apply, audit)                                            \
    case DFS__OP__OP_##NAME:                                                           \
        return apply (op, what->field, err);
    switch (what->op_case) {
        OPERATION_TABLE (APPLY)
    default:
        return broken (op->view, err, DFS_EVERSION,
                       "a log entry has an operation from a later release of dfs",
                       op->index);
    }
}

/* Refuses an operation that contradicts its column `transfer`, so that such a bug gives
 * no access away. A move, a link or a copy writes nothing without a decision. */
static int check_transfers (const op_t *op, const Dfs__Op *what, dfs_error_t *err)
{
    const unsigned declared = operation_of (what)->transfers;
    const unsigned needed =
        declared == TRANSFER_ANY || op->ns->undo.len == 0
            ? 0
            : declared & (TRANSFER_MOVE | TRANSFER_LINK | TRANSFER_COPY);

    if (op->view->level < FEATURE_TRANSFER_RULES)
        return 0;
    return op->transfers & ~declared || needed & ~op->transfers
               ? refuse (err, DFS_EPERM)
               : 0;
}

/* The operation as every broker of the level in force reads it: an older program passes
 * over fields that it does not know, so this one does, too. NULL: the level lacks it.
 */
static const Dfs__Op *readable (op_t *op, const Dfs__Op *what)
{
    const ProtobufCMessage *fit = level_downgrade (
        level_of_op (namespace_level (op->ns), what), &what->base, op->scratch);
    const Dfs__Op *out = (const Dfs__Op *)fit;
    bool lacks = !out || (out->op_case == DFS__OP__OP__NOT_SET &&
                          what->op_case != DFS__OP__OP__NOT_SET);
    return lacks ? NULL : out;
}

/* Sets the user of OP, and checks that this user may perform WHAT (or NULL). */
static int authorize (op_t *op, const Dfs__Entry *entry, const Dfs__Op *what,
                      dfs_error_t *err)
{
    int rc = what ? program_keys_impersonate (op, entry->program, err)
                  : fail_reason (err, DFS_EVERSION, REASON_LEVEL_TOO_LOW);
    if (entry->has_caller_uid)
        op->caller = principal_of_uid (&op->ns->catalog, op->user, entry->caller_uid);
    op->caller_uid = entry->author_only ? 0 : entry->caller_uid;
    op->caller_gids = entry->caller_gids;
    op->n_caller_gids = entry->n_caller_gids;
    op->copies = entry->copies;
    return rc < 0 ? rc : access_check_op (op, what, entry->old_gateway, err);
}

/* Undoes the writes of a refused operation. Earlier releases stop at such an entry, so
 * no broker has another result. However, they continue if `records` counts none of the
 * writes, and those must stay at their levels. */
static int roll_back (op_t *op, int code, const dfs_error_t *why, dfs_error_t *err)
{
    if (op->records == 0 &&
        (op->ns->undo.len == 0 || namespace_level (op->ns) < FEATURE_UNDO))
        return 0;
    /* A fault of this broker's disk must not become the result of the entry. */
    if (code == DFS_EDAMAGED || code == DFS_EIO || code == DFS_ESYS ||
        code == DFS_EINTERNAL)
        return fail_from (err, code, why);
    log_warn ("operation_undone", "index=%llu code=%s", (unsigned long long)op->index,
              dfs_error_name (code));
    return undo_apply (op, err);
}

/* Runs the operation; what it refuses becomes the result. */
static int decide (op_t *op, const Dfs__Entry *entry, dfs_error_t *err)
{
    dfs_error_t refusal = {0};
    const Dfs__Op *what = readable (op, entry->op);
    undo_begin (op->ns);
    op->view->changing = what && what->op_case != DFS__OP__OP_RESTORE;
    int rc = authorize (op, entry, what, &refusal);
    op->view->checked = op->checked;
    if (rc == 0 && entry->fence && namespace_level (op->ns) >= FEATURE_LOCK_FENCING)
        rc = file_locks_check_fence (op, entry->fence, &refusal);
    if (rc == 0)
        rc = apply_op (op, what, &refusal);
    op->view->checked = NULL;
    op->view->changing = false;
    if (rc == 0)
        rc = check_transfers (op, what, &refusal);
    if (rc == 0)
        rc = carried_store (op, what, &refusal);
    if (rc == 0)
        rc = expiry_finish (op, &refusal);
    if (rc == 0)
        rc = access_ensure_anonymous (op, what, &refusal);
    if (rc == 0)
        rc = audit_record_op (op, what, &refusal);
    event_watch_finish (op, rc < 0);
    if (op->view->broken) {
        if (err)
            *err = refusal;
        return refusal.code < 0 ? refusal.code : DFS_EINTERNAL;
    }
    if (rc < 0) {
        const int undone = roll_back (op, rc, &refusal, err);
        if (undone < 0)
            return undone;
        Dfs__OpResult *result = op->result;
        op_set_refusal (op, rc, &refusal);
        result->has_job = result->has_version = result->has_inode = result->has_size =
            0;
    } else if (!op->result->has_version)
        set_field (op->result, version, op->index);
    return 0;
}

static int apply_entry (op_t *op, const Dfs__Entry *entry, Dfs__OpResult **result,
                        dfs_error_t *err)
{
    Dfs__RecSession session;
    int rc = request_begin (op, entry, &session, result, err);
    if (rc != 0)
        return rc < 0 ? rc : 0;
    rc = decide (op, entry, err);
    if (rc == 0)
        rc = request_end (op, entry, &session, err);
    *result = op->result;
    return rc;
}

/* Replaces the DFS_EXDEV of a rename in REPLY if a copy would lose a setting. REPLY may
 * be the stored result of a repeated request, whose user has not been checked yet. */
static int review_move (op_t *op, const Dfs__Entry *entry, Dfs__OpResult *reply,
                        dfs_error_t *err)
{
    if (reply->code != DFS_EXDEV || entry->op->op_case != DFS__OP__OP_RENAME ||
        entry->op->rename->exchange || entry->op->rename->inner)
        return 0;
    dfs_error_t why = {0};
    int rc = authorize (op, entry, entry->op, &why);
    if (rc == 0)
        rc = move_check (op, entry, &why);
    if (op->view->broken)
        return fail_from (err, rc < 0 ? rc : DFS_EINTERNAL, &why);
    if (rc < 0) {
        reply->code = rc;
        reply->text = arena_dup (op->scratch, why.text, strlen (why.text));
        reply->reason = reason_of_error (&why, arena_allocator (op->scratch));
    }
    return 0;
}

/* Returns a deep copy of MESSAGE, or NULL. */
static void *copy_message (arena_t *arena, const ProtobufCMessage *message)
{
    size_t len = protobuf_c_message_get_packed_size (message);
    uint8_t *packed = arena_alloc (arena, len + 1);

    if (!packed)
        return NULL;
    protobuf_c_message_pack (message, packed);
    return protobuf_c_message_unpack (message->descriptor, arena_allocator (arena), len,
                                      packed);
}

/* Copies the result to the caller's arena. What was decided and is remembered does not
 * depend on how much room the caller has. */
static int hand_over (arena_t *arena, Dfs__OpResult **result, dfs_error_t *err)
{
    Dfs__OpResult *to = arena_dup (arena, *result, sizeof **result);
    if (!to)
        return fail (err, DFS_ENOMEM, "out of memory for the result of an operation");
    if (to->lock)
        to->lock = arena_dup (arena, to->lock, sizeof *to->lock);
    if (to->restore && !(to->restore = copy_message (arena, &to->restore->base)))
        return fail (err, DFS_ENOMEM, "out of memory for the result of an operation");
    if (to->object && !(to->object = copy_message (arena, &to->object->base)))
        return fail (err, DFS_ENOMEM, "out of memory for the result of an operation");
    stored_reason_show_result (arena, to);
    if (to->n_missing) {
        to->missing =
            arena_dup (arena, to->missing, to->n_missing * sizeof *to->missing);
        for (size_t i = 0; to->missing && i < to->n_missing; i++) {
            ProtobufCBinaryData *m = &to->missing[i];
            m->data = arena_dup (arena, m->data, m->len);
            if (!m->data)
                to->missing = NULL;
        }
        if (!to->missing)
            return fail (err, DFS_ENOMEM,
                         "out of memory for the result of an operation");
    }
    *result = to;
    return 0;
}

/* Adds the attributes of the inode after the entry to RESULT. CHECKED is the operation,
 * or NULL for a repeated request, whose access was not checked again. */
static int tell_attributes (namespace_t *ns, uint32_t user, const Dfs__Op *checked,
                            arena_t *arena, Dfs__OpResult *result, dfs_error_t *err)
{
    const Dfs__Op__OpCase kind = checked ? checked->op_case : DFS__OP__OP__NOT_SET;
    const bool locks = kind == DFS__OP__OP_LOCK && /* an unlock needs no permission */
                       (checked->lock->lock->type == DFS__LOCK_TYPE__LOCK_READ ||
                        checked->lock->lock->type == DFS__LOCK_TYPE__LOCK_WRITE);
    const uint64_t inode = locks ? checked->lock->inode : result->inode;
    Dfs__RecInode *rec;

    if (!(locks || result->has_inode) || (result->has_code && result->code < 0))
        return 0;
    int rc = inode_read (&ns->view, ns->scratch, inode, &rec, err);
    if (locks)
        set_field (result, released,
                   file_locks_released (ns, ns->touched.session, checked->lock,
                                        rc > 0 ? rec->parent : 0));
    if (rc <= 0)
        return rc;
    rc = attributes_new (&ns->view, arena, inode, rec, false, &result->attr, err);
    if (rc == 0 && ((kind == DFS__OP__OP_MAKE && checked->make->exclusive) ||
                    (kind == DFS__OP__OP_SETATTR && checked->setattr->n_xattrs > 0)))
        rc = xattrs_describe_small (&ns->view, arena, rec, result->attr, err);
    if (rc == 0)
        rc = expiry_describe (&ns->view, ns->scratch, rec, arena, result->attr, err);
    return rc < 0 ? rc
                  : access_redact (&ns->view, ns->scratch, SUBJECT (user), result->attr,
                                   NULL, true, err);
}

int namespace_apply (namespace_t *ns, uint64_t index, uint64_t term, const void *data,
                     size_t len, arena_t *arena, Dfs__OpResult **result,
                     dfs_error_t *err)
{
    if (ns->view.broken)
        return fail (err, DFS_EINTERNAL,
                     "the metadata database is unusable after an earlier error");
    if (index != ns->applied + 1)
        return fail (err, DFS_EINTERNAL,
                     "log entry %llu is out of order: the last applied entry is %llu",
                     (unsigned long long)index, (unsigned long long)ns->applied);
    int rc = state_begin (ns, err);
    if (rc < 0)
        return rc;
    arena_reset (ns->scratch);
    op_t op = {.ns = ns, .view = &ns->view, .index = index, .limit = ENTRY_RECORDS};
    op.scratch = ns->scratch;
    op.result = arena_alloc (ns->scratch, sizeof *op.result);
    assert (op.result);
    dfs__op_result__init (op.result);
    *result = op.result;
    ns->n_effects = ns->n_changed_chunks = 0;
    ns->lock_effects = LOCKS_UNAFFECTED;
    ns->directory = ns->directory_asked = false;
    ns->touched.session = 0;
    ns->touched.n = 0;
    ns->touched.all = false;
    const Dfs__Op *checked = NULL;
    bool attr = false;
    if (term != ns->term)
        rc = terms_end_epoch (&op, err);
    if (rc == 0 && len > 0) { /* an empty entry only moves the index */
        Dfs__Entry *entry =
            dfs__entry__unpack (arena_allocator (ns->scratch), len, data);
        if (!entry)
            return broken (&ns->view, err, DFS_EDAMAGED, "cannot decode a log entry",
                           index);
        if (entry->version != 1)
            return broken (&ns->view, err, DFS_EVERSION,
                           "a log entry is from a later release of dfs", index);
        if (entry->has_hash_index && entry->has_hash && entry->hash.len == 16)
            state_hash_said (ns, entry->hash_index, entry->hash.data);
        uint64_t before = ns->counters[C_TIME];
        const uint64_t ways_epoch = ns->view.ways_epoch;
        if (ns->view.observer)
            tentative_begin_entry (ns->view.observer, entry->session, index);
        const int corrected = leap_apply (&op, entry, err);
        op.session = ns->touched.session = entry->session;
        op.user = op.asker = entry->user;
        attr = entry->attr;
        ns->view.token = entry->token;
        rc = corrected < 0 ? corrected : apply_entry (&op, entry, result, err);
        checked = *result == op.result ? entry->op : NULL;
        if (corrected > 0) /* any entry can carry a correction */
            ns->directory = ns->directory_asked = true;
        if (rc == 0)
            rc = time_index_add (&op, before, err);
        if (rc == 0)
            rc = review_move (&op, entry, *result, err);
        /* A moved directory changes the permissions of inodes that were not written. */
        if (ns->view.observer && ways_epoch != ns->view.ways_epoch)
            tentative_write_all (ns->view.observer);
        format_level_clear_counters (ns);
        view_follow (&ns->view, namespace_level (ns), ns->counters, C_COUNT);
    }
    if (rc < 0) {
        ns->view.broken = true;
        ns->view.token = NULL;
        return rc;
    }
    ns->applied = index;
    ns->term = term;
    ns->dirty = true;
    state_hash_remember (ns);
    if (attr && op.previous)
        set_field (*result, previous, op.previous);
    rc = hand_over (arena, result, err);
    if (rc == 0 && attr)
        rc = tell_attributes (ns, op.user, checked, arena, *result, err);
    ns->view.token = NULL;
    return rc;
}

int namespace_entry_failed (uint64_t index, dfs_error_t *err)
{
    const unsigned long long n = index;

    if (error_full (err->code) || err->code == DFS_EVERSION)
        return wrap (err, "cannot apply log entry %llu", n);
    return wrap (err,
                 "cannot apply log entry %llu (if it fails on every broker, run "
                 "'dfs-cluster recover --before %llu DIR')",
                 n, n);
}

/* Decides ENTRY, a restore or a lock test, at the log time NOW without writing. */
static int preview (namespace_t *ns, const Dfs__Entry *entry, uint64_t now,
                    Dfs__OpResult *result, dfs_error_t *err)
{
    op_t op = {.ns = ns,
               .view = &ns->view,
               .index = ns->applied + 1,
               .time = MAX (now, ns->counters[C_TIME]),
               .session = entry->session,
               .user = entry->user,
               .asker = entry->user,
               .scratch = ns->scratch,
               .result = result};
    const int rc = authorize (&op, entry, entry->op, err);

    if (rc < 0)
        return rc;
    return entry->op->op_case == DFS__OP__OP_LOCK
               ? op_lock (&op, entry->op->lock, err)
               : restore_preview (&op, entry->op->restore, err);
}

int namespace_preview (namespace_t *ns, const void *data, size_t len, dfs_error_t *err)
{
    Dfs__OpResult result = DFS__OP_RESULT__INIT;

    if (ns->view.broken || state_begin (ns, err) < 0)
        return refuse (err, DFS_EAGAIN);
    arena_reset (ns->scratch);
    const Dfs__Entry *entry =
        dfs__entry__unpack (arena_allocator (ns->scratch), len, data);
    return entry ? preview (ns, entry, 0, &result, err) : refuse (err, DFS_ENOMEM);
}

int namespace_test_lock (namespace_t *ns, const Dfs__Entry *entry, Dfs__Lock *conflict,
                         dfs_error_t *err)
{
    Dfs__OpResult result = DFS__OP_RESULT__INIT;

    assert (entry->op->lock->test);
    if (ns->view.broken || !ns->seeded || state_begin (ns, err) < 0)
        return refuse (err, DFS_EAGAIN);
    arena_reset (ns->scratch);
    const int rc = preview (ns, entry, entry->time_ns, &result, err);
    if (rc != DFS_EINUSE || !result.lock)
        return rc;
    result.lock->base = conflict->base; /* unknown fields are in the scratch arena */
    *conflict = *result.lock;
    return 0;
}
