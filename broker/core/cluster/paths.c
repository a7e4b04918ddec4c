/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the findings in a hash table without chaining. A collision drops the older
 * finding, which the next late chunk restores. */
#include "broker/core/cluster/paths.h"

#include <sys/param.h>

#define FINDINGS   8192
#define PERIOD_MIN (30 * SEC)
#define PERIOD_MAX (8 * 60 * SEC)
#define ANY_SENDER 0 /* the sender in the finding about a worker itself */

/* Added to a client's host: the worker was late for that client, on any path. */
#define ANY_PATH (UINT64_C (1) << 33)

enum penalty { PENALTY_CLIENT = 1, PENALTY_WORKER = 2, PENALTY_PATH = 4 };

typedef struct finding {
    uint64_t key;
    uint64_t until;
    uint64_t period;
    uint64_t partner; /* for a worker: the other end of its last slow path */
    uint64_t partner_until;
} finding_t;

typedef struct paths {
    finding_t findings[FINDINGS];
    uint64_t until; /* every finding has expired by then */
} paths_t;

const core_part_t paths_part = {.size = sizeof (paths_t)};

static uint64_t sender_of (const hop_t *hop)
{
    return hop->from ? hop->from->member.id : hop->client;
}

static uint64_t key_of (uint64_t sender, const worker_t *to)
{
    return map_hash (map_hash (sender) + to->member.id);
}

static finding_t *find (const core_t *core, uint64_t sender, const worker_t *to)
{
    const uint64_t key = key_of (sender, to);
    finding_t *finding = &core->paths->findings[key % FINDINGS];

    return finding->key == key ? finding : NULL;
}

static finding_t *find_or_add (core_t *core, uint64_t sender, const worker_t *to)
{
    const uint64_t key = key_of (sender, to);
    finding_t *finding = &core->paths->findings[key % FINDINGS];

    if (finding->key != key)
        *finding = (finding_t){.key = key};
    return finding;
}

static bool is_slow (const core_t *core, uint64_t sender, const worker_t *to)
{
    const finding_t *finding = find (core, sender, to);

    return finding && finding->until > core->now;
}

/* Returns false if FINDING is in force already. */
static bool renew (core_t *core, finding_t *finding)
{
    if (finding->until > core->now)
        return false;
    finding->period = finding->period && core->now < finding->until + PERIOD_MAX
                          ? MIN (2 * finding->period, PERIOD_MAX)
                          : PERIOD_MIN;
    finding->until = core->now + finding->period;
    core->paths->until = MAX (core->paths->until, finding->until);
    return true;
}

/* Records that WORKER is at one end of a slow path, and PARTNER at the other. */
static void suspect (core_t *core, const worker_t *worker, uint64_t partner)
{
    finding_t *finding = find_or_add (core, ANY_SENDER, worker);

    if (finding->partner_until > core->now && finding->partner != partner &&
        renew (core, finding))
        core_log (core, LOG_WARN, "worker_slow", "worker=%s avoid_s=%u",
                  worker->member.name, (unsigned)(finding->period / SEC));
    finding->partner = partner;
    finding->partner_until = core->now + PERIOD_MIN;
}

void paths_late (core_t *core, const hop_t *hop)
{
    if (!members_on_several_hosts (core))
        return;
    finding_t *finding = find_or_add (core, sender_of (hop), hop->to);

    if (renew (core, finding))
        core_log (core, LOG_INFO, "path_slow", "from=%s worker=%s avoid_s=%u",
                  hop->from ? hop->from->member.name : "client", hop->to->member.name,
                  (unsigned)(finding->period / SEC));
    suspect (core, hop->to, sender_of (hop));
    if (hop->from)
        suspect (core, hop->from, hop->to->member.id);
    /* This client has waited once, and should not test the worker again. */
    renew (core, find_or_add (core, hop->client + ANY_PATH, hop->to));
}

void paths_prompt (core_t *core, const hop_t *hop)
{
    finding_t *findings[] = {find (core, sender_of (hop), hop->to),
                             find (core, hop->client + ANY_PATH, hop->to),
                             find (core, ANY_SENDER, hop->to)};

    for (size_t i = 0; i < sizeof findings / sizeof *findings; i++)
        if (findings[i])
            *findings[i] = (finding_t){0};
}

uint32_t paths_penalty (const core_t *core, const hop_t *hop)
{
    if (core->now >= core->paths->until)
        return 0;
    return (sender_of (hop) && is_slow (core, sender_of (hop), hop->to) ? PENALTY_PATH
                                                                        : 0) |
           (is_slow (core, ANY_SENDER, hop->to) ? PENALTY_WORKER : 0) |
           (is_slow (core, hop->client + ANY_PATH, hop->to) ? PENALTY_CLIENT : 0);
}

uint32_t paths_chain_penalty (const core_t *core, uint64_t client,
                              worker_t *const *workers, size_t n)
{
    uint32_t highest = 0;

    for (size_t i = 0; i < n; i++) {
        const hop_t hop = {client, i > 0 ? workers[i - 1] : NULL, workers[i]};
        const uint32_t penalty = paths_penalty (core, &hop);

        highest = MAX (highest, penalty);
    }
    return highest;
}
