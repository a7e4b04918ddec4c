/* SPDX-License-Identifier: MPL-2.0 */
/* Interrupts a bucket store at every write of its index and spool, by a power loss and
 * by SIGKILL, and checks that each acknowledged step has lasted. The main thread runs
 * the steps one after the other. For a kill, it runs them in a new process. */
#include "t/lib/seeds.h"
#include "t/unit/worker/bucket/bucket_fixture.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>

#include "common/kv.h"
#include "t/lib/iofault.h"

enum step {
    OPEN,
    PUT_1,
    PUT_2,
    RENEW_1,
    DROP_2,
    RECLAIM,
    PUT_3,
    DROP_3,
    RESTORE_3,
    STEPS
};

static bool run_step (fixture_t *f, int step)
{
    copykey_t key = fixture_key (step == DROP_2 ? 2 : 3, SMALL);
    dfs_error_t err;

    switch (step) {
    case OPEN:
        return (f->t.store = bucket_open (&f->t.config, &err)) != NULL;
    case PUT_1:
    case RENEW_1:
        return storetest_put_wait (&f->t, 1, SMALL, (uint64_t)step) == DFS_OK;
    case PUT_2:
    case PUT_3:
        return storetest_put_wait (&f->t, step == PUT_2 ? 2 : 3, SMALL, 1) == DFS_OK;
    case RECLAIM:
        return store_reclaim (f->t.store, UINT64_MAX, NULL) == DFS_OK;
    case RESTORE_3:
        return store_restore (f->t.store, &key, NULL) == DFS_OK;
    default:
        return store_drop (f->t.store, &key, 100, NULL) == DFS_OK;
    }
}

/* Runs the steps from DONE up to END, and reports each with a byte on FD. Returns the
 * first step that was not completed. */
static int run_steps (fixture_t *f, int done, int end, int fd)
{
    while (done < end && run_step (f, done) && (fd < 0 || write (fd, "", 1) == 1))
        done++;
    return done;
}

/* Gives the store a new prefix, which holds only chunk 0, and no index. */
static void start_round (fixture_t *f, uint64_t round)
{
    char index[400];

    fixture_lose_directory (f);
    sprintf (strrchr (f->url, '/'), "/%u", (unsigned)round);
    fixture_reopen (f);
    fixture_put (f, 0, SMALL);
    storetest_close (&f->t);
    snprintf (index, sizeof index, "%s/bucket-index", f->t.dirs[0]);
    storetest_remove_tree (index);
    f->t.n_changes = 0;
}

/* The steps before DONE were acknowledged, and step DONE may have taken effect. */
static void check_round (fixture_t *f, int done)
{
    store_change_t changes[16];
    store_info_t info;
    copykey_t key = fixture_key (1, SMALL);
    size_t reported = f->t.n_changes;

    fixture_reopen (f);
    assert_int_equal (storetest_check (&f->t, 0, SMALL), DFS_OK);
    if (done > PUT_1)
        assert_int_equal (storetest_check (&f->t, 1, SMALL), DFS_OK);
    if (done > RENEW_1)
        assert_true (store_find (f->t.store, &key, &info, NULL) == 1 &&
                     info.birth == RENEW_1);
    if (done > PUT_2 && done != DROP_2)
        assert_int_equal (storetest_check (&f->t, 2, SMALL),
                          done < DROP_2 ? DFS_OK : DFS_ENOENT);
    if (done == STEPS)
        assert_int_equal (storetest_check (&f->t, 3, SMALL), DFS_OK);

    int n = store_changes (f->t.store, 0, 1, changes, 16, NULL);
    assert_int_equal (n, fixture_disk (f).last_seq);
    for (size_t i = 0; i < reported; i++) {
        const store_change_t *change = &f->t.changes[i];

        assert_true (change->seq <= (uint64_t)n);
        assert_int_equal (changes[change->seq - 1].kind, change->kind);
        assert_int_equal (copykey_cmp (&changes[change->seq - 1].key, &change->key), 0);
    }
    /* Each chunk that can be restored still has its object. */
    for (uint64_t seed = 2; seed <= 3; seed++) {
        key = fixture_key (seed, SMALL);
        if (store_restore (f->t.store, &key, NULL) == DFS_OK ||
            (seed == 3 && done > PUT_3))
            assert_int_equal (storetest_check (&f->t, seed, SMALL), DFS_OK);
    }
    fixture_put (f, 4, SMALL); /* the store still owns the folder */
}

/* Interrupts the store at write K of STEP, and returns the number of completed steps.
 */
typedef int interrupt_f (fixture_t *f, int step, uint64_t k);

