/* SPDX-License-Identifier: MPL-2.0 */
/* Files of a put as they are opened: small ones are read whole by the same job. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/put/put.h"
#include "common/io.h"

/* Reads a small file whole: one job per file. */
static void open_run (job_t *job, digest_t *digest)
{
    put_file_t *file = (put_file_t *)job;
    put_t *put = file->put;
    dfs_put_item_t *item = file->item;
    put_chunk_t *chunk = file->first;
    dfs_error_t *err = &item->error;

    const put_extra_t *extra = file->extra;
    if (extra->refused) {
        item->code = fail (err, extra->refused->code, "%.500s", extra->refused->text);
        return;
    }
    if (extra->data || extra->feed) {
        source_bytes (&file->source, extra->data, extra->size, extra->feed);
        file->source.shared = extra->shared;
        if (item->mode == UINT32_MAX)
            file->source.mode = 0666 & ~io_umask ();
    } else if (extra->known)
        source_contents (&file->source, extra->known, extra->size);
    else
        item->code = source_open (&file->source, item->source, item->fd, err);
    /* Of a file that grows, what was there the first time is read again. */
    file->part = extra->seen.grew && file->source.size >= extra->seen.size_after;
    if (file->part)
        file->source.size = extra->seen.size;
    if (item->code < 0 || file->source.stream || file->source.known ||
        file->source.size > PUT_SMALL || file->source.size > put->chunk_size ||
        file->source.size == 0)
        return;
    chunk->length = file->source.size;
    int64_t n = put_chunk_read (chunk, &file->source, digest, err);
    item->code = n < 0 ? (int)n : 0;
    source_look (&file->source);
    if (item->source)
        source_close (&file->source);
}

static void open_done (job_t *job)
{
    put_file_t *file = (put_file_t *)job;
    put_t *put = file->put;
    put_chunk_t *chunk = file->first;

    put->working--;
    file->first = NULL;
    file->reading = false;
    if (put->aborting) {
        file->item->code = 0;
        put_chunk_free (chunk);
        return;
    }
    op_progress (&put->op);
    if (chunk->reserved) {
        slice_unreserve (put->dfs->slices, chunk->reserved);
        chunk->reserved = 0;
    }
    bool whole = chunk->held && file->item->code == 0;
    file->ended = whole || file->item->code < 0 ||
                  (!file->source.stream && file->source.size == 0);
    if (!whole) {
        put_chunk_free (chunk);
        if (!file->ended) {
            TAILQ_REMOVE (&put->files, file, link);
            TAILQ_INSERT_TAIL (&put->big, file, link);
            file->big = true;
        }
        put_file_step (file);
        return;
    }
    put_file_read (file, 0, chunk->length, chunk->sha);
    if (put_inline_fits (file, chunk->length))
        put_inline_keep (file, chunk);
    else {
        chunk->page = put_page_extent (file, 0, chunk->length, false);
        memcpy (chunk->key.digest, chunk->sha, 32);
        put_chunk_hashed (chunk);
    }
    put_file_step (file);
}

bool put_open (put_t *put)
{
    if (put->n_files == PUT_FILES || put->n_chunks >= PUT_CHUNKS ||
        put->dfs->puts->greedy > 0 || !slice_reserve (put->dfs->slices, PUT_SMALL))
        return false;
    put_file_t *file = calloc (1, sizeof *file);
    assert (file);
    file->put = put;
    file->policy = put->policies[put->next_item];
    file->extra = &put->extras[put->next_item];
    file->item = &put->items[put->next_item++];
    file->source.fd = -1;
    file->index = UINT64_MAX;
    file->copies = UINT32_MAX;
    file->reading = true;
    TAILQ_INIT (&file->pages);
    TAILQ_INSERT_TAIL (&put->files, file, link);
    put->n_files++;
    file->first = put_chunk_new (put, file);
    file->first->reserved = PUT_SMALL;
    file->job.run = open_run;
    file->job.done = open_done;
    put_submit (put, &file->job);
    return true;
}
