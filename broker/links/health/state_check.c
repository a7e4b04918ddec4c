/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the comparison of namespace hashes and clocks. The decisions are made in
 * hash_votes.c and timekeeper.c. */
#include "broker/links/health/state_check.h"

#include <inttypes.h>
#include <string.h>

#include "broker/links/proposals/pending.h"
#include "common/daemon/incidents.h"
#include "common/daemon/recheck.h"
#include "common/hash/digest.h"

#define HASH_INTERVAL (2 * SEC)

/* --- the namespace --- */

void state_check_publish (links_t *links)
{
    state_check_t *self = links->check;
    journal_word_t word = {.level = (uint8_t)links->level,
                           .unfit = links->unfit,
                           .hangs = links->stalled,
                           .full = links->disk_full,
                           .cannot_restart = self->cannot_restart,
                           .damage_repeats = self->damage_repeats,
                           .recheck_stalled = self->recheck_stalled,
                           .lacks_cache = self->lacks_cache,
                           .locations_complete = self->locations_complete,
                           .relays_fail = self->relays_fail,
                           .traffic_mbit = self->traffic.mbit,
                           .connectivity = self->connectivity,
                           .reads = (uint32_t)self->reads,
                           .master_key = links->key_word};

    if (self->votes.n_own > 0) {
        const hash_vote_t *own =
            &self->votes.own[(self->votes.n_own - 1) % HASH_VOTES_KEPT];
        word.index = own->index;
        memcpy (word.hash, own->hash, sizeof word.hash);
    }
    journal_say (links->journal, &word);
}

static void update_fitness (links_t *links)
{
    state_check_t *self = links->check;
    bool unfit =
        links->voters > 1 && (links->corrupt || self->diverged || self->suspect);

    if (links->corrupt || self->diverged)
        storage_condemn (links->storage, links->corrupt
                                             ? "metadata records are corrupt on disk"
                                             : "the metadata differs from that of a "
                                               "majority of the brokers");
    if (unfit == links->unfit)
        return;
    links->unfit = unfit;
    if (unfit)
        log_error ("namespace_differs",
                   "index=%" PRIu64 " why=\"%s\" err=\"this broker will not lead or "
                   "serve requests\"",
                   links->log_index,
                   links->corrupt ? "metadata records are corrupt on disk"
                   : self->diverged
                       ? "the metadata differs from that of a majority of the brokers"
                       : "the metadata does not match the hash recorded in the log");
    else
        log_info ("namespace_agrees", "index=%" PRIu64, links->log_index);
    storage_doubt (links->storage, unfit);
    state_check_publish (links);
}

void state_check_applied (links_t *links, const mail_applied_t *mail)
{
    state_check_t *self = links->check;
    const namespace_check_t *check = &mail->check;

    self->index = mail->index;
    memcpy (self->hash, mail->hash, sizeof self->hash);
    if (check->index == 0)
        return;
    hash_votes_add (&self->votes, check->index, check->own, check->said);
    if (memcmp (check->own, check->said, sizeof check->own) != 0) {
        char own[33], said[33];
        digest_hex (check->own, 16, own);
        digest_hex (check->said, 16, said);
        log_warn ("hash_differs", "index=%" PRIu64 " hash=%s log=%s", check->index, own,
                  said);
    }
    state_check_publish (links);
    state_check_tick (links);
}

void state_check_disk_result (links_t *links, const mail_checked_t *mail)
{
    state_check_t *self = links->check;

    if (mail->replaced) {
        memset (&self->votes, 0, sizeof self->votes);
        links->corrupt = self->diverged = self->suspect = false;
    } else if (mail->altered) {
        if (!links->corrupt)
            log_error ("namespace_altered",
                       "err=\"metadata records are corrupt on disk\"");
        links->corrupt = true;
    } else
        links->corrupt = false;
    update_fitness (links);
}

/* Proposes the current hash, unless the namespace has not changed since the last hash
 * entry. */
