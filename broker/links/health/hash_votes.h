/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether this broker's namespace has diverged, by comparing the state hashes
 * that the brokers report for the same log index. The module performs no I/O and has no
 * lock, so only one thread may use an instance. */
#ifndef BROKER_LINKS_HEALTH_HASH_VOTES_H
#define BROKER_LINKS_HEALTH_HASH_VOTES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HASH_VOTES_KEPT 32 /* own hashes, kept for comparison with slower brokers */

typedef struct hash_vote {
    uint64_t index; /* 0: no vote */
    uint8_t hash[16];
} hash_vote_t;

typedef struct hash_votes {
    hash_vote_t own[HASH_VOTES_KEPT]; /* ring buffer, indexed by n_own */
    size_t n_own;
    uint64_t mismatch_index; /* index of an unresolved mismatch with the log, or 0 */
    uint64_t confirmed;      /* a majority had this state at or after that entry */
} hash_votes_t;

enum hash_verdict {
    HASH_OK,
    HASH_SUSPECT,  /* differs from the log, and no majority has decided */
    HASH_DIVERGED, /* a majority agrees on a different hash */
};

/* Records this broker's hash OWN after the entry INDEX. LOGGED is the hash that the log
 * records for that index. */
void hash_votes_add (hash_votes_t *self, uint64_t index, const uint8_t own[16],
                     const uint8_t logged[16]);
/* Returns this broker's latest vote, whose index is 0 if there is none. */
const hash_vote_t *hash_votes_latest (const hash_votes_t *self);
/* Judges this broker's namespace against the latest votes of the N other voters. This
 * broker counts as one more voter, and a vote with index 0 is an abstention. The call
 * also advances `confirmed`. */
enum hash_verdict hash_votes_verdict (hash_votes_t *self, const hash_vote_t *others,
                                      size_t n);
/* Returns true if this broker had a different hash than VOTE after the same entry. */
bool hash_votes_differs (const hash_votes_t *self, const hash_vote_t *vote);

#endif
