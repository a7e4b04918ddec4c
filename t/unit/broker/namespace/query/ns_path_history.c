/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the history of a path, listings of deleted files, restores, snapshot schedules
 * and history locks. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/snapshot_table.h"
#include "msgs/check.h"
#include "t/unit/broker/namespace/ns_fixture.h"

enum { STEP = 256 };

/* Returns the events of PATH, newest first, such as "removed written=2000
 * from:/a/b". */
static const char *history (ns_fixture_t *fx, const char *path, bool by_name)
{
    static const char *const names[] = {"",   "written",  "changed", "from",
                                        "to", "replaced", "removed", "restored"};
    Dfs__History asked = DFS__HISTORY__INIT;
    Dfs__HistoryReply *reply;
    char *text = arena_zalloc (fx->arena, 4096);
    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    ns_text (&asked.path, path);
    set_field (&asked, name, by_name);
    int rc = namespace_history (reader, &asked, fx->arena, &reply, NULL);
    if (rc < 0)
        strcpy (text, dfs_error_name (rc));
    for (size_t i = 0; rc == 0 && i < reply->n_rows; i++) {
        const Dfs__HistoryRow *row = reply->rows[i];
        assert_true (i == 0 || row->index <= reply->rows[i - 1]->index);
        sprintf (text + strlen (text), "%s%s%s%.*s", i ? " " : "", names[row->what],
                 row->has_path ? ":" : "", (int)row->path.len,
                 row->has_path ? (const char *)row->path.data : "");
        if (row->has_size)
            sprintf (text + strlen (text), "=%llu", (unsigned long long)row->size);
    }
    namespace_reader_destroy (&reader);
    return text;
}

static void a_file_is_followed_through_its_names (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "cp", "/inbox/p", "A"));
    assert_ok (ns_mkdir (fx, "/docs"));
    assert_ok (ns_mv (fx, "/inbox/p", "/docs/plan"));
    assert_ok (ns_put (fx, "r", "/docs/plan", "AB"));
    assert_string_equal (history (fx, "/docs/plan", false),
                         "written=2000 from:/inbox/p written=1000");
    assert_string_equal (history (fx, "/docs/plan", true),
                         "written=2000 from:/inbox/p");
    assert_string_equal (history (fx, "/inbox/p", false), "to:/docs/plan written=1000");
    assert_ok (ns_rm (fx, "/docs/plan"));
    assert_string_equal (history (fx, "/docs/plan", false),
                         "removed written=2000 from:/inbox/p written=1000");
    assert_string_equal (history (fx, "/docs/never", false), "DFS_ENOENT");
    /* The history of a file outlives its directory. */
    assert_ok (ns_put (fx, "c", "/docs/plan", "C"));
    assert_ok (ns_code (ns_rm_tree (fx, "/docs")));
    assert_non_null (strstr (history (fx, "/docs/plan", false), "written=1000"));
}

/* Editors write a new file and move it over the old one. */
static void who_had_the_name_before_comes_next (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "c", "/f", "A"));
    assert_ok (ns_put (fx, "c", "/.f.tmp", "ABC"));
    assert_ok (ns_mv (fx, "/.f.tmp", "/f"));
    assert_string_equal (history (fx, "/f", false),
                         "replaced from:/.f.tmp written=3000 written=1000");
}

static const char *removed (ns_fixture_t *fx, const char *path, bool deep)
{
    Dfs__List asked = DFS__LIST__INIT;
    Dfs__Listing *page;
    char *text = arena_zalloc (fx->arena, 4096);
    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    ns_text (&asked.path, path);
    set_field (&asked, removed, 1);
    set_field (&asked, recursive, deep);
    do {
        assert_ok (namespace_list (reader, &asked, fx->arena, &page, NULL));
        for (size_t i = 0; i < page->n_entries; i++)
            sprintf (text + strlen (text), "%.*s=%llu ",
                     (int)page->entries[i]->path.len, page->entries[i]->path.data,
                     (unsigned long long)page->entries[i]->attr->size);
        asked.has_cursor = page->has_cursor;
        asked.cursor = page->cursor;
    } while (page->has_cursor);
    namespace_reader_destroy (&reader);
    return text;
}

