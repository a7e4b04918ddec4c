/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks which brokers have the master keys. A broker without them still votes and
 * serves unencrypted directories, but it hands the leadership to a broker that has
 * them. Only the reactor thread uses this module. */
#ifndef BROKER_LINKS_HEALTH_KEY_CHECK_H
#define BROKER_LINKS_HEALTH_KEY_CHECK_H

#include "broker/links/context.h"

/* The state of the master keys in use. Brokers exchange these values. */
enum key_state {
    KEY_STATE_UNKNOWN,
    KEY_STATE_STORED,
    KEY_STATE_MISSING,
    KEY_STATE_IN_MEMORY
};

/* Requests the keys in force from the key source, and reports the result to the other
 * brokers. The reactor calls this function once a second, and when the keys or the
 * leader may have changed. */
void key_check_update (links_t *links);
/* Describes the keys of each broker in cluster.cfg, in ARENA. */
void key_check_fill_brokers (links_t *links, arena_t *arena, Dfs__MasterKeyReply *out);
/* Returns the state of broker M. WHY explains a key that is only in memory, and a key
 * that this broker lacks. */
enum key_state key_check_state (const links_t *links, const journal_member_t *m,
                                dfs_error_t *why);
/* Returns true if another broker M reports that it lacks a master key in use. */
bool key_check_lacks_key (const journal_member_t *m);

#endif
