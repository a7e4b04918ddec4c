/* SPDX-License-Identifier: MPL-2.0 */
/* Drives a restore through its passes. A small restore takes one log entry. A larger
 * restore is a job, and only one such job runs at a time.
 *
 * The client sends the entries of the passes that change nothing. If the client
 * disappears, the leader cancels the job. Once the check pass has succeeded, the
 * restore is decided, and the leader completes it even without the client. */
#include "broker/namespace/restore/restore.h"

#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/admin/audit.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/time_index.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/job.h"
#include "broker/namespace/restore/restore_links.h"
#include "broker/namespace/restore/restore_private.h"
#include "common/units.h"
#include "msgs/check.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

enum {
    STEP_MIN = 256,
    STEP_MAX = 4096, /* leaves room for one change of policy within ENTRY_RECORDS */
    NAME_BUDGET = 32 * 1024 * 1024,
};
#define ABANDONED_NS        (30 * SEC) /* short, because other clients' changes wait */
#define LEVEL2_ABANDONED_NS (600 * SEC)

enum {
    FIND = DFS__RESTORE_PASS__RESTORE_FIND,
    CHECK = DFS__RESTORE_PASS__RESTORE_CHECK,
    REMOVE = DFS__RESTORE_PASS__RESTORE_REMOVE,
    ADD = DFS__RESTORE_PASS__RESTORE_ADD,
};
static const pass_t *const passes[] = {[FIND] = &restore_find_pass,
                                       [CHECK] = &restore_check_pass,
                                       [REMOVE] = &restore_remove_pass,
                                       [ADD] = &restore_add_pass};

bool restore_needs_leader (const Dfs__RecJob *job, uint64_t now)
{
    if (!job->restore)
        return job->seen_ns + LEVEL2_ABANDONED_NS < now;
    return job->restore->index || job->seen_ns + ABANDONED_NS < now ||
           job->seen_ns > now + ABANDONED_NS; /* log time has gone back */
}

/* --- the passes --- */

static int attach (restore_t *r, Dfs__RecJob *job, dfs_error_t *err)
{
    op_t *op = r->op;

    r->job = job;
    r->state = job->restore;
    if (!r->state)
        return broken (op->view, err, DFS_EDAMAGED, "a job record is malformed",
                       job->index);
    r->report = r->state->report;
    r->reads_all = access_everywhere (op->view, op->scratch, SUBJECT (r->state->user),
                                      ACCESS_READ_IN);
    int rc = restore_reserve (r, err);
    if (rc == 0 && r->state->index)
        rc = restore_find_bucket (r, job->to_base, err);
    return rc < 0 ? rc : restore_set_point (r, job->at, err);
}

static int start (restore_t *r, int pass, dfs_error_t *err)
{
    r->state->pass = (Dfs__RestorePass)pass;
    return restore_start (r, passes[pass], err);
}

static int continue_pass (restore_t *r, dfs_error_t *err)
{
    return restore_walk (r, passes[r->state->pass], err);
}

static int find_target (restore_t *r, const Dfs__OpRestore *request, place_t *to,
                        dfs_error_t *err)
{
    int rc =
        walk (r->op->view, r->op->scratch, WHERE_TO (request), WALK_PARENTS, to, err);

    if (rc == 0)
        rc = restore_find_bucket (r, to->parent ? to->parent : to->inode, err);
    if (rc == 0 && to->name_len == 0 &&
        (to->type != DFS__FILE_TYPE__FILE_DIRECTORY || to->inode != r->state->source))
        return fail_reason (err, DFS_EINVAL, REASON_RESTORE_OVER_ROOT);
    return rc == 0 && to->inode && request->no_replace ? refuse (err, DFS_EEXIST) : rc;
}

static void set_target (restore_t *r, const place_t *to)
{
    const ProtobufCBinaryData name = {to->name_len, (uint8_t *)(uintptr_t)to->name};

    set_field (r->job, to_base, to->rest_len ? 0 : to->parent);
    set_field (r->job, to, name);
    set_field (r->state, target, to->inode);
}

