/* SPDX-License-Identifier: MPL-2.0 */
/* A change checks its writer, and enters the buffer, under one hold of the file's lock.
 * No part of a discarded rewrite can therefore land on the old content. */
#include "client/lib/file/file.h"

static _Thread_local file_writer_t *current; /* see file_begin_change */

/* --- the callers of these functions hold the lock --- */

static file_state_t get_state (const dfs_file_t *self)
{
    return (file_state_t){.rewriting = self->dirty.emptied,
                          .rewritten = self->rewritten,
                          .orphan = self->kept && self->attr.nlink == 0,
                          .write_error = self->write_error,
                          .failed_end = self->failed_end,
                          .commit_error = self->commit_error,
                          .version = self->attr.version,
                          .generation = self->attr.generation};
}

int file_check_rewrite (const dfs_file_t *self, dfs_error_t *err)
{
    return self->dirty.emptied && self->write_error
               ? fail (err, self->write_error,
                       "a write of the new content has failed: %s",
                       dfs_error_text (self->write_error))
               : 0;
}

int file_check_writer (dfs_error_t *err)
{
    const int code = current ? *current->error : 0;

    return code ? fail (err, code, "earlier changes were discarded: %s",
                        dfs_error_text (code))
                : 0;
}

static bool has_changes (const dfs_file_t *self)
{
    return !overlay_is_empty (&self->dirty) || !overlay_is_empty (&self->sending);
}

static bool rewrites (const dfs_file_t *self, const file_writer_t *writer)
{
    return writer && self->dirty.emptied && writer->rewrite == self->rewrites;
}

/* Empties the list of writers, and gives them the error CODE unless that is 0. */
static void end_writers (dfs_file_t *self, int code)
{
    for (file_writer_t *w = LIST_FIRST (&self->writers); w; w = LIST_NEXT (w, link)) {
        w->listed = false;
        if (code)
            *w->error = code;
    }
    LIST_INIT (&self->writers);
}

static void add_writer (dfs_file_t *self, file_writer_t *writer)
{
    if (!has_changes (self))
        end_writers (self, 0);
    if (!writer)
        return;
    if (!writer->listed)
        LIST_INSERT_HEAD (&self->writers, writer, link);
    writer->listed = true;
    writer->rewrite = self->rewrites;
    self->rewriter_closed = false;
}

void file_add_writer (dfs_file_t *self)
{
    add_writer (self, current);
}

/* Returns the error for which WHICH discards the changes, or 0. */
static int discard_reason (const dfs_file_t *self, enum file_discard which)
{
    const int refusal = file_check_rewrite (self, NULL), code = self->commit_error;

    if (!self->observer.discarded || !has_changes (self))
        return 0;
    if (refusal)
        return which > FILE_DISCARD_CLOSED || self->rewriter_closed ? refusal : 0;
    if (which == FILE_DISCARD_HOPELESS)
        return code == DFS_ESTALE ? code : 0;
    return which == FILE_DISCARD_FAILED && !file_error_is_temporary (code) ? code : 0;
}

/* The lock is released while a commit runs, which may remove the reason. */
static bool discard_if (dfs_file_t *self, enum file_discard which)
{
    int code;

    while ((code = discard_reason (self, which)) && self->committing)
        pthread_cond_wait (&self->io_done, &self->lock);
    if (!code)
        return false;
    const file_state_t state = get_state (self);
    file_discard_changes (self);
    self->write_error = 0;
    end_writers (self, code);
    self->observer.discarded (self->observer.context, self->observer.arg, &state, code);
    return true;
}

/* --- the interface --- */

bool file_error_is_temporary (int code)
{
    return code == DFS_ECANCELED ||
           (code != DFS_ESTALE &&
            dfs_error_status (code) == dfs_error_status (DFS_EUNAVAIL));
}

file_state_t file_state (dfs_file_t *self)
{
    pthread_mutex_lock (&self->lock);
    const file_state_t state = get_state (self);
    pthread_mutex_unlock (&self->lock);
    return state;
}

uint64_t file_stable_size (dfs_file_t *self)
{
    pthread_mutex_lock (&self->lock);
    uint64_t size = file_base_size (self);
    if (!self->sending.append)
        size = overlay_size (&self->sending, size);
    if (!self->dirty.append)
        size = overlay_size (&self->dirty, size);
    pthread_mutex_unlock (&self->lock);
    return size;
}

int file_begin_change (dfs_file_t *self, file_writer_t *writer,
                       file_observer_t observer)
{
    current = writer;
    pthread_mutex_lock (&self->lock);
    self->observer = observer;
    self->observed = true;
    const int rc = file_check_writer (NULL);
    if (rc == 0 && !rewrites (self, writer))
        discard_if (self, FILE_DISCARD_REFUSED);
    pthread_mutex_unlock (&self->lock);
    return rc;
}

void file_end_change (void)
{
    current = NULL;
}

void file_note_write (dfs_file_t *self, file_writer_t *writer, uint64_t end, int code)
{
    pthread_mutex_lock (&self->lock);
    /* A writer whose changes were discarded must not affect those of the next one. */
    const bool counts = !writer || !*writer->error;
    if (counts && code < 0) {
        add_writer (self, writer);
        self->write_error = code;
        self->failed_end = end;
    } else if (counts && end >= self->failed_end)
        self->write_error = 0;
    pthread_mutex_unlock (&self->lock);
}

bool file_writer_rewrites (dfs_file_t *self, const file_writer_t *writer)
{
    pthread_mutex_lock (&self->lock);
    const bool result = rewrites (self, writer);
    pthread_mutex_unlock (&self->lock);
    return result;
}

void file_writer_close (dfs_file_t *self, const file_writer_t *writer)
{
    pthread_mutex_lock (&self->lock);
    self->rewriter_closed |= rewrites (self, writer);
    pthread_mutex_unlock (&self->lock);
}

bool file_writer_leave (dfs_file_t *self, file_writer_t *writer)
{
    pthread_mutex_lock (&self->lock);
    const bool refused = file_check_rewrite (self, NULL) < 0;
    bool last = rewrites (self, writer);
    if (writer->listed)
        LIST_REMOVE (writer, link);
    for (file_writer_t *w = LIST_FIRST (&self->writers); w; w = LIST_NEXT (w, link))
        last &= !rewrites (self, w);
    if (last)
        discard_if (self, FILE_DISCARD_REFUSED);
    pthread_mutex_unlock (&self->lock);
    return refused || (writer->error && *writer->error);
}

bool file_discard_if (dfs_file_t *self, enum file_discard which)
{
    pthread_mutex_lock (&self->lock);
    const bool discarded = discard_if (self, which);
    pthread_mutex_unlock (&self->lock);
    return discarded;
}
