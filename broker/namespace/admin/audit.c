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
#include "msgs/path.h"
#include "msgs/rate_limit.h"

enum { TEXT_MAX = 1024, PAGE_ROWS = 1000, EXPIRE_BATCH = 4 };
#define RETENTION_NS (366ULL * 24 * 3600 * SEC)

static const char *const permission_names[] = {"", "read", "add", "write", "manage"};

static void append (char *out, const char *fmt, ...)
    __attribute__ ((format (printf, 2, 3)));
static void append (char *out, const char *fmt, ...)
{
    size_t at = strlen (out);
    va_list ap;

    va_start (ap, fmt);
    vsnprintf (out + at, TEXT_MAX - at, fmt, ap);
    va_end (ap);
}

static void append_path (char *out, const ProtobufCBinaryData *path, uint64_t base)
{
    char shown[TEXT_MAX];

    if (base)
        append (out, " inode %llu", (unsigned long long)base);
    if (path->len || !base)
        append (out, " %s", path_escape (path->data, path->len, shown, sizeof shown));
}

static void append_user_edit (char *out, const Dfs__OpUserEdit *edit)
{
    static const char *const steps[] = {"?",      "add",    "invite", "disable",
                                        "enable", "remove", "forget"};
    size_t step = (size_t)edit->step;

    if (edit->step == DFS__USER_STEP__USER_GUEST) {
        append (out, "%s comes in by %zu key%s", edit->name, edit->n_keys,
                edit->n_keys == 1 ? "" : "s");
        return;
    }
    append (out, "admin user %s %s%s%s", steps[step < 7 ? step : 0], edit->name,
            edit->admin ? " --admin" : "", edit->gateway ? " --gateway" : "");
    if (edit->step == DFS__USER_STEP__USER_FORGET)
        append (out, " %s", edit->label ? edit->label : "''");
}

static void append_expiry (char *out, const Dfs__OpKeyEdit *key)
{
    time_t time = (time_t)(key->expires_ns / SEC);
    char date[32] = "never";
    struct tm tm;

    if (time && gmtime_r (&time, &tm))
        strftime (date, sizeof date, "%Y-%m-%dT%H:%M:%SZ", &tm);
    if (key->has_expires_ns)
        append (out, " --expires %s", date);
}

static void append_key_edit (char *out, const Dfs__OpKeyEdit *key)
{
    if (key->update && !key->owner && !key->has_expires_ns) {
        append (out, "key %s reached its expiry time", key->name);
        return;
    }
    if (key->update) {
        append (out, "key set %s%s%s", key->name, key->owner ? " --owner " : "",
                key->owner ? key->owner : "");
        append_expiry (out, key);
        return;
    }
    append (out, "key %s %s%s", key->remove ? "remove" : "add", key->name,
            key->access ? " --s3" : "");
    if (key->remove)
        return;
    append (out, " --dir");
    append_path (out, &key->path, key->path_base);
    if (key->most < DFS__RIGHT__RIGHT_WRITE)
        append (out, " --%s", permission_names[key->most]);
    if (key->owner)
        append (out, " --owner %s", key->owner);
    if (key->mount)
        append (out, " --mount");
    if (key->invite_ns)
        append (out, " --invite");
    append_expiry (out, key);
}

static void append_share (char *out, const Dfs__OpShare *share)
{
    size_t right = share->has_right ? (size_t)share->right : 0;
    bool revokes = share->has_closed ? !share->closed : !right;

    append (out, revokes ? "unshare" : "share");
    append_path (out, &share->path, share->path_base);
    if (share->who)
        append (out, " %s", share->who);
    if (right > 1 && right < 5)
        append (out, " --%s", permission_names[right]);
    if (share->has_closed)
        append (out, " --private");
    if (share->home)
        append (out, *share->home ? " comes from %s" : " is changed here%s",
                share->home);
}

static void append_quota (char *out, const Dfs__OpQuotaSet *quota)
{
    append (out, "quota");
    if (quota->who)
        append (out, " --owner %s", quota->who);
    else
        append_path (out, &quota->path, quota->path_base);
    if (quota->has_bytes)
        append (out, " %llu", (unsigned long long)quota->bytes);
    if (quota->has_files)
        append (out, " --files %llu", (unsigned long long)quota->files);
}

static void append_rate (char *out, const char *option, bool present, uint64_t rate)
{
    if (present && rate > 0)
        append (out, " --%s %llu", option, (unsigned long long)rate);
    else if (present)
        append (out, " --%s none", option);
}

static void append_limit (char *out, const Dfs__OpLimitSet *set)
{
    const Dfs__RateLimit *limit = set->limit;

    append (out, "admin limit %s", set->name);
    append_rate (out, "read", limit->has_read_bytes, limit->read_bytes);
    append_rate (out, "write", limit->has_write_bytes, limit->write_bytes);
    append_rate (out, "ops", limit->has_ops, limit->ops);
    if (limit->has_priority)
        append (out, " --priority %s", priority_name (limit->priority));
}

