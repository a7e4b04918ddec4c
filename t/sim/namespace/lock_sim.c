/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that no log entry makes retained or locked history unreadable at its path. Each
 * seed draws random operations from the table of operations, as users and as an
 * administrator, on nested trees with mixed policies, while time passes and the clock
 * jumps. lock_promises.c states what must hold after each entry, and lock_versions.c
 * does the same for the locked versions of objects.
 *
 * SIM_BUG plants a bug from enum planted_history. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/history/planted.h"
#include "msgs/features.h"
#include "msgs/level.h"
#include "msgs/transport/envelope.h"
#include "t/lib/seeds.h"
#include "t/sim/namespace/lock_sim.h"

enum { DRAWS = 300, SEEDS = 24, LONG_SEEDS = 3000, HUNTED_SEEDS = 999, POLICIES = 4 };

int namespace_planted;

/* If an assertion ends a case, the teardown prints the trace of this world. */
static world_t *running;

/* --- the initial state --- */

static void add_user (world_t *w, enum actor actor, const char *name)
{
    Dfs__OpUserSet *body = message_new (w->arena, op_user_set);

    body->user = message_new (w->arena, user);
    body->user->id = ADMIN_ID + actor - ADMIN;
    body->user->name = arena_dup (w->arena, name, strlen (name));
    assert_ok (ns_code (world_apply (w, LEADER, world_op (w, body))));
}

static void add_users (world_t *w)
{
    Dfs__OpShare *share = message_new (w->arena, op_share);

    add_user (w, BOB, "bob");
    add_user (w, EVE, "eve");
    ns_text (&share->path, "/");
    share->who = arena_dup (w->arena, "everyone", 8);
    message_set (share, right, DFS__RIGHT__RIGHT_MANAGE);
    assert_ok (ns_code (world_apply (w, ADMIN, world_op (w, share))));
}

static void add_policy (world_t *w, uint32_t id)
{
    Dfs__OpPolicySet *set = message_new (w->arena, op_policy_set);
    Dfs__OpPolicyPast *past = message_new (w->arena, op_policy_past);
    Dfs__Policy *policy = set->policy = message_new (w->arena, policy);

    policy->id = past->id = id;
    policy->replicas = id == POLICIES ? 1 : 2 + id % 2;
    policy->min_replicas = 1;
    policy->chunk_size = 1 << 20;
    message_set (past, lock_ns,
                 chance (w, id == 1 ? 15 : 50) ? (1 + below (w, 4)) * HOUR : 0);
    message_set (past, history_ns, past->lock_ns + below (w, id == 1 ? 2 : 6) * HOUR);
    assert_ok (ns_code (world_apply (w, LEADER, world_op (w, set))));
    assert_ok (ns_code (world_apply (w, ADMIN, world_op (w, past))));
}

/* Creates a directory at a random depth, with a random policy and N files. */
static void add_directory (world_t *w, int n)
{
    Dfs__OpMkdir *mkdir = message_new (w->arena, op_mkdir);
    Dfs__OpSetattr *assign = message_new (w->arena, op_setattr);
    char *path = arena_need (w->arena, 8), file[32];

    for (size_t i = 0, depth = 1 + below (w, 3); i < depth; i++)
        snprintf (path + 2 * i, 3, "/%c", (int)('a' + below (w, 2)));
    ns_text (&mkdir->path, path);
    message_set (mkdir, parents, true);
    world_apply (w, BOB, world_op (w, mkdir));
    assign->path = mkdir->path;
    message_set (assign, policy, draw_policy (w));
    world_apply (w, ADMIN, world_op (w, assign));
    while (n-- > 0) {
        snprintf (file, sizeof file, "%s/f%d", path, n);
        world_apply (w, BOB, hints_new_file (w, file));
    }
}

