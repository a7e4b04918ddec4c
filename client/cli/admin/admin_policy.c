/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin policy", on the main thread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
#include "msgs/frames/stripe.h"

typedef struct policy_args {
    uint32_t replicas, min_replicas; /* 0 if not given */
    uint64_t chunk_size;
    bool dry_run;
    dfs_policy_past_t past;
    storage_options_t storage;
} policy_args_t;

static uint64_t parse_switch (const char *option, const char *text)
{
    if (strcasecmp (text, "on") != 0 && strcasecmp (text, "off") != 0)
        tool_usage ("%s must be on or off", option);
    return strcasecmp (text, "on") == 0;
}

static uint64_t parse_tolerance (const char *option, const char *text)
{
    if (strcasecmp (text, "accept") == 0)
        return DFS_POLICY_ACCEPT_LOWER_TOLERANCE;
    if (strcasecmp (text, "refuse") != 0)
        tool_usage ("%s must be accept or refuse", option);
    return DFS_POLICY_REFUSE_LOWER_TOLERANCE;
}

static uint64_t parse_delay (const char *option, const char *value)
{
    dfs_error_t err = {0};
    uint64_t ns = 0;

    if (strcmp (value, "0") != 0 && units_parse_duration (value, &ns, &err) < 0)
        tool_usage ("%s: %s", option, err.text);
    return ns;
}

static void parse_code (const tool_value_t *value)
{
    storage_options_t *storage = &((policy_args_t *)value->args)->storage;
    dfs_error_t err = {0};

    storage->has_code = true;
    storage->data_shards = storage->parity_shards = 0;
    if (strcasecmp (value->text, "off") != 0 &&
        stripe_parse_code (value->text, &storage->data_shards, &storage->parity_shards,
                           &err) < 0)
        tool_usage ("--code: %s, or off", err.text);
}

static void parse_bucket (const tool_value_t *value)
{
    storage_options_t *storage = &((policy_args_t *)value->args)->storage;

    storage->has_bucket = true;
    storage->bucket = strcasecmp (value->text, "off") != 0;
    if (storage->bucket)
        storage->bucket_after_ns = parse_delay (value->option, value->text);
}

static void parse_keep (const tool_value_t *value)
{
    retention_parse_keep (value->text, &((policy_args_t *)value->args)->past);
}

/* Exits if the policies cannot be listed. */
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

int admin_policy_list (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    size_t n;
    dfs_policy_t *policies = all_policies (dfs, &n);

    policies_print (dfs, policies, n);
    free (policies);
    return 0;
}

static void apply_args (dfs_policy_t *policy, const policy_args_t *args)
{
    if (args->replicas) {
        policy->replicas = args->replicas;
        if (policy->min_replicas > policy->replicas)
            policy->min_replicas = policy->replicas;
    }
    if (args->min_replicas)
        policy->min_replicas = args->min_replicas;
    if (args->chunk_size)
        policy->chunk_size = args->chunk_size;
    if (policy->min_replicas > policy->replicas)
        tool_usage ("--min-replicas must not exceed the replica count of the policy");
}

static int no_policy (const char *name)
{
    tool_error (name, "no such policy");
    return dfs_error_status (DFS_ENOENT);
}

const tool_option_t policy_create_options[] = {
    {0, "replicas", "N", "keep N replicas of each chunk (1 to 8; required)",
     TOOL_NUMBER (policy_args_t, replicas, 1, REPLICAS_MAX)},
    {0, "min-replicas", "N",
     "fail a write that cannot store at least N replicas (default: 2, or 1 with "
     "--replicas 1)",
     TOOL_NUMBER (policy_args_t, min_replicas, 1, REPLICAS_MAX)},
    {0, "chunk-size", "SIZE", "split new files into chunks of SIZE (64KiB to 64MiB)",
     TOOL_SIZE (policy_args_t, chunk_size, 64 * KIB, 64 * MIB)},
    {0, "compress", "on|off", "compress new chunks with zstd",
     TOOL_PARSED (policy_args_t, storage.compress, parse_switch),
     TOOL_ALSO (policy_args_t, storage.has_compress)},
    {0, "code", "K+M|off",
     "store cold chunks as K data and M parity shards, such as 4+2",
     TOOL_CALL (policy_args_t, parse_code)},
    {0, "code-after", "TIME", "code chunks that were unused for TIME (0: at once)",
     TOOL_PARSED (policy_args_t, storage.code_after_ns, parse_delay),
     TOOL_ALSO (policy_args_t, storage.has_code_after)},
    {0, "lower-tolerance", "accept|refuse",
     "decide whether the code may replace replicas that would survive more failures "
     "(default: refuse)",
     TOOL_PARSED (policy_args_t, storage.tolerance, parse_tolerance)},
    {0, "bucket-after", "TIME|off",
     "move chunks that were unused for TIME to an S3 bucket",
     TOOL_CALL (policy_args_t, parse_bucket)},
    {0, "history", "TIME", "keep old versions for at least TIME, such as 7d",
     TOOL_DURATION (policy_args_t, past.history_ns, 0, UINT64_MAX)},
    {0, "history-max", "TIME", "keep old versions for up to TIME if space allows",
     TOOL_DURATION (policy_args_t, past.history_max_ns, 0, UINT64_MAX)},
    {0, "keep", "RULES",
     "take snapshots automatically and keep this many, as in "
     "hourly=24,daily=14,weekly=8,monthly=12,yearly=5, or 'none'",
     TOOL_CALL (policy_args_t, parse_keep)},
    {0, "lock", "TIME",
     "prevent all users, including administrators, from erasing history that is newer "
     "than TIME; a shorter lock takes effect after the period of the old one",
     TOOL_DURATION (policy_args_t, past.lock_ns, 0, UINT64_MAX)},
    {TOOL_DEFAULTS (policy_args_t, .past = {RETENTION_UNCHANGED})},
};

