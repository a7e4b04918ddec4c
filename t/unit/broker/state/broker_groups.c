/* SPDX-License-Identifier: MPL-2.0 */
/* The groups of the location table equal a recount after random log entries, reports
 * and crashes. The recount and the audit do only the work that they have to. */
#include "t/lib/seeds.h"
#include "t/unit/broker/state/groups_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "broker/core/shape.h"
#include "common/rng.h"
#include "common/units.h"

enum { LETTERS = 12, WORKERS = 4, FILES = 6, STEPS = 1200, AUDIT_BATCHES = 1008 };

#define AUDIT_EVERY (600 * SEC)

static copykey_t letter_key (unsigned letter)
{
    copykey_t key = {0};

    ns_digest ((char)('a' + letter), key.digest);
    return key;
}

/* --- log entries --- */

static void put_file (ns_fixture_t *ns, rng_t *rng, const char *path)
{
    const char tags[] = {(char)('a' + rng_below (rng, LETTERS)),
                         (char)('a' + rng_below (rng, LETTERS)), 0};
    Dfs__OpCommit *commit = ns_commit_op (ns, "cr", path, tags);

    commit->has_policy = commit->has_placed_index = true;
    commit->policy = 1 + (uint32_t)rng_below (rng, 2);
    commit->placed_index = namespace_applied (ns->ns);
    ns_commit (ns, commit);
}

static void reclaim (ns_fixture_t *ns, rng_t *rng)
{
    const copykey_t key = letter_key ((unsigned)rng_below (rng, LETTERS));
    uint32_t keep[WORKERS] = {1, 2, 3, 4};
    uint8_t packed[COPYKEY_LEN];
    ProtobufCBinaryData name = {.len = sizeof packed, .data = packed};
    Dfs__CondemnItem marked = DFS__CONDEMN_ITEM__INIT, *all_marked = &marked;
    Dfs__DropItem item = DFS__DROP_ITEM__INIT, *items = &item;
    Dfs__OpCondemn condemn = DFS__OP_CONDEMN__INIT;
    Dfs__OpDrop drop = DFS__OP_DROP__INIT;
    Dfs__OpDropped dropped = DFS__OP_DROPPED__INIT;
    Dfs__OpForget forget = DFS__OP_FORGET__INIT;
    Dfs__Op op = DFS__OP__INIT;
    chunk_facts_t facts;

    copykey_pack (&key, packed);
    namespace_chunk (ns->ns, &key, &facts, NULL);
    marked.key = item.key = name;
    item.worker = 1 + (uint32_t)rng_below (rng, WORKERS);
    item.birth_limit = facts.condemned ? facts.condemned : namespace_applied (ns->ns);
    item.keep = keep;
    item.n_keep = WORKERS;
    condemn.items = &all_marked;
    drop.items = dropped.items = &items;
    drop.why = facts.refs ? DFS__DROP_WHY__DROP_TRIM : DFS__DROP_WHY__DROP_RECLAIM;
    forget.keys = &name;
    condemn.n_items = drop.n_items = dropped.n_items = forget.n_keys = 1;
    switch (rng_below (rng, 6)) {
    case 0:
        op.op_case = DFS__OP__OP_CONDEMN;
        op.condemn = &condemn;
        break;
    case 1:
        op.op_case = DFS__OP__OP_DROP;
        op.drop = &drop;
        break;
    case 2:
        op.op_case = DFS__OP__OP_FORGET;
        op.forget = &forget;
        break;
    default:
        op.op_case = DFS__OP__OP_DROPPED;
        op.dropped = &dropped;
    }
    ns_apply (ns, &op);
}

/* Applies the next entry of the log of SEED. It depends only on its index, so that the
 * entries can be applied again after a crash. */
static void next_entry (groups_fixture_t *self, uint64_t seed)
{
    ns_fixture_t *ns = self->ns;
    const uint64_t applied = namespace_applied (ns->ns);
    char path[16];
    rng_t rng;

    rng_seed (&rng, seed << 32 | applied);
    ns->time = namespace_time (ns->ns) + 1000 * SECOND;
    snprintf (path, sizeof path, "/f%u", (unsigned)rng_below (&rng, FILES));
    const uint64_t dice = rng_below (&rng, 10);
    if (dice < 2)
        put_file (ns, &rng, path);
    else if (dice < 4)
        ns_rm (ns, path);
    else if (dice < 5)
        ns_prune (ns, ns->time, 100);
    else
        reclaim (ns, &rng);
    groups_follow_entry (&self->tables, NULL);
}

/* --- reports --- */

static void report_change (groups_fixture_t *self, rng_t *rng, uint32_t worker)
{
    static const int kinds[] = {CHANGE_STORED, CHANGE_STORED, CHANGE_GONE,
                                CHANGE_GONE,   CHANGE_GONE,   CHANGE_DAMAGED,
                                CHANGE_RENEWED};
    copykey_t key = letter_key ((unsigned)rng_below (rng, LETTERS));

    if (rng_below (rng, 5) == 0)
        key.part = stripe_part (2, (unsigned)rng_below (rng, 3));
    assert_ok (fixture_report (self, worker, kinds[rng_below (rng, 7)], key,
                               namespace_applied (self->tables.ns)));
}

