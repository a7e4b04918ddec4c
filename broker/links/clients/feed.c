/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the change feed. */
#include "broker/links/clients/feed.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "broker/links/transport/outbox.h"

#define FEED_INTERVAL (10 * MS)
#define FEED_ROWS     4096 /* more changes are reported as "all inodes" */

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
    if (self->due == 0)
        self->due = links->now + FEED_INTERVAL;
    self->all |= mail->touched_all || n > FEED_ROWS;
    if (self->all)
        return;
    if (n > self->cap) {
        self->cap = 2 * n;
        self->rows = realloc (self->rows, self->cap * sizeof *self->rows);
        assert (self->rows);
    }
    memcpy (self->rows + self->n, mail->touched, mail->n_touched * sizeof *self->rows);
    self->n = n;
}

static int by_inode (const void *a, const void *b)
{
    const touched_row_t *x = a, *y = b;

    return (x->inode > y->inode) - (x->inode < y->inode);
}

/* Sends CONN the inodes that other sessions changed. INODES is a buffer for the
 * list. */
static void notify_client (links_t *links, conn_t *conn, uint64_t *inodes)
{
    const feed_t *self = links->feed;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Touched touched = DFS__TOUCHED__INIT;

    touched.index = links->log_index;
    touched.inodes = inodes;
    touched.has_all = touched.all = self->all || conn->missed;
    for (size_t i = 0; i < self->n && !touched.all; i++) {
        const touched_row_t *row = &self->rows[i];
        bool duplicate = touched.n_inodes && inodes[touched.n_inodes - 1] == row->inode;
        if (!duplicate && row->session != conn->session->id)
            inodes[touched.n_inodes++] = row->inode;
    }
    if (!touched.all && touched.n_inodes == 0)
        return;
    message_set (&env, session, conn->session->id);
    envelope_put (&env, &touched.base);
    conn->missed = outbox_send (&links->front, conn, &env) < 0;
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
