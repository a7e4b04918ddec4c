/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the merge of two sites that changed independently during a partition, with
 * random histories. After the merge both sites must be equal, and content may be
 * missing only if a site that had seen it deleted it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "client/link/merge.h"
#include "client/link/precondition.h"
#include "t/lib/seeds.h"
#include "t/unit/client/link/link_model.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

enum { SEEDS = 2000, LONG_SEEDS = 6000 };

static uint64_t last_content;

/* Moves NODE to a random name in an existing directory. */
static void move (dfs_t *dfs, const node_t *node)
{
    const node_t *dir = &dfs->nodes[model_pick ((unsigned)dfs->n)];
    char from[sizeof node->path], to[sizeof node->path];

    snprintf (from, sizeof from, "%s", node->path);
    snprintf (to, sizeof to, "%.30s%sm%u", dir->path, dir->path[0] ? "/" : "",
              model_pick (3));
    if (dir->type == DFS_DIRECTORY && strlen (dir->path) < 12 && !model_find (dfs, to))
        model_move (dfs, from, to);
}

/* Makes a few random changes: writes, creations, deletions, moves and protections. */
static void work (dfs_t *dfs)
{
    for (unsigned steps = model_pick (6); steps > 0; steps--) {
        node_t *node = &dfs->nodes[model_pick ((unsigned)dfs->n)];
        node_t made = {.type = DFS_FILE, .content = ++last_content, .mtime = 5};
        if (node->path[0] && model_pick (4) == 0) {
            move (dfs, node);
            continue;
        }
        if (node->type == DFS_DIRECTORY && model_pick (5) == 0)
            node->protection |= model_pick (2) ? KEEP_PRIVATE : KEEP_ENFORCED_MODES;
        if (node->path[0] && model_pick (6) == 0) {
            node->mode = !node->mode;
            continue;
        }
        if (node->path[0] == 0 ||
            (model_pick (3) == 0 && node->type == DFS_DIRECTORY)) {
            snprintf (made.path, sizeof made.path, "%.30s%sn%u", node->path,
                      node->path[0] ? "/" : "", model_pick (3));
            made.type = model_pick (4) ? DFS_FILE : DFS_DIRECTORY;
            made.content = made.type == DFS_FILE ? made.content : 0;
            if (strlen (node->path) < 12 && !model_find (dfs, made.path))
                model_set (dfs, &made);
        } else if (model_pick (3) == 0) {
            snprintf (made.path, sizeof made.path, "%s", node->path);
            model_drop (dfs, made.path);
        } else if (node->type == DFS_FILE) { /* it keeps its size and time */
            node->content = ++last_content;
            node->patched = model_pick (2);
            memset (node->origin, 0, sizeof node->origin);
        } else if (model_pick (3) == 0) { /* replace the directory with a file */
            snprintf (made.path, sizeof made.path, "%s", node->path);
            model_drop (dfs, made.path);
            model_set (dfs, &made);
        }
    }
}

static size_t has (const dfs_t *dfs, uint64_t content)
{
    size_t n = 0;

    for (size_t i = 0; i < dfs->n; i++)
        n += dfs->nodes[i].type == DFS_FILE && dfs->nodes[i].content == content;
    return n;
}

/* Checks that RESULT has each content of SIDE that is new since BASE, or that neither
 * site deleted. */
static void check (const dfs_t *base, const dfs_t *side, const dfs_t *other,
                   const dfs_t *result)
{
    for (size_t i = 0; i < side->n; i++) {
        const node_t *node = &side->nodes[i];
        if (node->type == DFS_FILE && !has (result, node->content) &&
            (!has (base, node->content) || has (other, node->content)))
            fail_msg ("%s with content %llu is gone", node->path,
                      (unsigned long long)node->content);
    }
}

/* Returns whether both sites changed the file's content differently. The new primary's
 * version then keeps the name. */
static bool is_conflict (const node_t *was, const node_t *a, const node_t *b)
{
    return was->type == DFS_FILE && a->content != was->content &&
           b->content != was->content && a->content != b->content;
}

/* Checks that RESULT has each mode that only SIDE changed, whatever else OTHER
 * changed. */
static void check_modes (dfs_t *base, dfs_t *side, dfs_t *other, dfs_t *result)
{
    for (size_t i = 0; i < base->n; i++) {
        const node_t *was = &base->nodes[i], *a = model_find (side, was->path);
        const node_t *b = model_find (other, was->path),
                     *now = model_find (result, was->path);
        bool all = a && b && now && a->type == was->type && b->type == was->type &&
                   now->type == was->type;
        if (all && a->mode != was->mode && b->mode == was->mode &&
            now->mode != a->mode && !is_conflict (was, a, b))
            fail_msg ("the mode of '%s' is as it was", was->path);
    }
}

