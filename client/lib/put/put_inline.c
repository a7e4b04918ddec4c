/* SPDX-License-Identifier: MPL-2.0 */
/* Handles small files whose bytes go with the commit, as inline content or as a carried
 * chunk, and sends them to the workers after a refusal. */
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

static bool claim_carry (const put_file_t *file, uint64_t length)
{
    dfs_t *dfs = file->put->dfs;
    const carry_request_t request = {.bytes = length,
                                     .longest_chunk = length,
                                     .other_files = file->put->n_items - 1,
                                     .uploads = loop_transfers (dfs, TRANSFER_PUT)};

    return file->task->item && carry_claim (dfs, &file->task->placement, request);
}

bool put_inline_keep (put_file_t *file, put_chunk_t *chunk)
{
    const bool is_inline = put_inline_fits (file, chunk->length);

    if (!is_inline && !claim_carry (file, chunk->length))
        return false;
    chunk->page = put_page_extent (file, 0, chunk->length, true);
    chunk->page->extents[0].kind = is_inline ? EXTENT_INLINE : EXTENT_CHUNK;
    memcpy (chunk->key.digest, chunk->sha, 32);
    put_chunk_record (chunk);
    file->inline_data = malloc (chunk->size);
    assert (file->inline_data);
    memcpy (file->inline_data, chunk->slices[0]->data, chunk->size);
    file->put->progress.bytes += chunk->length;
    file->put->progress.bytes_sent += is_inline ? 0 : chunk->length;
    bandwidth_charge (&file->put->dfs->bandwidth, chunk->size);
    put_chunk_free (chunk);
    return true;
}

void put_inline_refused (put_file_t *file)
{
    put_t *put = file->put;
    put_page_t *page = TAILQ_FIRST (&file->pages);

    if (page->extents[0].kind == EXTENT_INLINE)
        put->inline_full = true; /* no need to be told so for each of the others */
    else
        put->progress.bytes_sent -= page->extents[0].length;
    free (file->inline_data);
    file->inline_data = NULL;
    page->extents[0].kind = EXTENT_CHUNK;
    page->open++;
    put->progress.bytes -= page->extents[0].length;
    put_chunk_of_extent (page, 0);
}
