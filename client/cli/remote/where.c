/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "where", which shows the cluster that stores a path and, for a path in a
 * mirror, the mirror's point in time. The command runs on the main thread and only
 * reads. */
#include <stdio.h>
#include <stdlib.h>

#include "client/cli/remote/mirror_routing.h"
#include "client/cli/verbs.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "common/memory.h"

typedef struct location {
    /* All are owned. CLUSTER is NULL for a local path. */
    char *path, *cluster, *remote_path;
    const mirror_record_t *mirror; /* the mirror that contains PATH, or NULL */
} location_t;

static int locate (dfs_t *dfs, const mirror_records_t *trees, location_t *location,
                   dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = dfs_where (dfs, location->path, &location->cluster, &location->remote_path,
                        err);

    if (rc == 0) {
        rc = dfs_stat (dfs, location->path, false, &st, err);
        dfs_stat_clear (&st);
        location->mirror = mirror_routing_find (trees, NULL, location->path);
    }
    return rc < 0 ? rc : 0;
}

static void show (table_t *table, const location_t *location)
{
    const mirror_record_t *mirror = location->mirror;
    char when[64], *path = tool_shown (location->path);
    char *remote_path = tool_shown (location->remote_path ? location->remote_path
                                    : mirror              ? mirror->source
                                                          : "");

    table_add (table, "%s", path);
    if (location->cluster)
        table_add (table, "%s:%s", location->cluster, remote_path);
    else if (mirror)
        table_add (table, "local, in a mirror of %s:%s as of %s", mirror->cluster,
                   remote_path, out_time (mirror->time_ns, when, sizeof when));
    else
        table_add (table, "local");
    free (path);
    free (remote_path);
}

static json_t *as_json (const location_t *location)
{
    json_t *o = json_object ();
    char when[64];

    json_object_set_new (o, "path", out_text (location->path));
    json_object_set_new (
        o, "cluster", location->cluster ? out_text (location->cluster) : json_null ());
    json_object_set_new (
        o, "there",
        out_text (location->remote_path ? location->remote_path : location->path));
    if (location->mirror) {
        char *primary = memory_printf ("%s:%s", location->mirror->cluster,
                                       location->mirror->source);
        json_object_set_new (o, "copy_of", out_text (primary));
        json_object_set_new (
            o, "as_of",
            json_string (out_time_json (location->mirror->time_ns, when, sizeof when)));
        free (primary);
    }
    return o;
}

int verb_where (tool_call_t *call)
{
    json_t *array = json_array ();
    mirror_records_t trees = {0};
    int status = 0;

    dfs_t *dfs = tool_open ();
    table_t *table = tool_common.json ? NULL : table_new ("ll", stdout);
    /* A user who may not read the records gets no information about mirrors. */
    mirror_records_load (dfs, &trees, NULL);
    for (int i = 0; i < call->n; i++) {
        location_t location = {.path = path_remote (call->operands[i])};
        dfs_error_t err = {0};
        if (locate (dfs, &trees, &location, &err) < 0)
            tool_worst (&status, tool_fail (location.path, &err));
        else if (table)
            show (table, &location);
        else
            json_array_append_new (array, as_json (&location));
        free (location.path);
        free (location.cluster);
        free (location.remote_path);
    }
    if (table)
        table_destroy (&table);
    else
        out_json (json_incref (array));
    json_decref (array);
    mirror_records_clear (&trees);
    dfs_close (&dfs);
    return status;
}
