/* SPDX-License-Identifier: MPL-2.0 */
/* Checks and restores metadata backups (msgs/backup/backup.h). The functions run on the
 * calling thread, in a broker that is not serving. A restore never deletes existing
 * metadata. */
#ifndef BROKER_RESTORE_H
#define BROKER_RESTORE_H

#include "broker/namespace/namespace.h"
#include "msgs/backup/backup.h"
#include "msgs/mark.h"

typedef struct restore_result {
    uint8_t cluster_id[16];
    uint64_t index; /* the backup is complete up to this log index */
    uint64_t time_ns;
    uint64_t entries;      /* log entries after the copy of the namespace */
    uint64_t cut;          /* ignored bytes at the end, left by a crash */
    uint64_t recovery_key; /* the ID of the key in force, or 0 */
    bool entry_failed;     /* the log entry after INDEX cannot be applied */
    bool encrypted;
    bool locked; /* no key was given, so TIME_NS is that of the file, and there are no
                    totals */
    namespace_totals_t totals;
} restore_result_t;

/* Loads the backup FILE into a temporary directory next to it, up to the log entry
 * BEFORE unless that is 0, and checks every record. Prints each fault, and
 * returns DFS_EDAMAGED if the backup is damaged or inconsistent. An encrypted backup is
 * loaded below $TMPDIR instead. Without KEYS, only its checksums are verified. */
int restore_check (const char *file, const key_list_t *keys, uint64_t before,
                   restore_result_t *out, dfs_error_t *err);
/* Applies the log of the broker in DIR to a temporary copy of its namespace. The broker
 * may be running. Even after a failure, OUT->index is the last entry that a recovery
 * can reach, or 0. */
int restore_replay (const char *dir, uint64_t before, restore_result_t *out,
                    dfs_error_t *err);

/* The log entry that is being applied to a verified copy, or 0. */
extern volatile uint64_t restore_applying;

typedef struct restore_source {
    const char *file; /* a backup, or NULL for the broker's own metadata and log */
    int fd;           /* of FILE */
    const key_list_t *keys; /* may be NULL */
    bool set_aside;         /* existing metadata is moved away, and is no error */
    uint64_t before;        /* the first log entry to leave out, or 0 */
    size_t rank, n_brokers; /* the place of this broker in cluster.cfg, or zeros */
} restore_source_t;

/* Restores SOURCE into the data directory DIR, and starts a new metadata log there. The
 * disk label MARK must belong to the same cluster as the backup. An interrupted restore
 * can be repeated. */
int restore_into (const restore_source_t *source, const char *dir, const mark_t *mark,
                  restore_result_t *out, dfs_error_t *err);
/* Moves the metadata in DIR to DIR/previous.TIME, which leaves an empty broker. */
int restore_set_aside (const char *dir, dfs_error_t *err);
/* Completes one of the two operations above, if it was interrupted while it moved
 * directories. Every user of DIR calls this first, with the lock held. */
int restore_finish (const char *dir, dfs_error_t *err);

#endif