static void what_was_removed_is_listed (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "cp", "/d/a", "A"));
    assert_ok (ns_put (fx, "cp", "/d/again", "A"));
    assert_ok (ns_put (fx, "cp", "/d/moved", "A"));
    assert_ok (ns_put (fx, "cp", "/d/sub/b", "AB"));
    assert_ok (ns_put (fx, "cp", "/d/tree/c", "ABC"));
    assert_string_equal (removed (fx, "/d", true), "");
    assert_ok (ns_rm (fx, "/d/a"));
    assert_ok (ns_rm (fx, "/d/again"));
    assert_ok (ns_put (fx, "c", "/d/again", "B"));
    assert_ok (ns_mv (fx, "/d/moved", "/d/there"));
    assert_ok (ns_rm (fx, "/d/sub/b"));
    assert_ok (ns_code (ns_rm_tree (fx, "/d/tree")));
    assert_string_equal (removed (fx, "/d", false), "a=1000 tree=0 ");
    assert_string_equal (removed (fx, "/d", true), "a=1000 sub/b=2000 tree=0 ");
}

/* --- restore --- */

static Dfs__OpResult *restore_step (ns_fixture_t *fx, const char *path, const char *to,
                                    uint64_t at, uint64_t job)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRestore what = DFS__OP_RESTORE__INIT;
    op.op_case = DFS__OP__OP_RESTORE;
    op.restore = &what;
    ns_text (&what.path, path);
    ns_text (&what.to, to);
    set_field (&what, at, at);
    what.max_records = STEP;
    if (job)
        set_field (&what, job, job);
    return ns_apply (fx, &op);
}

/* Runs a restore, and returns the number of steps or a negative code. */
static int restore (ns_fixture_t *fx, const char *path, const char *to, uint64_t at)
{
    uint64_t job = 0;
    for (int steps = 1;; steps++) {
        Dfs__OpResult *result = restore_step (fx, path, to, at, job);
        if (ns_code (result) < 0)
            return ns_code (result);
        if (!result->goes_on)
            return steps;
        job = result->goes_on;
        assert_true (steps < 1000);
    }
}

static void finish_jobs (ns_fixture_t *fx)
{
    uint64_t job;
    while ((job = namespace_next_job (fx->ns, 0)))
        assert_ok (ns_code (ns_step (fx, job, 4096)));
}

static bool is_level_2 (const ns_fixture_t *fx)
{
    return fx->level == 2;
}

static void a_file_comes_back (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "cp", "/d/f", "A"));
    uint64_t first = namespace_applied (fx->ns), inode = ns_stat (fx, "/d/f")->inode;
    assert_ok (ns_put (fx, "r", "/d/f", "B"));
    assert_code (restore (fx, "/d/f", "/d/f", 0), DFS_EEXIST);
    assert_int_equal (restore (fx, "/d/f", "/d/f", first), 1);
    assert_string_equal (ns_content (fx, "/d/f"), "A");
    /* a new version of the same file */
    assert_int_equal (ns_stat (fx, "/d/f")->inode, inode);
    assert_int_equal (restore (fx, "/d/f", "/d/g", first + 1), 1);
    assert_string_equal (ns_content (fx, "/d/g"), "B");
    assert_ok (ns_code (ns_rm_tree (fx, "/d")));
    assert_int_equal (restore (fx, "/d/f", "/d/f", 0), 1); /* also restores /d */
    assert_string_equal (ns_content (fx, "/d/f"), "A");
    assert_string_equal (
        history (fx, "/d/f", false),
        is_level_2 (fx)
            ? "restored=1000 removed written=1000 written=1000 written=1000"
            : "restored=1000 removed restored=1000 written=1000 written=1000");
    assert_code (restore (fx, "/none", "/none", 0), DFS_ENOENT);
    assert_code (restore (fx, "/d", "/", first), DFS_EINVAL);
}

