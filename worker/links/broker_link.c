/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <inttypes.h>

#include "common/clock.h"
#include "common/daemon/daemon.h"
#include "common/rng.h"
#include "common/units.h"
#include "worker/links/link_private.h"

#define ACCESS_NS (2 * SEC)
#define AWAY_NS   (60 * SEC) /* a restart takes less */
enum { TICK_MS = 200, NAMES_MS = 20, NOTES_BURST = 1024, RESULTS_BURST = 64 };

/* Returns false if more notes may be waiting. */
static bool take_notes (broker_link_t *self)
{
    note_t *note;
    for (int i = 0; i < NOTES_BURST && (note = notes_pop (self->config.notes)); i++) {
        send_note (self, note);
        note_destroy (&note);
    }
    return !note;
}

/* Only a hello can tell a broker that a disk has come, gone or lost data. */
static void reconnect_if_disks_differ (broker_link_t *self)
{
    store_disk_t disks[LINK_DISKS];
    bool differ = false;

    store_disks (self->config.store, disks, LINK_DISKS);
    for (size_t i = 0; i < self->n_disks; i++)
        differ |= disks[i].usable != self->disks[i].usable ||
                  disks[i].incarnation != self->disks[i].incarnation;
    for (size_t i = 0; differ && i < self->n; i++)
        if (self->peers[i].connected) {
            peer_close (self, &self->peers[i]);
            self->peers[i].dial_at = self->now;
        }
}

static void tend_disks (broker_link_t *self)
{
    const uint64_t replaced = store_heal (self->config.store);

    if (store_give_up (self->config.store) || replaced)
        reconnect_if_disks_differ (self);
    /* The changes in memory may be those of a lost history. */
    while (replaced && !take_notes (self))
        continue;
    for (size_t i = 0; i < self->n_disks; i++)
        if (replaced >> i & 1) {
            recent_destroy (&self->recent[i]);
            self->recent[i] = recent_new ();
        }
}

static void beat (broker_link_t *self)
{
    if (self->now < self->beat_at)
        return;
    bool asked = self->beat_at == 0;
    self->beat_at = self->now + beat_interval (self);
    tend_disks (self);
    send_heartbeat (self, asked);
}

static void take_results (broker_link_t *self)
{
    result_t *result;
    for (int i = 0; i < RESULTS_BURST && (result = mailbox_pop (self->results)); i++) {
        if (result->kind == RESULT_ADDRESS)
            peer_address (self, &self->peers[result->peer], result);
        else if (result->kind == RESULT_PAGE)
            changes_page (self, result);
        free (result);
    }
}

static void tick (broker_link_t *self)
{
    brokers_update (self);
    for (size_t i = 0; i < self->n; i++)
        peer_tick (self, &self->peers[i]);
    beat (self);
    if (self->now >= self->access_at) {
        self->access_at = self->now + ACCESS_NS;
        access_refresh (self->config.access);
    }
    changes_feed (self);
    backup_link_tick (self);
}

static long next_wait (const broker_link_t *self)
{
    bool settled = true;
    for (size_t i = 0; i < self->n; i++)
        settled &= self->peers[i].welcomed || self->peers[i].retired;
    uint64_t next = settled ? self->beat_at : self->now + TICK_MS * MS;
    if (metadata_backup_busy (self->names))
        next = self->now + NAMES_MS * MS;
    if (self->beat_at < next)
        next = self->beat_at;
    for (size_t i = 0; i < self->n; i++)
        if (self->peers[i].connected && self->peers[i].hello_at &&
            self->peers[i].hello_at < next)
            next = self->peers[i].hello_at;
    if (self->reports_due < next)
        next = self->reports_due;
    return next > self->now ? (long)((next - self->now) / MS) + 1 : 0;
}

/* What is polled for each broker: its monitors, and these. */
enum { ITEM_DEALER = LINK_SOCKETS, ITEM_LISTEN, PEER_ITEMS };

static void fill (const peer_t *peer, zmq_pollitem_t *items)
{
    for (int i = 0; i < LINK_SOCKETS; i++)
        items[i] = sock_monitor_item (peer->monitors[i]);
    items[ITEM_DEALER] = sock_input_item (peer->dealer, peer->drained[LINK_DEALER]);
    items[ITEM_LISTEN] = sock_input_item (peer->listen, peer->drained[LINK_LISTEN]);
}

