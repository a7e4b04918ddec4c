/* SPDX-License-Identifier: MPL-2.0 */
/* What one entry may cost: brokers apply what anybody asked for, and an entry that is
 * too much for one of them is too much for all, for good. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "broker/namespace/db/state.h"
#include "broker/namespace/records/dir_path.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_fixture.h"
#include "t/unit/broker/namespace/ns_users.h"

/* Gives entries much less memory than they have, so that the tests are short. */
static void little_scratch (ns_fixture_t *fx, size_t budget)
{
    arena_destroy (&fx->ns->scratch);
    fx->ns->scratch = arena_new (budget);
}

static void prune_all (ns_fixture_t *fx)
{
    while (namespace_oldest_past (fx->ns) != UINT64_MAX) {
        arena_reset (fx->arena);
        assert_ok (ns_code (ns_prune (fx, fx->time + SECOND, 4096)));
    }
}

static void long_files_go_page_by_page (void **state)
{
    enum { PAGES = 200 };
    ns_fixture_t *fx = *state;
    char tags[PAGE_EXTENTS + 1];
    for (size_t i = 0; i < PAGE_EXTENTS; i += 2)
        memcpy (tags + i, "A.", 2);
    tags[PAGE_EXTENTS] = 0;
    little_scratch (fx, 4 << 20);
    fx->session = 3;
    for (uint32_t i = 0; i < PAGES; i++) {
        arena_reset (fx->arena);
        assert_ok (ns_code (ns_stage (fx, 5, i, tags, i * 1000ULL * PAGE_EXTENTS, 1)));
    }
    Dfs__OpCommit *c = ns_commit_op (fx, "c", "/f", "");
    c->size = 1000ULL * PAGE_EXTENTS * PAGES;
    set_field (c, upload, 5);
    assert_ok (ns_code (ns_commit (fx, c)));
    assert_ok (ns_rm (fx, "/f"));
    prune_all (fx);
    assert_int_equal (ns_refs (fx, 'A'), 0);
}

static void holes_are_one (void **state)
{
    ns_fixture_t *fx = *state;
    assert_code (ns_put (fx, "c", "/f", "A..B"), DFS_EINVAL);
    assert_ok (ns_put (fx, "c", "/f", "A.B."));
    assert_ok (
        ns_put (fx, "a", "/f", ".C")); /* of two entries: each said what it had */
}

static void trees_go_whatever_their_depth (void **state)
{
    enum { LEVELS = 2000, ROUNDS = 12, PIECE = 50 };
    ns_fixture_t *fx = *state;
    static char path[2 * LEVELS + 16];
    /* Each round adds t/x/x/…/x above the tree. It does so in pieces, because a new
     * directory updates the totals of all its ancestors. */
    for (int i = 0; i < ROUNDS * LEVELS; i += PIECE) {
        const bool first = i % LEVELS == 0;
        Dfs__OpMkdir mkdir = DFS__OP_MKDIR__INIT;
        Dfs__Op op = DFS__OP__INIT;
        size_t len = 0;
        path[len++] = '/';
        path[len++] = 'n';
        for (int k = 0; k < (first ? PIECE : PIECE - 1); k++, len += 2)
            memcpy (path + len, "/x", 3);
        ns_text (&mkdir.path, path);
        set_field (&mkdir, parents, true);
        op.op_case = DFS__OP__OP_MKDIR;
        op.mkdir = &mkdir;
        arena_reset (fx->arena);
        assert_ok (ns_code (ns_apply (fx, &op)));
        memcpy (path + len, first ? "/t" : "/x", 3);
        if (i > 0)
            assert_ok (ns_mv (fx, "/t", path));
        assert_ok (ns_mv (fx, "/n", "/t"));
    }
    assert_int_equal (ns_faults (fx), 0);
    /* Paths lead no deeper than symlinks do; how far up a move looks is bounded. */
    char *step = path + 2; /* x/x/…/x/t */
    for (size_t k = 0; k <= LEVELS + 1; k++)
        memcpy (path + 2 * k, k == 0 || k > LEVELS ? "/t" : "/x", 3);
    assert_ok (ns_symlink (fx, path, "/a"));
    assert_ok (ns_symlink (fx, step + 1, "/a/b"));
    assert_ok (ns_symlink (fx, step + 1, "/a/b/c"));
    assert_ok (ns_mkdir (fx, "/d"));
    assert_ok (ns_mv (fx, "/d", "/a/d"));
    assert_ok (ns_mkdir (fx, "/a/b/c/e"));
    assert_code (ns_mv (fx, "/a/d", "/a/b/c/d"), DFS_ENAMETOOLONG);
    assert_ok (ns_rm (fx, "/a"));
    little_scratch (fx, 3 << 19); /* of all levels at once it would take more */
    assert_ok (ns_code (ns_rm_tree (fx, "/t")));
    for (uint64_t job; (job = namespace_next_job (fx->ns, 0)) != 0;) {
        arena_reset (fx->arena);
        assert_ok (ns_code (ns_step (fx, job, 4096)));
    }
    namespace_totals_t totals;
    namespace_totals (fx->ns, &totals);
    assert_int_equal (totals.directories, 1);
    prune_all (fx);
}

