/* SPDX-License-Identifier: MPL-2.0 */
/* The old primary is marked as a mirror first, and then receives a record with the
 * fenced flag. */
#include "client/link/fence.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/link/remote_clusters.h"
#include "common/error.h"
#include "common/hash/digest.h"
#include "common/log.h"
#include "common/memory.h"
#include "msgs/config/cluster.h"

/* Marks the old primary as a mirror of this cluster. The fenced flag in its record
 * keeps any dfs-link there from overwriting the unmerged changes. */
static int demote (dfs_t *remote, mirror_record_t *remote_record,
                   const mirror_record_t *record, const cluster_t *local_cluster,
                   dfs_error_t *err)
{
    char *primary = NULL, id[33];

    primary = memory_printf ("%s:%s", local_cluster->name, record->path);
    int rc = remote_path_set_primary (remote, record->source, primary, err);
    free (primary);
    if (rc < 0)
        return rc;
    digest_hex (local_cluster->id, 16, id);
    mirror_record_set_text (&remote_record->path, record->source);
    mirror_record_set_text (&remote_record->cluster, local_cluster->name);
    mirror_record_set_text (&remote_record->source, record->path);
    mirror_record_set_text (&remote_record->id, id);
    mirror_record_set_text (&remote_record->error, NULL);
    remote_record->is_primary = remote_record->must_fence = false;
    remote_record->fenced = true;
    remote_record->version = remote_record->local_version = remote_record->time_ns = 0;
    return mirror_record_save (remote, remote_record, err);
}

/* Returns true if the remote directory is already a mirror, of this cluster or of
 * another. */
static bool is_mirror (const mirror_record_t *remote_record)
{
    return remote_record->record_version && !remote_record->is_primary;
}

static int record_result (mirror_record_t *record, void *arg, dfs_error_t *err)
{
    const char *message = arg;

    if (!record->must_fence)
        return fail (err, DFS_ENOENT,
                     "the former primary already knows about the takeover");
    record->must_fence = message != NULL;
    mirror_record_set_text (&record->error, message);
    return 0;
}

/* Fences the old primary and records the result. A negative result means that the
 * caller should try again later. */
static int fence (dfs_t *local, dfs_t *remote, const mirror_record_t *record,
                  const cluster_t *local_cluster, dfs_error_t *err)
{
    char message[256];
    mirror_record_t remote_record = {0};
    int rc = mirror_record_load (remote, record->source, &remote_record, err);

    if (rc == DFS_ENOENT || (rc == 0 && !is_mirror (&remote_record)))
        rc = demote (remote, &remote_record, record, local_cluster, err);
    mirror_record_clear (&remote_record);
    if (rc == DFS_ENOENT) /* the directory no longer exists */
        rc = 0;
    if (rc < 0 && rc != DFS_EPERM)
        return rc;
    snprintf (message, sizeof message,
              "the former primary %.100s is reachable again and still accepts changes: "
              "no permission to make it read-only",
              record->cluster);
    if (rc == DFS_EPERM && record->error && strcmp (record->error, message) == 0)
        return rc;
    int recorded = mirror_record_update (local, record->path, record_result,
                                         rc < 0 ? message : NULL, err);
    return recorded < 0 ? recorded : rc;
}

void fence_old_primary (dfs_t *local, const mirror_record_t *record, const char *config)
{
    const dfs_options_t options = {0};
    dfs_error_t err = {0};

    if (remote_clusters_check_id (config, record->cluster, record->id, &err) < 0)
        return;
    dfs_t *remote = remote_clusters_open (config, record->cluster, &options, &err);
    cluster_t *local_cluster = remote ? cluster_load_client (config, &err) : NULL;
    char path[300];

    if (local_cluster && fence (local, remote, record, local_cluster, &err) == 0)
        log_info ("old_home_knows", "path=%s cluster=%s",
                  log_quote (path, sizeof path, record->path), record->cluster);
    cluster_destroy (&local_cluster);
    dfs_close (&remote);
}
