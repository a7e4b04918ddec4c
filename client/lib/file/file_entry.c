/* SPDX-License-Identifier: MPL-2.0 */
/* Turns the runs of an open file into the request for one log entry. */
#include "client/lib/file/file_entry.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/file/lock_table.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "common/hash/digest.h"

#define INLINE_BYTES_MAX (256 * KIB)

void file_entry_clear (entry_t *entry)
{
    while (entry->n_ciphertexts > 0)
        free (entry->ciphertexts[--entry->n_ciphertexts]);
    memset (entry, 0, offsetof (entry_t, ranges));
}

/* Adds the bytes of an inline or carried RUN, and completes its extent. */
static void entry_add_data (entry_t *entry, run_t *run, const write_key_t *key)
{
    size_t at = entry->body.n_inline_++;
    Dfs__InlineData *data = entry->data_list[at] = &entry->data[at];
    extent_t *extent = &run->extent;

    *extent =
        (extent_t){.offset = run->offset, .length = run->length, .kind = extent->kind};
    dfs__inline_data__init (data);
    data->data = (ProtobufCBinaryData){run->length, run->data};
    if (key->id) {
        data->data.data = entry->ciphertexts[entry->n_ciphertexts++] =
            put_encrypt_small (key, run->data, run->length, &extent->cipher);
        data->data.len =
            segments_length (chunk_cipher_payload_length (&extent->cipher));
    }
    extent->chunk_length = data->data.len;
    digest_sha256 (data->data.data, data->data.len, extent->digest);
    data->digest = (ProtobufCBinaryData){sizeof extent->digest, extent->digest};
    run->index = UINT64_MAX;
    entry->inlined += data->data.len;
    entry->has_inline |= extent->kind == EXTENT_INLINE;
}

static void entry_add_extent (entry_t *entry, run_t *run, const write_key_t *key)
{
    Dfs__Extent *to = &entry->extents[entry->n_extents];
    const bool has_data = run->kind == RUN_DATA && !run->stored;

    if (has_data)
        entry_add_data (entry, run, key);
    extent_describe (&run->extent, run->offset, to,
                     &entry->encryptions[entry->n_extents]);
    to->length = run->length;
    to->has_carried = to->carried = has_data && run->extent.kind == EXTENT_CHUNK;
    entry->extent_list[entry->n_extents++] = to;
}

/* Adds RUN, clipped to the file size SIZE. Returns false if the entry is full. */
static bool entry_add_run (entry_t *entry, run_t *run, uint64_t size,
                           const write_key_t *key)
{
    size_t at = entry->body.n_ranges;
    Dfs__WriteRange *last = at > 0 ? entry->range_list[at - 1] : NULL;
    uint64_t length = run->length;

    if (entry->n_extents == RANGES_MAX || at == RANGES_MAX ||
        entry->inlined > INLINE_BYTES_MAX)
        return false;
    if (run->offset >= size)
        return true; /* a hole beyond the end of the file */
    if (length > size - run->offset)
        length = size - run->offset;
    bool joins = last && last->n_extents > 0 && run->kind != RUN_HOLE &&
                 last->offset + last->length == run->offset;
    if (!joins) {
        last = entry->range_list[entry->body.n_ranges++] = &entry->ranges[at];
        dfs__write_range__init (last);
        last->offset = run->offset;
        last->extents = &entry->extent_list[entry->n_extents];
    }
    last->length += length;
    if (run->kind != RUN_HOLE) {
        entry_add_extent (entry, run, key);
        last->n_extents++;
    }
    return true;
}

/* Returns the size of the file after only the first N runs are committed. If the
 * remaining runs rewrite the whole rest of the file, the file ends where they start.
 * Readers then never see a new beginning with an old end. */
static uint64_t interim_size (const overlay_t *runs, size_t n)
{
    uint64_t start = n < runs->n ? runs->runs[n].offset : runs->size, end = start;

    for (size_t i = n; i < runs->n && runs->runs[i].offset == end; i++)
        end += runs->runs[i].length;
    return end >= runs->size && start < runs->size ? start : runs->size;
}

void file_entry_build (file_commit_t *self)
{
    entry_t *entry = &self->entry;
    const overlay_t *runs = self->runs;
    uint64_t index = UINT64_MAX;

    file_entry_clear (entry);
    pthread_mutex_lock (&self->file->lock);
    entry->base_size = self->file->attr.size;
    uint64_t generation = self->file->attr.generation;
    entry->pending.fence = self->file->fence;
    if (runs->append || self->if_version) /* these overwrite nothing */
        entry->pending.fence.version = 0;
    pthread_mutex_unlock (&self->file->lock);
    entry->op = *OP_OF (write, &entry->body);
    entry->pending.request = &entry->op;
    entry->pending.locks_lost = &self->file->locks_lost;
    dfs__op_write__init (&entry->body);
    AT_PUT (entry->body, path, ((dfs_at_t){self->file->inode, ""}));
    for (; entry->n_runs < runs->n; entry->n_runs++) {
        run_t *run = &runs->runs[entry->n_runs];
        if (!entry_add_run (entry, run, runs->truncated ? runs->size : OVERLAY_END,
                            &self->placement.key))
            break;
        if (run->kind != RUN_HOLE && run->index < index)
            index = run->index;
    }
    entry->body.ranges = entry->range_list;
    entry->body.inline_ = entry->data_list;
    entry->body.has_append = entry->body.append = runs->append;
    entry->body.has_size = runs->truncated;
    entry->body.size = interim_size (runs, entry->n_runs);
    entry->body.has_expected_version = self->if_version != 0;
    entry->body.expected_version = self->if_version;
    entry->body.has_merge = entry->body.merge = self->merge;
    entry->body.has_draft = entry->body.draft =
        self->if_version == 0 && file_wants_draft (self->file);
    /* Bytes at an offset would corrupt content that has replaced the file meanwhile. */
    entry->rewrites = overlay_rewrites (runs);
    entry->body.has_expected_generation = !runs->append && !entry->rewrites;
    entry->body.expected_generation = generation;
    entry->body.lock_token = lock_table_token (self->file->dfs, self->file->inode);
    entry->body.has_lock_token = entry->body.lock_token != 0;
    entry->body.has_placed_index = index != UINT64_MAX;
    entry->body.placed_index = index;
    entry->body.has_placed_policy = self->placement.policy.id != 0;
    entry->body.placed_policy = self->placement.policy.id;
    if (self->placement.key.id)
        entry->body.key = write_key_describe (&self->placement.key, &entry->key);
    dfs__op_setattr__init (&entry->set);
    attr_set (&self->set, self->set_fields, &entry->set);
    if (self->set_fields && !self->merge)
        entry->body.set = &entry->set;
}
