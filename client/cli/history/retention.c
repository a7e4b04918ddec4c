/* SPDX-License-Identifier: MPL-2.0 */
/* A duration of UINT64_MAX stands for an option that was not given. */
#include "client/cli/history/retention.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/history/erasure.h"
#include "client/cli/history/history_lock.h"
#include "client/cli/util/error_path.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_past.h"
#include "client/lib/internal.h"
#include "client/tool/admin/node_versions.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/map.h"
#include "common/units.h"
#include "msgs/features.h"

static const char *const keep_names[] = {"hourly", "daily", "weekly", "monthly",
                                         "yearly"};
enum { PERIODS = sizeof keep_names / sizeof *keep_names };

void retention_parse_keep (const char *text, dfs_policy_past_t *retention)
{
    uint32_t yearly = 0;
    uint32_t *const counts[] = {&retention->hourly, &retention->daily,
                                &retention->weekly, &retention->monthly, &yearly};
    retention->keep = true;
    retention->yearly = retention->monthly = retention->weekly = retention->daily =
        retention->hourly = 0;
    if (strcmp (text, "none") == 0)
        return;
    do {
        char name[16];
        unsigned count;
        int n = 0, which = 0;
        if (sscanf (text, "%15[a-z]=%4u%n", name, &count, &n) == 2)
            while (which < PERIODS && strcmp (name, keep_names[which]) != 0)
                which++;
        if (n == 0 || which == PERIODS || (text[n] && text[n] != ',') ||
            (text[n] == ',' && !text[n + 1]))
            tool_usage ("--keep: '%s' is not of the form hourly=24,daily=14,weekly=8,"
                        "monthly=12,yearly=5, or none",
                        text);
        *counts[which] = count;
        text += n + (text[n] == ',');
    } while (*text);
    retention->yearly = yearly;
}

/* Writes a schedule in the syntax of --keep. */
static const char *format_keep (const uint32_t counts[PERIODS], char text[128])
{
    size_t len = 0;

    strcpy (text, "none");
    for (int i = 0; i < PERIODS; i++)
        if (counts[i])
            len += (size_t)snprintf (text + len, 128 - len, "%s%s=%u", len ? "," : "",
                                     keep_names[i], counts[i]);
    return text;
}

static bool keeps_fewer (const uint32_t before[PERIODS], const uint32_t after[PERIODS])
{
    for (int i = 0; i < PERIODS; i++)
        if (after[i] < before[i])
            return true;
    return false;
}

bool retention_warn_of_fewer (const char *place, const char *subject,
                              const uint32_t before[PERIODS],
                              const uint32_t after[PERIODS])
{
    char old[128], new[128];

    if (!keeps_fewer (before, after))
        return false;
    tool_error (place, "warning: %s fewer snapshots: %s instead of %s", subject,
                format_keep (after, new), format_keep (before, old));
    return true;
}

int retention_inherit_schedule (dfs_t *dfs, dfs_policy_past_t *args, dfs_error_t *err)
{
    uint32_t counts[PERIODS] = {0};
    char text[128];
    const int rc = args->keep ? 0 : client_policy_schedule (dfs, 1, counts, err);

    if (strcmp (format_keep (counts, text), "none") == 0)
        return rc;
    retention_parse_keep (text, args);
    tool_say ("without --keep, a new policy gets the snapshot schedule of the default "
              "policy: %s\n",
              text);
    return 0;
}

void retention_warn_of_schedule (dfs_t *dfs, const char *path, uint32_t from,
                                 uint32_t to)
{
    static map_t *seen;
    const uint64_t pair = (uint64_t)from << 32 | to;
    uint32_t before[PERIODS], after[PERIODS];
    char old[128], new[128];
    dfs_error_t err;

    if (!seen)
        seen = map_new (0);
    if (from == to || map_get (seen, pair))
        return;
    map_put (seen, pair, seen);
    if (client_policy_schedule (dfs, from, before, &err) < 0 ||
        client_policy_schedule (dfs, to, after, &err) < 0) {
        tool_error (path, "warning: cannot compare the snapshot schedules: %s",
                    err.text);
        return;
    }
    if (keeps_fewer (before, after))
        tool_error (path,
                    "warning: this and other paths of policy %u leave its snapshot "
                    "schedule (%s) for that of policy %u (%s); to continue it, an "
                    "administrator can run 'dfs-client admin policy set %u --keep %s'",
                    from, format_keep (before, old), to, format_keep (after, new), to,
                    old);
}

