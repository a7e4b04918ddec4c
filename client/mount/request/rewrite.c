/* SPDX-License-Identifier: MPL-2.0 */
/* A change holds the file's lock CHANGING for reading, and a discard holds it for
 * writing, so that no part of a rewrite lands on the old content. */
#include "client/mount/request/rewrite.h"

#include <stdlib.h>

#include "client/mount/request/invalidate.h"
#include "common/log.h"
#include "common/memory.h"

/* Protects the REWRITERS of all files. */
static pthread_mutex_t rewriters_lock = PTHREAD_MUTEX_INITIALIZER;

static void log_discard (const mount_t *mount, const open_file_t *file, int code)
{
    char quoted[400];
    char *path = node_table_path (mount->nodes, file->node, ".");
    char *line =
        memory_printf ("not_committed inode=%llu path=%s err=\"a write of the new "
                       "content has failed: %s\"",
                       (unsigned long long)file->node->inode,
                       log_quote (quoted, sizeof quoted, path ? path : "unknown"),
                       dfs_error_text (code));

    mount->dfs_options->log (LOG_ERROR, line, mount->dfs_options->log_arg);
    free (line);
    free (path);
}

static void fail_writers (open_file_t *file, int code)
{
    pthread_mutex_lock (&rewriters_lock);
    for (handle_t *h = LIST_FIRST (&file->rewriters); h; h = LIST_NEXT (h, link))
        if (handle_rewrites (h)) {
            handle_set_error (h, code);
            h->wrote = false;
        }
    pthread_mutex_unlock (&rewriters_lock);
}

void rewrite_settle (mount_t *mount, open_file_t *file, bool writer)
{
    if (!open_file_rewrite_error (file) || !(writer || file->rewriter_closed))
        return;
    pthread_rwlock_wrlock (&file->changing);
    const int code = open_file_rewrite_error (file);
    if (code) {
        fail_writers (file, code);
        open_files_discard_rewrite (mount->open_files, file);
        invalidate_content (mount, file->node);
        log_discard (mount, file, code);
    }
    pthread_rwlock_unlock (&file->changing);
}

int rewrite_begin_change (mount_t *mount, open_file_t *file, const handle_t *handle)
{
    if (!handle || !(handle->error || handle_rewrites (handle)))
        rewrite_settle (mount, file, true);
    pthread_rwlock_rdlock (&file->changing);
    return handle ? handle->error : 0;
}

void rewrite_end_change (open_file_t *file, handle_t *handle)
{
    file->saved->changes++;
    if (handle && !handle->error && file->rewriting) {
        file->rewriter_closed = false;
        pthread_mutex_lock (&rewriters_lock);
        if (!handle->rewrite)
            LIST_INSERT_HEAD (&file->rewriters, handle, link);
        handle->rewrite = file->rewrites;
        pthread_mutex_unlock (&rewriters_lock);
    }
    pthread_rwlock_unlock (&file->changing);
}

void rewrite_leave (mount_t *mount, handle_t *handle)
{
    open_file_t *file = handle->file;
    bool last = handle_rewrites (handle);

    if (!handle->rewrite)
        return;
    pthread_mutex_lock (&rewriters_lock);
    if (open_file_rewrite_error (file))
        handle->wrote =
            false; /* its commit could publish the next writer's truncation */
    LIST_REMOVE (handle, link);
    for (handle_t *h = LIST_FIRST (&file->rewriters); h; h = LIST_NEXT (h, link))
        last &= !handle_rewrites (h);
    pthread_mutex_unlock (&rewriters_lock);
    if (last)
        rewrite_settle (mount, file, true);
}
