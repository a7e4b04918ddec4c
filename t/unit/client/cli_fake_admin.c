/* SPDX-License-Identifier: MPL-2.0 */
/* What an administrator asks of the fake cluster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_account.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "t/unit/client/cli_fake_private.h"

static dfs_level_t fake_level = {.now = 1, .next = 1}; /* w2 keeps the cluster from more */

int dfs_worker_drain (dfs_t *dfs, const char *worker, bool drain, dfs_error_t *err)
{
    (void)dfs;
    fake_trace ("%s %s", drain ? "drain" : "undrain", worker);
    return strcmp (worker, "none") == 0 ? fail (err, DFS_ENOENT, "no such worker") : 0;
}

int dfs_worker_remove (dfs_t *dfs, const char *worker, dfs_error_t *err)
{
    (void)dfs;
    fake_trace ("remove %s", worker);
    return fail (err, DFS_EINUSE, "is in use: drain it first");
}

int dfs_broker_transfer (dfs_t *dfs, const char *broker, dfs_error_t *err)
{
    (void)dfs;
    fake_trace ("transfer %s", broker);
    return strcmp (broker, "b2") == 0 ? 0 : fail (err, DFS_ENOENT, "no such broker");
}

int dfs_broker_replace (dfs_t *dfs, const char *broker, int (*each) (void *arg),
                        void *arg, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("replace %s", broker);
    return each ? each (arg) : 0;
}

int dfs_worker_abandon (dfs_t *dfs, const char *worker, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("abandon %s", worker);
    return 0;
}

int dfs_reclaim_resume (dfs_t *dfs, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("reclaim resume");
    return 0;
}

int dfs_reclaim_undo (dfs_t *dfs, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("reclaim undo");
    return 0;
}

int dfs_reclaim_explain (dfs_t *dfs, const char *const *ids, size_t n,
                         int (*each) (const dfs_reclaim_chunk_t *chunk, void *arg),
                         void *arg, dfs_error_t *err)
{
    dfs_reclaim_copy_t copy = {.worker = 1, .birth = 7};
    dfs_reclaim_chunk_t chunk = {.recorded = true,
                                 .condemned = 9,
                                 .copies = &copy,
                                 .has_since = true,
                                 .since_ago_ns = 3000000000,
                                 .drop_in_ns = 57ULL * 60 * 1000000000};

    (void)dfs;
    (void)err;
    chunk.n_copies = 1;
    for (size_t i = 0; i < n; i++) {
        snprintf (chunk.id, sizeof chunk.id, "%s", ids[i]);
        each (&chunk, arg);
    }
    fake_trace ("reclaim explain %zu", n);
    return 0;
}

int dfs_worker_maintenance (dfs_t *dfs, const char *worker, uint64_t duration_ns,
                            dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("maintenance %s %llu", worker, (unsigned long long)duration_ns);
    return 0;
}

int dfs_repair_resume (dfs_t *dfs, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("repair resume");
    return 0;
}

int dfs_policy_variant (dfs_t *dfs, uint32_t policy, uint32_t replicas,
                        uint32_t *variant, dfs_error_t *err)
{
    (void)dfs;
    (void)policy;
    (void)replicas;
    *variant = 0;
    return fail (err, DFS_EVERSION, "the fake is at level 1");
}

int dfs_policies (dfs_t *dfs, dfs_policy_t **policies, size_t *n, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    *policies = calloc (2, sizeof **policies);
    *n = 2;
    (*policies)[0] = (dfs_policy_t){1, "default", 2, 2, 4 << 20, 0, false};
    (*policies)[1] = (dfs_policy_t){2, "copies-3", 3, 2, 4 << 20, 0, false};
    return 0;
}

int dfs_policy_set (dfs_t *dfs, const dfs_policy_t *policy, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("policy %u %s %u %u", policy->id, policy->name, policy->replicas,
                policy->min_replicas);
    return 0;
}

int dfs_policy_storage (dfs_t *dfs, uint32_t policy, dfs_policy_storage_t *storage,
                        dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    *storage = (dfs_policy_storage_t){.compress = policy == 1};
    return 0;
}

