/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the comparison of random trees. Applying the resulting plan must make the
 * mirror equal to its source, and a second comparison must find no difference. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/lib/dfs_past.h"
#include "client/lib/tree/job.h"
#include "client/link/change_tracker.h"
#include "client/link/renames.h"
#include "msgs/path.h"
#include "t/lib/seeds.h"
#include "t/unit/client/link/link_model.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

enum { SEEDS = 4000, LONG_SEEDS = 20000 };

/* A file that needs a verification makes the plan finish its directory again. */
static int expect_no_change (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    (void)arg, (void)err;
    if (step->phase != TREE_FINISH || step->set)
        fail_msg ("a second comparison finds something");
    return 0;
}

static void a_copy_becomes_like_its_source (void **state)
{
    dfs_t from, to;
    tree_job_t *plan;
    size_t changes = 0;

    (void)state;
    FOR_SEEDS_LONG (SEEDS, LONG_SEEDS)
    {
        model_seed (seed);
        model_plant (&from, true);
        model_plant (&to, model_pick (8) > 0);
        tree_options_t options = model_options (&from, &to);
        plan = model_plan (options);
        assert_int_equal (tree_result (plan)->dest_entries, to.n);
        size_t before = to.n;
        assert_true (model_apply (&from, &to, plan));
        changes += model_count (plan);
        if (!model_same (&from, &to))
            fail_msg ("the trees differ");
        assert_true (tree_result (plan)->deletions <= before);
        tree_job_destroy (&plan);
        plan = model_plan (options);
        assert_int_equal (tree_verify (plan, NULL), 0);
        tree_steps (plan, 0, TREE_FINISH, expect_no_change, NULL, NULL);
        tree_job_destroy (&plan);
    }
    if (seeds_are_default ())
        assert_true (changes > seeds_count (SEEDS, LONG_SEEDS));
}

/* The plan continues in a temporary file, whose failure must not shorten it silently.
 */
static void a_large_plan_takes_one_pass (void **state)
{
    dfs_t from = {.many = 120000}, to = {0};

    (void)state;
    model_set (&from, &(node_t){.type = DFS_DIRECTORY});
    const tree_options_t options = model_options (&from, &to);
    tree_job_t *plan = model_plan (options);
    assert_int_equal (model_count (plan), from.many + 2);
    tree_job_destroy (&plan);
    setenv ("TMPDIR", "/nonexistent", 1);
    plan = tree_job_new (&options);
    assert_int_equal (tree_plan (plan, NULL), DFS_ESYS);
    assert_int_equal (tree_apply (plan, 0, TREE_FINISH, NULL), DFS_ESYS);
    tree_job_destroy (&plan);
    unsetenv ("TMPDIR");
}

int clock_gettime (clockid_t id, struct timespec *now)
{
    (void)id;
    *now = (struct timespec){.tv_sec = (time_t)(model_ms / 1000)};
    return 0;
}

static void a_listing_survives_many_new_files_on_the_other_side (void **state)
{
    dfs_t from = {.many = 140000}, to = {.many = 140000, .gap = 100, .gap_end = 70100};

    (void)state;
    model_set (&from, &(node_t){.type = DFS_DIRECTORY});
    model_set (&to, &(node_t){.type = DFS_DIRECTORY});
    model_ms = 1;
    tree_job_t *plan = model_plan (model_options (&from, &to));
    assert_int_equal (tree_result (plan)->progress.files_total, 70000);
    assert_int_equal (tree_result (plan)->deletions, 0);
    tree_job_destroy (&plan);
}

/* --- incremental comparisons --- */

#define CHANGES 32

/* A change of NAME in DIR, or of DIR's own attributes if NAME is empty. */
typedef struct told {
    char dir[160], name[160];
    bool fresh; /* DIR is a new directory, even if its path existed */
} told_t;

static int by_path (const void *a, const void *b)
{
    const told_t *x = a, *y = b;
    int order = path_order (x->dir, y->dir);

    return order ? order : path_order (x->name, y->name);
}

