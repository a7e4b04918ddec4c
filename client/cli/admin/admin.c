/* SPDX-License-Identifier: MPL-2.0 */
/* admin: what an operator does to a running cluster. */
#include <assert.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/access/audit.h"
#include "client/cli/access/ids.h"
#include "client/cli/access/rate_limit.h"
#include "client/cli/access/users.h"
#include "client/cli/admin/admin_backup.h"
#include "client/cli/admin/admin_commands.h"
#include "client/cli/admin/admin_health.h"
#include "client/cli/admin/admin_maintenance.h"
#include "client/cli/admin/admin_reclaim.h"
#include "client/cli/admin/policy_space.h"
#include "client/cli/admin/policy_storage.h"
#include "client/cli/admin/preview.h"
#include "client/cli/history/retention.h"
#include "client/cli/util/code_tolerance.h"
#include "client/cli/util/status_query.h"
#include "client/cli/verbs.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "common/units.h"
#include "msgs/auth/grant.h"

typedef struct wish {
    uint32_t replicas, min_replicas; /* 0: not said */
    uint64_t chunk_size;
    bool recursive;
    bool force;
    bool dry_run;
    bool add, follow;
    bool recovery;
    const char *recovery_key;
    retention_options_t past;
    storage_options_t storage;
    users_options_t people;
    rate_limit_options_t limit;
} wish_t;

typedef struct action {
    const char *words[2]; /* the second may be NULL */
    int (*run) (dfs_t *dfs, const wish_t *wish, char **operands, int n);
} action_t;

/* --- workers --- */

static int do_drain (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    dfs_error_t err = {0};

    (void)wish;
    (void)n;
    if (dfs_worker_drain (dfs, operands[0], true, &err) < 0)
        return tool_fail (operands[0], &err);
    tool_say (
        "draining worker %s; 'dfs-client status' reports when it can be removed\n",
        operands[0]);
    return 0;
}

static int do_undrain (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    dfs_error_t err = {0};

    (void)wish;
    (void)n;
    return dfs_worker_drain (dfs, operands[0], false, &err) < 0
               ? tool_fail (operands[0], &err)
               : 0;
}

static int do_remove (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    dfs_error_t err = {0};

    (void)n;
    if (wish->dry_run)
        return preview_end (preview_worker_remove (dfs, operands[0], wish->force));
    if ((wish->force ? dfs_worker_abandon (dfs, operands[0], &err)
                     : dfs_worker_remove (dfs, operands[0], &err)) < 0)
        return tool_fail (operands[0], &err);
    tool_say ("removed worker %s from the cluster; run 'dfs-cluster worker remove' to "
              "remove it from cluster.cfg too\n",
              operands[0]);
    return 0;
}

static int do_resume (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    dfs_error_t err = {0};

    (void)wish;
    (void)operands;
    (void)n;
    return dfs_repair_resume (dfs, &err) < 0 ? tool_fail (NULL, &err) : 0;
}

static int do_scrub (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    dfs_error_t err = {0};
    unsigned told = 0;

    (void)wish;
    if (dfs_scrub (dfs, n ? operands[0] : NULL, &told, &err) < 0)
        return tool_fail (n ? operands[0] : NULL, &err);
    tool_say ("started a scrub on %u worker%s\n", told, told == 1 ? "" : "s");
    return 0;
}

/* --- space --- */

static int do_rebalance (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    (void)wish;
    (void)operands;
    (void)n;
    return admin_rebalance (dfs);
}

static int do_reclaim_status (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    (void)wish;
    (void)operands;
    (void)n;
    return admin_reclaim_status (dfs);
}

static int do_reclaim_resume (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    (void)operands;
    (void)n;
    return wish->dry_run ? preview_end (preview_reclaim_resume (dfs))
                         : admin_reclaim_resume (dfs);
}

static int do_reclaim_undo (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    (void)wish;
    (void)operands;
    (void)n;
    return admin_reclaim_undo (dfs);
}

static int do_reclaim_explain (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    (void)wish;
    (void)n;
    return admin_reclaim_explain (dfs, operands[0]);
}

