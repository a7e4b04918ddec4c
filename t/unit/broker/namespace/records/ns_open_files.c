/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the state that sessions hold: unlinked files that are still open, and locks. */
#include <string.h>

#include "broker/namespace/db/state.h"
#include "msgs/operation.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_fixture.h"

enum {
    READ = DFS__LOCK_TYPE__LOCK_READ,
    WRITE = DFS__LOCK_TYPE__LOCK_WRITE,
    NONE = DFS__LOCK_TYPE__LOCK_NONE
};

static Dfs__Attr *by_inode (ns_fixture_t *fx, uint64_t inode)
{
    Dfs__Attr *attr;
    where_t where = {inode, "", 0};
    return namespace_stat (fx->ns, &where, 0, fx->arena, &attr, NULL) < 0 ? NULL : attr;
}

/* Unlinks PATH as a client that has three files open, one of which is INODE. */
static int unlink_open (ns_fixture_t *fx, const char *path, uint64_t inode)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUnlink what = DFS__OP_UNLINK__INIT;
    uint64_t open[] = {900000, inode, 900001};
    ns_text (&what.path, path);
    what.keep = open;
    what.n_keep = sizeof open / sizeof *open;
    op.op_case = DFS__OP__OP_UNLINK;
    op.unlink = &what;
    Dfs__OpResult *result = ns_apply (fx, &op);
    const Dfs__Attr *left = by_inode (fx, inode);
    assert_int_equal (result->kept, left && left->nlink == 0 ? inode : 0);
    return ns_code (result);
}

static int release (ns_fixture_t *fx, uint64_t inode)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRelease what = DFS__OP_RELEASE__INIT;
    what.inodes = &inode;
    what.n_inodes = 1;
    op.op_case = DFS__OP__OP_RELEASE;
    op.release = &what;
    return ns_code (ns_apply (fx, &op));
}

static void expire (ns_fixture_t *fx, uint64_t session, bool locks)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSessionExpire what = DFS__OP_SESSION_EXPIRE__INIT;
    uint64_t own = fx->session;
    what.sessions = &session;
    what.n_sessions = 1;
    set_field (&what, locks, locks);
    op.op_case = DFS__OP__OP_SESSION_EXPIRE;
    op.session_expire = &what;
    fx->session = 0;
    fx->time += 700 * SECOND;
    assert_ok (ns_code (ns_apply (fx, &op)));
    fx->session = own;
}

static Dfs__OpResult *lock (ns_fixture_t *fx, uint64_t inode, int type, uint64_t owner,
                            uint64_t offset, uint64_t length)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLock what = DFS__OP_LOCK__INIT;
    Dfs__Lock lock = DFS__LOCK__INIT;
    lock.type = (Dfs__LockType)type;
    lock.owner = owner;
    set_field (&lock, offset, offset);
    set_field (&lock, length, length);
    set_field (&lock, pid, (uint32_t)owner + 1000);
    what.inode = inode;
    what.lock = &lock;
    op.op_case = DFS__OP__OP_LOCK;
    op.lock = &what;
    return ns_apply (fx, &op);
}

static int lock_code (ns_fixture_t *fx, uint64_t inode, int type, uint64_t owner,
                      uint64_t offset, uint64_t length)
{
    return ns_code (lock (fx, inode, type, owner, offset, length));
}

static void an_open_file_outlives_its_name (void **state)
{
    ns_fixture_t *fx = *state;
    fx->session = 5;
    assert_ok (ns_put (fx, "cp", "/f", "A"));
    assert_ok (ns_link (fx, "/f", "/g"));
    uint64_t f = ns_stat (fx, "/f")->inode;
    assert_ok (unlink_open (fx, "/f", f));
    assert_int_equal (by_inode (fx, f)->nlink, 1);
    assert_ok (unlink_open (fx, "/g", f));
    assert_int_equal (by_inode (fx, f)->nlink, 0);
    assert_null (ns_stat (fx, "/g"));
    assert_int_equal (ns_faults (fx), 0);
    assert_ok (release (fx, f));
    assert_null (by_inode (fx, f));
    assert_ok (release (fx, f)); /* a repeat has no effect */
    /* A file that is not open is deleted as usual. */
    assert_ok (ns_put (fx, "cp", "/h", "B"));
    uint64_t h = ns_stat (fx, "/h")->inode;
    assert_ok (unlink_open (fx, "/h", f));
    assert_null (by_inode (fx, h));
    while (namespace_oldest_past (fx->ns) != UINT64_MAX)
        assert_ok (ns_code (ns_prune (fx, fx->time, 10000)));
    assert_int_equal (ns_refs (fx, 'A'), 0);
}

