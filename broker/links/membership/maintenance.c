/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the leader's maintenance. Periodic work is proposed only while no other
 * internal change is in flight. */
#include "broker/links/membership/maintenance.h"

#include <stdio.h>
#include <string.h>

#include "broker/links/health/state_check.h"
#include "broker/links/limits/throttle.h"
#include "broker/links/membership/founding.h"
#include "broker/links/membership/keyring.h"
#include "broker/links/membership/registry.h"
#include "broker/links/membership/seed.h"
#include "broker/links/membership/upgrade.h"
#include "broker/links/proposals/pending.h"
#include "common/clock.h"
#include "msgs/features.h"
#include "msgs/operation.h"

#define STEP_RECORDS      4096        /* records in one job step or pruning step */
#define PRUNE_PAUSE       (10 * SEC)  /* between rescans of long-lived history */
#define SESSION_TIMEOUT   (600 * SEC) /* time without a change until expiry */
#define SEED_ARENA        (16 * 1024 * 1024)
#define SNAPSHOT_INTERVAL (10 * SEC)   /* between scans for expired snapshots */
#define DOWNTIME_MIN      (3600 * SEC) /* a longer gap in the log means downtime */
#define LEAP_HOLD         (3600 * SEC) /* after a leap that the log cannot discount */
#define DAY               (24 * 3600 * SEC)

/* At format level 1, retention is measured by the wall clock. After downtime, the
 * history is therefore kept for one more day. Every broker checks this at its own
 * startup, because a later leader would see only an active log. */
static void delay_pruning (links_t *links)
{
    uint64_t last = links->registry->directory->clock.time;

    if (links->level < FEATURE_HISTORY_QUEUES && last &&
        clock_wall () > last + DOWNTIME_MIN)
        links->registry->prune_at = links->now + DAY;
}

static void report_role (links_t *links, bool leads)
{
    registry_t *self = links->registry;

    /* A follower learns the incarnation later, with the first entry. */
    if (self->term == links->term && self->leads == leads &&
        self->incarnation == links->incarnation)
        return;
    self->term = links->term;
    self->incarnation = links->incarnation;
    self->leads = leads;
    links->leads = leads && self->directory->seeded;
    self->leader_since = links->now;
    event_t event = {.type = EVENT_ROLE,
                     .u.role = {.leader = leads,
                                .incarnation = links->incarnation,
                                .term = links->term}};
    links_step (links, &event);
}

void maintenance_role_changed (links_t *links)
{
    if (links->role != JOURNAL_LEADER || links->registry->leads)
        report_role (links, false);
    registry_refresh (links);
    links->registry->role_request = links->registry->last_request;
}

/* --- entries from the configuration --- */

static void propose_seed (links_t *links)
{
    if (!founding_is_allowed (links)) {
        links->pending->members_dropped = true; /* the list of workers may change */
        return;
    }
    arena_t *arena = arena_new (SEED_ARENA);
    dfs_error_t err;

    Dfs__OpSeed *seed =
        seed_op (links->config.cluster, upgrade_initial_level (links), arena, &err);
    if (seed && seed_encryption (links->config.cluster, links->config.master_keys, seed,
                                 arena, &err) < 0) {
        log_error ("seed_failed", "err=\"%s\"", err.text);
        if (err.code == DFS_ENOKEY && links->config.master_keys &&
            !links->config.cluster
                 ->master_key_command) /* a command is retried anyway */
            master_keys_reload (links->config.master_keys, NULL);
        links->pending->members_dropped = true; /* the next scan tries again */
    } else if (seed) {
        log_info ("seed", "cluster=%s", links->config.cluster->name);
        pending_propose_internal (links, &seed->base, NULL, false);
    } else
        log_error ("seed_failed", "err=\"%s\"", err.text);
    arena_destroy (&arena);
}

static uint32_t next_member_id (const registry_t *self)
{
    uint32_t id = 0;

    for (size_t i = 0; i < self->directory->n_members; i++) {
        if (self->directory->members[i]->id > id)
            id = self->directory->members[i]->id;
    }
    return id + 1;
}

/* The record describes a worker while it is disconnected, so it must not keep the
 * loopback address after the cluster has grown to several hosts. */
static void propose_move (links_t *links, Dfs__Member member,
                          const cluster_node_t *node)
{
    Dfs__OpMemberSet set = DFS__OP_MEMBER_SET__INIT;

    member.host = node->host;
    member.port = node->port;
    member.location = node->location;
    set.member = &member;
    pending_propose_internal (links, &set.base, NULL, false);
}

