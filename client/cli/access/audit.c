/* SPDX-License-Identifier: MPL-2.0 */
/* Prints the records of dfs_audit as a table or as JSON. */
#include <inttypes.h>
#include <stdlib.h>

#include "client/cli/verbs.h"
#include "client/lib/dfs_past.h"
#include "client/lib/dfs_people.h"
#include "client/tool/output.h"
#include "client/tool/table.h"
#include "client/tool/tool.h"

typedef struct lister {
    table_t *table;
    out_array_t json;
} lister_t;

static int show (const dfs_audited_t *audited, void *arg)
{
    lister_t *lister = arg;
    char time[64];

    if (tool_common.json) {
        json_t *o = json_pack (
            "{s:o, s:o, s:o}", "version", out_number (audited->version), "user",
            out_text (audited->user), "what", out_text (audited->what));
        json_object_set_new (
            o, "time",
            json_string (out_time_json (audited->time_ns, time, sizeof time)));
        out_array_add (&lister->json, o);
        return 0;
    }
    table_row (lister->table, out_time (audited->time_ns, time, sizeof time),
               *audited->user ? audited->user : "-", audited->what, NULL);
    return 0;
}

typedef struct audit_args {
    const char *since;
} audit_args_t;

const tool_option_t audit_options[] = {
    {0, "since", "WHEN",
     "show only the changes since WHEN, such as 1d or '2026-12-24 18:00'",
     TOOL_TEXT (audit_args_t, since)},
    {0},
};

int admin_audit (tool_call_t *call)
{
    const char *since = TOOL_ARGS (call, audit_args_t)->since;
    dfs_t *dfs = tool_open ();
    lister_t lister = {0};
    dfs_moment_t from = {0};
    dfs_error_t err = {0};

    if (!tool_common.json) {
        lister.table = table_new ("lll", stdout);
        table_row (lister.table, "TIME", "USER", "CHANGE", NULL);
    }
    int rc = since ? dfs_moment (dfs, since, &from, &err) : 0;
    if (rc == DFS_EPRUNED) /* SINCE predates the history, so all records are shown */
        rc = 0;
    if (rc == 0)
        rc = dfs_audit (dfs, from.time_ns, show, &lister, &err);
    table_destroy (&lister.table);
    if (tool_common.json)
        out_array_end (&lister.json);
    dfs_close (&dfs);
    return rc < 0 ? tool_fail (since, &err) : 0;
}
