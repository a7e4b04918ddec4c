/* SPDX-License-Identifier: MPL-2.0 */
/* Records the error that stops a daemon. Any thread may report an error, and the main
 * thread waits for it. Only the first error is kept. */
#ifndef COMMON_DAEMON_FATAL_H
#define COMMON_DAEMON_FATAL_H

#include "common/error.h"

typedef struct fatal fatal_t;

fatal_t *fatal_new (void);
void fatal_destroy (fatal_t **self_p);
/* Returns an eventfd for daemon_run that becomes readable with the first error. */
int fatal_fd (const fatal_t *self);
/* Logs ERR, and keeps it if it is the first error. */
void fatal_report (fatal_t *self, const dfs_error_t *err);
/* Replaces ERR with the first reported error, if there is one, so that a caller that
 * only knows that the daemon is stopping can report the cause. Returns the code in
 * ERR. */
int fatal_first_error (fatal_t *self, dfs_error_t *err);

#endif
