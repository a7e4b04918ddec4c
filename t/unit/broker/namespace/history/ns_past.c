/* SPDX-License-Identifier: MPL-2.0 */
/* The past: what it says, and how it is pruned. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "t/unit/broker/namespace/ns_fixture.h"

static const char *content_at (ns_fixture_t *fx, uint64_t index, const char *path)
{
    Dfs__Attr *attr;
    int rc = namespace_stat_at (fx->ns, index, &(where_t){0, path, strlen (path)},
                                STAT_FOLLOW, fx->arena, &attr, NULL);
    return rc < 0 ? dfs_error_name (rc)
                  : ns_content_of (fx, attr->inode, attr->version);
}

static void the_past_can_be_read (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "cp", "/d/f", "A"));
    uint64_t one = namespace_applied (fx->ns);
    assert_ok (ns_put (fx, "r", "/d/f", "B"));
    uint64_t two = namespace_applied (fx->ns);
    assert_ok (ns_put (fx, "a", "/d/f", "C"));
    assert_ok (ns_mv (fx, "/d", "/e"));
    uint64_t moved = namespace_applied (fx->ns);
    assert_ok (ns_put (fx, "c", "/e/g", "G"));
    assert_ok (ns_mv (fx, "/e/f", "/e/g"));
    uint64_t over = namespace_applied (fx->ns);
    assert_ok (ns_code (ns_rm_tree (fx, "/e")));
    uint64_t gone = namespace_applied (fx->ns);
    assert_ok (ns_put (fx, "cp", "/d/f", "Z"));

    assert_string_equal (content_at (fx, one - 1, "/d/f"), "DFS_ENOENT");
    assert_string_equal (content_at (fx, one, "/d/f"), "A");
    assert_string_equal (content_at (fx, two, "/d/f"), "B");
    assert_string_equal (content_at (fx, moved - 1, "/d/f"), "BC");
    assert_string_equal (content_at (fx, moved, "/d/f"), "DFS_ENOENT");
    assert_string_equal (content_at (fx, moved, "/e/f"), "BC");
    assert_string_equal (content_at (fx, over - 1, "/e/g"), "G");
    assert_string_equal (content_at (fx, over, "/e/g"), "BC");
    assert_string_equal (content_at (fx, gone, "/e/g"), "DFS_ENOENT");
    assert_string_equal (content_at (fx, gone + 1, "/d/f"), "Z");
    assert_string_equal (content_at (fx, 0, "/d/f"), "Z");
}

static void pruning_frees_what_is_old_enough (void **state)
{
    ns_fixture_t *fx = *state;
    assert_int_equal (namespace_oldest_past (fx->ns), UINT64_MAX);
    assert_ok (ns_put (fx, "c", "/f", "A"));
    assert_ok (ns_put (fx, "r", "/f", "B"));
    uint64_t first = fx->time;
    assert_int_equal (namespace_oldest_past (fx->ns), first);
    assert_ok (ns_put (fx, "r", "/f", "C"));
    assert_ok (ns_rm (fx, "/f"));
    assert_ok (ns_code (ns_prune (fx, first - 1, 1000)));
    assert_int_equal (ns_refs (fx, 'A'), 1);
    assert_ok (ns_code (ns_prune (fx, first, 1000)));
    assert_int_equal (ns_refs (fx, 'A'), 0);
    assert_int_equal (ns_refs (fx, 'B'), 1);
    assert_int_equal (namespace_oldest_past (fx->ns), first + SECOND);
    assert_ok (ns_code (ns_prune (fx, fx->time, 1000)));
    assert_int_equal (ns_refs (fx, 'B'), 0);
    assert_int_equal (ns_refs (fx, 'C'), 0);
    assert_int_equal (namespace_oldest_past (fx->ns), UINT64_MAX);
    assert_code (ns_code (ns_prune (fx, 0, 1)), DFS_EINVAL);
    assert_code (ns_code (ns_prune (fx, 0, ENTRY_RECORDS + 1)), DFS_EINVAL);
}

/* The leader's next entry is of log time NOW. */
static Dfs__OpResult *prune_at (ns_fixture_t *fx, uint64_t now, uint32_t max,
                                namespace_place_t *from)
{
    Dfs__OpPrune prune = DFS__OP_PRUNE__INIT;
    Dfs__Op op = DFS__OP__INIT;
    prune.up_to_time_ns = now;
    prune.max_records = max;
    set_field (&prune, now_ns, now);
    set_field (&prune, from, ((ProtobufCBinaryData){from->len, from->key}));
    op.op_case = DFS__OP__OP_PRUNE;
    op.prune = &prune;
    fx->time = now > fx->time + SECOND ? now - SECOND : fx->time;
    return ns_apply (fx, &op);
}