/* --- policies --- */

/* Ends the program when they cannot be had. */
static dfs_policy_t *all_policies (dfs_t *dfs, size_t *n)
{
    dfs_policy_t *policies;
    dfs_error_t err = {0};

    if (dfs_policies (dfs, &policies, n, &err) < 0)
        exit (tool_fail (NULL, &err));
    return policies;
}

/* Finds the policy with that NAME, or else with that number. NULL means the default. */
static bool find_policy (dfs_t *dfs, const char *name, dfs_policy_t *out)
{
    size_t n;
    dfs_policy_t *policies = all_policies (dfs, &n);
    bool found = false, named = false;
    char number[16];

    for (size_t i = 0; i < n && !named; i++) {
        snprintf (number, sizeof number, "%u", policies[i].id);
        named = name && strcmp (name, policies[i].name) == 0;
        if (named || strcmp (name ? name : "1", number) == 0) {
            *out = policies[i];
            found = true;
        }
    }
    free (policies);
    return found;
}

static int do_list (dfs_t *dfs, const wish_t *wish, char **operands, int n_operands)
{
    size_t n;
    dfs_policy_t *policies = all_policies (dfs, &n);

    (void)wish;
    (void)operands;
    (void)n_operands;
    policies_print (dfs, policies, n);
    free (policies);
    return 0;
}

static void apply_wish (dfs_policy_t *policy, const wish_t *wish)
{
    if (wish->replicas) {
        policy->replicas = wish->replicas;
        if (policy->min_replicas > policy->replicas)
            policy->min_replicas = policy->replicas;
    }
    if (wish->min_replicas)
        policy->min_replicas = wish->min_replicas;
    if (wish->chunk_size)
        policy->chunk_size = wish->chunk_size;
    if (policy->min_replicas > policy->replicas)
        tool_usage ("--min-replicas must not exceed the replica count of the policy");
}

static int no_policy (const char *name)
{
    tool_error (name, "no such policy");
    return dfs_error_status (DFS_ENOENT);
}

static int do_create (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    dfs_policy_t policy = {0};
    dfs_error_t err = {0};

    (void)n;
    if (!wish->replicas)
        tool_usage ("missing option --replicas");
    if (strlen (operands[0]) >= sizeof policy.name)
        tool_usage ("a policy name must not be longer than 63 bytes");
    if (!find_policy (dfs, NULL, &policy)) {
        tool_error (NULL, "the cluster has no default policy");
        return TOOL_EXIT_FAILED;
    }
    policy.id = 0;
    snprintf (policy.name, sizeof policy.name, "%s", operands[0]);
    policy.min_replicas = wish->replicas < 2 ? wish->replicas : 2;
    apply_wish (&policy, wish);
    retention_init_policy (&policy, &wish->past);
    if (storage_set_policy (dfs, &policy, 0, &wish->storage, false, &err) < 0)
        return tool_fail (operands[0], &err);
    status_warn_few_workers (dfs, &policy);
    if (retention_is_given (&wish->past) && !find_policy (dfs, operands[0], &policy))
        return no_policy (operands[0]);
    return retention_set (dfs, &policy, &wish->past);
}

static int do_set (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    dfs_policy_t policy;
    dfs_error_t err = {0};

    (void)n;
    if (!find_policy (dfs, operands[0], &policy))
        return no_policy (operands[0]);
    const dfs_policy_t old = policy;
    const dfs_policy_past_t past = retention_parse (&wish->past);
    unsigned changes = (wish->replicas ? DFS_POLICY_REPLICAS : 0) |
                       (wish->min_replicas ? DFS_POLICY_MIN_REPLICAS : 0) |
                       (wish->chunk_size ? DFS_POLICY_CHUNK_SIZE : 0);

    apply_wish (&policy, wish);
    if (storage_set_policy (dfs, &policy, changes, &wish->storage, wish->dry_run,
                            &err) < 0)
        return tool_fail (operands[0], &err);
    status_warn_few_workers (dfs, &policy);
    if (wish->dry_run)
        return preview_end (preview_policy_set (dfs, &old, policy.replicas, &past));
    return retention_set (dfs, &policy, &wish->past);
}