/* Creates a bucket with object lock and a few locked files, perhaps encrypted. */
static void add_bucket (world_t *w)
{
    Dfs__OpDirKey *encrypt = message_new (w->arena, op_dir_key);
    Dfs__OpSetattr *assign = message_new (w->arena, op_setattr);
    Dfs__OpBucket *settings = message_new (w->arena, op_bucket);
    const char *path = chance (w, 50) ? "/e" : "/a/e";
    char file[16];

    encrypt->step = DFS__DIR_KEY_STEP__DIR_KEY_CREATE;
    ns_text (&encrypt->path, path);
    message_set (encrypt, parents, true);
    hints_complete (w, world_op (w, encrypt));
    if (chance (w, 60))
        world_apply (w, ADMIN, world_op (w, encrypt));
    snprintf (file, sizeof file, "%s/a", path);
    world_apply (w, ADMIN, hints_new_file (w, file));
    assign->path = settings->path = encrypt->path;
    message_set (assign, policy, draw_policy (w));
    world_apply (w, ADMIN, world_op (w, assign));
    message_set (settings, versioning, DFS__VERSIONING__VERSIONING_ENABLED);
    message_set (settings, object_lock, true);
    world_apply (w, ADMIN, world_op (w, settings));
    for (int i = 0; i < 5; i++) {
        snprintf (file, sizeof file, "%s/%s", path, i % 2 ? "b" : "c/a");
        Dfs__Op *op = hints_new_file (w, file);
        message_set (op->commit, replace, true);
        op->commit->lock = hints_lock (w);
        world_apply (w, ADMIN, op);
    }
}

/* --- random steps --- */

/* Most steps are multiples of the same unit, so that entries fall exactly on deadlines.
 */
static void move_clock (world_t *w)
{
    const uint64_t dice = below (w, 200);

    if (dice == 0)
        w->fx.time += (1 + below (w, 400)) * 24 * HOUR;
    else if (dice == 1)
        w->fx.time -= (1 + below (w, 48)) * HOUR;
    else if (dice < 20 && w->fx.time < w->time)
        w->fx.time = w->time;
    else if (dice < 40)
        w->fx.time += (1 + below (w, 4)) * 15 * MINUTE;
    else if (dice < 42)
        w->fx.time += SECOND;
}

/* Gives each row a weight for this seed, and returns their sum. Different seeds favor
 * different operations. */
static unsigned draw_weights (world_t *w, unsigned weights[ROWS_MAX])
{
    unsigned sum = 0;

    for (size_t i = 0; i < n_operations; i++) {
        const unsigned locks = operations[i].locks;
        weights[i] = locks == LOCKS_UNAFFECTED           ? 1
                     : operations[i].sender == BY_LEADER ? 1U << below (w, 4)
                     : locks == LOCKS_RETIRE             ? 2U << below (w, 4)
                                                         : 6U << below (w, 4);
        sum += weights[i];
    }
    return sum;
}

/* Sends OP. A client continues a long restore, unless it disappears. */
static void submit (world_t *w, enum actor actor, Dfs__Op *op)
{
    uint64_t job = world_apply (w, actor, op)->goes_on;

    while (job && op->op_case == DFS__OP__OP_RESTORE && chance (w, 90)) {
        op = world_op (w, arena_dup (w->arena, op->restore, sizeof *op->restore));
        message_set (op->restore, job, job);
        job = world_apply (w, actor, op)->goes_on;
    }
}

/* Draws operations of ROW until one is not refused, but at most a few. */
static void run_row (world_t *w, const operation_t *row)
{
    const unsigned by_admin = row->locks & LOCKS_CONFIGURE ? 85 : 50;
    Dfs__Op *op;

    for (int i = 0; i < 3 && (op = draw_operation (w, row)); i++) {
        submit (w,
                row->sender == BY_LEADER ? LEADER
                : chance (w, by_admin)   ? ADMIN
                : chance (w, 50)         ? BOB
                                         : EVE,
                op);
        if (w->steps[w->index].code == 0)
            return;
    }
}