/* Refuses the restore because of the first name that cannot be restored. */
static int refuse_first (const restore_t *r, dfs_error_t *err)
{
    const Dfs__RecRestore *state = r->state;

    if (state->first_reason)
        return reason_fail (err, state->first_code, state->first_reason);
    if (namespace_level (r->op->ns) >= FEATURE_REASONS) /* begun before the upgrade */
        return fail_reason (err, state->first_code, REASON_RESTORE_FAILED_EARLIER);
    return fail (err, state->first_code, "%s", state->first_text);
}

/* Runs the passes that change nothing. Returns 1 with the target's place if the restore
 * can be done, 0 if the entry is full, or a negative code. */
static int examine (restore_t *r, const Dfs__OpRestore *request, place_t *to,
                    dfs_error_t *err)
{
    Dfs__RecRestore *state = r->state;
    int rc = find_target (r, request, to, err);

    if (rc == 0 && (to->inode != state->target ||
                    (to->rest_len ? 0 : to->parent) != r->job->to_base))
        rc = fail_reason (err, DFS_ECONFLICT, REASON_RESTORE_PATH_CHANGED);
    if (rc == 0 && (int)state->pass == FIND) {
        if ((rc = continue_pass (r, err)) <= 0)
            return rc;
        const uint64_t at = restore_find_result (r);
        state->n_runs = 0;
        rc = at ? restore_set_point (r, at, err)
                : fail_reason (err, DFS_EEXIST, REASON_RESTORE_PATH_EXISTS);
        if (rc == 0)
            rc = start (r, CHECK, err);
    }
    if (rc < 0 || (rc = continue_pass (r, err)) <= 0)
        return rc;
    if (!request->at && !state->deleted && !r->report->back && !r->report->failed)
        return fail_reason (err, DFS_EEXIST, REASON_RESTORE_PATH_EXISTS);
    if (state->first_code && !request->partial)
        return refuse_first (r, err);
    rc = restore_check_parents (r, WHERE (request), to, err);
    if (rc == 0)
        rc = restore_check_target_key (r, WHERE (request), to, err);
    if (rc == 0)
        rc = restore_check_totals (r, to, err);
    return rc < 0 ? rc : 1;
}

/* Runs the passes that modify the tree. PATH and TO are set only in the entry that
 * decides the restore. Returns 1 at the end of the passes, 0 if the entry is full, or a
 * negative code, which marks the namespace as broken. */
static int modify (restore_t *r, const where_t *path, place_t *to, dfs_error_t *err)
{
    op_t *op = r->op;
    const uint64_t index = op->index;
    const uint32_t user = op->user;
    int rc = 0;

    op->index = r->state->index;
    op->user = r->state->user; /* the leader's own entries have no user */
    if (to && (rc = restore_parents (r, path, to, err)) == 0) {
        set_target (r, to);
        rc = start (r, r->state->removes ? REMOVE : ADD, err);
    }
    if (rc == 0 && (int)r->state->pass == REMOVE && (rc = continue_pass (r, err)) > 0)
        rc = start (r, ADD, err);
    if (rc == 0 && (int)r->state->pass == ADD)
        rc = continue_pass (r, err);
    op->index = index;
    op->user = user;
    past_alter (op);
    /* An entry has one audit record, and that of --permissions also names the path. */
    const bool audited = to && r->state->permissions && r->report->permissions;
    if (rc >= 0 && !audited && r->protected &&
        audit_write (op, r->state->user, REASON (REASON_AUDIT_RESTORE_PRIVATE), err) <
            0)
        rc = err->code;
    op->view->broken |= rc < 0;
    return rc;
}

/* --- the job --- */

/* Sets the counters through which path walks and pruning learn of the running job ID.
 * An ID of 0 clears them. A dry run blocks no walk. */
static void publish (restore_t *r, uint64_t id)
{
    uint64_t *counters = r->op->ns->counters;
    const Dfs__RecRestore *state = r->state;

    counters[C_RESTORE_JOB] = id;
    counters[C_RESTORE_INDEX] = id ? state->index : 0;
    counters[C_RESTORE_ROOT] = !id || state->dry_run ? 0
                               : state->index        ? r->job->made[0]
                                                     : state->target;
}

/* Moves the notes of this entry to its result, which also gets the counts so far. */
static void reply (restore_t *r)
{
    op_t *op = r->op;

    op->result->restore = arena_dup (op->scratch, r->report, sizeof *r->report);
    r->report->n_notes = 0;
    if (r->state->index)
        set_field (op->result, version, r->state->index);
}