/* Records a change of PATH's directory entry or, with OWN, of its attributes. */
static void tell (told_t *told, size_t *n, const char *path, bool own)
{
    const char *slash = own ? path + strlen (path) : strrchr (path, '/');
    told_t *next = &told[(*n)++];

    snprintf (next->dir, sizeof next->dir, "%.*s", slash ? (int)(slash - path) : 0,
              path);
    snprintf (next->name, sizeof next->name, "%s", own ? "" : slash ? slash + 1 : path);
}

/* Makes a random change to TREE, and adds the change feed's events to TOLD. */
static void change (dfs_t *tree, told_t *told, size_t *n)
{
    node_t *node = &tree->nodes[model_pick ((unsigned)tree->n)];
    node_t copy = *node;

    if (!*copy.path) { /* only the root's attributes can change */
        node->mode = !node->mode;
        tell (told, n, "", true);
        return;
    }
    tell (told, n, copy.path, false);
    switch (model_pick (3)) {
    case 0:
        node->mode = !node->mode;
        if (node->type == DFS_FILE)
            node->content++;
        else
            tell (told, n, copy.path, true);
        break;
    case 1:
        model_drop (tree, copy.path);
        if (model_pick (2)) { /* replace it with the other type */
            copy.type = copy.type == DFS_FILE ? DFS_DIRECTORY : DFS_FILE;
            copy.content = copy.type == DFS_FILE;
            model_set (tree, &copy);
            if (copy.type == DFS_DIRECTORY) /* always a new directory */
                tell (told, n, copy.path, true);
            told[*n - 1].fresh = copy.type == DFS_DIRECTORY;
        }
        break;
    default: /* create a directory with content */
        model_drop (tree, "new");
        model_set (tree, &(node_t){.path = "new", .type = DFS_DIRECTORY});
        model_set (tree, &(node_t){.path = "new/d", .type = DFS_DIRECTORY});
        model_set (tree, &(node_t){.path = "new/d/f", .type = DFS_FILE, .content = 7});
        tell (told, n, "new", false);
        tell (told, n, "new/d", true);
    }
}

/* Converts the N sorted events of TOLD to dfs-link's list of changed directories. With
 * NAMES, the list includes the changed names. */
static tree_scope_t *dirs_of (const told_t *told, size_t n, bool names, size_t *found)
{
    tree_scope_t *dirs = calloc (CHANGES, sizeof *dirs), *dir = dirs;

    assert_non_null (dirs);
    for (size_t i = 0; i < n; i++) {
        bool same = i > 0 && strcmp (told[i].dir, told[i - 1].dir) == 0;
        if (i > 0 && !same)
            dir++;
        if (!same)
            *dir = (tree_scope_t){.path = strdup (told[i].dir),
                                  .names =
                                      names ? calloc (CHANGES, sizeof (char *)) : NULL};
        if (names && told[i].name[0] &&
            (dir->n == 0 || strcmp (dir->names[dir->n - 1], told[i].name) != 0))
            dir->names[dir->n++] = strdup (told[i].name);
    }
    *found = n ? (size_t)(dir - dirs) + 1 : 0;
    return dirs;
}

/* dfs-link knows from its inode whether a directory existed before. */
static int descend_if_new (const tree_entry_t *from, const tree_entry_t *to, void *arg,
                           dfs_error_t *err)
{
    (void)to;
    (void)err;
    for (const told_t *told = arg; told < (told_t *)arg + CHANGES; told++)
        if (told->fresh && strcmp (told->dir, from->path) == 0)
            return TREE_DESCEND;
    return 0;
}

static void what_changed_is_enough (bool names)
{
    dfs_t from, to;
    tree_job_t *plan;

    FOR_SEEDS_LONG (SEEDS / (names ? 10 : 1), LONG_SEEDS / (names ? 10 : 1))
    {
        told_t told[CHANGES];
        size_t n = 0, found;
        memset (told, 0, sizeof told);
        model_seed (seed);
        model_plant (&from, true);
        to = from;
        for (unsigned k = model_pick (6) + 1; k > 0; k--)
            change (&from, told, &n);
        qsort (told, n, sizeof *told, by_path);
        tree_scope_t *dirs = dirs_of (told, n, names, &found);
        tree_options_t options = model_options (&from, &to);
        options.scopes = dirs;
        options.n_scopes = found;
        options.visit = names ? descend_if_new : NULL;
        options.arg = told;
        plan = model_plan (options);
        assert_true (model_apply (&from, &to, plan));
        if (!model_same (&from, &to))
            fail_msg ("the trees differ");
        tree_job_destroy (&plan);
        link_dirs_free (dirs, found);
    }
}

