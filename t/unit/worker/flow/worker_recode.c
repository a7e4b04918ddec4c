/* SPDX-License-Identifier: MPL-2.0 */
/* Recode orders on worker 0, with worker 1 as the holder and the target of shards. */
#include <stdio.h>

#include "t/unit/worker/worker_coded.h"

#define PLAIN ENCODING_PLAIN
#define CELLS ENCODING_CELLS

static void place (rig_t *rig, const coded_t *chunk, unsigned shards, int worker)
{
    for (int i = 0; i < STRIPE_SHARDS_MAX; i++)
        if (shards & 1U << i)
            coded_place (rig, chunk, i, worker);
}

static void add_output (rig_t *rig, const coded_t *chunk, recode_t *recode, int index,
                        int worker)
{
    recode->grants[recode->n_grants++] =
        coded_grant (rig, chunk, index, worker, recode->order);
}

/* Splits the replica on worker 0 into N shards, which must equal those of EXPECTED. */
static void split (rig_t *rig, const coded_t *expected, recode_t recode, int n)
{
    for (int i = 0; i < n; i++)
        add_output (rig, expected, &recode, i, i % 2);
    coded_recode (rig, expected, &recode);
    assert_int_equal (coded_result (rig, recode.order), DFS_OK);
    for (int i = 0; i < n; i++)
        coded_expect_stored (rig, expected, i, i % 2);
}

static void assert_absent (const coded_t *chunk, int index)
{
    copykey_t key = coded_key (chunk, index);
    store_info_t info;

    assert_int_equal (store_find (fake_of ("w1"), &key, &info, NULL), 0);
    assert_int_equal (fake_open_appends (fake_of ("w1")), 0);
}

static void a_split_stores_shards_here_and_elsewhere (void **state)
{
    for (uint8_t encoding = PLAIN; encoding <= CELLS; encoding++) {
        coded_t chunk = coded_new (5 * MIB + 77, encoding, 4, encoding);
        coded_place (*state, &chunk, -1, 0);
        split (*state, &chunk, (recode_t){.order = 1U + encoding}, 6);
        coded_free (&chunk);
    }
}

static void a_split_compresses_only_if_enough_remains (void **state)
{
    coded_t plain = coded_new (3 * MIB, 1, 2, PLAIN),
            packed = coded_new (3 * MIB, 1, 2, CELLS);
    coded_t small = coded_new (MIB + 1, 2, 12, PLAIN);

    coded_place (*state, &plain, -1, 0);
    split (*state, &packed, (recode_t){.order = 1, .compress = true}, 3);
    coded_place (*state, &small, -1, 0);
    split (*state, &small, (recode_t){.order = 2, .compress = true}, 16);
    coded_free (&plain);
    coded_free (&packed);
    coded_free (&small);
}

static void a_split_refuses_bad_sizes_and_bad_replicas (void **state)
{
    coded_t chunks[] = {coded_new (MIB - 1, 1, 0, PLAIN),
                        coded_new (MIB + 9, 2, 0, CELLS),
                        coded_new (16 * MIB + 1, 3, 0, PLAIN),
                        coded_new (MIB, 4, 0, PLAIN), coded_new (MIB, 5, 0, PLAIN)};
    const int codes[] = {DFS_EINVAL, DFS_EINVAL, DFS_EINVAL, DFS_EDAMAGED, DFS_ENOENT};

    chunks[3].form[5] ^= 1; /* its CRCs will be right */
    for (unsigned i = 0; i < 5; i++) {
        recode_t recode = {.order = 1 + i};
        if (codes[i] != DFS_ENOENT)
            coded_place (*state, &chunks[i], -1, 0);
        chunks[i].stripe.k = 4;
        add_output (*state, &chunks[i], &recode, 0, 0);
        coded_recode (*state, &chunks[i], &recode);
        assert_int_equal (coded_result (*state, recode.order), codes[i]);
        assert_absent (&chunks[i], 0);
        coded_free (&chunks[i]);
    }
}

static void invalid_orders_get_a_result (void **state)
{
    coded_t chunk = coded_new (MIB, 1, 4, PLAIN);
    recode_t foreign = {.order = 3};

    coded_recode (*state, &chunk, &(recode_t){.order = 1, .shards = 0x07});
    coded_recode (*state, &chunk, &(recode_t){.order = 2, .shards = 0x10f});
    add_output (*state, &chunk, &foreign, 0, 1);
    foreign.grants[0].key.part = stripe_part (5, 0);
    coded_recode (*state, &chunk, &foreign);
    chunk.stripe.k = 13;
    coded_recode (*state, &chunk, &(recode_t){.order = 4});
    for (uint64_t order = 1; order <= 4; order++)
        assert_int_equal (coded_result (*state, order),
                          order == 3 ? DFS_EPROTO : DFS_EINVAL);
    coded_free (&chunk);
}

