/* SPDX-License-Identifier: MPL-2.0 */
/* What systemd hears of a daemon: the run itself in another thread, a socket of ours as
 * systemd's, a pipe as its signals. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/daemon/daemon.h"
#include "common/daemon/restart.h"
#include "common/thread/thread.h"
#include "common/io.h"
#include "common/log.h"
#include "common/units.h"

#define PERIOD (200 * MS) /* of the watchdog */

typedef struct rig {
    char dir[64];
    char ready[80]; /* its ready file */
    int systemd;    /* what is told comes here */
    int signals[2];
    int fatal[2];
    pthread_t thread;
    int started, stopped, reloaded;
    bool another; /* process is ready before this one has ended */
    int rc;
    dfs_error_t err;
} rig_t;

static int start_one (void *ctx, dfs_error_t *err)
{
    (void)err;
    ((rig_t *)ctx)->started++;
    return DFS_OK;
}

static void stop_one (void *ctx)
{
    rig_t *rig = ctx;
    dfs_error_t err;

    rig->stopped++;
    if (rig->another)
        assert_int_equal (io_replace (rig->ready, "another\n", 8, 0644, &err), 0);
}

static void reload (void *ctx)
{
    ((rig_t *)ctx)->reloaded++;
}

static const daemon_module_t modules[] = {{"one", start_one, stop_one},
                                          {NULL, NULL, NULL}};

static const char *ready_text (void *ctx)
{
    (void)ctx;
    return "ready\n";
}

static void *run (void *arg)
{
    rig_t *rig = arg;

    rig->rc = daemon_run (modules, rig, rig->signals[0], rig->fatal[0], rig->ready,
                          ready_text, reload, &rig->err);
    return NULL;
}

/* What it says next, or "" after MS of silence. */
static const char *hear (rig_t *rig, int ms)
{
    static char text[64];
    struct pollfd item = {.fd = rig->systemd, .events = POLLIN};

    text[0] = 0;
    if (poll (&item, 1, ms) > 0) {
        ssize_t n = recv (rig->systemd, text, sizeof text - 1, 0);
        assert_true (n > 0);
        text[n] = 0;
    }
    return text;
}

static void send_signal (rig_t *rig, uint32_t number)
{
    struct signalfd_siginfo info = {.ssi_signo = number};
    assert_int_equal (write (rig->signals[1], &info, sizeof info), sizeof info);
}