static void directories_that_changed_are_enough (void **state)
{
    (void)state;
    what_changed_is_enough (false);
}

static void names_that_changed_are_enough (void **state)
{
    (void)state;
    what_changed_is_enough (true);
}

/* --- the real applier --- */

void sink_cluster (tree_job_t *self, tree_item_t **items, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (!model_step (self->options.from.dfs, self->options.to.dfs, &items[i]->step))
            items[i]->error.code = DFS_ENOENT;
        tree_complete (self, items[i]);
    }
}

int archive_support (dfs_t *dfs, const char *path, archive_support_t *out,
                     dfs_error_t *err)
{
    (void)dfs, (void)path, (void)err;
    *out = (archive_support_t){.owners = true};
    return 0;
}

int dfs_usage (dfs_t *dfs, dfs_at_t at, dfs_usage_t *usage, dfs_error_t *err)
{
    (void)err;
    *usage = (dfs_usage_t){.files = at.path[1] ? 0 : dfs->many};
    for (size_t i = 0; i < dfs->n; i++)
        usage->files += path_is_within (dfs->nodes[i].path, at.path + 1) &&
                        strcmp (dfs->nodes[i].path, at.path + 1) != 0;
    return 0;
}

void dfs_read_at (dfs_t *dfs, uint64_t version)
{
    dfs->at = version == 1 ? dfs->then : NULL;
}

int dfs_rename (dfs_t *dfs, const char *from, const char *to, bool no_replace,
                dfs_error_t *err)
{
    char *above = tree_parent (to + 1);
    const node_t *parent = model_find (dfs, above);

    free (above);
    assert_true (no_replace);
    if (!parent || parent->type != DFS_DIRECTORY || model_find (dfs, to + 1))
        return err->code = DFS_EEXIST;
    model_move (dfs, from + 1, to + 1);
    return model_find (dfs, to + 1) ? 0 : (err->code = DFS_ELOOP);
}

/* The limit holds for a complete comparison, and for one of only the changed scopes. */
static void a_mass_deletion_needs_a_confirmation (void **state)
{
    (void)state;
    FOR_SEEDS_LONG (SEEDS / 100, LONG_SEEDS / 100)
    {
        model_seed (seed);
        const size_t deleted = 990 + model_pick (20), many = 2940 + 3 * model_pick (40);
        dfs_t to = {.nodes = {{.type = DFS_DIRECTORY}}, .n = 1, .many = many},
              from = to;
        tree_options_t options = model_options (&from, &to);
        from.gap_end = deleted;
        options.dry_run = false;
        options.n_scopes = model_pick (2);
        options.scopes =
            options.n_scopes ? &(tree_scope_t){.path = (char[]){""}} : NULL;
        tree_job_t *plan = model_plan (options);
        const bool confirmed = model_pick (4) == 0;
        const bool refused = !confirmed && deleted > 1000 && deleted > many / 3;
        tree_confirm_deletions (plan, confirmed ? deleted : deleted - 1);
        assert_int_equal (tree_apply (plan, 0, TREE_DELETE, NULL),
                          refused ? DFS_ECONFLICT : 0);
        assert_int_equal (tree_result (plan)->changes, refused ? 0 : deleted);
        tree_job_destroy (&plan);
    }
}

/* --- renames --- */

/* Renames or creates a directory, or deletes an entry. Only with REUSE can a path
 * pass to another directory. */
