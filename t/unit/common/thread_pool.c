/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the thread pool: order, limits, scheduled tasks, signals and stopping. */
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/clock.h"
#include "common/thread/thread_pool.h"
#include "common/units.h"

#define TASKS 1000

static thread_pool_t *pool;
static sem_t started, released;
static atomic_int runs, discarded, interrupts;
static int ranks[TASKS];

static int reset (void **state)
{
    (void)state;
    runs = discarded = interrupts = 0;
    return sem_init (&started, 0, 0) | sem_init (&released, 0, 0);
}

/* Stores in the task how many tasks ran before it. */
static void record_rank (void *task, void *arg)
{
    (void)arg;
    *(int *)task = runs++;
    sem_post (&started);
}

static void block (void *task, void *arg)
{
    record_rank (task, arg);
    sem_wait (&released);
}

static void count_discarded (void *task)
{
    (void)task;
    discarded++;
}

static void start_pool (thread_pool_config_t config)
{
    pool = thread_pool_new (&config, NULL);
    assert_non_null (pool);
}

static void one_thread_keeps_the_order_and_finishes_the_queue (void **state)
{
    (void)state;
    pool = thread_pool_new_serial (record_rank, NULL, NULL, NULL);
    for (int i = 0; i < TASKS; i++)
        assert_true (thread_pool_submit (pool, &ranks[i]));
    thread_pool_destroy (&pool);
    assert_null (pool);
    for (int i = 0; i < TASKS; i++)
        assert_int_equal (ranks[i], i);
}

static void tasks_beyond_the_maximum_wait_or_are_refused (void **state)
{
    (void)state;
    start_pool ((thread_pool_config_t){.run = block, .max_threads = 3});
    for (int i = 0; i < 3; i++)
        assert_true (thread_pool_try_submit (pool, &ranks[i]));
    assert_false (thread_pool_try_submit (pool, &ranks[3]));
    assert_true (thread_pool_submit (pool, &ranks[3]));
    for (int i = 0; i < 3; i++)
        sem_wait (&started);
    assert_int_equal (runs, 3);
    thread_pool_set_max (pool, 4);
    sem_wait (&started);
    assert_false (thread_pool_stop (pool, MS));
    for (int i = 0; i < 4; i++)
        sem_post (&released);
    assert_true (thread_pool_stop (pool, 600 * SEC));
    assert_false (thread_pool_try_submit (pool, &ranks[4]));
    thread_pool_destroy (&pool);
    assert_int_equal (runs, 4);
}

static void a_scheduled_task_runs_once_at_the_earlier_time (void **state)
{
    uint64_t start = clock_mono ();

    (void)state;
    pool = thread_pool_new_serial (record_rank, count_discarded, NULL, NULL);
    thread_pool_schedule (pool, &ranks[0], 3600 * SEC);
    thread_pool_schedule (pool, &ranks[1], 3600 * SEC);
    thread_pool_schedule (pool, &ranks[1], 20 * MS);
    sem_wait (&started);
    assert_true (clock_mono () - start >= 20 * MS);
    thread_pool_destroy (&pool);
    assert_int_equal (runs, 1);
    assert_int_equal (discarded, 1);
}

/* Misses the first interrupt, as a task does that has not begun to wait. */
static void release_at_second_call (pthread_t thread, void *arg)
{
    (void)thread;
    (void)arg;
    if (++interrupts == 2)
        sem_post (&released);
}

static void stopping_interrupts_the_running_task_and_discards_others (void **state)
{
    (void)state;
    start_pool ((thread_pool_config_t){.run = block,
                                       .max_threads = 1,
                                       .discard = count_discarded,
                                       .interrupt = release_at_second_call});
    for (int i = 0; i < 3; i++)
        thread_pool_submit (pool, &ranks[i]);
    sem_wait (&started);
    thread_pool_destroy (&pool);
    assert_int_equal (runs, 1);
    assert_int_equal (discarded, 2);
}

static void read_signal_mask (void *task, void *arg)
{
    (void)arg;
    pthread_sigmask (SIG_BLOCK, NULL, task);
}

static void threads_handle_faults_but_no_other_signals (void **state)
{
    sigset_t mask;

    (void)state;
    pool = thread_pool_new_serial (read_signal_mask, NULL, NULL, NULL);
    thread_pool_submit (pool, &mask);
    thread_pool_destroy (&pool);
    assert_true (sigismember (&mask, SIGINT));
    assert_true (sigismember (&mask, SIGPIPE));
    assert_false (sigismember (&mask, SIGBUS));
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup (one_thread_keeps_the_order_and_finishes_the_queue,
                                reset),
        cmocka_unit_test_setup (tasks_beyond_the_maximum_wait_or_are_refused, reset),
        cmocka_unit_test_setup (a_scheduled_task_runs_once_at_the_earlier_time, reset),
        cmocka_unit_test_setup (
            stopping_interrupts_the_running_task_and_discards_others, reset),
        cmocka_unit_test_setup (threads_handle_faults_but_no_other_signals, reset),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("thread_pool", tests, NULL, NULL);
}
