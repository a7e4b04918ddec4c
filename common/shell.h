/* SPDX-License-Identifier: MPL-2.0 */
/* Starts the commands that cluster.cfg names. Any thread may call the function. */
#ifndef COMMON_SHELL_H
#define COMMON_SHELL_H

#include <sys/types.h>

/* Runs COMMAND with /bin/sh in DIR, in its own process group and with default signals.
 * IN and OUT become its standard input and output; an IN of -1 means /dev/null. The
 * command inherits standard error, which is the log. Returns 0 or an errno value. */
int shell_spawn (char *command, const char *dir, int in, int out, pid_t *pid);

#endif
