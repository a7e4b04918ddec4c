/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the change feed. */
#include "broker/links/clients/feed.h"

#include <stdlib.h>
#include <string.h>

#include "broker/links/membership/registry.h"
#include "broker/links/transport/outbox.h"
#include "common/memory.h"
#include "msgs/listing_entry.h"

#define FEED_INTERVAL (10 * MS)
#define FEED_ROWS     4096 /* more changes are reported as "all inodes" */

#define FILTER_LOG2   18 /* of the number of bits: 32 KiB */
#define FILTER_PROBES 3
#define FILTER_INODES 32768      /* at this count, 3 % of all other inodes pass */
#define FILTER_LIFE   (60 * SEC) /* a full filter is not emptied before this age */

typedef struct feed_filter {
    uint64_t emptied_at; /* monotonic */
    size_t n;
    uint8_t bits[(1 << FILTER_LOG2) / 8];
} feed_filter_t;

static size_t filter_bit (uint64_t hash, unsigned probe)
{
    return (hash >> (probe * FILTER_LOG2)) & ((1 << FILTER_LOG2) - 1);
}

static bool filter_has (const feed_filter_t *filter, uint64_t inode)
{
    const uint64_t hash = map_hash (inode);

    for (unsigned i = 0; i < FILTER_PROBES; i++)
        if (!(filter->bits[filter_bit (hash, i) / 8] >> filter_bit (hash, i) % 8 & 1))
            return false;
    return true;
}

void feed_add_inode (conn_t *conn, uint64_t inode)
{
    feed_filter_t *filter = conn->filter;
    const uint64_t hash = map_hash (inode);

    if (!filter || inode == 0 || filter_has (filter, inode))
        return;
    filter->n++;
    for (unsigned i = 0; i < FILTER_PROBES; i++)
        filter->bits[filter_bit (hash, i) / 8] |=
            (uint8_t)(1 << filter_bit (hash, i) % 8);
}

/* Empties a full filter. The client must then be told to discard its cache. */
static bool filter_renew (feed_filter_t *filter, uint64_t now)
{
    if (!filter || filter->n < FILTER_INODES || now - filter->emptied_at < FILTER_LIFE)
        return false;
    memset (filter, 0, sizeof *filter);
    filter->emptied_at = now;
    return true;
}

void feed_subscribe (links_t *links, conn_t *conn, bool filtered)
{
    if (!filtered) {
        free (conn->filter);
        conn->filter = NULL;
    } else if (!conn->watches) {
        conn->filter = memory_zalloc (sizeof *conn->filter);
        conn->filter->emptied_at = links->now;
    }
    conn->watches = links->feed->watched = true;
}

static void send_touched (links_t *links, conn_t *conn, Dfs__Touched *touched)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;

    message_tell (touched, all, touched->all || conn->missed);
    if (touched->all)
        touched->n_inodes = 0;
    else if (touched->n_inodes == 0)
        return;
    message_set (&env, session, conn->session->id);
    envelope_put (&env, &touched->base);
    conn->missed = outbox_send (&links->front, conn, &env) < 0;
}

/* A listing shows the state at INDEX. If INODE has changed since, the filter may have
 * suppressed the notification, so INODE is added to LATE. */
static void add_listed (const feed_t *self, conn_t *conn, uint64_t inode,
                        uint64_t index, Dfs__Touched *late)
{
    feed_add_inode (conn, inode);
    if (self->changed_at[map_hash (inode) % FEED_SLOTS] <= index)
        return;
    if (late->n_inodes == FEED_ROWS)
        late->all = true;
    else
        late->inodes[late->n_inodes++] = inode;
}

static void add_listing (links_t *links, conn_t *conn, const job_t *job)
{
    const Dfs__Listing *listing = job->answer.listing;
    const uint64_t index = listing->index;
    uint64_t inodes[FEED_ROWS];
    Dfs__Touched late = DFS__TOUCHED__INIT;
    listing_entry_t entry;
    size_t at = 0;

    late.inodes = inodes;
    late.index = links->log_index;
    if (job->env->list->path_base)
        add_listed (links->feed, conn, job->env->list->path_base, index, &late);
    for (size_t i = 0; i < listing->n_entries; i++)
        add_listed (links->feed, conn, listing->entries[i]->attr->inode, index, &late);
    while (at < listing->rows.len && listing_entry_unpack (&listing->rows, &at, &entry))
        add_listed (links->feed, conn, entry.attr.inode, index, &late);
    send_touched (links, conn, &late);
}

/* The storage thread returns a Stat before it reports any later change. */
static void add_stat (conn_t *conn, const job_t *job)
{
    const Dfs__StatReply *reply = job->answer.stat_reply;

    for (size_t i = 0; i < job->env->stat->n_path_bases; i++)
        feed_add_inode (conn, job->env->stat->path_bases[i]);
    for (size_t i = 0; i < reply->n_results; i++)
        if (reply->results[i]->attr)
            feed_add_inode (conn, reply->results[i]->attr->inode);
}

