/* SPDX-License-Identifier: MPL-2.0 */
/* Implements `admin file-server`. The leader finds the mount and its key. */
#include "client/cli/admin/admin_commands.h"
#include "client/cli/verbs.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/table.h"

static int set_watched (tool_call_t *call, bool watch)
{
    const char *name = call->operands[0];
    dfs_error_t err = {0};
    const int rc = client_watch_file_server (tool_cluster (call), name, watch, &err);

    return rc < 0 ? tool_fail (name, &err) : 0;
}

static int add_server (tool_call_t *call)
{
    return set_watched (call, true);
}

static int remove_server (tool_call_t *call)
{
    return set_watched (call, false);
}

static int list_servers (tool_call_t *call)
{
    SCOPED Dfs__ClusterStatusReply *status = NULL;
    dfs_error_t err = {0};
    out_array_t array = {0};

    if (client_status_reply (tool_cluster (call), &status, &err) < 0)
        return tool_fail (NULL, &err);
    table_t *table = tool_common.json ? NULL : table_new ("lll", stdout);

    if (table)
        table_row (table, "MOUNT", "KEY", "STATE", NULL);
    for (size_t i = 0; i < status->n_file_servers; i++) {
        const Dfs__FileServerStatus *row = status->file_servers[i];
        const char *state = !row->has_up ? "unknown" : row->up ? "up" : "down";

        if (table)
            table_row (table, row->name, row->key, state, NULL);
        else
            out_array_add (&array,
                           json_pack ("{s:o, s:o, s:s}", "name", out_text (row->name),
                                      "key", out_text (row->key), "state", state));
    }
    if (!table)
        out_array_end (&array);
    table_destroy (&table);
    return 0;
}

const tool_verb_t admin_file_server_commands[] = {
    {.name = "file-server",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "watch the mounts of file servers",
     .run = list_servers,
     .description = "Manage the mounts that raise the condition FILE_SERVER_DOWN when "
                    "they are down. Without a subcommand, list them.",
     .examples = "dfs-client admin file-server add files:/srv/office\n"},
    {.name = "file-server list",
     .args = "",
     .help = "list the watched mounts",
     .run = list_servers,
     .description = "List the watched mounts, with their keys and states.",
     .details = "Only users who may read all files see their names and keys.",
     .examples = "dfs-client admin file-server list\n"},
    {.name = "file-server add",
     .args = "HOST:MOUNTPOINT",
     .help = "raise an alarm when a mount is down",
     .run = add_server,
     .description = "Watch a running mount. HOST is the name that 'hostname' prints on "
                    "its machine. Repeat the command if the mount gets another key.",
     .details = "The mount needs a key from 'key add --mount', or that of an "
                "administrator. A cluster watches at most 64 mounts, from format level "
                "5 on.",
     .examples = "dfs-client admin file-server add files:/srv/office\n"},
    {.name = "file-server remove",
     .args = "HOST:MOUNTPOINT",
     .help = "stop watching a mount",
     .run = remove_server,
     .description = "Stop watching the mount of a retired server. Its key stays valid.",
     .examples = "dfs-client admin file-server remove files:/srv/office\n"},
    {0},
};