int admin_policy_create (tool_call_t *call)
{
    const policy_args_t *args = TOOL_ARGS (call, policy_args_t);
    dfs_t *dfs = tool_cluster (call);
    dfs_policy_t policy = {0}, existing;
    dfs_policy_past_t past = args->past;
    dfs_error_t err = {0};

    if (!args->replicas)
        tool_usage ("missing option --replicas");
    if (strlen (call->operands[0]) >= sizeof policy.name)
        tool_usage ("a policy name must not be longer than 63 bytes");
    if (!find_policy (dfs, NULL, &policy)) {
        tool_error (NULL, "the cluster has no default policy");
        return TOOL_EXIT_FAILED;
    }
    policy.id = 0;
    snprintf (policy.name, sizeof policy.name, "%s", call->operands[0]);
    policy.min_replicas = args->replicas < 2 ? args->replicas : 2;
    apply_args (&policy, args);
    retention_init_policy (&policy, &args->past);
    /* A repeated command must not replace the schedule that the policy has by now. */
    const bool is_new = !find_policy (dfs, policy.name, &existing) ||
                        strcmp (existing.name, policy.name) != 0;
    if ((is_new && retention_inherit_schedule (dfs, &past, &err) < 0) ||
        storage_set_policy (dfs, &policy, 0, &args->storage, false, &err) < 0)
        return tool_fail (call->operands[0], &err);
    status_warn_few_workers (dfs, &policy);
    if (retention_is_given (&past) && !find_policy (dfs, call->operands[0], &policy))
        return no_policy (call->operands[0]);
    return retention_set (dfs, &policy, &past);
}

const tool_option_t policy_set_options[] = {
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (policy_args_t, dry_run)},
    {0, "replicas", "N", "keep N replicas of each chunk (1 to 8)",
     TOOL_NUMBER (policy_args_t, replicas, 1, REPLICAS_MAX)},
    {0, "min-replicas", "N", "fail a write that cannot store at least N replicas",
     TOOL_NUMBER (policy_args_t, min_replicas, 1, REPLICAS_MAX)},
    {0, "chunk-size", "SIZE", "split new files into chunks of SIZE (64KiB to 64MiB)",
     TOOL_SIZE (policy_args_t, chunk_size, 64 * KIB, 64 * MIB)},
    {0, "compress", "on|off", "compress new chunks with zstd",
     TOOL_PARSED (policy_args_t, storage.compress, parse_switch),
     TOOL_ALSO (policy_args_t, storage.has_compress)},
    {0, "code", "K+M|off",
     "store cold chunks as K data and M parity shards, such as 4+2",
     TOOL_CALL (policy_args_t, parse_code)},
    {0, "code-after", "TIME", "code chunks that were unused for TIME (0: at once)",
     TOOL_PARSED (policy_args_t, storage.code_after_ns, parse_delay),
     TOOL_ALSO (policy_args_t, storage.has_code_after)},
    {0, "lower-tolerance", "accept|refuse",
     "decide whether the code may replace replicas that would survive more failures",
     TOOL_PARSED (policy_args_t, storage.tolerance, parse_tolerance)},
    {0, "bucket-after", "TIME|off",
     "move chunks that were unused for TIME to an S3 bucket",
     TOOL_CALL (policy_args_t, parse_bucket)},
    {0, "history", "TIME", "keep old versions for at least TIME, such as 7d",
     TOOL_DURATION (policy_args_t, past.history_ns, 0, UINT64_MAX)},
    {0, "history-max", "TIME", "keep old versions for up to TIME if space allows",
     TOOL_DURATION (policy_args_t, past.history_max_ns, 0, UINT64_MAX)},
    {0, "keep", "RULES",
     "take snapshots automatically and keep this many, as in "
     "hourly=24,daily=14,weekly=8,monthly=12,yearly=5, or 'none'",
     TOOL_CALL (policy_args_t, parse_keep)},
    {0, "lock", "TIME",
     "prevent all users, including administrators, from erasing history that is newer "
     "than TIME; a shorter lock takes effect after the period of the old one",
     TOOL_DURATION (policy_args_t, past.lock_ns, 0, UINT64_MAX)},
    {TOOL_DEFAULTS (policy_args_t, .past = {RETENTION_UNCHANGED})},
};

