/* SPDX-License-Identifier: MPL-2.0 */
/* Loads a backup or a broker's own metadata into a temporary directory. A restore then
 * renames the result into place. */
#include "broker/restore.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "broker/journal/engine/offline.h"
#include "broker/namespace/fsck/fsck.h"
#include "broker/remove_tree.h"
#include "broker/restore_load.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"

/* --- check --- */

static void print_fault (const char *text, void *arg)
{
    (void)arg;
    printf ("%s\n", text);
}

/* Checks the namespace in DIR, which was loaded from FILE. */
static int check_records (const char *dir, const char *file, dfs_error_t *err)
{
    const int rc = namespace_fsck (dir, print_fault, NULL, err);

    return rc <= 0
               ? rc
               : fail (err, DFS_EDAMAGED,
                       "%s: the metadata is inconsistent (errors found: %d)", file, rc);
}

/* Returns 1 if the backup is encrypted and its checksums are right, 0 if it is not
 * encrypted, or a negative code. */
static int check_encrypted (int fd, const char *file, uint64_t before,
                            restore_result_t *out, dfs_error_t *err)
{
    static const backup_visitor_t none = {0};
    backup_summary_t found;
    int rc = backup_read (fd, &none, &found, err);

    if (!found.encrypted)
        return 0;
    if (before && found.index + 1 >= before)
        found.damaged = false;
    if (rc == DFS_OK && before && found.head.index >= before)
        rc = fail (err, DFS_EPRUNED,
                   "the copy of the metadata already includes log entry %llu",
                   (unsigned long long)before);
    if (rc == DFS_OK && (found.damaged || found.index == 0))
        rc = fail (err, DFS_EDAMAGED, "the backup is damaged or truncated at byte %llu",
                   (unsigned long long)found.end);
    struct stat st = {0};
    fstat (fd, &st);
    *out = (restore_result_t){.time_ns = (uint64_t)st.st_mtime * SEC,
                              .index = found.index,
                              .cut = found.cut,
                              .encrypted = true,
                              .locked = true};
    return rc < 0 ? wrap (err, "%s", file) : 1;
}

/* Decrypted metadata must not be written to the medium that holds the backup. */
static int make_scratch (const char *file, bool encrypted, char dir[PATH_MAX],
                         dfs_error_t *err)
{
    const char *tmp = getenv ("TMPDIR");

    if (!tmp || !*tmp)
        tmp = "/var/tmp";
    if (snprintf (dir, PATH_MAX, "%s%s.XXXXXX", encrypted ? tmp : file,
                  encrypted ? "/dfs-backup" : "") >= PATH_MAX)
        return fail (err, DFS_ENAMETOOLONG, "%s: path too long", file);
    if (mkdtemp (dir))
        return DFS_OK;
    return fail_errno (err, "cannot create a temporary directory %s %s",
                       encrypted ? "in" : "next to", encrypted ? tmp : file);
}

int restore_check (const char *file, const key_list_t *keys, uint64_t before,
                   restore_result_t *out, dfs_error_t *err)
{
    char dir[PATH_MAX];
    load_t load;
    dfs_error_t ignored;

    int fd = io_open (file, O_RDONLY, 0, err);
    if (fd < 0)
        return fd;
    int rc = check_encrypted (fd, file, before, out, err);
    const bool locked = rc > 0 && !keys;
    if (rc >= 0 && !locked)
        rc = make_scratch (file, rc > 0, dir, err);
    if (rc < 0 || locked) {
        io_close (fd);
        return rc < 0 ? rc : DFS_OK;
    }
    const restore_source_t source = {file, fd, keys, .before = before};
    rc = restore_load (&load, &source, NULL, dir, out, err);
    restore_unload (&load);
    io_close (fd);
    if (rc == DFS_OK)
        rc = check_records (dir, file, err);
    remove_tree (dir, &ignored);
    return rc;
}

/* A replay may run next to a broker, so a lock on DIR itself protects its files. Takes
 * that lock, and deletes what an interrupted replay has left. Returns the descriptor.
 */