static int setup (void **state)
{
    static rig_t rig;
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char usec[32];

    memset (&rig, 0, sizeof rig);
    strcpy (rig.dir, "/tmp/dfs-daemon-XXXXXX");
    assert_non_null (mkdtemp (rig.dir));
    snprintf (rig.ready, sizeof rig.ready, "%s/ready", rig.dir);
    snprintf (address.sun_path, sizeof address.sun_path, "%s/notify", rig.dir);
    rig.systemd = socket (AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    assert_int_equal (bind (rig.systemd, (struct sockaddr *)&address, sizeof address),
                      0);
    setenv ("NOTIFY_SOCKET", address.sun_path, 1);
    snprintf (usec, sizeof usec, "%llu", (unsigned long long)(PERIOD / 1000));
    setenv ("WATCHDOG_USEC", usec, 1);
    assert_int_equal (pipe2 (rig.signals, O_NONBLOCK | O_CLOEXEC), 0);
    assert_int_equal (pipe2 (rig.fatal, O_NONBLOCK | O_CLOEXEC), 0);
    assert_int_equal (pthread_create (&rig.thread, NULL, run, &rig), 0);
    assert_string_equal (hear (&rig, 30000), "READY=1");
    *state = &rig;
    return 0;
}

/* Ends it and gives all back; what systemd was told last. */
static int teardown (void **state)
{
    rig_t *rig = *state;
    char path[100];

    snprintf (path, sizeof path, "%s/notify", rig->dir);
    close (rig->systemd);
    unlink (path);
    rmdir (rig->dir);
    for (int i = 0; i < 2; i++) {
        close (rig->signals[i]);
        close (rig->fatal[i]);
    }
    unsetenv ("NOTIFY_SOCKET");
    unsetenv ("WATCHDOG_USEC");
    return 0;
}

static void expect_end (rig_t *rig, int rc)
{
    const char *said;

    do
        said = hear (rig, 30000);
    while (strcmp (said, "WATCHDOG=1") == 0);
    assert_string_equal (said, "STOPPING=1");
    pthread_join (rig->thread, NULL);
    assert_int_equal (rig->rc, rc);
    assert_int_equal (rig->started, 1);
    assert_int_equal (rig->stopped, 1);
}

static void test_signals (void **state)
{
    rig_t *rig = *state;

    send_signal (rig, SIGHUP);
    send_signal (rig, SIGTERM);
    expect_end (rig, DFS_OK);
    assert_int_equal (rig->reloaded, 1);
    assert_int_equal (access (rig->ready, F_OK), -1);
}

/* The next process may begin as soon as this one has given back what it held. */
static void test_next_is_ready (void **state)
{
    rig_t *rig = *state;

    rig->another = true;
    send_signal (rig, SIGTERM);
    expect_end (rig, DFS_OK);
    assert_int_equal (unlink (rig->ready), 0);
}

static void test_failure (void **state)
{
    rig_t *rig = *state;

    assert_int_equal (write (rig->fatal[1], "x", 1), 1);
    expect_end (rig, DFS_EINTERNAL);
}

/* Makes the ready file an old one. */
static void age (const char *path)
{
    const struct timespec old[2] = {{.tv_sec = 1}, {.tv_sec = 1}};
    assert_int_equal (utimensat (AT_FDCWD, path, old, 0), 0);
}

static bool is_old (const char *path)
{
    struct stat st;
    assert_int_equal (stat (path, &st), 0);
    return st.st_mtim.tv_sec == 1;
}

/* Fed from the start; once somebody gives signs of life, only while they come. The
 * ready file is touched each time. */
static void test_watchdog (void **state)
{
    rig_t *rig = *state;

    assert_string_equal (hear (rig, 30000), "WATCHDOG=1");
    daemon_beat ();
    assert_string_equal (hear (rig, 30000), "WATCHDOG=1");
    /* Frequent reloads do not postpone it. */
    daemon_beat ();
    for (int i = 0; !hear (rig, 1)[0]; i++) {
        assert_true (i < 10000);
        send_signal (rig, SIGHUP);
    }
    /* what was on its way when the beats ended may still come, but it ends */
    bool fed = true;
    for (int i = 0; i < 100 && fed; i++) {
        age (rig->ready);
        fed = hear (rig, 10 * PERIOD / MS)[0] || !is_old (rig->ready);
    }
    assert_false (fed);
    daemon_beat ();
    assert_string_equal (hear (rig, 30000), "WATCHDOG=1");
    for (int i = 0; i < 3000 && is_old (rig->ready); i++)
        usleep (10000);
    assert_false (is_old (rig->ready));
    send_signal (rig, SIGTERM);
    expect_end (rig, DFS_OK);
}

/* Nobody reads the log: the daemon goes on, and says later how much is missing. */
static void test_log_unread (void **state)
{
    enum { LINES = 5000 };
    rig_t *rig = *state;
    char line[4096];
    int log[2], was = dup (STDERR_FILENO);
    unsigned n = 0, dropped = 0;

    assert_int_equal (pipe2 (log, O_CLOEXEC), 0);
    dup2 (log[1], STDERR_FILENO);
    log_setup ("test", LOG_WARN);
    alarm (600); /* ends a test that waits for the reader */
    for (int i = 0; i < LINES; i++)
        log_warn ("line", "i=%d text=%0200d", i, i);
    FILE *reader = fdopen (log[0], "r");
    while (n + dropped < LINES && fgets (line, sizeof line, reader)) {
        const char *at = strstr (line, " log_dropped lines=");
        unsigned some = 0;
        n += strstr (line, " text=") != NULL;
        if (at && sscanf (at, " log_dropped lines=%u", &some) == 1)
            dropped += some;
    }
    alarm (0);
    assert_true (n > 100 && dropped > 100);
    assert_int_equal (n + dropped, LINES);
    dup2 (was, STDERR_FILENO);
    close (was);
    close (log[1]);
    fclose (reader);
    log_setup ("test", LOG_ERROR);
    send_signal (rig, SIGTERM);
    expect_end (rig, DFS_OK);
}

static void *crash (void *arg)
{
    (void)arg;
    abort ();
}

/* Acts as a daemon that prints one byte in each run, and then meets the fault ARGV[1].
 */
static int run_faulty (char **argv)
{
    pthread_t thread;

    setrlimit (RLIMIT_CORE, &(struct rlimit){0});
    daemon_signals ();
    restart_enable (argv);
    if (write (STDOUT_FILENO, "x", 1) != 1)
        return 1;
    if (strcmp (argv[1], "crash") == 0 && thread_start (&thread, 0, crash, NULL) == 0)
        pthread_join (thread, NULL);
    restart_after (&(dfs_error_t){
        .code = strcmp (argv[1], "damage") == 0 ? DFS_EDAMAGED : DFS_ECONFIG});
    return 2;
}

static void expect_runs (const char *fault, int runs, int expected_status)
{
    int out[2], status;
    char bytes[16];

    assert_int_equal (pipe (out), 0);
    const pid_t pid = fork ();
    if (pid == 0) {
        dup2 (out[1], STDOUT_FILENO);
        execl ("/proc/self/exe", "daemon", fault, NULL);
        _exit (1);
    }
    close (out[1]);
    assert_int_equal (waitpid (pid, &status, 0), pid);
    assert_int_equal (status & ~WCOREFLAG, expected_status);
    assert_int_equal (read (out[0], bytes, sizeof bytes), runs);
    close (out[0]);
}

static void test_restarts_are_limited (void **state)
{
    (void)state;
    expect_runs ("configuration", 1, W_EXITCODE (2, 0));
    expect_runs ("damage", 6, W_EXITCODE (2, 0));
    expect_runs ("crash", 5, W_EXITCODE (0, SIGABRT));
}

int main (int argc, char **argv)
{
    if (argc == 2 && strcmp (argv[0], "daemon") == 0)
        return run_faulty (argv);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_restarts_are_limited),
        cmocka_unit_test_setup_teardown (test_signals, setup, teardown),
        cmocka_unit_test_setup_teardown (test_next_is_ready, setup, teardown),
        cmocka_unit_test_setup_teardown (test_failure, setup, teardown),
        /* before somebody gives signs of life: the watchdog would have much to say */
        cmocka_unit_test_setup_teardown (test_log_unread, setup, teardown),
        cmocka_unit_test_setup_teardown (test_watchdog, setup, teardown),
    };

    log_setup ("test", LOG_ERROR);
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("daemon", tests, NULL, NULL);
}
