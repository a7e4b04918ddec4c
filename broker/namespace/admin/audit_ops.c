/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the column `audit` of the table of operations: each function chooses the
 * reason and the arguments of the audit record of one operation. */
#include <stdio.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/admin/audit.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "common/units.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/keys.h"
#include "msgs/features.h"
#include "msgs/operation_table.h"
#include "msgs/version_id.h"

/* Expects the variables `op` and `err`. */
#define RECORD(...) audit_write (op, principal_author (op), REASON (__VA_ARGS__), err)
#define PATH(message)                                                                  \
    reason_path ((message)->path_base, (message)->path.data, (message)->path.len)

/* --- users, keys and permissions --- */

static int audit_forget (op_t *op, const Dfs__OpUserEdit *edit, dfs_error_t *err)
{
    char names[REASON_TEXT_SIZE];
    size_t at = 0, n = 0;

    for (size_t i = 0; i < op->ns->catalog.n_users; i++) {
        const Dfs__User *key = op->ns->catalog.users[i];
        const bool revoked = key->created_on && key->created_on->revoked == op->index;

        n += revoked;
        if (revoked && at < sizeof names)
            at += snprintf (names + at, sizeof names - at, " %s", key->name);
    }
    if (n > 0)
        return RECORD (REASON_AUDIT_MACHINE_KEYS, edit->name, edit->label, n, names);
    return RECORD (REASON_AUDIT_USER_FORGET, edit->name, edit->admin, edit->gateway,
                   edit->label);
}

static int audit_user_edit (op_t *op, const Dfs__OpUserEdit *edit, dfs_error_t *err)
{
    if (edit->has_hmac_id)
        return RECORD (REASON_AUDIT_HMAC, KEYS_HMAC_GENERATION (edit->hmac_id));
    if (edit->step == DFS__USER_STEP__USER_MAP) {
        const Dfs__User *user = principal_find (&op->ns->catalog, edit->name);
        return RECORD (REASON_AUDIT_ID_MAP, edit->name,
                       reason_if (user->has_uid, user->uid),
                       reason_if (user->has_gid, user->gid));
    }
    if (edit->step == DFS__USER_STEP__USER_RENAME)
        return RECORD (REASON_AUDIT_RENAME, edit->name, edit->new_name);
    if (edit->step == DFS__USER_STEP__USER_EXTERNAL && !edit->external)
        return RECORD (REASON_AUDIT_LOCAL, edit->name);
    if (edit->step == DFS__USER_STEP__USER_EXTERNAL)
        return RECORD (REASON_AUDIT_EXTERNAL, edit->group, edit->name, edit->external,
                       edit->disabled);
    if (edit->step == DFS__USER_STEP__USER_GUEST)
        return RECORD (REASON_AUDIT_REMOTE_USER, edit->name, edit->n_keys);
    if (edit->step == DFS__USER_STEP__USER_FORGET)
        return audit_forget (op, edit, err);
    return RECORD (REASON_AUDIT_USER, edit->step, edit->name, edit->admin,
                   edit->gateway);
}

static int audit_user_set (op_t *op, const Dfs__OpUserSet *set, dfs_error_t *err)
{
    return RECORD (REASON_AUDIT_USER_KEY, set->user->name);
}

static int audit_join (op_t *op, const Dfs__OpJoin *join, dfs_error_t *err)
{
    return RECORD (REASON_AUDIT_JOIN, join->label);
}

/* A gateway sends a login, but the record names the user who has logged in. */
static int audit_account (op_t *op, const Dfs__OpAccount *request, dfs_error_t *err)
{
    if (request->step == DFS__ACCOUNT_STEP__ACCOUNT_END_SESSION)
        return RECORD (REASON_AUDIT_SESSION_END);
    if (request->step == DFS__ACCOUNT_STEP__ACCOUNT_INVITE)
        return RECORD (REASON_AUDIT_WEB_INVITE, request->name);
    if (request->step == DFS__ACCOUNT_STEP__ACCOUNT_CHANGE_PASSWORD)
        return RECORD (REASON_AUDIT_PASSWORD_CHANGE);
    const bool sso = request->step == DFS__ACCOUNT_STEP__ACCOUNT_SSO_LOGIN;
    if (sso || request->step == DFS__ACCOUNT_STEP__ACCOUNT_PAM_LOGIN)
        return audit_write (op, request->user,
                            REASON (REASON_AUDIT_EXTERNAL_LOGIN, sso, request->gateway,
                                    request->session->address),
                            err);
    const uint32_t credential = request->step - DFS__ACCOUNT_STEP__ACCOUNT_ACCEPT;
    return audit_write (op, request->user,
                        REASON (REASON_AUDIT_WEB_LOGIN, credential, request->gateway,
                                request->session->address),
                        err);
}

