/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the change feed of a running broker: events for inodes that other clients
 * changed, and for locks that an unresponsive client lost. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/units.h"
#include "t/unit/broker/broker_rig.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

#define set_field(msg, field, val) ((msg)->has_##field = 1, (msg)->field = (val))

static Dfs__Touched *watch (peer_t *peer, bool seen)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Watch watch = DFS__WATCH__INIT;

    env.body_case = DFS__ENVELOPE__BODY_WATCH;
    env.watch = &watch;
    set_field (&watch, seen, seen);
    Dfs__Envelope *answer = peer_ask (peer, &env);
    assert_int_equal (answer->body_case, DFS__ENVELOPE__BODY_TOUCHED);
    return answer->touched;
}

/* Returns the next change event for PEER, and skips all other messages. */
static Dfs__Touched *told (peer_t *peer)
{
    for (;;) {
        Dfs__Envelope *env = peer_recv (peer, 600000);
        assert_non_null (env);
        if (env->body_case == DFS__ENVELOPE__BODY_TOUCHED)
            return env->touched;
    }
}

static void watchers_hear_what_others_change (void **state)
{
    rig_t *rig = rig_new (false, 1, 1);

    (void)state;
    rig_start (rig);
    peer_t *a = peer_new (rig, "user", "admin"), *b = peer_new (rig, "user", "admin");
    peer_hello (a, 0);
    peer_hello (b, 0);
    uint64_t index = watch (a, false)->index;
    assert_int_equal (peer_mkdir (a, 1, "/mine", NULL), 0); /* own change: no event */
    assert_int_equal (peer_mkdir (b, 1, "/other", NULL), 0);
    Dfs__Touched *touched = told (a);
    assert_true (touched->index > index);
    assert_false (touched->all);
    assert_int_equal (touched->n_inodes, 1);
    assert_int_equal (touched->inodes[0], 1); /* the root has a new entry */
    peer_destroy (&a);
    peer_destroy (&b);
    rig_destroy (&rig);
}

/* Returns the inode of PATH, which the filter of PEER then holds. */
static uint64_t look_up (peer_t *peer, const char *path)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Stat stat = DFS__STAT__INIT;

    stat.paths = &(ProtobufCBinaryData){strlen (path), (uint8_t *)(uintptr_t)path};
    stat.n_paths = 1;
    envelope_put (&env, &stat.base);
    return peer_ask (peer, &env)->stat_reply->results[0]->attr->inode;
}

/* Requests one entry of /d. With INDEX, it is the entry after "a" in that state. */
static void request_page (peer_t *peer, uint64_t index)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__List list = DFS__LIST__INIT;

    list.path = (ProtobufCBinaryData){2, (uint8_t[]){"/d"}};
    list.cursor = (ProtobufCBinaryData){1, (uint8_t[]){"a"}};
    list.has_cursor = index > 0;
    set_field (&list, limit, 1);
    set_field (&list, index, index);
    envelope_put (&env, &list.base);
    peer_send (peer, &env);
}

static void assert_told (peer_t *peer, uint64_t inode)
{
    const Dfs__Touched *touched = told (peer);

    assert_false (touched->all);
    assert_int_equal (touched->n_inodes, 1);
    assert_int_equal (touched->inodes[0], inode);
}

