/* SPDX-License-Identifier: MPL-2.0 */
/* Files of a put as they are opened: small ones are read whole by the same job. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_fs.h"
#include "client/lib/put/put.h"
#include "common/io.h"

/* Reads a small file whole: one job per file. */
static void open_run (job_t *job, digest_t *digest)
{
    put_file_t *file = (put_file_t *)job;
    put_task_t *task = file->task;
    put_chunk_t *chunk = file->first;
    dfs_error_t *err = task->error;

    if (task->refused) {
        task->code = fail_from (err, task->refused->code, task->refused);
        return;
    }
    task->code = put_source_open (&task->source, &file->source, err);
    if ((file->source.memory || file->source.feed) && task->item &&
        task->item->mode == UINT32_MAX)
        file->source.mode = DFS_MODE_UMASK (0666, io_umask ());
    /* Of a file that grows, what was there the first time is read again. */
    file->part = task->seen.grew && file->source.size >= task->seen.size_after;
    if (file->part)
        file->source.size = task->seen.size;
    if (task->code < 0 || file->source.stream || file->source.known ||
        (file->source.sparse && file->source.small_holes) ||
        put_encrypted_size (file, file->source.size) > PUT_SMALL ||
        file->source.size > file->chunk_size || file->source.size == 0)
        return;
    chunk->length = file->source.size;
    int64_t n = put_chunk_read (chunk, &file->source, digest, err);
    task->code = n < 0 ? (int)n : 0;
    source_look (&file->source);
    if (file->source.own)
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
        file->task->code = 0;
        put_chunk_free (chunk);
        return;
    }
    op_progress (&put->op);
    put_memory_release (chunk);
    bool whole = chunk->held && file->task->code == 0;
    file->ended = whole || file->task->code < 0 ||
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
    if (!put_inline_keep (file, chunk)) {
        chunk->page = put_page_extent (file, 0, chunk->length, false);
        memcpy (chunk->key.digest, chunk->sha, 32);
        put_chunk_hashed (chunk);
    }
    put_file_step (file);
}

bool put_open (put_t *put)
{
    if (put->n_files == PUT_FILES || put->n_chunks >= PUT_CHUNKS ||
        !slice_reserve (put->dfs->slices, PUT_SMALL))
        return false;
    put_file_t *file = calloc (1, sizeof *file);
    assert (file);
    file->put = put;
    file->task = put->tasks[put->next_item++];
    file->task->placement.missing_retries = 0;
    file->policy = file->task->placement.policy;
    file->key = &file->task->placement.key;
    file->chunk_size = put_chunk_capacity (
        file->key->id,
        put->options->chunk_size ? put->options->chunk_size : file->policy.chunk_size);
    file->source.fd = -1;
    file->index = UINT64_MAX;
    file->copies = UINT32_MAX;
    file->reading = true;
    TAILQ_INIT (&file->pages);
    TAILQ_INSERT_TAIL (&put->files, file, link);
    put->n_files++;
    file->first = put_chunk_new (put, file);
    file->first->memory.reserved = PUT_SMALL;
    file->job.run = open_run;
    file->job.done = open_done;
    file->job.brief = file->task->source.kind == PUT_SOURCE_MEMORY &&
                      file->task->source.size <= JOB_BRIEF_BYTES;
    put_submit (put, &file->job);
    return true;
}