/* The history reaches old versions both through the source of a restore and through the
 * previous holder of the name, but lists each event once. */
static void a_file_that_came_back_tells_each_version_once (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "c", "/old", "A"));
    assert_ok (ns_mv (fx, "/old", "/f"));
    assert_ok (ns_put (fx, "r", "/f", "AB"));
    uint64_t second = namespace_applied (fx->ns);
    assert_ok (ns_put (fx, "r", "/f", "ABC"));
    assert_ok (ns_rm (fx, "/f"));
    assert_int_equal (restore (fx, "/f", "/f", second), 1);
    assert_string_equal (
        history (fx, "/f", false),
        "restored=2000 removed written=3000 written=2000 from:/old written=1000");
    assert_ok (ns_put (fx, "r", "/f", "ABCD"));
    assert_ok (ns_rm (fx, "/f"));
    assert_int_equal (restore (fx, "/f", "/f", 0), 1);
    assert_string_equal (history (fx, "/f", false),
                         "restored=4000 removed written=4000 restored=2000 removed "
                         "written=3000 written=2000 from:/old written=1000");
    /* A file restored to another path shares the earlier versions. */
    assert_int_equal (restore (fx, "/f", "/g", second), 1);
    assert_string_equal (history (fx, "/g", false),
                         "restored=2000 written=2000 written=1000");
}

/* Restoring a tree removes newer files, which must remain in the history. */
static void what_a_restore_replaced_is_found (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "cp", "/d/sub/f", "A"));
    uint64_t then = namespace_applied (fx->ns);
    assert_ok (ns_put (fx, "r", "/d/sub/f", "AB"));
    assert_ok (ns_put (fx, "c", "/d/sub/new", "ABC"));
    assert_ok (ns_put (fx, "cp", "/d/more/deep", "ABCD"));
    assert_int_equal (restore (fx, "/d", "/d", then), 1);
    finish_jobs (fx);
    assert_string_equal (history (fx, "/d/sub/f", false),
                         is_level_2 (fx)
                             ? "restored=1000 replaced written=2000 written=1000"
                             : "restored=1000 written=2000 written=1000");
    assert_string_equal (history (fx, "/d/sub/new", false), "replaced written=3000");
    assert_int_equal (restore (fx, "/d/sub/new", "/d/sub/new", 0), 1);
    assert_int_equal (restore (fx, "/d/more", "/d/more", 0), 1);
    assert_string_equal (ns_content (fx, "/d/sub/new"), "ABC");
    assert_string_equal (ns_content (fx, "/d/more/deep"), "ABCD");
    /* The history follows a file when its directory moves. */
    assert_ok (ns_mv (fx, "/d/sub", "/e"));
    assert_string_equal (history (fx, "/d/sub/new", false),
                         "to:/e/new restored=3000 replaced written=3000");
}

enum { FILES = 400 };

static void make_tree (ns_fixture_t *fx)
{
    char path[64];
    for (int i = 0; i < FILES; i++) {
        snprintf (path, sizeof path, "/t/%c%d/%d/f", 'a' + i % 3, i % 7, i);
        assert_ok (ns_put (fx, "cpi", path, i % 2 ? "A" : "B1"));
        arena_reset (fx->arena);
    }
    assert_ok (ns_symlink (fx, "../a0", "/t/b1/link"));
    assert_ok (ns_mkdir (fx, "/t/empty"));
}

static void check_tree (ns_fixture_t *fx, const char *top)
{
    char path[64];
    for (int i = 0; i < FILES; i++) {
        snprintf (path, sizeof path, "%s/%c%d/%d/f", top, 'a' + i % 3, i % 7, i);
        assert_string_equal (ns_content (fx, path), i % 2 ? "A" : "B1");
        arena_reset (fx->arena);
    }
    snprintf (path, sizeof path, "%s/empty", top);
    assert_non_null (ns_stat (fx, path));
    snprintf (path, sizeof path, "%s/b1/link/0/f", top);
    assert_ok (ns_stat_code (fx, path));
}

