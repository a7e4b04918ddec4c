/* SPDX-License-Identifier: MPL-2.0 */
/* Shards outside of Recode: frames, grants, transfers, direct reads, heartbeats, and
 * the cache of decoded chunks. */
#include "t/unit/worker/worker_coded.h"
#include "worker/flow/chunk_cache.h"
#include "worker/links/hot_list.h"

static int repack (const frame_t *frame, frame_t *out)
{
    uint8_t packed[FRAME_HEADER_MAX];

    return frame_unpack (packed, frame_pack (frame, packed), out, NULL);
}

static void frames_check_the_lengths_of_a_shard (void **state)
{
    const frame_t good = {.kind = FRAME_DATA,
                          .key.part = 4 * 256 + 5,
                          .length = DIGEST_BLOCK,
                          .n_crcs = 1,
                          .true_len = 4 * MIB,
                          .stored_len = MIB,
                          .stripe = {STRIPE_ID, 4 * MIB}};
    frame_t bad[7], out;

    (void)state;
    assert_int_equal (repack (&good, &out), DFS_OK);
    assert_int_equal (out.stripe.id, STRIPE_ID);
    assert_int_equal (out.stripe.length, 4 * MIB);
    for (size_t i = 0; i < 7; i++)
        bad[i] = good;
    bad[0].key.part = 4 * 256 + 8;
    bad[1].key.part = 1;
    bad[2].stripe.id = 0;
    bad[3].stored_len++;
    bad[4].true_len++;
    bad[5].encoding = ENCODING_CELLS;
    bad[6].true_len = bad[6].stripe.length = MIB / 2;
    bad[6].stored_len = MIB / 8;
    for (size_t i = 0; i < 7; i++)
        assert_int_equal (repack (&bad[i], &out), DFS_EPROTO);
}

static void the_gather_flag_is_signed (void **state)
{
    const uint8_t secret[32] = {1};
    uint8_t packed[GRANT_LEN_MAX];
    grant_t grant = {.n_targets = 1, .gather = true}, out;
    size_t len = grant_pack (&grant, secret, packed);

    (void)state;
    assert_int_equal (grant_unpack (packed, len, secret, &out, NULL), DFS_OK);
    assert_true (out.gather);
    packed[2] = 0;
    assert_int_equal (grant_unpack (packed, len, secret, &out, NULL), DFS_EAUTH);
    grant.gather = false;
    assert_int_equal (grant_pack (&grant, secret, packed), len);
    assert_int_equal (packed[2], 0);
}

static void clients_cannot_send_shards (void **state)
{
    rig_t *rig = *state;
    coded_t chunk = coded_new (MIB, 1, 2, ENCODING_PLAIN);
    void *push = rig_push (rig, &rig->client, 0);

    for (uint64_t order = 0; order < 2; order++) {
        grant_t grant = coded_grant (rig, &chunk, 0, 0, order);
        rig_send (rig, push, &grant, chunk.shards[0], MIB / 2,
                  &(upload_t){.session = CLIENT, .stripe = {STRIPE_ID, MIB}});
        assert_int_equal (rig_wait (rig, REFUSED, 0, &grant.key)->code, DFS_EAUTH);
    }
    coded_free (&chunk);
}

static void coding_needs_level_3 (void **state)
{
    coded_t chunk = coded_new (MIB, 1, 2, ENCODING_PLAIN);
    grant_t grant = coded_grant (*state, &chunk, 0, 1, 5);

    coded_place (*state, &chunk, 0, 0);
    coded_place (*state, &chunk, -1, 0);
    coded_replicate (*state, 0, &grant, 5);
    assert_int_equal (rig_wait (*state, REFUSED, 1, &grant.key)->code, DFS_EAGAIN);
    coded_recode (*state, &chunk, &(recode_t){.order = 6});
    assert_int_equal (coded_result (*state, 6), DFS_EAGAIN);
    coded_free (&chunk);
}

static void replicate_moves_a_shard (void **state)
{
    coded_t chunk = coded_new (6 * MIB, 1, 2, ENCODING_CELLS);
    grant_t grant = coded_grant (*state, &chunk, 3, 1, 5);

    coded_place (*state, &chunk, 3, 0);
    coded_replicate (*state, 0, &grant, 5);
    coded_expect_stored (*state, &chunk, 3, 1);
    coded_replicate (*state, 0, &grant, 5); /* the target reports its shard again */
    coded_expect_stored (*state, &chunk, 3, 1);
    coded_free (&chunk);
}

