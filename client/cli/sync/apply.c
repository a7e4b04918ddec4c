/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the plan of a sync, one phase after the other. Extra entries are deleted only
 * after everything else has succeeded, and only if they are unchanged since the scan.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/access/quota.h"
#include "client/cli/sync/sync.h"
#include "client/cli/transfer/get_batch.h"
#include "client/cli/transfer/put_batch.h"
#include "client/cli/util/change_batch.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/filetime.h"
#include "common/io.h"

#define UNREPORTED SYNC_ACTIONS

static const struct {
    enum dfs_change_kind kind;
    enum sync_action action;
} phases[SYNC_PHASES] = {
    [SYNC_RENAME] = {DFS_CHANGE_RENAME, SYNC_RENAMED},
    [SYNC_UNLOCK] = {DFS_CHANGE_SETATTR, UNREPORTED},
    [SYNC_REPLACE] = {DFS_CHANGE_UNLINK, SYNC_DELETED},
    [SYNC_MKDIR] = {DFS_CHANGE_MKDIR, SYNC_CREATED},
    [SYNC_COPY] = {.action = SYNC_COPIED},
    [SYNC_SYMLINK] = {DFS_CHANGE_SYMLINK, SYNC_COPIED},
    [SYNC_WIDEN] = {DFS_CHANGE_SETATTR, SYNC_UPDATED},
    [SYNC_DELETE] = {DFS_CHANGE_UNLINK, SYNC_DELETED},
    [SYNC_RMDIR] = {DFS_CHANGE_RMDIR, SYNC_DELETED},
    [SYNC_ATTRIBUTES] = {DFS_CHANGE_SETATTR, SYNC_UPDATED},
    [SYNC_FINISH] = {DFS_CHANGE_SETATTR, UNREPORTED},
};

typedef struct applier {
    sync_t *sync;
    enum sync_phase phase;
    bool stopped;
    change_batch_t changes;
    put_batch_t uploads;
    get_batch_t downloads;
} applier_t;

static bool is_stopped (const applier_t *self)
{
    return self->stopped || self->uploads.canceled || self->downloads.canceled ||
           progress_interrupted ();
}

/* The failure of one entry does not mean that the command was wrong or SRC is missing.
 */
static void note_status (sync_t *sync, int status)
{
    bool misleading =
        status == TOOL_EXIT_USAGE || status == dfs_error_status (DFS_ENOENT);

    tool_worst (&sync->status, misleading ? TOOL_EXIT_FAILED : status);
}

static void on_copied (const char *dest, uint64_t size, void *arg)
{
    sync_report_change (arg, SYNC_COPIED, dest, size);
}

/* A user who may only add files cannot change the directory that receives them. */
static bool is_drop_directory (const sync_t *sync, const dfs_change_t *change)
{
    dfs_rights_t rights = {0};

    return change->kind == DFS_CHANGE_SETATTR && sync->dest.in_cluster &&
           sync->dest.top_entry.type == DFS_DIRECTORY &&
           strcmp (change->path, sync->dest.top) == 0 &&
           dfs_rights (sync->dfs, change->path, NULL, &rights, NULL, NULL, NULL) == 0 &&
           rights.right == DFS_RIGHT_ADD;
}

static void on_changed (const dfs_change_t *change, void *arg)
{
    applier_t *self = arg;
    enum sync_action action = phases[self->phase].action;
    int code = change->err.code;

    if (code == 0 && action != UNREPORTED)
        sync_report_change (self->sync, action, change->path, 0);
    if (code == 0 || (code == DFS_ENOENT && action == SYNC_DELETED) || self->stopped ||
        (code == DFS_EPERM && is_drop_directory (self->sync, change)))
        return;
    int status = tool_fail (change->path, &change->err);
    note_status (self->sync, status);
    /* If a symlink is still in the way, later phases would write through it. */
    if (self->phase == SYNC_REPLACE || code == DFS_EEXIST ||
        status == dfs_error_status (DFS_EUNAVAIL)) {
        tool_error (NULL, "stopping; run the same command again to continue");
        self->stopped = true;
    }
}

/* --- the local tree --- */

static int unlink_local (const sync_t *sync, const char *path, const sync_entry_t *seen,
                         dfs_error_t *err)
{
    struct stat st;

    if (lstat (path, &st) < 0)
        return fail_errno (err, "cannot delete");
    /* After a rename, a FUSE driver may show the same file under a new number. */
    if ((!sync->renames && st.st_ino != seen->version) ||
        (uint64_t)st.st_size != seen->size ||
        filetime_pack (st.st_mtim) != seen->mtime_ns)
        return fail (err, DFS_ECONFLICT,
                     "not deleted, because it changed during the sync");
    return unlink (path) < 0 ? fail_errno (err, "cannot delete") : 0;
}

static int set_local_attributes (const char *path, const sync_entry_t *entry,
                                 dfs_error_t *err)
{
    const struct timespec times[] = {{.tv_nsec = UTIME_NOW},
                                     filetime_unpack (entry->mtime_ns)};
    struct stat st;

    /* A needless chmod would clear the set-group-ID bit if the user is not in the
     * group. */
    if (entry->type != DFS_SYMLINK &&
        (lstat (path, &st) < 0 || (st.st_mode & 07777) != entry->mode) &&
        fchmodat (AT_FDCWD, path, entry->mode, AT_SYMLINK_NOFOLLOW) < 0)
        return fail_errno (err, "cannot set the mode");
    if (utimensat (AT_FDCWD, path, times, AT_SYMLINK_NOFOLLOW) < 0)
        return fail_errno (err, "cannot set the modification time");
    return 0;
}

