/* SPDX-License-Identifier: MPL-2.0 */
/* The giving half, and what both halves share. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/log.h"
#include "common/units.h"

#include "broker/journal/snapshot/lane_private.h"

#define GIVING_NS (15 * SEC)
#define WAIT_MS   500
#define COPY_MS   200 /* before a receiver is told to wait */
#define ASKS_MAX  16  /* that wait for an answer */

/* --- the copy that is given --- */

static void note_given (lane_t *self, const char *name, uint64_t sent, uint64_t total,
                        uint64_t progress)
{
    pthread_mutex_lock (&self->lock);
    size_t i = 0;
    while (i < self->n_given && strcmp (self->given[i].name, name) != 0)
        i++;
    if (i == self->n_given && i < JOURNAL_MEMBERS)
        self->n_given++;
    if (i < JOURNAL_MEMBERS) {
        snprintf (self->given[i].name, JOURNAL_NAME, "%s", name);
        self->given[i].sent = sent;
        self->given[i].total = total;
        self->given[i].progress = progress;
        self->given[i].at = clock_mono ();
    }
    pthread_mutex_unlock (&self->lock);
}

static void answer (lane_t *self, const peers_message_t *ask, int code,
                    const copy_info_t *copy, uint64_t offset)
{
    uint8_t *bytes = calloc (1, LANE_HEAD + LANE_PIECE);
    if (!bytes)
        abort ();
    size_t n = 0;
    dfs_error_t err;
    if (code == DFS_OK && offset < copy->size) {
        n = copy->size - offset < LANE_PIECE ? (size_t)(copy->size - offset)
                                             : LANE_PIECE;
        code = copier_read (self->copier, bytes + LANE_HEAD, n, offset, &err);
        n = code == DFS_OK ? n : 0;
    }
    put_le32 (bytes, LANE_VERSION);
    put_le32 (bytes + 4, (uint32_t)code);
    put_le64 (bytes + 8, copy->token);
    put_le64 (bytes + 16, copy->index);
    put_le64 (bytes + 24, copy->size);
    put_le64 (bytes + 32, offset);
    put_le32 (bytes + 40, copy->crc);
    put_le32 (bytes + 44, digest_crc32c (0, bytes + LANE_HEAD, n));
    peers_answer (self->config.peers, &ask->route, PEERS_PIECE, bytes, LANE_HEAD + n);
    free (bytes);
    if (code == DFS_OK)
        note_given (self, ask->name, offset + n, copy->size,
                    copier_progress (self->copier));
}

/* Returns true while a broker other than NAME is receiving the copy. */
static bool in_use (const lane_t *self, const char *name)
{
    for (const lane_given_t *g = self->given; g < self->given + self->n_given; g++)
        if (strcmp (g->name, name) != 0 && g->sent < g->total &&
            clock_mono () < g->at + GIVING_NS)
            return true;
    return false;
}

/* Returns DFS_OK when there is a copy of INDEX or later, and DFS_EAGAIN until then. */
static int prepare (lane_t *self, const char *name, uint64_t index, dfs_error_t *err)
{
    const copy_info_t *copy = copier_info (self->copier);
    if (!self->config.hooks.copy_state)
        return fail (err, DFS_EUNAVAIL,
                     "this broker cannot provide a copy of its metadata");
    if (copy->token && copy->index < index) {
        if (in_use (self, name))
            return DFS_EAGAIN;
        copier_discard (self->copier);
    }
    int rc = copier_get (self->copier, COPY_MS, err);
    return rc == DFS_OK && copy->index < index ? DFS_EAGAIN : rc;
}

static void give (lane_t *self, const peers_message_t *ask)
{
    if (ask->kind != PEERS_ASK || ask->len < LANE_ASK ||
        get_le32 (ask->bytes) != LANE_VERSION)
        return;
    const copy_info_t *copy = copier_info (self->copier);
    uint64_t index = get_le64 (ask->bytes + 8), token = get_le64 (ask->bytes + 16);
    uint64_t offset = get_le64 (ask->bytes + 24);
    dfs_error_t err = {0};
    if (get_le32 (ask->bytes + 4) & LANE_CHECKING) {
        note_given (self, ask->name, 0, 0, offset);
        return;
    }
    bool same = token && token == copy->token;
    int rc = same ? DFS_OK : prepare (self, ask->name, index, &err);
    if (rc == DFS_EAGAIN) { /* an empty copy without a token keeps the receiver waiting */
        answer (self, ask, DFS_OK, &(copy_info_t){.index = index}, 0);
        return;
    }
    if (rc != DFS_OK)
        log_warn ("state_not_copied", "err=\"%s\"", err.text);
    /* With another copy it begins again. */
    answer (self, ask, rc, copy, same ? offset : 0);
}