/* One whose client is connected stays, however long it is idle: those behind it must
 * be found all the same, and without a look at all of them. */
static void idle_sessions_are_found_in_turns (void **state)
{
    enum { SESSIONS = 2 * SESSIONS_LOOKED };
    ns_fixture_t *fx = *state;
    uint64_t idle[300], from = 0;
    char path[32];
    for (int i = 1; i <= SESSIONS; i++) {
        fx->session = (uint64_t)i;
        fx->request = 1;
        snprintf (path, sizeof path, "/d%d", i);
        assert_code (ns_rmdir (fx, path), DFS_ENOENT);
        if (i % 64 == 0)
            arena_reset (fx->arena);
    }
    size_t n, found = 0, rounds = 0;
    do {
        n = namespace_idle_sessions (fx->ns, fx->time + 1, &from, idle, 300);
        for (size_t i = 0; i < n; i++)
            assert_int_equal (idle[i], found + i + 1);
        found += n;
        rounds++;
    } while (from != 0);
    assert_int_equal (found, SESSIONS);
    assert_int_equal (rounds, (SESSIONS + 299) / 300);
    /* nothing to be found: it looks at so many and says where to go on */
    assert_int_equal (namespace_idle_sessions (fx->ns, 1, &from, idle, 300), 0);
    assert_int_equal (from, SESSIONS_LOOKED + 1);
}

/* Who knows a session's number could use up its request numbers. */
static void a_session_is_one_users (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_code (ns_mkdir_as (fx, 9, 1, 0, 7, "/a")));
    assert_code (ns_code (ns_mkdir_as (fx, 9, 2, 0, 8, "/b")), DFS_EEXPIRED);
    assert_code (ns_code (ns_mkdir_as (fx, 9, 1, 0, 8, "/a")), DFS_EEXPIRED);
    assert_code (ns_stat_code (fx, "/b"), DFS_ENOENT);
    assert_ok (ns_code (ns_mkdir_as (fx, 9, 2, 0, 7, "/c")));
}

/* To be told to try again later would be for ever if it were remembered. */
static void what_must_wait_is_not_remembered (void **state)
{
    ns_fixture_t *fx = *state;
    fx->session = 3;
    for (uint64_t i = 0; i < UPLOADS_PER_SESSION; i++)
        assert_ok (ns_code (ns_stage (fx, i + 1, 0, "A", 0, 1)));
    uint64_t request = fx->request;
    assert_code (ns_code (ns_stage (fx, 999, 0, "A", 0, 1)), DFS_EAGAIN);
    uint64_t after = fx->request;
    Dfs__OpUploadDrop drop = DFS__OP_UPLOAD_DROP__INIT;
    Dfs__Op op = DFS__OP__INIT;
    op.op_case = DFS__OP__OP_UPLOAD_DROP;
    op.upload_drop = &drop;
    drop.upload = 1;
    assert_ok (ns_code (ns_apply (fx, &op)));
    fx->request = request; /* the same number, asked again */
    assert_ok (ns_code (ns_stage (fx, 999, 0, "A", 0, 1)));
    assert_int_equal (fx->request, after);
}

