/* SPDX-License-Identifier: MPL-2.0 */
/* Connects the client's importers to a namespace in the same process. The replacements
 * below only carry requests, or stand for the parts of a cluster that have no users. */
#include <stdlib.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/db/catalog.h"
#include "client/lib/dfs_people.h"
#include "client/tool/admin/access_keys.h"
#include "common/memory.h"
#include "msgs/auth/access_secret.h"
#include "msgs/check.h"
#include "msgs/level.h"
#include "t/sim/people/people.h"

static const uint8_t hmac[32];
static uint64_t office;

static ns_fixture_t *fixture_of (const dfs_t *dfs)
{
    return dfs == annex_handle ? &w.annex : &w.fx;
}

/* No database and no export has to survive a crash. */
int fsync (int fd)
{
    (void)fd;
    return 0;
}

int fdatasync (int fd)
{
    return fsync (fd);
}

char *format (const char *text, ...)
{
    char out[128];
    va_list args;

    va_start (args, text);
    vsnprintf (out, sizeof out, text, args);
    va_end (args);
    return arena_dup (w.fx.arena, out, strlen (out));
}

static bool is_lost (const Dfs__Op *op)
{
    return op->op_case == DFS__OP__OP_USER_EDIT
               ? w.plant == PLANT_KEEPS_MACHINES && op->user_edit->origin &&
                     op->user_edit->n_keys == 0
               : op->op_case == DFS__OP__OP_KEY_EDIT && w.plant == PLANT_KEEPS_SECRET &&
                     op->key_edit->renew;
}

/* The leader encrypts a chosen secret before it writes the entry. */
static void encrypt_secret (ProtobufCBinaryData *secret)
{
    uint8_t *stored = arena_need (w.fx.arena, ACCESS_ENCRYPTED_LEN);

    access_secret_encrypt (hmac, secret, stored);
    *secret = (ProtobufCBinaryData){ACCESS_ENCRYPTED_LEN, stored};
}

int cluster_submit (dfs_t *dfs, Dfs__Op op, result_f *use, void *arg, dfs_error_t *err)
{
    ns_fixture_t *fx = fixture_of (dfs);
    Dfs__Entry entry = DFS__ENTRY__INIT;
    const int rc = check_op (&op, false, err);

    if (rc < 0 || is_lost (&op))
        return rc;
    entry.version = 1;
    entry.time_ns = fx->time += SECOND;
    entry.op = message_copy (fx->arena, &op.base);
    message_set (&entry, user, ADMIN_ID);
    if (op.op_case == DFS__OP__OP_KEY_EDIT && op.key_edit->has_secret)
        encrypt_secret (&entry.op->key_edit->secret);
    if (op.op_case == DFS__OP__OP_CREDENTIALS && op.credentials->principal &&
        op.credentials->principal->has_secret)
        encrypt_secret (&entry.op->credentials->principal->secret);
    const Dfs__OpResult *result = ns_apply_entry (fx, &entry);
    w.ungrouped |= ~model_grouped ();
    if (use)
        use (arg, result);
    return result->code ? fail (err, result->code, "refused with %s",
                                dfs_error_name (result->code))
                        : 0;
}

int cluster_apply (const void *body)
{
    return cluster_submit (office_handle, settings_op (body), NULL, NULL,
                           &(dfs_error_t){0});
}

int annex_apply (const void *body)
{
    return cluster_submit (annex_handle, settings_op (body), NULL, NULL,
                           &(dfs_error_t){0});
}

