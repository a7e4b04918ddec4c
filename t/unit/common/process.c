/* SPDX-License-Identifier: MPL-2.0 */
/* Checks that only a complete and successful run of a helper counts as a success. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/process.h"
#include "common/units.h"

#define SH(script) .argv = WORDS ("sh", "-c", script)
#define FOREVER    "tail -f /dev/null"

static void expect (subprocess_t *run, int code, int status, const char *text)
{
    dfs_error_t err = {0};

    assert_int_equal (process_run (run, &err), code);
    assert_int_equal (run->status, status);
    assert_int_equal (run->pid, 0);
    assert_string_equal (code ? err.text : run->out.text, text);
    process_clear (run);
}

static void streams_and_surroundings (void **state)
{
    subprocess_t run = {
        .argv = WORDS ("/bin/sh", "-c", "cat; pwd; echo $A \"$0\"; echo dropped >&2",
                       "a 'b"),
        .dir = "/",
        .env = (char *[]){(char[]){"A=1"}, (char[]){"PATH=/usr/bin:/bin"}, NULL},
        .input = "in\n",
        .out.limit = 100,
        .errors.limit = 4};

    (void)state;
    assert_int_equal (process_run (&run, NULL), DFS_OK);
    assert_string_equal (run.out.text, "in\n/\n1 a 'b\n");
    assert_string_equal (run.errors.text, "drop");
    process_clear (&run);
}

static void failures (void **state)
{
    subprocess_t missing = {.argv = WORDS ("/no/program"), .out.limit = 1};

    (void)state;
    expect (&(subprocess_t){SH ("exit 3")}, DFS_ESYS, 3, "sh failed with status 3");
    expect (&(subprocess_t){SH ("kill -9 $$"), .name = "it"}, DFS_ESYS, -1,
            "it was killed by signal 9");
    expect (&(subprocess_t){SH (":"), .dir = "/no/directory"}, DFS_ESYS, -1,
            "cannot run sh: No such file or directory");
    expect (&missing, DFS_ESYS, -1, "cannot run /no/program: it is not installed");
    assert_true (missing.missing);
}

static void an_ignored_sigchld_hides_no_status (void **state)
{
    (void)state;
    signal (SIGCHLD, SIG_IGN);
    expect (&(subprocess_t){SH ("exit 3")}, DFS_ESYS, 3, "sh failed with status 3");
}

static void cut_output_fails (void **state)
{
    const char *text = "sh printed more than can be read";

    (void)state;
    expect (&(subprocess_t){SH ("printf 1234"), .out.limit = 4}, DFS_OK, 0, "1234");
    expect (&(subprocess_t){SH ("printf 12345"), .out.limit = 4}, DFS_ETOOBIG, -1,
            text);
    expect (&(subprocess_t){SH ("exec yes"), .out.limit = MIB}, DFS_ETOOBIG, -1, text);
}

/* The pipe ends only when every process that has inherited it is dead. */
static void await_end (int ends[2])
{
    close (ends[1]);
    assert_int_equal (read (ends[0], &(char){0}, 1), 0);
    close (ends[0]);
}

static void a_timeout_kills_the_group (void **state)
{
    const atomic_bool canceled = true;
    int ends[2];

    (void)state;
    assert_int_equal (pipe (ends), 0);
    /* The shell succeeds, but its output is not complete. */
    expect (&(subprocess_t){SH (FOREVER " &"), .out.limit = 1, .timeout_ns = 100 * MS,
                            .detached = true},
            DFS_ETIMEOUT, -1, "sh did not finish within 100ms");
    await_end (ends);
    expect (&(subprocess_t){SH ("exec " FOREVER), .cancel = &canceled}, DFS_ECANCELED,
            -1, "sh was canceled");
}

static void a_daemon_may_keep_the_output_open (void **state)
{
    subprocess_t run = {SH (FOREVER " & echo key"), .out.limit = 9, .detached = true,
                        .may_leave_daemon = true};

    (void)state;
    assert_int_equal (process_start (&run, NULL), DFS_OK);
    const pid_t group = run.pid;
    assert_int_equal (process_wait (&run, 1, NULL), DFS_OK);
    kill (-group, SIGKILL);
    assert_string_equal (run.out.text, "key\n");
    process_clear (&run);
}

static void *start (void *run)
{
    process_start (run, NULL);
    return NULL;
}

static void a_helper_dies_with_its_caller (void **state)
{
    subprocess_t run = {SH ("exec " FOREVER), .dies_with_caller = true};
    pthread_t thread;

    (void)state;
    assert_int_equal (pthread_create (&thread, NULL, start, &run), 0);
    pthread_join (thread, NULL);
    assert_int_equal (process_wait (&run, 1, NULL), DFS_ESYS);
}

static void descriptors_are_inherited_unless_closed (void **state)
{
    const int fd = open ("/dev/null", O_RDONLY);
    char path[32];

    (void)state;
    snprintf (path, sizeof path, "/proc/self/fd/%d", fd);
    for (int closes = 0; closes < 2; closes++) {
        subprocess_t run = {.argv = WORDS ("test", "-c", path), .closes_files = closes};
        process_run (&run, NULL);
        assert_int_equal (run.status, closes);
    }
    close (fd);
}

static void parallel_runs_have_their_own_results (void **state)
{
    subprocess_t all[] = {{SH ("head -c 300000 /dev/zero"), .out.limit = MIB},
                          {.argv = WORDS ("/no/program")},
                          {SH ("exec " FOREVER), .timeout_ns = MS}};

    (void)state;
    for (size_t i = 0; i < 3; i++)
        process_start (&all[i], NULL);
    assert_int_equal (process_wait (all, 3, NULL), DFS_ESYS);
    assert_int_equal (all[0].err.code, DFS_OK);
    assert_int_equal (all[0].out.len, 300000);
    assert_int_equal (all[2].err.code, DFS_ETIMEOUT);
    process_clear (&all[0]);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (streams_and_surroundings),
        cmocka_unit_test (failures),
        cmocka_unit_test (an_ignored_sigchld_hides_no_status),
        cmocka_unit_test (cut_output_fails),
        cmocka_unit_test (a_timeout_kills_the_group),
        cmocka_unit_test (a_daemon_may_keep_the_output_open),
        cmocka_unit_test (a_helper_dies_with_its_caller),
        cmocka_unit_test (descriptors_are_inherited_unless_closed),
        cmocka_unit_test (parallel_runs_have_their_own_results)};

    return cmocka_run_group_tests (tests, NULL, NULL);
}