static void a_failed_output_fails_the_order (void **state)
{
    coded_t chunk = coded_new (MIB, 1, 2, PLAIN);
    recode_t full = {.order = 1}, unreachable = {.order = 2};

    coded_place (*state, &chunk, -1, 0);
    fake_fail_begin (fake_of ("w1"), DFS_ENOSPC);
    add_output (*state, &chunk, &full, 0, 0);
    coded_recode (*state, &chunk, &full);
    assert_int_equal (coded_result (*state, 1), DFS_ENOSPC);
    add_output (*state, &chunk, &unreachable, 0, 7); /* no such member */
    coded_recode (*state, &chunk, &unreachable);
    assert_int_equal (coded_result (*state, 2), DFS_EUNAVAIL);
    coded_free (&chunk);
}

static void a_gather_rebuilds_shards_and_a_replica (void **state)
{
    coded_t chunk = coded_new (3 * MIB + 1, 1, 4, CELLS);
    recode_t recode = {.order = 1, .shards = 0x7a};

    place (*state, &chunk, 0x02, 0);
    place (*state, &chunk, 0x38, 1);
    add_output (*state, &chunk, &recode, 0, 0);
    add_output (*state, &chunk, &recode, 7, 1);
    add_output (*state, &chunk, &recode, -1, 1);
    coded_recode (*state, &chunk, &recode);
    coded_send_shards (*state, &chunk, 0x38, 1);
    assert_int_equal (coded_result (*state, 1), DFS_OK);
    assert_int_equal (coded_row (*state, &chunk, 1, 1), DFS_OK);
    assert_int_equal (coded_row (*state, &chunk, 1, 5), DFS_OK);
    assert_int_equal (coded_row (*state, &chunk, 1, 6), DFS_ECANCELED);
    coded_expect_stored (*state, &chunk, 0, 0);
    coded_expect_stored (*state, &chunk, 7, 1);
    coded_expect_stored (*state, &chunk, -1, 1);
    assert_absent (&chunk, 3);
    coded_free (&chunk);
}

static void wait_consumed (rig_t *rig, const coded_t *chunk, int index)
{
    copykey_t key = coded_key (chunk, index);

    while (rig_wait (rig, CREDIT, 0, &key)->consumed <
           stripe_shard_length (&chunk->stripe, (unsigned)index))
        continue;
}

static void shards_may_precede_their_order (void **state)
{
    coded_t chunk = coded_new (3 * MIB, 1, 2, PLAIN);

    place (*state, &chunk, 0x0d, 1);
    coded_send_shards (*state, &chunk, 0x0d, 1);
    wait_consumed (*state, &chunk, 3);
    coded_recode (*state, &chunk,
                  &(recode_t){.order = 1, .shards = 0x0d, .check = true});
    assert_int_equal (coded_result (*state, 1), DFS_OK);
    coded_free (&chunk);
}

static void wrong_shards_are_named (void **state)
{
    coded_t chunk = coded_new (MIB + 3, 1, 4, PLAIN);
    recode_t recode = {.order = 1, .shards = 0x7f, .check = true};

    chunk.shards[1][9] ^= 1;
    chunk.shards[6][9] ^= 1;
    place (*state, &chunk, 0x7f, 1);
    add_output (*state, &chunk, &recode, 1, 0);
    coded_recode (*state, &chunk, &recode);
    coded_send_shards (*state, &chunk, 0x7f, 1);
    assert_int_equal (coded_result (*state, 1), DFS_EDAMAGED);
    for (int i = 0; i < 7; i++)
        assert_int_equal (coded_row (*state, &chunk, 1, i),
                          i == 1 || i == 6 ? DFS_EDAMAGED : DFS_OK);
    chunk.shards[1][9] ^= 1;
    coded_expect_stored (*state, &chunk, 1, 0);
    coded_free (&chunk);
}

