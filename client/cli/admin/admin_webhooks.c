/* SPDX-License-Identifier: MPL-2.0 */
/* Implements `admin webhook`, which lists and removes the queues of event targets. */
#include <inttypes.h>

#include "client/cli/admin/admin_commands.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_events.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"

static int list_queues (tool_call_t *call)
{
    SCOPED Dfs__EventsReply *reply = NULL;
    out_array_t array = {0};
    dfs_error_t err = {0};
    const int rc =
        client_ask (tool_cluster (call), MESSAGE (Events, events), &reply, &err);

    if (rc == 0 && !tool_common.json)
        printf ("%8s  %8s  %8s  %s\n", "QUEUED", "LIMIT", "DROPPED", "WEBHOOK");
    for (size_t i = 0; rc == 0 && i < reply->n_queues; i++) {
        const Dfs__EventQueue *queue = reply->queues[i];
        const uint64_t queued = queue->next - queue->first;

        if (tool_common.json)
            out_array_add (&array,
                           json_pack ("{s:s, s:I, s:I, s:I}", "name", queue->target,
                                      "queued", (json_int_t)queued, "limit",
                                      (json_int_t)queue->limit, "dropped",
                                      (json_int_t)queue->dropped));
        else
            printf ("%8" PRIu64 "  %8" PRIu32 "  %8" PRIu64 "  %s\n", queued,
                    queue->limit, queue->dropped, queue->target);
    }
    if (rc == 0 && tool_common.json)
        out_array_end (&array);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

static int remove_queue (tool_call_t *call)
{
    dfs_error_t err = {0};
    const int rc = dfs_events_remove (tool_cluster (call), call->operands[0], &err);

    return rc < 0 ? tool_fail (call->operands[0], &err) : 0;
}

const tool_verb_t admin_webhook_commands[] = {
    {.name = "webhook",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "manage the event queues of webhooks",
     .run = list_queues,
     .description = "Manage the queues in which events wait for the webhooks of "
                    "cluster.cfg. Without a subcommand, list them.",
     .examples = "dfs-client admin webhook\n"},
    {.name = "webhook list",
     .args = "",
     .help = "list the event queues",
     .run = list_queues,
     .description = "Show how many events each queue holds, and how many it has ever "
                    "dropped because it was full or the receiver refused them.",
     .examples = "dfs-client admin webhook list\n"},
    {.name = "webhook remove",
     .args = "NAME",
     .help = "delete the queue of a former webhook",
     .run = remove_queue,
     .description =
         "Delete the queue of the webhook NAME with its undelivered events. "
         "Rules that name it then have no effect. Remove the webhook from "
         "cluster.cfg first: the command fails while a gateway uses the queue.",
     .examples = "dfs-client admin webhook remove thumbnails\n"},
    {0},
};
