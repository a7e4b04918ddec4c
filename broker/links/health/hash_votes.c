/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/links/health/hash_votes.h"

#include <string.h>

static bool same (const uint8_t a[16], const uint8_t b[16])
{
    return memcmp (a, b, 16) == 0;
}

void hash_votes_add (hash_votes_t *self, uint64_t index, const uint8_t own[16],
                     const uint8_t said[16])
{
    hash_vote_t *word = &self->own[self->n_own++ % HASH_VOTES_KEPT];

    word->index = index;
    memcpy (word->hash, own, sizeof word->hash);
    if (!same (own, said))
        self->doubted = index;
}

/* How many of OTHERS say HASH after INDEX. */
static size_t count (const hash_vote_t *others, size_t n, uint64_t index,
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
    size_t majority = (n + 1) / 2 + 1;
    size_t kept = self->n_own < HASH_VOTES_KEPT ? self->n_own : HASH_VOTES_KEPT;

    for (size_t back = 1; back <= kept; back++) {
        const hash_vote_t *own = &self->own[(self->n_own - back) % HASH_VOTES_KEPT];

        if (1 + count (others, n, own->index, own->hash) >= majority) {
            if (own->index >= self->doubted)
                self->doubted = 0;
            break;
        }
        for (size_t i = 0; i < n; i++) {
            if (others[i].index == own->index &&
                count (others, n, own->index, others[i].hash) >= majority)
                return HASH_DIVERGED;
        }
    }
    return self->doubted ? HASH_SUSPECT : HASH_OK;
}

bool hash_votes_differs (const hash_votes_t *self, const hash_vote_t *word)
{
    for (size_t i = 0; word->index && i < HASH_VOTES_KEPT; i++) {
        if (self->own[i].index == word->index)
            return !same (self->own[i].hash, word->hash);
    }
    return false;
}
