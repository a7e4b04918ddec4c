/* SPDX-License-Identifier: MPL-2.0 */
/* The journal's calls: what they want is put before the engine. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "common/clock.h"
#include "common/units.h"
#include "msgs/transport/sock.h"

#include "broker/journal/engine/journal_private.h"

#define TRAILING     16384
#define ELECTION_MS  300
#define HEARTBEAT_MS 50
#define HANG_MS      5000
#define SELF_ID      1
#define LOG_BYTES    (2ull * 1024 * 1024 * 1024)

static void release (journal_t *self)
{
    lane_destroy (&self->lane);
    peers_destroy (&self->peers);
    datagrams_destroy (&self->datagrams);
    writer_destroy (&self->writer);
    reader_destroy (&self->reader);
    raft_driver_destroy (&self->driver);
    wal_close (&self->wal);
    integrity_close (self);
    queue_release (&self->queues[0]);
    queue_release (&self->queues[1]);
    while (self->notes) {
        note_t *note = self->notes;
        self->notes = note->next;
        note_free (note);
    }
    mailbox_destroy (&self->wakeups, NULL);
    pthread_mutex_destroy (&self->lock);
    free (self);
}

static void init (journal_t *self, const journal_config_t *config)
{
    pthread_mutex_init (&self->lock, NULL);
    self->wakeups = mailbox_new ();
    self->events = config->events;
    self->id = config->id ? config->id : SELF_ID;
    snprintf (self->name, sizeof self->name, "%s", config->name ? config->name : "");
    snprintf (self->version, sizeof self->version, "%s",
              config->version ? config->version : "");
    self->level = config->level ? config->level : 1;
    self->trailing = config->trailing ? config->trailing : TRAILING;
    self->log_bytes = config->log_bytes ? config->log_bytes : LOG_BYTES;
    self->pinned = self->space_bytes = UINT64_MAX;
    self->hang_ms = config->hang_ms ? config->hang_ms : HANG_MS;
    self->window_bytes = config->window_bytes;
    self->election_ms = config->election_ms ? config->election_ms : ELECTION_MS;
    self->heartbeat_ms = config->heartbeat_ms ? config->heartbeat_ms : HEARTBEAT_MS;
    self->memory_durability = config->memory_durability;
    self->filling = &self->queues[0];
    self->notes_end = &self->notes;
    self->start_applied = config->applied;
    atomic_init (&self->applied, config->applied);
    self->role = JOURNAL_FOLLOWER;
    size_t n = config->peers.n < JOURNAL_MEMBERS ? config->peers.n : JOURNAL_MEMBERS;
    known_t brokers[JOURNAL_MEMBERS] = {0};
    for (size_t i = 0; i < n; i++) {
        snprintf (brokers[i].name, sizeof brokers[i].name, "%s",
                  config->peers.brokers[i].name);
        memcpy (brokers[i].key, config->peers.brokers[i].key, sizeof brokers[i].key);
    }
    brokers_set (self, brokers, n);
    self->alone = n <= 1;
}

/* A broker in a list of several hears the others; so does one that is alone in its list
 * and has a set of several in its log: they may come back. */
static int start_peers (journal_t *self, const journal_config_t *config,
                        dfs_error_t *err)
{
    if (!config->peers.zmq || !config->peers.address)
        return DFS_OK;
    self->peers = peers_new (&(peers_config_t){.peers = config->peers,
                                               .name = self->name,
                                               .received = engine_received,
                                               .arg = self},
                             err);
    if (!self->peers)
        return err->code;
    if (config->peers.secret && config->peers.secret->secure)
        self->datagrams = datagrams_new (config->peers.bind, peers_port (self->peers));
    self->lane = lane_new (&(lane_config_t){.data = self->data,
                                            .dir = self->dir,
                                            .name = self->name,
                                            .peers = self->peers,
                                            .hooks = config->peers,
                                            .fetched = engine_fetched,
                                            .fatal = engine_write_failed,
                                            .arg = self},
                           err);
    return self->lane ? DFS_OK : err->code;
}

