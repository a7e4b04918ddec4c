/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "broker/links/act.h"
#include "broker/links/clients/event_reads.h"
#include "broker/links/clients/feed.h"
#include "broker/links/clients/frontend.h"
#include "broker/links/clients/reads.h"
#include "broker/links/conditions/conditions.h"
#include "broker/links/conditions/node_mirrors.h"
#include "broker/links/health/connectivity.h"
#include "broker/links/health/key_check.h"
#include "broker/links/health/stall.h"
#include "broker/links/health/state_check.h"
#include "broker/links/limits/throttle.h"
#include "broker/links/membership/keyring.h"
#include "broker/links/membership/maintenance.h"
#include "broker/links/membership/registry.h"
#include "broker/links/proposals/pending.h"
#include "broker/links/status/alarm.h"
#include "broker/links/status/lost_files.h"
#include "broker/links/status/status.h"
#include "broker/links/transport/outbox.h"
#include "broker/links/transport/relay.h"
#include "broker/links/transport/reply.h"
#include "broker/links/workers/backend.h"
#include "common/clock.h"
#include "common/daemon/daemon.h"
#include "common/memory.h"
#include "msgs/transport/sock.h"

#define ASKED_MAX  1024 /* look-ups at storage */
#define MAIL_MAX   1024 /* pieces of mail in one wake */
#define STOP_NS    (1500 * MS)
#define RETRY_NS   (2 * MS)   /* for peers whose queue is full */
#define TICK_EARLY (250 * MS) /* so that it takes part in another wake-up */

static void check_serving (links_t *self)
{
    uint64_t one = 1;

    if (self->served || !self->leads)
        return;
    self->served = true;
    log_info ("serving", "epoch=%u.%llu index=%llu", self->incarnation,
              (unsigned long long)self->term, (unsigned long long)self->log_index);
    ssize_t rc = write (self->serving_fd, &one, sizeof one);
    (void)rc;
}

static void applied (links_t *self, const mail_applied_t *mail)
{
    self->log_index = mail->index;
    self->directory_due = mail->directory_follows;
    links_clock_applied (self, &mail->clock);
    const bool keys_changed = self->bounds.keys.serial != mail->bounds.keys.serial;
    self->bounds = mail->bounds;
    if (keys_changed)
        key_check_update (self);
    if (pending_applied (self, mail))
        maintenance_scan (self);
    feed_applied (self, mail);
    reads_applied (self);
    state_check_applied (self, mail);
}

static void count_voters (links_t *self)
{
    journal_stats_t journal;

    journal_stats (self->journal, &journal);
    self->voters = 0;
    for (size_t i = 0; i < journal.n_members; i++) {
        const cluster_node_t *node =
            cluster_broker (self->config.cluster, journal.members[i].name);

        if (journal.members[i].part == JOURNAL_VOTER)
            self->voter_hosts[self->voters++] = node ? core_host_hash (node->host) : 0;
    }
}

static void set_role (links_t *self, enum journal_role role, uint64_t term,
                      const char *leader)
{
    /* One that is not fit hands the lead on, and takes nothing up meanwhile. */
    bool leads = role == JOURNAL_LEADER && !self->unfit;
    bool led = self->role == JOURNAL_LEADER;

    if (role == JOURNAL_LEADER && !leads) {
        role = JOURNAL_FOLLOWER;
        leader = "";
    }
    bool other = role != self->role || term != self->term;
    if (leads)
        state_check_compare_clocks (self); /* what time it is, before it is told */
    if (!self->role_at || (self->role == JOURNAL_FOLLOWER && self->leader[0]))
        self->followed_at = self->now;
    const bool changed = other || strcmp (self->leader, leader) != 0;
    if (changed)
        self->role_at = self->now;
    self->role = role;
    self->term = term;
    snprintf (self->leader, sizeof self->leader, "%s", leader);
    count_voters (self);
    if (changed)
        relays_end (self);
    if (!other)
        return;
    maintenance_role_changed (self);
    /* Also those go who only wanted what a follower knows: the core begins anew. */
    if (led || leads)
        reply_end_all_sessions (self);
    if (led) {
        pending_step_down (self);
        reads_step_down (self);
        event_reads_clear (self);
        frontend_broker_ops_clear (self);
        self->served = false;
    }
}

