/* SPDX-License-Identifier: MPL-2.0 */
/* Admits small chunks to the metadata log, and moves them from there to workers
 * (doc/design/carried-chunks.md). The table of carried chunks is the only lasting
 * state, so a new leader simply starts again. The module runs on the storage thread. */
#ifndef BROKER_CORE_CHUNKS_OFFLOAD_H
#define BROKER_CORE_CHUNKS_OFFLOAD_H

#include "broker/core/cluster/members.h"

extern const core_part_t offload_part;

/* Returns whether REQUEST may carry its chunks, which have POLICY. */
bool offload_admits (core_t *core, const core_commit_t *request,
                     const core_policy_t *policy);
/* Returns the number of replicas for which the brokers stand in. */
uint32_t offload_worth (const core_chunk_t *found);
/* Puts the carried chunk FOUND into the memory of WORKER, for a read. Returns false if
 * the reader must try again later. */
bool offload_lend (core_t *core, const core_chunk_t *found, const worker_t *worker);
/* Notes that a worker has stored or refused the chunk KEY. */
void offload_answered (core_t *core, const copykey_t *key);
core_event_f offload_refused;
void offload_worker_changed (core_t *core, const worker_t *worker);
/* Does the work that is due. It runs at the end of each step. */
void offload_flush (core_t *core);

#endif
