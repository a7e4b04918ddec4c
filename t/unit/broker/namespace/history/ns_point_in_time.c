/* SPDX-License-Identifier: MPL-2.0 */
/* Tests reads at every point in time of a random history. Each read must return the
 * tree as it was then, or fail as pruned. A point in time that has a snapshot must be
 * readable. NS_STEPS sets the length of a run. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/state.h"
#include "broker/namespace/history/planted.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_fixture.h"
#include "t/unit/broker/namespace/ns_random_ops.h"

/* Returns each path of the tree with its content as text, or NULL if AT is pruned. */
static char *tree_at (ns_fixture_t *fx, namespace_reader_t *reader, uint64_t at,
                      uint32_t limit)
{
    Dfs__List asked = DFS__LIST__INIT;
    Dfs__Listing *page;
    size_t len = 0, cap = 1 << 16;
    char *text = calloc (1, cap);
    ns_text (&asked.path, "/");
    set_field (&asked, recursive, 1);
    set_field (&asked, limit, limit);
    if (at)
        set_field (&asked, at, at);
    do {
        int rc = namespace_list (reader, &asked, fx->arena, &page, NULL);
        if (rc == DFS_EPRUNED) {
            free (text);
            return NULL;
        }
        assert_ok (rc);
        for (size_t i = 0; i < page->n_entries; i++) {
            const Dfs__ListEntry *e = page->entries[i];
            const char *content =
                e->attr->type == DFS__FILE_TYPE__FILE_REGULAR
                    ? ns_content_of (fx, e->attr->inode, e->attr->version)
                    : "";
            while (len + e->path.len + strlen (content) + 100 > cap)
                text = realloc (text, cap *= 2);
            len += (size_t)sprintf (text + len, "%.*s %d %o %zu %s\n", (int)e->path.len,
                                    (const char *)e->path.data, e->attr->type,
                                    e->attr->mode, (size_t)e->attr->size, content);
        }
        asked.has_cursor = page->has_cursor;
        asked.cursor = page->cursor;
        set_field (&asked, index, page->index);
    } while (page->has_cursor);
    return text;
}

/* With NS_PLANT, the namespace contains planted bugs, which the test must detect. */
#ifdef NS_PLANT
int namespace_planted;
#endif
static bool planted;
static unsigned found;

static void same_tree (uint64_t at, const char *then, const char *now)
{
    if (strcmp (then, now) == 0)
        return;
    found++;
    if (planted)
        return;
    print_message ("# at %llu was:\n%s# and is:\n%s", (unsigned long long)at, then,
                   now);
    fail ();
}

/* The log index from which points in time are counted. */
static uint64_t base;

typedef struct counts {
    unsigned equal, pruned, kept;
} counts_t;

/* --- snapshots of recent log indexes, each named after its index --- */

static int snapshot (ns_fixture_t *fx, uint64_t at)
{
    char name[32];
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSnapshot what = DFS__OP_SNAPSHOT__INIT;
    snprintf (name, sizeof name, "s%llu", (unsigned long long)at);
    op.op_case = DFS__OP__OP_SNAPSHOT;
    op.snapshot = &what;
    what.name = name;
    set_field (&what, at, at);
    return ns_code (ns_apply (fx, &op));
}

static int snapshot_remove (ns_fixture_t *fx, uint64_t at)
{
    char name[32];
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSnapshotRemove what = DFS__OP_SNAPSHOT_REMOVE__INIT;
    snprintf (name, sizeof name, "s%llu", (unsigned long long)at);
    op.op_case = DFS__OP__OP_SNAPSHOT_REMOVE;
    op.snapshot_remove = &what;
    what.name = name;
    return ns_code (ns_apply (fx, &op));
}

/* Creates or removes a random snapshot. Creation may fail only if the index is
 * pruned. */
static void change_snapshots (ns_fixture_t *fx, rng_t *rng, char **trees, bool *kept)
{
    uint64_t last = namespace_applied (fx->ns) - base;
    uint64_t at = last - rng_below (rng, last < 60 ? last : 60);
    if (!trees[at])
        return;
    int rc = kept[at] ? snapshot_remove (fx, base + at) : snapshot (fx, base + at);
    assert_true (rc == 0 || (rc == DFS_EPRUNED && !kept[at]));
    kept[at] = rc == 0 ? !kept[at] : false;
}

static void compare (ns_fixture_t *fx, char **trees, const bool *kept, uint64_t n,
                     counts_t *counts)
{
    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    for (uint64_t i = 1; i <= n; i++) {
        arena_reset (fx->arena);
        char *tree = trees[i] ? tree_at (fx, reader, base + i, i % 3 ? 1000 : 2) : NULL;
        if (tree)
            same_tree (base + i, trees[i], tree);
        else if (kept[i]) {
            found++;
            if (!planted)
                fail_msg ("snapshot of %llu is not whole",
                          (unsigned long long)(base + i));
        }
        counts->kept += kept[i];
        counts->equal += tree != NULL;
        counts->pruned += tree == NULL;
        free (tree);
    }
    namespace_reader_destroy (&reader);
}