/* Sends an inventory of about half of the chunks, which may break off. */
static void report_inventory (groups_fixture_t *self, rng_t *rng, uint32_t worker)
{
    core_change_t items[LETTERS];
    event_changes_t report = {.worker = worker,
                              .incarnation = 1,
                              .first_seq = 1000,
                              .inventory = true,
                              .inventory_begin = true,
                              .inventory_end = rng_below (rng, 3) > 0,
                              .items = items};
    uint64_t mark;

    memcpy (report.store, fixture_store, sizeof report.store);
    for (unsigned i = 0; i < LETTERS; i++)
        if (rng_below (rng, 2))
            items[report.n++] = (core_change_t){
                .key = letter_key (i),
                .birth = rng_below (rng, namespace_applied (self->tables.ns)),
                .length = FIXTURE_LENGTH};
    assert_ok (self->facts.apply (self->facts.arg, &report, &mark));
}

/* --- the comparison --- */

static bool same_shape (const core_chunk_t *a, const core_chunk_t *b)
{
    uint8_t first[SHAPE_MAX], second[SHAPE_MAX];
    const size_t len = shape_pack (a, first);

    return len == shape_pack (b, second) && memcmp (first, second, len) == 0;
}

/* Checks the members of GROUP against their own lookups. Returns their number. */
static uint64_t check_members (groups_fixture_t *self, const core_group_t *group)
{
    const core_facts_t *facts = &self->facts;
    uint64_t chunks = 0, bytes = 0, oldest, newest, before = 0;
    core_chunk_t chunk;
    reclaim_row_t row, after;

    while (facts->rows (facts->arg, LIST_GROUP, group->id, chunks ? &after : NULL, &row,
                        1) == 1) {
        assert_ok (facts->chunk (facts->arg, &row.key, &chunk));
        assert_true (chunk.n_shards > 0 || same_shape (&chunk, &group->sample));
        assert_int_equal (chunk.replicas, group->sample.replicas);
        shape_births (&chunk, &oldest, &newest);
        assert_int_equal (row.index, oldest);
        assert_true (before <= oldest && newest <= group->newest);
        before = oldest;
        bytes += chunk.length;
        chunks++;
        after = row;
    }
    assert_int_equal (chunks, group->chunks);
    assert_int_equal (bytes, group->bytes);
    return chunks;
}

/* Compares what the core would see of the groups with what it sees of each chunk. */
static void check_as_core (groups_fixture_t *self)
{
    core_group_t group = {0};
    uint64_t filed = 0, expected = 0;

    while (self->facts.group (self->facts.arg, group.id + 1, &group) > 0)
        filed += check_members (self, &group);
    for (unsigned i = 0; i < LETTERS; i++) {
        const copykey_t key = letter_key (i);
        core_chunk_t c;

        assert_ok (self->facts.chunk (self->facts.arg, &key, &c));
        expected +=
            c.refs + c.n_copies + c.n_dropped + c.n_shards + c.n_shards_dropped > 0;
    }
    assert_int_equal (filed, expected);
}

/* Crashes before both commits, between them, or after the table's commit has failed. */
static void crash (groups_fixture_t *self, rng_t *rng, uint64_t seed)
{
    const uint64_t applied = namespace_applied (self->tables.ns);
    const uint64_t when = rng_below (rng, 3);

    if (when == 1)
        assert_ok (locations_commit (self->tables.locations, NULL));
    locations_abandon (&self->tables.locations);
    ns_reopen (self->ns, when != 2);
    fixture_open (self);
    while (namespace_applied (self->tables.ns) < applied) {
        report_change (self, rng, 1);
        assert_int_equal (fixture_faults (self), 0);
        next_entry (self, seed);
    }
}

static void run_seed (groups_fixture_t *self, uint64_t seed)
{
    unsigned compared = 0;
    rng_t rng;

    rng_seed (&rng, seed);
    for (int step = 0; step < STEPS; step++) {
        const uint32_t worker = 1 + (uint32_t)rng_below (&rng, WORKERS);
        const uint64_t dice = rng_below (&rng, 100);

        if (dice < 45) {
            next_entry (self, seed);
        } else if (dice < 85) {
            report_change (self, &rng, worker);
        } else if (dice < 87) {
            report_inventory (self, &rng, worker);
        } else if (dice < 88) {
            assert_ok (self->facts.keep (self->facts.arg, worker, NULL, 0, NULL));
        } else if (dice < 90) {
            assert_ok (locations_commit (self->tables.locations, NULL));
            assert_ok (namespace_commit (self->tables.ns, NULL));
        } else if (dice < 92) {
            crash (self, &rng, seed);
        } else {
            fixture_recount (self, 1);
            assert_true (self->facts.exact (self->facts.arg));
        }
        assert_int_equal (fixture_faults (self), 0);
        if (self->facts.exact (self->facts.arg)) {
            check_as_core (self);
            compared++;
        }
    }
    if (seeds_are_default ())
        assert_true (compared > STEPS / 3);
}