static void *give_main (void *arg)
{
    lane_t *self = arg;
    for (;;) {
        bool idle = !copier_info (self->copier)->token && !copier_busy (self->copier);
        peers_message_t *ask = mailbox_wait (self->asks, idle ? -1 : WAIT_MS);
        pthread_mutex_lock (&self->lock);
        self->n_asks -= ask != NULL;
        bool stop = self->stop;
        pthread_mutex_unlock (&self->lock);
        if (ask && !stop)
            give (self, ask);
        if (ask)
            lane_free_ask (ask);
        if (stop)
            return NULL;
        copier_expire (self->copier);
    }
}

/* --- calls --- */

void lane_free_ask (void *item)
{
    peers_message_t *ask = item;
    free (ask->bytes);
    free (ask);
}

void lane_ask (lane_t *self, peers_message_t *message)
{
    pthread_mutex_lock (&self->lock);
    bool room = self->n_asks < ASKS_MAX;
    self->n_asks += room;
    pthread_mutex_unlock (&self->lock);
    if (!room) { /* it will be asked again */
        free (message->bytes);
        return;
    }
    peers_message_t *ask = malloc (sizeof *ask);
    if (!ask)
        abort ();
    *ask = *message;
    mailbox_push (self->asks, ask);
}

void lane_given (lane_t *self, journal_member_t *member)
{
    pthread_mutex_lock (&self->lock);
    for (const lane_given_t *g = self->given; g < self->given + self->n_given; g++) {
        if (strcmp (g->name, member->name) != 0)
            continue;
        member->copied = g->progress;
        if (clock_mono () < g->at + GIVING_NS && g->sent < g->total) {
            member->sent = g->sent;
            member->to_send = g->total;
        }
    }
    pthread_mutex_unlock (&self->lock);
}

void lane_fetch (lane_t *self, const raft_point_t *point, const char *name,
                 const uint8_t key[32])
{
    pthread_mutex_lock (&self->lock);
    self->wanted = true;
    self->unwanted = false;
    self->point = *point;
    snprintf (self->from, sizeof self->from, "%s", name);
    memcpy (self->key, key, sizeof self->key);
    pthread_cond_signal (&self->wake);
    pthread_mutex_unlock (&self->lock);
}

void lane_give_up (lane_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->unwanted = true;
    pthread_mutex_unlock (&self->lock);
}

lane_t *lane_new (const lane_config_t *config, dfs_error_t *err)
{
    lane_t *self = calloc (1, sizeof *self);
    if (!self)
        abort ();
    self->config = *config;
    char path[PATH_MAX];
    snprintf (path, sizeof path, "%s/state.copy", config->data);
    self->copier = copier_new (&(copier_config_t){.path = path,
                                                  .event = "state_copied",
                                                  .check = config->hooks.check_state,
                                                  .make = config->hooks.copy_state,
                                                  .arg = config->hooks.arg});
    snprintf (self->part_path, sizeof self->part_path, "%s/state.part", config->data);
    io_unlink (self->part_path, NULL);
    self->asks = mailbox_new ();
    pthread_mutex_init (&self->lock, NULL);
    pthread_cond_init (&self->wake, NULL);
    int rc = pthread_create (&self->giver, NULL, give_main, self);
    self->giving = rc == 0;
    if (rc == 0) {
        rc = pthread_create (&self->getter, NULL, lane_get_main, self);
        self->getting = rc == 0;
    }
    if (rc != 0) {
        errno = rc;
        fail_errno (err, "cannot start the metadata transfer threads");
        lane_destroy (&self);
    }
    return self;
}

void lane_destroy (lane_t **self_p)
{
    lane_t *self = *self_p;
    if (!self)
        return;
    pthread_mutex_lock (&self->lock);
    self->stop = true;
    pthread_cond_signal (&self->wake);
    pthread_mutex_unlock (&self->lock);
    peers_message_t *last = calloc (1, sizeof *last); /* wakes the giver */
    if (!last)
        abort ();
    mailbox_push (self->asks, last);
    if (self->getting)
        pthread_join (self->getter, NULL);
    if (self->giving)
        pthread_join (self->giver, NULL);
    copier_destroy (&self->copier);
    mailbox_destroy (&self->asks, lane_free_ask);
    pthread_cond_destroy (&self->wake);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}
