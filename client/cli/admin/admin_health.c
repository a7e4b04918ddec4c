/* SPDX-License-Identifier: MPL-2.0 */
/* The leader checks the codes, because it may know conditions of a later release. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/admin/admin_commands.h"
#include "client/cli/verbs.h"
#include "client/tool/output.h"
#include "client/tool/table.h"
#include "common/units.h"

typedef struct mute_args {
    uint64_t for_ns;
} mute_args_t;

static const tool_option_t mute_options[] = {
    {0, "for", "TIME", "end the mute after TIME, such as 2h or 7d (required)",
     TOOL_DURATION (mute_args_t, for_ns, 1, UINT64_MAX)},
    {0},
};

const tool_verb_t admin_health_commands[] = {
    {.name = "health",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "mute health conditions",
     .run = admin_health_list,
     .description = "Manage the mutes of the conditions that 'dfs-client status' "
                    "shows. Without a subcommand, list the mutes.",
     .examples = "dfs-client admin health mute WORKER_DEAD w3 --for 2h\n"},
    {.name = "health list",
     .args = "",
     .help = "list the mutes",
     .run = admin_health_list,
     .description =
         "List the mutes that have not expired, with the time at which each one ends.",
     .details = "Only users who may read all files see the objects that are paths.",
     .examples = "dfs-client admin health list\n"},
    {.name = "health mute",
     .args = "CODE [OBJECT]",
     .help = "suppress the alarms for a condition for a time",
     .options = mute_options,
     .run = admin_health_mute,
     .description = "Keep the condition CODE out of 'status --check', the alarm and "
                    "the alerts. With OBJECT, such as a worker, mute the condition "
                    "only for that object. You can mute a condition before it appears. "
                    "'status' still shows a muted condition.",
     .details =
         "A mute lasts at most a year, and does not change the health. CODE may be in "
         "upper or lower case. A worker includes its disks, such as 'w1:2'. A "
         "condition between two nodes is muted while both of them are. A cluster "
         "holds at most 100 mutes.",
     .examples = "dfs-client admin health mute WORKER_DEAD w3 --for 2h\n"},
    {.name = "health unmute",
     .args = "CODE [OBJECT]",
     .help = "end a mute early",
     .run = admin_health_unmute,
     .description = "End the mute of the condition CODE for OBJECT. Without OBJECT, "
                    "end all mutes of CODE.",
     .examples = "dfs-client admin health unmute WORKER_DEAD\n"},
    {0},
};

static int add_json (const dfs_mute_t *mute, void *array)
{
    out_array_add (
        array, json_pack ("{s:o, s:o, s:o}", "code", out_text (mute->code), "object",
                          mute->object ? out_text (mute->object) : json_null (),
                          "until", out_optional_time (mute->until_ns)));
    return 0;
}

static int add_row (const dfs_mute_t *mute, void *arg)
{
    char date[64], *object = tool_shown (mute->object ? mute->object : "(all)");
    table_t **table = arg;

    if (!*table) {
        *table = table_new ("lll", stdout);
        table_row (*table, "CODE", "OBJECT", "UNTIL", NULL);
    }
    table_row (*table, mute->code, object, out_time (mute->until_ns, date, sizeof date),
               NULL);
    free (object);
    return 0;
}

int admin_health_list (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};
    out_array_t array = {0};
    table_t *table = NULL;
    const int rc = tool_common.json ? dfs_mutes (dfs, add_json, &array, &err)
                                    : dfs_mutes (dfs, add_row, &table, &err);

    if (rc == 0 && tool_common.json)
        out_array_end (&array);
    else if (rc == 0 && !table)
        tool_say ("no conditions are muted\n");
    table_destroy (&table);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

/* A mistyped object is no error, so the user needs to see what the mute covers. */
static void show_effect (dfs_t *dfs, const char *code, uint64_t for_ns)
{
    size_t present = 0, muted = 0;
    dfs_status_t status;
    char duration[32];

    if (dfs_status (dfs, &status, &(dfs_error_t){0}) < 0)
        return;
    const dfs_health_t *health = dfs_status_health (&status);
    for (size_t i = 0; i < health->n_conditions; i++)
        if (strcasecmp (health->conditions[i].code, code) == 0) {
            present++;
            muted += health->conditions[i].muted_until_ns != 0;
        }
    tool_say ("the mute lasts %s; current conditions with this code: %zu muted, %zu "
              "not muted\n",
              units_format_duration (duration, sizeof duration, for_ns), muted,
              present - muted);
    dfs_status_clear (&status);
}

int admin_health_mute (tool_call_t *call)
{
    const uint64_t for_ns = TOOL_ARGS (call, mute_args_t)->for_ns;
    dfs_error_t err = {0};

    if (for_ns == 0)
        tool_usage ("missing option --for TIME");
    dfs_t *dfs = tool_cluster (call);
    if (dfs_mute (dfs, call->operands[0], call->operands[1], for_ns, &err) < 0)
        return tool_fail (call->operands[0], &err);
    show_effect (dfs, call->operands[0], for_ns);
    return 0;
}

int admin_health_unmute (tool_call_t *call)
{
    dfs_error_t err = {0};
    const int rc =
        dfs_mute (tool_cluster (call), call->operands[0], call->operands[1], 0, &err);

    return rc < 0 ? tool_fail (call->operands[0], &err) : 0;
}
