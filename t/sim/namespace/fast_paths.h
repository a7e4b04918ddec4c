/* SPDX-License-Identifier: MPL-2.0 */
/* Lets a simulation of the namespace use carried chunks and tentative entries. These
 * functions draw no random numbers, so they do not change the sequence of a seed. */
#ifndef T_SIM_NAMESPACE_FAST_PATHS_H
#define T_SIM_NAMESPACE_FAST_PATHS_H

#include "broker/namespace/db/tentative.h"
#include "t/unit/broker/namespace/ns_fixture.h"

/* Makes the commit or write OP carry its chunks, and returns their number. With REHASH,
 * they get the digests of their bytes, which fsck verifies. */
size_t fast_carry (arena_t *arena, Dfs__Op *op, bool rehash);
/* Returns true if the namespace has the bytes of the chunk KEY. */
bool fast_is_carried (ns_fixture_t *fx, const copykey_t *key);
/* Returns the report that workers have stored a few of the carried chunks. */
Dfs__OpOffloaded *fast_offload (ns_fixture_t *fx, arena_t *arena);

/* Settles the previous entry, and applies ENTRY tentatively if a leader may do so. */
Dfs__OpResult *fast_apply (ns_fixture_t *fx, tentative_t *tentative, Dfs__Entry *entry);
/* These enclose the lookups of another session. The second one returns true if their
 * reply would wait for the commit. */
void fast_begin_lookup (ns_fixture_t *fx, tentative_t *tentative);
bool fast_lookup_waits (ns_fixture_t *fx, const tentative_t *tentative);

#endif