void cluster_create (void)
{
    Dfs__Attr *attr;

    cluster_close ();
    ns_make (&w.fx);
    w.fx.level = w.level;
    ns_seed (&w.fx);
    w.cluster++;
    w.n_revoked = 0;
    memset (w.person, 0, sizeof w.person);
    assert_ok (cluster_apply (MESSAGE (
        OpKeyEdit, op_key_edit, .name = format ("mount"), WITH (path, BYTES ("/")),
        WITH (most, DFS__RIGHT__RIGHT_WRITE), WITH (mount, true),
        WITH (key, BYTES ("the public key of the mount key.")))));
    assert_ok (cluster_apply (
        MESSAGE (OpMkdir, op_mkdir, .path = BYTES ("/office"), WITH (mode, 0777))));
    assert_ok (cluster_apply (MESSAGE (OpShare, op_share, .path = BYTES ("/office"),
                                       WITH (enforce_modes, true))));
    assert_non_null (attr = ns_stat (&w.fx, "/office"));
    office = attr->inode;
}

void cluster_close (void)
{
    if (!w.fx.ns)
        return;
    namespace_abandon (&w.fx.ns);
    ns_unmake (&w.fx);
}

const Dfs__User *cluster_account (uint32_t id)
{
    assert_true (id < ACCOUNTS_MAX);
    return catalog_user (&w.fx.ns->catalog, id);
}

const Dfs__User *annex_account (uint32_t id)
{
    assert_true (id < ACCOUNTS_MAX);
    return catalog_user (&w.annex.ns->catalog, id);
}

unsigned cluster_right (dfs_t *dfs, const char *name)
{
    dfs_rights_t rights;

    assert_ok (
        dfs_rights (dfs, "/office", name, &rights, NULL, NULL, &(dfs_error_t){0}));
    return rights.right;
}

uint64_t cluster_fingerprint (const ns_fixture_t *fx)
{
    uint64_t hash = 0;

    for (size_t i = 0; i < fx->ns->catalog.n_users; i++) {
        const Dfs__User *user = fx->ns->catalog.users[i];
        uint8_t *packed = arena_need (fx->arena, dfs__user__get_packed_size (user));

        for (size_t k = dfs__user__pack (user, packed); k-- > 0;)
            hash = hash * 1000003 + packed[k];
    }
    return hash;
}

bool cluster_admits (uint32_t uid)
{
    view_t *view = &w.fx.ns->view;
    const subject_t subject = {
        .user = MOUNT_ID, .caller = access_caller (view, MOUNT_ID, uid), .live = true};

    assert_ok (state_begin (w.fx.ns, NULL));
    const int rc = access_decide (view, w.fx.arena, subject, INSIDE (office),
                                  ACCESS_READ_IN, NULL, NULL);
    assert_true (rc >= 0);
    return rc;
}

bool cluster_expects_runs (void)
{
    Dfs__RecSeed seed;

    assert_int_equal (namespace_seed (w.fx.ns, w.fx.arena, &seed, NULL), 1);
    return seed.n_backups > 0 && seed.backups[0]->directory;
}

/* --- the replacements --- */
/* NOLINTBEGIN(*-reserved-identifier) */

#define REPLY(kind) (body = message_new (arena, kind))

static int answer (ns_fixture_t *fx, const Dfs__Envelope *env, Dfs__Envelope *out,
                   dfs_error_t *err)
{
    namespace_t *ns = fx->ns;
    arena_t *arena = fx->arena;
    void *body = NULL;
    int rc = 0;

    if (env->body_case == DFS__ENVELOPE__BODY_USERS && env->users->credentials) {
        Dfs__UsersReply *reply = REPLY (users_reply);
        rc = namespace_credentials (ns, env->users, hmac, ADMIN_ID, fx->time, arena,
                                    reply, err);
        for (size_t i = 0; w.plant == PLANT_HIDES_LOCKS && i < reply->n_users; i++)
            reply->users[i]->disabled = false;
    } else if (env->body_case == DFS__ENVELOPE__BODY_USERS && env->users->access)
        rc = namespace_access (ns, env->users->access, hmac, ADMIN_ID, LEVEL_MAX, arena,
                               REPLY (users_reply), err);
    else if (env->body_case == DFS__ENVELOPE__BODY_AUDIT)
        rc =
            namespace_audit (ns, env->audit, ADMIN_ID, arena, REPLY (audit_reply), err);
    else if (env->body_case == DFS__ENVELOPE__BODY_MOMENT)
        ((Dfs__MomentReply *)REPLY (moment_reply))->index = namespace_applied (ns);
    else if (env->body_case == DFS__ENVELOPE__BODY_USERS)
        rc = namespace_people (ns, env->users, ADMIN_ID, arena, REPLY (users_reply),
                               err);
    else if (env->body_case == DFS__ENVELOPE__BODY_RIGHTS)
        rc = namespace_rights (ns, env->rights, ADMIN_ID, arena, REPLY (rights_reply),
                               err);
    else if (env->body_case == DFS__ENVELOPE__BODY_STAT) {
        Dfs__StatReply *reply = REPLY (stat_reply);
        Dfs__StatResult *root =
            message_add (arena, reply, results, message_new (arena, stat_result));
        root->attr = ns_stat (fx, "/");
        message_set (root->attr, shares_hash, 1);
    } else if (env->body_case == DFS__ENVELOPE__BODY_ADMIN) {
        Dfs__AdminReply *reply = REPLY (admin_reply);
        rc = namespace_policies (ns, arena, &reply->policies, &reply->n_policies, err);
        reply->n_policies = 1;
    }
    assert_non_null (body);
    envelope_put (out, body);
    return rc;
}