static void same_users (ns_fixture_t *fx)
{
    const catalog_t *kept = &fx->ns->catalog;
    static uint8_t a[8192], b[8192];
    Dfs__User **users;
    size_t n;

    assert_ok (namespace_users (fx->ns, fx->arena, &users, &n, NULL));
    assert_int_equal (kept->n_users, n);
    for (size_t i = 0; i < n; i++) {
        size_t len = dfs__user__get_packed_size (users[i]);
        assert_true (len <= sizeof a);
        assert_int_equal (dfs__user__get_packed_size (kept->users[i]), len);
        dfs__user__pack (users[i], a);
        dfs__user__pack (kept->users[i], b);
        assert_memory_equal (a, b, len);
    }
}

static void edit_user (ns_fixture_t *fx, const char *name, Dfs__UserStep step)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;

    op.op_case = DFS__OP__OP_USER_EDIT;
    op.user_edit = &body;
    body.name = (char *)(uintptr_t)name;
    body.step = step;
    apply_as (fx, 0, &op); /* some are there already, or no more */
}

static int edit_group (ns_fixture_t *fx, const char *name, char *member, bool remove)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpGroupEdit body = DFS__OP_GROUP_EDIT__INIT;

    op.op_case = DFS__OP__OP_GROUP_EDIT;
    op.group_edit = &body;
    body.name = (char *)(uintptr_t)name;
    body.members = &member;
    body.n_members = member != NULL;
    set (&body, remove, remove);
    return apply_as (fx, 0, &op);
}

/* Each change reads one user anew; the others stay as they were read. */
static void users_in_memory_are_those_of_the_table (void **state)
{
    static const Dfs__UserStep steps[] = {
        DFS__USER_STEP__USER_ADD, DFS__USER_STEP__USER_ADD,
        DFS__USER_STEP__USER_DISABLE, DFS__USER_STEP__USER_ENABLE,
        DFS__USER_STEP__USER_REMOVE};
    ns_fixture_t *fx = *state;
    unsigned dice = (unsigned)seeds_single (1);

    for (int i = 0; i < 2000; i++) {
        char name[16], group[16];
        dice = dice * 1103515245 + 12345;
        snprintf (name, sizeof name, "u%u", (dice >> 16) % 50);
        snprintf (group, sizeof group, "g%u", (dice >> 8) % 3);
        if (dice >> 28 < 5)
            edit_group (fx, group, name, dice >> 28 == 0);
        else
            edit_user (fx, name, steps[(dice >> 24) % 5]);
        same_users (fx);
        arena_reset (fx->arena);
    }
    if (seeds_are_default ())
        assert_true (fx->ns->catalog.n_users > 50);
}

/* The name of a user that was removed is free for who comes after them. */
static void names_of_removed_users_are_free (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUserSet body = DFS__OP_USER_SET__INIT;
    Dfs__User user = DFS__USER__INIT;

    add_user (fx, "boss");
    op.op_case = DFS__OP__OP_USER_SET;
    op.user_set = &body;
    body.user = &user;
    user.id = 1000;
    user.name = (char[]){"boss"};
    assert_code (apply_as (fx, 0, &op), DFS_EEXIST);
    edit_user (fx, "boss", DFS__USER_STEP__USER_REMOVE);
    assert_ok (apply_as (fx, 0, &op));
}

/* A copy for a backup, or for another broker, that does not fit leaves the disk as it
 * was. */
