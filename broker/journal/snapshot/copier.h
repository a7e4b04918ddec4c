/* SPDX-License-Identifier: MPL-2.0 */
/* Makes a copy of the namespace in the background, and keeps it while its receivers
 * read it. The owner thus stays free to tell the receivers that the copy is still being
 * made. Transfers to brokers and metadata backups each have a copier.
 *
 * A copier belongs to one thread, and starts another thread for each copy. */
#ifndef BROKER_JOURNAL_SNAPSHOT_COPIER_H
#define BROKER_JOURNAL_SNAPSHOT_COPIER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "broker/journal/journal.h"

typedef struct copier copier_t;

typedef struct copier_config {
    const char *path;  /* of the file; an existing one is deleted */
    const char *event; /* static; logged for each finished copy */
    /* Writes the file PATH, and sets *INDEX to its log index. */
    int (*make) (const char *path, uint64_t *index, void *arg, dfs_error_t *err);
    /* Verifies that file before anybody reads it. May be NULL. */
    int (*check) (const journal_copy_t *copy, void *arg, dfs_error_t *err);
    void *arg;
} copier_config_t;

typedef struct copy_info {
    uint64_t token; /* identifies the copy; 0: there is no finished copy */
    uint64_t index, size;
    uint32_t crc;
    uint64_t used_at; /* monotonic: when it was finished or last read */
} copy_info_t;

copier_t *copier_new (const copier_config_t *config);
/* Waits for a copy that is being made, and deletes the file. */
void copier_destroy (copier_t **self_p);

/* Returns the finished copy. The pointer and its contents follow all later calls. */
const copy_info_t *copier_info (const copier_t *self);
/* Returns true while a copy is being made. */
bool copier_busy (const copier_t *self);
/* Starts a copy if there is none, and waits up to WAIT_MS for it. Returns DFS_OK if the
 * copy is finished, DFS_EAGAIN if it is still being made, or the reason why it failed.
 */
int copier_get (copier_t *self, int wait_ms, dfs_error_t *err);
/* Fails, and deletes the copy, if the file has changed since it was verified. */
int copier_read (copier_t *self, void *out, size_t len, uint64_t offset,
                 dfs_error_t *err);
/* Deletes the finished copy, if there is one. */
void copier_discard (copier_t *self);
/* Deletes a copy that was not read for a minute. Call it every few seconds. */
void copier_expire (copier_t *self);
/* Returns a number that changes whenever a copy advances or is read. */
uint64_t copier_progress (const copier_t *self);

#endif