void feed_add_reply (links_t *links, const job_t *job)
{
    conn_t *conn = link_by_route (job->link, &job->from.route);

    if (!conn || !conn->filter || !conn->session)
        return;
    if (job->answer.body_case == DFS__ENVELOPE__BODY_STAT_REPLY && !job->env->stat->at)
        add_stat (conn, job);
    if (job->answer.body_case == DFS__ENVELOPE__BODY_LISTING && !job->env->list->at)
        add_listing (links, conn, job);
}

void feed_destroy (feed_t **self_p)
{
    if (*self_p)
        free ((*self_p)->rows);
    free (*self_p);
    *self_p = NULL;
}

void feed_applied (links_t *links, const mail_applied_t *mail)
{
    feed_t *self = links->feed;
    size_t n = self->n + mail->n_touched;

    if (!self->watched || (mail->n_touched == 0 && !mail->touched_all))
        return;
    for (size_t i = 0; i < mail->n_touched; i++)
        self->changed_at[map_hash (mail->touched[i].inode) % FEED_SLOTS] = mail->index;
    if (self->due == 0)
        self->due = links->now + FEED_INTERVAL;
    self->all |= mail->touched_all || n > FEED_ROWS;
    if (self->all)
        return;
    if (n > self->cap) {
        self->cap = 2 * n;
        self->rows = memory_realloc (self->rows, self->cap * sizeof *self->rows);
    }
    memcpy (self->rows + self->n, mail->touched, mail->n_touched * sizeof *self->rows);
    self->n = n;
}

static int by_inode (const void *a, const void *b)
{
    const touched_row_t *x = a, *y = b;

    return (x->inode > y->inode) - (x->inode < y->inode);
}

/* Hands TOUCHED to the storage thread, or returns false if CONN may see every change.
 * The event stays ahead of the reply to a later Moment, on which mirrors rely. */
static bool start_check (links_t *links, const conn_t *conn,
                         const Dfs__Touched *touched)
{
    const session_t *session = conn->session;
    const uint32_t id = session->acts_for ? session->acts_for : session->user;
    const Dfs__User *user = registry_user_by_id (links->registry, id);
    const size_t size = touched->n_inodes * sizeof *touched->inodes;

    if (registry_can_read_all (links->registry, user && user->owner ? user->owner : id))
        return false;
    mail_touched_t *mail = mail_new (MAIL_TOUCHED, sizeof *mail + size);
    mail->conn = conn->number;
    mail->index = touched->index;
    mail->user = id;
    mail->n = touched->n_inodes;
    memcpy (mail->inodes, touched->inodes, size);
    storage_push (links->storage, &mail->head);
    return true;
}

void feed_checked (links_t *links, mail_touched_t *mail)
{
    conn_t *conn = map_get (links->front.by_number, mail->conn);
    Dfs__Touched touched = DFS__TOUCHED__INIT;

    touched.index = mail->index;
    touched.inodes = mail->inodes;
    touched.n_inodes = mail->n;
    if (conn && conn->session)
        send_touched (links, conn, &touched);
}

/* Sends CONN the inodes that other sessions changed. INODES is a buffer for the
 * list. */
static void notify_client (links_t *links, conn_t *conn, uint64_t *inodes)
{
    const feed_t *self = links->feed;
    Dfs__Touched touched = DFS__TOUCHED__INIT;

    touched.inodes = inodes;
    touched.index = links->log_index;
    touched.all = filter_renew (conn->filter, links->now) || self->all;
    for (size_t i = 0; i < self->n && !touched.all; i++) {
        const touched_row_t *row = &self->rows[i];
        bool duplicate = touched.n_inodes && inodes[touched.n_inodes - 1] == row->inode;
        if (!duplicate && row->session != conn->session->id &&
            (!conn->filter || filter_has (conn->filter, row->inode)))
            inodes[touched.n_inodes++] = row->inode;
    }
    if (touched.n_inodes == 0 || !start_check (links, conn, &touched))
        send_touched (links, conn, &touched);
}

void feed_flush (links_t *links)
{
    feed_t *self = links->feed;
    uint64_t inodes[FEED_ROWS];
    conn_t *conn;
    size_t pos = 0;

    if (self->due == 0 || links->now < self->due)
        return;
    if (self->n > 0)
        qsort (self->rows, self->n, sizeof *self->rows, by_inode);
    self->watched = false;
    while ((conn = map_next (links->front.by_number, &pos))) {
        if (!conn->watches || !conn->session)
            continue;
        self->watched = true;
        notify_client (links, conn, inodes);
    }
    self->due = self->n = 0;
    self->all = false;
}