static int start_disk (journal_t *self, dfs_error_t *err)
{
    self->writer = writer_new (&(writer_config_t){.wal = self->wal,
                                                  .dir = self->dir,
                                                  .witness = self->witness,
                                                  .done = engine_written,
                                                  .point_done = engine_point_done,
                                                  .failed = engine_write_failed,
                                                  .arg = self},
                               err);
    if (!self->writer)
        return err->code;
    self->reader = reader_new (
        &(reader_config_t){.wal = self->wal, .ready = engine_read_ready, .arg = self},
        err);
    return self->reader ? DFS_OK : err->code;
}

journal_t *journal_open (const journal_config_t *config, dfs_error_t *err)
{
    dfs_error_t local;
    err = err ? err : &local;
    journal_t *self = calloc (1, sizeof *self);
    if (!self)
        abort ();
    init (self, config);
    int rc = journal_open_log (self, config, err);
    if (rc == DFS_OK) {
        self->stats.term = self->vote.term;
        self->stats.first_index = wal_first (self->wal);
        self->stats.last_index = wal_last (self->wal);
        rc = start_disk (self, err);
        if (rc == DFS_OK)
            rc = start_peers (self, config, err);
    }
    if (rc == DFS_OK) {
        rc = pthread_create (&self->thread, NULL, engine_main, self);
        if (rc != 0) {
            errno = rc;
            rc = fail_errno (err, "cannot start the journal thread");
        }
    }
    if (rc != DFS_OK) {
        release (self);
        return NULL;
    }
    return self;
}

void journal_close (journal_t **self_p)
{
    journal_t *self = *self_p;
    if (!self)
        return;
    pthread_mutex_lock (&self->lock);
    self->stop = true;
    engine_unlock (self, true);
    pthread_join (self->thread, NULL);
    release (self);
    *self_p = NULL;
}

/* --- proposals and reads --- */

/* Why a batch of WEIGHT bytes is not taken now. The lock is held. */
static int admit (journal_t *self, size_t weight, bool stuck, dfs_error_t *err)
{
    size_t in_flight = queue_weight (self->filling) + self->taken + self->in_flight;
    if (self->failed.code)
        return fail (err, self->failed.code, "%s", self->failed.text);
    if (self->stats.role != JOURNAL_LEADER)
        return fail (err, DFS_ENOTLEADER, "this broker is not the leader");
    if (stuck)
        return fail (err, DFS_ENOSPC, "no space for another journal segment");
    if (weight > IN_FLIGHT)
        return fail (err, DFS_ETOOBIG,
                     "a batch of %zu bytes is too large for the journal", weight);
    if (in_flight + weight > IN_FLIGHT)
        return fail (err, DFS_EAGAIN,
                     "the journal is busy: %zu bytes are waiting to be committed",
                     in_flight);
    return DFS_OK;
}

int journal_propose (journal_t *self, const journal_proposal_t *proposals, size_t n,
                     dfs_error_t *err)
{
    size_t most = wal_max_len (self->wal), weight = 0;
    most = most < ENTRY_MAX ? most : ENTRY_MAX;
    for (size_t i = 0; i < n; i++) {
        if (proposals[i].len > most)
            return fail (err, DFS_ETOOBIG, "a log entry of %zu bytes is too large",
                         proposals[i].len);
        weight += proposals[i].len + QUEUE_OVERHEAD;
    }
    bool stuck = writer_stuck (self->writer);
    pthread_mutex_lock (&self->lock);
    int rc = admit (self, weight, stuck, err);
    for (size_t i = 0; rc == DFS_OK && i < n; i++)
        queue_push (self->filling, &proposals[i]);
    engine_unlock (self, rc == DFS_OK);
    return rc;
}

void journal_read_point (journal_t *self, uint64_t cookie)
{
    pthread_mutex_lock (&self->lock);
    queue_push_read (self->filling, cookie);
    engine_unlock (self, true);
}

void journal_applied (journal_t *self, uint64_t index)
{
    atomic_store (&self->applied, index);
    atomic_store (&self->trims, true);
    const uint64_t bytes = wal_bytes (self->wal);
    const bool stuck = writer_stuck (self->writer);
    pthread_mutex_lock (&self->lock);
    if (stuck || bytes > MAX (self->log_bytes, self->state_bytes) ||
        index >= self->stats.point + self->trailing)
        self->point_due = true;
    engine_unlock (self, self->point_due || self->full);
}