/* Prunes as a leader does, until nothing is due; entries that it took. */
static unsigned prune_due (ns_fixture_t *fx, uint64_t now, uint32_t max)
{
    namespace_place_t at = {.len = 0};
    unsigned n = 0, looks = 0;
    do {
        while (namespace_prune_due (fx->ns, now, UINT64_MAX, &at)) {
            assert_ok (ns_code (prune_at (fx, now, max, &at)));
            arena_reset (fx->arena);
            assert_true (++n < 1000);
        }
        assert_true (++looks < 1000);
    } while (at.len > 0);
    return n;
}

static void set_history (ns_fixture_t *fx, uint32_t id, uint64_t history)
{
    Dfs__Policy policy = DFS__POLICY__INIT;
    Dfs__OpPolicySet set = DFS__OP_POLICY_SET__INIT;
    Dfs__Op op = DFS__OP__INIT;
    policy.id = id;
    policy.replicas = id + 1;
    policy.min_replicas = 1;
    policy.chunk_size = 1 << 20;
    policy.history_ns = history;
    set.policy = &policy;
    op.op_case = DFS__OP__OP_POLICY_SET;
    op.policy_set = &set;
    assert_ok (ns_code (ns_apply (fx, &op)));
}

static int put_under (ns_fixture_t *fx, uint32_t policy, const char *how,
                      const char *path, const char *tags)
{
    Dfs__OpCommit *c = ns_commit_op (fx, how, path, tags);
    set_field (c, policy, policy);
    return ns_code (ns_commit (fx, c));
}

static void each_policy_has_its_own_history (void **state)
{
    enum { FILES = 300 };
    ns_fixture_t *fx = *state;
    char path[16];
    set_history (fx, 1, 10 * SECOND);
    set_history (fx, 2, 10000 * SECOND);
    uint64_t begin = namespace_applied (fx->ns);
    for (int i = 0; i < FILES; i++) { /* the past is full of what stays */
        arena_reset (fx->arena);
        snprintf (path, sizeof path, "/l%d", i);
        assert_ok (put_under (fx, 2, "c", path, "L"));
        assert_ok (ns_rm (fx, path));
    }
    arena_reset (fx->arena);
    assert_ok (put_under (fx, 1, "c", "/s", "S"));
    assert_ok (put_under (fx, 2, "c", "/m", "M"));
    assert_ok (ns_rm (fx, "/s"));
    assert_ok (ns_mv (fx, "/m", "/n")); /* a name goes, its file does not */
    uint64_t end = namespace_applied (fx->ns), now = fx->time + 3000 * SECOND;
    assert_true (prune_due (fx, now, 64) < 40);
    assert_int_equal (ns_refs (fx, 'S'), 0);
    assert_int_equal (ns_refs (fx, 'L'), FILES);
    assert_string_equal (content_at (fx, begin + 1, "/l0"), "L");
    assert_string_equal (content_at (fx, end - 1, "/m"), "M");
    assert_string_equal (content_at (fx, end - 2, "/s"),
                         fx->level < 2 ? "DFS_ENOENT" : "DFS_EPRUNED");
    assert_int_equal (prune_due (fx, now, 64), 0);
    /* A policy with less history: what is due then goes, wherever it is. */
    set_history (fx, 2, 20 * SECOND);
    assert_true (prune_due (fx, fx->time, 64) > 0);
    assert_int_equal (ns_refs (fx, 'L'), 0);
    assert_int_equal (namespace_oldest_past (fx->ns), UINT64_MAX);
    assert_string_equal (content_at (fx, 0, "/n"), "M");
}

