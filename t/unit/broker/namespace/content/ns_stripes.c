/* SPDX-License-Identifier: MPL-2.0 */
/* Tests erasure codes and buckets in the namespace: the settings of policies and
 * chunks, and the conditions under which an entry drops replicas or shards. */
#include "msgs/frames/stripe.h"
#include "msgs/policy_change.h"
#include "t/unit/broker/namespace/ns_fixture.h"

#define TRIM    DFS__DROP_WHY__DROP_TRIM
#define RECLAIM DFS__DROP_WHY__DROP_RECLAIM
#define SHARD_0 (2 * 256)
#define BUCKET  50 /* the ID of the bucket worker */

static copykey_t key_of (uint16_t part)
{
    copykey_t key = {.part = part};

    ns_digest ('a', key.digest);
    return key;
}

static ProtobufCBinaryData packed_key (ns_fixture_t *fx, uint16_t part)
{
    const copykey_t key = key_of (part);
    uint8_t packed[COPYKEY_LEN];

    copykey_pack (&key, packed);
    return (ProtobufCBinaryData){sizeof packed,
                                 arena_dup (fx->arena, packed, sizeof packed)};
}

/* Sets the code of policy ID. With a BASE, it creates a variant with three
 * replicas instead. */
static int set_code (ns_fixture_t *fx, uint32_t id, uint32_t base, chunk_code_t code)
{
    Dfs__PolicyStorage storage = DFS__POLICY_STORAGE__INIT;
    Dfs__Policy policy = DFS__POLICY__INIT;
    Dfs__OpPolicySet set = DFS__OP_POLICY_SET__INIT;
    Dfs__Op op = DFS__OP__INIT;

    storage.has_data_shards = storage.has_parity_shards = true;
    storage.data_shards = code.k;
    storage.parity_shards = code.m;
    storage.has_code_after_ns = code.after_ns > 0;
    storage.code_after_ns = code.after_ns;
    storage.has_bucket_after_ns = code.bucket;
    storage.bucket_after_ns = code.bucket_after_ns;
    policy.id = id;
    policy.min_replicas = 2;
    policy.replicas = base > 0 ? 3 : 2;
    policy.chunk_size = 1 << 22;
    policy.has_variant_of = base > 0;
    policy.variant_of = base;
    policy.storage = base > 0 ? NULL : &storage;
    set.policy = &policy;
    op.op_case = DFS__OP__OP_POLICY_SET;
    op.policy_set = &set;
    return ns_code (ns_apply (fx, &op));
}

static void put_under (ns_fixture_t *fx, const char *path, uint32_t policy)
{
    Dfs__OpCommit *commit = ns_commit_op (fx, "c", path, "a");

    commit->has_policy = true;
    commit->policy = policy;
    assert_ok (ns_code (ns_commit (fx, commit)));
}

static chunk_facts_t facts_of (ns_fixture_t *fx)
{
    const copykey_t key = key_of (0);
    chunk_facts_t facts;

    assert_true (namespace_chunk (fx->ns, &key, &facts, NULL) >= 0);
    return facts;
}

typedef struct reliance {
    size_t n, n_parts;
    uint32_t workers[4], parts[4];
} reliance_t;

/* Returns whether the entry has dropped PART on WORKER. */
static bool drop (ns_fixture_t *fx, Dfs__DropWhy why, uint16_t part, uint32_t worker,
                  reliance_t keep)
{
    const copykey_t key = key_of (part);
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpDrop entry = DFS__OP_DROP__INIT;
    Dfs__DropItem item = DFS__DROP_ITEM__INIT, *items = &item;

    item.key = packed_key (fx, part);
    item.worker = worker;
    item.birth_limit = 2;
    item.keep = keep.workers;
    item.n_keep = keep.n;
    item.keep_parts = keep.parts;
    item.n_keep_parts = keep.n_parts;
    entry.why = why;
    entry.items = &items;
    entry.n_items = 1;
    op.op_case = DFS__OP__OP_DROP;
    op.drop = &entry;
    assert_ok (ns_code (ns_apply (fx, &op)));
    return namespace_drop_limit (fx->ns, &key, worker) == 2;
}

