/* SPDX-License-Identifier: MPL-2.0 */
/* A copy of all names on this worker's disk: when every broker is lost, somebody still
 * knows which file a chunk belongs to. The leader decides which workers have one, and
 * gives it away as to anybody who writes a backup (doc/format/backup.md).
 *
 * Threads: all calls are the link's; the file is written on a thread of its own. */
#ifndef WORKER_LINKS_METADATA_BACKUP_H
#define WORKER_LINKS_METADATA_BACKUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"
#include "msgs/control.pb-c.h"

typedef struct names names_t;

/* DIRS: the N data directories (borrowed); the first that can be written gets it. */
names_t *names_new (const char *const *dirs, size_t n, dfs_error_t *err);
void names_destroy (names_t **self_p);
/* True with a question for the leader when it is time for one. */
bool names_ask (names_t *self, uint64_t now, Dfs__Backup *ask);
/* Somebody else leads now, and is asked what the one before did not answer: should it
 * answer yet, that is not for names_answer. */
void names_elsewhere (names_t *self);
/* The leader's answer. */
void names_answer (names_t *self, const Dfs__BackupReply *reply);
/* More comes at once. */
bool names_busy (names_t *self);

#endif