/* A million old versions of one policy must not hold up the others. */
static void what_stays_is_not_walked_over (void **state)
{
    enum { VERSIONS = 5000 };
    ns_fixture_t *fx = *state;
    namespace_place_t at = {.len = 0};
    set_history (fx, 1, 10 * SECOND);
    set_history (fx, 2, 100000 * SECOND);
    assert_ok (put_under (fx, 2, "c", "/l", "L"));
    for (int i = 0; i < VERSIONS; i++) {
        arena_reset (fx->arena);
        assert_ok (put_under (fx, 2, "r", "/l", "L"));
    }
    assert_ok (put_under (fx, 1, "c", "/s", "S"));
    assert_ok (ns_put (fx, "r", "/s", "T"));
    assert_true (namespace_prune_due (fx->ns, fx->time + 11 * SECOND, UINT64_MAX, &at));
    assert_true (prune_due (fx, fx->time + 11 * SECOND, 64) <= 2);
    assert_int_equal (ns_refs (fx, 'S'), 0);
    assert_int_equal (ns_refs (fx, 'L'), VERSIONS + 1);
}

/* Whoever asks for what is gone gets an answer, and so does everybody after. */
static void pruned_is_not_missing (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Attr *attr;
    dfs_error_t err = {0};
    set_history (fx, 1, 100 * SECOND);
    set_history (fx, 2, 10 * SECOND);
    assert_ok (ns_mkdir (fx, "/d"));
    assert_ok (put_under (fx, 2, "c", "/d/f", "A"));
    uint64_t then = namespace_applied (fx->ns);
    assert_ok (put_under (fx, 2, "r", "/d/f", "B"));
    assert_ok (ns_rm (fx, "/d/f"));
    uint64_t gone = namespace_applied (fx->ns);
    prune_due (fx, fx->time + 20 * SECOND, 64);
    /* the directory keeps the name, the content is gone */
    assert_int_equal (ns_refs (fx, 'A'), 0);
    assert_string_equal (content_at (fx, then, "/d/f"), "DFS_EPRUNED");
    assert_string_equal (content_at (fx, then, "/d/g"), "DFS_ENOENT");
    assert_string_equal (content_at (fx, gone, "/d/f"), "DFS_ENOENT");
    prune_due (fx, fx->time + 200 * SECOND, 64);
    assert_string_equal (content_at (fx, then, "/d/g"), "DFS_EPRUNED");
    assert_string_equal (content_at (fx, gone, "/d/g"), "DFS_ENOENT");
    assert_code (namespace_stat_at (fx->ns, then, &(where_t){0, "/d/f", 4}, 0,
                                    fx->arena, &attr, &err),
                 DFS_EPRUNED);
    char first[64];
    snprintf (first, sizeof first, "the oldest complete version is %llu (1970-01-01 ",
              (unsigned long long)gone);
    assert_non_null (strstr (err.text, first));
    assert_string_equal (content_at (fx, namespace_applied (fx->ns) + 1, "/"),
                         "DFS_EINVAL");
    assert_ok (ns_put (fx, "c", "/d/f", "C")); /* nothing is broken */
}

static void symlinks_lead_back_the_way_they_came (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "cp", "/a/target", "A"));
    assert_ok (ns_put (fx, "cp", "/b/target", "B"));
    assert_ok (ns_mkdir (fx, "/a/d"));
    assert_ok (ns_symlink (fx, "../target", "/a/d/link"));
    uint64_t then = namespace_applied (fx->ns);
    assert_ok (ns_mv (fx, "/a/d", "/b/d"));
    assert_string_equal (content_at (fx, 0, "/b/d/link"), "B");
    assert_string_equal (content_at (fx, then, "/a/d/link"), "A");
}

static uint64_t mtime_at (ns_fixture_t *fx, uint64_t index, const char *path)
{
    Dfs__Attr *attr;
    where_t where = {.path = path, .len = strlen (path)};
    assert_ok (namespace_stat_at (fx->ns, index, &where, 0, fx->arena, &attr, NULL));
    assert_true (attr->ctime_ns == attr->mtime_ns);
    return attr->mtime_ns;
}

