/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin upgrade", which shows the versions of the nodes and raises the
 * format level of the cluster. The level rises only if all nodes support it. The
 * command runs on the main thread. */
#include <stdio.h>

#include "client/cli/verbs.h"
#include "client/link/mirror_record.h"
#include "client/tool/admin/node_versions.h"
#include "client/tool/output.h"
#include "client/tool/table.h"
#include "config.h"
#include "msgs/level.h"

static void print_nodes (const node_versions_t *versions)
{
    table_t *table = table_new ("lllr", stdout);

    table_row (table, "NODE", "ROLE", "VERSION", "MAX FORMAT LEVEL", NULL);
    for (size_t i = 0; i < versions->n; i++) {
        const node_version_t *p = &versions->all[i];
        table_row (table, p->node, p->broker ? "broker" : "worker",
                   p->version[0] ? p->version : "unknown", NULL);
        if (p->level)
            table_add (table, "%u", p->level);
        else
            table_add (table, "-");
    }
    table_destroy (&table);
}

static void print_json (const node_versions_t *versions, uint32_t before)
{
    json_t *o = json_object (), *nodes = json_array ();

    json_object_set_new (o, "level", out_number (versions->level.now));
    json_object_set_new (o, "level_before", out_number (before));
    json_object_set_new (o, "level_next", out_number (versions->level.next));
    for (size_t i = 0; i < versions->n; i++) {
        const node_version_t *p = &versions->all[i];
        json_t *row = json_object ();
        json_object_set_new (row, "name", out_text (p->node));
        json_object_set_new (row, "role", out_text (p->broker ? "broker" : "worker"));
        json_object_set_new (row, "version",
                             p->version[0] ? out_text (p->version) : json_null ());
        json_object_set_new (row, "level",
                             p->level ? out_number (p->level) : json_null ());
        json_array_append_new (nodes, row);
    }
    json_object_set_new (o, "nodes", nodes);
    out_json (o);
}

/* Detects a leader that predates format levels, and so cannot report which nodes are
 * outdated. Returns the node to name in the error, or NULL for a newer leader. */
static const node_version_t *old_leader (const node_versions_t *versions)
{
    for (size_t i = 0; i < versions->n; i++)
        if (versions->all[i].level && versions->level.next == 0)
            return &versions->all[i];
    return NULL;
}

static int raise_level (dfs_t *dfs, node_versions_t *versions)
{
    const node_version_t *old = old_leader (versions);
    dfs_error_t err = {0};

    if (old) {
        tool_error (NULL,
                    "format level %d requires dfs %s or later, but %s runs %s; nothing "
                    "was changed",
                    LEVEL_MAX, level_version (LEVEL_MAX), old->node, old->version);
        return dfs_error_status (DFS_EVERSION);
    }
    /* Request the highest level that all nodes support. If that level is already in
     * force, request LEVEL_MAX, so that the broker's refusal names the outdated
     * nodes. */
    uint32_t next = versions->level.next;
    if (dfs_upgrade (dfs,
                     next > versions->level.now && next < LEVEL_MAX ? next : LEVEL_MAX,
                     &err) < 0)
        return tool_fail (NULL, &err);
    node_versions_clear (versions);
    if (node_versions_query (dfs, versions, &err) < 0)
        return tool_fail (NULL, &err);
    return 0;
}

static void explain (const node_versions_t *versions)
{
    uint32_t now = versions->level.now;

    tool_say ("the cluster is at format level %u", now);
    if (now > LEVEL_MAX)
        tool_say (", but this dfs-client (%s) supports only levels up to %d\n",
                  PACKAGE_VERSION, LEVEL_MAX);
    else if (now == LEVEL_MAX)
        tool_say (", the highest that dfs %s supports\n", PACKAGE_VERSION);
    else
        tool_say (". These features require a higher level:\n");
    for (uint32_t level = now + 1; level <= LEVEL_MAX; level++)
        tool_say ("  level %u (dfs %s): %s\n", level, level_version (level),
                  level_features (level));
    if (now < LEVEL_MAX)
        tool_say ("Raising the format level cannot be undone: older versions of dfs "
                  "can no longer open the cluster.\n");
}

static int upgrade_mirror_records (dfs_t *dfs)
{
    dfs_error_t err = {0};
    mirror_records_t records;
    int rc = mirror_records_load (dfs, &records, &err);

    for (size_t i = 0; i < records.n && rc == 0; i++) {
        if (!records.all[i].summarized)
            rc = mirror_record_save (dfs, &records.all[i], &err);
        if (rc == DFS_ECONFLICT) /* a dfs-link has just written the record */
            rc = 0;
    }
    mirror_records_clear (&records);
    return rc < 0 && rc != DFS_EPERM && rc != DFS_ENOTDIR
               ? tool_fail ("cannot update the records of the mirrors", &err)
               : 0;
}

int admin_upgrade (tool_call_t *call)
{
    const bool dry_run = TOOL_ARGS (call, tool_preview_t)->dry_run;
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};
    node_versions_t versions;
    int status = 0;

    if (node_versions_await (dfs, &versions, &err) < 0)
        return tool_fail (NULL, &err);
    uint32_t before = versions.level.now;
    if (!tool_common.json && !tool_common.quiet) {
        print_nodes (&versions);
        explain (&versions);
    }
    if (!dry_run && before < LEVEL_MAX) {
        status = raise_level (dfs, &versions);
        if (status == 0 && !tool_common.json)
            tool_say ("the cluster is now at format level %u\n", versions.level.now);
    }
    if (!dry_run && status == 0)
        status = upgrade_mirror_records (dfs);
    if (tool_common.json)
        print_json (&versions, before);
    node_versions_clear (&versions);
    return status;
}
