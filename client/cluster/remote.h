/* SPDX-License-Identifier: MPL-2.0 */
/* Commands on other hosts: the ordinary ssh client with its config and agent ($DFS_SSH
 * names another one), all hosts at the same time. Main thread. */
#ifndef CLUSTER_REMOTE_H
#define CLUSTER_REMOTE_H

#include <stdbool.h>
#include <stddef.h>

#include "client/cluster/host_sh.h"
#include "common/process.h"
#include "msgs/config/cluster.h"

/* The words that call the function NAME of host.sh. Its arguments follow. The code is
 * on one line, because csh cannot quote a line break. */
#define SH(name)                                                                       \
    "/bin/sh", "-c", "eval \"$(printf %b \"$1\")\"", "sh",                             \
        HOST_SH_##name "shift; " #name " \"$@\""
#define SH_FLAG(value) ((value) ? "true" : "false")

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
/* Takes COMMAND, or starts one if it is NULL, and returns it with WORDS appended. Any
 * login shell passes them on as text. The caller frees the result. */
char *remote_words (char *command, const char *const *words);
/* Returns a command that runs WORDS as host_mode_command describes. */
char *remote_script (const cluster_t *cluster, const char *const *words);
/* Runs ARGV on this machine. Unless OUT is NULL, *OUT always receives the output, which
 * the caller frees. */
int remote_here (const char *const *argv, unsigned timeout_ms, char **out,
                 dfs_error_t *err);

#endif
