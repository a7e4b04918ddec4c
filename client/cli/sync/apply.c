/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the plan of a sync, one phase after the other. Extra entries are deleted only
 * after everything else has succeeded, and only if they are unchanged since the scan.
 */
#include <errno.h>
#include <inttypes.h>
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
#include "common/io.h"
#include "common/map.h"
#include "common/memory.h"

#define UNREPORTED SYNC_ACTIONS

static const enum sync_action actions[SYNC_PHASES] = {
    [SYNC_RENAME] = SYNC_RENAMED,  [SYNC_UNLOCK] = UNREPORTED,
    [SYNC_REPLACE] = SYNC_DELETED, [SYNC_MKDIR] = SYNC_CREATED,
    [SYNC_COPY] = SYNC_COPIED,     [SYNC_SYMLINK] = SYNC_COPIED,
    [SYNC_SPECIAL] = SYNC_COPIED,  [SYNC_LINK] = SYNC_LINKED,
    [SYNC_WIDEN] = SYNC_UPDATED,   [SYNC_DELETE] = SYNC_DELETED,
    [SYNC_RMDIR] = SYNC_DELETED,   [SYNC_ATTRIBUTES] = SYNC_UPDATED,
    [SYNC_FINISH] = UNREPORTED,
};

typedef struct applier {
    sync_t *sync;
    enum sync_phase phase;
    bool stopped;
    change_batch_t changes;
    put_batch_t uploads;
    tree_entry_t *replaced; /* the step of each queued upload */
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
    sync_t *sync = arg;

    hard_links_copied (&sync->links, sync_dest_relative (sync, dest));
    sync_report_change (sync, SYNC_COPIED, dest, size);
}

/* A user who may only add files cannot change the directory that receives them. */
static bool is_drop_directory (const sync_t *sync, const char *path)
{
    dfs_rights_t rights = {0};

    return sync->dest.top_entry.type == DFS_DIRECTORY &&
           strcmp (path, sync->dest.top) == 0 &&
           dfs_rights (sync->dfs, path, NULL, &rights, NULL, NULL, NULL) == 0 &&
           rights.right == DFS_RIGHT_ADD;
}

static bool is_harmless (const applier_t *self, const char *path, int code)
{
    if (code == DFS_EPERM && self->sync->dest.in_cluster)
        return self->phase >= SYNC_ATTRIBUTES && is_drop_directory (self->sync, path);
    return code == DFS_ENOENT && actions[self->phase] == SYNC_DELETED;
}

static void report_result (applier_t *self, const char *path, int code,
                           const dfs_error_t *err)
{
    const enum sync_action action = actions[self->phase];

    if (code == 0 && action == SYNC_COPIED)
        on_copied (path, 0, self->sync);
    else if (code == 0 && action != UNREPORTED)
        sync_report_change (self->sync, action, path, 0);
    if (code == 0 || self->stopped || is_harmless (self, path, code))
        return;
    int status = tool_fail (path, err);
    note_status (self->sync, status);
    /* If a symlink is still in the way, later phases would write through it. */
    if (self->phase == SYNC_REPLACE || code == DFS_EEXIST ||
        status == dfs_error_status (DFS_EUNAVAIL)) {
        tool_error (NULL, "stopping; run the same command again to continue");
        self->stopped = true;
    }
}

static void on_changed (const dfs_change_t *change, void *arg)
{
    report_result (arg, change->path, change->err.code, &change->err);
}

/* --- single steps --- */

/* A step that no batch can carry. The library runs many of them in parallel, and
 * combines their requests. */
typedef struct task {
    applier_t *applier;
    char *path;
    tree_entry_t step;
    tree_entry_t from, to; /* for SYNC_LINK */
} task_t;

static bool has_only_mode_and_time (const tree_entry_t *step)
{
    return step->uid == ID_NONE && step->gid == ID_NONE && step->xattrs.n == 0;
}