int dfs_policy_update (dfs_t *dfs, const dfs_policy_t *policy,
                       const dfs_policy_storage_t *storage, unsigned changes,
                       dfs_error_t *err)
{
    if (changes & DFS_POLICY_COMPRESS)
        fake_trace ("compress %d", storage->compress);
    return dfs_policy_set (dfs, policy, err);
}

int dfs_policy_accepted (dfs_t *dfs, uint32_t policy, uint32_t *replicas,
                         dfs_error_t *err)
{
    (void)dfs;
    (void)policy;
    (void)err;
    *replicas = 0;
    return 0;
}

int dfs_policy_remove (dfs_t *dfs, uint32_t policy, dfs_error_t *err)
{
    (void)dfs;
    if (policy == 1)
        return fail (err, DFS_EINVAL, "the default policy stays");
    fake_trace ("policy %u removed", policy);
    return 0;
}

int dfs_put_policy (dfs_t *dfs, const char *dest, const dfs_put_options_t *options,
                    uint32_t *policy, dfs_error_t *err)
{
    (void)dfs;
    (void)dest;
    (void)options;
    (void)err;
    *policy = 1;
    return 0;
}

int dfs_policy_assign (dfs_t *dfs, const char *path, uint32_t policy, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("assign %s %u", path, policy);
    return 0;
}

int client_policy_assign (dfs_t *dfs, const char *path, uint64_t inode, uint32_t policy,
                          dfs_error_t *err)
{
    (void)inode;
    return dfs_policy_assign (dfs, path, policy, err);
}

int dfs_scrub (dfs_t *dfs, const char *worker, unsigned *workers, dfs_error_t *err)
{
    (void)dfs;
    if (worker && strcmp (worker, "w1") != 0)
        return fail (err, DFS_ENOENT, "no such worker");
    *workers = worker ? 1 : 2;
    return 0;
}

int dfs_programs (dfs_t *dfs, dfs_level_t *level,
                  int (*each) (const dfs_program_t *program, void *arg), void *arg,
                  dfs_error_t *err)
{
    static bool asked;
    const dfs_program_t all[] = {
        {.node = "b1", .version = "0.2.0", .level = 2, .broker = true},
        {.node = "b2", /* it has just been started */
         .version = asked ? "0.2.0" : "",
         .level = asked ? 2 : 0,
         .broker = true},
        {.node = "w1", .version = "0.2.0", .level = 2},
        {.node = "w2", .version = "0.1.0", .level = 1},
    };
    (void)dfs;
    (void)err;
    *level = fake_level;
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        each (&all[i], arg);
    asked = true;
    return 0;
}

int dfs_upgrade (dfs_t *dfs, uint32_t level, dfs_error_t *err)
{
    (void)dfs;
    fake_trace ("upgrade %u", level);
    if (fake_level.next < level)
        return fail (err, DFS_EVERSION,
                     "level 2 needs dfs 0.2.0 or later: w2 runs 0.1.0");
    fake_level.now = level;
    return 0;
}

/* --- people --- */

int dfs_users (dfs_t *dfs, int (*each) (const dfs_user_t *user, void *arg), void *arg,
               dfs_error_t *err)
{
    const dfs_key_t keys[] = {{.label = "laptop-7", .made_ns = 5}};
    const dfs_user_t user = {.name = "anna", .id = 2, .keys = keys, .n_keys = 1};

    (void)dfs;
    (void)err;
    return each (&user, arg);
}

int dfs_user_add (dfs_t *dfs, const char *name, const dfs_user_options_t *options,
                  char **invitation, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("user add %s%s", name, options->admin ? " admin" : "");
    *invitation = strdup ("dfs1_AbCd");
    return 0;
}

int dfs_user_invite (dfs_t *dfs, const char *name, const dfs_user_options_t *options,
                     char **invitation, dfs_error_t *err)
{
    return dfs_user_add (dfs, name, options, invitation, err);
}

int dfs_user_disable (dfs_t *dfs, const char *name, bool disable, dfs_error_t *err)
{
    (void)dfs;
    fake_trace ("user %s %s", disable ? "disable" : "enable", name);
    return strcmp (name, "nobody") == 0 ? fail (err, DFS_ENOENT, "no such user") : 0;
}

int dfs_user_remove (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("user remove %s", name);
    return 0;
}

