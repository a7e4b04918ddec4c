/* SPDX-License-Identifier: MPL-2.0 */
/* The brokers know maintenance only for workers, so a host is expanded here. */
#include <string.h>
#include <strings.h>

#include "client/cli/admin/admin_commands.h"
#include "client/cli/util/status_query.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_admin.h"
#include "common/units.h"

#define DEFAULT_DURATION (2 * 3600 * SEC)

typedef struct start_args {
    uint64_t for_ns;
} start_args_t;

static const tool_option_t start_options[] = {
    {0, "for", "TIME", "end the maintenance after TIME (default: 2h; at most 7d)",
     TOOL_DURATION (start_args_t, for_ns, 1, UINT64_MAX)},
    {TOOL_DEFAULTS (start_args_t, .for_ns = DEFAULT_DURATION)},
};

const tool_verb_t admin_maintenance_commands[] = {
    {.name = "maintenance",
     .args = TOOL_SUBCOMMAND,
     .help = "make repair wait during planned work on a host",
     .description = "Announce planned work on a host or a worker, so that repair does "
                    "not replace its replicas. 'dfs-client status' shows the workers "
                    "that are in maintenance.",
     .examples = "dfs-client admin maintenance start store2 --for 4h\n"},
    {.name = "maintenance start",
     .args = "HOST|WORKER",
     .help = "start or extend the maintenance of a host or a worker",
     .options = start_options,
     .run = admin_maintenance_start,
     .description = "Make repair wait for WORKER, or for all workers on HOST, however "
                    "and however often they stop. The workers serve clients while they "
                    "run. While they are down, their chunks have less redundancy.",
     .details =
         "Chunks that also lose a replica on another worker are repaired at once. "
         "'dfs-client status' shows the remaining time.",
     .examples = "dfs-client admin maintenance start store2 --for 4h\n"},
    {.name = "maintenance end",
     .args = "HOST|WORKER",
     .help = "end the maintenance of a host or a worker early",
     .run = admin_maintenance_end,
     .description = "End the maintenance of WORKER, or of all workers on HOST. Repair "
                    "then treats them like any other worker.",
     .examples = "dfs-client admin maintenance end store2\n"},
    {0},
};

/* An endpoint is tcp://HOST:PORT, with brackets around an IPv6 address. */
static bool is_on_host (const dfs_worker_info_t *worker, const char *host)
{
    const char *scheme = strstr (worker->endpoint, "://");
    const char *start = scheme ? scheme + 3 : worker->endpoint;
    const char *end = strrchr (start, ':');

    if (end && *start == '[') {
        start++;
        end--;
    }
    return end && (size_t)(end - start) == strlen (host) &&
           strncasecmp (start, host, strlen (host)) == 0;
}

static int set_worker (dfs_t *dfs, const char *name, uint64_t duration_ns)
{
    dfs_error_t err = {0};
    char duration[32];

    if (dfs_worker_maintenance (dfs, name, duration_ns, &err) < 0)
        return tool_fail (name, &err);
    if (duration_ns > 0)
        tool_say ("worker %s is in maintenance for %s\n", name,
                  units_format_duration (duration, sizeof duration, duration_ns));
    else
        tool_say ("worker %s is not in maintenance\n", name);
    return 0;
}

static int set_workers (const char *target, uint64_t duration_ns)
{
    dfs_status_t status;
    dfs_t *dfs = status_need (&status);
    size_t matches = 0;
    int rc = 0;

    for (size_t i = 0; i < status.n_workers && rc == 0; i++) {
        const dfs_worker_info_t *worker = &status.workers[i];

        if (strcmp (worker->state, "removed") == 0 ||
            (strcmp (worker->name, target) != 0 && !is_on_host (worker, target)))
            continue;
        matches++;
        rc = set_worker (dfs, worker->name, duration_ns);
    }
    dfs_status_clear (&status);
    dfs_close (&dfs);
    if (matches > 0)
        return rc;
    tool_error (target, "no worker has this name or runs on this host");
    return dfs_error_status (DFS_ENOENT);
}

int admin_maintenance_start (tool_call_t *call)
{
    return set_workers (call->operands[0], TOOL_ARGS (call, start_args_t)->for_ns);
}

int admin_maintenance_end (tool_call_t *call)
{
    return set_workers (call->operands[0], 0);
}