/* Runs all jobs to completion, because an unfinished job still holds records. */
static void finish_jobs (ns_fixture_t *fx)
{
    uint64_t job;
    fx->time += 3600 * SECOND; /* clients have abandoned their jobs */
    ns_prune (fx, 0, 16);      /* an entry advances the log time */
    while ((job = namespace_next_job (fx->ns, 0))) {
        arena_reset (fx->arena);
        assert_ok (ns_code (ns_step (fx, job, 10000)));
    }
}

/* Prunes all history and removes all snapshots, after which no old record may
 * remain. */
static void let_all_go (ns_fixture_t *fx, const bool *kept, uint64_t n)
{
    namespace_totals_t totals;
    finish_jobs (fx);
    while (namespace_oldest_past (fx->ns) != UINT64_MAX) {
        arena_reset (fx->arena);
        ns_prune (fx, fx->time, 10000);
    }
    for (uint64_t i = 1; i <= n; i++) {
        arena_reset (fx->arena);
        if (kept[i])
            assert_ok (snapshot_remove (fx, base + i));
    }
    finish_jobs (fx);
    namespace_totals (fx->ns, &totals);
    found += totals.past_records > 0;
    if (!planted)
        assert_int_equal (totals.past_records, 0);
}

static void run (uint64_t seed, uint64_t steps)
{
    ns_fixture_t fx;
    rng_t rng;
    counts_t counts = {0};
    char **trees = calloc (2 * steps + 2, sizeof *trees);
    bool *kept = calloc (2 * steps + 2, sizeof *kept);
    rng_seed (&rng, seed);
    ns_make (&fx);
    ns_seed (&fx);
    base = seed % 2 ? 0 : 1ULL << 40; /* as in a restored cluster */
    if (base) {
        assert_ok (namespace_commit (fx.ns, NULL));
        assert_ok (namespace_renew (fx.ns, base, 2, NULL));
    }
    for (uint64_t i = 0; i < steps; i++) {
        Dfs__Op op = DFS__OP__INIT;
        arena_reset (fx.arena);
        ns_random_op (&fx, &rng, &op);
        if (op.op_case == DFS__OP__OP_PRUNE && rng_below (&rng, 4))
            op.prune->up_to_time_ns = 0;
        ns_apply (&fx, &op);
        assert_ok (namespace_commit (fx.ns, NULL));
        namespace_reader_t *reader = namespace_reader_new (fx.ns, NULL);
        trees[namespace_applied (fx.ns) - base] = tree_at (&fx, reader, 0, 1000);
        namespace_reader_destroy (&reader);
        if (rng_below (&rng, 8) == 0)
            change_snapshots (&fx, &rng, trees, kept);
        if (i % 100 == 99)
            compare (&fx, trees, kept, namespace_applied (fx.ns) - base, &counts);
    }
    print_message ("# seed %llu: %u moments equal, %u pruned, %u of snapshots\n",
                   (unsigned long long)seed, counts.equal, counts.pruned, counts.kept);
    let_all_go (&fx, kept, namespace_applied (fx.ns) - base);
    if (planted)
        found += (unsigned)ns_faults (&fx);
    else {
        if (seeds_are_default ())
            assert_true (counts.equal > steps / 4 && counts.pruned > 0 &&
                         counts.kept > 0);
        assert_int_equal (ns_faults (&fx), 0);
    }
    for (uint64_t i = 0; i < 2 * steps + 2; i++)
        free (trees[i]);
    free (trees);
    free (kept);
    ns_unmake (&fx);
}

static void every_moment_is_as_it_was (void **state)
{
    (void)state;
    FOR_SEEDS (3)
    {
        run (seed, seeds_setting ("NS_STEPS", 400));
    }
}

#ifdef NS_PLANT
static bool reveals (enum planted_history bug, uint64_t seed)
{
    namespace_planted = bug;
    found = 0;
    run (seed, 200);
    return found > 0;
}

#define assert_found(bug, recorded)                                                    \
    assert_revealed (#bug, recorded, 20, reveals (bug, seed))

static void planted_bugs_are_found (void **state)
{
    _Static_assert(HISTORY_BUGS == 5, "each bug needs a line below");
    (void)state;
    planted = true;
    assert_found (HISTORY_BUG_RETAINS_TOO_FEW, 1);
    assert_found (HISTORY_BUG_RETAINS_TOO_MANY, 1);
    assert_found (HISTORY_BUG_SILENT_PRUNE, 1);
    assert_found (HISTORY_BUG_SHORT_INDEX, 4);
    namespace_planted = HISTORY_BUG_NONE;
    planted = false;
}
#endif

int main (void)
{
    const struct CMUnitTest tests[] = {
#ifdef NS_PLANT
        cmocka_unit_test (planted_bugs_are_found),
#endif
        cmocka_unit_test (every_moment_is_as_it_was),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("namespace time", tests, NULL, NULL);
}