void journal_retain (journal_t *self, uint64_t index)
{
    const uint64_t applied = atomic_load (&self->applied);

    pthread_mutex_lock (&self->lock);
    log_retention_add (&self->retention, MIN (index, applied), clock_mono () / MS);
    pthread_mutex_unlock (&self->lock);
}

void journal_pin (journal_t *self, uint64_t index, uint64_t cleared)
{
    atomic_store (&self->cleared, cleared);
    pthread_mutex_lock (&self->lock);
    self->pinned = index;
    pthread_mutex_unlock (&self->lock);
    atomic_store (&self->trims, true);
}

void journal_measure (journal_t *self, uint64_t state_bytes)
{
    const uint64_t bytes = wal_bytes (self->wal);
    struct statvfs st;
    const uint64_t space = statvfs (self->dir, &st) == 0
                               ? (bytes + (uint64_t)st.f_bavail * st.f_frsize) / 2
                               : UINT64_MAX;

    pthread_mutex_lock (&self->lock);
    self->state_bytes = state_bytes;
    self->space_bytes = space;
    pthread_mutex_unlock (&self->lock);
}

int journal_sync (journal_t *self, dfs_error_t *err)
{
    return wal_sync (self->wal, err);
}

int journal_read (journal_t *self, uint64_t from, uint64_t to, size_t max,
                  void (*each) (const journal_entry_t *entry, void *arg), void *arg,
                  dfs_error_t *err)
{
    wal_entries_t read;
    int rc = wal_read (self->wal, from, to, max, &read, err);
    if (rc == DFS_EPRUNED)
        return fail (err, DFS_ENOENT, "log entry %llu is no longer kept",
                     (unsigned long long)from);
    if (rc != DFS_OK)
        return rc;
    for (size_t i = 0; i < read.n; i++) {
        const wal_entry_t *e = &read.entries[i];
        bool command = e->type == RECORD_COMMAND;
        each (&(journal_entry_t){e->index, e->term, command ? e->data : NULL,
                                 command ? e->len : 0, 0, JOURNAL_COMMITTED},
              arg);
    }
    wal_entries_free (&read);
    return DFS_OK;
}

void journal_say (journal_t *self, const journal_word_t *word)
{
    pthread_mutex_lock (&self->lock);
    const bool new_hash = word->index != self->word.index;
    self->word = *word;
    pthread_mutex_unlock (&self->lock);
    if (new_hash)
        engine_tell (self, engine_note_new (NOTE_HASH, NULL));
}

void journal_stats (journal_t *self, journal_stats_t *out)
{
    pthread_mutex_lock (&self->lock);
    *out = self->stats;
    pthread_mutex_unlock (&self->lock);
}

/* --- other brokers --- */

void journal_brokers (journal_t *self, const journal_broker_t *brokers, size_t n)
{
    if (!self->peers)
        return;
    peers_set (self->peers, brokers, n);
    note_t *note = engine_note_new (NOTE_BROKERS, NULL);
    note->brokers = calloc (n + 1, sizeof *note->brokers);
    if (!note->brokers)
        abort ();
    note->n = n < JOURNAL_MEMBERS ? n : JOURNAL_MEMBERS;
    for (size_t i = 0; i < note->n; i++) {
        snprintf (note->brokers[i].name, sizeof note->brokers[i].name, "%s",
                  brokers[i].name);
        memcpy (note->brokers[i].key, brokers[i].key, sizeof note->brokers[i].key);
    }
    engine_tell (self, note);
}

uint16_t journal_port (const journal_t *self)
{
    return self->peers ? peers_port (self->peers) : 0;
}

bool journal_key_refused (const journal_t *self)
{
    return self->peers && peers_key_refused (self->peers);
}

void journal_transfer (journal_t *self, const char *name, uint64_t cookie)
{
    note_t *note = engine_note_new (NOTE_TRANSFER, name);
    note->cookie = cookie;
    engine_tell (self, note);
}

void journal_replace (journal_t *self, const char *old, const char *fresh,
                      uint64_t cookie)
{
    note_t *note = engine_note_new (NOTE_REPLACE, old);
    snprintf (note->fresh, sizeof note->fresh, "%s", fresh ? fresh : "");
    note->cookie = cookie;
    engine_tell (self, note);
}
