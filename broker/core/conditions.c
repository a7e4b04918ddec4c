/* SPDX-License-Identifier: MPL-2.0 */
/* Every broker follows the workers, but only the leader counts chunks. */
#include "broker/core/conditions.h"

#include <inttypes.h>
#include <string.h>

#include "common/units.h"

/* CHUNKS is a format, and chunks gives its arguments. */
#define CHUNKS    "%" PRIu64 " chunk%s"
#define chunks(n) (n), (n) == 1 ? "" : "s"

static void check_worker (const core_status_t *s, const core_worker_status_t *w,
                          condition_list_t *list)
{
    const char *name = w->member.name;

    if (w->state == WORKER_DEAD)
        condition_add (
            list, COND_WORKER_DEAD, name, "worker %s is dead; %s", name,
            s->lost > 0 ? "some chunks have no reachable replica"
            : s->under_replicated > 0
                ? "its chunks are under-replicated until repair has copied them"
            : s->stripes_exposed + s->stripes_weak > 0
                ? "its shards have been rebuilt, but on too few workers"
            : s->unchecked || !s->knows
                ? "its chunks are being checked for missing replicas"
                : "all its chunks have replicas on other workers");
    else if (w->state == WORKER_SUSPECT || w->state == WORKER_JOINING)
        condition_add (list, COND_WORKER_NOT_READY, name, "worker %s %s", name,
                       w->state == WORKER_SUSPECT ? "sends no heartbeats"
                                                  : "has not joined yet");
    else if (w->refuses)
        condition_add (list, COND_WORKER_NOT_READY, name,
                       "worker %s refuses all chunks", name);
    else if (w->behind)
        condition_add (list, COND_CHUNKS_UNCHECKED, name,
                       "%s is behind in reporting its chunks, so its replicas are not "
                       "relied on",
                       name);
}

static void check_availability (const core_status_t *s, condition_list_t *list)
{
    if (s->lost > s->bucket_damaged)
        condition_add (list, COND_CHUNKS_UNAVAILABLE, NULL,
                       "some files are unreadable: no live worker has " CHUNKS,
                       chunks (s->lost - s->bucket_damaged));
    if (s->bucket_damaged > 0)
        condition_add (list, COND_CHUNKS_UNAVAILABLE, NULL,
                       "cannot read " CHUNKS
                       ": a bucket has returned wrong bytes or lacks the objects "
                       "(check them again with 'dfs-client admin worker scrub')",
                       chunks (s->bucket_damaged));
    if (s->rebuilding)
        condition_add (list, COND_LOCATIONS_REBUILDING, NULL,
                       "reads fail until the workers have reported their chunks");
    else if (s->unchecked)
        condition_add (list, COND_CHUNKS_UNCHECKED, NULL, "%s",
                       s->knows
                           ? "the replicas of some chunks have not been checked yet"
                           : "repair is waiting until every worker has reported "
                             "its chunks");
    if (s->writes_need > 0)
        condition_add (
            list, COND_WRITES_REFUSED, NULL,
            "writes with replicas = %u are refused: %" PRIu64 " worker%s new chunks",
            s->writes_need, s->takers, s->takers == 1 ? " accepts" : "s accept");
    if (s->workers_up < s->replicas)
        condition_add (list, COND_TOO_FEW_WORKERS, NULL,
                       "too few workers are up: %u, but replicas = %u", s->workers_up,
                       s->replicas);
}

static void check_repair (const core_status_t *s, condition_list_t *list)
{
    char left[32];

    if (s->under_replicated > 0)
        condition_add (list, COND_CHUNKS_UNDER_REPLICATED, NULL,
                       "a replica or a shard is missing for " CHUNKS,
                       chunks (s->under_replicated));
    if (s->repair_held)
        condition_add (list, COND_REPAIR_PAUSED, NULL,
                       "repair is paused for another %s, because too many workers "
                       "became unreachable at once",
                       units_format_duration (left, sizeof left,
                                              (s->repair_held_ns / SEC + 1) * SEC));
    for (size_t copies = 1; copies <= CORE_REPLICAS; copies++)
        if (s->waiting_few[copies] > 0)
            condition_add (
                list, COND_REPAIR_BLOCKED, NULL,
                "placement rule not met: %zu replicas are required for " CHUNKS
                ", but only %" PRIu64 " worker%s new chunks",
                copies, chunks (s->waiting_few[copies]), s->takers,
                s->takers == 1 ? " accepts" : "s accept");
    if (s->carried_stuck > 0)
        condition_add (list, COND_CARRIED_CHUNKS_STUCK, NULL,
                       "cannot move " CHUNKS " from the brokers to enough workers",
                       chunks (s->carried_stuck));
    if (s->waiting_moves > 0)
        condition_add (list, COND_REPAIR_BLOCKED, NULL,
                       CHUNKS " cannot be moved: no other worker accepts new chunks",
                       chunks (s->waiting_moves));
    if (s->waiting_room > 0)
        condition_add (
            list, COND_REPAIR_BLOCKED, NULL,
            CHUNKS " %s waiting for free space: no eligible worker has enough below "
                   "%u %% of its capacity (repair/max-fill-percent)",
            chunks (s->waiting_room), s->waiting_room == 1 ? "is" : "are",
            s->max_fill_percent);
}