/* Plans the changes to THEIRS for the moment when MINE rejoins. Returns the
 * conflicts. */
static size_t plan_return (dfs_t *base, const dfs_t *mine, const dfs_t *theirs,
                           tree_job_t **out)
{
    const tree_options_t options = model_options (mine, theirs);
    link_merge_t merge = {{base, "/"},
                          options.from,
                          options.to,
                          "a",
                          .buckets = &(link_buckets_t){0},
                          .closed = &(spool_t){.failure = &(dfs_error_t){0}},
                          .gone = &(spool_t){.failure = &(dfs_error_t){0}}};

    *out = tree_job_new (&options);
    assert_int_equal (link_merge (&merge, *out, &(dfs_error_t){0}), 0);
    return merge.conflicts;
}

/* Generates a partition from seed NUMBER. Both sites start with BASE; site "a" ends
 * with MINE, and the primary with THEIRS. */
static void lose_sight (uint64_t number, dfs_t *base, dfs_t *mine, dfs_t *theirs)
{
    model_seed (number);
    last_content = 100;
    model_plant (base, true);
    for (size_t k = 0; k < base->n; k++)
        if (base->nodes[k].type == DFS_FILE)
            base->nodes[k].content = k + 1;
    *mine = *theirs = *base;
    work (mine);
    work (theirs);
    if (number % 5 == 0)
        base->retained = 1 + model_pick ((unsigned)base->n);
    else if (number % 41 == 0)
        base->many = theirs->many = 1100; /* MINE has deleted them all */
}

/* Checks that the file of STEP finds the protection and the closed modes of its
 * directories in MINE. */
static void check_protected (dfs_t *base, dfs_t *mine, dfs_t *now,
                             const tree_step_t *step)
{
    char *from = strdup (step->from.path), *to = strdup (step->to.path);

    while (*from) {
        *(strrchr (from, '/') ? strrchr (from, '/') : from) = 0;
        *(strrchr (to, '/') ? strrchr (to, '/') : to) = 0;
        const node_t *my = model_find (mine, from), *was = model_find (base, from),
                     *is = model_find (now, to);
        if (my->protection & ~is->protection ||
            (is->mode > my->mode && (!was || was->mode != my->mode)))
            fail_msg ("%s arrives unprotected", step->from.path);
    }
    free (from);
    free (to);
}

typedef struct merging {
    dfs_t *base, *mine, *now;
} merging_t;

static int apply_checked (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    const merging_t *self = arg;

    (void)err;
    if (tree_step_deletes (step) && (self->base->retained || self->base->many))
        fail_msg ("%s is deleted", step->to.path);
    if (!model_step (self->mine, self->now, step))
        fail_msg ("it cannot be done");
    if (step->phase == TREE_FILE)
        check_protected (self->base, self->mine, self->now, step);
    return 0;
}

static void nothing_is_lost_in_a_return (void **state)
{
    dfs_t base, mine, theirs, result;
    tree_job_t *out;
    size_t beside = 0;

    (void)state;
    FOR_SEEDS_LONG (SEEDS, LONG_SEEDS)
    {
        lose_sight (seed, &base, &mine, &theirs);
        beside += plan_return (&base, &mine, &theirs, &out);
        result = theirs;
        tree_steps (out, 0, TREE_FINISH, apply_checked,
                    &(merging_t){&base, &mine, &result}, NULL);
        /* Without a base, all content counts as new. */
        const dfs_t *known = base.retained ? &(dfs_t){0} : &base;
        check (known, &mine, &theirs, &result);
        check (known, &theirs, &mine, &result);
        if (!base.retained) {
            check_modes (&base, &mine, &theirs, &result);
            check_modes (&base, &theirs, &mine, &result);
        }
        result.many = 0;
        tree_job_destroy (&out);

        /* The site is a mirror from now on, and receives the merged tree. */
        out = model_plan (model_options (&result, &mine));
        model_apply (&result, &mine, out);
        tree_job_destroy (&out);
        if (!model_same (&result, &mine))
            fail_msg ("the sides are not equal");
    }
    if (seeds_are_default ())
        assert_true (beside > seeds_count (SEEDS, LONG_SEEDS) / 100);
}

typedef struct sites {
    const dfs_t *mine;
    dfs_t *then, *now;
    bool done;
} sites_t;

/* Applies a random part of a plan, as if the connection broke. Deletions come last in a
 * plan, so only those that make way for a replacement are applied. */
