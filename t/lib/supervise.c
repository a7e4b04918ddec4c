/* SPDX-License-Identifier: MPL-2.0 */
/* supervise COMMAND...: runs one test file under a time limit.
 *
 * This process adopts every orphan of the test, including daemons, so it can measure
 * their CPU time and kill those that outlive the test. At the limit (DFS_TEST_TIMEOUT,
 * in seconds) it runs $srcdir/t/lib/report-hang, and the test fails. The last line of
 * output is a TAP comment with the times, which scripts/test-summary reads. */
#include <dirent.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum {
    LIMIT = 2700,       /* seconds for a test file */
    LIMIT_LONG = 14400, /* the same with DFS_LONG */
    GRACE = 120,        /* seconds for diagnostics and cleanup */
    EXIT_TIMEOUT = 124, /* as timeout(1) */
};

enum outcome { EXITED, TIMED_OUT, INTERRUPTED };

static sigset_t awaited, original_mask;

static double now (void)
{
    struct timespec t;
    clock_gettime (CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static long time_limit (void)
{
    const char *text = getenv ("DFS_TEST_TIMEOUT"), *is_long = getenv ("DFS_LONG");
    char *end;

    if (!text || !*text)
        return is_long && *is_long ? LIMIT_LONG : LIMIT;
    long seconds = strtol (text, &end, 10);
    if (*end || seconds <= 0) {
        fprintf (stderr, "DFS_TEST_TIMEOUT must be a number of seconds: %s\n", text);
        exit (2);
    }
    return seconds;
}

static pid_t spawn (char *const *argv)
{
    fflush (stdout);
    pid_t pid = fork ();
    if (pid < 0) {
        perror ("fork");
        exit (2);
    }
    if (pid == 0) {
        sigprocmask (SIG_SETMASK, &original_mask, NULL);
        execvp (argv[0], argv);
        perror (argv[0]);
        _exit (127);
    }
    return pid;
}

/* Reaps children until PID exits, for at most SECONDS. */
static enum outcome await_exit (pid_t pid, long seconds, int *status)
{
    for (double deadline = now () + (double)seconds; now () < deadline;) {
        for (pid_t reaped; (reaped = waitpid (-1, status, WNOHANG)) > 0;)
            if (reaped == pid)
                return EXITED;
        int received = sigtimedwait (&awaited, NULL, &(struct timespec){.tv_sec = 1});
        if (received > 0 && received != SIGCHLD)
            return INTERRUPTED;
    }
    return TIMED_OUT;
}

static bool is_child (const char *pid)
{
    char path[PATH_MAX], line[512];
    snprintf (path, sizeof path, "/proc/%s/stat", pid);
    FILE *file = fopen (path, "r");
    if (!file)
        return false;
    /* "PID (NAME) STATE PARENT ...", where NAME may contain parentheses. */
    const char *name_end = fgets (line, sizeof line, file) ? strrchr (line, ')') : NULL;
    fclose (file);
    return name_end && strtol (name_end + strlen (") S "), NULL, 10) == getpid ();
}

static void kill_children (void)
{
    DIR *proc = opendir ("/proc");
    if (!proc)
        return;
    for (struct dirent *entry; (entry = readdir (proc));) {
        pid_t pid = (pid_t)strtol (entry->d_name, NULL, 10);
        if (pid > 0 && is_child (entry->d_name))
            kill (pid, SIGKILL);
    }
    closedir (proc);
}

/* The children of a killed process become ours, and the next round kills them. */
static void kill_descendants (void)
{
    for (double deadline = now () + GRACE; now () < deadline;) {
        pid_t reaped = waitpid (-1, NULL, WNOHANG);
        if (reaped < 0)
            return;
        if (reaped > 0)
            continue;
        kill_children ();
        sigtimedwait (&awaited, NULL, &(struct timespec){.tv_nsec = 100000000});
    }
}

static void report_hang (pid_t test, long limit)
{
    char script[PATH_MAX], pid[16];
    const char *srcdir = getenv ("srcdir");

    printf ("# TIMEOUT: the test did not finish within %ld s\n", limit);
    snprintf (script, sizeof script, "%s/t/lib/report-hang", srcdir ? srcdir : ".");
    snprintf (pid, sizeof pid, "%d", (int)test);
    spawn ((char *[]){script, pid, NULL});
}

static void report_times (double started)
{
    struct rusage used;
    getrusage (RUSAGE_CHILDREN, &used);
    printf ("# time: %.1f s elapsed, %.1f s CPU\n", now () - started,
            (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
                (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6);
}

int main (int argc, char **argv)
{
    if (argc < 2) {
        fprintf (stderr, "usage: supervise COMMAND...\n");
        return 2;
    }
    long limit = time_limit ();
    double started = now ();
    int status = 0;

    sigemptyset (&awaited);
    sigaddset (&awaited, SIGCHLD);
    sigaddset (&awaited, SIGHUP);
    sigaddset (&awaited, SIGINT);
    sigaddset (&awaited, SIGTERM);
    sigprocmask (SIG_BLOCK, &awaited, &original_mask);
    prctl (PR_SET_CHILD_SUBREAPER, 1);

    pid_t test = spawn (argv + 1);
    enum outcome outcome = await_exit (test, limit, &status);
    if (outcome == TIMED_OUT)
        report_hang (test, limit);
    if (outcome == INTERRUPTED)
        kill (test, SIGTERM);
    if (outcome != EXITED)
        await_exit (test, GRACE, &status);
    kill_descendants ();
    report_times (started);
    if (outcome != EXITED)
        return outcome == TIMED_OUT ? EXIT_TIMEOUT : 128 + SIGTERM;
    return WIFEXITED (status) ? WEXITSTATUS (status) : 128 + WTERMSIG (status);
}
