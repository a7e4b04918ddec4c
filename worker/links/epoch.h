/* SPDX-License-Identifier: MPL-2.0 */
/* The highest epoch (cluster incarnation, Raft term) that this worker has seen, kept in
 * its data directories, so that an order of a leader deposed before a restart is
 * refused after it. Threads: any. */
#ifndef WORKER_LINKS_EPOCH_H
#define WORKER_LINKS_EPOCH_H

#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

typedef struct epoch epoch_t;

/* Reads the file `epoch` of each of DIRS (copied) and takes the highest. A file that
 * is damaged or unreadable is ignored. */
epoch_t *epoch_open (const char *const *dirs, size_t n);
void epoch_close (epoch_t **self_p);

/* Accepts the epoch of an order or a leader, or returns DFS_ESTALE for a lower one. A
 * higher term is saved in the background. A higher incarnation is saved first, and is
 * refused if that fails. Only one thread may call this. */
int epoch_see (epoch_t *self, uint32_t incarnation, uint64_t term, dfs_error_t *err);
/* The highest so far; 0, 0 when none. */
void epoch_get (epoch_t *self, uint32_t *incarnation, uint64_t *term);

#endif