static int lock_replay (const char *dir, int how, char part[PATH_MAX], dfs_error_t *err)
{
    const int fd = io_open (dir, O_RDONLY | O_DIRECTORY, 0, err);

    snprintf (part, PATH_MAX, "%s/replay.part", dir);
    if (fd >= 0 && (flock (fd, how) == 0 || errno != EWOULDBLOCK))
        remove_tree (part, NULL);
    return fd;
}

int restore_replay (const char *dir, uint64_t before, restore_result_t *out,
                    dfs_error_t *err)
{
    char part[PATH_MAX];
    load_t load = {.fd = -1};
    const int lock = lock_replay (dir, LOCK_EX, part, err);

    *out = (restore_result_t){0};
    if (lock < 0)
        return lock;
    int rc = io_mkdir (part, 0700, err);
    if (rc == DFS_OK)
        rc = restore_load (&load, &(restore_source_t){.before = before}, dir, part, out,
                           err);
    restore_unload (&load);
    if (rc == DFS_OK && load.disputed && (rc = check_records (part, dir, err)) < 0)
        out->index = 0;
    remove_tree (part, NULL);
    io_close (lock);
    return rc;
}

/* --- restore --- */

/* A restore by release 3 that was interrupted leaves PART and a journal without a
 * namespace. Any other content may be in use. */
static int check_empty (const char *dir, const char *part, dfs_error_t *err)
{
    char path[PATH_MAX + 32];
    uint64_t index = 0;

    snprintf (path, sizeof path, "%s/namespace/data.mdb", dir);
    if (access (path, F_OK) == 0 &&
        (namespace_file_index (path, &index, NULL, err) < 0 || index > 0))
        return fail (err, DFS_EEXIST,
                     "%s: the directory already contains metadata: restore into an "
                     "empty directory, labeled with 'dfs-cluster label --new'",
                     dir);
    snprintf (path, sizeof path, "%s/journal", dir);
    if (access (path, F_OK) == 0 && access (part, F_OK) < 0)
        return fail (err, DFS_EEXIST,
                     "%s: the directory already contains a journal: restore into an "
                     "empty directory",
                     dir);
    return DFS_OK;
}

/* Renames FROM/NAME to TO/NEW_NAME durably, if it exists. */
static int move (const char *from, const char *name, const char *to,
                 const char *new_name, dfs_error_t *err)
{
    char *source = memory_printf ("%s/%s", from, name);
    char *target = memory_printf ("%s/%s", to, new_name);
    const bool failed =
        (access (source, F_OK) == 0 || errno != ENOENT) &&
        (io_sync_dir (source, err) < 0 || io_rename (source, target, err) < 0 ||
         io_sync_dir (to, err) < 0 || io_sync_dir (from, err) < 0);

    free (source);
    free (target);
    return failed ? err->code : DFS_OK;
}

/* The directory restore.ready holds the new metadata, and collects the old one. It is
 * then renamed to restore.install, and emptied into DIR. */
int restore_finish (const char *dir, dfs_error_t *err)
{
    static const char *const names[] = {"locations", "journal", "namespace"};
    char path[PATH_MAX + 32], previous[32];
    const int lock = lock_replay (dir, LOCK_EX | LOCK_NB, path, NULL);

    if (lock >= 0)
        io_close (lock);
    snprintf (path, sizeof path, "%s/restore.ready", dir);
    if (access (path, F_OK) == 0) {
        snprintf (path, sizeof path, "%s/witness", dir); /* it describes the old log */
        if (io_unlink (path, err) < 0 && err->code != DFS_ENOENT)
            return err->code;
        snprintf (path, sizeof path, "%s/restore.ready/previous", dir);
        int rc = access (path, F_OK) == 0 ? DFS_OK : io_mkdir (path, 0700, err);
        for (size_t i = 0; rc == DFS_OK && i < 3; i++)
            rc = move (dir, names[i], path, names[i], err);
        rmdir (path); /* succeeds only if there was no metadata */
        if (rc < 0 || move (dir, "restore.ready", dir, "restore.install", err) < 0)
            return err->code;
    }
    snprintf (path, sizeof path, "%s/restore.install", dir);
    snprintf (previous, sizeof previous, "previous.%llu",
              (unsigned long long)(clock_wall () / MS));
    int rc = move (path, "previous", dir, previous, err);
    for (size_t i = 0; rc == DFS_OK && i < 3; i++)
        rc = move (path, names[i], dir, names[i], err);
    return rc < 0 ? rc : remove_tree (path, err);
}

