/* SPDX-License-Identifier: MPL-2.0 */
/* The age of a chunk is that of its oldest copy, because the namespace does not record
 * when a chunk was first stored. */
#include "broker/core/chunks/cold.h"

#include "broker/core/chunks/chunks.h"

#define DAY      (24 * 3600 * SEC)
#define HOT_DAYS 3 /* of the last 8 */

uint64_t cold_delay (const chunk_code_t *code, enum conversion kind)
{
    if (kind == CONVERT_CODE)
        return code->k > 0 ? code->after_ns : UINT64_MAX;
    return code->bucket ? code->bucket_after_ns : UINT64_MAX;
}

uint64_t cold_first_delay (const chunk_code_t *code)
{
    uint64_t coding = cold_delay (code, CONVERT_CODE);
    uint64_t moving = cold_delay (code, CONVERT_BUCKET);

    return coding < moving ? coding : moving;
}

/* Returns the log index before which a copy must be born to be older than AGE_NS. A
 * birth is the index of an earlier entry, so only a later entry proves the age. */
static uint64_t born_before (const core_t *core, uint64_t age_ns)
{
    const core_facts_t *facts = &core->config.facts;

    if (age_ns == 0)
        return UINT64_MAX;
    return !core->clock_off && core->log_time > age_ns
               ? facts->index_at (facts->arg, core->log_time - age_ns)
               : 0;
}

/* Returns the birth of the oldest replica whose size suits KIND, or UINT64_MAX. */
static uint64_t oldest_replica (const core_t *core, const core_chunk_t *found,
                                enum conversion kind)
{
    uint64_t oldest = UINT64_MAX;

    for (uint32_t i = 0; i < found->n_copies; i++) {
        const core_replica_t *copy = &found->copies[i];
        uint64_t stored = copy->stored > 0 ? copy->stored : found->length;

        if (copy->birth < oldest &&
            (kind == CONVERT_CODE ? health_codable (core, found, copy) > 0
                                  : stored >= STRIPE_BYTES_MIN))
            oldest = copy->birth;
    }
    return oldest;
}

/* Returns the log index before which FOUND must be born to qualify for KIND, or 0.
 * *OLDEST receives its birth. */
static uint64_t birth_limit (core_t *core, const core_chunk_t *found,
                             enum conversion kind, uint64_t *oldest)
{
    uint64_t delay = cold_delay (&found->code, kind);

    *oldest = UINT64_MAX;
    if (delay == UINT64_MAX)
        return 0;
    *oldest = oldest_replica (core, found, kind);
    if (*oldest == UINT64_MAX && found->n_shards == 0)
        return 0;
    const chunk_health_t health = health_classify (core, found, &(claim_t){0});
    if (health.next != NEXT_NOTHING || health.archived ||
        (health.coded && kind == CONVERT_CODE))
        return 0;
    if (health.coded) { /* the chunk was already old when its shards were born */
        delay -= delay < found->code.after_ns ? delay : found->code.after_ns;
        for (uint32_t i = 0; i < found->n_shards; i++)
            if (found->shards[i].birth < *oldest)
                *oldest = found->shards[i].birth;
    }
    return *oldest == UINT64_MAX ? 0 : born_before (core, delay);
}

bool cold_qualifies (core_t *core, const core_chunk_t *found, enum conversion kind)
{
    uint64_t oldest;
    const uint64_t limit = birth_limit (core, found, kind, &oldest);

    return oldest < limit;
}

uint64_t cold_limit (core_t *core, const core_chunk_t *sample, enum conversion kind)
{
    uint64_t oldest;

    return birth_limit (core, sample, kind, &oldest);
}

/* Reads are recorded by the day, so a shorter delay only requires that the chunk is not
 * hot. */
bool cold_is_unread (const core_t *core, const core_verified_t *rows, uint32_t n,
                     uint64_t after_ns)
{
    uint64_t today = core->log_time / DAY;
    uint32_t days = 0;

    for (uint32_t i = 0; i < n; i++) {
        uint64_t last = rows[i].read_day, ago = today > last ? today - last : 0;

        if (rows[i].code != DFS_OK || (last > 0 && after_ns >= DAY &&
                                       (last + 1) * DAY + after_ns > core->log_time))
            return false;
        days |= ago < 8 ? rows[i].read_days << ago : 0;
    }
    return __builtin_popcount (days & 0xff) < HOT_DAYS;
}

bool cold_any_reassigned (core_t *core, const copykey_t *keys, size_t n)
{
    core_chunk_t found;

    for (size_t i = 0; i < n; i++) {
        const chunk_t *chunk = chunks_find (core, &keys[i]);

        if (chunk && !list_empty (&chunk->pins))
            continue;
        if (facts_chunk (core, &keys[i], &found) != DFS_OK ||
            (found.refs > 0 && found.n_dropped + found.n_shards_dropped == 0))
            return true;
    }
    return false;
}