static void an_orphan_goes_with_its_session_or_gets_a_name (void **state)
{
    ns_fixture_t *fx = *state;
    fx->session = 5;
    assert_ok (ns_put (fx, "cp", "/a", "A"));
    assert_ok (ns_put (fx, "cp", "/b", "B"));
    uint64_t a = ns_stat (fx, "/a")->inode, b = ns_stat (fx, "/b")->inode;
    assert_ok (unlink_open (fx, "/a", a));
    /* A rename over an open file also keeps that file. */
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRename rename = DFS__OP_RENAME__INIT;
    assert_ok (ns_put (fx, "cp", "/new", "C"));
    ns_text (&rename.from, "/new");
    ns_text (&rename.to, "/b");
    rename.keep = &b;
    rename.n_keep = 1;
    op.op_case = DFS__OP__OP_RENAME;
    op.rename = &rename;
    assert_ok (ns_code (ns_apply (fx, &op)));
    assert_string_equal (ns_content (fx, "/b"), "C");
    assert_int_equal (by_inode (fx, b)->nlink, 0);
    Dfs__OpLink link = DFS__OP_LINK__INIT;
    set_field (&link, from_base, b);
    ns_text (&link.to, "/back");
    op.op_case = DFS__OP__OP_LINK;
    op.link = &link;
    assert_ok (ns_code (ns_apply (fx, &op)));
    assert_int_equal (ns_stat (fx, "/back")->nlink, 1);
    assert_int_equal (ns_faults (fx), 0);
    expire (fx, 5, false);
    assert_null (by_inode (fx, a));
    assert_string_equal (ns_content (fx, "/back"), "B");
}

static void locks_keep_others_out (void **state)
{
    ns_fixture_t *fx = *state;
    fx->session = 5;
    assert_ok (ns_put (fx, "cp", "/f", "A"));
    uint64_t f = ns_stat (fx, "/f")->inode;
    assert_ok (lock_code (fx, f, WRITE, 1, 100, 100));
    assert_code (lock_code (fx, f, READ, 2, 150, 1), DFS_EINUSE);
    fx->session = 6;
    fx->request = 1;
    Dfs__OpResult *refused = lock (fx, f, READ, 1, 0, 0);
    assert_code (ns_code (refused), DFS_EINUSE);
    assert_int_equal (refused->lock->pid, 1001);
    assert_int_equal (refused->lock->offset, 100);
    assert_int_equal (refused->lock->length, 100);
    assert_ok (lock_code (fx, f, READ, 1, 0, 100));
    assert_ok (lock_code (fx, f, WRITE, 1, 200, 0));
    /* Unlocking the middle leaves a lock on each side. */
    fx->session = 5;
    fx->request = 100;
    assert_ok (lock_code (fx, f, NONE, 1, 120, 10));
    fx->session = 6;
    fx->request = 100;
    assert_ok (lock_code (fx, f, WRITE, 1, 120, 10));
    assert_code (lock_code (fx, f, READ, 1, 119, 1), DFS_EINUSE);
    assert_code (lock_code (fx, f, READ, 1, 130, 1), DFS_EINUSE);
    assert_int_equal (ns_faults (fx), 0);
    /* An unresponsive session loses its locks, but keeps its open files. */
    fx->session = 5;
    fx->request = 200;
    assert_ok (ns_put (fx, "cp", "/g", "A"));
    uint64_t g = ns_stat (fx, "/g")->inode;
    assert_ok (unlink_open (fx, "/g", g));
    assert_ok (lock_code (fx, g, READ, 1, 0, 0));
    expire (fx, 5, true);
    assert_non_null (by_inode (fx, g));
    assert_int_equal (ns_faults (fx), 0);
    fx->session = 6;
    fx->request = 200;
    assert_ok (lock_code (fx, f, WRITE, 1, 0, 0));
    assert_ok (lock_code (fx, g, WRITE, 1, 0, 0));
    namespace_place_t at = {.len = 0};
    uint64_t sessions[8];
    bool serves[8];
    assert_int_equal (namespace_lockers (fx->ns, &at, sessions, serves, 8), 1);
    assert_false (serves[0]);
    assert_int_equal (sessions[0], 6);
    assert_int_equal (at.len, 0);
    assert_ok (lock_code (fx, f, NONE, 1, 0, 0));
    assert_ok (release (fx, g));
    assert_int_equal (namespace_lockers (fx->ns, &at, sessions, serves, 8), 0);
    assert_ok (lock_code (fx, f, WRITE, FILE_SERVER_OWNER, 0, 0));
    assert_int_equal (namespace_lockers (fx->ns, &at, sessions, serves, 8), 1);
    assert_true (serves[0]);
}

/* Compares random locks of three owners with an array of 40 bytes for each. */
static void locks_are_as_in_an_array (void **state)
{
    enum { OWNERS = 3, PLACES = 40 };
    ns_fixture_t *fx = *state;
    char held[OWNERS][PLACES];
    unsigned random = (unsigned)seeds_single (7), granted = 0;
    memset (held, 0, sizeof held);
    assert_ok (ns_put (fx, "cp", "/f", "A"));
    uint64_t f = ns_stat (fx, "/f")->inode;
    for (int step = 0; step < 3000; step++) {
        random = random * 1103515245 + 12345;
        unsigned owner = (random >> 8) % OWNERS, from = (random >> 12) % PLACES;
        unsigned n = 1 + (random >> 20) % (PLACES - from);
        int type = READ + (int)(random >> 27) % 3;
        bool free = true;
        for (unsigned i = from; i < from + n; i++)
            for (unsigned o = 0; o < OWNERS; o++)
                free &= type == NONE || o == owner || !held[o][i] ||
                        (held[o][i] == READ && type == READ);
        /* Two of the owners share a session. */
        fx->session = 10 + owner / 2;
        fx->request = (unsigned)step + 1;
        int code = lock_code (fx, f, type, owner, from, n);
        assert_code (code, free ? DFS_OK : DFS_EINUSE);
        if (free)
            memset (held[owner] + from, type == NONE ? 0 : type, n);
        granted += free;
    }
    if (seeds_are_default ())
        assert_true (granted > 500 && granted < 2900);
    assert_int_equal (ns_faults (fx), 0);
}

