/* SPDX-License-Identifier: MPL-2.0 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/hash/digest.h"
#include "common/io.h"
#include "common/log.h"
#include "msgs/level.h"
#include "msgs/mark.h"

#define MARK_FILE "dfs-mark"
#define INIT_FILE "labeled-by-init"
/* To who starts a node; only a person knows whether a disk is new. */
#define HINT                                                                           \
    "is the disk mounted? Label a new, empty disk with 'dfs-cluster label --new'"

static int mark_path (char *out, size_t cap, const char *dir, dfs_error_t *err)
{
    if (snprintf (out, cap, "%s/" MARK_FILE, dir) >= (int)cap)
        return fail (err, DFS_ENAMETOOLONG, "%s: path too long", dir);
    return DFS_OK;
}

/* mkdir -p; the new parent directories are made durable with their entries. */
static int make_dirs (const char *dir, dfs_error_t *err)
{
    char path[PATH_MAX];
    if (snprintf (path, sizeof path, "%s", dir) >= (int)sizeof path)
        return fail (err, DFS_ENAMETOOLONG, "%s: path too long", dir);
    for (char *p = path + 1;; p++) {
        if (*p != '/' && *p != 0)
            continue;
        char c = *p;
        *p = 0;
        struct stat st;
        int rc = stat (path, &st) < 0 ? io_mkdir (path, 0700, err) : DFS_OK;
        if (rc < 0 && rc != DFS_EEXIST)
            return rc;
        *p = c;
        if (!c)
            return DFS_OK;
    }
}

/* Release 1 refuses a higher level than its own before it reads what stands behind. */
static int mark_write (const char *path, const mark_t *mark, uint32_t level,
                       dfs_error_t *err)
{
    char cluster[33], disk[33], needs[64] = "", text[512];
    digest_hex (mark->cluster_id, 16, cluster);
    digest_hex (mark->disk_id, 16, disk);
    if (level > LEVEL_FIRST)
        snprintf (needs, sizeof needs, "needs %s\n", level_version (level));
    int n = snprintf (text, sizeof text,
                      "dfs %u\ncluster %s\nrole %s\nnode %s\ndisk %s\n%s", level,
                      cluster, mark->role, mark->node, disk, needs);
    return io_replace (path, text, (size_t)n, 0600, err);
}

int mark_create (const char *dir, const mark_t *mark, dfs_error_t *err)
{
    char path[PATH_MAX];
    int rc = mark_path (path, sizeof path, dir, err);
    if (rc == 0)
        rc = make_dirs (dir, err);
    if (rc < 0)
        return rc;
    if (access (path, F_OK) == 0)
        return fail (err, DFS_EEXIST,
                     "%s already has a disk label: the directory belongs to a cluster",
                     dir);
    return mark_write (path, mark, LEVEL_FIRST, err);
}

int mark_read (const char *dir, mark_t *mark, dfs_error_t *err)
{
    char path[PATH_MAX];
    memset (mark, 0, sizeof *mark);
    int rc = mark_path (path, sizeof path, dir, err);
    if (rc < 0)
        return rc;
    if (access (path, F_OK) < 0 && errno == EIO)
        return fail_errno (err, "cannot read %s", path);
    if (access (dir, F_OK) < 0)
        return fail (err, DFS_ENOTMARKED, "%s does not exist (" HINT ")", dir);
    if (access (path, F_OK) < 0)
        return fail (err, DFS_ENOTMARKED, "%s has no disk label (" HINT ")", dir);
    void *data;
    size_t len;
    rc = io_slurp (path, 1024, &data, &len, err);
    if (rc < 0)
        return rc;
    char cluster[40], disk[40], needs[24] = "";
    int end = -1, more = 0;
    int n = sscanf (data, "dfs %u\ncluster %39s\nrole %15s\nnode %63s\ndisk %39s\n%n",
                    &mark->level, cluster, mark->role, mark->node, disk, &end);
    if (n == 5 && end > 0 &&
        sscanf ((const char *)data + end, "needs %23s\n%n", needs, &more) == 1)
        end += more;
    if (n >= 1)
        rc = level_check_supported (mark->level, needs[0] ? needs : NULL, dir, err);
    if (rc == DFS_OK && (n != 5 || end != (int)len ||
                         digest_unhex (cluster, mark->cluster_id, 16) < 0 ||
                         digest_unhex (disk, mark->disk_id, 16) < 0))
        rc = fail (err, DFS_EDAMAGED, "%s: not a valid dfs disk label", path);
    free (data);
    return rc;
}

int mark_raise (const char *dir, uint32_t level)
{
    char path[PATH_MAX], text[600];
    dfs_error_t err = {0};
    mark_t mark;
    int rc = mark_read (dir, &mark, &err);
    if (rc == 0 && mark.level >= level)
        return DFS_OK;
    if (rc == 0)
        rc = mark_path (path, sizeof path, dir, &err);
    if (rc == 0)
        rc = mark_write (path, &mark, level, &err);
    if (rc < 0)
        log_warn ("disk_not_marked", "path=%s level=%u err=%s", dir, level,
                  log_quote (text, sizeof text, err.text));
    return rc;
}

int mark_expect (const char *dir, const uint8_t cluster_id[16], const char *role,
                 const char *node, mark_t *mark, dfs_error_t *err)
{
    int rc = mark_read (dir, mark, err);
    if (rc < 0)
        return rc;
    if (memcmp (mark->cluster_id, cluster_id, 16) != 0)
        return fail (err, DFS_ECLUSTER, "%s belongs to another cluster", dir);
    if (strcmp (mark->role, role) != 0 || strcmp (mark->node, node) != 0)
        return fail (err, DFS_ECLUSTER, "%s belongs to %s %s, not to %s %s", dir,
                     mark->role, mark->node, role, node);
    return DFS_OK;
}

int mark_set_new_cluster (const char *dir, dfs_error_t *err)
{
    char path[PATH_MAX + sizeof INIT_FILE];

    snprintf (path, sizeof path, "%s/" INIT_FILE, dir);
    return io_replace (path, "", 0, 0600, err);
}

bool mark_is_new_cluster (const char *dir, const mark_t *mark)
{
    char path[PATH_MAX + sizeof INIT_FILE];

    snprintf (path, sizeof path, "%s/" INIT_FILE, dir);
    return mark->level == LEVEL_FIRST && access (path, F_OK) == 0;
}