static void directories_are_not_younger_than_the_moment (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_mkdir (fx, "/d"));
    assert_ok (ns_put (fx, "c", "/d/f", "A"));
    uint64_t then = namespace_applied (fx->ns), time = fx->time;
    fx->time += 500 * SECOND;
    assert_ok (ns_put (fx, "c", "/d/g", "A"));
    assert_int_equal (mtime_at (fx, 0, "/d"), fx->time);
    assert_int_equal (mtime_at (fx, then, "/d"), time);
}

static void an_unchanged_directory_keeps_its_time_after_a_week (void **state)
{
    enum { MINUTE = 60, WEEK = 7 * 24 * 3600 };
    ns_fixture_t *fx = *state;
    char name[16];
    fx->time += (MINUTE + 30) * SECOND - fx->time % (MINUTE * SECOND);
    assert_ok (ns_mkdir (fx, "/changed"));
    const uint64_t first_of_minute = fx->time / SECOND * SECOND;
    fx->time += 20 * SECOND;
    assert_ok (ns_mkdir (fx, "/same"));
    const uint64_t then = namespace_applied (fx->ns), time = fx->time;
    fx->time += 20 * SECOND;
    assert_ok (ns_mkdir (fx, "/changed/in-the-next-minute"));
    fx->time += (WEEK + MINUTE) * SECOND;
    for (int i = 0; i < 20; i++) {
        snprintf (name, sizeof name, "/d%d", i);
        assert_ok (ns_mkdir (fx, name));
    }
    assert_int_equal (mtime_at (fx, then, "/same"), time);
    assert_int_equal (mtime_at (fx, then, "/same"), time); /* from the cached point */
    assert_int_equal (mtime_at (fx, then, "/changed"), first_of_minute);
}

/* The log index that is meant by TIME at NOW, or a negative error. */
static int64_t version_at (ns_fixture_t *fx, uint64_t time, uint64_t now)
{
    Dfs__Moment asked = DFS__MOMENT__INIT;
    Dfs__MomentReply found;
    set_field (&asked, time_ns, time);
    int rc = namespace_moment (fx->ns, &asked, now, &found, NULL);
    return rc < 0 ? rc : (int64_t)found.index;
}

/* What replaced nothing has a time as well. */
static void a_date_is_the_state_then (void **state)
{
    enum { WEEK = 7 * 24 * 3600, MADE = 20 };
    ns_fixture_t *fx = *state;
    uint64_t time[MADE], first = namespace_applied (fx->ns) + 1;
    char name[16];
    assert_int_equal (version_at (fx, SECOND, fx->time), DFS_EPRUNED);
    for (int i = 0; i < MADE; i++) {
        fx->time += 9 * SECOND; /* and one by the entry */
        snprintf (name, sizeof name, "/d%d", i);
        assert_ok (ns_mkdir (fx, name));
        time[i] = fx->time;
    }
    for (int i = 0; i < MADE; i++) {
        int64_t index = (int64_t)first + i;
        assert_int_equal (version_at (fx, time[i], fx->time), index);
        assert_int_equal (version_at (fx, time[i] + 9 * SECOND, fx->time + 9 * SECOND),
                          index);
        assert_int_equal (version_at (fx, time[i] - SECOND, fx->time), index - 1);
    }
    assert_int_equal (version_at (fx, fx->time + SECOND, fx->time), DFS_EINVAL);
    assert_int_equal (version_at (fx, fx->time + SECOND, fx->time + SECOND),
                      namespace_applied (fx->ns));
    /* After a week one of each minute is known, and none later than what is asked for.
     */
    fx->time += WEEK * SECOND;
    for (int i = 0; i < MADE; i++) {
        snprintf (name, sizeof name, "/e%d", i);
        assert_ok (ns_mkdir (fx, name));
    }
    for (int i = MADE / 2; i < MADE; i++) {
        int64_t index = version_at (fx, time[i], fx->time);
        assert_in_range (index, first + (uint64_t)i - 6, first + (uint64_t)i);
    }
}