static void append_dir_key (char *out, const Dfs__OpDirKey *request)
{
    if (request->step == DFS__DIR_KEY_STEP__DIR_KEY_CREATE)
        append (out, "mkdir --encrypt %s",
                request->key->kind == DFS__DIR_KEY_KIND__DIR_KEY_MANAGED
                    ? "managed"
                    : "end-to-end");
    else if (request->step == DFS__DIR_KEY_STEP__DIR_KEY_REKEY)
        append (out, "rekey");
    else if (request->step == DFS__DIR_KEY_STEP__DIR_KEY_SHRED)
        append (out, "admin encryption shred");
    else
        return;
    append_path (out, &request->path, request->path_base);
}

/* Writes the audit text of WHAT to OUT, which stays empty for an operation that is not
 * audited. The text is stored and hashed, so it must never change: see reword.h. */
static void describe (const op_t *op, const Dfs__Op *what, char *out)
{
    const Dfs__Member *m;

    switch (what->op_case) {
    case DFS__OP__OP_USER_EDIT:
        append_user_edit (out, what->user_edit);
        break;
    case DFS__OP__OP_JOIN:
        append (out, "join from %s", what->join->label ? what->join->label : "?");
        break;
    case DFS__OP__OP_KEY_EDIT:
        append_key_edit (out, what->key_edit);
        break;
    case DFS__OP__OP_USER_SET:
        append (out, "key of %s entered", what->user_set->user->name);
        break;
    case DFS__OP__OP_GROUP_EDIT:
        append (out, "admin group %s %s", what->group_edit->remove ? "remove" : "add",
                what->group_edit->name);
        for (size_t i = 0; i < what->group_edit->n_members; i++)
            append (out, " %s", what->group_edit->members[i]);
        break;
    case DFS__OP__OP_SHARE:
        append_share (out, what->share);
        break;
    case DFS__OP__OP_CLUSTER_KEYS: /* only the step that switches is audited */
        if (namespace_cluster_keys (op->ns)->changed == op->index &&
            (what->cluster_keys->keys->rewrapping ||
             !what->cluster_keys->keys->n_retired))
            append (out, "admin encryption: new master key %016llx",
                    (unsigned long long)what->cluster_keys->keys->master);
        break;
    case DFS__OP__OP_DIR_KEY:
        append_dir_key (out, what->dir_key);
        break;
    case DFS__OP__OP_QUOTA_SET:
        append_quota (out, what->quota_set);
        break;
    case DFS__OP__OP_LIMIT_SET:
        append_limit (out, what->limit_set);
        break;
    case DFS__OP__OP_MEMBER_SET:
        m = what->member_set->member;
        append (out, "%s %s%s",
                m->role == DFS__MEMBER_ROLE__MEMBER_WORKER ? "worker" : "broker",
                m->name,
                m->removed    ? " removed"
                : m->draining ? " draining"
                              : "");
        break;
    case DFS__OP__OP_POLICY_SET:
        if (what->policy_set->policy->storage &&
            what->policy_set->policy->storage->accepted_replicas > 0)
            append (out, "policy %s: lower fault tolerance accepted for %u replicas",
                    what->policy_set->policy->name ? what->policy_set->policy->name
                                                   : "?",
                    what->policy_set->policy->storage->accepted_replicas);
        else
            append (out, "policy %s: %u copies",
                    what->policy_set->policy->name ? what->policy_set->policy->name
                                                   : "?",
                    what->policy_set->policy->replicas);
        break;
    case DFS__OP__OP_POLICY_REMOVE:
        append (out, "policy %u: step %d of its removal", what->policy_remove->id,
                (int)what->policy_remove->step);
        break;
    case DFS__OP__OP_POLICY_PAST:
        append (out, "policy %u: how long its past stays", what->policy_past->id);
        break;
    case DFS__OP__OP_SNAPSHOT:
        if (op->user && !what->snapshot->reader)
            append (out, "snapshot create %s", what->snapshot->name);
        break;
    case DFS__OP__OP_SNAPSHOT_REMOVE:
        if (op->user)
            append (out, "snapshot remove %s", what->snapshot_remove->name);
        break;
    case DFS__OP__OP_ERASE:
        append (out, "admin history prune");
        append_path (out, &what->erase->path, what->erase->path_base);
        break;
    case DFS__OP__OP_RECLAIM_HOLD:
        append (out, "reclaim %s", what->reclaim_hold->held ? "held" : "resumed");
        break;
    case DFS__OP__OP_LEVEL:
        append (out, "admin upgrade to level %u", what->level->level);
        break;
    default:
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
    char text[TEXT_MAX] = "";

    describe (op, what, text);
    return text[0] ? audit_write (op, op->user, text, err) : 0;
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
