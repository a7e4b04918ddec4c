/* SPDX-License-Identifier: MPL-2.0 */
/* A line of the record has the ID of a disk, the number of file systems that its path
 * enters, and its portable path. doc/design/operations.md gives the reasons. */
#include "msgs/config/disk_guard.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <mntent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/hash/digest.h"
#include "common/host.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/config/cluster_read.h"
#include "msgs/mark.h"

#define CONSENT ".system-disk"
enum { ID_TEXT = 33, TEXT_MAX = 1024 * 1024 };

typedef struct known_disk {
    char id[ID_TEXT];
    unsigned mounts;
    const char *path; /* NULL ends a list */
} known_disk_t;

typedef struct disk_record {
    char path[PATH_MAX];
    void *text; /* owned */
    known_disk_t disks[CLUSTER_DISKS + 1];
} disk_record_t;

static bool is_within (const char *dir, const char *path)
{
    return strncmp (path, dir, strlen (dir)) == 0 && strchr ("/", path[strlen (dir)]);
}

const char *disk_portable_path (const cluster_t *cluster, const char *dir)
{
    const size_t len = strlen (cluster->dir);

    return is_within (cluster->dir, dir) && dir[len] ? dir + len + 1 : dir;
}

bool disk_has_file (const char *dir, const char *name)
{
    char path[PATH_MAX];

    snprintf (path, sizeof path, "%s/%s", dir, name);
    return access (path, F_OK) == 0;
}

int disk_guard_labeled (const char *dir, dfs_error_t *err)
{
    return disk_has_file (dir, "dfs-mark")
               ? DFS_OK
               : fail_errno (err, "cannot find the disk label of %s", dir);
}

int64_t disk_drain_state (const char *dir, dfs_error_t *obstacle)
{
    char *path = memory_printf ("%s/" DISK_DRAIN_STATE, dir), *end = NULL;
    void *text = NULL;
    size_t len;
    int64_t left = io_slurp (path, TEXT_MAX, &text, &len, NULL);

    if (left == DFS_OK) {
        left = strtoll (text, &end, 10);
        left = end != text && *end == '\n' ? left : DFS_EDAMAGED;
    }
    fail (obstacle, DFS_ENOSPC, "%s", left > 0 && end ? end + 1 : "");
    free (text);
    free (path);
    return left;
}

static int load_record (disk_record_t *self, const cluster_t *cluster,
                        const cluster_node_t *node, dfs_error_t *err)
{
    size_t len, n = 0;

    *self = (disk_record_t){0};
    snprintf (self->path, sizeof self->path, "%s/%s" DISK_RECORD, cluster->run_dir,
              node->name);
    if (access (self->path, F_OK) < 0 && (errno == ENOENT || errno == ENOTDIR))
        return DFS_OK;
    const int rc = io_slurp (self->path, TEXT_MAX, &self->text, &len, err);
    for (char *rest = self->text, *line;
         n < CLUSTER_DISKS && (line = strsep (&rest, "\n"));) {
        known_disk_t *disk = &self->disks[n];
        int at = 0;
        if (sscanf (line, "%32s %u %n", disk->id, &disk->mounts, &at) == 2)
            self->disks[n++].path = line + at;
    }
    return rc;
}

static known_disk_t find_known (const disk_record_t *self, const char *path)
{
    const known_disk_t *disk = self->disks;

    while (disk->path && strcmp (disk->path, path) != 0)
        disk++;
    return *disk;
}

/* Describes DIR as it is now. The ID is empty without a readable label of NODE. */
static known_disk_t observe (const cluster_t *cluster, const cluster_node_t *node,
                             const char *dir)
{
    known_disk_t disk = {.path = disk_portable_path (cluster, dir)};
    char *prefix = memory_strdup (dir);
    dev_t below = 0;
    struct stat st;
    mark_t mark;

    if (mark_read (dir, &mark, NULL) == DFS_OK && strcmp (mark.node, node->name) == 0)
        digest_hex (mark.disk_id, sizeof mark.disk_id, disk.id);
    for (char *end = strchr (prefix, 0); end && end - prefix >= disk.path - dir - 1;
         end = strrchr (prefix, '/')) {
        *end = 0;
        if (stat (*prefix ? prefix : "/", &st) == 0) {
            disk.mounts += below && st.st_dev != below;
            below = st.st_dev;
        }
    }
    free (prefix);
    return disk;
}

