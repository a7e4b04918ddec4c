/* SPDX-License-Identifier: MPL-2.0 */
/* Formats, stores and lists the rows of the table `audit`. Writing a row also deletes a
 * few expired rows, so expiry needs no log entries of its own. */
#include "broker/namespace/admin/audit.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "broker/namespace/access/permissions.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/reword.h"
#include "broker/namespace/db/tables.h"
#include "common/units.h"
#include "msgs/operation_table.h"
#include "msgs/path.h"
#include "msgs/rate_limit.h"

enum { TEXT_MAX = 1024, PAGE_ROWS = 1000, EXPIRE_BATCH = 4 };
#define RETENTION_NS (366ULL * 24 * 3600 * SEC)

/* The description of an operation, which stays empty if that needs no record. */
typedef struct note {
    const op_t *op;
    char text[TEXT_MAX];
} note_t;

static const char *const permission_names[] = {"", "read", "add", "write", "manage"};

static void append (note_t *note, const char *fmt, ...)
    __attribute__ ((format (printf, 2, 3)));
static void append (note_t *note, const char *fmt, ...)
{
    size_t at = strlen (note->text);
    va_list ap;

    va_start (ap, fmt);
    vsnprintf (note->text + at, TEXT_MAX - at, fmt, ap);
    va_end (ap);
}

static void append_path (note_t *note, const ProtobufCBinaryData *path, uint64_t base)
{
    char shown[TEXT_MAX];

    if (base)
        append (note, " inode %llu", (unsigned long long)base);
    if (path->len || !base)
        append (note, " %s", path_escape (path->data, path->len, shown, sizeof shown));
}

static void audit_user_edit (note_t *note, const Dfs__OpUserEdit *edit)
{
    static const char *const steps[] = {"?",      "add",    "invite", "disable",
                                        "enable", "remove", "forget"};
    size_t step = (size_t)edit->step;

    if (edit->step == DFS__USER_STEP__USER_GUEST) {
        append (note, "%s comes in by %zu key%s", edit->name, edit->n_keys,
                edit->n_keys == 1 ? "" : "s");
        return;
    }
    append (note, "admin user %s %s%s%s", steps[step < 7 ? step : 0], edit->name,
            edit->admin ? " --admin" : "", edit->gateway ? " --gateway" : "");
    if (edit->step == DFS__USER_STEP__USER_FORGET)
        append (note, " %s", edit->label ? edit->label : "''");
}

static void append_expiry (note_t *note, const Dfs__OpKeyEdit *key)
{
    time_t time = (time_t)(key->expires_ns / SEC);
    char date[32] = "never";
    struct tm tm;

    if (time && gmtime_r (&time, &tm))
        strftime (date, sizeof date, "%Y-%m-%dT%H:%M:%SZ", &tm);
    if (key->has_expires_ns)
        append (note, " --expires %s", date);
}

static void audit_key_edit (note_t *note, const Dfs__OpKeyEdit *key)
{
    if (key->update && !key->owner && !key->has_expires_ns) {
        append (note, "key %s reached its expiry time", key->name);
        return;
    }
    if (key->update) {
        append (note, "key set %s%s%s", key->name, key->owner ? " --owner " : "",
                key->owner ? key->owner : "");
        append_expiry (note, key);
        return;
    }
    append (note, "key %s %s%s", key->remove ? "remove" : "add", key->name,
            key->access ? " --s3" : "");
    if (key->remove)
        return;
    append (note, " --dir");
    append_path (note, &key->path, key->path_base);
    if (key->most < DFS__RIGHT__RIGHT_WRITE)
        append (note, " --%s", permission_names[key->most]);
    if (key->owner)
        append (note, " --owner %s", key->owner);
    if (key->mount)
        append (note, " --mount");
    if (key->invite_ns)
        append (note, " --invite");
    append_expiry (note, key);
}

static void audit_share (note_t *note, const Dfs__OpShare *share)
{
    size_t right = share->has_right ? (size_t)share->right : 0;
    bool revokes = share->has_closed ? !share->closed : !right;

    append (note, revokes ? "unshare" : "share");
    append_path (note, &share->path, share->path_base);
    if (share->who)
        append (note, " %s", share->who);
    if (right > 1 && right < 5)
        append (note, " --%s", permission_names[right]);
    if (share->has_closed)
        append (note, " --private");
    if (share->home)
        append (note, *share->home ? " comes from %s" : " is changed here%s",
                share->home);
}

