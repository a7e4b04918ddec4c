/* SPDX-License-Identifier: MPL-2.0 */
/* A thread that drops the kernel's pages waits for requests of its own mount, and no
 * signal ends that wait. A killed server can therefore exit only after its successor
 * has answered them, so it counts as ended once none of its threads runs. */
#include "client/mount/system/process_end.h"

#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CHECK_MS = 1000, CONFIRM_MS = 300, PF_SIGNALED = 0x400 };

/* Returns true if the thread with the stat file PATH does not run, and has all FLAGS.
 */
static bool is_blocked (const char *path, unsigned long flags)
{
    FILE *file = fopen (path, "re");
    char line[256], state, number[16];

    if (!file)
        return false;
    const char *rest = fgets (line, sizeof line, file) ? strrchr (line, ')') : NULL;
    fclose (file);
    return rest &&
           sscanf (rest, ") %c %*s %*s %*s %*s %*s %15s", &state, number) == 2 &&
           state != 'R' && (strtoul (number, NULL, 10) & flags) == flags;
}

static bool is_stuck (pid_t pid)
{
    char path[64];
    glob_t threads = {0};

    snprintf (path, sizeof path, "/proc/%d/stat", pid);
    bool stuck = is_blocked (path, PF_SIGNALED);
    snprintf (path, sizeof path, "/proc/%d/task/*/stat", pid);
    stuck = stuck && glob (path, 0, NULL, &threads) == 0;
    for (size_t i = 0; stuck && i < threads.gl_pathc; i++)
        stuck = is_blocked (threads.gl_pathv[i], 0);
    globfree (&threads);
    return stuck;
}

bool process_end_wait (pid_t pid, int a, int b, int *status)
{
    const int fd = (int)syscall (SYS_pidfd_open, pid, 0);
    struct pollfd fds[] = {{fd, POLLIN, 0}, {a, POLLIN, 0}, {b, POLLIN, 0}};
    const bool stuck = poll (fds, 3, fd < 0 ? 100 : CHECK_MS) == 0 && is_stuck (pid) &&
                       poll (fds, 1, CONFIRM_MS) == 0 && is_stuck (pid);

    close (fd);
    const pid_t child = waitpid (pid, status, fds[0].revents ? 0 : WNOHANG);
    return stuck || child == pid || fds[0].revents || (child < 0 && kill (pid, 0) < 0);
}