/* What the journal says of this broker's part counts, unless it is not fit for it. */
static void look_at_fitness (links_t *self)
{
    journal_stats_t journal;

    if (self->unfit == self->was_unfit)
        return;
    self->was_unfit = self->unfit;
    journal_stats (self->journal, &journal);
    set_role (self, journal.role, journal.term, journal.leader);
}

static void probed (links_t *self, const mail_probe_t *mail)
{
    event_t event = {.type = EVENT_PROBE_RESULT, .u.probe = mail->result};

    links_step (self, &event);
}

static void reload (links_t *self, mail_reload_t *mail)
{
    const cluster_node_t *broker =
        cluster_broker (mail->cluster, self->config.broker->name);

    if (!broker || memcmp (mail->cluster->id, self->config.cluster->id, 16) != 0) {
        log_warn ("reload_refused", "err=\"cluster.cfg no longer lists this broker, or "
                                    "has a different cluster ID\"");
        cluster_destroy (&mail->cluster);
        return;
    }
    cluster_destroy (&self->reloaded);
    self->reloaded = mail->cluster;
    self->config.cluster = mail->cluster;
    count_voters (self);
    self->config.broker = broker;
    log_info ("reloaded", "workers=%zu", mail->cluster->n_workers);
    frontend_announce_brokers (self);
    keyring_reload (self);
    if (self->config.master_keys)
        master_keys_reload (self->config.master_keys, mail->cluster);
    registry_refresh (self);
}

/* JOB comes back to whoever asked. */
static void take_job (links_t *self, job_t *job)
{
    backend_backup_review (self, job);
    if (job->retain && !job->worker) /* backend_backup_pin covers the workers */
        journal_retain (self->journal, job->retain);
    if (job->worker)
        backend_backup_done (self, job);
    else if (job->session)
        frontend_lookup_done (self, job);
    else if (job == self->queue_scan)
        conditions_events_done (self, job);
    else if (!node_mirrors_page_done (self, job))
        lost_files_page_done (self, job);
}

static void take_mail (links_t *self, mail_t *mail)
{
    arena_reset (self->scratch);
    switch (mail->kind) {
    case MAIL_JOB:
        take_job (self, (job_t *)mail);
        return;
    case MAIL_ACTIONS:
        self->core_wake = ((mail_actions_t *)mail)->wake;
        act_run (self, (mail_actions_t *)mail);
        break;
    case MAIL_TOTALS:
        frontend_totals_done (self, (mail_totals_t *)mail);
        break;
    case MAIL_CHORES:
        maintenance_scan_done (self, (mail_chores_t *)mail);
        break;
    case MAIL_CHANGE:
        pending_checked (self, (mail_change_t *)mail);
        break;
    case MAIL_TOUCHED:
        feed_checked (self, (mail_touched_t *)mail);
        break;
    case MAIL_APPLIED:
        applied (self, (mail_applied_t *)mail);
        break;
    case MAIL_DURABLE:
        backend_backup_pin (self);
        journal_applied (self->journal, ((mail_durable_t *)mail)->index);
        break;
    case MAIL_CHECKED:
        state_check_disk_result (self, (mail_checked_t *)mail);
        break;
    case MAIL_DIRECTORY:
        maintenance_directory_received (self, (mail_directory_t *)mail);
        key_check_update (self);
        check_serving (self);
        self->directory_due = false;
        reads_applied (self);
        return;
    case MAIL_ROLE:
        set_role (self, ((mail_journal_t *)mail)->role, ((mail_journal_t *)mail)->index,
                  ((mail_journal_t *)mail)->text);
        break;
    case MAIL_READ:
        reads_confirmed (self, (mail_journal_t *)mail);
        break;
    case MAIL_ANSWERED:
        frontend_broker_op_done (self, (mail_journal_t *)mail);
        break;
    case MAIL_MEMBERS:
        count_voters (self);
        if (self->time.no_quorum)
            state_check_compare_clocks (self);
        state_check_count_votes (self);
        break;
    case MAIL_DROPPED:
        pending_dropped (self, (mail_dropped_t *)mail);
        break;
    case MAIL_PROBE:
        probed (self, (mail_probe_t *)mail);
        break;
    case MAIL_RELOAD:
        reload (self, (mail_reload_t *)mail);
        break;
    default:
        assert (!"mail that is not for the reactor");
    }
    mail_free (mail);
}