/* Returns whether all stripes could return to replicas below the fill limit. A replica
 * is smaller than the shards of its chunk, so the estimate errs on the safe side. */
static bool replicas_fit (const core_status_t *s, const core_worker_status_t *workers,
                          size_t n_workers)
{
    uint64_t needed = 0;

    for (size_t i = 0; i < n_workers; i++)
        for (uint32_t tier = 0; tier < DISK_CLASSES; tier++)
            needed += workers[i].beat.usage.forms[tier][FORM_SHARD].stored_bytes *
                      (s->replicas - (workers[i].state != WORKER_DEAD));
    return s->replicas > 0 && s->takers >= s->replicas && needed <= s->repair_space;
}

static void check_placement (const core_status_t *s,
                             const core_worker_status_t *workers, size_t n_workers,
                             condition_list_t *list)
{
    const char *location = n_workers ? workers[0].member.location : ""; /* an example */

    for (size_t level = 0, len = 0; level < CORE_DOMAIN_LEVELS; level++) {
        if (location[len])
            len += 1 + strcspn (location + len + 1, "/");
        if (s->crowded[level] > 0)
            condition_add (
                list, COND_REPLICAS_NOT_SPREAD, NULL,
                "placement rule not met: replicas are not in separate "
                "failure domains at location level %zu (such as %.*s) for " CHUNKS,
                level + 1, (int)len, location, chunks (s->crowded[level]));
    }
    if (s->stripes_exposed > 0)
        condition_add (list, COND_STRIPES_WEAK, NULL,
                       "placement rule not met: %" PRIu64
                       " erasure-coded chunk%s would "
                       "not survive the loss of another worker%s",
                       chunks (s->stripes_exposed),
                       replicas_fit (s, workers, n_workers)
                           ? " (replicas would fit: set the policy to --code off)"
                           : "");
    if (s->stripes_weak > 0)
        condition_add (list, COND_STRIPES_WEAK, NULL,
                       "placement rule not met: %" PRIu64
                       " erasure-coded chunk%s would "
                       "survive fewer failures than replicas (to allow that, set the "
                       "policy to --lower-tolerance accept)",
                       chunks (s->stripes_weak));
}

static void check_conversion (const core_status_t *s, condition_list_t *list)
{
    const struct {
        uint64_t n;
        const char *why, *hint;
    } causes[] = {
        {s->coding_too_weak, "the shards would survive fewer failures",
         " (choose another code, or set the policy to --lower-tolerance accept)"},
        {s->coding_no_domains - s->coding_too_weak,
         "too few failure domains accept shards", ""},
        {s->coding_no_room, "too many workers are nearly full", ""},
    };

    for (size_t i = 0; i < sizeof causes / sizeof *causes; i++)
        if (causes[i].n > 0)
            condition_add (list, COND_CONVERSION_BLOCKED, NULL,
                           "cannot erasure-code " CHUNKS
                           ": %s, so the replicas are kept%s",
                           chunks (causes[i].n), causes[i].why, causes[i].hint);
    if (s->bucket_blocked > 0)
        condition_add (list, COND_CONVERSION_BLOCKED, NULL,
                       "cannot move " CHUNKS
                       " to a bucket: no worker with a bucket accepts chunks",
                       chunks (s->bucket_blocked));
}

void core_conditions (const core_status_t *status, const core_worker_status_t *workers,
                      size_t n_workers, condition_list_t *list)
{
    check_availability (status, list);
    for (size_t i = 0; i < n_workers; i++)
        check_worker (status, &workers[i], list);
    check_repair (status, list);
    check_placement (status, workers, n_workers, list);
    check_conversion (status, list);
}