static void random_steps_keep_the_groups_exact (void **state)
{
    FOR_SEEDS_LONG (3, 200)
    {
        groups_teardown (state);
        groups_setup (state);
        assert_ok (namespace_commit (((groups_fixture_t *)*state)->tables.ns, NULL));
        run_seed (*state, seed);
    }
}

/* --- single cases --- */

static void editing_a_policy_moves_no_chunk (void **state)
{
    groups_fixture_t *self = *state;
    Dfs__OpPolicySet set = DFS__OP_POLICY_SET__INIT;
    Dfs__Op op = DFS__OP__INIT;
    const copykey_t *changed;
    core_group_t before, after;

    assert_ok (ns_put (self->ns, "c", "/f", "abc"));
    groups_follow_entry (&self->tables, NULL);
    assert_int_equal (self->facts.group (self->facts.arg, 1, &before), 1);
    assert_int_equal (before.chunks, 3);
    assert_int_equal (before.sample.replicas, 2);
    assert_int_equal (
        namespace_policy (self->tables.ns, 1, self->ns->arena, &set.policy, NULL), 1);
    set.policy->replicas = 4;
    op.op_case = DFS__OP__OP_POLICY_SET;
    op.policy_set = &set;
    assert_ok (ns_code (ns_apply (self->ns, &op)));
    assert_int_equal (namespace_changed_chunks (self->tables.ns, &changed), 0);
    assert_int_equal (self->facts.group (self->facts.arg, 1, &after), 1);
    assert_int_equal (after.id, before.id);
    assert_int_equal (after.sample.replicas, 4);
}

static void a_recount_stops_after_the_last_lost_replica (void **state)
{
    groups_fixture_t *self = *state;
    const copykey_t first = {.digest = {0, 1}};
    copykey_t position;

    fixture_fill (self, 0, 1000, 1);
    assert_ok (fixture_report (self, 2, CHANGE_STORED, first, 5));
    assert_ok (self->facts.keep (self->facts.arg, 2, NULL, 0, NULL));
    assert_false (self->facts.exact (self->facts.arg));
    fixture_recount (self, 1);
    assert_true (self->facts.exact (self->facts.arg));
    assert_true (locations_position (self->tables.locations, &position));
    assert_int_equal (copykey_cmp (&position, &first), 0);
    assert_int_equal (fixture_chunks (self), 1000);
}

static void the_audit_takes_a_week_and_corrects_a_group (void **state)
{
    groups_fixture_t *self = *state;
    unsigned batches = 0, commits = 0;
    copykey_t position;

    fixture_fill (self, 0, 3000, 1);
    /* A chunk changes, but the entry is not followed. */
    assert_ok (ns_put (self->ns, "c", "/f", "a"));
    locations_set_applied (self->tables.locations, namespace_applied (self->tables.ns));
    assert_int_equal (fixture_faults (self), 1);
    assert_false (groups_recount_due (&self->tables, AUDIT_EVERY));
    do {
        self->tables.locations_since = 0;
        fixture_recount (self, 1 + ++batches * AUDIT_EVERY);
        assert_true (self->facts.exact (self->facts.arg));
        commits += self->tables.locations_since != 0;
    } while (locations_position (self->tables.locations, &position));
    assert_in_range (batches, AUDIT_BATCHES * 9 / 10, AUDIT_BATCHES);
    assert_in_range (commits, 1, 8); /* one a day, and one for the correction */
    assert_int_equal (fixture_faults (self), 0);
}

/* The commits are small, so that few pages of the file are free. */
static void a_replica_takes_under_120_bytes (void **state)
{
    enum { CHUNKS = 20000, BATCH = 200 };
    groups_fixture_t *self = *state;
    struct stat file;

    for (uint64_t i = 0; i < CHUNKS; i += BATCH) {
        fixture_fill (self, i, i + BATCH, 3);
        assert_ok (locations_commit (self->tables.locations, NULL));
    }
    assert_int_equal (stat (self->file, &file), 0);
    print_message ("# %lld bytes for each chunk\n", (long long)file.st_size / CHUNKS);
    assert_in_range (file.st_size / CHUNKS / 3, 1, 119);
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, groups_setup, groups_teardown)
    const struct CMUnitTest tests[] = {
        TEST (random_steps_keep_the_groups_exact),
        TEST (editing_a_policy_moves_no_chunk),
        TEST (a_recount_stops_after_the_last_lost_replica),
        TEST (the_audit_takes_a_week_and_corrects_a_group),
        TEST (a_replica_takes_under_120_bytes),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("broker_groups", tests, NULL, NULL);
}