static void propose_members (links_t *links, arena_t *arena)
{
    const cluster_t *cluster = links->config.cluster;
    uint32_t id = next_member_id (links->registry);

    for (size_t i = 0; i < cluster->n_workers; i++) {
        const cluster_node_t *node = &cluster->workers[i];
        Dfs__OpMemberSet set = DFS__OP_MEMBER_SET__INIT;
        dfs_error_t err;

        const Dfs__Member *known = registry_worker (links->registry, node->name);
        if (known && cluster_is_loopback (known->host) &&
            !cluster_is_loopback (node->host))
            propose_move (links, *known, node);
        if (known || !seed_allows (node, links->level))
            continue;
        set.member = seed_member (cluster, node, DFS__MEMBER_ROLE__MEMBER_WORKER, id,
                                  arena, &err);
        if (!set.member) {
            log_warn ("member_not_added", "name=%s err=\"%s\"", node->name, err.text);
            continue;
        }
        /* A worker with a different key may reuse the name of a removed one. */
        if (registry_key_removed (links->registry, node->name, set.member->key))
            continue;
        id++;
        log_info ("member_added", "name=%s id=%u", node->name, set.member->id);
        pending_propose_internal (links, &set.base, NULL, false);
    }
}

static void propose_user (links_t *links, Dfs__User *user)
{
    Dfs__OpUserSet set = DFS__OP_USER_SET__INIT;

    set.user = user;
    log_info ("user_entered", "name=%s id=%u key=%d", user->name, user->id,
              user->has_key);
    pending_propose_internal (links, &set.base, NULL, false);
}

/* Proposes the users of the keys directory that the log lacks. With UPDATE_KEYS, it
 * also updates the users whose key file has changed or is gone. */
static void propose_users (links_t *links, arena_t *arena, bool update_keys)
{
    const cluster_t *cluster = links->config.cluster;
    const mail_directory_t *directory = links->registry->directory;
    uint32_t id = 0;
    char **names;
    dfs_error_t err;

    int n = seed_users (cluster, arena, &names, &err);
    for (size_t i = 0; i < directory->n_users; i++) {
        Dfs__User user = *directory->users[i];
        bool has_file = false;
        for (int k = 0; k < n; k++)
            has_file |= strcmp (names[k], user.name) == 0;
        if (user.id > id)
            id = user.id;
        if (update_keys && n >= 0 && !has_file && user.has_key) {
            user.has_key = 0;
            propose_user (links, &user);
        }
    }
    for (int i = 0; i < n; i++) {
        const Dfs__User *old = registry_user (links->registry, names[i]);
        if (old && !update_keys)
            continue;
        Dfs__User *user =
            seed_user (cluster, names[i], old ? old->id : id + 1, arena, &err);
        if (!user ||
            (old && old->has_key == user->has_key && old->key.len == user->key.len &&
             memcmp (old->key.data, user->key.data, old->key.len) == 0))
            continue;
        id += !old;
        propose_user (links, user);
    }
}

void maintenance_import_users (links_t *links)
{
    arena_t *arena = arena_new (SEED_ARENA);

    if (links->level < FEATURE_USERS_IN_LOG)
        propose_users (links, arena, true);
    arena_destroy (&arena);
}

/* --- reports to the core --- */

static void report_member (links_t *links, const Dfs__Member *m)
{
    event_t event = {.type = EVENT_MEMBER};
    core_member_t *out = &event.u.member;

    out->id = m->id;
    snprintf (out->name, sizeof out->name, "%s", m->name);
    snprintf (out->host, sizeof out->host, "%s", m->host);
    snprintf (out->location, sizeof out->location, "%s",
              m->location ? m->location : "");
    out->port = m->port;
    if (m->has_key && m->key.len == sizeof out->key)
        memcpy (out->key, m->key.data, sizeof out->key);
    out->removed = m->removed;
    out->draining = m->draining;
    out->bucket = m->bucket;
    out->maintenance_until = m->maintenance_until_ns;
    links_step (links, &event);
}

static void report_directory (links_t *links)
{
    const mail_directory_t *d = links->registry->directory;

    for (size_t i = 0; i < d->n_policies; i++) {
        const Dfs__Policy *p = d->policies[i];
        const Dfs__Policy *base =
            p->variant_of ? registry_policy_by_id (links->registry, p->variant_of) : p;
        const Dfs__PolicyStorage *storage = base ? base->storage : NULL;
        event_t event = {.type = EVENT_POLICY,
                         .u.policy = {.id = p->id,
                                      .replicas = p->replicas,
                                      .min_replicas = p->min_replicas,
                                      .compress = storage && storage->compress}};

        if (storage)
            event.u.policy.code = (chunk_code_t){
                .k = storage->data_shards,
                .m = storage->parity_shards,
                .match_replicas =
                    p->replicas > storage->accepted_replicas ? p->replicas : 0,
                .after_ns = storage->code_after_ns,
                .bucket = storage->has_bucket_after_ns,
                .bucket_after_ns = storage->bucket_after_ns};
        links_step (links, &event);
    }
    for (size_t i = 0; i < d->n_members; i++) {
        if (d->members[i]->role == DFS__MEMBER_ROLE__MEMBER_WORKER)
            report_member (links, d->members[i]);
    }
}