static void a_wrong_chunk_has_no_output (void **state)
{
    coded_t chunk = coded_new (3 * MIB, 1, 2, CELLS);
    recode_t recode = {.order = 1, .shards = 0x03};

    chunk.shards[0][5] ^= 1;
    place (*state, &chunk, 0x03, 0);
    place (*state, &chunk, 0x04, 1);
    add_output (*state, &chunk, &recode, -1, 0);
    coded_recode (*state, &chunk, &recode);
    assert_int_equal (coded_result (*state, 1), DFS_EDAMAGED);
    assert_absent (&chunk, -1);
    /* With a third shard to expect, the order waits for it. */
    recode.order = 2;
    recode.shards = 0x07;
    coded_recode (*state, &chunk, &recode);
    coded_send_shards (*state, &chunk, 0x04, 2);
    assert_int_equal (coded_result (*state, 2), DFS_OK);
    assert_int_equal (coded_row (*state, &chunk, 2, 0), DFS_EDAMAGED);
    coded_expect_stored (*state, &chunk, -1, 0);
    coded_free (&chunk);
}

static void stripes_are_never_mixed (void **state)
{
    coded_t chunk = coded_new (3 * MIB, 1, 2, PLAIN);

    place (*state, &chunk, 0x01, 0);
    chunk.id++;
    place (*state, &chunk, 0x02, 0);
    place (*state, &chunk, 0x02, 1);
    chunk.id--;
    coded_recode (*state, &chunk, &(recode_t){.order = 1, .shards = 0x03});
    coded_send_shards (*state, &chunk, 0x02, 1);
    assert_int_equal (coded_result (*state, 1), DFS_EUNAVAIL);
    assert_int_equal (coded_row (*state, &chunk, 1, 1), DFS_ESTALE);
    coded_free (&chunk);
}

static void missing_shards_time_out (void **state)
{
    coded_t chunk = coded_new (MIB, 1, 2, PLAIN);

    place (*state, &chunk, 0x03, 0);
    coded_recode (*state, &chunk,
                  &(recode_t){.order = 1, .shards = 0x07, .check = true});
    coded_recode (*state, &chunk,
                  &(recode_t){.order = 2, .shards = 0x05, .keep = true});
    coded_read (
        *state, &chunk,
        &(read_order_t){.piece = 1, .length = 1, .index = -1, .gathered = true});
    coded_expect_refusal (*state, rig_stream (*state, 0, CLIENT), &chunk, 1,
                          DFS_EAGAIN);
    assert_int_equal (coded_result (*state, 1), DFS_ETIMEOUT);
    assert_int_equal (coded_row (*state, &chunk, 1, 1), DFS_OK);
    assert_int_equal (coded_row (*state, &chunk, 1, 2), DFS_ETIMEOUT);
    assert_int_equal (coded_result (*state, 2), DFS_ETIMEOUT);
    coded_free (&chunk);
}

static void the_largest_chunks_fit_one_at_a_time (void **state)
{
    for (unsigned k = 2; k <= 12; k += 10) {
        coded_t chunk = coded_new (16 * MIB, k, k, PLAIN);
        unsigned all = (1U << (k + 4)) - 1, odd = all & 0xaaaa;
        uint64_t order = 10 * k;

        coded_place (*state, &chunk, -1, 0);
        split (*state, &chunk, (recode_t){.order = order}, (int)k + 4);
        coded_recode (*state, &chunk,
                      &(recode_t){.order = order + 1, .shards = all, .check = true});
        coded_recode (*state, &chunk,
                      &(recode_t){.order = order + 2, .shards = all, .check = true});
        coded_recode (*state, &chunk, &(recode_t){.order = order + 3});
        assert_int_equal (coded_result (*state, order + 2), DFS_EAGAIN);
        coded_send_shards (*state, &chunk, odd, order + 1);
        assert_int_equal (coded_result (*state, order + 1), DFS_OK);
        assert_int_equal (coded_result (*state, order + 3), DFS_OK);
        coded_free (&chunk);
    }
}