static void rearrange (dfs_t *tree, unsigned step, bool reuse)
{
    const node_t node = tree->nodes[model_pick ((unsigned)tree->n)],
                 parent = tree->nodes[model_pick ((unsigned)tree->n)];
    node_t made = {.type = DFS_DIRECTORY, .inode = 1000 + step};

    snprintf (made.path, sizeof made.path, "%.20s%s%c", parent.path,
              *parent.path ? "/" : "", reuse ? 'a' + step % 2 : 'c' + step);
    if (parent.type != DFS_DIRECTORY || strlen (parent.path) > 20 ||
        model_find (tree, made.path))
        return;
    if (!*node.path || model_pick (4) == 0)
        model_set (tree, &made);
    else if (model_pick (8) == 0)
        model_drop (tree, node.path);
    else if (node.type == DFS_DIRECTORY)
        model_move (tree, node.path, made.path);
}

static int allow_pass (const link_renames_t *, dfs_error_t *)
{
    return 0;
}

static int never_cancel (const dfs_progress_t *, void *)
{
    return 0;
}

/* This model renames only directories, so no file has a former path. */
int dfs_history (dfs_t *, const char *, bool, size_t,
                 int (*) (const dfs_event_t *, void *), void *, dfs_error_t *)
{
    return 0;
}

static void a_directory_keeps_its_identity (void **state)
{
    size_t moved = 0;

    (void)state;
    FOR_SEEDS_LONG (SEEDS / 2, LONG_SEEDS)
    {
        dfs_t then, from, to;
        model_seed (seed);
        model_plant (&then, true);
        for (size_t i = 0; i < then.n; i++)
            then.nodes[i].inode = then.nodes[i].type == DFS_DIRECTORY ? 2 + i : 0;
        from = to = then;
        from.then = to.then = &then;
        const bool reuse = model_pick (3) == 0;
        for (unsigned step = model_pick (12); step > 0; step--)
            rearrange (&from, step, reuse);

        const tree_options_t options = model_options (&from, &to);
        link_renames_t renames = {
            {.from = &options.from, .to = &options.to, .progress = never_cancel},
            .from_version = 1,
            .to_version = 1,
            .max_inode = 999,
            .before_pass = allow_pass};
        if (!reuse && model_pick (4) == 0) { /* the last round has missed the events */
            renames.earlier = 1;
            renames.from_version = 2;
        }
        tree_job_t *plan = NULL;
        int rc;
        do {
            tree_job_destroy (&plan);
            plan = model_plan (options);
        } while ((rc = link_renames_apply (&renames, plan, &(dfs_error_t){0})) > 0);
        assert_int_equal (rc, 0);
        assert_true (model_apply (&from, &to, plan) && model_same (&from, &to));
        for (size_t i = 0; i < from.n && !reuse; i++)
            if (from.nodes[i].inode < 1000 && to.nodes[i].inode != from.nodes[i].inode)
                fail_msg ("%s is another directory", to.nodes[i].path);
        moved += renames.moved.count;
        spool_clear (&renames.origins);
        spool_clear (&renames.moved);
        tree_job_destroy (&plan);
    }
    if (seeds_are_default ())
        assert_true (moved > seeds_count (SEEDS / 2, LONG_SEEDS) / 4);
}

static void without_a_source_nothing_is_said (void **state)
{
    dfs_t from, to;
    tree_job_t *plan;

    (void)state;
    model_plant (&from, false);
    model_plant (&to, true);
    tree_options_t options = model_options (&from, &to);
    plan = tree_job_new (&options);
    assert_int_equal (tree_plan (plan, NULL), DFS_ENOENT);
    assert_int_equal (model_count (plan), 0);
    tree_job_destroy (&plan);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (a_copy_becomes_like_its_source),
        cmocka_unit_test (a_large_plan_takes_one_pass),
        cmocka_unit_test (a_listing_survives_many_new_files_on_the_other_side),
        cmocka_unit_test (directories_that_changed_are_enough),
        cmocka_unit_test (names_that_changed_are_enough),
        cmocka_unit_test (a_mass_deletion_needs_a_confirmation),
        cmocka_unit_test (a_directory_keeps_its_identity),
        cmocka_unit_test (without_a_source_nothing_is_said),
    };

    return cmocka_run_group_tests_name ("comparing trees", tests, NULL, NULL);
}
