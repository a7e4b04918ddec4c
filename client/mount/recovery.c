/* SPDX-License-Identifier: MPL-2.0 */
/* A file that cannot continue keeps its node, with the kernel's pages and the lost
 * handles. Its name gets a new node, so none of those pages can reach the cluster. */
#include "client/mount/recovery.h"

#include <stdlib.h>

#include "client/mount/handlers/handlers.h"
#include "client/mount/handlers/stats.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/lock_recovery.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/history_reader.h"
#include "client/mount/request/invalidate.h"
#include "client/mount/upgrade_state.h"
#include "common/log.h"
#include "common/memory.h"

typedef struct recovery {
    mount_t *mount;
    bool crashed;
    bool offline;         /* a request has timed out, and no other one waits again */
    map_t *kept_locks;    /* see lock_recovery_adopt */
    open_file_t **opened; /* each with a reference, until its handles have theirs */
    size_t n_opened, cap_opened;
} recovery_t;

dfs_t *recovery_connect (const dfs_options_t *options, dfs_error_t *err)
{
    return lock_recovery_end_session (options, err) < 0
               ? NULL
               : client_open_session (options, &shared_header ()->session, err);
}

static bool succeeded (recovery_t *self, int rc)
{
    self->offline |= file_error_is_temporary (rc);
    return rc >= 0;
}

static void lose_file (const mount_t *mount, node_t *node, const char *reason)
{
    char quoted_path[512], quoted_reason[600];
    char *path = node_table_path (mount->nodes, node, shared_header ()->target);
    char *line = memory_printf (
        "open_file_lost path=%s err=%s",
        log_quote (quoted_path, sizeof quoted_path, path ? path : "unknown"),
        log_quote (quoted_reason, sizeof quoted_reason, reason));

    mount->dfs_options->log (LOG_ERROR, line, mount->dfs_options->log_arg);
    node_table_retire (mount->nodes, node);
    node->has_lost_handles = true;
    free (line);
    free (path);
}

/* A program may sync or rename the file through another descriptor or by its name. */
static void record_loss (recovery_t *self, node_t *node, const saved_file_t *saved)
{
    dfs_attr_t attr;
    const bool known =
        !self->offline &&
        succeeded (self, dfs_at_stat (self->mount->dfs, at_name (node, ""), false,
                                      &attr, NULL));

    incomplete_files_add (self->mount->incomplete, node,
                          (file_failure_t){.code = DFS_EIO,
                                           .lost = true,
                                           .is_new = saved->is_new,
                                           .version = known ? attr.version : UINT64_MAX,
                                           .generation = saved->generation});
}

static void restore_file (recovery_t *self, node_t *node, const saved_file_t *saved)
{
    mount_t *mount = self->mount;
    const dfs_attr_t attr = {.inode = saved->inode,
                             .generation = saved->generation,
                             .key_id = saved->key_id};
    dfs_error_t err = {.text = "the cluster is not available"};
    dfs_file_t *file;

    if (saved->changes != saved->committed) {
        record_loss (self, node, saved);
        lose_file (mount, node, "its last changes may not be stored");
    } else if (saved->locked && !map_get (self->kept_locks, node->id)) {
        lose_file (mount, node, "its locks are lost");
        return; /* without its pages, a program that maps it would get SIGBUS */
    } else if (saved->epoch != dfs_inode_epoch (mount->dfs))
        lose_file (mount, node, "the metadata was restored from a backup");
    else if (self->offline ||
             !succeeded (self, file_reopen (mount->dfs, &attr, &file, &err)))
        lose_file (mount, node, err.text);
    else {
        ARRAY_GROW (self->opened, self->cap_opened, self->n_opened);
        self->opened[self->n_opened] =
            open_files_add (mount->open_files, node, file, 0);
        self->opened[self->n_opened++]->saved->is_new = saved->is_new;
    }
    invalidate_content (mount, node);
}