int restore_set_aside (const char *dir, dfs_error_t *err)
{
    char *ready = memory_printf ("%s/restore.ready", dir);
    const bool failed = io_mkdir (ready, 0700, err) < 0 || io_sync_dir (dir, err) < 0;

    free (ready);
    return failed ? err->code : restore_finish (dir, err);
}

/* Starts a new incarnation of the cluster, with a new journal. Workers refuse orders
 * from an older incarnation than one that they have seen. The number is the wall time
 * in seconds. It differs between any two restores, because the brokers take turns at
 * the seconds, and a restore waits for the end of its own. */
static int renew (load_t *load, const restore_source_t *source, const char *part,
                  const mark_t *mark, uint64_t *index, dfs_error_t *err)
{
    const size_t turns = source->n_brokers ? source->n_brokers : 1;
    uint32_t incarnation = (uint32_t)(clock_wall () / SEC), before;
    uint64_t id = get_le64 (mark->disk_id) & INT64_MAX;
    uint8_t cluster[16];

    namespace_identity (load->ns, cluster, &before);
    if (incarnation <= before)
        incarnation = before + 1;
    while (incarnation % turns != source->rank)
        incarnation++;
    *index = namespace_applied (load->ns) + BACKUP_INDEX_JUMP +
             backup_index_offset (incarnation) - backup_index_offset (before);
    char *path = memory_printf ("%s/namespace", part);
    int rc = io_sync_dir (path, err);
    free (path);
    if (rc == DFS_OK)
        rc = namespace_renew (load->ns, *index, incarnation, err);
    if (rc == DFS_OK)
        rc = journal_renew (part, mark->node, id ? id : 1, *index, err);
    for (uint64_t now; rc == DFS_OK && (now = clock_wall () / SEC) <= incarnation &&
                       incarnation < now + turns;)
        usleep (10000);
    return rc;
}

int restore_into (const restore_source_t *source, const char *dir, const mark_t *mark,
                  restore_result_t *out, dfs_error_t *err)
{
    const char *file = source->file ? source->file : dir;
    char part[PATH_MAX];
    uint64_t index = 0;
    load_t load;
    dfs_error_t ignored;

    if (snprintf (part, sizeof part, "%s/restore.part", dir) >= (int)sizeof part)
        return fail (err, DFS_ENAMETOOLONG, "%s: path too long", dir);
    if ((!source->set_aside && check_empty (dir, part, err) < 0) ||
        remove_tree (part, err) < 0 || io_mkdir (part, 0700, err) < 0)
        return err->code;
    log_info ("restore_begins", "file=%s dir=%s", file, dir);
    int rc = restore_load (&load, source, dir, part, out, err);
    if (rc == DFS_OK && memcmp (out->cluster_id, mark->cluster_id, 16) != 0)
        rc =
            fail (err, DFS_ECLUSTER, "%s: the backup belongs to another cluster", file);
    if (rc == DFS_OK)
        rc = renew (&load, source, part, mark, &index, err);
    restore_unload (&load);
    if (rc == DFS_OK && load.disputed)
        rc = check_records (part, file, err);
    if (rc == DFS_OK)
        rc = move (dir, "restore.part", dir, "restore.ready", err);
    if (rc == DFS_OK)
        rc = restore_finish (dir, err);
    else /* The partial restore may be the reason why the disk is full. */
        remove_tree (part, &ignored);
    if (rc == DFS_OK)
        log_info ("restored", "index=%llu from=%llu files=%llu",
                  (unsigned long long)index, (unsigned long long)out->index,
                  (unsigned long long)out->totals.files);
    return rc;
}
