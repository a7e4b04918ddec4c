/* SPDX-License-Identifier: MPL-2.0 */
/* A scan is an internal List request. All times are log times, so the clock of a
 * dfs-link does not matter. */
#include "broker/links/conditions/node_mirrors.h"

#include <stdlib.h>
#include <string.h>

#include "broker/links/conditions/node_services.h"
#include "common/memory.h"
#include "msgs/health/mirror_summary.h"

#define SCAN_INTERVAL (1500 * MS)
/* A dfs-link updates a record every ten seconds, except while it compares the trees. */
#define NO_UPDATE_MAX (300 * SEC)
#define FOUND_MAX     256
#define FOUND_ARENA   (4 * MIB)

typedef struct mirror_scan {
    const job_t *page; /* in flight */
    uint64_t next;     /* monotonic start of the next scan */
    condition_list_t shown, found;
} mirror_scan_t;

static void clear (condition_list_t *list)
{
    arena_destroy (&list->arena);
    *list = (condition_list_t){0};
}

static void request_page (links_t *links, const ProtobufCBinaryData *cursor)
{
    static uint8_t dir[] = MIRROR_RECORD_DIR, xattr[] = MIRROR_SUMMARY_XATTR;
    job_t *job = job_new ();
    Dfs__List *request = message_new (job->arena, list);

    job->env = message_new (job->arena, envelope);
    envelope_put (job->env, &request->base);
    envelope_answer (&job->answer, job->env);
    request->path = (ProtobufCBinaryData){sizeof dir - 1, dir};
    request->xattr = (ProtobufCBinaryData){sizeof xattr - 1, xattr};
    request->has_xattr = request->has_xattrs = request->xattrs = true;
    message_set (request, limit, FOUND_MAX);
    if (cursor) {
        request->has_cursor = true;
        request->cursor.len = cursor->len;
        request->cursor.data =
            memcpy (arena_need (job->arena, cursor->len), cursor->data, cursor->len);
    }
    /* Without an index, the scan would read the last checkpoint of the namespace. */
    job->index = cursor ? 0 : links->log_index;
    links->mirror_scan->page = job;
    storage_push (links->storage, &job->head);
}

static void judge (links_t *links, const Dfs__Attr *file, condition_list_t *list)
{
    Dfs__Condition *c = NULL;
    mirror_summary_t m;

    if (file->n_xattrs == 0 ||
        !mirror_summary_unpack (&m, file->mtime_ns, file->xattrs[0]->value.data,
                                file->xattrs[0]->value.len)) {
        condition_add (list, COND_MIRROR_UNCHECKED, NULL,
                       "an earlier release has written the record of a mirror or "
                       "primary, so only 'dfs-client mirror list' shows its state");
        return;
    }
    const bool is_mirror = strcmp (m.role, MIRROR_ROLE_MIRROR) == 0;
    const bool unattended = is_mirror && !node_services_link_runs (links);
    if (strcmp (m.role, MIRROR_ROLE_OLD_PRIMARY) == 0)
        c = condition_add (list, COND_MIRROR_OLD_PRIMARY, m.path,
                           "%s accepts no changes: %s became the primary while this "
                           "cluster was unreachable",
                           m.path, m.remote);
    else if (unattended && !*m.error)
        c = condition_add (list, COND_MIRROR_UNATTENDED, m.path,
                           "no dfs-link is running for the mirror %s", m.path);
    else if (*m.error)
        c = condition_add (list, COND_MIRROR_STUCK, m.path, "%s: %s%s", m.path, m.error,
                           unattended ? "; no dfs-link is running" : "");
    else if (is_mirror && links_log_time (links) > file->ctime_ns + NO_UPDATE_MAX)
        c = condition_add (
            list, COND_MIRROR_STUCK, m.path,
            "%s: dfs-link has recorded no progress for more than five minutes", m.path);
    if (c)
        c->restricted = true;
}

bool node_mirrors_page_done (links_t *links, job_t *job)
{
    mirror_scan_t *self = links->mirror_scan;

    if (!self || job != self->page)
        return false;
    const Dfs__Status *error = job->answer.status;
    const Dfs__Listing *page = error ? NULL : job->answer.listing;

    if (error && error->code != DFS_ENOENT && error->code != DFS_ENOTDIR)
        condition_add (&self->found, COND_MIRROR_UNCHECKED, NULL,
                       "cannot list " MIRROR_RECORD_DIR ": %s",
                       dfs_error_name (error->code));
    for (size_t i = 0; page && i < page->n_entries && self->found.n < FOUND_MAX; i++)
        if (page->entries[i]->attr->type == DFS__FILE_TYPE__FILE_REGULAR)
            judge (links, page->entries[i]->attr, &self->found);
    if (page && page->cursor.len > 0 && self->found.n < FOUND_MAX)
        request_page (links, &page->cursor);
    else {
        clear (&self->shown);
        *self =
            (mirror_scan_t){.next = links->now + SCAN_INTERVAL, .shown = self->found};
    }
    job_release (job);
    return true;
}

void node_mirrors_list (links_t *links, condition_list_t *list)
{
    if (!links->mirror_scan)
        links->mirror_scan = memory_zalloc (sizeof (mirror_scan_t));
    mirror_scan_t *self = links->mirror_scan;

    if (!links_is_serving (links))
        clear (&self->shown);
    else if (!self->page && links->now >= self->next) {
        self->found.arena = arena_new (FOUND_ARENA);
        request_page (links, NULL);
    }
    for (size_t i = 0; i < self->shown.n; i++)
        condition_copy (list, self->shown.items[i]);
}

void node_mirrors_destroy (links_t *links)
{
    if (!links->mirror_scan)
        return;
    clear (&links->mirror_scan->shown);
    clear (&links->mirror_scan->found);
    free (links->mirror_scan);
}
