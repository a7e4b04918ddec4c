/* SPDX-License-Identifier: MPL-2.0 */
/* Small files whose bytes go with the commit, and their way to the workers when the
 * namespace takes no more of them. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/put/put.h"

bool put_inline_fits (const put_file_t *file, uint64_t length)
{
    const put_t *put = file->put;

    return file->task->item && !put->inline_full &&
           put_fits_inline (conn_facts (put->dfs->conn), &file->task->placement,
                            length);
}

void put_inline_keep (put_file_t *file, put_chunk_t *chunk)
{
    chunk->page = put_page_extent (file, 0, chunk->length, true);
    chunk->page->extents[0].kind = EXTENT_INLINE;
    memcpy (chunk->key.digest, chunk->sha, 32);
    put_chunk_record (chunk);
    file->inline_data = malloc (chunk->size);
    assert (file->inline_data);
    memcpy (file->inline_data, chunk->slices[0]->data, chunk->size);
    file->put->progress.bytes += chunk->length;
    bandwidth_charge (&file->put->dfs->bandwidth, chunk->size);
    put_chunk_free (chunk);
}

void put_inline_refused (put_file_t *file)
{
    put_t *put = file->put;
    put_page_t *page = TAILQ_FIRST (&file->pages);

    put->inline_full = true; /* no need to be told so for each of the others */
    free (file->inline_data);
    file->inline_data = NULL;
    page->extents[0].kind = EXTENT_CHUNK;
    page->open++;
    put->progress.bytes -= page->extents[0].length;
    put_chunk_of_extent (page, 0);
}
