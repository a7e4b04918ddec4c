/* SPDX-License-Identifier: MPL-2.0 */
/* Runs the timekeepers of one or three brokers and a real namespace on virtual time.
 * The clocks become wrong and are corrected, with and without restarts, and the cluster
 * is switched off for a month. Every promise is checked against the true time. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/links/health/timekeeper.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/object_lock.h"
#include "broker/namespace/history/time_index.h"
#include "common/rng.h"
#include "msgs/transport/envelope.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_buckets.h"

#define PERIOD                                                                         \
    (2 * DAY) /* of the rule, the lock, the history, the key and invitations */
#define YEAR (365 * DAY)

enum { HOURLY = 6, SEEDS = 24, LONG_SEEDS = 1000 };
enum bug { BUG_NONE, BUG_TRUSTS_LEAPS, BUG_KEEPS_WRONG_DATES };

typedef struct point {
    uint64_t time, index;
} point_t;

static enum bug bug;
static struct {
    ns_fixture_t *fx;
    rng_t rng;
    uint64_t now; /* the true time, which also serves as the boot clock */
    timekeeper_t brokers[3];
    int64_t errors[3];
    size_t n, leader;
    const char *failure;
} w;

/* NOLINTBEGIN(*-reserved-identifier) */
__typeof__ (namespace_confirmed) __real_namespace_confirmed, __wrap_namespace_confirmed;
__typeof__ (time_index_rewind) __real_time_index_rewind, __wrap_time_index_rewind;

uint64_t __wrap_namespace_confirmed (const namespace_t *self, uint64_t time)
{
    return bug == BUG_TRUSTS_LEAPS ? time : __real_namespace_confirmed (self, time);
}

int __wrap_time_index_rewind (op_t *op, uint64_t by, bool revocable, uint64_t *from,
                              dfs_error_t *err)
{
    return bug == BUG_KEEPS_WRONG_DATES
               ? 0
               : __real_time_index_rewind (op, by, revocable, from, err);
}
/* NOLINTEND(*-reserved-identifier) */

static void promise (bool holds, const char *text)
{
    if (!holds && !w.failure)
        w.failure = text;
}

static bool coin (void)
{
    return rng_below (&w.rng, 2);
}

/* --- the brokers --- */

static void date (Dfs__Entry *entry)
{
    entry->time_ns = w.brokers[w.leader].time;
    message_set (entry, running_ns, w.brokers[w.leader].running);
}

static void replicate (void)
{
    const log_clock_t log = namespace_clock (w.fx->ns);

    for (size_t i = 0; i < w.n; i++)
        timekeeper_applied (&w.brokers[i], &log, i == w.leader);
}

static void restart (size_t i)
{
    const log_clock_t log = namespace_clock (w.fx->ns);

    timekeeper_start (&w.brokers[i], w.now + (uint64_t)w.errors[i], w.now);
    w.brokers[i].reversible = true;
    w.brokers[i].no_quorum = w.n > 1;
    timekeeper_applied (&w.brokers[i], &log, false);
}

static void follow_schedule (uint64_t now)
{
    Dfs__OpSnapshot take = DFS__OP_SNAPSHOT__INIT;
    Dfs__OpSnapshotRemove remove = DFS__OP_SNAPSHOT_REMOVE__INIT;
    namespace_boundary_t due;

    namespace_boundary (w.fx->ns, now, &due);
    take.name = remove.name = due.name;
    take.n_policies = 1;
    take.policies = &due.policy;
    message_set (&take, at, due.index);
    message_set (&take, boundary_ns, due.time_ns);
    if (due.index)
        assert_ok (submit_as (w.fx, 0, &take));
    while (namespace_snapshot_ended (w.fx->ns, now, due.name)) {
        assert_ok (submit_as (w.fx, 0, &remove));
        promise (table_size (&w.fx->ns->view, T_SNAPSHOT) >= HOURLY,
                 "the schedule keeps its number");
    }
}

static const Dfs__User *user (const char *name)
{
    return principal_find (&w.fx->ns->catalog, name);
}

