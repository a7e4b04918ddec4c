/* SPDX-License-Identifier: MPL-2.0 */
/* Runs helper programs. A run succeeds only if the program exits with status 0 in time,
 * and all of its captured standard output is kept. Any thread may call the functions.
 */
#ifndef COMMON_PROCESS_H
#define COMMON_PROCESS_H

#include <stdatomic.h>
#include <sys/types.h>

#include "common/error.h"

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

enum { PROCESS_DISCARD = -1 };

/* If FD and LIMIT are 0, the program shares the stream with this process. */
typedef struct process_output {
    int fd;       /* receives the stream; may be PROCESS_DISCARD */
    size_t limit; /* captures up to this many bytes in TEXT */
    char *text;   /* ends with a NUL, even if the program could not start */
    size_t len, cap;
    int pipe;
} process_output_t;

typedef struct subprocess {
    const char *const *argv; /* the first word is searched in PATH */
    const char *name;        /* for errors, instead of that word */
    const char *dir;
    char *const *env;
    const char *input; /* the text on its standard input */
    /* Too much standard output fails the run. Too much error output is dropped. */
    process_output_t out, errors;
    void (*on_output) (process_output_t *out); /* may remove the start of the text */
    uint64_t timeout_ns;
    const atomic_bool *cancel;
    /* The program gets default signals, no input unless INPUT is set, and its own
     * process group, which a timeout kills as a whole. */
    bool detached;
    bool closes_files;     /* it inherits only the standard streams */
    bool dies_with_caller; /* it is killed when the calling thread ends */
    bool may_leave_daemon; /* its exit ends the run, even if its streams stay open */
    /* The run sets the remaining members. */
    pid_t pid;    /* 0 after the program has ended */
    int status;   /* its exit status, or -1 if it has not started or was killed */
    int signal;   /* the signal that has killed it, or 0 */
    bool missing; /* the program is not installed */
    /* The code is DFS_ETIMEOUT, DFS_ECANCELED, DFS_ETOOBIG or otherwise DFS_ESYS. */
    dfs_error_t err;
} subprocess_t;

/* After a run that captures a stream, the caller calls process_clear. */
int process_run (subprocess_t *self, dfs_error_t *err);
/* These are the two halves of process_run. The second one waits for N programs in
 * parallel, including those that could not start, and returns the first error. */
int process_start (subprocess_t *self, dfs_error_t *err);
int process_wait (subprocess_t *all, size_t n, dfs_error_t *err);
/* Returns true if the program has ended, without waiting. */
bool process_has_ended (subprocess_t *self);
/* Frees the captured streams. A stream of up to 64 KiB leaves no copy in memory. */
void process_clear (subprocess_t *self);

#endif