static void direct_reads_use_the_stored_form (void **state)
{
    rig_t *rig = *state;
    void *pull = NULL;

    for (uint8_t encoding = ENCODING_PLAIN; encoding <= ENCODING_CELLS; encoding++) {
        coded_t chunk = coded_new (5 * MIB + 1, encoding, 2, encoding);
        size_t from = stripe_shard_offset (&chunk.stripe, 1), to = chunk.stripe.length;

        coded_place (rig, &chunk, 1, 0);
        coded_place (rig, &chunk, 2, 0);
        coded_read (rig, &chunk,
                    &(read_order_t){1, from, to - from, 1, .stored = true});
        coded_read (rig, &chunk,
                    &(read_order_t){2, from + DIGEST_BLOCK + 7, 9, 1, .stored = true});
        coded_read (rig, &chunk, &(read_order_t){3, from - 1, 9, 1, .stored = true});
        coded_read (rig, &chunk, &(read_order_t){4, to - 1, 2, 1, .stored = true});
        coded_read (rig, &chunk, &(read_order_t){5, 0, 1, 2, .stored = true});
        pull = pull ? pull : rig_stream (rig, 0, CLIENT);
        coded_expect_piece (rig, pull, &chunk, 1, encoding, from, to);
        coded_expect_piece (rig, pull, &chunk, 2, encoding, from + DIGEST_BLOCK,
                            from + 2 * DIGEST_BLOCK);
        for (uint64_t piece = 3; piece <= 5; piece++)
            coded_expect_refusal (rig, pull, &chunk, piece, DFS_EINVAL);
        coded_free (&chunk);
    }
}

static void heartbeats_name_a_hot_shard (void **state)
{
    rig_t *rig = *state;
    coded_t chunk = coded_new (MIB, 1, 2, ENCODING_PLAIN);
    copykey_t key = coded_key (&chunk, 0);

    coded_place (rig, &chunk, 0, 0);
    fake_make_hot (fake_of ("w1"));
    coded_read (rig, &chunk, &(read_order_t){.piece = 1, .length = 1});
    coded_expect_piece (rig, rig_stream (rig, 0, CLIENT), &chunk, 1, 0, 0,
                        DIGEST_BLOCK);
    for (int i = 0; i < 60000 && rig->hot.part == 0; i++)
        rig_pump (rig, 10);
    assert_int_equal (copykey_cmp (&rig->hot, &key), 0);
    coded_free (&chunk);
}

static void the_hot_list_is_bounded (void **state)
{
    static hot_list_t list;
    Dfs__Heartbeat beat = DFS__HEARTBEAT__INIT;
    size_t named = 0;

    (void)state;
    for (int i = 0; i < 2 * HOT_LIST_KEYS; i++)
        hot_list_add (&list, &(copykey_t){.part = 512});
    do {
        hot_list_fill (&list, &beat);
        assert_true (beat.n_hot <= HOT_LIST_PAGE);
        named += beat.n_hot;
    } while (beat.n_hot);
    assert_int_equal (named, HOT_LIST_KEYS * HOT_LIST_REPEATS);
}

static void the_cache_evicts_only_unused_chunks (void **state)
{
    const copykey_t keys[] = {{.domain = 1}, {.domain = 2}, {.domain = 3}};
    chunk_cache_t *cache = chunk_cache_new (200);
    cached_chunk_t *entries[2];

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        entries[i] = chunk_cache_reserve (cache, &keys[i], 100);
        cached_chunk_fill (entries[i], &(store_info_t){.stored_len = 100},
                           malloc (100));
    }
    assert_null (chunk_cache_reserve (cache, &keys[2], 100));
    cached_chunk_release (&entries[0]);
    cached_chunk_release (&entries[1]);
    entries[0] = chunk_cache_find (cache, &keys[0]);
    cached_chunk_release (&entries[0]);
    entries[1] = chunk_cache_reserve (cache, &keys[2], 100);
    assert_null (chunk_cache_find (cache, &keys[1]));
    entries[0] = chunk_cache_find (cache, &keys[0]);
    assert_non_null (entries[0]);
    cached_chunk_fail (entries[1], false);
    assert_null (chunk_cache_find (cache, &keys[2]));
    cached_chunk_release (&entries[0]);
    cached_chunk_release (&entries[1]);
    chunk_cache_destroy (&cache);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (frames_check_the_lengths_of_a_shard),
        cmocka_unit_test (the_gather_flag_is_signed),
        CODED (clients_cannot_send_shards),
        SECURE (coding_needs_level_3),
        CODED (replicate_moves_a_shard),
        CODED (direct_reads_use_the_stored_form),
        CODED (heartbeats_name_a_hot_shard),
        cmocka_unit_test (the_hot_list_is_bounded),
        cmocka_unit_test (the_cache_evicts_only_unused_chunks),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("worker_shards", tests, NULL, NULL);
}
