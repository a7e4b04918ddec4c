/* SPDX-License-Identifier: MPL-2.0 */
/* Routes the requests of the metadata backup, on the link thread. Log entries come from
 * the leader. The copy of the namespace comes from a follower if possible, so that it
 * does not load the leader's disk. The followers also learn how far the backup has got,
 * and keep their logs for it (doc/format/backup.md). */
#include <string.h>

#include "common/units.h"
#include "worker/links/link_private.h"

#define REPORT_EVERY SEC
#define CONNECT_WAIT                                                                   \
    (3 * SEC) /* for the followers, after the first contact with a leader */
#define SOURCE_QUIET                                                                   \
    (20 * SEC) /* without a reply, after which the leader takes over                   \
                */

static bool is_leader (const broker_link_t *self, const peer_t *peer)
{
    return strcmp (peer->node->name, self->leader) == 0;
}

static bool can_serve (const peer_t *peer)
{
    return peer && peer->welcomed && peer->backups && !peer->retired;
}

static peer_t *find_leader (broker_link_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        if (can_serve (&self->peers[i]) && is_leader (self, &self->peers[i]))
            return &self->peers[i];
    return NULL;
}

/* All workers choose the same follower, and so share one copy. */
static peer_t *find_follower (broker_link_t *self)
{
    peer_t *found = NULL;

    for (peer_t *peer = self->peers; peer < self->peers + self->n; peer++)
        if (can_serve (peer) && !peer->stale && !is_leader (self, peer) &&
            (!found || strcmp (peer->node->name, found->node->name) < 0))
            found = peer;
    return found;
}

/* The leader is often the first broker to welcome a worker that starts. */
static bool is_connecting (broker_link_t *self)
{
    if (!self->backup.connected_by)
        self->backup.connected_by = self->now + CONNECT_WAIT;
    for (const peer_t *peer = self->peers; peer < self->peers + self->n; peer++)
        if (!peer->welcomed && !peer->retired)
            return self->now < self->backup.connected_by;
    return false;
}

/* A transfer stays with its source when the leader changes. */
static peer_t *choose_source (broker_link_t *self, peer_t *leader)
{
    backup_route_t *route = &self->backup;

    if (!route->source)
        route->source = find_follower (self);
    if (!can_serve (route->source))
        route->source = leader;
    return route->source;
}

static void send_request (broker_link_t *self, peer_t *peer, Dfs__Backup *request)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;

    env.body_case = DFS__ENVELOPE__BODY_BACKUP;
    env.backup = request;
    peer_send (self, peer, &env);
}

/* A follower refuses a request for entries, but notes its position. */
static void report_position (broker_link_t *self)
{
    Dfs__Backup report = DFS__BACKUP__INIT;

    if (self->now < self->backup.report_at)
        return;
    self->backup.report_at = self->now + REPORT_EVERY;
    report.has_after = true;
    report.after = metadata_backup_position (self->names);
    for (peer_t *peer = self->peers; peer < self->peers + self->n; peer++)
        if (report.after && report.after != peer->backup_reported && can_serve (peer) &&
            !is_leader (self, peer)) {
            peer->backup_reported = report.after;
            send_request (self, peer, &report);
        }
}

void backup_link_tick (broker_link_t *self)
{
    backup_route_t *route = &self->backup;
    peer_t *leader = find_leader (self);
    Dfs__Backup request;

    if (!leader || (is_connecting (self) && !metadata_backup_position (self->names)))
        return;
    report_position (self);
    if (route->asked && route->asked != leader && route->reply_due &&
        (!can_serve (route->asked) || self->now > route->reply_due)) {
        route->source = route->wants_copy ? leader : route->source;
        route->reply_due = 0;
        metadata_backup_source_changed (self->names);
    }
    if (!metadata_backup_next_request (self->names, self->now, &request))
        return;
    route->wants_copy = request.after == 0;
    route->asked = route->wants_copy ? choose_source (self, leader) : leader;
    if (!route->reply_due || self->now > route->reply_due)
        route->reply_due = self->now + SOURCE_QUIET;
    send_request (self, route->asked, &request);
}

void backup_link_reply (broker_link_t *self, peer_t *peer,
                        const Dfs__BackupReply *reply)
{
    backup_route_t *route = &self->backup;
    const int code = reply->has_code ? reply->code : DFS_OK;
    const bool leads = is_leader (self, peer);
    const bool about_entries = code < 0 ? reply->index > 0 : !reply->copy;

    /* Other replies are late, or refuse a report. The leader may prompt at any time. */
    if (route->wants_copy ? peer != route->asked || about_entries : !leads) {
        if (leads && code == DFS_EAGAIN && !route->reply_due)
            metadata_backup_reply (self->names, reply);
        return;
    }
    route->reply_due = 0;
    if (!leads && code < 0 && code != DFS_EAGAIN) {
        route->source = find_leader (self);
        metadata_backup_source_changed (self->names);
        return;
    }
    /* If the leader cannot continue a copy that was just received, it makes the next
     * one itself. After any other outcome, the next copy starts at a follower again. */
    if (code == DFS_EPRUNED && route->source)
        route->source = peer;
    else if (code != DFS_EAGAIN && (code < 0 || !route->wants_copy))
        route->source = NULL;
    metadata_backup_reply (self->names, reply);
}