static int write_under (ns_fixture_t *fx, uint64_t inode, uint64_t token)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpWrite what = DFS__OP_WRITE__INIT;
    ns_text (&what.path, "");
    set_field (&what, path_base, inode);
    set_field (&what, size, 0);
    set_field (&what, lock_token, token);
    op.op_case = DFS__OP__OP_WRITE;
    op.write = &what;
    return ns_code (ns_apply (fx, &op));
}

static uint64_t reported_token (ns_fixture_t *fx)
{
    uint64_t token = 0;
    assert_ok (namespace_lock_token (fx->ns, fx->session, &token, NULL));
    return token;
}

static void a_freed_lock_commits_nothing (void **state)
{
    ns_fixture_t *fx = *state;
    fx->session = 5;
    assert_ok (ns_put (fx, "cp", "/f", "A"));
    const uint64_t f = ns_stat (fx, "/f")->inode;
    const uint64_t first = lock (fx, f, WRITE, 1, 0, 0)->lock_token;
    assert_int_equal (lock (fx, f, NONE, 2, 0, 0)->lock_token, first);
    assert_int_equal (reported_token (fx), first);
    assert_ok (write_under (fx, f, first));
    expire (fx, 5, true);
    assert_true (reported_token (fx) > first);
    assert_code (write_under (fx, f, first), DFS_ESTALE);
    const uint64_t second = lock (fx, f, WRITE, 1, 0, 0)->lock_token;
    assert_code (write_under (fx, f, first), DFS_ESTALE);
    assert_ok (write_under (fx, f, second));
    /* The client returns after the brokers have forgotten its session. */
    expire (fx, 5, false);
    fx->time += 25 * 3600 * SECOND;
    expire (fx, 5, false);
    assert_code (write_under (fx, f, second), DFS_ESTALE);
    assert_true (lock (fx, f, WRITE, 1, 0, 0)->lock_token > second);
    assert_code (write_under (fx, f, first), DFS_ESTALE);
    assert_int_equal (ns_faults (fx), 0);
}

static int adopt (ns_fixture_t *fx, uint64_t inode, uint64_t owner, uint64_t session,
                  uint64_t token)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLock what = DFS__OP_LOCK__INIT;
    Dfs__Lock lock = DFS__LOCK__INIT;
    lock.type = DFS__LOCK_TYPE__LOCK_WRITE;
    lock.owner = owner;
    what.inode = inode;
    what.lock = &lock;
    set_field (&what, former_session, session);
    set_field (&what, former_token, token);
    op.op_case = DFS__OP__OP_LOCK;
    op.lock = &what;
    return ns_code (ns_apply (fx, &op));
}

static void a_successor_takes_over_only_kept_locks (void **state)
{
    ns_fixture_t *fx = *state;
    fx->session = 5;
    assert_ok (ns_put (fx, "cp", "/f", "A"));
    const uint64_t f = ns_stat (fx, "/f")->inode;
    const uint64_t token = lock (fx, f, WRITE, 1, 0, 10)->lock_token;
    assert_ok (lock_code (fx, f, WRITE, 2, 10, 10));
    fx->session = 6;
    assert_code (adopt (fx, f, 1, 5, token + 1), DFS_ESTALE);
    assert_code (adopt (fx, f, 3, 5, token), DFS_ESTALE);
    assert_ok (adopt (fx, f, 1, 5, token));
    assert_ok (adopt (fx, f, 1, 5, token));
    assert_int_equal (ns_faults (fx), 0);
    expire (fx, 5, true);
    assert_code (adopt (fx, f, 2, 5, token), DFS_ESTALE);
    fx->session = 7;
    assert_code (lock_code (fx, f, READ, 1, 9, 1), DFS_EINUSE);
    assert_ok (lock_code (fx, f, WRITE, 1, 10, 0));
    assert_int_equal (ns_faults (fx), 0);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown (an_open_file_outlives_its_name, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (an_orphan_goes_with_its_session_or_gets_a_name,
                                         ns_setup, ns_teardown),
        cmocka_unit_test_setup_teardown (locks_keep_others_out, ns_setup, ns_teardown),
        cmocka_unit_test_setup_teardown (a_freed_lock_commits_nothing, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (a_successor_takes_over_only_kept_locks,
                                         ns_setup, ns_teardown),
        cmocka_unit_test_setup_teardown (locks_are_as_in_an_array, ns_setup,
                                         ns_teardown),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("namespace held", tests, NULL, NULL);
}