static void codes_are_checked_and_combined (void **state)
{
    ns_fixture_t *fx = *state;

    assert_code (set_code (fx, 1, 0, (chunk_code_t){.k = 1, .m = 1}), DFS_EINVAL);
    assert_code (set_code (fx, 1, 0, (chunk_code_t){.k = 13, .m = 1}), DFS_EINVAL);
    assert_code (set_code (fx, 1, 0, (chunk_code_t){.k = 4, .m = 5}), DFS_EINVAL);
    assert_code (set_code (fx, 1, 0, (chunk_code_t){.k = 4}), DFS_EINVAL);
    assert_code (set_code (fx, 1, 0, (chunk_code_t){.m = 2}), DFS_EINVAL);
    assert_ok (set_code (fx, 1, 0, (chunk_code_t){.k = 2, .m = 1}));
    assert_ok (set_code (fx, 3, 1, (chunk_code_t){0}));
    put_under (fx, "/variant", 3);
    assert_int_equal (facts_of (fx).code.k, 2);
    assert_int_equal (facts_of (fx).code.after_ns, SECOND * 3600 * 24 * 30);
    put_under (fx, "/replicated", 2);
    assert_int_equal (facts_of (fx).code.k, 0);
    assert_ok (set_code (fx, 2, 0, (chunk_code_t){.k = 8, .m = 4, .after_ns = SECOND}));
    assert_int_equal (facts_of (fx).code.k, 8);
    assert_int_equal (facts_of (fx).code.m, 4);
    assert_int_equal (facts_of (fx).code.after_ns, SECOND * 3600 * 24 * 30);
}

/* The request was built before the policy got its second replica and its code. */
static void a_partial_change_keeps_newer_settings (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__PolicyStorage storage = DFS__POLICY_STORAGE__INIT;
    Dfs__Policy policy = DFS__POLICY__INIT;
    Dfs__OpPolicySet set = DFS__OP_POLICY_SET__INIT;
    Dfs__Op op = DFS__OP__INIT;

    assert_ok (set_code (fx, 1, 0, (chunk_code_t){.k = 4, .m = 2}));
    put_under (fx, "/file", 1);
    storage.has_compress = storage.compress = storage.has_accepted_replicas = true;
    storage.accepted_replicas = 2;
    policy.id = policy.replicas = policy.min_replicas = 1;
    policy.storage = &storage;
    set.policy = &policy;
    set.has_changes = true;
    set.changes = POLICY_CHANGE_COMPRESS;
    op.op_case = DFS__OP__OP_POLICY_SET;
    op.policy_set = &set;
    assert_ok (ns_code (ns_apply (fx, &op)));
    assert_true (facts_of (fx).code.compress);
    assert_int_equal (facts_of (fx).replicas, 2);
    assert_int_equal (facts_of (fx).code.k, 4);
    assert_int_equal (facts_of (fx).code.match_replicas, 2);
}

static void a_trim_needs_a_complete_stripe (void **state)
{
    ns_fixture_t *fx = *state;
    const reliance_t stripe = {3, 3, {1, 2, 3}, {SHARD_0, SHARD_0 + 1, SHARD_0 + 2}};
    reliance_t bad[6];

    put_under (fx, "/f", 1);
    assert_false (drop (fx, TRIM, 0, 1, stripe)); /* the policy has no code */
    assert_ok (set_code (fx, 1, 0, (chunk_code_t){.k = 2, .m = 1}));
    for (size_t i = 0; i < 6; i++)
        bad[i] = stripe;
    bad[0].n = bad[0].n_parts = 2;
    bad[1].n_parts = 2;
    bad[2].parts[2] = SHARD_0;
    bad[3].parts[2] = stripe_part (3, 2);
    bad[4].parts[2] = SHARD_0 + 65536 + 2;
    bad[5].workers[2] = 1;
    for (size_t i = 0; i < 6; i++)
        assert_false (drop (fx, TRIM, 0, 1, bad[i]));
    assert_false (drop (fx, TRIM, SHARD_0, 1, stripe)); /* relies on itself */
    assert_true (drop (fx, TRIM, SHARD_0, 4, stripe));
    assert_true (drop (fx, TRIM, 0, 1, stripe));
    /* The way back cannot rely on the replica that was just dropped. */
    assert_false (
        drop (fx, TRIM, SHARD_0 + 1, 2, (reliance_t){.n = 2, .workers = {1, 2}}));
    assert_true (
        drop (fx, TRIM, SHARD_0 + 1, 2, (reliance_t){.n = 2, .workers = {2, 3}}));
    assert_false (drop (fx, TRIM, 0, 2, stripe));
}

static void add_bucket_worker (ns_fixture_t *fx, uint32_t id)
{
    Dfs__Member member = DFS__MEMBER__INIT;
    Dfs__OpMemberSet set = DFS__OP_MEMBER_SET__INIT;
    Dfs__Op op = DFS__OP__INIT;

    member.id = id;
    member.role = DFS__MEMBER_ROLE__MEMBER_WORKER;
    member.name = member.host = arena_dup (fx->arena, "cold", sizeof "cold");
    member.has_bucket = member.bucket = true;
    set.member = &member;
    op.op_case = DFS__OP__OP_MEMBER_SET;
    op.member_set = &set;
    assert_ok (ns_code (ns_apply (fx, &op)));
}

