/* SPDX-License-Identifier: MPL-2.0 */
/* posix_spawn is used because a process with ZeroMQ threads must not fork. */
#include "common/shell.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <unistd.h>

int shell_spawn (char *command, const char *dir, int in, int out, int errors,
                 pid_t *pid)
{
    return shell_spawn_env (command, environ, dir, in, out, errors, pid);
}

int shell_spawn_env (char *command, char *const *env, const char *dir, int in, int out,
                     int errors, pid_t *pid)
{
    char *const argv[] = {(char *)"sh", (char *)"-c", command, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none, all;

    sigemptyset (&none);
    sigfillset (&all);
    posix_spawn_file_actions_init (&actions);
    if (in >= 0)
        posix_spawn_file_actions_adddup2 (&actions, in, STDIN_FILENO);
    else
        posix_spawn_file_actions_addopen (&actions, STDIN_FILENO, "/dev/null", O_RDONLY,
                                          0);
    posix_spawn_file_actions_adddup2 (&actions, out, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2 (&actions, errors, STDERR_FILENO);
    posix_spawn_file_actions_addchdir_np (&actions, dir);
    posix_spawnattr_init (&attributes);
    posix_spawnattr_setsigmask (&attributes, &none);
    posix_spawnattr_setsigdefault (&attributes, &all);
    posix_spawnattr_setflags (&attributes, POSIX_SPAWN_SETPGROUP |
                                               POSIX_SPAWN_SETSIGMASK |
                                               POSIX_SPAWN_SETSIGDEF);
    int rc = posix_spawn (pid, "/bin/sh", &actions, &attributes, argv, env);
    posix_spawnattr_destroy (&attributes);
    posix_spawn_file_actions_destroy (&actions);
    return rc;
}
