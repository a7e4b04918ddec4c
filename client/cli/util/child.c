/* SPDX-License-Identifier: MPL-2.0 */
/* Starts other programs without a shell, and waits for them. */
#include "client/cli/util/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/memory.h"

pid_t child_start (const char *const *words, const json_t *more, int out, int errors,
                   dfs_error_t *err)
{
    const pid_t parent = getpid ();
    size_t n = 0;
    int ends[2], cause = 0;

    if (pipe2 (ends, O_CLOEXEC) < 0)
        return fail_errno (err, "cannot create a pipe");
    while (words[n])
        n++;
    char **argv = memory_calloc (n + json_array_size (more) + 1, sizeof *argv);
    memcpy (argv, words, n * sizeof *argv);
    for (size_t i = 0; i < json_array_size (more); i++)
        argv[n++] = (char *)(uintptr_t)json_string_value (json_array_get (more, i));
    fflush (stdout);
    const pid_t pid = fork ();
    if (pid == 0) {
        if (prctl (PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid () == parent &&
            dup2 (out, STDOUT_FILENO) >= 0 && dup2 (errors, STDERR_FILENO) >= 0)
            execvp (argv[0], argv);
        _exit (write (ends[1], &errno, sizeof errno) < 0 ? 126 : 127);
    }
    cause = pid < 0 ? errno : 0;
    close (ends[1]);
    if (read (ends[0], &cause, sizeof cause) > 0)
        child_wait (pid);
    close (ends[0]);
    free (argv);
    return cause ? fail (err, DFS_ESYS, "cannot run %s: %s", words[0],
                         cause == ENOENT ? "it is not installed" : strerror (cause))
                 : pid;
}

int child_wait (pid_t pid)
{
    int status;

    while (waitpid (pid, &status, 0) < 0)
        if (errno != EINTR)
            return 127;
    return WIFEXITED (status) ? WEXITSTATUS (status) : 128 + WTERMSIG (status);
}