static int change_local (const sync_t *sync, enum dfs_change_kind kind,
                         const char *path, const sync_entry_t *entry, dfs_error_t *err)
{
    if (kind == DFS_CHANGE_RENAME)
        return sync_rename (sync, entry, err);
    if (kind == DFS_CHANGE_MKDIR)
        return mkdir (path, entry->mode | 0700) < 0
                   ? fail_errno (err, "cannot create the directory")
                   : 0;
    if (kind == DFS_CHANGE_RMDIR)
        return rmdir (path) < 0 ? fail_errno (err, "cannot delete") : 0;
    if (kind == DFS_CHANGE_UNLINK)
        return unlink_local (sync, path, entry, err);
    if (kind == DFS_CHANGE_SYMLINK)
        return path_symlink (entry->target, path, entry->mtime_ns, err);
    return set_local_attributes (path, entry, err);
}

/* --- either tree --- */

static void change_entry (applier_t *self, const char *path, const sync_entry_t *entry)
{
    dfs_change_t change = {.kind = phases[self->phase].kind,
                           .path = path,
                           .mode = entry->mode,
                           .mtime_ns = entry->mtime_ns};

    if (change.kind == DFS_CHANGE_UNLINK && entry->type == DFS_DIRECTORY)
        change.kind = DFS_CHANGE_RMDIR;
    else if (change.kind == DFS_CHANGE_UNLINK)
        change.if_version = entry->version;
    else if (change.kind == DFS_CHANGE_SYMLINK) {
        change.other = entry->target;
        change.option = true; /* replace */
    }
    if (self->sync->dry_run)
        on_changed (&change, self);
    else if (self->sync->dest.in_cluster)
        change_batch_add (&self->changes, &change);
    else {
        change_local (self->sync, change.kind, path, entry, &change.err);
        on_changed (&change, self);
    }
}

static void copy_file (applier_t *self, const char *dest, const sync_entry_t *entry)
{
    sync_t *sync = self->sync;
    char *source = path_join (sync->source.top, entry->path);
    struct stat st;

    if (sync->dry_run)
        on_copied (dest, entry->size, sync);
    else if (sync->dest.in_cluster)
        put_batch_add (&self->uploads, source, -1, dest, 0);
    else if (lstat (dest, &st) == 0 &&
             !S_ISREG (st.st_mode)) /* dfs_get would write through it */
        sync_report_error (sync, &sync->dest, entry->path,
                           "is no longer a regular file");
    else
        get_batch_add (&self->downloads, source, dest, -1, 0, UINT64_MAX);
    free (source);
}

static void apply_phase (applier_t *self)
{
    sync_t *sync = self->sync;
    spool_t *steps = &sync->plan[self->phase];

    if (self->phase == SYNC_WIDEN && !sync->dry_run &&
        self->downloads.files < sync->plan[SYNC_COPY].count)
        return; /* a file may still have its old content */
    if (self->phase == SYNC_MKDIR && sync->missing_parent)
        change_entry (
            self, sync->missing_parent,
            &(sync_entry_t){.type = DFS_DIRECTORY, .mode = 0777 & ~io_umask ()});
    for (const sync_entry_t *entry = spool_first (steps); entry && !is_stopped (self);
         entry = spool_next (steps)) {
        char *path = path_join (sync->dest.top, entry->path);
        if (self->phase == SYNC_COPY)
            copy_file (self, path, entry);
        else
            change_entry (self, path, entry);
        free (path);
    }
    change_batch_flush (&self->changes);
    put_batch_flush (&self->uploads);
    get_batch_flush (&self->downloads);
    note_status (sync,
                 sync->dest.in_cluster ? self->uploads.status : self->downloads.status);
}

void sync_apply (sync_t *self)
{
    applier_t applier = {
        .sync = self,
        .changes = {.dfs = self->dfs, .done = on_changed, .arg = &applier}};
    put_batch_t *uploads = &applier.uploads;
    get_batch_t *downloads = &applier.downloads;

    put_batch_init (uploads, self->dfs, DFS_PUT_CREATE | DFS_PUT_REPLACE, 0);
    get_batch_init (downloads, self->dfs, self->fsync);
    uploads->done = downloads->done = on_copied;
    uploads->vanished = downloads->vanished = sync_skip_vanished;
    uploads->arg = downloads->arg = self;
    uploads->files_total = downloads->files_total = self->plan[SYNC_COPY].count;
    uploads->bytes_total = downloads->bytes_total = self->plan[SYNC_COPY].bytes;
    progress_begin ("sync", tool_common.quiet);
    for (; applier.phase < SYNC_PHASES && !is_stopped (&applier); applier.phase++) {
        if (applier.phase == SYNC_DELETE && self->delete_extra && self->status != 0) {
            tool_error (NULL, "skipping the deletions because of the errors above");
            applier.phase = SYNC_ATTRIBUTES;
        }
        apply_phase (&applier);
    }
    progress_end ();
    if (is_stopped (&applier))
        tool_worst (&self->status, TOOL_EXIT_FAILED);
    put_batch_warn_replicas (uploads);
    if (self->status == 0 && uploads->files > 0)
        quota_warn (self->dfs, self->dest.top);
    change_batch_finish (&applier.changes);
    put_batch_clear (uploads);
    get_batch_clear (downloads);
}
