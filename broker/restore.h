/* SPDX-License-Identifier: MPL-2.0 */
/* Checks and restores metadata backups (msgs/backup/backup.h). The functions run on the
 * calling thread, in a broker that is not serving. A restore never overwrites existing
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
    uint64_t entries; /* log entries after the copy of the namespace */
    uint64_t cut;     /* ignored bytes at the end, left by a crash */
    uint64_t recovery_key; /* the ID of the key in force, or 0 */
    bool encrypted;
    bool locked; /* no key was given, so TIME_NS is that of the file, and there are no
                    totals */
    namespace_totals_t totals;
} restore_result_t;

/* Loads the backup FILE into a temporary directory next to it, compares the namespace
 * with the hashes in its log entries, and checks every record. Prints each fault, and
 * returns DFS_EDAMAGED if the backup is damaged or inconsistent. An encrypted backup is
 * loaded below $TMPDIR instead. Without KEYS, only its checksums are verified. */
int restore_check (const char *file, const key_list_t *keys, restore_result_t *out,
                   dfs_error_t *err);
/* Restores the backup FILE, which is open as FD, into the data directory DIR, and
 * starts a new metadata log there. DIR must hold nothing but its disk label MARK, which
 * must belong to the same cluster as the backup. An interrupted restore can be
 * repeated. KEYS may be NULL. */
int restore_into (int fd, const char *file, const key_list_t *keys, const char *dir,
                  const mark_t *mark, restore_result_t *out, dfs_error_t *err);

#endif