/* Proposes the entries of broker/links/membership/maintenance*.c. */
static void maintain (const timekeeper_t *leader)
{
    Dfs__OpSessionExpire nothing = DFS__OP_SESSION_EXPIRE__INIT;
    Dfs__OpExpire expire = DFS__OP_EXPIRE__INIT;
    Dfs__OpPrune prune = DFS__OP_PRUNE__INIT;
    Dfs__OpKeyEdit edit = DFS__OP_KEY_EDIT__INIT;

    if (timekeeper_needs_entry (leader))
        assert_ok (submit_as (w.fx, 0, &nothing));
    edit.name = (char[]){"key"};
    message_set (&edit, update, true);
    if (user ("key") && !user ("key")->disabled &&
        user ("key")->expires_ns <= leader->time)
        assert_ok (submit_as (w.fx, 0, &edit));
    replicate ();
    if (timekeeper_untrusted (leader))
        return;
    expire.max_records = prune.max_records = 4096;
    if (namespace_expiry_due (w.fx->ns, leader->time))
        assert_ok (submit_as (w.fx, 0, &expire));
    follow_schedule (leader->time);
    finish_jobs (w.fx);
    prune.up_to_time_ns = UINT64_MAX;
    message_set (&prune, now_ns, leader->time);
    if (namespace_prune_due (w.fx->ns, leader->time, UINT64_MAX,
                             &(namespace_place_t){.len = 0}))
        assert_ok (submit_as (w.fx, 0, &prune));
    replicate ();
}

static void pass (uint64_t time, uint64_t step)
{
    for (; time >= step; time -= step) {
        replicate ();
        arena_reset (w.fx->arena);
        w.now += step;
        for (size_t i = 0; i < w.n; i++) {
            const int64_t offsets[] = {w.errors[(i + 1) % 3] - w.errors[i],
                                       w.errors[(i + 2) % 3] - w.errors[i]};
            timekeeper_read (&w.brokers[i], w.now + (uint64_t)w.errors[i], w.now);
            timekeeper_compare (&w.brokers[i], offsets, w.n - 1, w.n);
        }
        w.leader = rng_below (&w.rng, w.n);
        maintain (&w.brokers[w.leader]);
    }
}

/* Gives the first N clocks the error ERROR. */
static void set_clocks (size_t n, int64_t error, bool restarts)
{
    for (size_t i = 0; i < n; i++) {
        w.errors[i] = error;
        if (restarts)
            restart (i);
    }
    pass (40 * SECOND, 4 * SECOND);
}

/* --- the users --- */

static void invite (const char *name)
{
    Dfs__OpUserEdit edit = DFS__OP_USER_EDIT__INIT;
    uint8_t key[32] = {(uint8_t)name[0]};

    edit.name = arena_dup (w.fx->arena, name, strlen (name));
    edit.step = DFS__USER_STEP__USER_ADD;
    message_set (&edit, key, ((ProtobufCBinaryData){sizeof key, key}));
    message_set (&edit, for_ns, PERIOD);
    assert_ok (submit_as (w.fx, 0, &edit));
}

static void configure (void)
{
    Dfs__OpPolicyPast past = DFS__OP_POLICY_PAST__INIT;
    Dfs__OpBucket *rules = bucket_request (w.fx, "/rules");
    Dfs__LifecycleRule *rule = message_new (w.fx->arena, lifecycle_rule);

    past.id = 1;
    message_set (&past, history_ns, PERIOD);
    past.keep = message_new (w.fx->arena, policy_keep);
    message_set (past.keep, hourly, HOURLY);
    assert_ok (submit_as (w.fx, 0, &past));
    assert_ok (ns_mkdir (w.fx, "/rules"));
    message_set (rule, days, PERIOD / DAY);
    rules->lifecycle = message_new (w.fx->arena, lifecycle);
    rules->lifecycle->rules = &rule;
    rules->lifecycle->n_rules = 1;
    assert_ok (submit_as (w.fx, 0, rules));
    assert_ok (ns_mkdir (w.fx, "/locks"));
    enable_versions (w.fx, "/locks", true);
}