int disk_guard_record (const cluster_t *cluster, const cluster_node_t *node,
                       const char *omit, dfs_error_t *err)
{
    disk_record_t record;
    char *text = NULL;
    size_t len;
    FILE *file = open_memstream (&text, &len);
    int rc = load_record (&record, cluster, node, err);

    if (!file)
        abort ();
    for (size_t i = 0; i < node->n_data; i++) {
        known_disk_t disk = observe (cluster, node, node->data[i]);
        disk = *disk.id ? disk : find_known (&record, disk.path);
        if (disk.path && node->data[i] != omit)
            fprintf (file, "%s %u %s\n", disk.id, disk.mounts, disk.path);
    }
    fclose (file);
    if (rc == DFS_OK)
        rc = io_replace (record.path, text, len, 0644, err);
    free (record.text);
    free (text);
    return rc;
}

static bool has_no_replicas (const char *dir)
{
    char *first = memory_printf ("%s/store-state", dir);
    const bool unused = access (first, F_OK) < 0 && errno == ENOENT;

    free (first);
    return unused || disk_drain_state (dir, NULL) == 0;
}

int disk_guard_kept (const cluster_t *cluster, const cluster_node_t *node,
                     dfs_error_t *err)
{
    disk_record_t record;

    if (!cluster_worker (cluster, node->name) || node->bucket.url)
        return DFS_OK;
    int rc = load_record (&record, cluster, node, err);
    for (const known_disk_t *old = record.disks; rc == DFS_OK && old->path; old++) {
        char *dir = cluster_absolute (cluster->dir, old->path);
        bool kept = false;

        for (size_t i = 0; i < node->n_data; i++)
            kept |= strcmp (node->data[i], dir) == 0;
        for (size_t i = 0; !kept && i < node->n_data; i++)
            kept = strcmp (observe (cluster, node, node->data[i]).id, old->id) == 0;
        if (!kept && !(*observe (cluster, node, dir).id && has_no_replicas (dir)))
            rc = fail (err, DFS_ECONFIG,
                       "%s would lose the replicas in %s: put that directory back into "
                       "'data', and run 'dfs-cluster disk remove'",
                       node->name, old->path);
        free (dir);
    }
    free (record.text);
    return rc;
}

static bool is_for_disks (const char *path)
{
    return is_within ("/mnt", path) || is_within ("/media", path);
}

static bool is_on_system_disk (const char *path)
{
    const dev_t device = host_block_device (path);
    struct stat st, root;

    return (stat (path, &st) == 0 && stat ("/", &root) == 0 &&
            st.st_dev == root.st_dev) ||
           (device && device == host_block_device ("/"));
}

static bool lacks_fstab_mount (const char *dir, const char *real)
{
    FILE *table = setmntent ("/etc/fstab", "re");
    char line[PATH_MAX];
    struct mntent entry;
    struct statx st;
    bool lacks = false;

    while (table && !lacks && getmntent_r (table, &entry, line, sizeof line)) {
        char *point = cluster_absolute ("/dev/null", entry.mnt_dir);
        if (point[1] && (is_within (point, dir) || is_within (point, real)))
            lacks =
                statx (AT_FDCWD, point, 0, 0, &st) < 0 ||
                (st.stx_attributes_mask & ~st.stx_attributes & STATX_ATTR_MOUNT_ROOT);
        free (point);
    }
    if (table)
        endmntent (table);
    return lacks;
}

int disk_guard_mounted (const cluster_t *cluster, const cluster_node_t *node,
                        const char *dir, unsigned flags, dfs_error_t *err)
{
    const known_disk_t now = observe (cluster, node, dir);
    const bool service = flags & DISK_GUARD_SERVICE;
    char *consent = memory_printf ("%s" CONSENT, dir), *prefix = memory_strdup (dir);
    char real[PATH_MAX];
    disk_record_t record;
    int rc = load_record (&record, cluster, node, err);

    while (!realpath (*prefix ? prefix : "/", real) && *prefix)
        *strrchr (prefix, '/') = 0;
    const bool needs_own_disk =
        ((is_for_disks (dir) || is_for_disks (real)) &&
         (service || !is_for_disks (cluster->dir))) ||
        (service && (flags & DISK_GUARD_INHERITED) && *now.path == '/');
    if (rc == DFS_OK && access (consent, F_OK) < 0 &&
        ((needs_own_disk && is_on_system_disk (real)) ||
         now.mounts < find_known (&record, now.path).mounts ||
         lacks_fstab_mount (dir, real)))
        rc = fail (err, DFS_ENOTMARKED,
                   "%s would be on the system disk: mount its disk first, or create "
                   "the file %s to allow that",
                   dir, consent);
    free (record.text);
    free (prefix);
    free (consent);
    return rc;
}