static void half_a_copy_does_not_stay (void **state)
{
    ns_fixture_t *fx = *state;
    struct rlimit old, little;
    char path[128];
    uint64_t index;

    snprintf (path, sizeof path, "%s/copy", fx->dir);
    assert_ok (namespace_commit (fx->ns, NULL));
    assert_int_equal (getrlimit (RLIMIT_FSIZE, &old), 0);
    little = old;
    little.rlim_cur = 4096;
    signal (SIGXFSZ, SIG_IGN);
    assert_int_equal (setrlimit (RLIMIT_FSIZE, &little), 0);
    int rc = namespace_copy (fx->ns, path, &index, NULL);
    assert_int_equal (setrlimit (RLIMIT_FSIZE, &old), 0);
    assert_true (rc < 0);
    assert_int_equal (access (path, F_OK), -1);
    assert_ok (namespace_copy (fx->ns, path, &index, NULL));
    assert_int_equal (unlink (path), 0);
}

enum { CROWD = 250000 }; /* members, which take 1 MB */

static void set_crowd (ns_fixture_t *fx, uint32_t id, char *name, uint32_t size)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUserSet body = DFS__OP_USER_SET__INIT;
    Dfs__User group = DFS__USER__INIT;
    uint32_t *members = calloc (size, sizeof *members);

    for (uint32_t i = 0; i < size; i++)
        members[i] = 1000 + i;
    op.op_case = DFS__OP__OP_USER_SET;
    op.user_set = &body;
    body.user = &group;
    group.id = id;
    group.name = name;
    set (&group, group, 1);
    group.members = members;
    group.n_members = size;
    assert_ok (apply_as (fx, 0, &op));
    free (members);
}

/* Old records fill the memory for users before there are as many of them as users. */
static void a_large_group_is_changed_often (void **state)
{
    enum { USERS = 90 };
    ns_fixture_t *fx = *state;

    for (int i = 0; i < USERS; i++) {
        char name[16];
        snprintf (name, sizeof name, "u%d", i);
        add_user (fx, name);
    }
    set_crowd (fx, 900, (char[]){"crowd"}, CROWD);
    for (int i = 0; i < USERS; i++) {
        arena_reset (fx->arena);
        edit_group (fx, "crowd", (char[]){"u1"}, i % 2);
    }
    assert_int_equal (fx->ns->catalog.users[fx->ns->catalog.n_users - 1]->n_members,
                      CROWD);
}

/* Brokers that cannot read who there is end, all of them: it is refused before. */
static void groups_leave_room_for_all (void **state)
{
    /* Each new group makes the namespace read all others, so a few large ones are the
     * fastest way to 34 MB. */
    static const uint32_t megabytes[] = {1, 1, 1, 3, 4, 4, 4, 4, 4, 4, 4};
    ns_fixture_t *fx = *state;
    char name[16];

    add_user (fx, "anna");
    for (uint32_t i = 0; i < sizeof megabytes / sizeof *megabytes; i++) {
        snprintf (name, sizeof name, "crowd%u", i);
        set_crowd (fx, 900 + i, name, megabytes[i] * CROWD);
    }
    assert_code (edit_group (fx, "crowd0", (char[]){"anna"}, false), DFS_ETOOBIG);
    assert_code (edit_group (fx, "more", (char[]){"anna"}, false), DFS_ETOOBIG);
    add_user (fx, "ben");
    assert_ok (edit_group (fx, "crowd0", NULL, true));
    assert_ok (edit_group (fx, "crowd1", NULL, true));
    assert_ok (edit_group (fx, "crowd2", (char[]){"anna"}, false));
}

/* A group that never was leaves no record, which would take the place of a user. */
static void groups_have_members (void **state)
{
    ns_fixture_t *fx = *state;

    add_user (fx, "anna");
    size_t n = fx->ns->catalog.n_users;
    assert_code (edit_group (fx, "nobody", NULL, false), DFS_EINVAL);
    assert_int_equal (fx->ns->catalog.n_users, n);
    assert_ok (edit_group (fx, "team", (char[]){"anna"}, false));
}

