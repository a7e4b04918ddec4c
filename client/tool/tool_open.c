/* SPDX-License-Identifier: MPL-2.0 */
/* Opens libdfs handles for the cluster that the command line selects. Any thread may
 * call tool_options and tool_try, and the other functions belong to the main thread.
 * The option --at is resolved only once, so that all handles read the same version. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "client/tool/trace_print.h"

static void library_log (int level, const char *line, void *arg)
{
    (void)level;
    (void)arg;
    progress_clear ();
    fprintf (stderr, "%s\n", line);
}

dfs_options_t tool_options (uint32_t timeout_ms)
{
    return (dfs_options_t){
        .timeout_ms = timeout_ms,
        .log = tool_common.verbose ? library_log : NULL,
        .trace = tool_common.trace ? trace_print : NULL,
    };
}

dfs_t *tool_try (uint32_t timeout_ms, bool stale, dfs_error_t *err)
{
    dfs_options_t options = tool_options (timeout_ms);
    options.config = tool_common.config;
    options.user = tool_common.user;
    options.stale = stale;
    const tool_info_t *info = tool_program ();
    dfs_t *dfs = dfs_open (&options, err);
    if (dfs && info && info->opened)
        info->opened (dfs);
    return dfs;
}

dfs_t *tool_open_now (void)
{
    dfs_error_t err = {0};
    dfs_t *dfs = tool_try (tool_common.timeout_ms, tool_common.stale, &err);
    if (!dfs && (err.code == DFS_EUNAVAIL || err.code == DFS_ETIMEOUT))
        tool_instead (&err);
    if (!dfs)
        exit (tool_fail (NULL, &err));
    return dfs;
}

static dfs_moment_t moment; /* the resolved --at, shared by all handles */

static uint64_t resolve_at (dfs_t *dfs)
{
    const tool_info_t *info = tool_program ();
    dfs_error_t err = {0};
    char time[64];

    if (moment.version)
        return moment.version;
    const char *path = tool_common.at + path_prefix_length (tool_common.at);
    int rc = *path == '/' && info && info->moment
                 ? info->moment (dfs, path, &moment, &err)
                 : dfs_moment (dfs, tool_common.at, &moment, &err);
    if (rc < 0)
        exit (tool_fail ("--at", &err));
    if (!tool_common.quiet && isatty (STDERR_FILENO))
        fprintf (stderr, "reading the state as of %s, version %" PRIu64 "\n",
                 moment.time_ns ? out_time_zone (moment.time_ns, time, sizeof time)
                                : "an unknown time",
                 moment.version);
    return moment.version;
}

dfs_t *tool_open (void)
{
    dfs_t *dfs = tool_open_now ();
    if (tool_common.at)
        dfs_read_at (dfs, resolve_at (dfs));
    return dfs;
}

uint64_t tool_moment (void)
{
    return moment.version;
}
