/* SPDX-License-Identifier: MPL-2.0 */
/* Tests when a download repeats a piece of which no frame arrives. The time and the
 * streams are simulated, so the speed of the machine has no effect. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/lib/get/get.h"
#include "common/units.h"

#define TIMEOUT (60 * SEC)
#define BEGIN   (1000 * SEC)
#define STEP    (100 * MS)
#define WORKER  7

typedef struct download {
    size_t arrived; /* the number of other pieces that are complete */
    uint64_t took;  /* by each of them */
    uint64_t rate;  /* of all streams, which have 16 MiB to deliver; 0 if unknown */
    bool flows;     /* bytes still arrive from the worker of the piece */
} download_t;

static download_t current;
static uint64_t now;
static bool repeated;

/* NOLINTBEGIN(*-reserved-identifier) */
typeof (streams_rate) __wrap_streams_rate;
typeof (streams_flows) __wrap_streams_flows;
typeof (op_progress) __wrap_op_progress;
typeof (get_cancel) __wrap_get_cancel;
typeof (get_piece_again) __wrap_get_piece_again;

uint64_t __wrap_streams_rate (streams_t *, uint64_t)
{
    return current.rate;
}

bool __wrap_streams_flows (const streams_t *, uint32_t worker, uint64_t)
{
    return worker == WORKER && current.flows;
}

void __wrap_op_progress (op_t *op)
{
    op->progress_at = now;
}

void __wrap_get_cancel (const get_attempt_t *)
{
}

void __wrap_get_piece_again (get_piece_t *, uint32_t worker, bool, int code,
                             const char *)
{
    assert_int_equal (worker, WORKER);
    assert_int_equal (code, DFS_ETIMEOUT);
    repeated = true;
}
/* NOLINTEND(*-reserved-identifier) */

/* Returns the time until the last piece of DOWNLOAD is repeated. The piece has already
 * had its hedged request. The download must not reach its own timeout meanwhile. */
static uint64_t wait_for_repetition (download_t download)
{
    struct get_engine engine = {.pieces_flight = 16 * MIB};
    dfs_t dfs = {.gets = &engine, .timeout_ns = TIMEOUT};
    get_t get = {.dfs = &dfs, .op.progress_at = BEGIN};
    get_piece_t piece = {.get = &get,
                         .worker = WORKER,
                         .doubled = true,
                         .ordered_at = BEGIN,
                         .heard_at = BEGIN};

    while (get.n_samples < download.arrived)
        get.samples[get.n_samples++] = download.took;
    TAILQ_INIT (&get.pieces[PIECE_COMING]);
    TAILQ_INSERT_TAIL (&get.pieces[PIECE_COMING], &piece, link);
    current = download;
    repeated = false;
    for (now = BEGIN; !repeated;) {
        now += STEP;
        assert_true (now < get.op.progress_at + TIMEOUT && now < BEGIN + 10 * TIMEOUT);
        get_late (&get, now);
    }
    return now - BEGIN;
}

static void a_worker_that_is_much_slower_than_the_others_loses_its_piece (void **)
{
    assert_int_equal (
        wait_for_repetition ((download_t){.arrived = 4, .took = SEC, .flows = true}),
        8 * SEC);
}

static void a_flowing_stream_is_not_judged_by_a_few_pieces (void **)
{
    for (size_t arrived = 0; arrived < 4; arrived++)
        assert_int_equal (wait_for_repetition ((download_t){
                              .arrived = arrived, .took = SEC, .flows = true}),
                          TIMEOUT);
}

static void a_piece_waits_for_its_turn_on_a_full_link (void **)
{
    assert_int_equal (wait_for_repetition ((download_t){
                          .arrived = 4, .took = SEC, .rate = MIB, .flows = true}),
                      32 * SEC);
}

static void only_a_flowing_stream_may_be_as_slow_as_the_others (void **)
{
    download_t download = {.arrived = 4, .took = 10 * SEC};

    assert_int_equal (wait_for_repetition (download), TIMEOUT / 4);
    download.flows = true;
    assert_int_equal (wait_for_repetition (download), 80 * SEC);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (a_worker_that_is_much_slower_than_the_others_loses_its_piece),
        cmocka_unit_test (a_flowing_stream_is_not_judged_by_a_few_pieces),
        cmocka_unit_test (a_piece_waits_for_its_turn_on_a_full_link),
        cmocka_unit_test (only_a_flowing_stream_may_be_as_slow_as_the_others),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("lib_get_late", tests, NULL, NULL);
}