static void hear (broker_link_t *self, peer_t *peer, const zmq_pollitem_t *items)
{
    bool told = false;
    for (int i = 0; i < LINK_SOCKETS; i++)
        told |= items[i].revents != 0;
    if (told)
        peer_events (self, peer);
    if (items[ITEM_DEALER].revents)
        peer_receive (self, peer);
    if (items[ITEM_LISTEN].revents)
        peer_listen (self, peer);
}

static void run (void *pipe, void *arg)
{
    broker_link_t *self = arg;
    zmq_pollitem_t items[3 + PEER_ITEMS * LINK_BROKERS];
    for (;;) {
        int n = 0;
        items[n++] = (zmq_pollitem_t){.socket = pipe, .events = ZMQ_POLLIN};
        items[n++] =
            (zmq_pollitem_t){.fd = notes_fd (self->config.notes), .events = ZMQ_POLLIN};
        items[n++] =
            (zmq_pollitem_t){.fd = mailbox_fd (self->results), .events = ZMQ_POLLIN};
        for (size_t i = 0; i < self->n; i++, n += PEER_ITEMS)
            fill (&self->peers[i], &items[n]);
        int rc = sock_poll (items, n, next_wait (self));
        self->now = clock_mono ();
        if ((rc < 0 && errno != EINTR) || (rc > 0 && items[0].revents))
            break;
        daemon_beat ();
        for (size_t i = 0; i < self->n; i++)
            hear (self, &self->peers[i], &items[3 + i * PEER_ITEMS]);
        take_results (self);
        take_notes (self);
        tick (self);
    }
    take_notes (self);
    self->away_ns = AWAY_NS;
    changes_feed (self);
    send_heartbeat (self, true);
    for (size_t i = 0; i < self->n; i++)
        peer_close (self, &self->peers[i]);
}

broker_link_t *broker_link_new (const link_config_t *config, dfs_error_t *err)
{
    broker_link_t *self = calloc (1, sizeof *self);
    assert (self);
    self->config = *config;
    self->incarnation = rng_secret_u64 ();
    self->arena = arena_new (ENVELOPE_ARENA);
    self->results = mailbox_new ();
    self->pulse =
        pulse_new ((const char *const *)config->node->data, config->node->n_data);
    for (size_t i = 0; i < LINK_DISKS; i++)
        self->recent[i] = recent_new ();
    self->n_disks = store_disks (config->store, self->disks, LINK_DISKS);
    self->now = clock_mono ();
    self->peer_list = peer_list_new ();
    if (brokers_start (self, err) == DFS_OK &&
        (self->peer_check = peer_check_new (self->peer_list, config->directory,
                                            config->identity, &self->welcomed, err)) &&
        (self->dial = thread_pool_new_serial (dial_work, free, self, err)) &&
        (self->history = thread_pool_new_serial (history_work, free, self, err)) &&
        (self->names = metadata_backup_new ((const char *const *)config->node->data,
                                            config->node->n_data, err))) {
        self->actor = actor_new (run, self);
        if (self->actor)
            return self;
        fail (err, DFS_ESYS, "cannot start the broker connection thread");
    }
    broker_link_destroy (&self);
    return NULL;
}

void broker_link_destroy (broker_link_t **self_p)
{
    broker_link_t *self = *self_p;
    if (!self)
        return;
    actor_destroy (&self->actor);
    peer_check_destroy (&self->peer_check);
    peer_list_destroy (&self->peer_list);
    thread_pool_destroy (&self->dial);
    thread_pool_destroy (&self->history);
    metadata_backup_destroy (&self->names);
    mailbox_destroy (&self->results, free);
    if (self->refused)
        cluster_refused_remove (self->config.cluster, self->config.node->name);
    for (size_t i = 0; i < LINK_DISKS; i++)
        recent_destroy (&self->recent[i]);
    brokers_clear (self);
    pulse_destroy (&self->pulse);
    arena_destroy (&self->arena);
    free (self);
    *self_p = NULL;
}

size_t broker_link_welcomed (broker_link_t *self)
{
    return atomic_load (&self->welcomed);
}