static void run_steps (world_t *w, int n)
{
    unsigned weights[ROWS_MAX];
    const unsigned sum = draw_weights (w, weights);
    const unsigned pace = 25U << below (w, 3);
    const unsigned diligence = 10 + (unsigned)below (w, 80);

    for (; n > 0 && !w->failure[0]; n--) {
        size_t row = 0;
        for (uint64_t dice = below (w, sum); dice >= weights[row]; row++)
            dice -= weights[row];
        if (chance (w, pace))
            move_clock (w);
        run_row (w, &operations[row]);
        if (chance (w, diligence))
            leader_work (w);
        if (w->tree->n < 14 && chance (w, 20))
            add_directory (w, 3);
        if (chance (w, 1))
            world_reopen (w, false);
    }
}

/* Erases the older history of the root, after the locks of policies have ended. One
 * file has no name that ended early enough to lead to its first version. */
static void erase_root (world_t *w)
{
    Dfs__OpErase *body = message_new (w->arena, op_erase);
    Dfs__OpUnlink *unlink = message_new (w->arena, op_unlink);

    for (int i = 0; i < 2; i++) {
        Dfs__Op *op = hints_new_file (w, "/last");
        message_set (op->commit, replace, true);
        world_apply (w, ADMIN, op);
    }
    ns_text (&body->path, "/");
    message_set (body, up_to, w->index);
    ns_text (&unlink->path, "/last");
    world_apply (w, ADMIN, world_op (w, unlink));
    for (uint64_t passed = 0; passed <= DURATION_MAX; passed += HOUR) {
        w->fx.time = w->time + HOUR;
        world_apply (w, LEADER,
                     world_op (w, message_new (w->arena, op_session_expire)));
    }
    uint64_t job = world_apply (w, ADMIN, world_op (w, body))->job;
    while (job) { /* without the pruning that is due */
        Dfs__OpJobStep *step = message_new (w->arena, op_job_step);
        step->job = job;
        step->max_records = 100;
        job = world_apply (w, LEADER, world_op (w, step))->job;
    }
}

/* Every third seed starts before the upgrade. A few have a directory that is too large
 * to restore, or also to remove, in one entry. Every other seed gets buckets as soon as
 * its format level allows them. */
static world_t *run (uint64_t seed, tally_t *tally)
{
    const bool old = seed % 3 == 0;
    const int large = seed % 100 == 50 ? 400 : seed % 20 == 10 ? 70 : 0;
    world_t *w = running =
        world_new (seed, old ? FEATURE_LOCK_DELAY - 1 : LEVEL_MAX, tally);

    add_users (w);
    for (uint32_t id = 1; id <= POLICIES; id++)
        add_policy (w, id);
    for (int i = 0; i < 4; i++)
        add_directory (w, i == 3 && large ? large : 3);
    w->has_buckets = seed % 2 == 1;
    if (w->has_buckets && !old)
        add_bucket (w);
    run_steps (w, large ? DRAWS / 6 : DRAWS / 2);
    w->may_upgrade = true;
    for (size_t i = 0; i < n_operations; i++)
        if (operations[i].kind == DFS__OP__OP_LEVEL)
            run_row (w, &operations[i]);
    if (w->has_buckets && old)
        add_bucket (w);
    run_steps (w, large ? DRAWS / 6 : DRAWS / 2);
    world_reopen (w, true);
    if (seed % 4 == 0)
        erase_root (w);
    leader_settle (w);
    world_reopen (w, true);
    return w;
}

/* --- cases --- */

