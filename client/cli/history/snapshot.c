/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "snapshot create", "snapshot list" and "snapshot remove". The commands run
 * on the main thread, and keep no state in the client. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/verbs.h"
#include "client/lib/dfs_past.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "common/units.h"

/* Returns the policy for --tree. Exits if the path has the default policy, because a
 * snapshot of that policy would not be limited to the tree. */
static uint32_t policy_of (dfs_t *dfs, const char *operand)
{
    char *path = path_remote (operand);
    dfs_stat_t st = {0};
    dfs_error_t err = {0};
    if (dfs_stat (dfs, path, true, &st, &err) < 0)
        exit (tool_fail (path, &err));
    if (st.policy == 1) {
        tool_error (
            path,
            "--tree requires a path with its own policy, but this path has the default "
            "policy; run 'dfs-client admin policy create NAME --replicas %u' and "
            "'dfs-client admin policy assign -r NAME %s' first",
            st.replicas, path);
        exit (TOOL_EXIT_FAILED);
    }
    uint32_t policy = st.policy;
    dfs_stat_clear (&st);
    free (path);
    return policy;
}

typedef struct create_args {
    dfs_snapshot_options_t options;
    const char *tree;
} create_args_t;

const tool_option_t snapshot_create_options[] = {
    {0, "at", "WHEN",
     "take the snapshot of an earlier state: a time ago (10m), a time (14:00) or a "
     "version",
     TOOL_TEXT (tool_common_t, at)},
    {0, "tree", "PATH",
     "include only the files that have the policy of PATH, which must not be the "
     "default policy",
     TOOL_TEXT (create_args_t, tree)},
    {0, "for", "TIME", "delete the snapshot automatically after TIME, such as 30d",
     TOOL_DURATION (create_args_t, options.for_ns, 0, UINT64_MAX)},
    {0, "lock", "TIME",
     "prevent all users, including administrators, from deleting the snapshot for "
     "TIME",
     TOOL_DURATION (create_args_t, options.lock_ns, 0, UINT64_MAX)},
    {0},
};

int verb_snapshot_create (tool_call_t *call)
{
    create_args_t *args = TOOL_ARGS (call, create_args_t);
    dfs_snapshot_options_t *options = &args->options;
    const char *name = call->operands[0];
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};
    uint64_t version = 0;
    int status = 0;
    options->at = tool_moment ();
    if (args->tree)
        options->policy = policy_of (dfs, args->tree);
    if (dfs_snapshot_create (dfs, name, options, &version, &err) < 0)
        status = tool_fail (name, &err);
    else
        tool_say ("created snapshot %s at version %" PRIu64 "\n", name, version);
    return status;
}

typedef struct lister {
    table_t *table;
    out_array_t json;
} lister_t;

static int show (const dfs_snapshot_t *s, void *arg)
{
    lister_t *lister = arg;
    char time[64], left[32], locked[32];
    if (tool_common.json) {
        json_t *o = json_object (), *policies = json_array ();
        for (size_t i = 0; i < s->n_policies; i++)
            json_array_append_new (policies, out_number (s->policies[i]));
        json_object_set_new (o, "name", out_text (s->name));
        json_object_set_new (o, "version", out_number (s->version));
        json_object_set_new (
            o, "time", json_string (out_time_json (s->time_ns, time, sizeof time)));
        json_object_set_new (o, "policies", policies);
        json_object_set_new (o, "seconds_left",
                             s->left_ns == UINT64_MAX ? json_null ()
                                                      : out_number (s->left_ns / SEC));
        json_object_set_new (o, "seconds_locked", out_number (s->locked_ns / SEC));
        json_object_set_new (o, "user", out_text (s->user));
        out_array_add (&lister->json, o);
        return 0;
    }
    table_add (lister->table, "%s", s->name);
    table_add (lister->table, "%" PRIu64, s->version);
    table_add (lister->table, "%s", out_time (s->time_ns, time, sizeof time));
    table_add (lister->table, "%s", *s->user ? s->user : "-");
    table_add (lister->table, "%s",
               s->left_ns == UINT64_MAX
                   ? "-"
                   : units_format_duration (left, sizeof left, s->left_ns));
    table_add (lister->table, "%s",
               s->locked_ns
                   ? units_format_duration (locked, sizeof locked, s->locked_ns)
                   : "-");
    return 0;
}

int verb_snapshot_list (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    lister_t lister = {0};
    dfs_error_t err = {0};
    int status = 0;
    if (!tool_common.json) {
        lister.table = table_new ("lrllll", stdout);
        table_row (lister.table, "NAME", "VERSION", "POINT IN TIME", "CREATED BY",
                   "EXPIRES IN", "LOCKED FOR", NULL);
    }
    if (dfs_snapshots (dfs, show, &lister, &err) < 0)
        status = tool_fail (NULL, &err);
    table_destroy (&lister.table);
    if (tool_common.json)
        out_array_end (&lister.json);
    return status;
}

static int find_named (const dfs_snapshot_t *snapshot, void *arg)
{
    dfs_snapshot_t *wanted = arg;

    if (strcmp (snapshot->name, wanted->name) == 0) {
        wanted->time_ns = snapshot->time_ns;
        wanted->locked_ns = snapshot->locked_ns;
    }
    return 0;
}

static int preview_remove (dfs_t *dfs, const char *name)
{
    dfs_snapshot_t snapshot = {.name = name};
    dfs_error_t err = {0};
    char time[64];
    int rc = dfs_snapshots (dfs, find_named, &snapshot, &err);

    if (rc == 0 && snapshot.locked_ns)
        rc = fail (&err, DFS_EPERM, "the snapshot is locked for another %s",
                   units_format_duration (time, sizeof time, snapshot.locked_ns));
    if (rc < 0)
        return tool_fail (name, &err);
    if (snapshot.time_ns)
        tool_say ("would delete snapshot %s of %s, which has:\n", name,
                  out_time (snapshot.time_ns, time, sizeof time));
    return snapshot_show (name);
}

const tool_option_t snapshot_remove_options[] = {
    {0, "dry-run", NULL, "show the contents of each snapshot, and delete nothing",
     TOOL_FLAG (tool_preview_t, dry_run)},
    {0},
};

int verb_snapshot_remove (tool_call_t *call)
{
    const tool_preview_t *args = TOOL_ARGS (call, tool_preview_t);
    dfs_t *dfs = tool_cluster (call);
    int status = 0;
    for (int i = 0; i < call->n; i++) {
        dfs_error_t err = {0};
        if (args->dry_run)
            tool_worst (&status, preview_remove (dfs, call->operands[i]));
        else if (dfs_snapshot_remove (dfs, call->operands[i], &err) < 0)
            tool_worst (&status, tool_fail (call->operands[i], &err));
    }
    return status;
}

int verb_snapshot_show (tool_call_t *call)
{
    return snapshot_show (call->operands[0]);
}