void maintenance_directory_received (links_t *links, mail_directory_t *mail)
{
    registry_t *self = links->registry;

    bool first = !self->refreshed;
    self->refreshed = true;
    registry_replace (self, mail);
    throttle_update (links);
    links->leads = self->leads && mail->seeded;
    if (mail->asked)
        self->last_reply = mail->asked;
    links->incarnation = mail->incarnation;
    links->bounds = mail->bounds;
    if (mail->level != links->level) {
        log_info ("level", "level=%u", mail->level);
        links->level = mail->level;
        state_check_publish (links);
    }
    keyring_update_users (links);
    if (first)
        delay_pruning (links);
    if (mail->index > links->log_index)
        links->log_index = mail->index;
    links_clock_applied (links, &mail->clock);
    /* A new leader does not know the date until it has the clocks of a quorum. */
    bool current = links->role == JOURNAL_LEADER &&
                   self->last_reply >= self->role_request &&
                   (self->leads || !links->time.no_quorum);
    if (!mail->seeded) {
        if (current && links->pending->internal_members == 0)
            propose_seed (links);
        return;
    }
    report_directory (links);
    report_role (links, current);
    keyring_publish (links);
    maintenance_revoke_links (links);
    registry_reply_to_waiters (links, mail->index);
    if (current && links->pending->internal_members == 0) {
        arena_t *arena = arena_new (SEED_ARENA);
        propose_members (links, arena);
        if (links->level <
            FEATURE_USERS_IN_LOG) /* from level 2 on, only the log defines the users */
            propose_users (links, arena, false);
        arena_destroy (&arena);
        maintenance_rescue_admin (links);
    }
}

/* --- periodic entries --- */

void maintenance_scan (links_t *links)
{
    registry_t *self = links->registry;

    if (links->pending->members_dropped && !links->stopping) {
        links->pending->members_dropped = false;
        registry_refresh (links); /* the missing records are then proposed again */
    }
    if (self->scan_in_flight || !links->leads || links->stopping)
        return;
    mail_chores_t *mail = mail_new (MAIL_CHORES, sizeof *mail);
    mail->idle_before = links_log_time (links) - SESSION_TIMEOUT;
    mail->idle_from = self->idle_from;
    mail->prune_now =
        links->level >= FEATURE_HISTORY_QUEUES || links->now >= self->prune_at
            ? links_log_time (links)
            : 0;
    mail->at = self->prune_from;
    mail->lock_at = self->lock_from;
    mail->room = self->history_space;
    mail->now = links_log_time (links);
    mail->snapshots = links->now >= self->snapshots_at;
    if (mail->snapshots)
        self->snapshots_at = links->now + SNAPSHOT_INTERVAL;
    self->scan_in_flight = true;
    storage_push (links->storage, &mail->head);
}

/* Releases the locks of silent sessions, so that other clients do not wait for a
 * machine that is gone. A session that is unknown here has either exceeded its grace
 * period or been silent since this broker became the leader. */
static void free_locks (links_t *links, const mail_chores_t *mail)
{
    registry_t *self = links->registry;
    uint64_t expired[CHORES_SESSIONS];
    Dfs__OpSessionExpire expire = DFS__OP_SESSION_EXPIRE__INIT;

    self->lock_from = mail->lock_at;
    for (size_t i = 0; i < mail->n_lockers; i++) {
        const session_t *session = clients_get (links->clients, mail->lockers[i]);
        uint64_t last_seen = session ? session->last_seen : 0;

        if (links_time_since (links, last_seen > self->leader_since
                                         ? last_seen
                                         : self->leader_since) >=
            (mail->serves[i] ? FILE_SERVER_GRACE : SESSION_GRACE_NS))
            expired[expire.n_sessions++] = mail->lockers[i];
    }
    if (expire.n_sessions == 0)
        return;
    log_info ("locks_freed", "sessions=%zu", expire.n_sessions);
    expire.sessions = expired;
    expire.has_locks = expire.locks = true;
    pending_propose_internal (links, &expire.base, NULL, false);
}