static int suspend (restore_t *r, dfs_error_t *err)
{
    op_t *op = r->op;
    uint64_t id = op->ns->counters[C_RESTORE_JOB];
    uint8_t key[KEY_MAX];

    set_field (r->job, seen_ns, op->time);
    int rc =
        id ? table_write (op, T_JOB, key, key_id (key, id), &r->job->base, PUT_ANY, err)
           : job_add (op, r->job, err);
    id = id ? id : op->result->job;
    op->result->has_job = r->state->index != 0; /* the leader steps a decided job */
    op->result->job = id;
    set_field (op->result, goes_on,
               r->state->index ? r->state->index | RESTORE_DECIDED : id);
    publish (r, id);
    return rc;
}

static int release (restore_t *r, dfs_error_t *err)
{
    publish (r, 0);
    return restore_links_release (r->op, r->state->key, err);
}

/* Ends the client's entry. OUTCOME is 1 at the end of the restore, 0 if the restore
 * continues, or the code of WHY. A refusal goes into the result, because the entry may
 * have written records. */
static int finish_entry (restore_t *r, int outcome, const dfs_error_t *why,
                         dfs_error_t *err)
{
    op_t *op = r->op;
    const uint64_t id = op->ns->counters[C_RESTORE_JOB];
    uint8_t key[KEY_MAX];

    if (op->view->broken)
        return fail_from (err, why->code, why);
    if (r->preview) /* the entry itself reports any other refusal, and ends the job */
        return r->denied ? fail_from (err, why->code, why) : 0;
    reply (r);
    if (outcome == 0)
        return suspend (r, err);
    if (outcome < 0)
        op_set_refusal (op, outcome, why);
    int rc = id ? table_del (op, T_JOB, key, key_id (key, id), err) : 0;
    op->ns->counters[C_JOBS] -= id != 0;
    return rc < 0 ? rc : release (r, err);
}

static int advance (restore_t *r, const Dfs__OpRestore *request, dfs_error_t *err)
{
    dfs_error_t why = {0};
    place_t to;
    int rc;

    if (r->preview)
        rc = r->state->index || r->reads_all ? 0 : examine (r, request, &to, &why);
    else if (r->state->index)
        rc = modify (r, NULL, NULL, &why);
    else if ((rc = examine (r, request, &to, &why)) > 0 && !r->state->dry_run) {
        set_field (r->state, index, r->op->index);
        rc = modify (r, WHERE (request), &to, &why);
        if (rc >= 0 && r->state->permissions && r->report->permissions &&
            audit_write (r->op, r->state->user,
                         REASON (REASON_AUDIT_RESTORE_PERMISSIONS,
                                 reason_path (request->to_base, request->to.data,
                                              request->to.len)),
                         err) < 0)
            return err->code;
    }
    return finish_entry (r, rc, &why, err);
}

int restore_step (op_t *op, Dfs__RecJob *job, dfs_error_t *err)
{
    restore_t r = {.op = op, .arena = arena_new (NAME_BUDGET)};
    int rc = attach (&r, job, err);

    op->limit = op->limit < STEP_MAX ? op->limit : STEP_MAX;
    if (rc == 0)
        rc = r.state->index ? modify (&r, NULL, NULL, err) : 1;
    if (rc == 0)
        publish (&r, op->ns->counters[C_RESTORE_JOB]);
    else if (rc > 0 && release (&r, err) < 0)
        rc = err->code;
    arena_destroy (&r.arena);
    return rc;
}

/* --- the first entry --- */

static Dfs__RecJob *new_job (op_t *op, const Dfs__OpRestore *request)
{
    Dfs__RecJob *job = message_new (op->scratch, rec_job);
    Dfs__RecRestore *state = job->restore = message_new (op->scratch, rec_restore);

    job->kind = DFS__JOB_KIND__JOB_ROLLBACK;
    set_field (job, session, op->session);
    job->at = op->ns->applied;
    state->pass = (Dfs__RestorePass)CHECK;
    state->user = op->user;
    /* The flag keeps this key of the table `copied` distinct from inode numbers. */
    state->key = op->index | RESTORE_DECIDED;
    state->n_sums = 2;
    state->report = message_new (op->scratch, restore_report);
    message_tell (state, partial, request->partial);
    message_tell (state, dry_run, request->dry_run);
    message_tell (state, permissions, request->permissions);
    message_tell (state->report, rewrites,
                  namespace_level (op->ns) >= FEATURE_RESTORE_REWRITES);
    return job;
}