static archive_attributes_t attributes_of (const tree_entry_t *step)
{
    return (archive_attributes_t){step->mode, step->uid, step->gid, step->mtime_ns,
                                  step->xattrs};
}

/* An existing name is replaced by a rename, so that it survives a failure. The
 * temporary name is the same in each run, so the next run removes a leftover. */
static int link_in_cluster (dfs_t *dfs, const task_t *task, dfs_error_t *err)
{
    const char *path = task->path;
    const bool exists = task->step.type != DFS_NONE;
    char *first = path_join (task->applier->sync->dest.top, task->step.target);
    char *temp = memory_printf ("%.*s.dfs-%016" PRIx64, (int)(path_last (path) - path),
                                path, map_hash_bytes (path, strlen (path)));
    int rc = archive_link (dfs, first, exists ? temp : path, err);

    if (rc == DFS_EEXIST && exists && (rc = dfs_unlink (dfs, temp, false, err)) == 0)
        rc = archive_link (dfs, first, temp, err);
    if (rc == 0 && exists && (rc = dfs_rename (dfs, temp, path, false, err)) < 0)
        dfs_unlink (dfs, temp, false, NULL);
    free (first);
    free (temp);
    return rc;
}

static int run_in_cluster (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    const task_t *task = arg;
    const tree_entry_t *step = &task->step;
    const archive_attributes_t attributes = attributes_of (step);
    const enum sync_phase phase = task->applier->phase;
    int rc = 0;

    if (phase == SYNC_LINK)
        return link_in_cluster (dfs, task, err);
    if (phase == SYNC_SYMLINK)
        rc = dfs_symlink (dfs, step->target, task->path, true, err);
    else if (phase == SYNC_SPECIAL)
        rc = archive_make_special (dfs, task->path, step->special | 0600, step->rdev,
                                   err);
    if (rc < 0)
        return rc;
    return has_only_mode_and_time (step)
               ? dfs_setattr (dfs, task->path, step->mode, step->mtime_ns, err)
               : archive_set (dfs, task->path, &attributes, err);
}

static void on_task_done (void *arg, int code, const dfs_error_t *err)
{
    task_t *task = arg;
    applier_t *self = task->applier;

    if (code < 0 && self->phase == SYNC_LINK &&
        dfs_error_status (code) != dfs_error_status (DFS_EUNAVAIL)) {
        sync_note_loss (self->sync, task->step.path, KEEP_LINKS);
        sync_plan_unlinked (self->sync, &task->from, &task->to);
    } else if (code == DFS_EPERM && self->phase == SYNC_SPECIAL) {
        sync_note_loss (self->sync, task->step.path, KEEP_SPECIALS);
        self->sync->skipped++;
    } else
        report_result (self, task->path, code, err);
    tree_entry_clear (&task->step);
    tree_entry_clear (&task->from);
    tree_entry_clear (&task->to);
    free (task->path);
    free (task);
}

static void start_task (applier_t *self, const char *path, const tree_entry_t *step)
{
    sync_t *sync = self->sync;
    task_t *task = memory_zalloc (sizeof *task);
    dfs_error_t err = {0};
    int rc = 0;

    *task = (task_t){
        .applier = self, .path = memory_strdup (path), .step = tree_entry_copy (step)};
    if (self->phase == SYNC_LINK) {
        task->from = tree_entry_copy (spool_next (&sync->plan[SYNC_LINK]));
        task->to = tree_entry_copy (spool_next (&sync->plan[SYNC_LINK]));
        if (!hard_links_is_current (&sync->links, task->step.target))
            rc = fail (&err, DFS_ENOENT, "the first name of the file was not copied");
    }
    if (rc < 0 || sync->dry_run)
        on_task_done (task, rc, &err);
    else if (sync->dest.in_cluster)
        tool_start (sync->dfs, run_in_cluster, task, on_task_done);
    else
        on_task_done (task, sync_local_change (sync, self->phase, &task->step, &err),
                      &err);
}

