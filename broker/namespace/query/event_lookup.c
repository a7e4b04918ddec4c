/* SPDX-License-Identifier: MPL-2.0 */
/* Answers the request Events on the storage thread: it lists the queues, or reads the
 * events of a queue or of a watch. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/events/event_watch.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/versions/version_key.h"
#include "common/memory.h"
#include "msgs/transport/envelope.h"
#include "msgs/unpack.h"

enum { PAGE_EVENTS = 1000, PAGE_BYTES = 512 * 1024 };

typedef struct event_page {
    namespace_t *ns;
    arena_t *arena;
    Dfs__EventsReply *reply;
    size_t bytes;
    uint64_t bucket;          /* of the previous event */
    ProtobufCBinaryData path; /* of BUCKET; empty if it was deleted */
    const char *name;         /* of the watched bucket, as the client calls it */
    dfs_error_t *err;
} event_page_t;

/* The current path of the bucket replaces the one that the event has stored. */
static int add_event (event_page_t *self, uint64_t bucket, Dfs__ObjectEvent *event)
{
    Dfs__RecInode *rec;
    int rc = 0;

    if (bucket != self->bucket) {
        self->bucket = bucket;
        self->path.len = 0;
        rc = inode_read (&self->ns->view, self->ns->scratch, bucket, &rec, self->err);
        if (rc > 0)
            rc = dir_path_get (self->ns, self->arena, bucket, &self->path, self->err);
    }
    if (self->path.len > 0) {
        event->bucket_path = (char *)self->path.data;
        event->bucket_path[self->path.len] = 0;
    }
    self->bytes += dfs__object_event__get_packed_size (event);
    message_add (self->arena, self->reply, events, event);
    return rc;
}

/* --- queues --- */

static int list_queues (event_page_t *self)
{
    const char *after = "";
    Dfs__EventQueue *queue;
    int rc;

    while ((rc = event_queue_next (&self->ns->view, self->arena, after, &queue,
                                   self->err)) > 0)
        after = message_add (self->arena, self->reply, queues, queue)->target;
    return rc;
}

static int read_queue (event_page_t *self, const Dfs__Events *request)
{
    Dfs__EventsReply *reply = self->reply;
    view_t *view = &self->ns->view;
    Dfs__EventQueue *queue;
    Dfs__ObjectEvent *event;
    int rc = event_queue_read (view, self->arena, request->target, &queue, self->err);

    if (rc <= 0)
        return rc < 0 ? rc
                      : fail_reason (self->err, DFS_ENOENT, REASON_NO_TARGET,
                                     request->target);
    if (request->check)
        return 0;
    message_add (self->arena, reply, queues, queue);
    reply->next = MAX (request->after, queue->first - 1);
    while (reply->next < queue->next - 1 && reply->n_events < PAGE_EVENTS &&
           self->bytes < PAGE_BYTES)
        if ((rc = event_queue_get (view, self->arena, queue, ++reply->next, &event,
                                   self->err)) < 0 ||
            (rc = add_event (self, event->bucket, event)) < 0)
            return rc;
    return 0;
}

/* --- watches --- */

static int decide (event_page_t *self, view_t *view, const place_t *at, unsigned action)
{
    return access_decide (view, self->ns->scratch, SUBJECT (self->ns->asker), at,
                          action, NULL, self->err);
}

/* Returns 1 if the user may list both the directory in which the event happened and the
 * place AT that its key has now. Of a deleted directory, only the modes count. */
static int may_list (event_page_t *self, const watched_event_t *row, const place_t *at)
{
    view_t *now = &self->ns->view, latest = *now;
    Dfs__RecInode *rec;
    int rc = at->parent ? decide (self, now, at, ACCESS_READ_IN) : 1;

    if (rc <= 0 || at->parent == row->dir)
        return rc;
    /* An upload has created the directories below that of the row. */
    if (at->parent &&
        (rc = acl_is_below (now, self->ns->scratch, at->parent, row->dir, self->err)))
        return rc;
    if ((rc = inode_read (now, self->ns->scratch, row->dir, &rec, self->err)) != 0)
        return rc < 0 ? rc : decide (self, now, INSIDE (row->dir), ACCESS_READ_IN);
    latest.at = INT64_MAX;
    rc = decide (self, &latest, INSIDE (row->dir), ACCESS_READ_IN | ACCESS_ONLY_MODES);
    now->broken |= latest.broken;
    self->reply->lost |= rc < 0; /* the history no longer has the directory */
    return now->broken ? rc : rc > 0;
}