static void a_filter_passes_only_what_was_seen (void **state)
{
    rig_t *rig = rig_new (false, 1, 1);

    (void)state;
    rig_start (rig);
    peer_t *a = peer_new (rig, "user", "admin"), *b = peer_new (rig, "user", "admin");
    peer_hello (a, 0);
    peer_hello (b, 0);
    const char *dirs[] = {"/busy", "/quiet", "/d", "/d/a", "/d/b"};
    uint64_t request = 0;
    for (size_t i = 0; i < sizeof dirs / sizeof *dirs; i++)
        assert_int_equal (peer_mkdir (b, ++request, dirs[i], NULL), 0);
    watch (a, true);
    const uint64_t quiet = look_up (a, "/quiet");
    assert_int_equal (peer_mkdir (b, ++request, "/busy/x", NULL), 0);
    assert_int_equal (peer_mkdir (b, ++request, "/quiet/x", NULL), 0);
    assert_told (a, quiet);

    request_page (a, 0);
    const uint64_t index = peer_recv (a, RIG_WAIT_MS)->listing->index;
    assert_int_equal (peer_mkdir (b, ++request, "/d/b/x", NULL), 0);
    assert_int_equal (peer_mkdir (b, ++request, "/d/a/x", NULL), 0);
    assert_told (a, look_up (b, "/d/a"));
    /* The second page shows /d/b as it was before the change that was suppressed. */
    request_page (a, index);
    assert_told (a, look_up (b, "/d/b"));

    watch (a, false); /* a second subscriber of the same handle needs everything */
    assert_int_equal (peer_mkdir (b, ++request, "/busy/y", NULL), 0);
    assert_told (a, look_up (b, "/busy"));
    peer_destroy (&a);
    peer_destroy (&b);
    rig_destroy (&rig);
}

static Dfs__OpResult *lock (peer_t *peer, uint64_t request)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Change change = DFS__CHANGE__INIT;
    Dfs__Request r = DFS__REQUEST__INIT, *list[] = {&r};
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLock what = DFS__OP_LOCK__INIT;
    Dfs__Lock lock = DFS__LOCK__INIT;

    lock.type = DFS__LOCK_TYPE__LOCK_WRITE;
    lock.owner = 1;
    what.inode = 1;
    what.lock = &lock;
    op.op_case = DFS__OP__OP_LOCK;
    op.lock = &what;
    r.request = request;
    r.op = &op;
    change.requests = list;
    change.n_requests = 1;
    env.body_case = DFS__ENVELOPE__BODY_CHANGE;
    env.change = &change;
    return peer_ask (peer, &env)->changed->results[0]->result;
}

/* Stops the broker for SECONDS, as if its machine were suspended. */
static void suspend (const rig_t *rig, unsigned seconds)
{
    assert_int_equal (kill (rig->pid, SIGSTOP), 0);
    sleep (seconds);
    assert_int_equal (kill (rig->pid, SIGCONT), 0);
}

/* A hung client keeps its connection but loses its locks, and a waiting client is
 * notified. Time in which the broker was suspended does not count toward the
 * timeout. */
static void a_silent_client_loses_its_locks (void **state)
{
    rig_t *rig = rig_new (false, 1, 1);

    (void)state;
    rig_start (rig);
    peer_t *silent = peer_new (rig, "user", "admin");
    peer_t *waits = peer_new (rig, "user", "admin");
    peer_hello (silent, 0);
    peer_hello (waits, 0);
    watch (waits, false);
    uint64_t began = clock_mono ();
    assert_int_equal (lock (silent, 1)->code, 0);
    assert_int_equal (told (waits)->inodes[0], 1);
    assert_int_equal (lock (waits, 1)->code, DFS_EINUSE);
    peer_t *filtered = peer_new (rig, "user", "admin");
    peer_hello (filtered, 0);
    watch (filtered, true);
    assert_int_equal (lock (filtered, 1)->code, DFS_EINUSE);
    suspend (rig, 8);
    assert_int_equal (told (waits)->inodes[0], 1);
    assert_true (clock_mono () - began >= 37 * SEC);
    assert_told (filtered, 1);
    peer_destroy (&filtered);
    assert_int_equal (lock (waits, 2)->code, 0);
    assert_int_equal (lock (silent, 2)->code, DFS_EINUSE);
    peer_destroy (&silent);
    peer_destroy (&waits);
    rig_destroy (&rig);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown (watchers_hear_what_others_change, rig_cleanup),
        cmocka_unit_test_teardown (a_filter_passes_only_what_was_seen, rig_cleanup),
        cmocka_unit_test_teardown (a_silent_client_loses_its_locks, rig_cleanup),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("broker feed", tests, NULL, NULL);
}