static int do_some (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    const sites_t *sites = arg;

    (void)err;
    if (step->phase == TREE_REPLACE || (step->phase != TREE_DELETE && model_pick (2)))
        model_step (sites->mine, sites->now, step);
    return 0;
}

static void a_return_that_broke_off_is_repeated (void **state)
{
    dfs_t base, mine, theirs, once, again;
    tree_job_t *out;

    (void)state;
    FOR_SEEDS_LONG (SEEDS, LONG_SEEDS)
    {
        lose_sight (seed, &base, &mine, &theirs);
        plan_return (&base, &mine, &theirs, &out);
        once = again = theirs;
        model_apply (&mine, &once, out);
        tree_steps (out, 0, TREE_FINISH, do_some, &(sites_t){&mine, .now = &again},
                    NULL);
        tree_job_destroy (&out);

        plan_return (&base, &mine, &again, &out);
        model_apply (&mine, &again, out);
        tree_job_destroy (&out);
        check (&base, &mine, &theirs, &again);
        check (&base, &theirs, &mine, &again);

        again = once;
        plan_return (&base, &mine, &again, &out);
        model_apply (&mine, &again, out);
        tree_job_destroy (&out);
        if (!model_same (&once, &again))
            fail_msg ("a second return changes something");
    }
}

/* --- concurrent changes at the new primary --- */

#define CONTENTS 256

/* The contents that concurrent users deleted or replaced, even if only in one of
 * several files, and the contents that they created. */
static bool dropped[CONTENTS], made[CONTENTS];

static void work_on (dfs_t *dfs, const dfs_t *before)
{
    work (dfs);
    assert_true (last_content < CONTENTS);
    for (size_t i = 0; i < before->n; i++)
        if (before->nodes[i].type == DFS_FILE &&
            has (dfs, before->nodes[i].content) <
                has (before, before->nodes[i].content))
            dropped[before->nodes[i].content] = true;
    for (size_t i = 0; i < dfs->n; i++)
        if (dfs->nodes[i].type == DFS_FILE && !has (before, dfs->nodes[i].content))
            made[dfs->nodes[i].content] = true;
}

/* Applies STEP under its preconditions, as a guarded job does. */
static int apply_guarded (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    sites_t *sites = arg;
    const node_t *there = model_find (sites->now, step->to.path);
    const int rc =
        precondition_check (sites->then, &(tree_root_t){sites->now, "/"}, step, err);

    if (rc < 0 ||
        (step->phase == TREE_FILE &&
         (there ? there->content + 1 : 0) != step->to.version) ||
        (rc == 0 && !model_step (sites->mine, sites->now, step)))
        sites->done = false;
    return 0;
}

/* Applies PLAN, which was made for THEN, to NOW. The bits of DISTURBED select
 * concurrent changes before, between and after the steps. */
static bool carry_out (const dfs_t *mine, dfs_t *then, dfs_t *now,
                       const tree_job_t *plan, unsigned disturbed)
{
    static const enum tree_phase phases[] = {TREE_REPLACE, TREE_FILE, TREE_DELETE,
                                             TREE_ATTRIBUTES, TREE_PHASES};
    sites_t sites = {mine, then, now, true};

    for (unsigned i = 0; i < 4; i++) {
        const dfs_t before = *now;
        if (disturbed >> i & 1)
            work_on (now, &before);
        if (sites.done || phases[i] != TREE_DELETE)
            tree_steps (plan, phases[i], phases[i + 1] - 1, apply_guarded, &sites,
                        &(dfs_error_t){0});
    }
    return sites.done;
}

/* Like check, but also permits the loss of contents that concurrent users deleted. */
static void check_kept (const dfs_t *base, const dfs_t *side, const dfs_t *other,
                        const dfs_t *result)
{
    for (size_t i = 0; i < side->n; i++) {
        const node_t *node = &side->nodes[i];
        if (node->type == DFS_FILE && !dropped[node->content] &&
            !has (result, node->content) &&
            (!has (base, node->content) || has (other, node->content)))
            fail_msg ("%s with content %llu is gone", node->path,
                      (unsigned long long)node->content);
    }
}

/* Merges while users work at the new primary. Returns the number of repetitions. */
static size_t return_under_work (uint64_t seed)
{
    dfs_t base, mine, theirs, then, now;
    tree_job_t *out;
    size_t again = 0;
    bool done = false;
    lose_sight (seed, &base, &mine, &theirs);
    memset (dropped, 0, sizeof dropped);
    memset (made, 0, sizeof made);
    now = theirs;
    for (int tries = 0; !done; tries++) {
        assert_true (tries < 5);
        then = now;
        plan_return (&base, &mine, &then, &out);
        done = carry_out (&mine, &then, &now, out, tries < 2 ? model_pick (16) : 0);
        again += !done;
        tree_job_destroy (&out);
    }
    check_kept (&base, &mine, &theirs, &now);
    check_kept (&base, &theirs, &mine, &now);
    for (size_t k = 0; k < CONTENTS; k++)
        if (made[k] && !dropped[k] && !has (&now, k))
            fail_msg ("%zu, which is new, is gone", k);
    return again;
}

