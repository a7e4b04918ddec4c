/* SPDX-License-Identifier: MPL-2.0 */
/* cp between clusters: by comparison, so that the same command goes on with a copy that
 * was stopped, or renews an old one. Main thread. */
#ifndef CLIENT_CLI_REMOTE_COPY_REMOTE_H
#define CLIENT_CLI_REMOTE_COPY_REMOTE_H

#include <stdbool.h>
#include <stdint.h>

enum { COPY_DELETE = 256, COPY_DELETE_MAX };

typedef struct copy_remote {
    bool recursive, no_clobber;
    bool remove;         /* names that are gone at the source */
    uint64_t remove_max; /* 0: 1000, or a third of what is there */
} copy_remote_options_t;

/* Does it when one of N operands is of another cluster ("b:/docs"), and says so. */
bool copy_remote (const copy_remote_options_t *self, char **operands, int n, int *status);

/* As link_apply_options_t wants it: the progress bar, and whether somebody has interrupted. */
struct link_done;
int copy_remote_progress (const struct link_done *done, void *arg);

#endif