int dfs_user_forget (dfs_t *dfs, const char *name, const char *machine,
                     dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("user forget %s %s", name, machine);
    return 0;
}

int dfs_user_quota (dfs_t *dfs, const char *name, uint64_t bytes, uint64_t files,
                    dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("quota of %s %llu %llu", name, (unsigned long long)bytes,
                (unsigned long long)files);
    return 0;
}

/* doctor opens sockets of its own, so only shell tests run it. */
dfs_t *client_open_broker (const dfs_options_t *options, const char *broker,
                           dfs_error_t *err)
{
    (void)options, (void)broker, (void)err;
    abort ();
}

void dfs_interrupt (dfs_t *dfs, pthread_t thread)
{
    (void)dfs, (void)thread;
    abort ();
}

const struct sock_identity *client_identity (const dfs_t *dfs)
{
    (void)dfs;
    abort ();
}

int client_status_reply (dfs_t *dfs, Dfs__Envelope **reply, dfs_error_t *err)
{
    (void)dfs, (void)reply, (void)err;
    abort ();
}

int test_chunk_transfer (dfs_t *dfs, uint32_t worker, size_t size,
                         test_chunk_times_t *times, dfs_error_t *err)
{
    (void)dfs, (void)worker, (void)size, (void)times, (void)err;
    abort ();
}

int dfs_mute (dfs_t *dfs, const char *code, const char *object, uint64_t duration_ns,
              dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("mute %s %s %llu", code, object ? object : "-",
                (unsigned long long)duration_ns);
    return 0;
}

int dfs_mutes (dfs_t *dfs, int (*each) (const dfs_mute_t *mute, void *arg), void *arg,
               dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    return each (&(dfs_mute_t){"WORKER_DEAD", "w1", 1}, arg);
}

int dfs_rate_limit_set (dfs_t *dfs, const char *name, const dfs_rate_limit_t *limit,
                        dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    if (limit)
        fake_trace ("limit of %s %lld %lld %lld %d", name, (long long)limit->read_bytes,
                    (long long)limit->write_bytes, (long long)limit->ops,
                    (int)limit->priority);
    else
        fake_trace ("no limit of %s", name);
    return 0;
}

int dfs_rate_limits (dfs_t *dfs, int (*each) (const dfs_limited_t *limited, void *arg),
                     void *arg, dfs_error_t *err)
{
    const dfs_limited_t acme = {
        .name = "acme",
        .group = true,
        .limit = {.read_bytes = 2048, .ops = 20, .priority = DFS_PRIORITY_LOW}};

    (void)dfs;
    (void)err;
    return each (&acme, arg);
}

int dfs_program_add (dfs_t *dfs, const char *name, const dfs_program_options_t *options,
                     dfs_access_t *access, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    *access = (dfs_access_t){.id = "DFSID", .secret = "secret"};
    access->dir = strdup (options->dir);
    fake_trace ("key add %s %s %d", name, options->dir, (int)options->most);
    return 0;
}

int dfs_access_import (dfs_t *dfs, const char *name,
                       const dfs_program_options_t *options, const char *id,
                       const char *secret, dfs_error_t *err)
{
    (void)dfs;
    (void)secret;
    (void)err;
    fake_trace ("key add %s %s %s", name, options->dir, id);
    return 0;
}

int dfs_access_lookup (dfs_t *dfs, const char *id, dfs_access_t *access,
                       dfs_credential_t *credential, dfs_error_t *err)
{
    (void)dfs;
    (void)access;
    (void)credential;
    return fail (err, DFS_ENOENT, "no access key %s", id);
}

int dfs_program_remove (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    (void)dfs;
    fake_trace ("key remove %s", name);
    return strcmp (name, "none") == 0 ? fail (err, DFS_ENOENT, "no such key") : 0;
}

int dfs_login (dfs_t *dfs, const char *gateway, dfs_login_t *login, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    *login =
        (dfs_login_t){.token = "token", .gateway = "g1", .host = "host", .port = 80};
    fake_trace ("login %s", gateway ? gateway : "");
    return 0;
}

int dfs_account_add (dfs_t *dfs, const char *name, bool admin, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("account add %s %d", name, admin);
    return 0;
}