static int audit_group_edit (op_t *op, const Dfs__OpGroupEdit *edit, dfs_error_t *err)
{
    char members[REASON_TEXT_SIZE];
    size_t at = 0;

    for (size_t i = 0; i < edit->n_members && at < sizeof members; i++)
        at += snprintf (members + at, sizeof members - at, i ? " %s" : "%s",
                        edit->members[i]);
    return RECORD (REASON_AUDIT_GROUP, edit->remove, edit->name,
                   edit->n_members ? members : NULL);
}

static int audit_key_edit (op_t *op, const Dfs__OpKeyEdit *key, dfs_error_t *err)
{
    const reason_optional_t expires =
        reason_if (key->has_expires_ns, key->expires_ns / SEC * SEC);
    const bool s3 = key->access != NULL;

    if (key->update && key->renew)
        return RECORD (REASON_AUDIT_KEY_RENEW, key->name);
    if (key->update && !key->n_grants && !key->owner && !key->has_expires_ns)
        return RECORD (REASON_AUDIT_KEY_EXPIRED, key->name);
    if (key->update && !key->n_grants)
        return RECORD (REASON_AUDIT_KEY_SET, key->name, key->owner, expires);
    if (key->remove)
        return RECORD (REASON_AUDIT_KEY_REMOVE, key->name, s3);
    char grants[REASON_TEXT_SIZE], may[KEY_ACTIONS_TEXT];
    for (size_t i = 0, at = 0; i < key->n_grants && at < sizeof grants; i++) {
        const Dfs__KeyGrant *grant = key->grants[i];
        at += grant->s3 ? snprintf (grants + at, sizeof grants - at, " %s", grant->s3)
                        : snprintf (grants + at, sizeof grants - at, " %s:%s%s%s",
                                    key_actions_format (grant->actions, may),
                                    grant->path, grant->prefix ? "//" : "",
                                    grant->prefix ? grant->prefix : "");
    }
    if (key->update)
        return RECORD (REASON_AUDIT_KEY_SET_POLICY, key->name, key->n_grants, grants);
    if (key->n_grants > 0)
        return RECORD (REASON_AUDIT_KEY_ADD_GRANTS, key->name, s3, key->owner,
                       key->mount, key->invite_ns != 0, expires, key->n_grants, grants);
    if (key->most == DFS__RIGHT__RIGHT_MANAGE)
        return RECORD (REASON_AUDIT_KEY_ADD_MANAGE, key->name, s3, PATH (key),
                       key->owner, key->mount, key->invite_ns != 0, expires);
    return RECORD (REASON_AUDIT_KEY_ADD, key->name, s3, PATH (key), key->most,
                   key->owner, key->mount, key->invite_ns != 0, expires);
}

static int audit_credentials (op_t *op, const Dfs__OpCredentials *request,
                              dfs_error_t *err)
{
    const Dfs__User *given = request->principal;

    if (!given)
        return RECORD (REASON_AUDIT_CREDENTIALS_EXPORT, request->exported,
                       principal_name (&op->ns->catalog, request->exported));
    const uint32_t kind = request->owner ? 3 : given->group ? 2 : given->web != NULL;
    return RECORD (REASON_AUDIT_CREDENTIALS_IMPORT, kind, given->name, request->owner);
}

static int audit_share (op_t *op, const Dfs__OpShare *share, dfs_error_t *err)
{
    const uint32_t right = share->has_right ? share->right : 0;
    const bool revokes = share->has_closed ? !share->closed : !right;

    if (share->has_enforce_modes)
        return RECORD (REASON_AUDIT_ENFORCE_MODES, PATH (share), share->enforce_modes);
    if (!share->home)
        return RECORD (REASON_AUDIT_SHARE, revokes, PATH (share), share->who, right,
                       share->has_closed);
    if (!*share->home)
        return RECORD (REASON_AUDIT_MIRROR_END, revokes, PATH (share), share->who,
                       right, share->has_closed);
    return RECORD (REASON_AUDIT_MIRROR_START, revokes, PATH (share), share->who, right,
                   share->has_closed, share->home);
}

