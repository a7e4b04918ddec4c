/* SPDX-License-Identifier: MPL-2.0 */
/* Starts the commands that cluster.cfg names. Any thread may call the function. */
#ifndef COMMON_SHELL_H
#define COMMON_SHELL_H

#include <sys/types.h>

/* Runs COMMAND with /bin/sh in DIR, in its own process group and with default signals.
 * IN, OUT and ERRORS become its standard streams; an IN of -1 means /dev/null. Returns
 * 0 or an errno value. */
int shell_spawn (char *command, const char *dir, int in, int out, int errors,
                 pid_t *pid);
/* Does the same with the environment ENV instead of that of this process. */
int shell_spawn_env (char *command, char *const *env, const char *dir, int in, int out,
                     int errors, pid_t *pid);

#endif