static void a_gathered_piece_waits_and_lets_others_pass (void **state)
{
    coded_t chunk = coded_new (3 * MIB, 1, 2, CELLS);
    recode_t recode = {.order = 1, .shards = 0x05, .keep = true};
    read_order_t read = {
        .piece = 1, .length = 3 * MIB, .index = -1, .gathered = true, .stored = true};

    place (*state, &chunk, 0x01, 0);
    place (*state, &chunk, 0x04, 1);
    coded_read (*state, &chunk, &read);
    void *pull = rig_stream (*state, 0, CLIENT);
    coded_expect_refusal (*state, pull, &chunk, 1, DFS_EAGAIN);
    coded_recode (*state, &chunk, &recode);
    read.piece = 2;
    coded_read (*state, &chunk, &read);
    coded_read (*state, &chunk,
                &(read_order_t){.piece = 3, .length = 1, .stored = true});
    coded_expect_piece (*state, pull, &chunk, 3, CELLS, 0, DIGEST_BLOCK);
    recode.order = 2;
    coded_recode (*state, &chunk, &recode);
    assert_int_equal (coded_result (*state, 2), DFS_OK);
    coded_send_shards (*state, &chunk, 0x04, 1);
    coded_expect_piece (*state, pull, &chunk, 2, CELLS, 0, chunk.stripe.length);
    assert_int_equal (coded_result (*state, 1), DFS_OK);
    recode.order = 3;
    coded_recode (*state, &chunk, &recode);
    assert_int_equal (coded_result (*state, 3), DFS_OK);
    read.piece = 4;
    read.offset = 2 * MIB + 5;
    read.length = 100;
    coded_read (*state, &chunk, &read);
    coded_expect_piece (*state, pull, &chunk, 4, PLAIN, 2 * MIB,
                        2 * MIB + DIGEST_BLOCK);
    coded_free (&chunk);
}

static int start_processes (void **state)
{
    static char program[4096];
    const char *build = getenv ("builddir");

    snprintf (program, sizeof program, "%s/worker/dfs-worker", build ? build : ".");
    *state = rig_new_processes (true, program);
    coded_upgrade (*state);
    return 0;
}

static void real_workers_split_and_gather (void **state)
{
    rig_t *rig = *state;
    coded_t plain = coded_new (8 * MIB + 1, 1, 0, PLAIN),
            chunk = coded_new (8 * MIB + 1, 1, 4, CELLS);
    grant_t upload = coded_grant (rig, &plain, -1, 0, 0);
    recode_t recode = {.order = 1, .compress = true};

    rig_send (rig, rig_push (rig, &rig->client, 0), &upload, plain.form, plain.true_len,
              &(upload_t){.session = CLIENT});
    rig_wait (rig, CHANGES, 0, &plain.key);
    for (int i = 0; i < 6; i++)
        add_output (rig, &chunk, &recode, i, i % 2);
    coded_recode (rig, &chunk, &recode);
    assert_int_equal (coded_result (rig, 1), DFS_OK);
    for (int i = 0; i < 6; i++) {
        copykey_t key = coded_key (&chunk, i);
        const seen_t *change = rig_wait (rig, CHANGES, i % 2, &key);
        assert_int_equal (change->stripe.id, STRIPE_ID);
        assert_int_equal (change->encoding, CELLS);
        assert_int_equal (change->stored_length,
                          stripe_shard_length (&chunk.stripe, (unsigned)i));
    }
    coded_recode (rig, &chunk, &(recode_t){.order = 2, .shards = 0x3f, .check = true});
    coded_send_shards (rig, &chunk, 0x2a, 2);
    assert_int_equal (coded_result (rig, 2), DFS_OK);
    coded_recode (rig, &chunk, &(recode_t){.order = 3, .shards = 0x3a, .keep = true});
    coded_send_shards (rig, &chunk, 0x2a, 3);
    coded_read (rig, &chunk,
                &(read_order_t){1, 0, chunk.true_len, -1, .gathered = true});
    coded_expect_piece (rig, rig_stream (rig, 0, CLIENT), &chunk, 1, PLAIN, 0,
                        chunk.true_len);
    coded_free (&plain);
    coded_free (&chunk);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CODED (a_split_stores_shards_here_and_elsewhere),
        CODED (a_split_compresses_only_if_enough_remains),
        CODED (a_split_refuses_bad_sizes_and_bad_replicas),
        CODED (invalid_orders_get_a_result),
        CODED (a_failed_output_fails_the_order),
        CODED (a_gather_rebuilds_shards_and_a_replica),
        CODED (shards_may_precede_their_order),
        CODED (wrong_shards_are_named),
        CODED (a_wrong_chunk_has_no_output),
        CODED (stripes_are_never_mixed),
        CODED (missing_shards_time_out),
        CODED (the_largest_chunks_fit_one_at_a_time),
        CODED (a_gathered_piece_waits_and_lets_others_pass),
        cmocka_unit_test_setup_teardown (real_workers_split_and_gather, start_processes,
                                         rig_drop),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("worker_recode", tests, NULL, NULL);
}