/* A restore of a tree is atomic, and can be undone. */
static void a_tree_comes_back_at_once (void **state)
{
    ns_fixture_t *fx = *state;
    fx->session = 3;
    make_tree (fx);
    uint64_t then = namespace_applied (fx->ns);
    assert_ok (ns_code (ns_rm_tree (fx, "/t")));
    finish_jobs (fx);
    uint64_t job = 0;
    int steps = 0;
    for (;; steps++) {
        Dfs__OpResult *result = restore_step (fx, "/t", "/t", 0, job);
        assert_ok (ns_code (result));
        if (!(job = result->goes_on))
            break;
        assert_code (ns_stat_code (fx, "/t"), DFS_ENOENT);
        if (steps % 5 == 0)
            assert_int_equal (ns_faults (fx), 0);
    }
    assert_true (steps > 3);
    check_tree (fx, "/t");
    assert_ok (ns_rm (fx, "/t/a0/0/f"));
    assert_ok (ns_put (fx, "c", "/t/new", "C"));
    uint64_t changed = namespace_applied (fx->ns);
    assert_true (restore (fx, "/t", "/t", then) > 3);
    finish_jobs (fx);
    check_tree (fx, "/t");
    assert_code (ns_stat_code (fx, "/t/new"), DFS_ENOENT);
    assert_true (restore (fx, "/t", "/t", changed) > 3);
    assert_string_equal (ns_content (fx, "/t/new"), "C");
    assert_true (restore (fx, "/t", "/deep/er/t", then) > 3);
    check_tree (fx, "/deep/er/t");
    finish_jobs (fx);
}

/* A partial tree is removed if its client abandons the restore, or if the restore
 * cannot finish. */
static void half_a_tree_does_not_stay (void **state)
{
    ns_fixture_t *fx = *state;
    fx->session = 3;
    make_tree (fx);
    uint64_t files = ns_stat (fx, "/")->size + FILES;
    assert_ok (ns_code (ns_rm_tree (fx, "/t")));
    finish_jobs (fx);
    Dfs__OpResult *result = restore_step (fx, "/t", "/t", 0, 0);
    uint64_t job = result->goes_on;
    assert_true (job > 0);
    /* the job belongs to its client */
    assert_int_equal (namespace_next_job (fx->ns, 0), 0);
    assert_code (ns_code (ns_step (fx, job, 4096)), DFS_EAGAIN);
    fx->session = 4;
    assert_code (ns_code (restore_step (fx, "/t", "/t", 0, job)), DFS_EINVAL);
    fx->session = 3;
    assert_code (ns_code (restore_step (fx, "/t", "/other", 0, job)), DFS_EINVAL);
    fx->time += 700 * SECOND;
    assert_ok (ns_mkdir (fx, "/x"));
    assert_int_equal (namespace_next_job (fx->ns, 0), job);
    finish_jobs (fx);
    assert_code (ns_code (restore_step (fx, "/t", "/t", 0, job)), DFS_ESTALE);
    assert_int_equal (ns_faults (fx), 0);

    job = restore_step (fx, "/t", "/t", 0, 0)->goes_on;
    while (namespace_oldest_past (fx->ns) != UINT64_MAX)
        assert_ok (ns_code (ns_prune (fx, fx->time, 4096)));
    assert_code (ns_code (restore_step (fx, "/t", "/t", 0, job)), DFS_EPRUNED);
    finish_jobs (fx);
    namespace_totals_t totals;
    namespace_totals (fx->ns, &totals);
    assert_int_equal (totals.files, 0);
    assert_true (files > totals.files);
}

/* A restore preserves hard links within the tree. A file that also has a link outside
 * the tree becomes a separate file. */
