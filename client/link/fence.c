/* SPDX-License-Identifier: MPL-2.0 */
#include "client/link/fence.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/link/remote_clusters.h"
#include "common/error.h"
#include "common/hash/digest.h"
#include "common/log.h"
#include "msgs/config/cluster.h"

/* From now on PATH there is changed at OWN, and says so. Its dfs-link leaves it alone. */
static int mark (dfs_t *there, mirror_record_t *its, const mirror_record_t *tree, const cluster_t *own,
                 dfs_error_t *err)
{
    char *home = NULL, id[33];

    if (asprintf (&home, "%s:%s", own->name, tree->path) < 0)
        abort ();
    int rc = home_set (there, tree->source, home, err);
    free (home);
    if (rc < 0)
        return rc;
    digest_hex (own->id, 16, id);
    mirror_record_set_text (&its->path, tree->source);
    mirror_record_set_text (&its->cluster, own->name);
    mirror_record_set_text (&its->source, tree->path);
    mirror_record_set_text (&its->id, id);
    mirror_record_set_text (&its->trouble, NULL);
    its->home = its->lost = false;
    its->late = true;
    its->version = its->whole = its->time_ns = 0;
    return mirror_record_save (there, its, err);
}

/* It follows already, or what is at that path comes from somewhere else. */
static bool is_settled (const mirror_record_t *its)
{
    return its->record && !its->home;
}

static int note (mirror_record_t *tree, void *arg, dfs_error_t *err)
{
    const char *trouble = arg;

    if (!tree->lost)
        return fail (err, DFS_ENOENT,
                     "the former primary already knows about the takeover");
    tree->lost = trouble != NULL;
    mirror_record_set_text (&tree->trouble, trouble);
    return 0;
}

/* Negative: to be tried again. */
static int tell (dfs_t *here, dfs_t *there, const mirror_record_t *tree, const cluster_t *own,
                 dfs_error_t *err)
{
    char trouble[256];
    mirror_record_t its = {0};
    int rc = mirror_record_load (there, tree->source, &its, err);

    if (rc == DFS_ENOENT || (rc == 0 && !is_settled (&its)))
        rc = mark (there, &its, tree, own, err);
    mirror_record_clear (&its);
    if (rc == DFS_ENOENT) /* there is no such directory any more */
        rc = 0;
    if (rc < 0 && rc != DFS_EPERM)
        return rc;
    snprintf (trouble, sizeof trouble,
              "the former primary %.100s is reachable again and still accepts changes: "
              "no permission to make it read-only",
              tree->cluster);
    if (rc == DFS_EPERM && tree->trouble && strcmp (tree->trouble, trouble) == 0)
        return rc;
    int noted = mirror_record_update (here, tree->path, note, rc < 0 ? trouble : NULL, err);
    return noted < 0 ? noted : rc;
}

void fence_old_primary (dfs_t *here, const mirror_record_t *tree, const char *config)
{
    const dfs_options_t options = {0};
    dfs_error_t err = {0};
    dfs_t *there = remote_clusters_open (config, tree->cluster, &options, &err);
    cluster_t *own = there ? cluster_load_client (config, &err) : NULL;
    char path[300];

    if (own && tell (here, there, tree, own, &err) == 0)
        log_info ("old_home_knows", "path=%s cluster=%s",
                  log_quote (path, sizeof path, tree->path), tree->cluster);
    cluster_destroy (&own);
    dfs_close (&there);
}
