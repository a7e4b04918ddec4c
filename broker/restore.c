/* SPDX-License-Identifier: MPL-2.0 */
/* Loads a backup into a temporary directory by writing its copy of the namespace and
 * applying its log entries. A restore then renames the result into place. */
#include "broker/restore.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "broker/journal/engine/offline.h"
#include "broker/namespace/fsck/fsck.h"
#include "common/arena.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/kv.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"

#define RESULT_ARENA (8 * 1024 * 1024)
#define COMMIT_EVERY 4096 /* log entries per commit */

typedef struct load {
    const char *dir;
    char data[PATH_MAX + 32]; /* the path of the namespace's data file */
    int fd;                   /* open while that file is being written */
    uint64_t written;
    backup_head_t head;
    namespace_t *ns;
    arena_t *arena;
    uint64_t entries;
} load_t;

/* --- directories --- */

static int remove_one (const char *path, const struct stat *st, int type,
                       struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove (path);
}

static int remove_tree (const char *path, dfs_error_t *err)
{
    if (nftw (path, remove_one, 16, FTW_DEPTH | FTW_PHYS) == 0 || errno == ENOENT)
        return DFS_OK;
    return fail_errno (err, "cannot remove %s", path);
}

/* --- the parts of a backup --- */

static int begin_state (const backup_head_t *head, void *arg, dfs_error_t *err)
{
    load_t *load = arg;
    char dir[PATH_MAX + 16];

    if (load->fd >= 0)
        io_close (load->fd);
    namespace_close (&load->ns);
    load->head = *head;
    load->written = load->entries = 0;
    snprintf (dir, sizeof dir, "%s/namespace", load->dir);
    int rc = io_mkdir (dir, 0700, err);
    if (rc < 0 && rc != DFS_EEXIST)
        return rc;
    if ((rc = kv_forget (dir, err)) < 0) /* the file may hold an earlier state */
        return rc;
    load->fd = io_open (load->data, O_WRONLY | O_CREAT | O_TRUNC, 0600, err);
    return load->fd < 0 ? load->fd : DFS_OK;
}

static int write_state (const void *data, size_t len, void *arg, dfs_error_t *err)
{
    load_t *load = arg;
    uint64_t index = 0;

    int rc = io_pwrite (load->fd, data, len, load->written, err);
    load->written += len;
    if (rc < 0 || load->written < load->head.size)
        return rc;
    rc = io_fsync (load->fd, err);
    io_close (load->fd);
    load->fd = -1;
    if (rc == DFS_OK)
        rc = namespace_file_index (load->data, &index, NULL, err);
    if (rc == DFS_OK && index != load->head.index)
        rc = fail (
            err, DFS_EDAMAGED,
            "the metadata in the backup is at log entry %llu, but its header says %llu",
            (unsigned long long)index, (unsigned long long)load->head.index);
    if (rc < 0)
        return rc;
    load->ns = namespace_open (load->dir, err);
    return load->ns ? DFS_OK : err->code;
}

static int apply_entry (const backup_entry_t *entry, void *arg, dfs_error_t *err)
{
    load_t *load = arg;
    namespace_check_t check;
    Dfs__OpResult *result;

    arena_reset (load->arena);
    int rc = namespace_apply (load->ns, entry->index, entry->term, entry->data,
                              entry->len, load->arena, &result, err);
    if (rc < 0)
        return wrap (err, "cannot apply log entry %llu",
                     (unsigned long long)entry->index);
    if (namespace_checked (load->ns, &check) &&
        memcmp (check.own, check.said, sizeof check.own) != 0)
        return fail (err, DFS_EDAMAGED,
                     "after log entry %llu, the hash of the metadata differs from the "
                     "hash recorded in the log",
                     (unsigned long long)check.index);
    return ++load->entries % COMMIT_EVERY == 0 ? namespace_commit (load->ns, err)
                                               : DFS_OK;
}

static void summarize (const load_t *load, restore_result_t *out)
{
    uint32_t incarnation;

    *out = (restore_result_t){.index = namespace_applied (load->ns),
                              .time_ns = namespace_time (load->ns),
                              .entries = load->entries};
    namespace_identity (load->ns, out->cluster_id, &incarnation);
    namespace_totals (load->ns, &out->totals);
}

/* Builds DIR/namespace from the backup FILE, which is open as FD. On success, LOAD->ns
 * is open. */
static int load_backup (load_t *load, int fd, const char *file, const key_list_t *keys,
                        const char *dir, restore_result_t *out, dfs_error_t *err)
{
    const backup_visitor_t use = {begin_state, write_state, apply_entry, load, keys};
    backup_summary_t found;

    *load = (load_t){.dir = dir, .fd = -1, .arena = arena_new (RESULT_ARENA)};
    snprintf (load->data, sizeof load->data, "%s/namespace/data.mdb", dir);
    int rc = backup_read (fd, &use, &found, err);
    if (rc == DFS_OK && (!load->ns || !namespace_seeded (load->ns)))
        rc = fail (err, DFS_EDAMAGED,
                   "the backup is damaged or truncated at byte %llu, before the end of "
                   "its full copy of the metadata",
                   (unsigned long long)found.end);
    if (rc == DFS_OK && found.damaged)
        rc = fail (
            err, DFS_EDAMAGED,
            "the backup is damaged at byte %llu: it is intact up to log entry %llu",
            (unsigned long long)found.end, (unsigned long long)found.index);
    if (rc == DFS_OK)
        rc = namespace_commit (load->ns, err);
    if (rc < 0)
        return wrap (err, "%s", file);
    summarize (load, out);
    out->cut = found.cut;
    out->encrypted = found.encrypted;
    const ProtobufCBinaryData *recovery = &namespace_cluster_keys (load->ns)->recovery;
    if (recovery->len == SECRET_LEN)
        out->recovery_key = keywrap_id (recovery->data);
    return DFS_OK;
}