static void hard_links_stay_links (void **state)
{
    ns_fixture_t *fx = *state;
    char path[64];

    fx->session = 3;
    make_tree (fx);
    for (int i = 0; i < FILES; i += 4) {
        char link[64];
        snprintf (path, sizeof path, "/t/%c%d/%d/f", 'a' + i % 3, i % 7, i);
        snprintf (link, sizeof link, "/t/z%d", i);
        assert_ok (ns_link (fx, path, link));
    }
    assert_ok (ns_link (fx, "/t/a0/0/f", "/outside"));
    assert_ok (ns_code (ns_rm_tree (fx, "/t")));
    finish_jobs (fx);
    assert_true (restore (fx, "/t", "/t", 0) > 3);
    finish_jobs (fx);
    for (int i = 0; i < FILES; i += 4) {
        snprintf (path, sizeof path, "/t/%c%d/%d/f", 'a' + i % 3, i % 7, i);
        const Dfs__Attr *one = ns_stat (fx, path);
        snprintf (path, sizeof path, "/t/z%d", i);
        assert_int_equal (one->inode, ns_stat (fx, path)->inode);
        assert_int_equal (one->nlink, 2);
        arena_reset (fx->arena);
    }
    assert_int_not_equal (ns_stat (fx, "/t/z0")->inode,
                          ns_stat (fx, "/outside")->inode);
    assert_int_equal (ns_stat (fx, "/outside")->nlink, 1);
    assert_int_equal (table_size (&fx->ns->view, T_COPIED), 0);
    assert_int_equal (ns_faults (fx), 0);

    uint64_t job =
        restore_step (fx, "/t", "/twice", namespace_applied (fx->ns), 0)->goes_on;
    assert_true (job > 0);
    fx->time += 700 * SECOND; /* the client has abandoned the job */
    assert_ok (ns_mkdir (fx, "/x"));
    finish_jobs (fx);
    assert_int_equal (table_size (&fx->ns->view, T_COPIED), 0);
}

/* Simulates kill -9 after a commit. */
static void crash (ns_fixture_t *fx)
{
    assert_ok (namespace_commit (fx->ns, NULL));
    ns_reopen (fx, true);
    arena_reset (fx->arena);
}

static unsigned finish_with_crashes (ns_fixture_t *fx, uint32_t max)
{
    unsigned steps = 0;
    uint64_t job;

    for (crash (fx); (job = namespace_next_job (fx->ns, 0)); crash (fx)) {
        assert_ok (ns_code (ns_step (fx, job, max)));
        assert_true (++steps < 10000);
    }
    return steps;
}

static int erase (ns_fixture_t *fx, const char *path)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpErase what = DFS__OP_ERASE__INIT;

    op.op_case = DFS__OP__OP_ERASE;
    op.erase = &what;
    ns_text (&what.path, path);
    return ns_code (ns_apply (fx, &op));
}

/* Removing, restoring and erasing a tree are atomic, at whichever step the leader
 * crashes. */
static void no_crash_leaves_half_of_it (void **state)
{
    ns_fixture_t *fx = *state;
    uint64_t job = 0, then;
    unsigned steps = 0;

    fx->session = 3;
    make_tree (fx);
    then = namespace_applied (fx->ns);
    assert_ok (ns_code (ns_rm_tree (fx, "/t")));
    assert_true (finish_with_crashes (fx, 100) > 3);
    do {
        Dfs__OpResult *result = restore_step (fx, "/t", "/t", 0, job);
        assert_ok (ns_code (result));
        job = result->goes_on;
        crash (fx);
        assert_code (ns_stat_code (fx, "/t"), job & RESTORE_DECIDED ? DFS_EAGAIN
                                              : job                 ? DFS_ENOENT
                                                                    : DFS_OK);
        steps++;
    } while (job);
    assert_true (steps > 3);
    check_tree (fx, "/t");
    assert_ok (ns_code (ns_rm_tree (fx, "/t/a0")));
    assert_ok (erase (fx, "/t"));
    assert_true (finish_with_crashes (fx, 100) > 3);
    assert_int_equal (ns_faults (fx), 0);
    assert_ok (ns_stat_code (fx, "/t/b1/1/f"));
    assert_code (restore (fx, "/t/a0", "/t/a0", 0), DFS_ENOENT);
    assert_code (restore (fx, "/t/a0", "/old", then), DFS_ENOENT);
}

