/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the scan for lost files as an internal recursive List request. */
#include "broker/links/status/lost_files.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "broker/links/health/stall.h"
#include "common/memory.h"
#include "msgs/version_id.h"

#define PAGE_FILES      4096
#define PAUSE_MIN       (5 * SEC) /* minimum pause between scans */
#define PAUSE_FACTOR    5         /* additional pause, as a multiple of the scan time */
#define RESCAN_INTERVAL (60 * SEC) /* files change even if the lost chunks do not */

/* The complete or partial result of a scan. */
typedef struct lost_tally {
    uint64_t files;
    ProtobufCBinaryData paths[LOST_PATHS]; /* owned */
    size_t n_paths;
} lost_tally_t;

struct lost_files {
    bool page_in_flight;
    bool scanning;
    uint64_t began;   /* monotonic start of the last scan */
    uint64_t next;    /* earliest start of the next scan */
    uint64_t changes; /* the core's lost_changes when the last scan began */
    bool complete;    /* `shown` holds the result of a finished scan */
    lost_tally_t shown;
    lost_tally_t current; /* result of the running scan so far */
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
    clear (&(*self_p)->current);
    free (*self_p);
    *self_p = NULL;
}

static void request_page (links_t *links, const Dfs__Listing *page)
{
    static uint8_t root[] = "/";
    job_t *job = job_new ();
    Dfs__List *list_request = message_new (job->arena, list);

    job->env = message_new (job->arena, envelope);
    envelope_put (job->env, &list_request->base);
    envelope_answer (&job->answer, job->env);
    list_request->path = (ProtobufCBinaryData){.len = 1, .data = root};
    list_request->has_recursive = list_request->recursive = true;
    list_request->has_lost = list_request->lost = true;
    message_set (list_request, limit, PAGE_FILES);
    if (page) {
        list_request->has_cursor = page->cursor.len > 0;
        list_request->cursor.len = page->cursor.len;
        list_request->cursor.data =
            arena_dup (job->arena, page->cursor.data, page->cursor.len);
        assert (list_request->cursor.data);
        message_tell (list_request, part, page->part);
        message_tell (list_request, part_lost, page->part_lost);
    }
    job->index = page ? 0 : links->log_index; /* the scan includes the latest files */
    links->lost_files->page_in_flight = true;
    storage_push (links->storage, &job->head);
}

void lost_files_tick (links_t *links)
{
    lost_files_t *self = links->lost_files;
    const core_status_t *core = &links->stall->last.core;

    if (!links->leads || core->lost == 0) {
        self->scanning = false;
        self->next = 0;
        self->complete = false;
        clear (&self->shown);
        clear (&self->current);
        return;
    }
    if (self->page_in_flight || links->now < self->next ||
        (self->complete && core->lost_changes == self->changes &&
         links->now < self->began + RESCAN_INTERVAL))
        return;
    self->scanning = true;
    self->began = links->now;
    self->changes = core->lost_changes;
    clear (&self->current);
    request_page (links, NULL);
}

static void add (lost_tally_t *tally, const Dfs__Listing *page)
{
    for (size_t i = 0; i < page->n_entries; i++) {
        const ProtobufCBinaryData *path = &page->entries[i]->path;
        const Dfs__ObjectVersion *version = page->entries[i]->attr->object;
        char id[VERSION_ID_MAX + 1];
        ProtobufCBinaryData *kept = &tally->paths[tally->n_paths];

        tally->files++;
        if (tally->n_paths == LOST_PATHS)
            continue;
        const int len = (int)path->len;
        char *name = version && version->noncurrent
                         ? memory_printf ("/%.*s (version %s)", len, (char *)path->data,
                                          version_id_format (version, id))
                         : memory_printf ("/%.*s", len, (char *)path->data);
        *kept = (ProtobufCBinaryData){strlen (name), (uint8_t *)name};
        tally->n_paths++;
    }
}

static void handle_page (links_t *links, const Dfs__Envelope *answer)
{
    lost_files_t *self = links->lost_files;
    const Dfs__Listing *page = answer->listing;

    if (!self->scanning)
        return; /* no chunk is lost any more */
    if (answer->status) {
        log_warn ("files_lost", "code=%s", dfs_error_name (answer->status->code));
        self->scanning = false;
        self->next = links->now + PAUSE_MIN;
        return;
    }
    add (&self->current, page);
    if (page->has_cursor && (page->cursor.len > 0 || page->part > 0)) {
        request_page (links, page);
        return;
    }
    clear (&self->shown);
    self->shown = self->current;
    memset (&self->current, 0, sizeof self->current);
    self->complete = true;
    self->scanning = false;
    self->next = links->now + PAUSE_MIN + PAUSE_FACTOR * (links->now - self->began);
    log_warn ("files_lost", "files=%llu", (unsigned long long)self->shown.files);
}

void lost_files_page_done (links_t *links, job_t *job)
{
    links->lost_files->page_in_flight = false;
    handle_page (links, &job->answer);
    job_release (job);
}

void lost_files_fill_status (links_t *links, Dfs__ClusterStatusReply *out)
{
    lost_files_t *self = links->lost_files;
    lost_tally_t *from = self->complete ? &self->shown : &self->current;

    message_set (out, files_lost, from->files);
    message_set (out, files_lost_known, self->complete || out->chunks_lost == 0);
    out->lost_paths = from->paths;
    out->n_lost_paths = from->n_paths;
}