#pragma GCC diagnostic ignored "-Wmissing-prototypes"
#pragma GCC diagnostic ignored "-Wunused-parameter"

int __wrap_client_ask (dfs_t *dfs, void *request, void *reply_p, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT, out = DFS__ENVELOPE__INIT;

    envelope_put (&env, request);
    if (env.body_case == DFS__ENVELOPE__BODY_CLUSTER_STATUS)
        return 0; /* settings_ask then returns an empty reply */
    const int rc = answer (fixture_of (dfs), &env, &out, err);
    if (reply_p)
        *(void **)reply_p =
            rc < 0 ? NULL : message_copy (NULL, out.hello); /* any body */
    return rc;
}

int __wrap_client_report_backup (dfs_t *dfs, const char *name, bool directory,
                                 Dfs__BackupEvent event, uint64_t max_age_ns,
                                 const char *error, dfs_error_t *err)
{
    return cluster_submit (
        dfs,
        settings_op (
            MESSAGE (OpBackupReport, op_backup_report, .name = (char *)(uintptr_t)name,
                     .event = event, .max_age_ns = max_age_ns,
                     .error = (char *)(uintptr_t)error, WITH (directory, directory))),
        NULL, NULL, err);
}

bool __wrap_client_has_level (dfs_t *dfs, uint32_t level)
{
    return w.level >= level;
}

int __wrap_dfs_link_limits (dfs_t *dfs, const dfs_link_limits_t *wanted,
                            dfs_link_limits_t *limits, dfs_error_t *err)
{
    *limits = (dfs_link_limits_t){.forbidden = true, .lifetime_ns = SECOND};
    return 0;
}

int __wrap_status_count_workers (dfs_t *dfs, size_t *count, dfs_error_t *err)
{
    *count = 3;
    return 0;
}

int __wrap_access_keys_load_legacy (dfs_t *dfs, access_keys_t *keys, dfs_error_t *err)
{
    return 0;
}

void __wrap_dfs_read_at (dfs_t *dfs, uint64_t version)
{
}

int __wrap_list_with_xattrs (dfs_t *dfs, const char *path,
                             const dfs_list_options_t *options, const char *name,
                             list_with_extra_f *each, void *arg, dfs_error_t *err)
{
    return 0;
}

__attribute__ ((format (printf, 2, 3))) void __wrap_tool_error (const char *path,
                                                                const char *text, ...)
{
    va_list args;

    va_start (args, text);
    fprintf (w.trace, "#     %s%s", path ? path : "", path ? ": " : "");
    vfprintf (w.trace, text, args);
    fputc ('\n', w.trace);
    va_end (args);
}

void __wrap_tool_say (const char *text, ...)
{
}
/* NOLINTEND(*-reserved-identifier) */
