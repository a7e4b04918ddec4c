/* SPDX-License-Identifier: MPL-2.0 */
/* Gives back what nothing refers to: free chunks are condemned, and when their grace is
 * over their copies are dropped and their records forgotten, each by an entry. What
 * workers have that the namespace does not know goes the same way, slowly, and if there
 * is much of it nothing goes any more until an operator says so. Any doubt stops
 * reclaim. */
#ifndef BROKER_CORE_CHUNKS_RECLAIM_H
#define BROKER_CORE_CHUNKS_RECLAIM_H

#include "broker/core/cluster/members.h"

typedef struct reclaim reclaim_t;

extern const core_part_t reclaim_part;

/* This broker leads. */
void reclaim_begin (core_t *core);
/* An upload ended without a commit that names KEY: nobody may refer to it. IN_FLIGHT:
 * copies of it may still come. */
void reclaim_abandoned (core_t *core, const copykey_t *key, bool in_flight);
/* A worker is there, is not any more, or is synced. */
void reclaim_worker_changed (core_t *core);
/* An entry holds it, or does so no more: looks again at what is to be done. */
void reclaim_wake (core_t *core);
void reclaim_flush (core_t *core);
void reclaim_status (const core_t *core, core_status_t *out);

/* reclaim_unknown.c: looks through what workers have for chunks that the namespace does
 * not know, left over from uploads that nobody remembers. A few are condemned; many
 * mean that the namespace is not what it was, and hold reclaim. */
extern const core_part_t unknown_part;
void reclaim_unknown_begin (core_t *core);
/* The next step, when it is time; returns when that is. Copies born up to FORGIVEN were
 * accepted by an operator. */
uint64_t reclaim_unknown_step (core_t *core, uint64_t accepted);

#endif