static void expire (links_t *links, const mail_chores_t *mail)
{
    Dfs__OpSessionExpire expired = DFS__OP_SESSION_EXPIRE__INIT;
    uint64_t ids[CHORES_SESSIONS];

    /* Clients of the previous leader may not have contacted this broker yet, and a
     * leap makes every session seem idle. */
    if (links->now - links->registry->leader_since < SESSION_TIMEOUT ||
        timekeeper_leaped (&links->time, SESSION_TIMEOUT))
        return;
    /* A session that is still known here is only idle. */
    for (size_t i = 0; i < mail->n_sessions; i++) {
        if (!clients_get (links->clients, mail->sessions[i]))
            ids[expired.n_sessions++] = mail->sessions[i];
    }
    if (expired.n_sessions == 0)
        return;
    expired.sessions = ids;
    pending_propose_internal (links, &expired.base, NULL, false);
}

/* Proposes a scheduled snapshot. The snapshot is of the boundary's point in time, even
 * if the proposal is late. */
static void propose_snapshot (links_t *links, const namespace_boundary_t *boundary)
{
    Dfs__OpSnapshot snapshot = DFS__OP_SNAPSHOT__INIT;
    uint32_t policy = boundary->policy;

    snapshot.name = (char *)(uintptr_t)boundary->name;
    snapshot.n_policies = 1;
    snapshot.policies = &policy;
    message_set (&snapshot, at, boundary->index);
    message_set (&snapshot, boundary_ns, boundary->time_ns);
    pending_propose_internal (links, &snapshot.base, NULL, false);
}

void maintenance_scan_done (links_t *links, const mail_chores_t *mail)
{
    registry_t *self = links->registry;

    self->scan_in_flight = false;
    self->idle_from = mail->idle_from; /* so that live sessions do not block the scan */
    if (self->prune_from.len > 0 && mail->at.len == 0)
        self->prune_at = links->now + PRUNE_PAUSE;
    self->prune_from = mail->at;
    self->history_space = mail->room;
    if (self->directory && mail->running > self->directory->running_ns)
        self->directory->running_ns = mail->running;
    if (!links_is_serving (links) || links->pending->internal > 0)
        return;
    free_locks (links, mail);
    if (mail->job) {
        Dfs__OpJobStep step = DFS__OP_JOB_STEP__INIT;

        step.job = mail->job;
        step.max_records = STEP_RECORDS;
        pending_propose_internal (links, &step.base, NULL, false);
    }
    const bool clear = mail->erased && mail->now - mail->erased >=
                                           links->config.cluster->erase_delay_ns;
    if (clear || timekeeper_needs_entry (&links->time)) {
        Dfs__OpSessionExpire empty = DFS__OP_SESSION_EXPIRE__INIT;

        empty.has_clear_traces = empty.clear_traces = clear;
        pending_propose_internal (links, &empty.base, NULL, false);
    }
    /* Expiry and pruning are irreversible, so they must not rely on a wrong clock. */
    if (links_expiry_suspended (links))
        return;
    expire (links, mail);
    /* Below FEATURE_CLOCK_LEAPS, only the leader knows that the date is in doubt. */
    const timekeeper_t *time = &links->time;
    const bool holds = !time->reversible && timekeeper_leaped (time, LEAP_HOLD);
    if (mail->expiry && !holds && time->lead <= LEAP_SMALL_NS) {
        Dfs__OpExpire apply = DFS__OP_EXPIRE__INIT;

        apply.max_records = STEP_RECORDS;
        pending_propose_internal (links, &apply.base, NULL, false);
    }
    if (mail->boundary.index)
        propose_snapshot (links, &mail->boundary);
    if (mail->snapshot[0] && !holds) {
        Dfs__OpSnapshotRemove remove = DFS__OP_SNAPSHOT_REMOVE__INIT;

        remove.name = (char *)(uintptr_t)mail->snapshot;
        pending_propose_internal (links, &remove.base, NULL, false);
        self->snapshots_at = links->now; /* more snapshots may have expired */
    }
    if (mail->prune) {
        Dfs__OpPrune prune = DFS__OP_PRUNE__INIT;

        prune.now_ns = mail->prune_now;
        prune.up_to_time_ns = time->reversible ? UINT64_MAX : prune.now_ns;
        prune.max_records = STEP_RECORDS;
        prune.has_now_ns = prune.has_from = true;
        prune.has_down_to = mail->room.down_to < UINT64_MAX;
        prune.down_to = mail->room.down_to;
        prune.from.len = mail->at.len;
        prune.from.data = (uint8_t *)(uintptr_t)mail->at.key;
        pending_propose_internal (links, &prune.base, NULL, false);
    }
}
