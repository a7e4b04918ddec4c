/* SPDX-License-Identifier: MPL-2.0 */
/* Runs the delivery of events against a queue and a receiver in memory, in simulated
 * time. Each queue must drain, and only the events that the receiver never accepts may
 * be dropped. The sender's thread owns the world until it posts `finished`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sys/param.h>

#include "client/gateway/s3/events/events.h"
#include "client/lib/internal.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "t/lib/seeds.h"

enum { EVENTS_MAX = 2100, BATCH = 1000 };
#define DEADLINE (30 * 86400 * SEC)

/* The results of a status such as 500, of a missing reply, and of a closed port. */
static const int failures[] = {DFS_EAGAIN, DFS_EUNAVAIL, DFS_EIO};

static struct world {
    uint64_t first, end, now;
    int refusals[EVENTS_MAX]; /* the result of each event, or 0 if it is accepted */
    uint64_t restart;         /* how long a refused event keeps the receiver down */
    uint64_t dying;           /* how long it still works after such an event */
    uint64_t interval;        /* of its rate limit */
    uint64_t down_from, down_until;
    int down; /* the result meanwhile */
    bool accepted[EVENTS_MAX];
    unsigned lost, early;
} w;
static dfs_object_event_t events[EVENTS_MAX], *items[EVENTS_MAX];
static sem_t finished;

/* NOLINTBEGIN(*-reserved-identifier) */
#define FAKE(name) __typeof__ (name) __wrap_##name
FAKE (dfs_open);
FAKE (dfs_close);
FAKE (client_has_level);
FAKE (thread_sem_wait);
FAKE (clock_mono);
FAKE (dfs_events_register);
FAKE (dfs_events_read);
FAKE (dfs_events_destroy);
FAKE (dfs_events_acknowledge);
FAKE (client_events_finish);
FAKE (event_format);
FAKE (webhook_post);
/* NOLINTEND(*-reserved-identifier) */
#pragma GCC diagnostic ignored "-Wunused-parameter"

dfs_t *__wrap_dfs_open (const dfs_options_t *options, dfs_error_t *err)
{
    return (dfs_t *)&w;
}

void __wrap_dfs_close (dfs_t **dfs)
{
}

bool __wrap_client_has_level (dfs_t *dfs, uint32_t level)
{
    return true;
}

uint64_t __wrap_clock_mono (void)
{
    return w.now;
}

bool __wrap_thread_sem_wait (sem_t *sem, uint64_t ns)
{
    if (ns == UINT64_MAX)
        return sem_wait (sem) == 0;
    w.now += ns;
    return (w.first == w.end || w.now > DEADLINE) && sem_post (&finished) == 0;
}

int __wrap_dfs_events_register (dfs_t *dfs, const char *target, uint32_t limit,
                                dfs_error_t *err)
{
    return 0;
}

dfs_events_t *__wrap_dfs_events_read (dfs_t *dfs, const char *target, uint64_t after,
                                      unsigned wait_ms, unsigned lease_ms,
                                      dfs_error_t *err)
{
    const uint64_t from = MAX (MIN (after, w.end - 1) + 1, w.first);
    dfs_events_t *batch = memory_alloc (sizeof *batch);

    *batch = (dfs_events_t){.items = items + from, .n = MIN (w.end - from, BATCH)};
    return batch;
}

void __wrap_dfs_events_destroy (dfs_events_t **batch)
{
    free (*batch);
}

int __wrap_client_events_finish (dfs_t *dfs, const char *target, uint64_t sequence,
                                 bool refused, dfs_error_t *err)
{
    for (; w.first <= sequence; w.first++)
        w.lost += !w.refusals[w.first] && !w.accepted[w.first];
    return 0;
}

int __wrap_dfs_events_acknowledge (dfs_t *dfs, const char *target, uint64_t sequence,
                                   dfs_error_t *err)
{
    return __wrap_client_events_finish (dfs, target, sequence, false, err);
}

char *__wrap_event_format (const dfs_object_event_t *event, const char *bucket,
                           bool webhook)
{
    return memory_printf ("%" PRIu64, event->sequence);
}

int __wrap_webhook_post (webhook_t *self, const char *body, dfs_error_t *err)
{
    const int sequence = atoi (body), refusal = w.refusals[sequence];

    w.now += MS;
    if (w.now >= w.down_from && w.now < w.down_until)
        return fail (err, w.down, "down");
    w.down_from = w.now + w.dying;
    w.down_until = w.down_from + (refusal ? w.restart : w.interval);
    if (refusal)
        return fail (err, refusal, "refused");
    w.early += sequence > 1 && !w.accepted[sequence - 1];
    w.accepted[sequence] = true;
    return 0;
}

static void drain (void)
{
    const cluster_t cluster = {.n_webhooks = 1, .webhooks = {{.name = (char[]){"a"}}}};

    w.first = 1;
    assert_int_equal (delivery_start (&cluster, NULL, NULL), 0);
    sem_wait (&finished);
    delivery_stop ();
    assert_int_equal (w.first, w.end);
    assert_int_equal (w.lost, 0);
}

static void refusals_beyond_one_batch (void **state)
{
    w = (struct world){.end = 2 * BATCH + 10};
    for (uint64_t i = 1; i < w.end - 1; i++)
        w.refusals[i] = DFS_EAGAIN;
    drain ();
    assert_true (w.now < w.end * 45 * SEC);
}

/* Nothing follows a refused event at the end, so the last event is a good one. */
static void events_that_crash_the_receiver (void **state)
{
    rng_t rng;

    FOR_SEEDS (500)
    {
        rng_seed (&rng, seed);
        w = (struct world){.end = 3 + rng_below (&rng, 5)};
        w.down = failures[rng_below (&rng, 3)];
        w.restart = (rng_below (&rng, 2) ? 1 + rng_below (&rng, 60) : 300) * SEC;
        w.dying = rng_below (&rng, 2) * SEC;
        for (uint64_t i = 1; i < w.end - 1; i++)
            w.refusals[i] = rng_below (&rng, 4) ? failures[rng_below (&rng, 2)] : 0;
        drain ();
    }
}

/* No event arrives early after a closed port, or after ten minutes of error replies. */
static void outages_lose_nothing (void **state)
{
    rng_t rng;

    FOR_SEEDS (100)
    {
        rng_seed (&rng, seed);
        w = (struct world){.end = 2 + rng_below (&rng, 2 * BATCH)};
        w.down = failures[rng_below (&rng, 3)];
        const uint64_t length = rng_below (&rng, rng_below (&rng, 2) ? 570 : 86400);
        w.down_until = length * SEC;
        drain ();
        assert_in_range (w.early, 0,
                         w.down == DFS_EUNAVAIL || (w.down != DFS_EIO && length > 570));
    }
}

static void rate_limits_lose_nothing (void **state)
{
    for (uint64_t seconds = 1; seconds < 500; seconds += 7) {
        w = (struct world){.end = 20, .down = DFS_EAGAIN, .interval = seconds * SEC};
        drain ();
        assert_int_equal (w.early, 0);
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (refusals_beyond_one_batch),
        cmocka_unit_test (events_that_crash_the_receiver),
        cmocka_unit_test (outages_lose_nothing),
        cmocka_unit_test (rate_limits_lose_nothing),
    };

    sem_init (&finished, 0, 0);
    log_set_level (LOG_ERROR);
    for (uint64_t i = 0; i < EVENTS_MAX; i++) {
        events[i] = (dfs_object_event_t){.sequence = i, .bucket = "b", .key = "k"};
        items[i] = &events[i];
    }
    return cmocka_run_group_tests (tests, NULL, NULL);
}