/* The policy of an access key can be narrower than its grants on directories. */
static int policy_allows (event_page_t *self, const char *action, const char *key)
{
    char *request = memory_printf ("%s:%s/%s", action, self->name, key);
    const int rc =
        decide (self, &self->ns->view, &(place_t){.name = request}, ACCESS_S3);

    free (request);
    return rc;
}

static int add_watched (event_page_t *self, const watched_event_t *row)
{
    namespace_t *ns = self->ns;
    const version_key_t key = {{.dir = row->top}, row->path, strlen (row->path)};
    place_t at = {0}; /* a gap may have no key */

    arena_reset (ns->scratch);
    int rc =
        key.len ? version_key_place (&ns->view, ns->scratch, &key, &at, self->err) : 0;
    if (rc < 0 || (rc = may_list (self, row, &at)) <= 0)
        return rc;
    Dfs__ObjectEvent *event = unpack_record (&dfs__object_event__descriptor,
                                             self->arena, row->packed, row->len);
    if (!event || event->kind == OBJECT_GAP) {
        self->reply->lost = true;
        return 0;
    }
    if ((rc = policy_allows (self, "ListBucket", event->key)) <= 0)
        return rc;
    /* The mode of a file that has left its key is unknown. */
    rc = at.inode == row->inode ||
         access_everywhere (&ns->view, ns->scratch, SUBJECT (ns->asker), ACCESS_OWN);
    if (rc > 0)
        rc = decide (self, &ns->view, &at, ACCESS_READ);
    if (rc > 0)
        rc = policy_allows (self, "GetObject", event->key);
    if (rc == 0) {
        event->headers = event->content = NULL;
        set_field (event, withheld, true);
    }
    return rc < 0 ? rc : add_event (self, row->top, event);
}

static int read_watch (event_page_t *self, const Dfs__Events *request, uint64_t now)
{
    namespace_t *ns = self->ns;
    Dfs__EventsReply *reply = self->reply;
    const uint64_t end = event_sequence_at (ns->applied + 1);
    uint64_t since;
    place_t at;

    /* Only the gateways enforce the prefixes of public grants. Events name users, whom
     * a link must not learn. */
    if (principal_is_anonymous (&ns->catalog, ns->asker) ||
        access_link_of_kind (&ns->catalog, ns->asker, LINK_FOLDER))
        return refuse (self->err, DFS_EPERM);
    int rc = access_check (&ns->view, ns->scratch, SUBJECT (ns->asker), WHERE (request),
                           WALK_FOLLOW, ACCESS_READ, &at, self->err);
    if (rc == 0 && at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = refuse (self->err, DFS_ENOTDIR);
    if (rc < 0 || (rc = event_watch_renew (ns, at.inode, now, &since, self->err)) < 0)
        return rc;
    self->name =
        request->path.len
            ? basename (arena_dup (self->arena, request->path.data, request->path.len))
            : "";
    reply->lost = request->after && request->after < since;
    reply->next = request->after ? MAX (request->after, since) : end;
    for (int i = 0; rc == 0 && i < PAGE_EVENTS && self->bytes < PAGE_BYTES; i++) {
        const watched_event_t *row = event_watch_next (ns, at.inode, reply->next);

        reply->next = row ? row->sequence : MAX (reply->next, end);
        if (!row)
            return 0;
        rc = add_watched (self, row);
    }
    set_field (reply, more, true);
    return rc;
}

int namespace_events (namespace_t *ns, const Dfs__Events *request, uint64_t now,
                      arena_t *arena, Dfs__EventsReply *out, dfs_error_t *err)
{
    event_page_t page = {.ns = ns, .arena = arena, .reply = out, .err = err};
    int rc = state_begin (ns, err);

    dfs__events_reply__init (out);
    arena_reset (ns->scratch);
    if (rc < 0 || request->has_path)
        return rc < 0 ? rc : read_watch (&page, request, now);
    if (request->check && request->target) /* a refused rule reveals as much */
        return read_queue (&page, request);
    rc = access_require (&ns->view, ns->scratch, SUBJECT (ns->asker),
                         INSIDE (ROOT_INODE), ACCESS_DELIVER, err);
    return rc < 0            ? rc
           : request->target ? read_queue (&page, request)
                             : list_queues (&page);
}