/* --- batches --- */

/* Queues STEP for the cluster. Returns false if it needs a task. */
static bool queue_change (applier_t *self, const char *path, const tree_entry_t *step)
{
    const enum sync_action action = actions[self->phase];
    dfs_change_t change = {
        .path = path, .mode = step->mode, .mtime_ns = step->mtime_ns};

    if (action == SYNC_CREATED)
        change.kind = DFS_CHANGE_MKDIR;
    else if (action == SYNC_DELETED && step->type == DFS_DIRECTORY)
        change.kind = DFS_CHANGE_RMDIR;
    else if (action == SYNC_DELETED) {
        change.kind = DFS_CHANGE_UNLINK;
        change.if_version = step->version;
    } else if (action != SYNC_COPIED && action != SYNC_LINKED &&
               has_only_mode_and_time (step))
        change.kind = DFS_CHANGE_SETATTR;
    else
        return false;
    change_batch_add (&self->changes, &change);
    return true;
}

/* The attributes come from the open file, because another one may have taken its name
 * since the scan. */
static int describe_upload (size_t i, int fd, archive_attributes_t *out, void *arg,
                            dfs_error_t *err)
{
    const applier_t *self = arg;
    const char *path = self->uploads.items[i].source;
    tree_entry_t from = {0};
    struct stat named;
    int rc = 0;

    if ((errno = sync_local_stat (self->sync, fd, "", NULL, &from)) != 0)
        rc = fail_errno (err, "%s", path);
    else if (from.type != DFS_FILE ||
             (lstat (path, &named) == 0 && S_ISLNK (named.st_mode)))
        rc = fail (err, DFS_ECONFLICT, "%s: is no longer a regular file", path);
    else {
        const sync_change_t change =
            sync_attributes (self->sync, &from, &self->replaced[i], true);
        *out = attributes_of (&change.step);
    }
    tree_entry_clear (&from);
    return rc;
}

static void copy_file (applier_t *self, const char *dest, const tree_entry_t *step)
{
    sync_t *sync = self->sync;
    char *source = sync_path (sync, &sync->source, step->path);
    struct stat st;

    if (sync->dry_run)
        on_copied (dest, step->size, sync);
    else if (sync->dest.in_cluster) {
        tree_entry_clear (&self->replaced[self->uploads.n]);
        self->replaced[self->uploads.n] = tree_entry_copy (step);
        /* The mode must not apply to another file, which may lack the ACL. */
        const bool guarded =
            xattr_set_find (&step->xattrs, XATTR_ACL_ACCESS) &&
            (sync_relies_on_replaced (sync, step) || !(sync->kept & KEEP_ACLS));
        put_batch_add (&self->uploads, source, -1, dest, guarded ? step->version : 0);
    } else if (lstat (dest, &st) == 0 &&
               !S_ISREG (st.st_mode)) /* dfs_get would write through it */
        sync_report_error (sync, &sync->dest, step->path,
                           "is no longer a regular file");
    else
        get_batch_add (&self->downloads, source, dest, -1, 0, UINT64_MAX);
    free (source);
}

static void flush (applier_t *self)
{
    change_batch_flush (&self->changes);
    put_batch_flush (&self->uploads);
    get_batch_flush (&self->downloads);
    tool_finish (self->sync->dfs);
}

/* --- phases --- */

static void make_missing_parent (applier_t *self)
{
    const sync_t *sync = self->sync;
    dfs_error_t err = {0};
    int rc = 0;

    if (!sync->dry_run && sync->dest.in_cluster)
        rc = dfs_mkdir (sync->dfs, sync->missing_parent,
                        DFS_MODE_UMASK (0777, io_umask ()), false, &err);
    else if (!sync->dry_run && mkdir (sync->missing_parent, 0777) < 0)
        rc = fail_errno (&err, "cannot create the directory");
    report_result (self, sync->missing_parent, rc, &err);
}

