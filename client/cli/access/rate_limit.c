/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the rates and priorities of "admin limit", and prints them as a table or as
 * JSON. */
#include "client/cli/access/rate_limit.h"

#include <inttypes.h>
#include <string.h>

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

static int list (void)
{
    dfs_t *dfs = tool_open ();
    lister_t lister = {0};
    dfs_error_t err = {0};
    int rc = dfs_rate_limits (dfs, show, &lister, &err);

    if (rc == 0 && tool_common.json)
        out_array_end (&lister.json);
    else if (rc == 0 && !lister.table)
        tool_say ("no rate limits are set\n");
    table_destroy (&lister.table);
    dfs_close (&dfs);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

/* --- setting --- */

static uint64_t parse_bytes (const char *option, const char *text)
{
    if (!text)
        return DFS_RATE_KEEP;
    if (strcmp (text, "none") == 0)
        return 0;
    uint64_t rate = tool_size (option, text);
    if (rate < RATE_BYTES_MIN || rate > INT64_MAX)
        tool_usage ("%s must be at least 1KiB; to remove the limit, use 'none'",
                    option);
    return rate;
}

static uint64_t parse_ops (const char *text)
{
    if (!text)
        return DFS_RATE_KEEP;
    if (strcmp (text, "none") == 0)
        return 0;
    uint64_t rate = tool_number ("--ops", text, INT64_MAX);
    if (rate == 0)
        tool_usage ("--ops must be at least 1; to remove the limit, use 'none'");
    return rate;
}

static enum dfs_priority parse_priority (const char *text)
{
    if (!text)
        return DFS_PRIORITY_KEEP;
    for (uint32_t i = DFS_PRIORITY_UNSET; i <= DFS_PRIORITY_HIGH; i++)
        if (strcmp (text, priority_name (i)) == 0)
            return (enum dfs_priority)i;
    tool_usage ("--priority must be low, normal, high or none");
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

int rate_limit_run (const rate_limit_options_t *options, char **operands, int n)
{
    const bool any =
        options->read || options->write || options->ops || options->priority;

    if (n == 0 || strcmp (operands[0], "list") == 0)
        return list ();
    if (strcmp (operands[0], "remove") == 0)
        return set (operands + 1, n - 1, NULL);
    if (!any)
        tool_usage ("nothing to set: use --read, --write, --ops or --priority");
    const dfs_rate_limit_t limit = {.read_bytes = parse_bytes ("--read", options->read),
                                    .write_bytes =
                                        parse_bytes ("--write", options->write),
                                    .ops = parse_ops (options->ops),
                                    .priority = parse_priority (options->priority)};
    return set (operands + 1, n - 1, &limit);
}
