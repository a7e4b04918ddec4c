/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps a backup of the metadata on this worker's disk, so that chunks can still be
 * mapped to files after the loss of all brokers. The brokers decide which workers keep
 * one, and serve them like any other backup client (doc/format/backup.md). A new
 * backup replaces the previous file only when it is complete, synced and read back.
 * That file stays as an earlier generation.
 *
 * Only the link thread calls these functions. A job thread writes the file. */
#ifndef WORKER_LINKS_METADATA_BACKUP_H
#define WORKER_LINKS_METADATA_BACKUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"
#include "msgs/control.pb-c.h"

typedef struct metadata_backup metadata_backup_t;

/* DIRS holds the N data directories, and is borrowed. The backup is stored in the first
 * writable one. */
metadata_backup_t *metadata_backup_new (const char *const *dirs, size_t n,
                                        dfs_error_t *err);
void metadata_backup_destroy (metadata_backup_t **self_p);
/* Returns true and fills REQUEST if a request to a broker is due. */
bool metadata_backup_next_request (metadata_backup_t *self, uint64_t now,
                                   Dfs__Backup *request);
/* Returns the last log index in the backup, or 0 while a copy is being received. */
uint64_t metadata_backup_position (metadata_backup_t *self);
/* Reports that another broker now serves the backup, so that an unanswered request is due
 * again. A late reply from the previous one must not reach metadata_backup_reply. */
void metadata_backup_source_changed (metadata_backup_t *self);
/* Queues a copy of a broker's reply for the job thread. */
void metadata_backup_reply (metadata_backup_t *self, const Dfs__BackupReply *reply);
/* Returns true while a transfer is in progress, so that the next request is due at
 * once. */
bool metadata_backup_busy (metadata_backup_t *self);
/* Returns true and fills ERR if the last attempt to update the backup has failed. */
bool metadata_backup_fails (metadata_backup_t *self, dfs_error_t *err);
/* Returns true if a disk has a backup, even a damaged one. */
bool metadata_backup_exists (metadata_backup_t *self);

#endif
