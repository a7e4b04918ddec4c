/* SPDX-License-Identifier: MPL-2.0 */
/* Completes the listings of lost files. The reader thread cannot use the location
 * table, so it lists the files whose chunks may be lost: those in a short list, or all
 * chunks if there are too many for that list. The storage thread then looks up these
 * chunks, a few at a time, and removes the files that are intact. */
#include <stdlib.h>

#include "broker/state/storage_private.h"
#include "common/memory.h"

#define KEYS_MAX 4096 /* in the short list */
#define SLICE    16   /* lookups between two other requests */

void lookup_lost_begin (tables_t *tables, job_t *job)
{
    namespace_lost_t *lost = job->lost = memory_zalloc (sizeof *lost);

    lost->keys = memory_zalloc (KEYS_MAX * sizeof *lost->keys);
    lost->any = !core_lost (tables->core, lost->keys, KEYS_MAX, &lost->n_keys);
}

static void remove_intact (Dfs__Listing *page)
{
    size_t kept = 0;

    for (size_t i = 0; i < page->n_entries; i++)
        if (page->entries[i]->lost > 0)
            page->entries[kept++] = page->entries[i];
    page->n_entries = kept;
    page->has_part_lost = page->part_lost > 0;
}

bool lookup_lost_confirm (tables_t *tables, job_t *job)
{
    namespace_lost_t *lost = job->lost;
    Dfs__Listing *page = job->answer.listing;

    for (size_t i = 0; i < SLICE && lost->n_suspects > 0; i++) {
        const namespace_suspect_t *suspect = &lost->suspects[--lost->n_suspects];
        const int is_lost = core_is_lost (tables->core, &suspect->key);

        if (is_lost < 0) {
            job_refuse (job, is_lost, "cannot look up the replicas of a chunk");
            return true;
        }
        if (!is_lost && suspect->entry < page->n_entries)
            page->entries[suspect->entry]->lost--;
        else if (!is_lost && page->part > 0)
            page->part_lost--;
    }
    if (lost->n_suspects == 0)
        remove_intact (page);
    return lost->n_suspects == 0;
}