/* --- retention settings of a policy --- */

static int set_past (ns_fixture_t *fx, uint64_t history, uint64_t lock,
                     Dfs__PolicyKeep *keep)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpPolicyPast what = DFS__OP_POLICY_PAST__INIT;
    op.op_case = DFS__OP__OP_POLICY_PAST;
    op.policy_past = &what;
    what.id = 2;
    set_field (&what, history_ns, history);
    set_field (&what, lock_ns, lock);
    what.keep = keep;
    return ns_code (ns_apply (fx, &op));
}

/* Creates and removes all scheduled snapshots that are due, as the leader does. Returns
 * the number of snapshots. */
static size_t follow_rules (ns_fixture_t *fx)
{
    namespace_boundary_t wanted;
    char name[256];
    for (namespace_boundary (fx->ns, fx->time, &wanted); wanted.index;
         namespace_boundary (fx->ns, fx->time, &wanted)) {
        Dfs__Op op = DFS__OP__INIT;
        Dfs__OpSnapshot what = DFS__OP_SNAPSHOT__INIT;
        op.op_case = DFS__OP__OP_SNAPSHOT;
        op.snapshot = &what;
        what.name = wanted.name;
        what.n_policies = 1;
        what.policies = &wanted.policy;
        set_field (&what, at, wanted.index);
        set_field (&what, boundary_ns, wanted.time_ns);
        assert_ok (ns_code (ns_apply (fx, &op)));
    }
    while (namespace_snapshot_ended (fx->ns, fx->time, name)) {
        Dfs__Op op = DFS__OP__INIT;
        Dfs__OpSnapshotRemove what = DFS__OP_SNAPSHOT_REMOVE__INIT;
        op.op_case = DFS__OP__OP_SNAPSHOT_REMOVE;
        op.snapshot_remove = &what;
        what.name = name;
        assert_ok (ns_code (ns_apply (fx, &op)));
    }
    return table_size (&fx->ns->view, T_SNAPSHOT);
}

static void rules_keep_full_hours_and_days (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__PolicyKeep keep = DFS__POLICY_KEEP__INIT;
    set_field (&keep, hourly, 3);
    set_field (&keep, daily, 2);
    fx->time = 1798023600ULL * SECOND; /* 2026-12-23 11:00 UTC */
    assert_ok (ns_mkdir (fx, "/d"));
    assert_ok (set_past (fx, 100 * 3600 * SECOND, 0, &keep));
    for (int hour = 0; hour < 30; hour++) {
        fx->time += 3600 * SECOND;
        assert_ok (ns_put (fx, "cr", "/d/f", "A"));
        arena_reset (fx->arena);
        assert_true (follow_rules (fx) <= 5);
    }
    /* 15:00, 16:00 and 17:00 on the 24th, and the snapshots of the 23rd and the
     * 24th. */
    assert_int_equal (follow_rules (fx), 5);
    assert_ok (set_past (fx, 100 * 3600 * SECOND, 0,
                         &(Dfs__PolicyKeep)DFS__POLICY_KEEP__INIT));
    assert_int_equal (follow_rules (fx), 0);
}

