/* SPDX-License-Identifier: MPL-2.0 */
/* Restores random paths of random histories, between crashes, leader steps and other
 * clients' changes. The result must equal the restore point, the history must show one
 * atomic change, and directories must keep their quotas. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "msgs/check.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_random_ops.h"
#include "t/unit/broker/namespace/ns_rollback.h"

enum { ROUNDS = 25, INODES = 1 << 16, BULK = 120 };

typedef struct world {
    ns_fixture_t fx;
    rng_t rng;
    bool prunes;
    uint64_t quotas[INODES];
    uint64_t first_new; /* the first inode that the running restore can create */
} world_t;

static struct {
    unsigned restored, large, waited, finished_by_leader, skipped;
} seen;

static bool one_in (world_t *w, uint64_t n)
{
    return rng_below (&w->rng, n) == 0;
}

static void random_path (world_t *w, char path[16])
{
    strcpy (path, "/");
    for (size_t i = 0, depth = one_in (w, 6) ? 0 : 1 + one_in (w, 3) + one_in (w, 9);
         i < depth; i++)
        sprintf (path + 2 * i, "/%c", (int)('a' + rng_below (&w->rng, 5)));
}

static int random_change (world_t *w)
{
    Dfs__Op op = DFS__OP__INIT;

    do
        ns_random_op (&w->fx, &w->rng, &op);
    while (op.op_case == DFS__OP__OP_PRUNE && !(w->prunes && one_in (w, 8)));
    if (op.op_case == DFS__OP__OP_RENAME && namespace_level (w->fx.ns) >= 4 &&
        one_in (w, 2))
        set_field (op.rename, exchange, true);
    int code = ns_code (ns_apply (&w->fx, &op));
    arena_reset (w->fx.arena);
    return code;
}

static void make_history (world_t *w)
{
    char dir[16], path[32];

    for (uint64_t i = rng_below (&w->rng, 120); i > 0; i--)
        random_change (w);
    random_path (w, dir);
    for (int i = one_in (w, 2) ? BULK : 0; i > 0; i--) {
        sprintf (path, "%s/n%d", dir, i);
        ns_put (&w->fx, "crp", path, one_in (w, 2) ? "A" : "BC");
    }
    random_path (w, dir);
    const Dfs__Attr *attr = ns_stat (&w->fx, dir);
    if (attr && attr->type == DFS__FILE_TYPE__FILE_DIRECTORY) {
        assert_true (attr->inode < INODES);
        w->quotas[attr->inode] = (1ULL << 40) + namespace_applied (w->fx.ns);
        assert_ok (set_quota (&w->fx, dir, w->quotas[attr->inode]));
    }
}

static int check_quota (const Dfs__ListEntry *entry, void *arg)
{
    world_t *w = arg;
    const Dfs__Attr *attr = entry->attr;

    assert_true (attr->inode < INODES);
    if (attr->below && attr->inode >= w->first_new)
        w->quotas[attr->inode] = attr->below->quota_bytes;
    if (attr->below)
        assert_int_equal (attr->below->quota_bytes, w->quotas[attr->inode]);
    return 0;
}

static void disturb (world_t *w, const rollback_t *restore)
{
    ns_fixture_t *fx = &w->fx;
    const bool decided = restore->goes_on & RESTORE_DECIDED;

    if (one_in (w, 4)) {
        assert_ok (namespace_commit (fx->ns, NULL));
        ns_reopen (fx, true);
    }
    if (one_in (w, 8))
        assert_int_equal (ns_faults (fx), 0);
    for (uint64_t i = rng_below (&w->rng, 4); i > 0; i--)
        seen.waited += random_change (w) == DFS_EAGAIN;
    if (decided && one_in (w, 4)) {
        finish_jobs (fx);
        seen.finished_by_leader++;
    }
}

static void assert_tree (ns_fixture_t *fx, where_t where, uint64_t at, char *expected)
{
    char *text = tree_text (fx, where, at);

    assert_string_equal (text, expected);
    free (text);
}

/* Returns the tree that RESTORE had to reproduce. A directory keeps its history when it
 * is renamed, so a deleted name is looked up in the directories that have had the
 * parent's path, the latest first, whatever their paths were at the restore point. */
