/* SPDX-License-Identifier: MPL-2.0 */
/* Reads both clusters at the versions in the mirror's record, so that concurrent
 * changes cause no differences. */
#include "client/cli/remote/mirror_check.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/cli/remote/clusters.h"
#include "client/cli/remote/mirror_settings.h"
#include "client/lib/dfs_past.h"
#include "client/link/check.h"
#include "client/link/mirror_record.h"
#include "client/link/protection.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/error.h"

typedef struct printer {
    const char *top, *label;
    json_t *list, *versions; /* NULL without --json */
} printer_t;

static void show (const char *path, const char *id, void *arg)
{
    const printer_t *printer = arg;
    char *full_path = path_join (printer->top, path), *shown = tool_shown (full_path);

    if (printer->list && id)
        json_array_append_new (printer->versions,
                               json_pack ("{s:o, s:o}", "path", out_text (full_path),
                                          "id", out_text (id)));
    else if (id)
        printf ("%s: %s, version %s\n", printer->label, shown, id);
    else if (printer->list)
        json_array_append_new (printer->list, out_text (full_path));
    else
        printf ("%s: %s\n", printer->label, shown);
    free (shown);
    free (full_path);
}

static int request_repair (mirror_record_t *tree, void *arg, dfs_error_t *err)
{
    (void)arg;
    (void)err;
    tree->check_ns = clock_wall ();
    return 0;
}

static int compare (const mirror_record_t *tree, link_check_result_t *checked,
                    dfs_error_t *err)
{
    dfs_t *local = tool_open_now (), *remote = clusters_open (tree->cluster);
    const tree_root_t from = {remote, tree->source}, to = {local, tree->path};
    uint64_t top = 0;
    int rc = tree->closed ? link_protections_find (&from, &top, err) : 0;

    dfs_read_at (local, tree->local_version);
    dfs_read_at (remote, tree->version);
    printer_t differs = {tree->path, "differs", tool_common.json ? json_array () : NULL,
                         tool_common.json ? json_array () : NULL};
    printer_t omitted = {tree->path, "omitted", tool_common.json ? json_array () : NULL,
                         NULL};
    if (rc == 0)
        rc = link_check (&from, &to, link_protections_ignored (tree->closed, top), show,
                         &differs, checked, err);
    for (size_t i = 0; i < checked->omitted.n; i++)
        show (checked->omitted.paths[i], NULL, &omitted);
    if (tool_common.json)
        out_json (json_pack (
            "{s:o, s:o, s:o, s:o, s:o, s:o}", "names", out_number (checked->names),
            "versions", out_number (checked->versions), "differing_versions",
            differs.versions, "unsupported_buckets", out_number (checked->unsupported),
            "differs", differs.list, "omitted", omitted.list));
    dfs_close (&remote);
    dfs_close (&local);
    return rc;
}

int mirror_check_run (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    link_check_result_t checked = {0};
    char when[64];
    mirror_record_t tree;
    int rc = mirror_record_load (dfs, path, &tree, err);

    if (rc < 0)
        return rc;
    if (tree.is_primary)
        rc = fail (err, DFS_EINVAL,
                   "this directory is the primary; run the check on the cluster that "
                   "has the mirror");
    else if (tree.local_version == 0)
        rc = fail (err, DFS_EUNAVAIL, "the mirror has not completed its initial sync");
    else
        rc = compare (&tree, &checked, err);
    if (rc == 0 && checked.differences == 0 && checked.omitted.n > 0)
        rc = fail (err, DFS_EPERM,
                   "the mirror omits %zu director%s that it has no permission to read "
                   "in cluster %s; everything else matches",
                   checked.omitted.n, checked.omitted.n == 1 ? "y" : "ies",
                   tree.cluster);
    else if (rc == 0 && checked.differences == 0 && checked.unsupported > 0)
        rc = fail (
            err, DFS_EVERSION,
            "the mirror has only the current files of %" PRIu64 " bucket%s, because "
            "versions and bucket settings need format level 4; upgrade this cluster",
            checked.unsupported, checked.unsupported == 1 ? "" : "s");
    else if (rc == 0 && checked.differences == 0) {
        tool_say ("%s matches %s:%s as of %s: compared %" PRIu64 " paths", path,
                  tree.cluster, tree.source, out_time (tree.time_ns, when, sizeof when),
                  checked.names);
        if (checked.versions > 0)
            tool_say (", %" PRIu64 " version%s", checked.versions,
                      checked.versions == 1 ? "" : "s");
        tool_say (" and their contents\n");
    } else if (rc == 0 && checked.buckets > 0 && !tree.copies_versions)
        rc = fail (err, DFS_EVERSION,
                   "dfs-link copies only the current files of buckets; upgrade and "
                   "restart it");
    else if (rc == 0) {
        rc = mirror_record_update (dfs, path, request_repair, NULL, err);
        if (rc == 0)
            rc = fail (err, DFS_EDAMAGED,
                       "%" PRIu64 " of %" PRIu64
                       " paths differ from %s:%.200s; dfs-link will now compare the "
                       "entire mirror and repair it",
                       checked.differences, checked.names + checked.versions,
                       tree.cluster, tree.source);
    }
    dfs_error_t why; /* only administrators see the settings */
    if (!tree.is_primary && tree.local_version && checked.differences == 0 &&
        mirror_settings_adopt (dfs, &tree, false, &why) < 0 && why.code != DFS_EPERM &&
        rc == 0)
        rc = fail (err, why.code, "cannot check the settings: %.400s", why.text);
    link_paths_clear (&checked.omitted);
    mirror_record_clear (&tree);
    return rc;
}