static void yearly_snapshots_have_the_name_of_their_policy (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__PolicyKeep keep = DFS__POLICY_KEEP__INIT;
    uint64_t index;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpPolicySet edit = DFS__OP_POLICY_SET__INIT;
    Dfs__Policy policy = *catalog_policy (&fx->ns->catalog, 2);
    policy.name = (char[]){"gold"};
    edit.policy = &policy;
    op.op_case = DFS__OP__OP_POLICY_SET;
    op.policy_set = &edit;
    assert_ok (ns_code (ns_apply (fx, &op)));
    set_field (&keep, yearly, 2);
    fx->time = 1798023600ULL * SECOND; /* 2026-12-23 11:00 UTC */
    assert_ok (set_past (fx, 100 * 3600 * SECOND, 0, &keep));
    for (int month = 0; month < 30; month++) {
        fx->time += 30ULL * 24 * 3600 * SECOND;
        assert_ok (ns_put (fx, "cr", "/f", "A"));
        arena_reset (fx->arena);
        assert_true (follow_rules (fx) <= 2);
    }
    assert_int_equal (
        snapshot_find (&fx->ns->view, fx->arena, "gold-2028-01-01T00", &index, NULL),
        1);
    assert_int_equal (
        snapshot_find (&fx->ns->view, fx->arena, "gold-2029-01-01T00", &index, NULL),
        1);
}

static int snapshot (ns_fixture_t *fx, const char *name, uint64_t lock)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSnapshot what = DFS__OP_SNAPSHOT__INIT;
    char copy[16];
    snprintf (copy, sizeof copy, "%s", name);
    op.op_case = DFS__OP__OP_SNAPSHOT;
    op.snapshot = &what;
    what.name = copy;
    set_field (&what, lock_ns, lock);
    return ns_code (ns_apply (fx, &op));
}

/* An erase spares the data of a locked snapshot, whether or not the history still has
 * that data, and even if a newer snapshot is not locked. */
static void a_locked_snapshot_keeps_what_it_has (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "cp", "/d/f", "A"));
    assert_ok (snapshot (fx, "locked", 3600 * 24 * SECOND));
    uint64_t then = namespace_applied (fx->ns);
    assert_ok (snapshot (fx, "newer", 0));
    uint64_t newer = namespace_applied (fx->ns);
    assert_ok (ns_put (fx, "r", "/d/f", "B"));
    assert_ok (ns_put (fx, "r", "/d/f", "C"));
    assert_ok (erase (fx, "/d"));
    finish_jobs (fx);
    assert_int_equal (ns_refs (fx, 'A'), 1);
    assert_int_equal (ns_refs (fx, 'B'), 0);
    /* The erased directory can be restored from the snapshot, but not from other points
     * in time. */
    assert_int_equal (restore (fx, "/d", "/then", then), 1);
    assert_string_equal (ns_content (fx, "/then/f"), "A");
    assert_code (restore (fx, "/d", "/other", newer + 1), DFS_EPRUNED);
    assert_ok (ns_code (ns_prune (fx, fx->time, 1000)));
    assert_ok (ns_code (ns_rm_tree (fx, "/d")));
    assert_ok (erase (fx, "/d"));
    finish_jobs (fx);
    assert_int_equal (ns_refs (fx, 'A'), 1);
    assert_int_equal (ns_refs (fx, 'C'), 0);
    assert_int_equal (restore (fx, "/d/f", "/f", then), 1);
    assert_string_equal (ns_content (fx, "/f"), "A");
    assert_int_equal (restore (fx, "/d/f", "/g", newer), 1);
}

/* A directory with a history lock survives the erase of a parent that has no lock. */
static void a_locked_directory_stays_whole (void **state)
{
    ns_fixture_t *fx = *state;
    uint64_t day = 24 * 3600 * SECOND;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSetattr set = DFS__OP_SETATTR__INIT;
    assert_ok (ns_mkdir (fx, "/d"));
    assert_ok (ns_mkdir (fx, "/d/sub"));
    op.op_case = DFS__OP__OP_SETATTR;
    op.setattr = &set;
    ns_text (&set.path, "/d/sub");
    set_field (&set, policy, 2);
    assert_ok (ns_code (ns_apply (fx, &op)));
    assert_ok (set_past (fx, 3 * day, 2 * day, NULL));
    Dfs__OpCommit *c = ns_commit_op (fx, "c", "/d/sub/f", "A");
    set_field (c, policy, 2);
    assert_ok (ns_code (ns_commit (fx, c)));
    assert_ok (ns_put (fx, "c", "/d/f", "B"));
    uint64_t then = namespace_applied (fx->ns);
    assert_ok (ns_rm (fx, "/d/sub/f"));
    assert_ok (ns_rm (fx, "/d/f"));
    assert_ok (erase (fx, "/d"));
    finish_jobs (fx);
    assert_int_equal (ns_refs (fx, 'B'), 0);
    assert_int_equal (restore (fx, "/d/sub", "/then", then), 1);
    assert_string_equal (ns_content (fx, "/then/f"), "A");
}

