/* SPDX-License-Identifier: MPL-2.0 */
/* Commands on other hosts: the ordinary ssh client with its config and agent ($DFS_SSH
 * names another one), all hosts at the same time. Main thread. */
#ifndef CLUSTER_REMOTE_H
#define CLUSTER_REMOTE_H

#include <stdbool.h>
#include <stddef.h>

#include "msgs/config/cluster.h"

typedef struct remote {
    const char *host; /* borrowed; NULL: this machine, without ssh */
    char *command;    /* for the host's shell; owned */
    char *input;      /* local shell command whose output it reads, or NULL; owned */
    char *text;       /* its standard input instead of INPUT, or NULL; owned */
    bool stream;      /* its output goes to stdout line by line, nothing is kept */
    char *out, *err;  /* what it said, with a NUL behind; owned */
    size_t out_len, err_len;
    bool answered;
    int status; /* exit status; 255 when it did not answer */
    /* Of the run. */
    int pid, fds[2];
} remote_t;

/* Makes every later command for HOST, which is borrowed, fail without a connection. */
void remote_exclude (const char *host);
/* Runs all N; those that are not done in TIMEOUT_MS (0: no bound) count as silent.
 * Names each host that did not answer on stderr. */
void remote_run (remote_t *all, size_t n, unsigned timeout_ms);
void remote_run_quietly (remote_t *all, size_t n, unsigned timeout_ms);
/* Returns the last line of the command's standard error, which may be empty. */
const char *remote_last_error (remote_t *self);
void remote_clear (remote_t *self);
/* COMMAND for the shell of HOST (NULL: this machine) as one for that of this machine.
 * Returns owned. */
char *remote_shell (const char *host, const char *command);
/* Returns a command for any login shell that runs SCRIPT as host_mode_script describes.
 * The caller frees it. */
char *remote_script (const cluster_t *cluster, const char *script);
/* Takes SCRIPT, and returns a command that runs it in sh, whatever the login shell is. */
char *remote_sh (char *script);
/* Takes COMMAND, and runs it on this machine. Unless OUT is NULL, *OUT always receives
 * the output, which the caller frees. */
int remote_here (char *command, unsigned timeout_ms, char **out, dfs_error_t *err);

#endif