int dfs_account_invite (dfs_t *dfs, const char *name, uint64_t for_ns, char *secret,
                        dfs_error_t *err)
{
    (void)dfs;
    (void)for_ns;
    (void)err;
    fake_trace ("account invite %s", name);
    snprintf (secret, DFS_ACCOUNT_TEXT, "secret");
    return 0;
}

int dfs_join (const char *invitation, const char *config, char **path, char **user,
              dfs_error_t *err)
{
    (void)config;
    (void)err;
    fake_trace ("join %s", invitation);
    *path = strdup ("/cluster.cfg");
    *user = strdup ("anna");
    return 0;
}

int dfs_share (dfs_t *dfs, const char *path, const char *who, enum dfs_right right,
               dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("share %s %s %d", path, who, (int)right);
    return 0;
}

int dfs_enforce_modes (dfs_t *dfs, const char *path, bool enforce, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("enforce-modes %s %d", path, enforce);
    return 0;
}

int dfs_share_private (dfs_t *dfs, const char *path, bool is_private, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("private %s %d", path, is_private);
    return 0;
}

/* "family" may read /photos, and nothing is private. */
int dfs_public_set (dfs_t *dfs, const char *path, const dfs_public_t *policy,
                    dfs_error_t *err)
{
    (void)dfs;
    (void)policy;
    return fail (err, DFS_EVERSION, "cannot publish %s", path);
}

int dfs_public_get (dfs_t *dfs, const char *path, dfs_public_t *policy,
                    dfs_error_t *err)
{
    (void)dfs;
    (void)path;
    (void)err;
    dfs_public_clear (policy);
    return 0;
}

void dfs_public_clear (dfs_public_t *policy)
{
    *policy = (dfs_public_t){0};
}

int dfs_rights (dfs_t *dfs, const char *path, const char *who, dfs_rights_t *rights,
                int (*each) (const dfs_grant_t *grant, void *arg), void *arg,
                dfs_error_t *err)
{
    const dfs_grant_t grant = {
        .who = "family", .right = DFS_RIGHT_READ, .by = "admin", .counts = true};

    (void)dfs;
    (void)who;
    (void)err;
    *rights = (dfs_rights_t){.right = DFS_RIGHT_READ};
    return each && strcmp (path, "/photos") == 0 ? each (&grant, arg) : 0;
}

int dfs_map_ids (dfs_t *dfs, const char *name, uint32_t uid, uint32_t gid,
                 dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("map %s %u %u", name, uid, gid);
    return 0;
}

int dfs_ids (dfs_t *dfs, int (*each) (const dfs_ids_t *ids, void *arg), void *arg,
             dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    each (&(dfs_ids_t){.name = "design", .group = true}, arg);
    return each (&(dfs_ids_t){.name = "anna"}, arg);
}

int dfs_group_edit (dfs_t *dfs, const char *group, const char *const *members, size_t n,
                    bool remove, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("group %s %s%s", remove ? "remove" : "add", group, n ? members[0] : "");
    return 0;
}

int dfs_audit (dfs_t *dfs, uint64_t since_ns,
               int (*each) (const dfs_audited_t *audited, void *arg), void *arg,
               dfs_error_t *err)
{
    const dfs_audited_t row = {.version = 9, .user = "admin", .what = "admin user add x"};

    (void)dfs;
    (void)since_ns;
    (void)err;
    return each (&row, arg);
}

int master_key_request (dfs_t *dfs, Dfs__MasterKey *request,
                        Dfs__MasterKeyReply **status, dfs_error_t *err)
{
    (void)dfs;
    (void)status;
    fake_trace ("master key step %d", (int)request->step);
    return fail (err, DFS_EVERSION, "the cluster is at format level 1");
}

int flush_request (dfs_t *dfs, uint32_t number, Dfs__FlushReply **reply,
                   dfs_error_t *err)
{
    (void)dfs;
    (void)number;
    (void)reply;
    return fail (err, DFS_EVERSION, "the fake has no mounts");
}

int dfs_broker_remove (dfs_t *dfs, const char *broker, dfs_error_t *err)
{
    (void)dfs;
    (void)broker;
    return fail (err, DFS_EINVAL, "the fake has one broker");
}
