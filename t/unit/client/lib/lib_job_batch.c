/* SPDX-License-Identifier: MPL-2.0 */
/* Tests job batches: when queued jobs are submitted to the pool, and how many run
 * together. */
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "client/lib/util/job_batch.h"
#include "common/clock.h"
#include "common/units.h"

enum { JOBS = 2 * DIGEST_LANES + 1 };

#define PATIENCE (1000 * SEC)

typedef struct noted {
    job_t job;
    size_t among; /* the size of its batch; 0 if it ran alone */
    bool done;
} noted_t;

typedef struct world {
    pool_t *pool;
    size_t lanes;
    job_batch_t batch;
    noted_t jobs[JOBS];
} world_t;

static void by_itself (job_t *job, digest_t *digest)
{
    (void)digest;
    ((noted_t *)job)->among = 0;
}

static void note_how_many (job_t *const jobs[], size_t n, digest_t *const digests[])
{
    (void)digests;
    for (size_t i = 0; i < n; i++)
        ((noted_t *)jobs[i])->among = n;
}

static void note_done (job_t *job)
{
    ((noted_t *)job)->done = true;
}

static int set_up (void **state)
{
    static world_t world;
    dfs_error_t err;

    world = (world_t){.pool = pool_new (2, &err)};
    assert_non_null (world.pool);
    world.lanes = pool_lanes (world.pool);
    for (size_t i = 0; i < JOBS; i++)
        world.jobs[i] = (noted_t){
            .job = {.run = by_itself, .together = note_how_many, .done = note_done},
            .among = JOBS};
    *state = &world;
    return 0;
}

static int tear_down (void **state)
{
    pool_destroy (&((world_t *)*state)->pool);
    return 0;
}

static void await_first (world_t *world, size_t n)
{
    struct pollfd item = {.fd = pool_fd (world->pool), .events = POLLIN};

    for (size_t i = 0; i < n; i++)
        while (!world->jobs[i].done) {
            assert_int_equal (poll (&item, 1, 60000), 1);
            pool_collect (world->pool);
        }
}

static void add_job (world_t *world, size_t i, uint64_t bytes)
{
    job_batch_add (&world->batch, world->pool, &world->jobs[i].job, bytes, PATIENCE);
}

/* The threads take queued jobs in batches that fill all hash lanes. A job that has no
 * batch function runs alone. */
static void the_pool_fills_its_lanes (void **state)
{
    world_t *world = *state;
    size_t last = 2 * world->lanes;

    assert_int_equal (world->lanes, digest_lanes ());
    for (size_t i = 0; i < last; i++)
        world->jobs[i].job.next = &world->jobs[i + 1].job;
    world->jobs[last].job.together = NULL;
    pool_submit (world->pool, &world->jobs[0].job);
    await_first (world, last + 1);
    for (size_t i = 0; i <= last; i++)
        assert_int_equal (world->jobs[i].among, i < last ? world->lanes : 0);
}

static void they_go_when_the_lanes_are_full (void **state)
{
    world_t *world = *state;

    for (size_t i = 0; i < world->lanes; i++) {
        assert_int_equal (world->batch.n, i);
        add_job (world, i, MIB);
    }
    await_first (world, world->lanes);
    assert_int_equal (world->jobs[0].among, world->lanes);
}

static void they_go_when_they_keep_too_much (void **state)
{
    world_t *world = *state;

    add_job (world, 0, 32 * MIB);
    await_first (world, 1);
    assert_int_equal (world->jobs[0].among, 1);
}

static void they_go_when_their_time_is_up (void **state)
{
    world_t *world = *state;
    uint64_t before = clock_mono (), wait = (world->lanes - 1) * PATIENCE;

    add_job (world, 0, MIB);
    uint64_t due = job_batch_tick (&world->batch, world->pool, before);
    if (world->lanes > 1)
        assert_in_range (due, before + wait, clock_mono () + wait);
    assert_int_equal (job_batch_tick (&world->batch, world->pool, due), UINT64_MAX);
    await_first (world, 1);
    assert_int_equal (world->jobs[0].among, 1);
}

static void they_can_be_hurried_but_not_held_back (void **state)
{
    world_t *world = *state;

    add_job (world, 0, MIB);
    job_batch_limit_delay (&world->batch, world->pool, 0);
    job_batch_limit_delay (&world->batch, world->pool, PATIENCE);
    assert_int_equal (job_batch_tick (&world->batch, world->pool, clock_mono ()),
                      UINT64_MAX);
    await_first (world, 1);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown (the_pool_fills_its_lanes, set_up, tear_down),
        cmocka_unit_test_setup_teardown (they_go_when_the_lanes_are_full, set_up,
                                         tear_down),
        cmocka_unit_test_setup_teardown (they_go_when_they_keep_too_much, set_up,
                                         tear_down),
        cmocka_unit_test_setup_teardown (they_go_when_their_time_is_up, set_up,
                                         tear_down),
        cmocka_unit_test_setup_teardown (they_can_be_hurried_but_not_held_back, set_up,
                                         tear_down),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("job_batch", tests, NULL, NULL);
}