/* With these seeds, a user replaces the conflict copy of a directory, or a directory in
 * that copy, with a file. */
static void a_file_may_have_the_conflict_name_of_a_directory (void **state)
{
    (void)state;
    return_under_work (2147000038);
    return_under_work (77002368);
}

/* With these seeds, a user writes a file in the conflict copy of a directory. */
static void a_repeated_merge_keeps_edits_in_a_conflict_directory (void **state)
{
    (void)state;
    return_under_work (5002478);
    return_under_work (6000901);
}

static void what_others_do_meanwhile_stays (void **state)
{
    size_t again = 0;

    (void)state;
    FOR_SEEDS_LONG (SEEDS / 20, LONG_SEEDS / 20)
    {
        again += return_under_work (seed);
    }
    if (seeds_are_default ())
        assert_true (again > seeds_count (SEEDS, LONG_SEEDS) / 200);
}

/* Each site deletes a third of 300,000 names individually. The merge must not take
 * quadratic time. */
static void a_large_tree_takes_no_longer_for_each_name (void **state)
{
    enum { MANY = 300000 };
    dfs_t base = {.nodes = {{.type = DFS_DIRECTORY}}, .n = 1, .many = MANY};
    dfs_t mine = base, theirs = base;
    tree_job_t *out;

    (void)state;
    mine.gap_end = MANY / 3;
    theirs.gap = MANY / 6;
    theirs.gap_end = MANY / 2;
    struct itimerval most = {.it_value.tv_sec = 60}, none = {0}; /* CPU time */
    setitimer (ITIMER_PROF, &most, NULL);
    plan_return (&base, &mine, &theirs, &out);
    setitimer (ITIMER_PROF, &none, NULL);
    assert_int_equal (model_count (out),
                      MANY / 6); /* those that the primary still has */
    tree_job_destroy (&out);
}

/* Tests each row of the conflict table in doc/design. */
static void each_row_of_the_table (void **state)
{
    static const struct {
        uint64_t mine, theirs; /* content of "f.txt", initially 1; 0: deleted */
        uint64_t result, beside;
    } rows[] = {
        {1, 1, 1, 0}, {2, 1, 2, 0}, {0, 1, 0, 0}, {1, 2, 2, 0}, {1, 0, 0, 0},
        {2, 2, 2, 0}, {2, 3, 3, 2}, {2, 0, 2, 0}, {0, 2, 2, 0}, {0, 0, 0, 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        dfs_t base = {0}, mine, theirs;
        tree_job_t *out;
        node_t file = {.path = "f.txt", .type = DFS_FILE, .content = 1};
        model_set (&base, &(node_t){.type = DFS_DIRECTORY});
        model_set (&base, &file);
        mine = theirs = base;
        file.content = rows[i].mine;
        rows[i].mine ? model_set (&mine, &file) : model_drop (&mine, "f.txt");
        file.content = rows[i].theirs;
        rows[i].theirs ? model_set (&theirs, &file) : model_drop (&theirs, "f.txt");
        plan_return (&base, &mine, &theirs, &out);
        assert_true (model_apply (&mine, &theirs, out));
        const node_t *now = model_find (&theirs, "f.txt");
        assert_int_equal (now ? now->content : 0, rows[i].result);
        const node_t *beside = model_find (&theirs, "f (from a, 1970-01-01 00.00).txt");
        assert_int_equal (beside ? beside->content : 0, rows[i].beside);
        tree_job_destroy (&out);
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (nothing_is_lost_in_a_return),
        cmocka_unit_test (a_return_that_broke_off_is_repeated),
        cmocka_unit_test (what_others_do_meanwhile_stays),
        cmocka_unit_test (a_file_may_have_the_conflict_name_of_a_directory),
        cmocka_unit_test (a_repeated_merge_keeps_edits_in_a_conflict_directory),
        cmocka_unit_test (a_large_tree_takes_no_longer_for_each_name),
        cmocka_unit_test (each_row_of_the_table),
    };

    setenv ("TZ", "UTC", 1);
    return cmocka_run_group_tests_name ("rules of return", tests, NULL, NULL);
}
