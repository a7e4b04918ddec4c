/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/links/status/lost_files.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "broker/links/health/stall.h"
#include "common/memory.h"

#define PAGE_FILES 4096
#define REST_LEAST (5 * SEC)  /* between two looks */
#define REST_SHARE 5          /* times as long as a look takes */
#define LOOK_AGAIN (60 * SEC) /* files come and go */

/* What a look through all files found, or has found so far. */
typedef struct lost_tally {
    uint64_t files;
    ProtobufCBinaryData paths[LOST_PATHS]; /* owned */
    size_t n_paths;
} lost_tally_t;

struct lost {
    bool asked;       /* a page is on its way */
    bool looking;     /* it is of a look that goes on */
    uint64_t began;   /* monotonic */
    uint64_t next;    /* not before */
    uint64_t changes; /* of the lost chunks, when the last one began */
    bool whole;       /* SHOWN is of a look that came to its end */
    lost_tally_t shown;
    lost_tally_t now; /* of the look under way */
};

static void clear (lost_tally_t *tally)
{
    for (size_t i = 0; i < tally->n_paths; i++)
        free (tally->paths[i].data);
    memset (tally, 0, sizeof *tally);
}

lost_files_t *lost_files_new (void)
{
    return memory_zalloc (sizeof (lost_files_t));
}

void lost_files_destroy (lost_files_t **self_p)
{
    if (!*self_p)
        return;
    clear (&(*self_p)->shown);
    clear (&(*self_p)->now);
    free (*self_p);
    *self_p = NULL;
}

static void ask (links_t *links, const Dfs__Listing *page)
{
    static uint8_t root[] = "/";
    job_t *job = job_new ();
    Dfs__List *ask = message_new (job->arena, list);

    job->env = message_new (job->arena, envelope);
    envelope_put (job->env, &ask->base);
    envelope_answer (&job->answer, job->env);
    ask->path = (ProtobufCBinaryData){.len = 1, .data = root};
    ask->has_recursive = ask->recursive = true;
    ask->has_brief = ask->brief = true;
    ask->has_lost = ask->lost = true;
    message_set (ask, limit, PAGE_FILES);
    if (page) {
        ask->has_cursor = page->cursor.len > 0;
        ask->cursor.len = page->cursor.len;
        ask->cursor.data = arena_dup (job->arena, page->cursor.data, page->cursor.len);
        assert (ask->cursor.data);
        message_tell (ask, part, page->part);
        message_tell (ask, part_lost, page->part_lost);
    }
    links->lost_files->asked = true;
    storage_push (links->storage, &job->head);
}

void lost_files_tick (links_t *links)
{
    lost_files_t *self = links->lost_files;
    const core_status_t *core = &links->stall->last.core;

    if (!links->leads || core->lost == 0) {
        self->looking = false;
        self->next = 0;
        self->whole = false;
        clear (&self->shown);
        clear (&self->now);
        return;
    }
    if (self->asked || links->now < self->next ||
        (self->whole && core->lost_changes == self->changes &&
         links->now < self->began + LOOK_AGAIN))
        return;
    self->looking = true;
    self->began = links->now;
    self->changes = core->lost_changes;
    clear (&self->now);
    ask (links, NULL);
}

static void add (lost_tally_t *tally, const Dfs__Listing *page)
{
    for (size_t i = 0; i < page->n_entries; i++) {
        const ProtobufCBinaryData *path = &page->entries[i]->path;
        ProtobufCBinaryData *kept = &tally->paths[tally->n_paths];

        tally->files++;
        if (tally->n_paths == LOST_PATHS)
            continue;
        kept->len = path->len + 1;
        kept->data = memory_zalloc (kept->len);
        kept->data[0] = '/';
        memcpy (kept->data + 1, path->data, path->len);
        tally->n_paths++;
    }
}

static void take_page (links_t *links, const Dfs__Envelope *answer)
{
    lost_files_t *self = links->lost_files;
    const Dfs__Listing *page = answer->listing;

    if (!self->looking)
        return; /* nothing is lost any more */
    if (answer->status) {
        log_warn ("files_lost", "code=%s", dfs_error_name (answer->status->code));
        self->looking = false;
        self->next = links->now + REST_LEAST;
        return;
    }
    add (&self->now, page);
    if (page->has_cursor && (page->cursor.len > 0 || page->part > 0)) {
        ask (links, page);
        return;
    }
    clear (&self->shown);
    self->shown = self->now;
    memset (&self->now, 0, sizeof self->now);
    self->whole = true;
    self->looking = false;
    self->next = links->now + REST_LEAST + REST_SHARE * (links->now - self->began);
    log_warn ("files_lost", "files=%llu", (unsigned long long)self->shown.files);
}

void lost_files_page_done (links_t *links, job_t *job)
{
    links->lost_files->asked = false;
    take_page (links, &job->answer);
    job_release (job);
}

void lost_files_fill_status (links_t *links, Dfs__ClusterStatusReply *out)
{
    lost_files_t *self = links->lost_files;
    lost_tally_t *from = self->whole ? &self->shown : &self->now;

    message_set (out, files_lost, from->files);
    message_set (out, files_lost_known, self->whole || out->chunks_lost == 0);
    out->lost_paths = from->paths;
    out->n_lost_paths = from->n_paths;
}