/* Keeps tentative entries from everybody but their own sessions: mail that depends on
 * them waits here. Only the early results in it are sent at once. */
static void park (links_t *self, mail_t *mail)
{
    ARRAY_GROW (self->parked, self->cap_parked, self->n_parked);
    self->parked[self->n_parked++] = mail;
    if (mail->kind != MAIL_APPLIED)
        return;
    arena_reset (self->scratch);
    self->tentative = mail->needs;
    if (pending_applied (self, (mail_applied_t *)mail))
        maintenance_scan (self);
    reads_applied (self);
}

static void settle (links_t *self, mail_journal_t *mail)
{
    size_t kept = 0;

    self->settled = mail->index;
    mail_free (mail);
    for (size_t i = 0; i < self->n_parked; i++)
        if (self->parked[i]->needs > self->settled)
            self->parked[kept++] = self->parked[i];
        else
            take_mail (self, self->parked[i]);
    self->n_parked = kept;
}

/* Returns false once the storage has failed. Its mail may then come from damaged data,
 * so the reactor ends without another reply, and clients fail over as after a crash. */
static bool drain_mail (links_t *self)
{
    for (int i = 0; i < MAIL_MAX; i++) {
        mail_t *mail = mailbox_pop (self->config.mail);
        if (storage_failed (self->storage)) {
            if (mail) /* it is freed when the storage threads have ended */
                mailbox_push (self->config.mail, mail);
            return false;
        }
        if (!mail)
            break;
        if (mail->kind == MAIL_SETTLED)
            settle (self, (mail_journal_t *)mail);
        else if (mail->needs > self->settled)
            park (self, mail);
        else
            take_mail (self, mail);
        look_at_fitness (self);
    }
    return true;
}

/* --- time --- */

static void forget_sessions (links_t *self)
{
    session_t *gone[1024]; /* the rest a second later */

    if (links_time_since (self, 0) < SESSION_GRACE_NS)
        return;
    size_t n = clients_expired (self->clients, self->now, gone, 1024);

    for (size_t i = 0; i < n; i++)
        links_end_session (self, gone[i]);
}

static void tick (links_t *self)
{
    if (self->core_wake <= self->now) {
        event_t event = {.type = EVENT_TICK};
        self->core_wake = UINT64_MAX; /* the answer says when it is next */
        links_step (self, &event);
    }
    if (self->now + TICK_EARLY < self->tick_at)
        return;
    self->tick_at = self->now + SEC;
    forget_sessions (self);
    stall_tick (self);
    const bool had_jumped = self->time.jump;
    state_check_tick (self);
    if (had_jumped && !self->time.jump && !self->time.ahead)
        log_info ("clock_back", "seconds=0");
    key_check_update (self);
    connectivity_tick (self);
    maintenance_scan (self);
    maintenance_expire_keys (self);
    reads_tick (self);
    backend_backup_pin (self);
    lost_files_tick (self);
    arena_reset (self->scratch);
    if (self->registry->directory)
        alarm_tick (self, status_build (self, &self->stall->last, true));
    look_at_fitness (self);
}

static int next_wait (const links_t *self)
{
    const link_t *doors[] = {&self->front, &self->back, &self->heartbeats,
                             &self->announce};
    uint64_t now = clock_mono ();
    uint64_t next = self->core_wake, look = UINT64_MAX;

    for (size_t i = 0; i < sizeof doors / sizeof doors[0]; i++)
        if (message_limit_next_check (doors[i]->endless, now) < look)
            look = message_limit_next_check (doors[i]->endless, now);
    /* Connections are looked at twice a second: one of these wake-ups is the tick's. */
    if (look == UINT64_MAX)
        look = self->tick_at;
    if (look < next)
        next = look;
    if (self->feed->due && self->feed->due < next)
        next = self->feed->due;
    if (event_reads_wake (self) < next)
        next = event_reads_wake (self);
    if (throttle_wake (self->throttle) < next)
        next = throttle_wake (self->throttle);
    if (self->stopping && self->stop_by < next)
        next = self->stop_by;
    if (self->blocked && now + RETRY_NS < next)
        next = now + RETRY_NS;
    return next <= now ? 0 : (int)((next - now + MS - 1) / MS);
}