static int audit_bucket (op_t *op, const Dfs__OpBucket *request, dfs_error_t *err)
{
    const Dfs__DefaultRetention *retention = request->retention;
    const Dfs__Lifecycle *lifecycle = request->lifecycle;
    Dfs__Reason *settings = REASON (
        REASON_AUDIT_BUCKET, PATH (request),
        reason_if (request->has_versioning, request->versioning),
        reason_if (request->has_object_lock, retention ? retention->mode : 0),
        reason_if (retention && retention->days, retention ? retention->days : 0),
        reason_if (retention && retention->years, retention ? retention->years : 0),
        reason_if (lifecycle != NULL, lifecycle ? lifecycle->n_rules : 0),
        request->split_links);

    return request->notifications
               ? RECORD (REASON_AUDIT_NOTIFICATIONS, settings,
                         request->notifications->n_rules)
               : audit_write (op, principal_author (op), settings, err);
}

static int audit_event_queue (op_t *op, const Dfs__OpEventQueue *request,
                              dfs_error_t *err)
{
    return request->remove && op->result->size == 0
               ? RECORD (REASON_AUDIT_TARGET_REMOVE, request->target)
               : 0;
}

static int audit_version_delete (op_t *op, const Dfs__OpVersionDelete *request,
                                 dfs_error_t *err)
{
    char id[VERSION_ID_MAX + 1];

    return op->bypassed ? RECORD (REASON_AUDIT_BYPASS_DELETE, PATH (request),
                                  version_id_format (op->result->object, id))
                        : 0;
}

static int audit_object_lock (op_t *op, const Dfs__OpObjectLock *request,
                              dfs_error_t *err)
{
    char id[VERSION_ID_MAX + 1];

    if (!op->bypassed && !op->released)
        return 0;
    return RECORD (REASON_AUDIT_LOCK_WEAKENED, PATH (request),
                   version_id_format (op->result->object, id), op->bypassed,
                   op->released);
}

static int audit_publish (op_t *op, const Dfs__OpPublish *request, dfs_error_t *err)
{
    const uint64_t n = request->policy ? request->policy->n_grants : 0;

    /* Some applications set the same policy before each upload. */
    if (request->policy && !op->result->has_version &&
        namespace_level (op->ns) >= FEATURE_PUBLIC_RECORDS)
        return 0;
    return RECORD (REASON_AUDIT_PUBLISH, PATH (request), n);
}

static int audit_quota_set (op_t *op, const Dfs__OpQuotaSet *quota, dfs_error_t *err)
{
    return RECORD (REASON_AUDIT_QUOTA, quota->who, PATH (quota),
                   reason_if (quota->has_bytes, quota->bytes),
                   reason_if (quota->has_files, quota->files));
}

static int audit_limit_set (op_t *op, const Dfs__OpLimitSet *set, dfs_error_t *err)
{
    const Dfs__RateLimit *limit = set->limit;

    if (set->links)
        return RECORD (
            REASON_AUDIT_LINK_LIMITS, set->links->forbidden,
            *set->name ? set->name : NULL,
            reason_if (set->links->lifetime_ns > 0, set->links->lifetime_ns));
    return RECORD (REASON_AUDIT_LIMIT, set->name,
                   reason_if (limit->has_read_bytes, limit->read_bytes),
                   reason_if (limit->has_write_bytes, limit->write_bytes),
                   reason_if (limit->has_ops, limit->ops),
                   reason_if (limit->has_priority, limit->priority));
}

/* --- encryption --- */

static int audit_dir_key (op_t *op, const Dfs__OpDirKey *request, dfs_error_t *err)
{
    switch (request->step) {
    case DFS__DIR_KEY_STEP__DIR_KEY_CREATE:
        return RECORD (REASON_AUDIT_ENCRYPT,
                       request->key->kind == DFS__DIR_KEY_KIND__DIR_KEY_MANAGED,
                       PATH (request));
    case DFS__DIR_KEY_STEP__DIR_KEY_REKEY:
        return RECORD (REASON_AUDIT_REKEY, PATH (request));
    case DFS__DIR_KEY_STEP__DIR_KEY_SHRED:
        return RECORD (REASON_AUDIT_SHRED, PATH (request));
    default:
        return 0;
    }
}

