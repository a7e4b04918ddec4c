/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the hash comparison. The newest index on which a majority agrees decides
 * the verdict. A voter that agrees at one index also supports the earlier ones. */
#include "broker/links/health/hash_votes.h"

#include <string.h>

static bool same (const uint8_t a[16], const uint8_t b[16])
{
    return memcmp (a, b, 16) == 0;
}

void hash_votes_add (hash_votes_t *self, uint64_t index, const uint8_t own[16],
                     const uint8_t logged[16])
{
    /* An index that is listed twice would count its voters twice. */
    if (index <= hash_votes_latest (self)->index)
        return;
    hash_vote_t *vote = &self->own[self->n_own++ % HASH_VOTES_KEPT];

    vote->index = index;
    memcpy (vote->hash, own, sizeof vote->hash);
    if (!same (own, logged))
        self->mismatch_index = index;
}

const hash_vote_t *hash_votes_latest (const hash_votes_t *self)
{
    return &self->own[(self->n_own + HASH_VOTES_KEPT - 1) % HASH_VOTES_KEPT];
}

/* Returns how many of OTHERS report HASH for INDEX. */
static size_t count_votes (const hash_vote_t *others, size_t n, uint64_t index,
                           const uint8_t hash[16])
{
    size_t sum = 0;

    for (size_t i = 0; i < n; i++)
        sum += others[i].index == index && same (others[i].hash, hash);
    return sum;
}

enum hash_verdict hash_votes_verdict (hash_votes_t *self, const hash_vote_t *others,
                                      size_t n)
{
    size_t majority = (n + 1) / 2 + 1, agreeing = 1;
    size_t kept = self->n_own < HASH_VOTES_KEPT ? self->n_own : HASH_VOTES_KEPT;

    for (size_t back = 1; back <= kept; back++) {
        const hash_vote_t *own = &self->own[(self->n_own - back) % HASH_VOTES_KEPT];

        agreeing += count_votes (others, n, own->index, own->hash);
        if (agreeing >= majority) {
            if (own->index > self->confirmed)
                self->confirmed = own->index;
            if (own->index >= self->mismatch_index)
                self->mismatch_index = 0;
            break;
        }
        for (size_t i = 0; i < n; i++) {
            if (others[i].index == own->index &&
                count_votes (others, n, own->index, others[i].hash) >= majority)
                return HASH_DIVERGED;
        }
    }
    return self->mismatch_index ? HASH_SUSPECT : HASH_OK;
}

bool hash_votes_differs (const hash_votes_t *self, const hash_vote_t *vote)
{
    for (size_t i = 0; vote->index && i < HASH_VOTES_KEPT; i++) {
        if (self->own[i].index == vote->index)
            return !same (self->own[i].hash, vote->hash);
    }
    return false;
}