static bool stopped (const links_t *self)
{
    bool leads = self->role == JOURNAL_LEADER && self->voters > 1;

    return self->stopping && ((map_count (self->pending->by_cookie) == 0 && !leads) ||
                              self->now >= self->stop_by);
}

static void watch_doors (links_t *self)
{
    link_t *doors[] = {&self->front, &self->back, &self->heartbeats, &self->announce};

    for (size_t i = 0; i < sizeof doors / sizeof doors[0]; i++)
        message_limit_check (doors[i]->endless, doors[i]->sock, self->now);
}

/* Of heartbeats and announcements, whose connections nobody else follows. */
static void read_monitor (links_t *self, link_t *door)
{
    while (link_next_closed (door, self->now))
        continue;
}

enum item {
    ITEM_STOP,
    ITEM_MAIL,
    ITEM_FRONT_MONITOR,
    ITEM_BACK_MONITOR,
    ITEM_PULSE_MONITOR,
    ITEM_ANNOUNCE_MONITOR,
    ITEM_RELAYS,
    ITEM_PULSE,
    ITEM_BACK,
    ITEM_FRONT,
    ITEMS
};

void *links_run (void *arg)
{
    links_t *self = arg;
    zmq_pollitem_t items[ITEMS] = {
        [ITEM_STOP] = {.fd = self->stop_fd, .events = ZMQ_POLLIN},
        [ITEM_MAIL] = {.fd = mailbox_fd (self->config.mail), .events = ZMQ_POLLIN},
        [ITEM_FRONT_MONITOR] = sock_monitor_item (self->front.monitor),
        [ITEM_BACK_MONITOR] = sock_monitor_item (self->back.monitor),
        [ITEM_PULSE_MONITOR] = sock_monitor_item (self->heartbeats.monitor),
        [ITEM_ANNOUNCE_MONITOR] = sock_monitor_item (self->announce.monitor),
        [ITEM_RELAYS] = {.fd = relays_fd (self->relays), .events = ZMQ_POLLIN},
        [ITEM_PULSE] = {.socket = self->heartbeats.sock, .events = ZMQ_POLLIN},
        [ITEM_BACK] = {.socket = self->back.sock, .events = ZMQ_POLLIN},
        [ITEM_FRONT] = {.socket = self->front.sock, .events = ZMQ_POLLIN},
    };

    while (!stopped (self)) {
        /* Clients wait in their queues while storage has enough to do, and are refused
         * while it hangs. */
        bool enough = self->n_lookups >= ASKED_MAX && !self->stalled;
        int n = self->stopping || enough ? ITEM_FRONT : ITEMS;
        int rc = sock_poll (items, n, next_wait (self));
        if (rc < 0 && errno != EINTR)
            break;
        links_wake (self, clock_mono ());
        links_log_time (self);
        daemon_beat ();
        if (items[ITEM_STOP].revents && !self->stopping) {
            self->stopping = true;
            self->stop_by = self->now + STOP_NS;
            /* Another one leads before this one is gone. */
            if (self->role == JOURNAL_LEADER && self->voters > 1)
                journal_transfer (self->journal, NULL, 0);
            items[ITEM_STOP].events = 0;
        }
        if (items[ITEM_FRONT_MONITOR].revents)
            frontend_reap_closed (self);
        if (items[ITEM_BACK_MONITOR].revents)
            backend_reap_closed (self);
        if (items[ITEM_PULSE_MONITOR].revents)
            read_monitor (self, &self->heartbeats);
        if (items[ITEM_ANNOUNCE_MONITOR].revents)
            read_monitor (self, &self->announce);
        if (!drain_mail (self))
            break;
        if (items[ITEM_PULSE].revents)
            backend_receive_heartbeats (self);
        if (items[ITEM_BACK].revents)
            backend_receive (self);
        throttle_flush (self);
        if (n == ITEMS && items[ITEM_FRONT].revents)
            frontend_receive (self);
        watch_doors (self);
        tick (self);
        pending_flush (self);
        reads_flush (self);
        feed_flush (self);
        event_reads_flush (self);
        self->blocked = relays_work (self, items[ITEM_RELAYS].revents);
        self->blocked |= outbox_retry (&self->front);
        self->blocked |= outbox_retry (&self->back);
    }
    return NULL;
}