static int do_policy_remove (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    dfs_policy_t policy;
    dfs_error_t err = {0};

    (void)n;
    if (!find_policy (dfs, operands[0], &policy))
        return no_policy (operands[0]);
    if (wish->dry_run && policy.id == 1)
        tool_usage ("the default policy cannot be removed");
    if (wish->dry_run) {
        preview_add ("would remove policy %s (ID %u) and its scheduled snapshots, "
                     "unless any file or old version uses it",
                     policy.name, policy.id);
        return preview_end (0);
    }
    int rc = dfs_policy_remove (dfs, policy.id, &err);
    if (rc < 0 && rc != DFS_ENOENT) /* that: it went when it was asked for before */
        return tool_fail (operands[0], &err);
    if (tool_common.json)
        out_json (json_pack ("{s:I,s:s,s:b}", "id", (json_int_t)policy.id, "name",
                             policy.name, "removed", 1));
    else
        tool_say ("removed policy %s\n", policy.name);
    return 0;
}

static int do_assign (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    dfs_policy_t policy;
    int status = 0;

    if (!find_policy (dfs, operands[0], &policy))
        return no_policy (operands[0]);
    for (int i = 1; i < n; i++) {
        char *path = path_remote (operands[i]);
        dfs_error_t err = {0};
        int rc = path_check (dfs, operands[i], path, true, &err);
        if (rc >= 0)
            policy_space_check_assign (dfs, path, &policy, wish->recursive);
        tool_worst (
            &status,
            rc < 0          ? tool_fail (path, &err)
            : wish->dry_run ? preview_assign (dfs, path, &policy, wish->recursive)
                            : admin_assign (dfs, path, policy.id, wish->recursive));
        free (path);
    }
    code_tolerance_warn (dfs, &policy);
    return wish->dry_run ? preview_end (status) : status;
}

static int do_upgrade (dfs_t *dfs, const wish_t *wish, char **operands, int n)
{
    (void)operands;
    (void)n;
    return admin_upgrade (dfs, wish->dry_run);
}

static const action_t actions[] = {
    {{"worker", "drain"}, do_drain},
    {{"worker", "undrain"}, do_undrain},
    {{"worker", "remove"}, do_remove},
    {{"rebalance", NULL}, do_rebalance},
    {{"reclaim", "status"}, do_reclaim_status},
    {{"reclaim", "explain"}, do_reclaim_explain},
    {{"reclaim", "resume"}, do_reclaim_resume},
    {{"reclaim", "pause"}, do_reclaim_undo},
    {{"worker", "scrub"}, do_scrub},
    {{"upgrade", NULL}, do_upgrade},
    {{"repair", "resume"}, do_resume},
    {{"policy", "list"}, do_list},
    {{"policy", "create"}, do_create},
    {{"policy", "set"}, do_set},
    {{"policy", "remove"}, do_policy_remove},
    {{"policy", "assign"}, do_assign},
    {{"policy", NULL}, do_list},
};

static const action_t *find_action (char **words, int n, int *used)
{
    for (size_t i = 0; i < sizeof actions / sizeof actions[0]; i++) {
        const action_t *a = &actions[i];
        if (n < 1 || strcmp (words[0], a->words[0]) != 0)
            continue;
        if (a->words[1] && (n < 2 || strcmp (words[1], a->words[1]) != 0))
            continue;
        *used = a->words[1] ? 2 : 1;
        return a;
    }
    return NULL;
}

static uint32_t replica_count (const char *option, const char *value)
{
    uint32_t count = (uint32_t)tool_number (option, value, REPLICAS_MAX);

    if (count == 0)
        tool_usage ("%s must be between 1 and %d", option, REPLICAS_MAX);
    return count;
}

static uint64_t chunk_size (const char *value)
{
    uint64_t size = tool_size ("--chunk-size", value);

    if (size < 64 * KIB || size > 64 * MIB)
        tool_usage ("--chunk-size must be between 64KiB and 64MiB");
    return size;
}

