/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether a chunk is cold enough for a conversion, from its size, its age and
 * its read history. The functions have no state, and run on the storage thread. */
#ifndef BROKER_CORE_CHUNKS_COLD_H
#define BROKER_CORE_CHUNKS_COLD_H

#include "broker/core/chunks/health.h"

enum conversion { CONVERT_NONE, CONVERT_CODE, CONVERT_BUCKET };

/* Return the delay after which CODE allows KIND, and the shortest delay of any kind.
 * UINT64_MAX means never. */
uint64_t cold_delay (const chunk_code_t *code, enum conversion kind);
uint64_t cold_first_delay (const chunk_code_t *code);
/* Returns whether the size and the age of FOUND qualify it for KIND, and it needs
 * nothing else. */
bool cold_qualifies (core_t *core, const core_chunk_t *found, enum conversion kind);
/* Returns the log index before which the chunks of the group with SAMPLE must be born
 * to qualify for KIND, or 0 if none of them can. */
uint64_t cold_limit (core_t *core, const core_chunk_t *sample, enum conversion kind);
/* Returns whether one of the N regrouped KEYS may have got another policy. That
 * excludes the chunks that an upload or a deletion has regrouped. */
bool cold_any_reassigned (core_t *core, const copykey_t *keys, size_t n);
/* Returns whether the N ROWS of a peek show no read for AFTER_NS. */
bool cold_is_unread (const core_t *core, const core_verified_t *rows, uint32_t n,
                     uint64_t after_ns);

#endif
