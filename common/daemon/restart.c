/* SPDX-License-Identifier: MPL-2.0 */
/* An environment variable carries the counters to the next run. All code that a crash
 * reaches is async-signal-safe. */
#include "common/daemon/restart.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/units.h"

#define VARIABLE          "DFS_RESTARTED"
#define PAUSE_STEP        (200 * MS)
#define PAUSE_MAX         (2 * SEC)
#define STARTED_AFTER     (2 * SEC) /* a shorter run counts as a failed start */
#define STABLE_AFTER      (60 * SEC) /* a run of this length resets the counters */
#define CRASHES_MAX       4
#define FAILED_STARTS_MAX 5
#define DIGITS            10

enum counter {
    RESTARTS,
    CRASHES,       /* in a row, without a storage fault that explains them */
    FAILED_STARTS, /* in a row, because of damage */
    SIGNAL,        /* that ended the last run, or 0 */
    DUMPER,        /* the process that writes the core dump of that run, or 0 */
    COUNTERS
};

static struct {
    char **argv;
    bool systemd;
    pid_t pid;
    pthread_t main_thread;
    atomic_uint_fast64_t ready_at;
    atomic_bool stopping, crashed, dumped;
    unsigned counters[COUNTERS];
    char variable[sizeof VARIABLE + (size_t)COUNTERS * (DIGITS + 1) + 1];
} state = {.variable = VARIABLE "="};

static sigset_t stop_signals (void)
{
    sigset_t set;

    sigemptyset (&set);
    sigaddset (&set, SIGINT);
    sigaddset (&set, SIGTERM);
    return set;
}

static void forget_if_stable (void)
{
    const uint64_t ran = state.ready_at ? clock_mono () - state.ready_at : 0;

    if (ran >= STARTED_AFTER)
        state.counters[FAILED_STARTS] = 0;
    if (ran >= STABLE_AFTER)
        state.counters[RESTARTS] = state.counters[CRASHES] = 0;
}

/* Executes the running program, even if its file was replaced, because a fault must not
 * upgrade a node. Returns only after a failure. */
static void execute (void)
{
    char *at = state.variable + sizeof VARIABLE;
    sigset_t blocked = stop_signals ();

    state.counters[RESTARTS]++;
    for (size_t i = 0; i < COUNTERS; i++, at += DIGITS + 1) {
        unsigned value = state.counters[i];

        for (size_t digit = DIGITS; digit > 0; digit--, value /= 10)
            at[digit - 1] = (char)('0' + value % 10);
        at[DIGITS] = ' ';
    }
    sigaddset (&blocked, SIGHUP);
    pthread_sigmask (SIG_SETMASK, &blocked, NULL);
    close_range (STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
    execve ("/proc/self/exe", state.argv, environ);
}

static void die (int number)
{
    signal (number, SIG_DFL);
    raise (number);
    _exit (EX_SOFTWARE);
}

/* A fault in a mapped file is a storage fault. Any other crash may be a bug, so it
 * leaves a core dump and counts toward the limit. */
static void record_crash (int number, const siginfo_t *info)
{
    forget_if_stable ();
    state.counters[SIGNAL] = (unsigned)number;
    if (number == SIGBUS && info->si_code == BUS_ADRERR)
        return;
    if (++state.counters[CRASHES] > CRASHES_MAX)
        die (number);
    const pid_t child = _Fork ();
    if (child == 0)
        die (number);
    state.counters[DUMPER] = (unsigned)MAX (child, 0);
}

/* The main thread executes the program, which inherits that thread's priorities. */
static void on_crash (int number, siginfo_t *info, void *context)
{
    (void)context;
    if (state.stopping || (info->si_code <= 0 && info->si_pid != state.pid))
        die (number); /* another process wants this one to end */
    if (!atomic_exchange (&state.crashed, true)) {
        record_crash (number, info);
        state.dumped = true;
        pthread_kill (state.main_thread, SIGABRT);
    }
    while (!state.dumped || !pthread_equal (pthread_self (), state.main_thread))
        pause ();
    execute ();
    die ((int)state.counters[SIGNAL]);
}

static void catch_crashes (void)
{
    const struct sigaction action = {.sa_sigaction = on_crash,
                                     .sa_flags = SA_SIGINFO | SA_NODEFER};
    struct sigaction before;

    sigaction (SIGABRT, &action, NULL);
    sigaction (SIGBUS, &action, NULL);
    /* A sanitizer keeps its handler, so that it reports the access. */
    if (sigaction (SIGSEGV, NULL, &before) == 0 && before.sa_handler == SIG_DFL)
        sigaction (SIGSEGV, &action, NULL);
}

static void resume (void)
{
    const uint64_t ns = MIN ((state.counters[RESTARTS] - 1) * PAUSE_STEP, PAUSE_MAX);
    const struct timespec delay = {(time_t)(ns / SEC), (long)(ns % SEC)};
    const sigset_t stop = stop_signals ();

    prctl (PR_SET_NAME, basename (state.argv[0]));
    if (state.counters[SIGNAL])
        log_error ("crashed", "signal=SIG%s",
                   sigabbrev_np ((int)state.counters[SIGNAL]));
    if (state.counters[DUMPER]) /* it holds the locks and ports until it ends */
        waitpid ((pid_t)state.counters[DUMPER], NULL, 0);
    state.counters[SIGNAL] = state.counters[DUMPER] = 0;
    if (sigtimedwait (&stop, NULL, &delay) > 0) {
        log_info ("stopped", NULL);
        _exit (0);
    }
}

void restart_enable (char **argv)
{
    char *inherited = getenv (VARIABLE);

    state.argv = argv;
    state.systemd = getenv ("NOTIFY_SOCKET") != NULL;
    if (state.systemd)
        return;
    state.pid = getpid ();
    state.main_thread = pthread_self ();
    for (size_t i = 0; inherited && i < COUNTERS; i++)
        state.counters[i] = (unsigned)strtoul (inherited, &inherited, 10);
    putenv (state.variable);
    if (state.counters[RESTARTS])
        resume ();
    catch_crashes ();
}

void restart_note_ready (void)
{
    state.ready_at = clock_mono ();
}

void restart_note_stopping (void)
{
    state.stopping = true;
}

/* At the first start, a missing or read-only directory is a configuration error. */
static bool restart_helps (int code)
{
    if (code == DFS_EDAMAGED)
        return !state.systemd && ++state.counters[FAILED_STARTS] <= FAILED_STARTS_MAX;
    if (code == DFS_ENOENT || code == DFS_ESTALE)
        return state.ready_at;
    if (code == DFS_EROFS)
        return state.ready_at || state.counters[RESTARTS];
    return code == DFS_EIO || error_full (code);
}

void restart_after (const dfs_error_t *err)
{
    char text[600];

    forget_if_stable ();
    if (!state.argv || state.stopping || !restart_helps (err->code))
        return;
    log_error ("restarting", "why=%s", log_quote (text, sizeof text, err->text));
    if (state.systemd)
        _exit (EX_TEMPFAIL);
    state.counters[CRASHES] = 0;
    execute ();
    log_error ("restart_failed", "err=\"%s\"", strerror (errno));
}
