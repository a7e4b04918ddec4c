/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which reads go to followers. The leader names a follower only to a session
 * whose lookups keep alternating with those of several other sessions. Without such
 * contention the leader is the fastest broker, because it never waits for entries to
 * reach its disk. The follower refuses every read that it could serve less well than
 * the leader, and the client then repeats it there. Only the reactor thread uses this
 * module. */
#include <string.h>
#include <sys/param.h>

#include "broker/links/clients/frontend.h"
#include "broker/links/limits/throttle.h"
#include "msgs/features.h"

#define BUSY_GAP       SEC /* a session with a longer pause between lookups is not busy */
#define CONTENTION_MAX 8   /* contended lookups, less the others, until an offer */
#define LAG_MAX        1024 /* committed entries that a follower may lack */

/* Only the leader has the token buckets of the rate limits. */
static bool may_use_follower (links_t *self, const session_t *session)
{
    return throttle_account (self, session)->n == 0;
}

bool frontend_follower_accepts (links_t *self, const session_t *session)
{
    return !self->unfit && !self->suspect && !self->slow && !self->stopping &&
           may_use_follower (self, session);
}

bool frontend_follower_lacks_key (const job_t *job)
{
    if (!job->on_follower || job->answer.body_case != DFS__ENVELOPE__BODY_OPENED)
        return false;
    for (size_t i = 0; i < job->answer.opened->n_results; i++) {
        const Dfs__KeyInfo *key = job->answer.opened->results[i]->key;

        if (key && key->unavailable)
            return true;
    }
    return false;
}

static bool serves_reads (const journal_stats_t *journal, const journal_member_t *m)
{
    return journal_can_succeed (m) && m->level >= FEATURE_FOLLOWER_READS &&
           m->word.locations_complete && m->match + LAG_MAX >= journal->committed;
}

/* Records a lookup of SESSION. Returns true if the session is busy, and three others
 * have sent a lookup since its previous one. */
static bool is_contended (links_t *self, session_t *session)
{
    const size_t n = sizeof self->readers / sizeof *self->readers;
    const bool busy = self->now - session->lookup_at < BUSY_GAP;
    size_t i = 0;

    while (i < n && self->readers[i] != session->id)
        i++;
    memmove (self->readers + 1, self->readers, MIN (i, n - 1) * sizeof *self->readers);
    self->readers[0] = session->id;
    session->lookup_at = self->now;
    return busy && i == n;
}

void frontend_follower_offer (links_t *self, session_t *session, job_t *job)
{
    const char *names[JOURNAL_MEMBERS];
    journal_stats_t journal;
    size_t n = 0;

    if (self->voters < 2 || session->stale)
        return;
    if (is_contended (self, session))
        session->contention++;
    else if (session->contention > 0)
        session->contention--;
    if (session->contention < CONTENTION_MAX)
        return;
    session->contention = 0;
    if (!may_use_follower (self, session))
        return;
    journal_stats (self->journal, &journal);
    for (size_t i = 0; i < journal.n_members; i++)
        if (serves_reads (&journal, &journal.members[i]))
            names[n++] = journal.members[i].name;
    if (n == 0)
        return;
    /* Session IDs are random, and a session keeps its follower. */
    const char *name = names[map_hash (session->id) % n];
    job->answer.read_from = arena_dup (job->out, name, strlen (name));
}