static void lock (const char *path, uint64_t period)
{
    assert_ok (ns_put (w.fx, "c", path, "L"));
    w.fx->time = w.now;
    assert_ok (submit_as (w.fx, 0, retain_request (w.fx, path, 0, COMPLIANCE, period)));
}

static void make_things_that_expire (void)
{
    Dfs__OpKeyEdit key = DFS__OP_KEY_EDIT__INIT;

    assert_ok (ns_put (w.fx, "c", "/rules/object", "O"));
    lock ("/locks/object", PERIOD);
    invite ("before");
    assert_ok (share (w.fx, 0, "/", "before", READ));
    key.name = (char[]){"key"};
    key.owner = (char[]){"before"};
    key.access = (char[]){"AAAAAAAAAAAAAAAAAAAA"};
    message_set (&key, most, DFS__RIGHT__RIGHT_READ);
    message_set (&key, expires_ns, w.now + PERIOD);
    key.has_path = true;
    ns_text (&key.path, "/");
    assert_ok (submit_as (w.fx, 0, &key));
}

/* Writes a version of /file, and returns a true time at which it was current. */
static point_t write_version (const char *content)
{
    assert_ok (ns_put (w.fx, "cr", "/file", content));
    const point_t point = {w.now + 100 * SECOND, namespace_applied (w.fx->ns)};

    pass (200 * SECOND, 100 * SECOND);
    assert_ok (ns_put (w.fx, "cr", "/file", "Z"));
    return point;
}

static bool is_found (point_t point)
{
    uint64_t index = 0;

    time_index_find (&w.fx->ns->view, point.time, namespace_applied (w.fx->ns), &index,
                     NULL);
    return index >= point.index &&
           index <= point.index + 3; /* the leader writes, too */
}

static bool is_near (uint64_t a, uint64_t b)
{
    return llabs ((int64_t)(a - b)) < LEAP_SMALL_NS;
}

static void check_present (void)
{
    const point_t point = write_version ("C");

    promise (ns_stat (w.fx, "/file")->mtime_ns == w.now,
             "a new file has the right date");
    promise (is_found (point), "the present is found");
    for (size_t i = 0; i < w.n; i++)
        promise (!timekeeper_untrusted (&w.brokers[i]) && w.brokers[i].lead == 0,
                 "the clocks are trusted");
    promise (ns_stat (w.fx, "/rules/object"), "a leap expires no object");
    promise (ns_refs (w.fx, 'A') > 0, "a leap prunes no history");
    promise (delete_version (w.fx, 0, "/locks/object", 0, true) == DFS_EPERM,
             "a leap ends no lock");
}

/* --- runs --- */

static void suffer_wrong_clocks (void)
{
    const int64_t error = (int64_t)(coin () ? HOUR : YEAR) * (coin () ? 1 : -1);
    const size_t n = 1 + rng_below (&w.rng, w.n);
    const point_t before = write_version ("A");

    set_clocks (n, error, coin ());
    const point_t during = write_version ("B");
    invite ("during");
    pass (rng_below (&w.rng, 4) * HOUR, HOUR);
    write_version ("D");
    set_clocks (n, 0, coin ());
    check_present ();
    promise (is_found (before) && is_found (during), "the history has the right dates");
    promise (!user ("key")->disabled, "the key is valid");
    promise (is_near (user ("before")->keys[0]->ends_ns, before.time + PERIOD) &&
                 is_near (user ("during")->keys[0]->ends_ns, during.time + PERIOD),
             "invitations keep their lifetime");
}

static void begin (uint64_t seed)
{
    void *fixture;

    memset (&w, 0, sizeof w);
    rng_seed (&w.rng, seed);
    ns_setup (&fixture);
    w.fx = fixture;
    w.now = w.fx->time = 1798023600 * SECOND + rng_below (&w.rng, DAY);
    configure ();
    w.now = w.fx->time;
    w.fx->date = date;
    w.n = coin () ? 3 : 1;
    set_clocks (w.n, 0, true);
    pass (coin () ? LEAP_CONFIRM_NS : HOURLY * HOUR, HOUR);
}