static void a_lock_binds_everybody (void **state)
{
    ns_fixture_t *fx = *state;
    uint64_t day = 24 * 3600 * SECOND;
    assert_code (set_past (fx, day, 2 * day, NULL), DFS_EPERM);
    assert_ok (set_past (fx, 3 * day, 2 * day, NULL));
    assert_code (set_past (fx, day, 2 * day, NULL), DFS_EPERM);
    assert_code (set_past (fx, 3 * day, 0, NULL), DFS_EPERM);
    assert_ok (set_past (fx, 5 * day, 4 * day, NULL));
    Dfs__OpCommit *c = ns_commit_op (fx, "c", "/f", "A");
    set_field (c, policy, 2);
    assert_ok (ns_code (ns_commit (fx, c)));
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSetattr set = DFS__OP_SETATTR__INIT;
    op.op_case = DFS__OP__OP_SETATTR;
    op.setattr = &set;
    ns_text (&set.path, "/f");
    set_field (&set, policy, 1);
    assert_code (ns_code (ns_apply (fx, &op)), DFS_EPERM);
    for (int hour = 0; hour < 97; hour++) { /* hours of running time */
        fx->time += 3600 * SECOND;
        assert_ok (ns_mkdir (fx, hour % 2 ? "/a" : "/b"));
        assert_ok (ns_rmdir (fx, hour % 2 ? "/a" : "/b"));
    }
    assert_ok (set_past (fx, 0, 0, NULL));
    assert_ok (ns_code (ns_apply (fx, &op)));
}

static int setup_level_2 (void **state)
{
    ns_fixture_t *fx = *state = calloc (1, sizeof *fx);

    ns_make (fx);
    fx->level = 2;
    ns_seed (fx);
    return 0;
}

int main (void)
{
#define LEVEL_2(f)                                                                     \
    {                                                                                  \
#f " at level 2", f, setup_level_2, ns_teardown, NULL                          \
    }
#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        TEST (a_file_is_followed_through_its_names),
        TEST (who_had_the_name_before_comes_next),
        TEST (what_was_removed_is_listed),
        TEST (a_file_comes_back),
        TEST (a_file_that_came_back_tells_each_version_once),
        TEST (what_a_restore_replaced_is_found),
        TEST (hard_links_stay_links),
        TEST (no_crash_leaves_half_of_it),
        LEVEL_2 (a_file_comes_back),
        LEVEL_2 (a_file_that_came_back_tells_each_version_once),
        LEVEL_2 (what_a_restore_replaced_is_found),
        LEVEL_2 (a_tree_comes_back_at_once),
        LEVEL_2 (half_a_tree_does_not_stay),
        LEVEL_2 (hard_links_stay_links),
        LEVEL_2 (no_crash_leaves_half_of_it),
        TEST (rules_keep_full_hours_and_days),
        TEST (yearly_snapshots_have_the_name_of_their_policy),
        TEST (a_locked_snapshot_keeps_what_it_has),
        TEST (a_locked_directory_stays_whole),
        /* ns_history_lock.c tests how a lock gets shorter from level 4 on. */
        cmocka_unit_test_setup_teardown (a_lock_binds_everybody, ns_setup_level_3,
                                         ns_teardown),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("namespace history", tests, NULL, NULL);
}