static int begin (restore_t *r, const Dfs__OpRestore *request, dfs_error_t *err)
{
    dfs_error_t why = {0};
    place_t to;
    int rc = restore_gate_history (r->op, err);

    if (rc == 0)
        rc = attach (r, new_job (r->op, request), err);
    if (rc == 0)
        rc = restore_find_source (r, request, err);
    if (rc == 0)
        rc = find_target (r, request, &to, err);
    if (rc < 0)
        return rc;
    set_target (r, &to);
    const bool same_path =
        request->path_base == request->to_base &&
        request->path.len == request->to.len &&
        (request->to.len == 0 ||
         memcmp (request->path.data, request->to.data, request->to.len) == 0);
    message_tell (r->state, in_place, same_path || to.inode == r->state->source);
    if (namespace_level (r->op->ns) < FEATURE_RESTORE_IN_PLACE)
        return restore_check_level2_access (r, err);
    rc = start (r, (int)r->state->pass, &why);
    return rc < 0 ? finish_entry (r, rc, &why, err) : advance (r, request, err);
}

/* --- the client's later entries --- */

static int resume (restore_t *r, const Dfs__OpRestore *request, dfs_error_t *err)
{
    op_t *op = r->op;
    const uint64_t *counters = op->ns->counters;
    const bool decided = restore_gate_is_decided (op, request);
    uint8_t key[KEY_MAX];
    Dfs__RecJob *job;

    if (decided && counters[C_RESTORE_INDEX] != (request->job & ~RESTORE_DECIDED)) {
        /* The leader has already finished the job. */
        set_field (op->result, version, request->job & ~RESTORE_DECIDED);
        return 0;
    }
    int rc = table_read (op->view, T_JOB, key,
                         key_id (key, decided ? counters[C_RESTORE_JOB] : request->job),
                         &dfs__rec_job__descriptor, op->scratch, &job, err);
    if (rc <= 0)
        return rc < 0 ? rc : fail_reason (err, DFS_ESTALE, REASON_RESTORE_CANCELED);
    if (job->kind == DFS__JOB_KIND__JOB_RESTORE) /* begun before the upgrade */
        return r->preview ? 0 : restore_level2 (op, request, err);
    if (job->kind != DFS__JOB_KIND__JOB_ROLLBACK || job->session != op->session)
        return fail_reason (err, DFS_EINVAL, REASON_RESTORE_OF_OTHER);
    rc = attach (r, job, err);
    return rc < 0 ? rc : advance (r, request, err);
}

static int run_entry (op_t *op, const Dfs__OpRestore *request, bool preview,
                      dfs_error_t *err)
{
    if (request->max_records < STEP_MIN || request->max_records > ENTRY_RECORDS)
        return fail_reason (err, DFS_EINVAL, REASON_STEP_LIMIT_INVALID, STEP_MIN,
                            ENTRY_RECORDS);
    restore_t r = {.op = op, .arena = arena_new (NAME_BUDGET), .preview = preview};
    op->limit = request->max_records < STEP_MAX ? request->max_records : STEP_MAX;
    int rc = request->job ? resume (&r, request, err) : begin (&r, request, err);
    op->limit = ENTRY_RECORDS;
    arena_destroy (&r.arena);
    return rc;
}

int op_restore (op_t *op, const Dfs__OpRestore *request, dfs_error_t *err)
{
    return namespace_level (op->ns) < FEATURE_RESTORE_IN_PLACE
               ? restore_level2 (op, request, err)
               : run_entry (op, request, false, err);
}

int restore_preview (op_t *op, const Dfs__OpRestore *request, dfs_error_t *err)
{
    return access_everywhere (op->view, op->scratch, SUBJECT (op->user),
                              ACCESS_READ_IN) &&
                   !request->job
               ? 0
               : run_entry (op, request, true, err);
}
