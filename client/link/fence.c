/* SPDX-License-Identifier: MPL-2.0 */
/* The old primary is marked as a mirror first, and then receives a record with the
 * fenced flag. */
#include "client/link/fence.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_fs.h"
#include "client/lib/internal.h"
#include "client/link/remote_clusters.h"
#include "client/link/settings.h"
#include "common/clock.h"
#include "common/error.h"
#include "common/hash/digest.h"
#include "common/log.h"
#include "common/memory.h"
#include "msgs/config/cluster.h"

int fence_demote (dfs_t *remote, mirror_record_t *old, const mirror_record_t *tree,
                  const char *config, uint64_t version, dfs_error_t *err)
{
    cluster_t *own = cluster_load_client (config, err);
    char id[33];

    if (!own)
        return err->code;
    char *primary = memory_printf ("%s:%s", own->name, tree->path);
    const int rc = remote_path_set_primary (remote, tree->source, primary, err);
    digest_hex (own->id, 16, id);
    mirror_record_set_text (&old->path, tree->source);
    mirror_record_set_text (&old->cluster, own->name);
    mirror_record_set_text (&old->source, tree->path);
    mirror_record_set_text (&old->id, id);
    mirror_record_set_text (&old->error, NULL);
    old->is_primary = old->must_fence = old->rebuilt = old->went_back = false;
    old->seen_ns = old->omitted = old->inode = old->local_version = 0;
    old->incarnation = old->max_inode = old->version_ns = old->removed = 0;
    old->demoted = true;
    old->closed = tree->closed;
    old->fenced = version == 0;
    old->kept = rc == 0 && old->fenced &&
                link_settings_keep (&(tree_root_t){remote, tree->source}, err) == 0;
    old->version = version;
    old->time_ns = version ? clock_wall () : 0;
    cluster_destroy (&own);
    free (primary);
    return rc < 0 ? rc : mirror_record_save (remote, old, err);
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
                  const char *config, dfs_error_t *err)
{
    char message[256];
    mirror_record_t remote_record = {0};
    int rc = mirror_record_load (remote, record->source, &remote_record, err);

    if (rc == DFS_ENOENT || (rc == 0 && remote_record.is_primary)) /* no mirror */
        rc = fence_demote (remote, &remote_record, record, config, 0, err);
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
    char path[300];

    if (remote && fence (local, remote, record, config, &err) == 0)
        log_info ("old_home_knows", "path=%s cluster=%s",
                  log_quote (path, sizeof path, record->path), record->cluster);
    dfs_close (&remote);
}

/* A dfs-link holds a write lock on its mirror. Other users may test only a read lock.
 */
bool fence_is_locked (dfs_t *dfs, const char *path)
{
    dfs_lock_t lock = {.type = DFS_LOCK_READ, .owner = 2, .flock = true};
    dfs_stat_t st = {0};
    const bool locked =
        dfs_stat (dfs, path, false, &st, NULL) == 0 &&
        dfs_lock (dfs, st.inode, &lock, false, true, NULL) == DFS_EINUSE;

    dfs_stat_clear (&st);
    return locked;
}
