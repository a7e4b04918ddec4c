/* SPDX-License-Identifier: MPL-2.0 */
/* Connects the client's importers to a namespace in the same process. The replacements
 * below only carry requests, or stand for the parts of a cluster that have no users. */
#include <stdlib.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/db/catalog.h"
#include "client/lib/dfs_people.h"
#include "client/tool/access_keys.h"
#include "common/memory.h"
#include "msgs/check.h"
#include "t/sim/people/people.h"

static uint64_t office;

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

static int submit (Dfs__Op op, uint64_t *version, dfs_error_t *err)
{
    Dfs__Entry entry = DFS__ENTRY__INIT;
    const int rc = check_op (&op, false, err);

    if (rc < 0)
        return rc;
    entry.version = 1;
    entry.time_ns = w.fx.time += SECOND;
    entry.op = &op;
    message_set (&entry, user, ADMIN_ID);
    const Dfs__OpResult *result = ns_apply_entry (&w.fx, &entry);
    w.ungrouped |= ~model_grouped ();
    if (version)
        *version = result->version;
    return result->code ? fail (err, result->code, "refused with %s",
                                dfs_error_name (result->code))
                        : 0;
}

int cluster_apply (const void *body)
{
    return submit (settings_op (body), NULL, &(dfs_error_t){0});
}

void cluster_create (void)
{
    Dfs__Attr *attr;

    cluster_close ();
    ns_make (&w.fx);
    w.fx.level = w.level;
    ns_seed (&w.fx);
    w.cluster++;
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
    Dfs__ScheduledBackup *all;

    return namespace_scheduled_backups (w.fx.ns, w.fx.arena, &all) > 0 &&
           all->directory;
}

/* --- the replacements --- */
/* NOLINTBEGIN(*-reserved-identifier) */

#define REPLY(kind) (body = message_new (arena, kind))

static int answer (const Dfs__Envelope *env, Dfs__Envelope *out, dfs_error_t *err)
{
    static const uint8_t hmac[32];
    namespace_t *ns = w.fx.ns;
    arena_t *arena = w.fx.arena;
    void *body = NULL;
    int rc = 0;

    if (env->body_case == DFS__ENVELOPE__BODY_USERS && env->users->credentials)
        rc = namespace_credentials (ns, env->users, hmac, ADMIN_ID, w.fx.time, arena,
                                    REPLY (users_reply), err);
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
        root->attr = ns_stat (&w.fx, "/");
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

int __wrap_client_query (dfs_t *dfs, Dfs__Envelope *env, Dfs__Envelope **reply,
                         dfs_error_t *err)
{
    Dfs__Envelope out = DFS__ENVELOPE__INIT;
    const int rc = answer (env, &out, err);
    uint8_t *packed = memory_alloc (dfs__envelope__get_packed_size (&out) + 1);

    *reply = dfs__envelope__unpack (NULL, dfs__envelope__pack (&out, packed), packed);
    free (packed);
    return rc;
}

__typeof__ (client_raw_query) __real_client_raw_query;

/* The caller has set *OUT to an empty reply. */
int __wrap_client_raw_query (dfs_t *dfs, const ProtobufCMessage *request,
                             const ProtobufCMessageDescriptor *type, arena_t *arena,
                             void **out, dfs_error_t *err)
{
    return type == &dfs__cluster_status_reply__descriptor ||
                   type == &dfs__moment_reply__descriptor ||
                   type == &dfs__audit_reply__descriptor
               ? 0
               : __real_client_raw_query (dfs, request, type, arena, out, err);
}

int __wrap_client_raw_change (dfs_t *dfs, const Dfs__Op *op, dfs_error_t *err)
{
    return submit (*op, NULL, err);
}

int __wrap_credentials_submit (dfs_t *dfs, Dfs__OpCredentials *body, uint64_t *receipt,
                               dfs_error_t *err)
{
    return submit (settings_op (body), receipt, err);
}

int __wrap_client_report_backup (dfs_t *dfs, const char *name, bool directory,
                                 Dfs__BackupEvent event, uint64_t max_age_ns,
                                 const char *error, dfs_error_t *err)
{
    return submit (settings_op (MESSAGE (OpBackupReport, op_backup_report,
                                         .name = (char *)(uintptr_t)name,
                                         .event = event, .max_age_ns = max_age_ns,
                                         .error = (char *)(uintptr_t)error,
                                         WITH (directory, directory))),
                   NULL, err);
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