static bool restore_file_handle (const recovery_t *self, const node_t *node,
                                 saved_handle_t *saved)
{
    open_file_t *file = open_files_find (self->mount->open_files, node);
    dfs_attr_t attr;

    if (!file)
        return false;
    dfs_file_stat (file->file, &attr, NULL);
    /* A file without a name has ended with the session. The history serves its readers.
     */
    if (self->crashed && saved->writable && attr.nlink == 0) {
        open_files_put (self->mount->open_files, file);
        return false;
    }
    file->mappable |= saved->writable;
    handle_t *handle = saved->object = memory_alloc (sizeof *handle);
    *handle = (handle_t){.file = file,
                         .fh = saved->record.id,
                         .writable = saved->writable,
                         .uid = saved->uid,
                         .writer = {.error = &saved->error}};
    return true;
}

static bool restore_handle (recovery_t *self, saved_handle_t *saved)
{
    request_t request = {.mount = self->mount,
                         .node = node_of (self->mount, saved->node),
                         .uid = saved->uid};

    if (saved->lost || !request.node || (self->offline && request.node->origin.time_id))
        return false;
    /* An interrupted upgrade can leave a second record of a lost file, which is clean.
     */
    if (saved->kind == HANDLE_FILE)
        return !request.node->has_lost_handles &&
               restore_file_handle (self, request.node, saved);
    if (saved->kind == HANDLE_STATS)
        return (saved->object = stats_render (self->mount)) != NULL;
    return succeeded (self, saved->kind == HANDLE_HISTORY
                                ? history_open_handle (&request, &saved->object)
                                : readdir_open_handle (&request, true, &saved->object));
}

/* The locks of a handle cover the changes of the process that has opened it. */
static void restore_opener (const saved_handle_t *saved)
{
    const handle_t *handle = saved->object;

    if (saved->kind == HANDLE_FILE && !saved->lost && handle->file->owners.used)
        lock_owners_set_opener (&handle->file->owners, handle->fh,
                                caller_process (saved->opener, 0));
}

void recovery_restore (mount_t *mount, handover_t *state)
{
    recovery_t self = {.mount = mount, .crashed = !state};
    saved_file_t **files = shared_list (SHARED_FILE);
    saved_handle_t **handles = shared_list (SHARED_HANDLE);
    saved_lock_t **locks = shared_list (SHARED_LOCK);
    node_t *node;

    if (self.crashed)
        self.kept_locks = lock_recovery_adopt (mount->dfs, locks, handles);
    else {
        handover_session (state, mount->dfs, NULL);
        upgrade_state_files (state, mount, &self.opened, &self.n_opened);
        handover_resume (state, mount->dfs, &shared_header ()->session);
    }
    for (size_t cursor = 0; (node = node_table_next (mount->nodes, &cursor));) {
        history_reader_adopt (mount->history, node->origin);
        invalidate_attr (mount, node);
    }
    for (size_t i = 0; self.crashed && files[i]; i++)
        if ((node = node_of (mount, files[i]->node)))
            restore_file (&self, node, files[i]);
    for (size_t i = 0; handles[i]; i++)
        handles[i]->lost = !restore_handle (&self, handles[i]);
    if (state) {
        upgrade_state_handles (state, mount, self.opened, self.n_opened);
        fclose (state->stream);
    }
    lock_recovery_finish (mount, locks, handles);
    for (size_t i = 0; handles[i]; i++)
        restore_opener (handles[i]);
    for (size_t i = 0; files[i]; i++) {
        node = node_of (mount, files[i]->node);
        shared_free (files[i]);
        if (node)
            node_table_put (mount->nodes, node, 1);
    }
    for (size_t i = 0; i < self.n_opened; i++)
        open_files_put (mount->open_files, self.opened[i]);
    for (size_t i = 0; handles[i]; i++)
        if (handles[i]->lost && (node = node_of (mount, handles[i]->node)))
            node->has_lost_handles = true;
    map_destroy (&self.kept_locks, NULL);
    free (locks);
    free (self.opened);
    free (handles);
    free (files);
}