/* The writes are counted for each step, because the number of writes in earlier steps
 * depends on timing. */
static void interrupt_each_step (fixture_t *f, interrupt_f *interrupt)
{
    uint64_t round = 0;

    for (int step = 0; step < STEPS; step++)
        for (int k = 1, done = step; done == step; k++) {
            assert_true (k < 100);
            start_round (f, ++round);
            done = interrupt (f, step, (uint64_t)k);
            assert_true (done == step || (done > step && k > 1));
            check_round (f, done);
        }
}

static int lose_power (fixture_t *f, int step, uint64_t k)
{
    iofault_start (f->t.root); /* only syncs of directories below it are seen */
    int done = run_steps (f, 0, step, -1);
    iofault_arm (k, EIO, true);
    done = run_steps (f, done, STEPS, -1);
    storetest_close (&f->t);
    assert_true (done == STEPS || iofault_fired ());
    iofault_lose (seeds_single (0) + k * STEPS + (uint64_t)step);
    iofault_stop ();
    return done;
}

static void power_fails_at_each_write (void **state)
{
    interrupt_each_step (*state, lose_power);
}

static int die_at_commit (void *arg)
{
    if (--*(atomic_long *)arg == 0)
        raise (SIGKILL);
    return 0;
}

/* The arguments are the data directory, a step, and its fatal commit. */
static int child_main (char **argv)
{
    static atomic_long commits;
    void *state;

    fixture_setup (&state);
    fixture_t *f = state;
    storetest_close (&f->t);
    storetest_remove_tree (f->t.root);
    snprintf (f->url, sizeof f->url, "%s", getenv ("DFS_TEST_BUCKET"));
    f->t.dir_list[0] = argv[1];
    kv_set_hook (die_at_commit, &commits);
    int done = run_steps (f, 0, (int)strtol (argv[2], NULL, 10), STDOUT_FILENO);
    commits = strtol (argv[3], NULL, 10);
    run_steps (f, done, STEPS, STDOUT_FILENO);
    raise (SIGKILL);
    return 1;
}

/* Returns the number of steps that the child has completed. */
static int run_child (fixture_t *f, int step, uint64_t commit)
{
    char self[] = "/proc/self/exe", step_text[24], number[24], byte;
    char *argv[] = {self, f->t.dirs[0], step_text, number, NULL};
    posix_spawn_file_actions_t actions;
    int ends[2], status, done = 0;
    pid_t pid;

    snprintf (step_text, sizeof step_text, "%d", step);
    snprintf (number, sizeof number, "%u", (unsigned)commit);
    setenv ("DFS_TEST_BUCKET", f->url, 1);
    setenv ("DFS_TEST_CREDENTIALS", f->credentials, 1);
    assert_int_equal (pipe (ends), 0);
    posix_spawn_file_actions_init (&actions);
    posix_spawn_file_actions_adddup2 (&actions, ends[1], STDOUT_FILENO);
    assert_int_equal (posix_spawn (&pid, self, &actions, NULL, argv, environ), 0);
    posix_spawn_file_actions_destroy (&actions);
    unsetenv ("DFS_TEST_BUCKET");
    close (ends[1]);
    while (read (ends[0], &byte, 1) == 1)
        done++;
    close (ends[0]);
    assert_int_equal (waitpid (pid, &status, 0), pid);
    assert_true (WIFSIGNALED (status) && WTERMSIG (status) == SIGKILL);
    return done;
}

static void the_worker_is_killed_at_each_commit (void **state)
{
    interrupt_each_step (*state, run_child);
}

static void a_damaged_index_is_rebuilt (void **state)
{
    fixture_t *f = *state;
    char path[400];

    fixture_put (f, 1, SMALL);
    uint64_t incarnation = fixture_disk (f).incarnation;
    storetest_close (&f->t);
    snprintf (path, sizeof path, "%s/bucket-index/data.mdb", f->t.dirs[0]);
    FILE *file = fopen (path, "r+e");
    for (int i = 0; i < 8192; i++)
        fputc ('x', file);
    fclose (file);
    fixture_reopen (f);
    assert_int_not_equal (fixture_disk (f).incarnation, incarnation);
    assert_int_equal (storetest_check (&f->t, 1, SMALL), DFS_OK);
}

int main (int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST (power_fails_at_each_write),
        FIXTURE_TEST (the_worker_is_killed_at_each_commit),
        FIXTURE_TEST (a_damaged_index_is_rebuilt),
    };

    fixture_main ();
    if (argc == 4)
        return child_main (argv);
    return cmocka_run_group_tests_name ("bucket_crash", tests, NULL, NULL);
}
