/* SPDX-License-Identifier: MPL-2.0 */
/* What the modules of the core share: the moment, the output, and each other. Private
 * to broker/core; each module owns its part and is reached by its functions. */
#ifndef BROKER_CORE_STATE_H
#define BROKER_CORE_STATE_H

#include "broker/core/core.h"
#include "common/list.h"
#include "common/memory.h"
#include "broker/core/planted.h"
#include "common/map.h"
#include "common/dfs_error.h"
#include "common/log.h"
#include "common/rng.h"
#include "common/timer.h"
#include "common/units.h"

/* What a deadline is about. */
enum core_timer {
    /* of the module as a whole: core_alarm */
    TIMER_PLACE, /* what waits for credit or workers is tried again */
    TIMER_CARE,
    TIMER_DROPS,
    TIMER_TRIM,
    TIMER_RECLAIM,
    TIMER_DAMAGE,
    TIMER_BACKLOG,
    TIMER_STRIPE_AUDIT,
    TIMER_BALANCE,
    TIMER_CONVERT,
    TIMER_OFFLOAD,
    TIMER_UPLOADS,  /* the oldest one */
    TIMER_ANNOUNCE, /* news of workers are told again */
    ALARMS,
    /* of the one that the id names */
    TIMER_WORKER, /* silence, probes */
    TIMER_GRANT,
    TIMER_ORDER,  /* to replicate */
    TIMER_VERIFY, /* a verification */
};

/* Takes an event, or a deadline of the thing ID. */
typedef void (core_event_f) (core_t *core, const event_t *event);
typedef void (core_timer_f) (core_t *core, uint64_t id);

/* A part of the core: the zeroed memory that it gets, and what else there is to do at
 * its begin and its end. Or it is a map (SIZE 0), by numbers if there is no MATCH. Most
 * parts begin anew with each term. */
typedef struct core_part {
    size_t size;
    void (*begin) (core_t *core); /* may be NULL, as END */
    void (*end) (core_t *core);
    map_match_f *match;
    void (*drop) (void *entry); /* of a map, at its end */
} core_part_t;

struct core {
    core_config_t config; /* without zeros */
    rng_t rng;
    timer_heap_t *timers;
    uint64_t alarms[ALARMS]; /* when each runs out; 0: it is not set */
    bool rang[ALARMS];

    /* of this step */
    uint64_t now;
    uint64_t log_time;
    uint64_t log_index;
    bool tentative;
    bool clock_off;
    actions_t *out;

    /* epoch of this broker, for grants */
    bool leader;
    uint32_t incarnation;
    uint64_t term;

    /* What modules tell those above them (internal_event.h). */
    struct internal_event *notes;
    size_t n_notes, cap_notes;
    bool any_lost;         /* any chunk may have lost copies */
    bool domains_changed;  /* a worker was added, moved or removed */
    size_t uploading;      /* sessions that upload: copying leaves them room */
    core_status_t figures; /* those that are counted as things happen */

    uint64_t changes_applied; /* replica reports, since the start */
    uint64_t late_at; /* last time that a step came much too late */
    uint64_t last_id; /* of tokens, orders, grants: never used twice */

    struct members *members;
    struct changes *changes;
    map_t *policies;
    map_t *sessions;
    struct paths *paths;
    map_t *chunks;
    map_t *uploads;
    struct core_place *place;
    map_t *grants;
    struct core_proofs *proofs; /* outlasts a term */
    struct repair *care;
    map_t *copying;
    struct damage *damage;
    struct backlog *backlog;
    struct stripe_audit *stripe_audit;
    struct steal *steal;
    map_t *verify;
    struct drops *drops;
    struct reclaim *reclaim;
    struct unknown *unknown;
    struct balance *balance;
    struct convert *convert;
    struct gathers *gathers;
    struct offload *offload;
    struct proposals *entries;
};

/* ID is one of the N IDS. */
static inline bool is_among (uint32_t id, const uint32_t *ids, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (ids[i] == id)
            return true;
    return false;
}

/* facts.h, asked of whoever answers. */
static inline int facts_chunk (const core_t *core, const copykey_t *key,
                               core_chunk_t *out)
{
    const copykey_t chunk = copykey_chunk (key);

    return core->config.facts.chunk (core->config.facts.arg, &chunk, out);
}

static inline uint64_t core_id (core_t *core)
{
    return ++core->last_id;
}

static inline void core_timer (core_t *core, uint64_t when, enum core_timer kind,
                               uint64_t id)
{
    timer_heap_add (core->timers, when, kind, id);
}

/* The module of KIND has something to do at WHEN at the latest, or now. */
static inline void core_alarm (core_t *core, enum core_timer kind, uint64_t when)
{
    if (core->alarms[kind] > core->now && core->alarms[kind] <= when)
        return;
    core->alarms[kind] = when;
    core_timer (core, when, kind, 0);
}

static inline void core_ring (core_t *core, enum core_timer kind)
{
    core->rang[kind] = true;
}

/* There is something to do: asked once for each time. */
static inline bool core_rang (core_t *core, enum core_timer kind)
{
    bool rang = core->rang[kind];

    core->rang[kind] = false;
    return rang;
}

/* A line for the log. EVENT is static. */
void core_log (core_t *core, int level, const char *event, const char *fmt, ...)
    __attribute__ ((format (printf, 4, 5)));

/* An entry holds reclaim: nothing is dropped but surplus copies. *INDEX (may be NULL)
 * is that of the last one that did or ended it. */
static inline bool facts_held (const core_t *core, uint64_t *index)
{
    uint64_t at;
    bool held = core->config.facts.held (core->config.facts.arg, &at);

    if (index)
        *index = at;
    return held;
}

#endif