void retention_init_policy (dfs_policy_t *policy, const dfs_policy_past_t *args)
{
    if (args->history_ns != UINT64_MAX)
        policy->history_ns = args->history_ns;
    if (args->lock_ns != UINT64_MAX && args->lock_ns > policy->history_ns)
        tool_usage ("--lock must not be longer than the history retention; set "
                    "--history to at least the same time");
}

bool retention_is_given (const dfs_policy_past_t *args)
{
    return args->history_ns != UINT64_MAX || args->history_max_ns != UINT64_MAX ||
           args->lock_ns != UINT64_MAX || args->keep;
}

/* Returns zeros on failure, because the policy may just have been removed. */
static dfs_policy_past_t load_retention (dfs_t *dfs, const dfs_policy_t *policy)
{
    dfs_policy_past_t retention = {0};
    dfs_error_t err;
    if (dfs_policy_past (dfs, policy->id, &retention, &err) < 0)
        retention = (dfs_policy_past_t){0};
    return retention;
}

/* A lock whose shortening is pending, in words. */
typedef struct pending_lock {
    char old[32], next[32], delay[32];
} pending_lock_t;

static pending_lock_t describe_pending (const dfs_policy_past_t *retention)
{
    const uint64_t delay = retention->lock_delay_ns;
    pending_lock_t text = {.next = "none"};

    units_format_duration (text.old, sizeof text.old, retention->former_lock_ns);
    if (retention->lock_ns)
        units_format_duration (text.next, sizeof text.next, retention->lock_ns);
    units_format_duration (text.delay, sizeof text.delay, delay < SEC ? SEC : delay);
    return text;
}

int retention_set (dfs_t *dfs, const dfs_policy_t *policy,
                   const dfs_policy_past_t *args)
{
    dfs_policy_past_t retention = *args;
    const uint32_t after[] = {args->hourly, args->daily, args->weekly, args->monthly,
                              (uint32_t)args->yearly};
    uint32_t before[PERIODS] = {0};
    dfs_error_t err = {0};
    if (!retention_is_given (args))
        return 0;
    if ((args->keep && client_policy_schedule (dfs, policy->id, before, &err) < 0) ||
        dfs_policy_past_set (dfs, policy->id, &retention, &err) < 0)
        return tool_fail (policy->name, &err);
    retention_warn_of_fewer (policy->name, "the policy now keeps", before, after);
    retention = load_retention (dfs, policy);
    if (retention.former_lock_ns) {
        const pending_lock_t text = describe_pending (&retention);
        tool_say (
            "the history lock of %s changes from %s to %s in %s; versions that are "
            "replaced until then stay locked for %s\n",
            policy->name, text.old, text.next, text.delay, text.old);
    }
    return 0;
}

static void add_duration (table_t *table, uint64_t ns)
{
    char text[32];
    table_add (table, "%s", ns ? units_format_duration (text, sizeof text, ns) : "-");
}

void retention_add_columns (dfs_t *dfs, const dfs_policy_t *policy, table_t *table)
{
    const dfs_policy_past_t retention = load_retention (dfs, policy);
    const uint32_t counts[] = {retention.hourly, retention.daily, retention.weekly,
                               retention.monthly, (uint32_t)retention.yearly};
    char keep[128];
    format_keep (counts, keep);
    add_duration (table, retention.history_ns);
    add_duration (table, retention.history_max_ns > retention.history_ns
                             ? retention.history_max_ns
                             : 0);
    if (retention.former_lock_ns) {
        const pending_lock_t text = describe_pending (&retention);
        table_add (table, "%s (%s in %s)", text.old, text.next, text.delay);
    } else
        add_duration (table, retention.lock_ns);
    if (retention.variant_of)
        table_add (table, "same as policy %" PRIu64, retention.variant_of);
    else
        table_row (table, strcmp (keep, "none") != 0 ? keep : "-", NULL);
}