static char *source_text (ns_fixture_t *fx, const rollback_t *restore)
{
    const char *path = restore->path;

    for (uint64_t at = restore->version - 1; !restore->at && at >= restore->report.at;
         at--)
        for (size_t len = strlen (path); len > 3;) {
            Dfs__Attr *dir;
            len -= 2;
            if (namespace_stat_at (fx->ns, at, &(where_t){0, path, len}, 0, fx->arena,
                                   &dir, NULL) < 0)
                continue;
            const where_t below = {dir->inode, path + len + 1, strlen (path + len + 1)};
            char *text = tree_text (fx, below, restore->report.at);
            if (strncmp (text, "DFS_E", 5) != 0)
                return text;
            free (text);
        }
    return tree_text (fx, by_path (path), restore->report.at);
}

static void restore_once (world_t *w)
{
    ns_fixture_t *fx = &w->fx;
    char path[16], to[16], *before = NULL;
    const uint64_t now = namespace_applied (fx->ns);
    rollback_t restore = {.path = path, .partial = w->prunes};
    int code;

    random_path (w, path);
    random_path (w, to);
    restore.to = one_in (w, 5) ? to : path;
    restore.at = one_in (w, 6) ? 0 : now - rng_below (&w->rng, now < 900 ? now : 900);
    w->first_new = fx->ns->counters[C_NEXT_INODE];
    do {
        if (restore.steps && restore.goes_on)
            disturb (w, &restore);
        if (!(restore.goes_on & RESTORE_DECIDED)) {
            free (before);
            before = tree_text (fx, by_path ("/"), 0);
        }
        code = rollback_step (fx, &restore);
        if (code == DFS_EAGAIN)
            finish_jobs (fx);
    } while (code == DFS_EAGAIN || (code == 0 && restore.goes_on));
    assert_int_equal (fx->ns->counters[C_RESTORE_JOB], 0);
    if (code < 0)
        assert_tree (fx, by_path ("/"), 0, before);
    if (code == 0 && !w->prunes) {
        char *wanted = source_text (fx, &restore);
        assert_tree (fx, by_path (restore.to), restore.version, wanted);
        assert_tree (fx, by_path ("/"), restore.version - 1, before);
        if (restore.steps == 1)
            assert_tree (fx, by_path (restore.to), 0, wanted);
        free (wanted);
    }
    free (before);
    assert_ok (tree_list (fx, by_path ("/"), 0, check_quota, w));
    seen.restored += code == 0;
    seen.large += code == 0 && restore.steps > 3;
    seen.skipped += restore.report.failed > 0;
}

static void run (uint64_t seed)
{
    world_t *w = calloc (1, sizeof *w);

    rng_seed (&w->rng, seed);
    w->prunes = seed % 4 == 0;
    ns_make (&w->fx);
    ns_seed (&w->fx);
    for (int round = 0; round < ROUNDS; round++) {
        make_history (w);
        restore_once (w);
    }
    assert_int_equal (ns_faults (&w->fx), 0);
    finish_jobs (&w->fx);
    while (namespace_oldest_past (w->fx.ns) != UINT64_MAX)
        assert_ok (ns_code (ns_prune (&w->fx, w->fx.time, 4096)));
    assert_int_equal (table_size (&w->fx.ns->view, T_SUCCESSOR), 0);
    assert_int_equal (table_size (&w->fx.ns->view, T_HEIR), 0);
    assert_int_equal (ns_faults (&w->fx), 0);
    ns_unmake (&w->fx);
    free (w);
}

static void restores_are_exact_and_atomic (void **state)
{
    (void)state;
    FOR_SEEDS_LONG (6, 300)
    {
        run (seed);
    }
    print_message ("# %u restored, %u large, %u finished by the leader, %u partial; %u "
                   "changes waited\n",
                   seen.restored, seen.large, seen.finished_by_leader, seen.skipped,
                   seen.waited);
    if (seeds_are_default ())
        assert_true (seen.large > 0 && seen.finished_by_leader > 0 && seen.waited > 0);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (restores_are_exact_and_atomic)};

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("restore_sim", tests, NULL, NULL);
}