static void a_trim_counts_an_object_only_if_all_policies_allow_it (void **state)
{
    ns_fixture_t *fx = *state;
    const reliance_t object = {.n = 1, .workers = {BUCKET}};
    const reliance_t both = {.n = 2, .workers = {BUCKET, 1}};

    add_bucket_worker (fx, BUCKET);
    put_under (fx, "/f", 1);
    assert_false (drop (fx, TRIM, 0, 2, both)); /* not even as one replica */
    assert_ok (set_code (fx, 1, 0, (chunk_code_t){.bucket = true}));
    assert_false (drop (fx, TRIM, 0, 2, (reliance_t){.n = 1, .workers = {1}}));
    assert_true (drop (fx, TRIM, 0, 2, object));
    assert_true (drop (fx, TRIM, SHARD_0, 2, object));
    put_under (fx, "/other", 2);
    assert_false (facts_of (fx).code.bucket);
    assert_false (drop (fx, TRIM, 0, 3, object));
    assert_ok (
        set_code (fx, 2, 0, (chunk_code_t){.bucket = true, .bucket_after_ns = SECOND}));
    assert_int_equal (facts_of (fx).code.bucket_after_ns, SECOND);
    assert_true (drop (fx, TRIM, 0, 3, object));
}

static void an_object_counts_as_two_replicas_until_it_is_dropped (void **state)
{
    ns_fixture_t *fx = *state;
    const reliance_t both = {.n = 2, .workers = {BUCKET, 1}};

    add_bucket_worker (fx, BUCKET);
    assert_ok (set_code (fx, 1, 0, (chunk_code_t){.bucket = true}));
    assert_ok (set_code (fx, 3, 1, (chunk_code_t){0}));
    put_under (fx, "/three", 3);
    assert_false (drop (fx, TRIM, 0, 2, (reliance_t){.n = 1, .workers = {BUCKET}}));
    assert_false (
        drop (fx, TRIM, 0, 2, (reliance_t){.n = 2, .workers = {BUCKET, BUCKET}}));
    assert_false (drop (fx, TRIM, 0, BUCKET, both)); /* relies on itself */
    assert_true (drop (fx, TRIM, 0, 2, both));
    /* The way back cannot rely on the replica that was just dropped. */
    assert_false (
        drop (fx, TRIM, 0, BUCKET, (reliance_t){.n = 3, .workers = {1, 2, 3}}));
    assert_true (
        drop (fx, TRIM, 0, BUCKET, (reliance_t){.n = 3, .workers = {1, 3, 4}}));
    assert_false (drop (fx, TRIM, 0, 3, both));
}

static void reclaim_waits_for_shards (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpCondemn condemn = DFS__OP_CONDEMN__INIT;
    Dfs__CondemnItem item = DFS__CONDEMN_ITEM__INIT, *items = &item;
    Dfs__OpForget forget = DFS__OP_FORGET__INIT;

    assert_ok (ns_mkdir (fx, "/d"));
    assert_false (drop (fx, RECLAIM, SHARD_0, 1, (reliance_t){0}));
    item.key = packed_key (fx, 0);
    condemn.items = &items;
    condemn.n_items = 1;
    op.op_case = DFS__OP__OP_CONDEMN;
    op.condemn = &condemn;
    assert_ok (ns_code (ns_apply (fx, &op)));
    /* Below level 3, an entry with a shard's key has no effect, as in older releases.
     */
    assert_int_equal (drop (fx, RECLAIM, SHARD_0, 1, (reliance_t){0}), fx->level >= 3);
    item.key = packed_key (fx, 0);
    forget.keys = &item.key;
    forget.n_keys = 1;
    op.op_case = DFS__OP__OP_FORGET;
    op.forget = &forget;
    assert_ok (ns_code (ns_apply (fx, &op)));
    assert_int_equal (facts_of (fx).condemned > 0, fx->level >= 3);
}

static void level_2_knows_no_shards (void **state)
{
    ns_fixture_t *fx = *state;

    ns_unmake (fx);
    ns_make (fx);
    fx->level = 2;
    ns_seed (fx);
    reclaim_waits_for_shards (state);
}

int main (void)
{
#define CASE(fn) cmocka_unit_test_setup_teardown (fn, ns_setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        CASE (codes_are_checked_and_combined),
        CASE (a_partial_change_keeps_newer_settings),
        CASE (a_trim_needs_a_complete_stripe),
        CASE (a_trim_counts_an_object_only_if_all_policies_allow_it),
        CASE (an_object_counts_as_two_replicas_until_it_is_dropped),
        CASE (reclaim_waits_for_shards),
        CASE (level_2_knows_no_shards),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("ns_stripes", tests, NULL, NULL);
}