/* History is what was there while the cluster ran. */
static void time_off_does_not_count (void **state)
{
    ns_fixture_t *fx = *state;
    namespace_place_t at = {.len = 0};
    uint64_t day = 24 * 3600 * SECOND;
    set_history (fx, 1, day);
    assert_ok (ns_put (fx, "c", "/f", "A"));
    uint64_t friday = namespace_applied (fx->ns);
    assert_ok (ns_put (fx, "r", "/f", "B"));
    uint64_t monday = fx->time + 3 * day;
    for (int hour = 0; hour < 22; hour++) {
        if (namespace_prune_due (fx->ns, monday, UINT64_MAX,
                                 &at)) /* an idle leader's */
            assert_ok (ns_code (prune_at (fx, monday, 64, &at)));
        assert_string_equal (content_at (fx, friday, "/f"), "A");
        monday += 3600 * SECOND;
    }
    assert_true (prune_due (fx, monday + 3600 * SECOND, 64) > 0);
    prune_due (fx, monday + 7200 * SECOND, 64);
    prune_due (fx, monday + 10800 * SECOND, 64);
    assert_string_equal (content_at (fx, friday, "/f"), "DFS_EPRUNED");
    assert_int_equal (namespace_oldest_past (fx->ns), UINT64_MAX);
    assert_false (namespace_prune_due (fx->ns, monday + day, UINT64_MAX, &at));
}

/* Who reads the state after entry AT asks for it to stay. */
static int keep_for_reader (ns_fixture_t *fx, uint64_t at)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSnapshot what = DFS__OP_SNAPSHOT__INIT;
    char name[] = "";
    op.op_case = DFS__OP__OP_SNAPSHOT;
    op.snapshot = &what;
    what.name = name;
    set_field (&what, reader, true);
    set_field (&what, at, at);
    return ns_code (ns_apply (fx, &op));
}

static void forget_everything (ns_fixture_t *fx)
{
    while (namespace_oldest_past (fx->ns) != UINT64_MAX)
        assert_ok (ns_code (ns_prune (fx, fx->time, 4096)));
}

/* Half an hour passes, and the leader removes the snapshot whose time is over, if any.
 */
static bool one_ends_soon (ns_fixture_t *fx)
{
    char name[256];
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSnapshotRemove what = DFS__OP_SNAPSHOT_REMOVE__INIT;
    uint64_t job;
    fx->time += 1799 * SECOND;
    assert_ok (ns_code (ns_prune (fx, 0, 16)));
    if (!namespace_snapshot_ended (fx->ns, fx->time, name))
        return false;
    op.op_case = DFS__OP__OP_SNAPSHOT_REMOVE;
    op.snapshot_remove = &what;
    what.name = name;
    assert_ok (ns_code (ns_apply (fx, &op)));
    while ((job = namespace_next_job (fx->ns, 0)))
        assert_ok (ns_code (ns_step (fx, job, 4096)));
    return true;
}

static void who_reads_keeps_the_moment (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__SnapshotsReply list;
    Dfs__Snapshots all = DFS__SNAPSHOTS__INIT;
    fx->session = 3;
    assert_ok (ns_put (fx, "c", "/f", "A"));
    uint64_t then = namespace_applied (fx->ns);
    assert_ok (ns_put (fx, "r", "/f", "B"));
    uint64_t later = namespace_applied (fx->ns);
    assert_ok (ns_put (fx, "r", "/f", "C"));
    assert_ok (keep_for_reader (fx, then));
    forget_everything (fx);
    assert_string_equal (content_at (fx, then, "/f"), "A");
    assert_string_equal (content_at (fx, later, "/f"), "DFS_EPRUNED");
    assert_ok (namespace_snapshots (fx->ns, &all, fx->arena, &list, NULL));
    assert_int_equal (list.n_rows, 0); /* nobody's to remove */

    assert_false (one_ends_soon (fx));
    assert_ok (keep_for_reader (fx, then)); /* still reading */
    assert_false (one_ends_soon (fx));
    assert_string_equal (content_at (fx, then, "/f"), "A");
    assert_true (one_ends_soon (fx));
    assert_string_equal (content_at (fx, then, "/f"), "DFS_EPRUNED");
    assert_int_equal (ns_refs (fx, 'A'), 0);
}