static void propose_hash (links_t *links)
{
    state_check_t *self = links->check;
    const pending_t *pending = links->pending;

    if (!links_is_serving (links) || links->voters < 2 || pending->hash_in_flight ||
        self->index <= pending->last_hash_entry ||
        links->now - self->proposed_at < HASH_INTERVAL)
        return;
    self->proposed_at = links->now;
    pending_propose_hash (links, self->index, self->hash);
}

/* --- time --- */

static void compare_clocks (links_t *links, const journal_stats_t *journal)
{
    int64_t offsets[JOURNAL_MEMBERS];
    size_t n = 0, voters = 0;

    for (size_t i = 0; i < journal->n_members; i++) {
        const journal_member_t *m = &journal->members[i];

        voters += m->part == JOURNAL_VOTER;
        if (m->part == JOURNAL_VOTER && !m->self && m->clock_known)
            offsets[n++] = m->clock_off_ns;
    }
    /* There are no voters while the journal is still starting. */
    if (voters == 0 || !timekeeper_compare (&links->time, offsets, n, voters))
        return;
    if (links->time.ahead)
        log_error ("clock_differs", "seconds=%lld",
                   (long long)(links->time.ahead / (int64_t)SEC));
    else
        log_info ("clock_agrees", "seconds=0");
}

void state_check_compare_clocks (links_t *links)
{
    journal_stats_t journal;

    journal_stats (links->journal, &journal);
    compare_clocks (links, &journal);
}

void state_check_tick (links_t *links)
{
    state_check_t *self = links->check;
    hash_vote_t others[JOURNAL_MEMBERS] = {0};
    journal_stats_t journal;
    size_t n = 0;
    bool votes = false;

    journal_stats (links->journal, &journal);
    compare_clocks (links, &journal);
    if (self->damage_repeats != incidents_repeated ()) {
        self->damage_repeats = !self->damage_repeats;
        state_check_publish (links);
    }
    const bool could_not_restart = self->cannot_restart;
    const bool was_stalled = self->recheck_stalled;
    self->recheck_stalled = recheck_stalled ();
    self->cannot_restart = recheck_trouble (NULL, 0);
    const bool lacked_cache = self->lacks_cache;
    self->lacks_cache = storage_lacks_cache (links->storage);
    const uint32_t traffic = self->traffic.mbit;
    if (traffic_mbit (&self->traffic, links->now) != traffic ||
        self->cannot_restart != could_not_restart ||
        self->recheck_stalled != was_stalled || self->lacks_cache != lacked_cache)
        state_check_publish (links);
    for (size_t i = 0; i < journal.n_members; i++) {
        const journal_member_t *m = &journal.members[i];

        if (m->part != JOURNAL_VOTER)
            continue;
        votes |= m->self;
        if (m->self)
            continue;
        /* A broker that knows that it is unfit has no vote. */
        others[n].index = m->word.unfit ? 0 : m->word.index;
        memcpy (others[n].hash, m->word.hash, sizeof others[n].hash);
        n++;
    }
    if (votes) {
        enum hash_verdict verdict = hash_votes_verdict (&self->votes, others, n);
        self->diverged |= verdict == HASH_DIVERGED;
        self->suspect = verdict == HASH_SUSPECT;
        update_fitness (links);
    }
    propose_hash (links);
}

/* --- status notes --- */

char *state_check_broker_note (const links_t *links, const journal_member_t *m)
{
    const state_check_t *self = links->check;
    hash_vote_t word = {.index = m->word.index};

    memcpy (word.hash, m->word.hash, sizeof word.hash);
    if (m->word.unfit || (m->self && links->unfit))
        return links_printf (
            links,
            "the metadata of broker %s is damaged or differs from that of the other "
            "brokers: the broker will not lead or serve requests until it is repaired",
            m->name);
    if (!m->self && hash_votes_differs (&self->votes, &word))
        return links_printf (links,
                             "the metadata of broker %s differs from this broker's "
                             "after log entry %" PRIu64,
                             m->name, word.index);
    return NULL;
}