static void audit_quota_set (note_t *note, const Dfs__OpQuotaSet *quota)
{
    append (note, "quota");
    if (quota->who)
        append (note, " --owner %s", quota->who);
    else
        append_path (note, &quota->path, quota->path_base);
    if (quota->has_bytes)
        append (note, " %llu", (unsigned long long)quota->bytes);
    if (quota->has_files)
        append (note, " --files %llu", (unsigned long long)quota->files);
}

static void append_rate (note_t *note, const char *option, bool present, uint64_t rate)
{
    if (present && rate > 0)
        append (note, " --%s %llu", option, (unsigned long long)rate);
    else if (present)
        append (note, " --%s none", option);
}

static void audit_limit_set (note_t *note, const Dfs__OpLimitSet *set)
{
    const Dfs__RateLimit *limit = set->limit;

    append (note, "admin limit %s", set->name);
    append_rate (note, "read", limit->has_read_bytes, limit->read_bytes);
    append_rate (note, "write", limit->has_write_bytes, limit->write_bytes);
    append_rate (note, "ops", limit->has_ops, limit->ops);
    if (limit->has_priority)
        append (note, " --priority %s", priority_name (limit->priority));
}

static void audit_dir_key (note_t *note, const Dfs__OpDirKey *request)
{
    if (request->step == DFS__DIR_KEY_STEP__DIR_KEY_CREATE)
        append (note, "mkdir --encrypt %s",
                request->key->kind == DFS__DIR_KEY_KIND__DIR_KEY_MANAGED
                    ? "managed"
                    : "end-to-end");
    else if (request->step == DFS__DIR_KEY_STEP__DIR_KEY_REKEY)
        append (note, "rekey");
    else if (request->step == DFS__DIR_KEY_STEP__DIR_KEY_SHRED)
        append (note, "admin encryption shred");
    else
        return;
    append_path (note, &request->path, request->path_base);
}

static void audit_join (note_t *note, const Dfs__OpJoin *join)
{
    append (note, "join from %s", join->label ? join->label : "?");
}

static void audit_user_set (note_t *note, const Dfs__OpUserSet *set)
{
    append (note, "key of %s entered", set->user->name);
}

static void audit_group_edit (note_t *note, const Dfs__OpGroupEdit *edit)
{
    append (note, "admin group %s %s", edit->remove ? "remove" : "add", edit->name);
    for (size_t i = 0; i < edit->n_members; i++)
        append (note, " %s", edit->members[i]);
}

/* Only the step that switches to the new key is audited. */
static void audit_cluster_keys (note_t *note, const Dfs__OpClusterKeys *step)
{
    if (namespace_cluster_keys (note->op->ns)->changed == note->op->index &&
        (step->keys->rewrapping || !step->keys->n_retired))
        append (note, "admin encryption: new master key %016llx",
                (unsigned long long)step->keys->master);
}

static void audit_member_set (note_t *note, const Dfs__OpMemberSet *set)
{
    const Dfs__Member *m = set->member;

    append (note, "%s %s%s",
            m->role == DFS__MEMBER_ROLE__MEMBER_WORKER ? "worker" : "broker", m->name,
            m->removed    ? " removed"
            : m->draining ? " draining"
                          : "");
}

static void audit_policy_set (note_t *note, const Dfs__OpPolicySet *set)
{
    const Dfs__Policy *policy = set->policy;

    if (policy->storage && policy->storage->accepted_replicas > 0)
        append (note, "policy %s: lower fault tolerance accepted for %u replicas",
                policy->name ? policy->name : "?", policy->storage->accepted_replicas);
    else
        append (note, "policy %s: %u copies", policy->name ? policy->name : "?",
                policy->replicas);
}

static void audit_policy_remove (note_t *note, const Dfs__OpPolicyRemove *remove)
{
    append (note, "policy %u: step %d of its removal", remove->id, (int)remove->step);
}

static void audit_policy_past (note_t *note, const Dfs__OpPolicyPast *request)
{
    append (note, "policy %u: how long its past stays", request->id);
}

static void audit_snapshot (note_t *note, const Dfs__OpSnapshot *request)
{
    if (note->op->user && !request->reader)
        append (note, "snapshot create %s", request->name);
}

static void audit_snapshot_remove (note_t *note, const Dfs__OpSnapshotRemove *request)
{
    if (note->op->user)
        append (note, "snapshot remove %s", request->name);
}

static void audit_erase (note_t *note, const Dfs__OpErase *request)
{
    append (note, "admin history prune");
    append_path (note, &request->path, request->path_base);
}