void retention_add_json (dfs_t *dfs, const dfs_policy_t *policy, json_t *object)
{
    const dfs_policy_past_t retention = load_retention (dfs, policy);
    const uint32_t counts[] = {retention.hourly, retention.daily, retention.weekly,
                               retention.monthly, (uint32_t)retention.yearly};
    json_t *keep = json_object ();
    for (int i = 0; i < PERIODS; i++)
        json_object_set_new (keep, keep_names[i], out_number (counts[i]));
    json_object_set_new (object, "history_seconds",
                         out_number (retention.history_ns / SEC));
    json_object_set_new (object, "history_max_seconds",
                         out_number (retention.history_max_ns / SEC));
    json_object_set_new (object, "lock_seconds", out_number (retention.lock_ns / SEC));
    json_object_set_new (object, "former_lock_seconds",
                         out_number (retention.former_lock_ns / SEC));
    json_object_set_new (object, "lock_delay_seconds",
                         out_number (retention.lock_delay_ns / SEC +
                                     (retention.lock_delay_ns % SEC > 0)));
    json_object_set_new (object, "keep", keep);
    if (retention.variant_of)
        json_object_set_new (object, "variant_of", out_number (retention.variant_of));
}

typedef struct removed_sum {
    uint64_t names, bytes, up_to;
    const char *dir;  /* that is being listed */
    const char *only; /* the one name in DIR that counts; NULL: all */
    bool found;
    dfs_t *past; /* lists deleted directories; NULL until the first one */
} removed_sum_t;

static int add_content (const char *rel, const dfs_stat_t *st, void *arg)
{
    removed_sum_t *sum = arg;

    (void)rel;
    sum->names++;
    sum->bytes += st->size;
    return 0;
}

static int add_removed (const dfs_removed_t *removed, void *arg)
{
    removed_sum_t *sum = arg;
    dfs_error_t err;

    if (sum->only && strcmp (removed->path, sum->only) != 0)
        return 0;
    sum->found = true;
    if (sum->up_to && removed->version > sum->up_to)
        return 0;
    add_content (NULL, &removed->st, sum);
    if (removed->st.type != DFS_DIRECTORY)
        return 0;
    char *path = path_join (sum->dir, removed->path);

    if (!sum->past)
        sum->past = tool_open_now ();
    dfs_read_at (sum->past, removed->version - 1);
    if (dfs_list (sum->past, path, &(dfs_list_options_t){.recursive = true},
                  add_content, sum, &err) < 0)
        tool_error (
            path,
            "warning: the contents would be erased too, but cannot be counted: %s",
            err.text);
    free (path);
    return 0;
}

/* Adds up the deleted paths at and below PATH, which may itself be deleted. Like an
 * erasure, it does not follow a symlink at PATH. */
static int sum_removed (dfs_t *dfs, const char *path, removed_sum_t *sum,
                        dfs_error_t *err)
{
    char *parent = path_above (path);
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, false, &st, err);

    if (rc == 0 && st.type == DFS_DIRECTORY) {
        sum->dir = path;
        rc = dfs_removed (dfs, path, true, add_removed, sum, err);
    } else if (rc == DFS_ENOENT) {
        sum->dir = parent;
        sum->only = strrchr (path, '/') + 1;
        rc = dfs_removed (dfs, parent, false, add_removed, sum, err);
        if (rc == 0 && !sum->found)
            rc = fail (err, DFS_ENOENT, "%s", dfs_error_text (DFS_ENOENT));
    }
    dfs_stat_clear (&st);
    dfs_close (&sum->past);
    free (parent);
    return rc;
}

void retention_warn_of_moved (dfs_t *dfs, const char *path)
{
    node_versions_t versions;
    dfs_error_t err;

    if (node_versions_query (dfs, &versions, &err) < 0)
        return;
    if (versions.level.now < FEATURE_ERASE_MOVED)
        tool_error (
            path,
            "warning: below format level %d, the erasure is refused if a file was "
            "moved away from this path and then deleted; brokers before dfs 0.4 erase "
            "that file too",
            FEATURE_ERASE_MOVED);
    node_versions_clear (&versions);
}