/* Only the step that switches to the new key is audited. */
static int audit_cluster_keys (op_t *op, const Dfs__OpClusterKeys *step,
                               dfs_error_t *err)
{
    if (namespace_cluster_keys (op->ns)->changed == op->index &&
        (step->keys->rewrapping || !step->keys->n_retired))
        return RECORD (REASON_AUDIT_MASTER_KEY, step->keys->master);
    return 0;
}

/* --- policies and the history --- */

static int audit_policy_set (op_t *op, const Dfs__OpPolicySet *set, dfs_error_t *err)
{
    const Dfs__Policy *policy = set->policy;

    if (policy->storage && policy->storage->accepted_replicas > 0)
        return RECORD (REASON_AUDIT_TOLERANCE, policy->name,
                       policy->storage->accepted_replicas);
    return RECORD (REASON_AUDIT_POLICY, policy->name, policy->replicas);
}

static int audit_policy_remove (op_t *op, const Dfs__OpPolicyRemove *remove,
                                dfs_error_t *err)
{
    return RECORD (REASON_AUDIT_POLICY_REMOVE, remove->id, (int)remove->step);
}

/* Writes KEEP in the syntax of the option --keep. Returns NULL if it keeps nothing. */
static const char *format_schedule (const Dfs__PolicyKeep *keep,
                                    char out[REASON_TEXT_SIZE])
{
    const char *const names[] = {"hourly", "daily", "weekly", "monthly", "yearly"};
    const uint32_t counts[] = {keep->hourly, keep->daily, keep->weekly, keep->monthly,
                               keep->yearly};
    size_t at = 0;

    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++)
        if (counts[i])
            at += snprintf (out + at, REASON_TEXT_SIZE - at, "%s%s=%u", at ? "," : "",
                            names[i], counts[i]);
    return at ? out : NULL;
}

static int audit_policy_past (op_t *op, const Dfs__OpPolicyPast *request,
                              dfs_error_t *err)
{
    const Dfs__Policy *policy = catalog_policy (&op->ns->catalog, request->id);

    if (!policy || namespace_level (op->ns) < FEATURE_REASONS)
        return RECORD (REASON_AUDIT_RETENTION, request->id);
    const uint64_t history =
        request->has_history_ns ? request->history_ns : policy->history_ns;
    const uint64_t lock = request->has_lock_ns ? request->lock_ns : policy->lock_ns;
    char schedule[REASON_TEXT_SIZE];

    if (request->keep)
        return RECORD (REASON_AUDIT_SCHEDULE, request->id, policy->name, history, lock,
                       format_schedule (request->keep, schedule));
    return RECORD (REASON_AUDIT_RETENTION_VALUES, request->id, policy->name, history,
                   lock);
}

static int audit_setattr (op_t *op, const Dfs__OpSetattr *set, dfs_error_t *err)
{
    return set->has_policy ? audit_write_assignment (op, set->policy, PATH (set), err)
                           : 0;
}

static int audit_commit (op_t *op, const Dfs__OpCommit *commit, dfs_error_t *err)
{
    return op->assigned ? audit_write_assignment (op, op->assigned, PATH (commit), err)
                        : 0;
}

static int audit_snapshot (op_t *op, const Dfs__OpSnapshot *request, dfs_error_t *err)
{
    return op->user && !request->reader ? RECORD (REASON_AUDIT_SNAPSHOT, request->name)
                                        : 0;
}

static int audit_snapshot_remove (op_t *op, const Dfs__OpSnapshotRemove *request,
                                  dfs_error_t *err)
{
    return op->user ? RECORD (REASON_AUDIT_SNAPSHOT_REMOVE, request->name) : 0;
}

static int audit_erase (op_t *op, const Dfs__OpErase *request, dfs_error_t *err)
{
    return RECORD (REASON_AUDIT_ERASE, PATH (request));
}

/* --- the cluster --- */

static int audit_mute (op_t *op, const Dfs__OpMute *mute, dfs_error_t *err)
{
    return RECORD (REASON_AUDIT_MUTE, mute->code, mute->object,
                   reason_if (mute->duration_ns > 0, mute->duration_ns));
}