static void audit_reclaim_hold (note_t *note, const Dfs__OpReclaimHold *hold)
{
    append (note, "reclaim %s", hold->held ? "held" : "resumed");
}

static void audit_level (note_t *note, const Dfs__OpLevel *request)
{
    append (note, "admin upgrade to level %u", request->level);
}

#define not_audited(note, body)          (void)0
#define audited_when_applied(note, body) (void)0 /* it calls audit_write itself */

/* The text is stored and hashed, so it must never change: see reword.h. */
static void describe (note_t *note, const Dfs__Op *what)
{
#define AUDIT(NAME, field, level, sender, check, admit, content, cost, need, locks,    \
              catalog, apply, audit)                                                   \
    case DFS__OP__OP_##NAME:                                                           \
        audit (note, what->field);                                                     \
        break;
    switch (what->op_case) {
        OPERATION_TABLE (AUDIT)
    default: /* an unknown operation was not applied */
        break;
    }
}

/* Deletes up to EXPIRE_BATCH rows that are older than a year. */
static int expire_old (op_t *op, dfs_error_t *err)
{
    for (int i = 0; i < EXPIRE_BATCH; i++) {
        uint8_t key[8];
        MDB_val k, v;
        int rc = table_seek (op->view, T_AUDIT, "", 0, &k, &v, err);
        if (rc <= 0)
            return rc;
        const Dfs__RecAudit *rec = dfs__rec_audit__unpack (
            arena_allocator (op->scratch), v.mv_size, v.mv_data);
        if (!rec || k.mv_size != sizeof key)
            return broken (op->view, err, DFS_EDAMAGED, "an audit record is malformed",
                           0);
        if (rec->time_ns + RETENTION_NS >= op->time)
            return 0;
        memcpy (key, k.mv_data, sizeof key);
        rc = table_del (op, T_AUDIT, key, sizeof key, err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

int audit_record_op (op_t *op, const Dfs__Op *what, dfs_error_t *err)
{
    note_t note = {.op = op};

    describe (&note, what);
    return note.text[0] ? audit_write (op, op->user, note.text, err) : 0;
}

int audit_write (op_t *op, uint32_t user, const char *text, dfs_error_t *err)
{
    Dfs__RecAudit rec = DFS__REC_AUDIT__INIT;
    uint8_t key[KEY_MAX];

    rec.time_ns = op->time;
    rec.has_user = user != 0;
    rec.user = user;
    rec.what = (char *)(uintptr_t)text;
    int rc = expire_old (op, err);
    return rc < 0 ? rc
                  : table_write (op, T_AUDIT, key, key_id (key, op->index), &rec.base,
                                 PUT_LAST, err);
}

int namespace_audit (namespace_t *self, const Dfs__Audit *request, uint32_t asker,
                     arena_t *arena, Dfs__AuditReply *out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t len = key_id (key, request->from + 1);
    MDB_val k, v;
    int rc = state_begin (self, err);

    dfs__audit_reply__init (out);
    if (rc == 0 && !principal_is_admin (&self->catalog, asker))
        rc = fail (err, DFS_EPERM, "only administrators can read the audit log");
    out->rows = arena_alloc (arena, PAGE_ROWS * sizeof *out->rows);
    if (rc < 0 || !out->rows)
        return rc < 0 ? rc : fail (err, DFS_ENOMEM, "out of memory for the reply");
    while ((rc = table_seek (&self->view, T_AUDIT, key, len, &k, &v, err)) > 0) {
        uint64_t index = get_be64 (k.mv_data);
        const Dfs__RecAudit *rec =
            dfs__rec_audit__unpack (arena_allocator (arena), v.mv_size, v.mv_data);
        Dfs__AuditRow *row = arena_alloc (arena, sizeof *row);
        if (!rec || !row)
            return fail (err, DFS_EDAMAGED, "cannot decode an audit record");
        len = key_id (key, index + 1);
        if (rec->time_ns < request->since_ns)
            continue;
        if (out->n_rows == PAGE_ROWS) {
            set_field (out, more, true);
            return 0;
        }
        dfs__audit_row__init (row);
        row->index = index;
        row->time_ns = rec->time_ns;
        row->what = reword (arena, reword_audit, rec->what);
        if (!row->what)
            return fail (err, DFS_ENOMEM, "out of memory for the reply");
        if (rec->has_user) {
            const char *name = principal_name (&self->catalog, rec->user);
            row->user = arena_dup (arena, name, strlen (name));
        }
        out->rows[out->n_rows++] = row;
    }
    return rc;
}
