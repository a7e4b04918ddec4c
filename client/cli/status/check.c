/* SPDX-License-Identifier: MPL-2.0 */
/* A plugin prints one line, in which a vertical bar starts the performance data. */
#include "client/cli/status/check.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/util/status_query.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "msgs/verdict.h"

static int print_verdict (const verdict_t *verdict, const char *data)
{
    char *line = tool_shown (verdict->summary);

    for (char *bar; (bar = strchr (line, '|'));)
        *bar = '/';
    if (tool_common.json)
        out_json (json_pack ("{s:s, s:s}", "state", verdict_name (verdict->state),
                             "summary", line));
    else if (!tool_common.quiet || verdict->state != VERDICT_OK)
        printf ("%s%s\n", line, data);
    free (line);
    return (int)verdict->state;
}

int check_print_status (const dfs_status_t *status)
{
    verdict_t verdict = {0};
    char data[200];

    for (size_t i = 0; i < status->n_brokers; i++)
        verdict_add_broker (&verdict, status->brokers[i].name, status->brokers[i].role);
    for (size_t i = 0; i < status->n_workers; i++) {
        const dfs_worker_info_t *worker = &status->workers[i];
        verdict_add_worker (&verdict, worker->name, worker->state, worker->condition);
    }
    verdict_finish (&verdict, status->cluster, status->health);
    snprintf (data, sizeof data,
              " | under_replicated=%" PRIu64 " lost=%" PRIu64 " stored=%" PRIu64
              "B available=%" PRIu64 "B",
              status->chunks_under_replicated, status->chunks_lost,
              status->bytes_stored, df_room (status));
    return print_verdict (&verdict, data);
}

int check_print_error (const dfs_error_t *err)
{
    bool is_down = dfs_error_status (err->code) == dfs_error_status (DFS_EUNAVAIL);
    verdict_t verdict = {.state = is_down ? VERDICT_CRITICAL : VERDICT_UNKNOWN};

    snprintf (verdict.summary, sizeof verdict.summary, "DFS %s - %.480s",
              verdict_name (verdict.state), err->text);
    return print_verdict (&verdict, "");
}