static void edit_key (ns_fixture_t *fx, uint32_t owner, char *name, bool remove)
{
    static uint8_t key[32];
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpKeyEdit body = DFS__OP_KEY_EDIT__INIT;

    for (int i = 0; i < 32 && ++key[i] == 0; i++)
        ;
    op.op_case = DFS__OP__OP_KEY_EDIT;
    op.key_edit = &body;
    body.name = name;
    if (remove) {
        set (&body, remove, true);
    } else {
        body.has_path = true;
        ns_text (&body.path, "/");
        set (&body, most, DFS__RIGHT__RIGHT_READ);
        body.has_key = true;
        body.key = (ProtobufCBinaryData){sizeof key, key};
    }
    assert_ok (apply_as (fx, owner, &op));
    arena_reset (fx->arena);
}

/* Who makes a key for each job, and removes it, leaves room for users. */
static void keys_come_and_go (void **state)
{
    enum { OWNERS = 9, EACH = 1000 };
    ns_fixture_t *fx = *state;
    const catalog_t *catalog = &fx->ns->catalog;
    uint32_t owners[OWNERS];
    char name[32];

    assert_ok (share (fx, 0, "/", "everyone", READ));
    for (int i = 0; i < OWNERS; i++) {
        snprintf (name, sizeof name, "u%d", i);
        owners[i] = add_user (fx, name);
        for (int k = 0; k < EACH; k++) {
            snprintf (name, sizeof name, "k%d-%d", i, k);
            edit_key (fx, owners[i], name, false);
        }
    }
    size_t before = catalog->n_users;
    uint32_t last = catalog->users[before - 1]->id;
    for (int k = 0; k < 100; k++) {
        edit_key (fx, owners[0], (char[]){"job"}, false);
        edit_key (fx, owners[0], (char[]){"job"}, true);
    }
    assert_int_equal (catalog->n_users, before + 1);
    assert_int_equal (catalog->users[before]->id, last + 100);
}

static void is_called (ns_fixture_t *fx, uint64_t dir, const char *want)
{
    ProtobufCBinaryData path;

    assert_ok (dir_path_get (fx->ns, fx->arena, dir, &path, NULL));
    assert_int_equal (path.len, strlen (want));
    assert_memory_equal (path.data, want, path.len);
}

/* A key is for a directory, however many names there are beside it. */
static void a_directory_is_found_among_many (void **state)
{
    ns_fixture_t *fx = *state;
    char path[16];

    for (int i = 0; i < 20010; i++) {
        snprintf (path, sizeof path, "/a%d", i);
        assert_ok (ns_symlink (fx, "x", path));
        arena_reset (fx->arena);
    }
    assert_ok (ns_mkdir (fx, "/b"));
    uint64_t dir = ns_stat (fx, "/b")->inode;
    is_called (fx, dir, "/b");
    is_called (fx, dir, "/b");
    assert_ok (ns_mv (fx, "/b", "/c"));
    assert_ok (ns_mkdir (fx, "/b"));
    is_called (fx, dir, "/c");
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        TEST (users_in_memory_are_those_of_the_table),
        TEST (names_of_removed_users_are_free),
        TEST (a_large_group_is_changed_often),
        TEST (groups_leave_room_for_all),
        TEST (groups_have_members),
        TEST (a_directory_is_found_among_many),
        TEST (keys_come_and_go),
        TEST (half_a_copy_does_not_stay),
        TEST (long_files_go_page_by_page),
        TEST (holes_are_one),
        TEST (trees_go_whatever_their_depth),
        TEST (idle_sessions_are_found_in_turns),
        TEST (a_session_is_one_users),
        TEST (what_must_wait_is_not_remembered),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("namespace limits", tests, NULL, NULL);
}