static int audit_backup_report (op_t *op, const Dfs__OpBackupReport *report,
                                dfs_error_t *err)
{
    const bool begins = report->event == DFS__BACKUP_EVENT__BACKUP_SCHEDULED;

    if (!begins && report->event != DFS__BACKUP_EVENT__BACKUP_UNSCHEDULED)
        return 0;
    if (report->directory)
        return RECORD (REASON_AUDIT_DIRECTORY_SYNC, begins, report->name);
    return RECORD (REASON_AUDIT_BACKUP_SCHEDULE, begins, report->name);
}

static int audit_file_server (op_t *op, const Dfs__OpFileServer *server,
                              dfs_error_t *err)
{
    return RECORD (REASON_AUDIT_FILE_SERVER, server->remove != 0, server->name);
}

static int audit_member_set (op_t *op, const Dfs__OpMemberSet *set, dfs_error_t *err)
{
    const Dfs__Member *m = set->member;

    if (set->has_maintenance_ns)
        return RECORD (REASON_AUDIT_MAINTENANCE, m->name,
                       reason_if (set->maintenance_ns > 0, set->maintenance_ns));
    return RECORD (REASON_AUDIT_NODE, m->role == DFS__MEMBER_ROLE__MEMBER_WORKER,
                   m->name, m->removed, m->draining);
}

static int audit_reclaim_hold (op_t *op, const Dfs__OpReclaimHold *hold,
                               dfs_error_t *err)
{
    return RECORD (REASON_AUDIT_RECLAIM, hold->held);
}

static int audit_level (op_t *op, const Dfs__OpLevel *request, dfs_error_t *err)
{
    return RECORD (REASON_AUDIT_UPGRADE, request->level);
}

static int audit_web_link (op_t *op, const Dfs__OpKeyEdit *edit, reason_path_t path,
                           dfs_error_t *err)
{
    const Dfs__LinkTerms *terms = edit->link;

    return RECORD (REASON_AUDIT_WEB_LINK, edit->name, path, terms->kind,
                   edit->expires_ns / SEC * SEC, terms->password != NULL,
                   reason_if (terms->max_bytes, terms->max_bytes), terms->max_files);
}

/* The ACLs of objects share records, because applications set millions of them. */
static int audit_public (op_t *op, const Dfs__Op *what, dfs_error_t *err)
{
    const acl_change_t *change = op->acl_change;
    const Dfs__OpSetattr *set =
        what->op_case == DFS__OP__OP_SETATTR ? what->setattr : NULL;
    const reason_path_t path =
        change->path.len
            ? reason_path (change->path.base, change->path.path, change->path.len)
        : set                                 ? PATH (set)
        : what->op_case == DFS__OP__OP_COMMIT ? PATH (what->commit)
                                              : reason_path (op->result->inode, "", 0);
    const uint64_t run =
        change->of_bucket ? op->index << 2 | 3 : change->bucket << 2 | change->level;

    if (what->op_case == DFS__OP__OP_KEY_EDIT && what->key_edit->link)
        return audit_web_link (op, what->key_edit, path, err);
    if (what->op_case == DFS__OP__OP_KEY_EDIT)
        return RECORD (REASON_AUDIT_DOWNLOAD_LINK, what->key_edit->name, path,
                       reason_if (!what->key_edit->remove,
                                  what->key_edit->expires_ns / SEC * SEC));
    if (op->assigned || (set && set->has_policy)) /* an entry has only one record */
        return change->level ? refuse (err, DFS_EINVAL)
                             : audit_write_assignment (
                                   op, set ? set->policy : op->assigned, path, err);
    return audit_write_run (op,
                            REASON (REASON_AUDIT_PUBLIC_ACL, run, change->level, path,
                                    reason_if (false, 0), reason_path (0, NULL, 0)),
                            path, err);
}

#define not_audited(op, body, err)          0
#define audited_when_applied(op, body, err) 0 /* it calls audit_write itself */

int audit_record_op (op_t *op, const Dfs__Op *what, dfs_error_t *err)
{
#define AUDIT(NAME, field, level, sender, check, admit, content, cost, need, transfer, \
              locks, catalog, apply, audit)                                            \
    case DFS__OP__OP_##NAME:                                                           \
        return audit (op, what->field, err);
    if (op->acl_change)
        return audit_public (op, what, err);
    switch (what->op_case) {
        OPERATION_TABLE (AUDIT)
    default: /* an unknown operation was not applied */
        return 0;
    }
}