/* As if so many had been made, whose names begin with PREFIX. */
static void add_snapshots (ns_fixture_t *fx, const char *prefix, uint64_t at, int n)
{
    op_t op = {.ns = fx->ns, .view = &fx->ns->view, .scratch = fx->arena};
    Dfs__RecSnapshot rec = DFS__REC_SNAPSHOT__INIT;
    uint8_t key[KEY_MAX];
    char name[32];
    for (int i = 0; i < n; i++) {
        size_t len = (size_t)snprintf (name, sizeof name, "%s%d", prefix, i);
        assert_ok (table_write (&op, T_SNAPSHOT, key, key_dentry (key, at, name, len),
                                &rec.base, PUT_NEW, NULL));
    }
}

static void readers_and_snapshots_take_no_room_from_each_other (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSnapshot what = DFS__OP_SNAPSHOT__INIT;
    char name[] = "another";
    fx->session = 3;
    assert_ok (ns_put (fx, "c", "/f", "A"));
    uint64_t then = namespace_applied (fx->ns);
    add_snapshots (fx, "s", then, 9999);
    assert_ok (keep_for_reader (fx, then));
    add_snapshots (fx, "~", then, 4999);
    assert_code (keep_for_reader (fx, then - 1), DFS_ETOOBIG);
    assert_ok (keep_for_reader (fx, then)); /* still reading */
    op.op_case = DFS__OP__OP_SNAPSHOT;
    op.snapshot = &what;
    what.name = name;
    assert_ok (ns_code (ns_apply (fx, &op)));
    name[0] = 'A';
    assert_code (ns_code (ns_apply (fx, &op)), DFS_ETOOBIG);
}

static int first_setup (void **state)
{
    ns_fixture_t *fx = calloc (1, sizeof *fx);
    ns_make (fx);
    fx->level = 1;
    ns_seed (fx);
    *state = fx;
    return 0;
}

/* What level 1 kept is still there, and goes when its policy says. */
static void the_log_of_level_1_is_taken_over (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLevel level = DFS__OP_LEVEL__INIT;
    set_history (fx, 1, 100 * SECOND);
    set_history (fx, 2, 10 * SECOND);
    assert_ok (put_under (fx, 2, "c", "/short", "S"));
    assert_ok (put_under (fx, 1, "c", "/long", "L"));
    uint64_t then = namespace_applied (fx->ns);
    for (int i = 0; i < 30; i++)
        assert_ok (i % 2 ? put_under (fx, 2, "r", "/short", "X")
                         : put_under (fx, 1, "r", "/long", "X"));
    op.op_case = DFS__OP__OP_LEVEL;
    op.level = &level;
    level.level = 2;
    assert_ok (ns_code (ns_apply (fx, &op)));
    assert_string_equal (content_at (fx, then, "/long"), "L");
    assert_string_equal (content_at (fx, then, "/nothing"), "DFS_EPRUNED");
    assert_true (prune_due (fx, fx->time, 16) > 3);
    assert_string_equal (content_at (fx, then, "/short"), "S");
    prune_due (fx, fx->time + 50 * SECOND, 64);
    assert_string_equal (content_at (fx, then, "/short"), "DFS_EPRUNED");
    assert_string_equal (content_at (fx, then, "/long"), "L");
    prune_due (fx, fx->time + 100 * SECOND, 64);
    assert_int_equal (namespace_oldest_past (fx->ns), UINT64_MAX);
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)
#define FIRST(f)                                                                       \
    {                                                                                  \
        "level 1: " #f, f, first_setup, ns_teardown, NULL                              \
    }
    const struct CMUnitTest tests[] = {
        TEST (the_past_can_be_read),
        FIRST (the_past_can_be_read),
        TEST (pruning_frees_what_is_old_enough),
        FIRST (pruning_frees_what_is_old_enough),
        TEST (each_policy_has_its_own_history),
        FIRST (each_policy_has_its_own_history),
        TEST (what_stays_is_not_walked_over),
        TEST (pruned_is_not_missing),
        TEST (symlinks_lead_back_the_way_they_came),
        TEST (directories_are_not_younger_than_the_moment),
        TEST (an_unchanged_directory_keeps_its_time_after_a_week),
        TEST (a_date_is_the_state_then),
        TEST (time_off_does_not_count),
        TEST (who_reads_keeps_the_moment),
        TEST (readers_and_snapshots_take_no_room_from_each_other),
        FIRST (the_log_of_level_1_is_taken_over),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("namespace past", tests, NULL, NULL);
}