static void end (void)
{
    ns_teardown (&(void *){w.fx});
}

static void run (uint64_t seed)
{
    begin (seed);
    make_things_that_expire ();
    suffer_wrong_clocks ();
    if (coin ()) {
        w.now += 30 * DAY;
        set_clocks (w.n, 0, true);
        check_present ();
        promise (user ("key")->disabled, "the key expires during an outage");
    }
    pass (2 * LEAP_CONFIRM_NS + PERIOD, HOUR);
    promise (!ns_stat (w.fx, "/rules/object") && ns_refs (w.fx, 'B') == 0,
             "expiry resumes");
    promise (delete_version (w.fx, 0, "/locks/object", 0, true) == 0, "the lock ends");
    promise (table_size (&w.fx->ns->view, T_SNAPSHOT) == HOURLY,
             "no surplus snapshot stays");
    set_clocks (w.n, -(int64_t)YEAR, coin ());
    promise (user ("key")->disabled && w.brokers[w.leader].time + DAY > w.now,
             "confirmed time does not come back");
    end ();
}

static void promises_hold (void **state)
{
    (void)state;
    FOR_SEEDS_LONG (SEEDS, LONG_SEEDS)
    {
        run (seed);
        if (w.failure)
            fail_msg ("seed %" PRIu64 " breaks a promise: %s", seed, w.failure);
    }
}

static void a_lock_from_a_leap_lasts_until_its_date (void **state)
{
    (void)state;
    begin (1);
    set_clocks (w.n, DAY, true);
    lock ("/locks/object", 2 * DAY);
    set_clocks (w.n, 0, false);
    pass (2 * DAY - HOUR, HOUR);
    assert_code (delete_version (w.fx, 0, "/locks/object", 0, true), DFS_EPERM);
    assert_int_equal (object_lock_exists (w.fx->ns, LOCKED_BY_POLICY, 1, NULL), 1);
    pass (HOUR, HOUR);
    assert_int_equal (object_lock_exists (w.fx->ns, LOCKED_BY_POLICY, 1, NULL), 0);
    assert_ok (delete_version (w.fx, 0, "/locks/object", 0, true));
    end ();
}

static void a_jump_of_the_boot_clock_ends_no_lock (void **state)
{
    (void)state;
    begin (1);
    lock ("/locks/object", PERIOD);
    pass (YEAR, YEAR);
    pass (40 * SECOND, 4 * SECOND);
    assert_int_equal (w.brokers[w.leader].time, w.now);
    assert_code (delete_version (w.fx, 0, "/locks/object", 0, true), DFS_EPERM);
    end ();
}

static void a_confirmed_leap_is_corrected_too (void **state)
{
    (void)state;
    begin (1);
    set_clocks (w.n, YEAR, true);
    pass (2 * LEAP_CONFIRM_NS, HOUR);
    set_clocks (w.n, 0, true);
    assert_true (w.brokers[w.leader].lead > LEAP_SMALL_NS);
    pass (LEAP_CONFIRM_NS, HOUR);
    assert_true (is_found (write_version ("A")));
    end ();
}

static bool reveals (enum bug planted, uint64_t seed)
{
    bug = planted;
    run (seed);
    return w.failure != NULL;
}

static void the_planted_bugs_are_found (void **state)
{
    (void)state;
    assert_revealed ("BUG_TRUSTS_LEAPS", 2, SEEDS, reveals (BUG_TRUSTS_LEAPS, seed));
    assert_revealed ("BUG_KEEPS_WRONG_DATES", 2, SEEDS,
                     reveals (BUG_KEEPS_WRONG_DATES, seed));
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (promises_hold),
        cmocka_unit_test (a_lock_from_a_leap_lasts_until_its_date),
        cmocka_unit_test (a_jump_of_the_boot_clock_ends_no_lock),
        cmocka_unit_test (a_confirmed_leap_is_corrected_too),
        cmocka_unit_test (the_planted_bugs_are_found),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("clock_sim", tests, NULL, NULL);
}
