/* SPDX-License-Identifier: MPL-2.0 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/config/disk_guard.h"
#include "msgs/mark.h"
#include "worker/bucket/bucket.h"
#include "worker/offline.h"
#include "worker/store/store.h"

/* A disk that fails is no reason to leave the others alone: the first reason is told at
 * the end. What nobody can mean is not tried again. */
static int on_each (const cluster_node_t *node,
                    int (*run) (const char *dir, const char *index_dir, void *arg,
                                dfs_error_t *err),
                    void *arg, dfs_error_t *err)
{
    int worst = DFS_OK;
    for (size_t i = 0; i < node->n_data && worst != DFS_EUSAGE; i++) {
        dfs_error_t why = {0};
        int rc = run (node->data[i], node->index, arg, &why);
        if (rc < 0 && worst < 0)
            log_error ("disk_left_out", "path=%s err=\"%s\"", node->data[i], why.text);
        else if (rc < 0)
            worst = fail (err, rc, "%s", why.text);
    }
    return worst;
}

static int dump (const char *dir, const char *index_dir, void *arg, dfs_error_t *err)
{
    (void)index_dir;
    (void)arg;
    return store_dump (dir, stdout, err);
}

int offline_dump (const cluster_node_t *node, dfs_error_t *err)
{
    if (node->bucket.url)
        return bucket_dump (node->data[0], &node->bucket, stdout, err);
    return on_each (node, dump, NULL, err);
}

static int rebuild_index (const char *dir, const char *index_dir, void *arg,
                          dfs_error_t *err)
{
    (void)arg;
    return store_rebuild_index (dir, index_dir, err);
}

int offline_rebuild_index (const cluster_node_t *node, dfs_error_t *err)
{
    if (node->bucket.url)
        return bucket_rebuild_index (node->data[0], &node->bucket, err);
    return on_each (node, rebuild_index, NULL, err);
}

int offline_take_over (const cluster_node_t *node, bool dry_run, dfs_error_t *err)
{
    if (!node->bucket.url)
        return fail (err, DFS_EUSAGE, "worker %s has no bucket", node->name);
    return bucket_take_over (node->data[0], &node->bucket, dry_run, stdout, err);
}

static int quarantine (const char *dir, const char *index_dir, void *arg,
                       dfs_error_t *err)
{
    (void)arg;
    return store_quarantine (dir, index_dir, stdout, err);
}

int offline_quarantine (const cluster_node_t *node, dfs_error_t *err)
{
    if (node->bucket.url)
        return bucket_quarantine (node->data[0], &node->bucket, stdout, err);
    return on_each (node, quarantine, NULL, err);
}

typedef struct wish {
    const char *chunk; /* NULL: all */
    uint64_t total;
} wish_t;

static int take_back (const char *dir, const char *index_dir, void *arg,
                      dfs_error_t *err)
{
    wish_t *wish = arg;
    uint64_t count;
    int rc = store_take_back (dir, index_dir, wish->chunk, &count, err);
    wish->total += count;
    return rc;
}

int offline_restore (const cluster_node_t *node, const char *chunk, dfs_error_t *err)
{
    wish_t wish = {.chunk = strcmp (chunk, "all") == 0 ? NULL : chunk};
    int rc = node->bucket.url ? bucket_take_back (node->data[0], &node->bucket,
                                                  wish.chunk, &wish.total, err)
                              : on_each (node, take_back, &wish, err);
    if (rc == DFS_OK && wish.total == 0 && wish.chunk)
        return fail (err, DFS_ENOENT, "%s: no such chunk in quarantine", chunk);
    if (rc == DFS_OK || wish.total > 0)
        printf ("%" PRIu64 " replica%s restored from quarantine\n", wish.total,
                wish.total == 1 ? "" : "s");
    return rc;
}

/* The node's own spelling of DIR, or NULL. */
static const char *data_directory (const cluster_node_t *node, const char *dir)
{
    char *real = realpath (dir, NULL);
    const char *found = NULL;
    for (size_t i = 0; i < node->n_data && !found; i++) {
        char *own = realpath (node->data[i], NULL);
        if (strcmp (node->data[i], dir) == 0 || (real && own && !strcmp (real, own)))
            found = node->data[i];
        free (own);
    }
    free (real);
    return found;
}

static int preview_format (const cluster_t *cluster, const char *dir, dfs_error_t *err)
{
    char *path = memory_printf ("%s/volumes", dir), size[32];
    DIR *volumes = opendir (path);
    int rc = volumes || errno == ENOENT ? 0 : fail_errno (err, "%s", path);
    uint64_t bytes = 0;
    const char *name;
    struct stat st;
    mark_t mark;

    while (volumes && (rc = io_next_name (volumes, &name, err)) > 0)
        if (fstatat (dirfd (volumes), name, &st, 0) == 0 && S_ISREG (st.st_mode))
            bytes += (uint64_t)st.st_blocks * S_BLKSIZE;
    if (volumes)
        closedir (volumes);
    free (path);
    if (rc < 0)
        return rc;
    if (mark_read (dir, &mark, NULL) < 0)
        printf ("%s has no valid label\n", dir);
    else
        printf ("%s belongs to %s %s of %s cluster\n", dir, mark.role, mark.node,
                memcmp (mark.cluster_id, cluster->id, sizeof cluster->id) == 0
                    ? "this"
                    : "another");
    printf ("--force would erase its label, its index and %s of volumes\n",
            units_format_size (size, sizeof size, bytes));
    return DFS_OK;
}

int offline_format (const cluster_t *cluster, const cluster_node_t *node,
                    const char *dir, bool force, bool dry_run, dfs_error_t *err)
{
    const char *own = data_directory (node, dir);
    if (!own)
        return fail (err, DFS_EUSAGE,
                     "%s is not listed as a data directory of worker %s in %s", dir,
                     node->name, cluster->path);
    if (dry_run)
        return preview_format (cluster, own, err);
    int rc = disk_guard_mounted (cluster, node, own, 0, err);
    if (rc == DFS_OK)
        rc = store_format (own, cluster->id, node->name, force, err);
    if (rc == DFS_OK)
        printf ("labeled %s: worker %s will use it after its next start\n", own,
                node->name);
    return rc;
}