int verb_admin (int argc, char **argv)
{
    wish_t wish = {0};
    const char *value;
    int key, used = 0;

    while ((key = tool_next (argc, argv, &value)) != -1) {
        if (key == ADMIN_REPLICAS)
            wish.replicas = replica_count ("--replicas", value);
        else if (key == ADMIN_MIN_REPLICAS)
            wish.min_replicas = replica_count ("--min-replicas", value);
        else if (key == ADMIN_CHUNK_SIZE)
            wish.chunk_size = chunk_size (value);
        else if (key >= STORAGE_COMPRESS && key <= STORAGE_BUCKET_AFTER)
            storage_parse_option (&wish.storage, key, value);
        else if (key >= RETENTION_HISTORY && key <= RETENTION_OLDER)
            retention_parse_option (&wish.past, key, value);
        else if (key >= USERS_WRITE && key <= USERS_REMOTE)
            users_parse_option (&wish.people, key, value);
        else if (key == RATE_LIMIT_OPS)
            wish.limit.ops = value;
        else if (key == RATE_LIMIT_PRIORITY)
            wish.limit.priority = value;
        else if (key == ADMIN_FORCE)
            wish.force = true;
        else if (key == ADMIN_DRY_RUN)
            wish.dry_run = wish.people.dry_run = true;
        else if (key == ADMIN_APPEND)
            wish.add = true;
        else if (key == ADMIN_FOLLOW)
            wish.follow = true;
        else if (key == ADMIN_RECOVERY)
            wish.recovery = true;
        else if (key == ADMIN_RECOVERY_KEY)
            wish.recovery_key = value;
        else
            wish.recursive = true;
    }
    if (wish.add && optind < argc && strcmp (argv[optind], "backup") != 0)
        tool_usage ("--append applies only to 'admin backup create'; to let a user add "
                    "files, run 'dfs-client share DIR USER --add'");
    tool_check (argc, argv);
    /* They may be asked for when nobody leads. */
    if (strcmp (argv[optind], "broker") == 0)
        return admin_brokers (argv + optind + 1, argc - optind - 1);
    if (strcmp (argv[optind], "history") == 0)
        return retention_prune (argv[optind + 2], &wish.past, wish.dry_run);
    if (strcmp (argv[optind], "backup") == 0)
        return admin_backup (argv + optind + 1, wish.add, wish.follow,
                             wish.recovery_key);
    if (strcmp (argv[optind], "encryption") == 0)
        return admin_encryption (argv + optind + 1, argc - optind - 1, wish.force,
                                 wish.recovery, wish.recovery_key, wish.dry_run);
    if (strcmp (argv[optind], "user") == 0 && argv[optind + 1] &&
        strcmp (argv[optind + 1], "transfer") == 0)
        return admin_user_transfer (argv[optind + 2], argv[optind + 3], wish.dry_run);
    if (strcmp (argv[optind], "user") == 0)
        return users_run (&wish.people, argv + optind + 1, argc - optind - 1);
    if (strcmp (argv[optind], "limit") == 0) {
        wish.limit.read = wish.people.read;
        wish.limit.write = wish.people.write;
        return rate_limit_run (&wish.limit, argv + optind + 1, argc - optind - 1);
    }
    if (strcmp (argv[optind], "health") == 0)
        return admin_health (argv + optind + 1, argc - optind - 1, wish.people.for_ns);
    if (strcmp (argv[optind], "maintenance") == 0)
        return admin_maintenance (argv + optind + 1, argc - optind - 1,
                                  wish.people.for_ns);
    if (strcmp (argv[optind], "audit") == 0)
        return audit_show (wish.people.since);
    if (strcmp (argv[optind], "group") == 0)
        return users_run_group (&wish.people, argv + optind + 1, argc - optind - 1);
    if (strcmp (argv[optind], "id") == 0)
        return ids_run (argv + optind + 1, argc - optind - 1);
    const action_t *action = find_action (argv + optind, argc - optind, &used);
    assert (action);
    optind += used;
    dfs_t *dfs = tool_open ();
    int status = action->run (dfs, &wish, argv + optind, argc - optind);
    dfs_close (&dfs);
    return status;
}