/* Warns of a locked tree below PATH, where no report of the brokers will name it. */
static void warn_of_locked_tree (dfs_t *dfs, const char *path)
{
    dfs_error_t err;

    if (history_lock_check_tree (dfs, path, &err) < 0)
        tool_error (path, "warning: %s, so its recent versions are kept", err.text);
}

static int prune (dfs_t *dfs, const char *path, uint64_t up_to)
{
    dfs_erase_report_t report;
    dfs_error_t err = {0};

    erasure_note_interrupts ();
    if (dfs_erase_and_wait (dfs, path, up_to, &report, &err) == 0)
        tool_say ("pruned the old versions of %s from history and snapshots; their "
                  "space will be reclaimed later\n",
                  path);
    if (tool_common.json && report.state != DFS_ERASE_NOT_STARTED)
        out_json (json_pack ("{s:o, s:o}", "path", out_text (path), "erasure",
                             erasure_json (&report)));
    if (err.code == DFS_EVERSION)
        warn_of_locked_tree (dfs, path);
    return erasure_status (dfs, path, &report, &err);
}

static int preview_prune (dfs_t *dfs, const char *path, uint64_t up_to)
{
    removed_sum_t sum = {.up_to = up_to};
    dfs_error_t err = {0};
    char size[32];
    if (history_lock_check (dfs, path, &err) < 0 ||
        sum_removed (dfs, path, &sum, &err) < 0)
        return tool_fail (path, &err);
    retention_warn_of_moved (dfs, path);
    warn_of_locked_tree (dfs, path);
    if (tool_common.json) {
        out_json (json_pack ("{s:o, s:o, s:o}", "path", out_text (path), "names",
                             out_number (sum.names), "bytes", out_number (sum.bytes)));
        return 0;
    }
    printf ("%s: would erase %" PRIu64
            " deleted path%s (%s), and the old versions of replaced files\n",
            path, sum.names, sum.names == 1 ? "" : "s",
            units_format_size (size, sizeof size, sum.bytes));
    history_lock_print_snapshots (dfs, path);
    return 0;
}

/* An erasure does not follow a symlink or a remote link at PATH. Returns false if a
 * final slash in OPERAND asks for that. */
static bool check_link (dfs_t *dfs, const char *operand, const char *path)
{
    const bool slash = path_means_directory (operand);

    if (path_is_directory (dfs, path, false, NULL) != 0 ||
        path_is_directory (dfs, path, true, NULL) <= 0)
        return true;
    tool_error (path,
                "%sthis is a link, and its directory keeps its history: name that "
                "directory instead",
                slash ? "" : "warning: ");
    return !slash;
}

typedef struct prune_args {
    const char *older;
    bool dry_run;
} prune_args_t;

const tool_option_t prune_options[] = {
    {0, "older", "WHEN",
     "erase only the versions that were replaced or deleted before WHEN, such as 7d or "
     "'2026-12-24 18:00'",
     TOOL_TEXT (prune_args_t, older)},
    {0, "dry-run", NULL, "show the effect, and erase nothing",
     TOOL_FLAG (prune_args_t, dry_run)},
    {0},
};

int admin_history_prune (tool_call_t *call)
{
    const prune_args_t *args = TOOL_ARGS (call, prune_args_t);
    dfs_moment_t moment = {0};
    dfs_error_t err = {0};
    dfs_t *dfs = tool_cluster (call);
    char *path = path_remote (call->operands[0]);
    int status = args->older && dfs_moment (dfs, args->older, &moment, &err) < 0
                     ? tool_fail (args->older, &err)
                 : !check_link (dfs, call->operands[0], path)
                     ? dfs_error_status (DFS_ENOTDIR)
                 : args->dry_run ? preview_prune (dfs, path, moment.version)
                                 : prune (dfs, path, moment.version);
    free (path);
    return status;
}
