/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the comparison of namespace hashes and clocks. The decisions are made in
 * hash_votes.c and timekeeper.c. */
#include "broker/links/health/state_check.h"

#include <inttypes.h>
#include <string.h>

#include "broker/links/membership/registry.h"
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
                           .disk_low = self->disk_low,
                           .locations_complete = self->locations_complete,
                           .locations_fail = self->locations_fail,
                           .relays_fail = self->relays_fail,
                           .traffic_mbit = self->traffic.mbit,
                           .connectivity = self->connectivity,
                           .reads = (uint32_t)self->reads,
                           .master_key = links->key_word};

    const hash_vote_t *own = hash_votes_latest (&self->votes);

    word.index = own->index;
    memcpy (word.hash, own->hash, sizeof word.hash);
    journal_say (links->journal, &word);
}

static void update_fitness (links_t *links)
{
    state_check_t *self = links->check;
    bool unfit = links->voters > 1 && (links->corrupt || self->diverged);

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
                   links->corrupt
                       ? "metadata records are corrupt on disk"
                       : "the metadata differs from that of a majority of the brokers");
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
    if (check->index == 0) {
        if (self->reported < self->wanted)
            state_check_count_votes (links);
        return;
    }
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
        links->corrupt = self->diverged = links->suspect = false;
    } else if (mail->altered) {
        if (!links->corrupt)
            log_error ("namespace_altered",
                       "err=\"metadata records are corrupt on disk\"");
        links->corrupt = true;
    } else
        links->corrupt = false;
    update_fitness (links);
}

/* --- votes --- */

static void propose_hash (links_t *links, uint64_t interval)
{
    state_check_t *self = links->check;

    if (!links_is_serving (links) || links->voters < 2 || self->index == 0 ||
        links->pending->hash_in_flight || links->now - self->proposed_at < interval)
        return;
    self->proposed_at = links->now;
    pending_propose_hash (links, self->index, self->hash);
}

void state_check_probe_log (links_t *links)
{
    propose_hash (links, HASH_INTERVAL);
}

/* Returns true unless the latest vote is decided, covers everything but its own entry,
 * and no broker has started since. */
static bool needs_vote (const state_check_t *self, const journal_stats_t *journal)
{
    for (size_t i = 0; i < journal->n_members; i++)
        if (journal_can_succeed (&journal->members[i]) &&
            journal->members[i].word.index == 0)
            return true;
    return self->index > self->votes.confirmed + 1;
}

/* Reports the progress of a confirmation that the core awaits. The next vote begins as
 * soon as the previous one is decided, so the majority sets the pace. */
static void serve_core (links_t *links, uint64_t confirmed)
{
    state_check_t *self = links->check;

    if (self->reported >= self->wanted || links->corrupt || links->unfit)
        return;
    if (confirmed > self->reported) {
        event_t event = {.type = EVENT_CONFIRMED, .u.confirmed = confirmed};

        self->reported = confirmed;
        links_step (links, &event);
    }
    if (confirmed < self->wanted && self->wanted <= self->index)
        propose_hash (links, confirmed == hash_votes_latest (&self->votes)->index
                                 ? 0
                                 : HASH_INTERVAL);
}

/* The vote of an unfit broker counts too. A hash cannot match by accident, and earlier
 * releases declare themselves unfit as soon as they differ from the leader. */
void state_check_count_votes (links_t *links)
{
    state_check_t *self = links->check;
    hash_vote_t others[JOURNAL_MEMBERS] = {0};
    journal_stats_t journal;
    size_t n = 0;

    journal_stats (links->journal, &journal);
    if (journal.part != JOURNAL_VOTER)
        return;
    for (size_t i = 0; i < journal.n_members; i++) {
        const journal_member_t *m = &journal.members[i];

        if (m->part != JOURNAL_VOTER || m->self)
            continue;
        others[n].index = m->word.index;
        memcpy (others[n].hash, m->word.hash, sizeof others[n].hash);
        n++;
    }
    const enum hash_verdict verdict = hash_votes_verdict (&self->votes, others, n);

    self->diverged |= verdict == HASH_DIVERGED;
    links->suspect = verdict == HASH_SUSPECT;
    update_fitness (links);
    serve_core (links, n == 0 ? links->log_index : self->votes.confirmed);
}

void state_check_confirm (links_t *links, uint64_t index)
{
    links->check->wanted = index;
    links->check->reported = 0; /* the core forgets confirmations with its term */
    state_check_count_votes (links);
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
    if (voters == 0)
        return;
    const bool had_no_quorum = links->time.no_quorum;
    const bool changed = timekeeper_compare (&links->time, offsets, n, voters);
    /* A new leader that has waited for the clocks serves with its next directory. */
    if (had_no_quorum && !links->time.no_quorum && links->role == JOURNAL_LEADER)
        registry_refresh (links);
    if (!changed)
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
    journal_stats_t journal;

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
    const bool was_low = self->disk_low;
    self->disk_low = storage_disk_low (links->storage);
    const uint32_t traffic = self->traffic.mbit;
    if (traffic_mbit (&self->traffic, links->now) != traffic ||
        self->cannot_restart != could_not_restart || self->disk_low != was_low ||
        self->recheck_stalled != was_stalled || self->lacks_cache != lacked_cache)
        state_check_publish (links);
    state_check_count_votes (links);
    if (needs_vote (self, &journal))
        propose_hash (links, HASH_INTERVAL);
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
        return links_printf (
            links,
            "the metadata of broker %s differs from this broker's "
            "after log entry %" PRIu64 "%s",
            m->name, word.index,
            word.index <= self->votes.confirmed
                ? ""
                : "; no chunk is deleted until a majority decides "
                  "which is right, so start all brokers and replace none");
    return NULL;
}
