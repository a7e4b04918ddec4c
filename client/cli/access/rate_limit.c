/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the rates and priorities of "admin limit", and prints them as a table or as
 * JSON. */
#include <inttypes.h>
#include <string.h>

#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "client/tool/output.h"
#include "client/tool/table.h"
#include "client/tool/tool.h"
#include "common/units.h"
#include "msgs/rate_limit.h"

/* --- listing --- */

typedef struct lister {
    table_t *table;
    out_array_t json;
} lister_t;

static const char *kind_of (const dfs_limited_t *limited)
{
    return limited->group ? "group" : limited->program ? "key" : "user";
}

static json_t *rate_json (uint64_t rate)
{
    return rate ? out_number (rate) : json_null ();
}

static void show_json (const dfs_limited_t *limited, out_array_t *json)
{
    const dfs_rate_limit_t *limit = &limited->limit;
    const char *priority =
        limit->priority ? priority_name ((uint32_t)limit->priority) : NULL;

    out_array_add (json,
                   json_pack ("{s:o, s:s, s:o, s:o, s:o, s:s?}", "name",
                              out_text (limited->name), "kind", kind_of (limited),
                              "read_bytes_per_second", rate_json (limit->read_bytes),
                              "write_bytes_per_second", rate_json (limit->write_bytes),
                              "ops_per_second", rate_json (limit->ops), "priority",
                              priority));
}

static void add_bytes (table_t *table, uint64_t rate)
{
    char text[32];

    if (rate)
        table_add (table, "%s/s", units_format_size (text, sizeof text, rate));
    else
        table_add (table, "-");
}

static int show (const dfs_limited_t *limited, void *arg)
{
    lister_t *lister = arg;
    const dfs_rate_limit_t *limit = &limited->limit;

    if (tool_common.json) {
        show_json (limited, &lister->json);
        return 0;
    }
    if (!lister->table) {
        lister->table = table_new ("llrrrl", stdout);
        table_row (lister->table, "NAME", "KIND", "READ", "WRITE", "OPS", "PRIORITY",
                   NULL);
    }
    table_row (lister->table, limited->name, kind_of (limited), NULL);
    add_bytes (lister->table, limit->read_bytes);
    add_bytes (lister->table, limit->write_bytes);
    if (limit->ops)
        table_add (lister->table, "%" PRIu64 "/s", limit->ops);
    else
        table_add (lister->table, "-");
    table_add (lister->table, "%s",
               limit->priority ? priority_name ((uint32_t)limit->priority) : "-");
    return 0;
}

int admin_limit_list (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    lister_t lister = {0};
    dfs_error_t err = {0};
    int rc = dfs_rate_limits (dfs, show, &lister, &err);

    if (rc == 0 && tool_common.json)
        out_array_end (&lister.json);
    else if (rc == 0 && !lister.table)
        tool_say ("no rate limits are set\n");
    table_destroy (&lister.table);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

/* --- setting --- */

static uint64_t parse_priority (const char *option, const char *text)
{
    for (uint32_t i = DFS_PRIORITY_UNSET; i <= DFS_PRIORITY_HIGH; i++)
        if (strcmp (text, priority_name (i)) == 0)
            return i;
    tool_usage ("%s must be low, normal, high or none", option);
}

/* Gives each of the N NAMES the LIMIT, or removes their limits if it is NULL. */
static int set (char **names, int n, const dfs_rate_limit_t *limit)
{
    dfs_t *dfs = tool_open ();
    int status = 0;

    for (int i = 0; i < n; i++) {
        dfs_error_t err = {0};

        if (dfs_rate_limit_set (dfs, names[i], limit, &err) < 0)
            tool_worst (&status, tool_fail (names[i], &err));
    }
    dfs_close (&dfs);
    return status;
}

#define OR_NONE .none = true, .hint = "to remove the limit, use 'none'"

const tool_option_t limit_options[] = {
    {0, "read", "SIZE", "limit reads to SIZE per second, or 'none'",
     TOOL_SIZE (dfs_rate_limit_t, read_bytes, RATE_BYTES_MIN, INT64_MAX), OR_NONE},
    {0, "write", "SIZE", "limit writes to SIZE per second, or 'none'",
     TOOL_SIZE (dfs_rate_limit_t, write_bytes, RATE_BYTES_MIN, INT64_MAX), OR_NONE},
    {0, "ops", "N", "limit operations to N per second, or 'none'",
     TOOL_NUMBER (dfs_rate_limit_t, ops, 1, INT64_MAX), OR_NONE},
    {0, "priority", "LEVEL",
     "set the priority under contention: low, normal, high, or 'none' to inherit it",
     TOOL_PARSED (dfs_rate_limit_t, priority, parse_priority)},
    {TOOL_DEFAULTS (dfs_rate_limit_t, .read_bytes = DFS_RATE_KEEP,
                    .write_bytes = DFS_RATE_KEEP, .ops = DFS_RATE_KEEP,
                    .priority = DFS_PRIORITY_KEEP)},
};

int admin_limit_set (tool_call_t *call)
{
    const dfs_rate_limit_t *limit = TOOL_ARGS (call, dfs_rate_limit_t);

    if (limit->read_bytes == DFS_RATE_KEEP && limit->write_bytes == DFS_RATE_KEEP &&
        limit->ops == DFS_RATE_KEEP && limit->priority == DFS_PRIORITY_KEEP)
        tool_usage ("nothing to set: use --read, --write, --ops or --priority");
    return set (call->operands, call->n, limit);
}

int admin_limit_remove (tool_call_t *call)
{
    return set (call->operands, call->n, NULL);
}
