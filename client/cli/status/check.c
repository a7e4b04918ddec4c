/* SPDX-License-Identifier: MPL-2.0 */
/* A plugin prints one line, in which a vertical bar starts the performance data. */
#include "client/cli/status/check.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/util/status_query.h"
#include "client/tool/output.h"
#include "client/tool/output_health.h"
#include "client/tool/tool.h"

/* TEXT replaces the summary of STATUS, and DATA follows it. */
static int print_state (const dfs_status_t *status, const char *text, const char *data)
{
    const enum dfs_severity state = dfs_status_health (status)->state;
    char *line = tool_shown (text);

    for (char *bar; (bar = strchr (line, '|'));)
        *bar = '/';
    if (tool_common.json) {
        json_t *object = json_object ();

        out_health_json (status, object);
        json_object_set_new (object, "summary", json_string (line));
        out_json (object);
    } else if (!tool_common.quiet || state != DFS_SEVERITY_OK)
        printf ("%s%s\n", line, data);
    free (line);
    return (int)state;
}

int check_print_status (const dfs_status_t *status)
{
    char data[200];

    snprintf (data, sizeof data,
              " | under_replicated=%" PRIu64 " lost=%" PRIu64 " stored=%" PRIu64
              "B available=%" PRIu64 "B",
              status->chunks_under_replicated, status->chunks_lost,
              status->bytes_stored, df_room (status));
    return print_state (status, dfs_status_health (status)->summary, data);
}

int check_print_error (const dfs_error_t *err)
{
    bool is_down = dfs_error_status (err->code) == dfs_error_status (DFS_EUNAVAIL);
    dfs_status_t status = {0};
    char text[600];

    if (is_down)
        dfs_status_unreachable (&status, "", err->text, 0);
    snprintf (text, sizeof text, "DFS %s %s",
              is_down ? "CRITICAL - CLUSTER_UNREACHABLE:" : "UNKNOWN -", err->text);
    const int state = print_state (&status, text, "");
    dfs_status_clear (&status);
    return state;
}