static int apply_own_entry (const journal_entry_t *entry, void *arg, dfs_error_t *err)
{
    return apply_entry (&(backup_entry_t){.index = entry->index,
                                          .term = entry->term,
                                          .data = entry->data,
                                          .len = entry->len},
                        arg, err);
}

/* Builds PART/namespace from the namespace and the complete log in DIR. A follower
 * cannot know which of its last entries the lost leader has acknowledged. */
static int load_own (load_t *load, const char *dir, const char *part,
                     restore_result_t *out, dfs_error_t *err)
{
    journal_tail_t tail;
    uint64_t applied = 0;

    *load = (load_t){.dir = part, .fd = -1, .arena = arena_new (RESULT_ARENA)};
    snprintf (load->data, sizeof load->data, "%s/namespace/data.mdb", part);
    if (begin_state (&(backup_head_t){0}, load, err) < 0)
        return err->code;
    namespace_t *own = namespace_open (dir, err);
    int rc = own ? namespace_copy (own, load->data, &applied, err) : err->code;
    namespace_abandon (&own);
    load->ns = rc < 0 ? NULL : namespace_open (part, err);
    if (!load->ns ||
        journal_read_tail (dir, applied, apply_own_entry, load, &tail, err) < 0 ||
        namespace_commit (load->ns, err) < 0)
        return err->code;
    summarize (load, out);
    return DFS_OK;
}

static void unload (load_t *load)
{
    if (load->fd >= 0)
        io_close (load->fd);
    namespace_abandon (&load->ns);
    arena_destroy (&load->arena);
}

/* --- check --- */

static void print_fault (const char *text, void *arg)
{
    (void)arg;
    printf ("%s\n", text);
}

/* Returns 1 if the backup is encrypted and its checksums are right, 0 if it is not
 * encrypted, or a negative code. */
static int check_encrypted (int fd, const char *file, restore_result_t *out,
                            dfs_error_t *err)
{
    static const backup_visitor_t none = {0};
    backup_summary_t found;
    int rc = backup_read (fd, &none, &found, err);

    if (!found.encrypted)
        return 0;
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

int restore_check (const char *file, const key_list_t *keys, restore_result_t *out,
                   dfs_error_t *err)
{
    char dir[PATH_MAX];
    load_t load;
    dfs_error_t ignored;

    int fd = io_open (file, O_RDONLY, 0, err);
    if (fd < 0)
        return fd;
    int rc = check_encrypted (fd, file, out, err);
    const bool locked = rc > 0 && !keys;
    if (rc >= 0 && !locked)
        rc = make_scratch (file, rc > 0, dir, err);
    if (rc < 0 || locked) {
        io_close (fd);
        return rc < 0 ? rc : DFS_OK;
    }
    rc = load_backup (&load, fd, file, keys, dir, out, err);
    unload (&load);
    io_close (fd);
    if (rc == DFS_OK)
        rc = namespace_fsck (dir, print_fault, NULL, err);
    if (rc > 0)
        rc = fail (err, DFS_EDAMAGED,
                   "%s: the metadata is inconsistent (errors found: %d)", file, rc);
    remove_tree (dir, &ignored);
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
 * in seconds, so it rises even when the same backup is restored twice. */
static int renew (load_t *load, const char *part, const mark_t *mark, uint64_t *index,
                  dfs_error_t *err)
{
    uint32_t incarnation = (uint32_t)(clock_wall () / SEC), before;
    uint64_t id = get_le64 (mark->disk_id) & INT64_MAX;
    uint8_t cluster[16];

    namespace_identity (load->ns, cluster, &before);
    if (incarnation <= before)
        incarnation = before + 1;
    *index = namespace_applied (load->ns) + BACKUP_INDEX_JUMP;
    char *path = memory_printf ("%s/namespace", part);
    int rc = io_sync_dir (path, err);
    free (path);
    if (rc == DFS_OK)
        rc = namespace_renew (load->ns, *index, incarnation, err);
    if (rc == DFS_OK)
        rc = journal_renew (part, mark->node, id ? id : 1, *index, err);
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
    int rc = source->file
                 ? load_backup (&load, source->fd, file, source->keys, part, out, err)
                 : load_own (&load, dir, part, out, err);
    if (rc == DFS_OK && memcmp (out->cluster_id, mark->cluster_id, 16) != 0)
        rc =
            fail (err, DFS_ECLUSTER, "%s: the backup belongs to another cluster", file);
    if (rc == DFS_OK)
        rc = renew (&load, part, mark, &index, err);
    unload (&load);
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
