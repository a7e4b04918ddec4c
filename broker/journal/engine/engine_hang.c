/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps a broker truthful while one of its threads waits for a disk that hangs.
 *
 * Raft cannot continue until its vote is durable. A helper thread writes the vote, and
 * the engine meanwhile withdraws its role and sends hellos. That happens inside a step
 * of the driver, so this file and the functions that it calls may only read the
 * driver's state. */
#include <stdio.h>
#include <string.h>

#include "broker/journal/engine/journal_private.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "msgs/transport/sock.h"

#define POLL_MS   100
#define LEADER_MS 2000  /* without entries or heartbeats, until a leader is forgotten  \
                         */
#define OWNER_SECONDS 8 /* without journal_beat */

typedef struct vote_job {
    journal_t *journal;
    dfs_error_t *err;
    int code;
    sem_t done;
} vote_job_t;

static void *write_vote (void *arg)
{
    vote_job_t *job = arg;

    job->code = integrity_save_vote (job->journal, job->err);
    sem_post (&job->done);
    return NULL;
}

/* Reports this broker as a follower of LEADER, which may be "". The term stays the last
 * durable one. The engine reports its real role again after the step. */
static void report_leader (journal_t *self, const char *leader)
{
    pthread_mutex_lock (&self->lock);
    const bool changed = strcmp (self->stats.leader, leader) != 0;
    if (changed) {
        self->stats.role = JOURNAL_FOLLOWER;
        snprintf (self->stats.leader, sizeof self->stats.leader, "%s", leader);
    }
    pthread_mutex_unlock (&self->lock);
    if (!changed)
        return;
    if (*leader)
        log_info ("leader_heard", "peer=%s", leader);
    self->role_said = false;
    self->events.role (JOURNAL_FOLLOWER, self->role_term, leader, self->events.arg);
}

/* Removes the oldest message of another broker from the notes, or returns NULL. */
static note_t *take_message (journal_t *self)
{
    note_t **at = &self->notes;

    pthread_mutex_lock (&self->lock);
    while (*at && !(*at)->bytes)
        at = &(*at)->next;
    note_t *note = *at;
    if (note) {
        *at = note->next;
        self->notes_bytes -= note->len;
        if (!*at)
            self->notes_end = at;
    }
    pthread_mutex_unlock (&self->lock);
    return note;
}

/* Reads the hellos of the other brokers, and discards their packets, which Raft
 * repeats. Returns true if a packet came from a leader. */
static bool follow_peers (journal_t *self, uint64_t now)
{
    zmq_pollitem_t items[PEERS_POLL_ITEMS];
    bool from_leader = false;
    note_t *note;

    sock_poll (items, peers_poll_items (self->peers, items), 0);
    peers_work (self->peers, items);
    while ((note = take_message (self))) {
        if (note->kind == NOTE_HELLO)
            brokers_hello (self, note, now);
        if (note->kind == NOTE_PACKET &&
            wire_kind (note->bytes, note->len) == RAFT_APPEND_ENTRIES) {
            report_leader (self, note->name);
            from_leader = true;
        }
        note_free (note);
    }
    return from_leader;
}

static void await_vote (journal_t *self, vote_job_t *job)
{
    uint64_t leader_until = 0;

    for (uint64_t waited = POLL_MS; !thread_sem_wait (&job->done, POLL_MS * MS);
         waited += POLL_MS) {
        const uint64_t now = clock_mono () / MS;

        if (!self->stuck && waited >= self->hang_ms) {
            log_warn ("journal_stuck", "why=\"the Raft vote is not saved yet\"");
            self->stuck = true;
        }
        if (self->stuck && follow_peers (self, now))
            leader_until = now + LEADER_MS;
        if (now >= leader_until)
            report_leader (self, "");
        brokers_tick (self, now);
        if (self->stuck)
            engine_show_members (self, now);
    }
}

int engine_save_vote (journal_t *self, dfs_error_t *err)
{
    vote_job_t job = {.journal = self, .err = err};
    pthread_t thread;

    /* A page fault on the hung disk can even block the start of a thread. */
    if (self->stuck)
        report_leader (self, "");
    sem_init (&job.done, 0, 0);
    /* A hello may replace the driver of a broker that has no log yet. */
    if (self->peers && self->driver && !brokers_empty (self) &&
        thread_start (&thread, 0, write_vote, &job) == 0) {
        await_vote (self, &job);
        pthread_join (thread, NULL);
    } else
        write_vote (&job);
    sem_destroy (&job.done);
    return job.code;
}

void journal_beat (journal_t *self)
{
    atomic_store (&self->owner_checks, 1);
}

/* Checks are counted instead of time, because the process may have been suspended. */
bool engine_owner_hangs (journal_t *self, uint64_t now)
{
    if (atomic_load (&self->owner_checks) > 0 && now >= self->owner_check_at) {
        self->owner_check_at = now + SEC / MS;
        atomic_fetch_add (&self->owner_checks, 1);
    }
    return atomic_load (&self->owner_checks) > OWNER_SECONDS;
}