int admin_policy_set (tool_call_t *call)
{
    const policy_args_t *args = TOOL_ARGS (call, policy_args_t);
    dfs_t *dfs = tool_cluster (call);
    dfs_policy_t policy;
    dfs_error_t err = {0};

    if (!find_policy (dfs, call->operands[0], &policy))
        return no_policy (call->operands[0]);
    const dfs_policy_t old = policy;
    unsigned changes = (args->replicas ? DFS_POLICY_REPLICAS : 0) |
                       (args->min_replicas ? DFS_POLICY_MIN_REPLICAS : 0) |
                       (args->chunk_size ? DFS_POLICY_CHUNK_SIZE : 0);

    apply_args (&policy, args);
    if (storage_set_policy (dfs, &policy, changes, &args->storage, args->dry_run,
                            &err) < 0)
        return tool_fail (call->operands[0], &err);
    status_warn_few_workers (dfs, &policy);
    if (args->dry_run)
        return preview_end (
            preview_policy_set (dfs, &old, policy.replicas, &args->past));
    return retention_set (dfs, &policy, &args->past);
}

int admin_policy_remove (tool_call_t *call)
{
    const tool_preview_t *args = TOOL_ARGS (call, tool_preview_t);
    dfs_t *dfs = tool_cluster (call);
    dfs_policy_t policy;
    dfs_error_t err = {0};

    if (!find_policy (dfs, call->operands[0], &policy))
        return no_policy (call->operands[0]);
    if (args->dry_run && policy.id == 1)
        tool_usage ("the default policy cannot be removed");
    if (args->dry_run) {
        preview_add ("would remove policy %s (ID %u) and its scheduled snapshots, "
                     "unless any file or old version uses it",
                     policy.name, policy.id);
        return preview_end (0);
    }
    int rc = dfs_policy_remove (dfs, policy.id, &err);
    if (rc < 0 && rc != DFS_ENOENT) /* an earlier attempt may have removed it */
        return tool_fail (call->operands[0], &err);
    if (tool_common.json)
        out_json (json_pack ("{s:I,s:s,s:b}", "id", (json_int_t)policy.id, "name",
                             policy.name, "removed", 1));
    else
        tool_say ("removed policy %s\n", policy.name);
    return 0;
}

typedef struct assign_args {
    bool recursive, dry_run;
} assign_args_t;

const tool_option_t policy_assign_options[] = {
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (assign_args_t, dry_run)},
    {'r', "recursive", NULL,
     "also assign the policy to the existing contents of directories",
     TOOL_FLAG (assign_args_t, recursive)},
    {0},
};

int admin_policy_assign (tool_call_t *call)
{
    const assign_args_t *args = TOOL_ARGS (call, assign_args_t);
    dfs_t *dfs = tool_cluster (call);
    dfs_policy_t policy;
    int status = 0;

    if (!find_policy (dfs, call->operands[0], &policy))
        return no_policy (call->operands[0]);
    for (int i = 1; i < call->n; i++) {
        char *path = path_remote (call->operands[i]);
        dfs_error_t err = {0};
        int rc = path_check (dfs, call->operands[i], path, true, &err);
        if (rc >= 0)
            policy_space_check_assign (dfs, path, &policy, args->recursive);
        tool_worst (&status,
                    rc < 0 ? tool_fail (path, &err)
                    : args->dry_run
                        ? preview_assign (dfs, path, &policy, args->recursive)
                        : admin_assign (dfs, path, policy.id, args->recursive));
        free (path);
    }
    code_tolerance_warn (dfs, &policy);
    return args->dry_run ? preview_end (status) : status;
}