/* Applies the steps of PHASE, and removes them from the plan. */
static void apply_phase (applier_t *self, enum sync_phase phase)
{
    sync_t *sync = self->sync;
    spool_t *steps = &sync->plan[phase];

    self->phase = phase;
    if (phase == SYNC_WIDEN && !sync->dry_run &&
        self->downloads.files < self->downloads.files_total)
        return; /* a file may still have its old content */
    if (phase == SYNC_MKDIR && sync->missing_parent)
        make_missing_parent (self);
    if (phase == SYNC_COPY) {
        self->uploads.files_total = self->downloads.files_total += steps->count;
        self->uploads.bytes_total = self->downloads.bytes_total += steps->bytes;
    }
    for (const tree_entry_t *step = spool_first (steps); step && !is_stopped (self);
         step = spool_next (steps)) {
        char *path = path_join (sync->dest.top, step->path);
        if (phase == SYNC_COPY)
            copy_file (self, path, step);
        else if (sync->dry_run || !sync->dest.in_cluster ||
                 !queue_change (self, path, step))
            start_task (self, path, step);
        free (path);
    }
    flush (self);
    spool_clear (steps);
    note_status (sync,
                 sync->dest.in_cluster ? self->uploads.status : self->downloads.status);
}

static void apply_phases (applier_t *self, enum sync_phase first, enum sync_phase last)
{
    for (enum sync_phase phase = first; phase <= last && !is_stopped (self); phase++)
        apply_phase (self, phase);
}

void sync_apply (sync_t *self)
{
    applier_t applier = {
        .sync = self,
        .replaced = memory_zalloc (PUT_BATCH * sizeof *applier.replaced),
        .changes = {.dfs = self->dfs, .done = on_changed, .arg = &applier}};
    const archive_put_hooks_t put_hooks = {
        describe_upload, &applier, self->kept & KEEP_HOLES,
        self->kept & KEEP_ACLS && sync_dest_enforces (self)};
    const archive_get_hooks_t get_hooks = {sync_local_finish, self};
    put_batch_t *uploads = &applier.uploads;
    get_batch_t *downloads = &applier.downloads;

    put_batch_init (uploads, self->dfs, DFS_PUT_CREATE | DFS_PUT_REPLACE, 0);
    get_batch_init (downloads, self->dfs, self->fsync);
    uploads->done = downloads->done = on_copied;
    uploads->vanished = downloads->vanished = sync_skip_vanished;
    uploads->arg = downloads->arg = self;
    uploads->hooks = &put_hooks;
    downloads->hooks = self->kept & KEEP_ATTRIBUTES ? &get_hooks : NULL;
    progress_begin ("sync", tool_common.quiet);
    apply_phases (&applier, SYNC_RENAME, SYNC_LINK);
    apply_phases (&applier, SYNC_COPY,
                  SYNC_WIDEN); /* copies replace the failed links */
    if (self->status == 0)
        apply_phases (&applier, SYNC_DELETE, SYNC_RMDIR);
    else if (self->delete_extra && !is_stopped (&applier))
        tool_error (NULL, "skipping the deletions because of the errors above");
    apply_phases (&applier, SYNC_ATTRIBUTES, SYNC_FINISH);
    progress_end ();
    if (is_stopped (&applier))
        tool_worst (&self->status, TOOL_EXIT_FAILED);
    put_batch_warn_replicas (uploads);
    if (self->status == 0 && uploads->files > 0)
        quota_warn (self->dfs, self->dest.top);
    change_batch_finish (&applier.changes);
    for (size_t i = 0; i < PUT_BATCH; i++)
        tree_entry_clear (&applier.replaced[i]);
    free (applier.replaced);
    put_batch_clear (uploads);
    get_batch_clear (downloads);
}