static void assert_coverage (const tally_t *tally)
{
    bool covered = true;

    for (size_t i = 0; i < n_operations; i++) {
        print_message ("# %-16s %7" PRIu64 " drawn, %7" PRIu64 " succeeded\n",
                       operations[i].name, tally->drawn[i], tally->succeeded[i]);
        covered &= tally->drawn[i] > 0 &&
                   (tally->succeeded[i] > 0 || operations[i].locks == LOCKS_UNAFFECTED);
    }
    print_message ("# %" PRIu64 " checks: %" PRIu64 " of locks, %" PRIu64
                   " of redundancy, %" PRIu64 " of snapshots; %" PRIu64
                   " promises were upgraded; restores hid %" PRIu64 " trees\n",
                   tally->checks, tally->locked, tally->redundant, tally->snapshots,
                   tally->upgraded, tally->hidden);
    print_message ("# %" PRIu64 " checks of locked versions; %" PRIu64
                   " locks were bypassed or released\n",
                   tally->versions, tally->weakened);
    print_message ("# %" PRIu64 " reads of carried chunks, %" PRIu64
                   " offloaded chunks, %" PRIu64 " lookups of tentative changes\n",
                   tally->carried, tally->offloaded, tally->tentative);
    assert_true (tally->carried && tally->offloaded && tally->tentative);
    if (!covered)
        fail_msg (
            "an operation was never valid, or never succeeded: add a rule or a hint "
            "for its fields to lock_draw.c or lock_hints.c");
    assert_true (tally->locked && tally->redundant && tally->snapshots &&
                 tally->upgraded && tally->versions && tally->weakened);
}

static void promises_hold (void **state)
{
    static tally_t tally;

    (void)state;
    assert_true (n_operations <= ROWS_MAX);
    namespace_planted = (int)seeds_setting ("SIM_BUG", HISTORY_BUG_NONE);
    FOR_SEEDS_LONG (SEEDS, LONG_SEEDS)
    {
        assert_string_equal (run (seed, &tally)->failure, "");
        world_destroy (&running);
    }
    if (seeds_are_default ())
        assert_coverage (&tally);
}

typedef struct hunt {
    const char *name;
    int bug;
    uint64_t seed; /* reveals the bug */
} hunt_t;

static bool breaks_a_promise (uint64_t seed)
{
    static tally_t tally;
    const bool found = strstr (run (seed, &tally)->failure, "broken promise") != NULL;

    if (found)
        print_message ("# %s\n", running->failure);
    world_destroy (&running);
    return found;
}

/* Only the odd seeds have locked versions. A search skips the seeds whose parity
 * differs from that of the recorded one. */
static void the_planted_bug_is_found (void **state)
{
    const hunt_t *hunt = *state;

    namespace_planted = hunt->bug;
    assert_revealed (hunt->name, hunt->seed, HUNTED_SEEDS,
                     seed % 2 == hunt->seed % 2 && breaks_a_promise (seed));
}

static int report_failure (void **state)
{
    (void)state;
    if (running) {
        world_print_trace (running);
        world_destroy (&running);
    }
    return 0;
}

#define PLANTED(bug, seed)                                                             \
    {                                                                                  \
        "finds " #bug, the_planted_bug_is_found, NULL, report_failure, &(hunt_t)       \
        {                                                                              \
#bug, bug, seed                                                            \
        }                                                                              \
    }

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown (promises_hold, report_failure),
        PLANTED (LOCK_BUG_ERASES_PATH, 94),
        PLANTED (LOCK_BUG_EXPIRES_PATH, 2),
        PLANTED (LOCK_BUG_SHORTENS_AT_ONCE, 2),
        PLANTED (LOCK_BUG_LOSES_REPLICAS, 140),
        PLANTED (LOCK_BUG_KEEPS_NAMELESS, 4),
        PLANTED (LOCK_BUG_TRUSTS_CLOCK, 61),
        PLANTED (LOCK_BUG_BYPASSES_COMPLIANCE, 1),
        PLANTED (LOCK_BUG_SHREDS_VERSIONS, 25),
        PLANTED (LOCK_BUG_VERSIONS_LOSE_REPLICAS, 311),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("lock_sim", tests, NULL, NULL);
}
