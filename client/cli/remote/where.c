/* SPDX-License-Identifier: MPL-2.0 */
/* where: in which cluster a file is, and of when a copy. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/mirror_routing.h"
#include "client/cli/verbs.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"

typedef struct found {
    char *path, *cluster, *there; /* owned; CLUSTER NULL: it is here */
    const mirror_record_t *copy;           /* that it is in, or NULL */
} found_t;

static int look (dfs_t *dfs, const mirror_records_t *trees, found_t *found, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = dfs_where (dfs, found->path, &found->cluster, &found->there, err);

    if (rc == 0) {
        rc = dfs_stat (dfs, found->path, false, &st, err);
        dfs_stat_clear (&st);
        found->copy = mirror_routing_find (trees, NULL, found->path);
    }
    return rc < 0 ? rc : 0;
}

static void show (table_t *table, const found_t *found)
{
    const mirror_record_t *copy = found->copy;
    char when[64], *path = tool_shown (found->path);
    char *there = tool_shown (found->there ? found->there : copy ? copy->source : "");

    table_add (table, "%s", path);
    if (found->cluster)
        table_add (table, "%s:%s", found->cluster, there);
    else if (copy)
        table_add (table, "local, in a mirror of %s:%s as of %s", copy->cluster, there,
                   out_time (copy->time_ns, when, sizeof when));
    else
        table_add (table, "local");
    free (path);
    free (there);
}

static json_t *as_json (const found_t *found)
{
    json_t *o = json_object ();
    char when[64];

    json_object_set_new (o, "path", out_text (found->path));
    json_object_set_new (o, "cluster",
                         found->cluster ? out_text (found->cluster) : json_null ());
    json_object_set_new (o, "there",
                         out_text (found->there ? found->there : found->path));
    if (found->copy) {
        char *home = NULL;
        if (asprintf (&home, "%s:%s", found->copy->cluster, found->copy->source) < 0)
            abort ();
        json_object_set_new (o, "copy_of", out_text (home));
        json_object_set_new (
            o, "as_of",
            json_string (out_time_json (found->copy->time_ns, when, sizeof when)));
        free (home);
    }
    return o;
}

int verb_where (int argc, char **argv)
{
    json_t *array = json_array ();
    mirror_records_t trees = {0};
    int status = 0;

    while (tool_next (argc, argv, NULL) != -1)
        continue;
    tool_operands (argc, 1, INT32_MAX);
    dfs_t *dfs = tool_open ();
    table_t *table = tool_common.json ? NULL : table_new ("ll", stdout);
    mirror_records_load (dfs, &trees, NULL); /* who may not read them is told less */
    for (int i = optind; i < argc; i++) {
        found_t found = {.path = path_remote (argv[i])};
        dfs_error_t err = {0};
        if (look (dfs, &trees, &found, &err) < 0)
            tool_worst (&status, tool_fail (found.path, &err));
        else if (table)
            show (table, &found);
        else
            json_array_append_new (array, as_json (&found));
        free (found.path);
        free (found.cluster);
        free (found.there);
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
