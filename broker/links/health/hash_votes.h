/* SPDX-License-Identifier: MPL-2.0 */
/* Which broker's state machine is not like the others': what each says its hash was
 * after an entry that all have applied. Pure; one thread. */
#ifndef BROKER_LINKS_HEALTH_HASH_VOTES_H
#define BROKER_LINKS_HEALTH_HASH_VOTES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HASH_VOTES_KEPT 32 /* of this broker, kept for others that come later */

typedef struct hash_vote {
    uint64_t index; /* 0: none */
    uint8_t hash[16];
} hash_vote_t;

typedef struct hash_votes {
    hash_vote_t own[HASH_VOTES_KEPT]; /* by number modulo HASH_VOTES_KEPT */
    size_t n_own;
    uint64_t doubted; /* the log said another hash after this; 0: nothing like that */
} hash_votes_t;

enum hash_verdict {
    HASH_OK,
    HASH_SUSPECT, /* not like the log, and no majority has spoken */
    HASH_DIVERGED,   /* a majority agrees on something else */
};

/* An entry said that the hash after INDEX is SAID; here it is OWN. */
void hash_votes_add (hash_votes_t *self, uint64_t index, const uint8_t own[16],
                     const uint8_t said[16]);
/* What the N other voters said last (index 0: nothing) makes of this broker, which is
 * one voter more. */
enum hash_verdict hash_votes_verdict (hash_votes_t *self, const hash_vote_t *others,
                                    size_t n);
/* True when WORD is not what this broker had after the same entry. */
bool hash_votes_differs (const hash_votes_t *self, const hash_vote_t *word);

#endif
