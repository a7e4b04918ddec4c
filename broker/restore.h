/* SPDX-License-Identifier: MPL-2.0 */
/* Backups of the namespace, read by a broker that does not run (msgs/backup/backup.h).
 */
#ifndef BROKER_RESTORE_H
#define BROKER_RESTORE_H

#include "broker/namespace/namespace.h"
#include "msgs/backup/backup.h"
#include "msgs/mark.h"

typedef struct restore_result {
    uint8_t cluster_id[16];
    uint64_t index; /* up to which the backup has everything */
    uint64_t time_ns;
    uint64_t entries; /* behind its state */
    uint64_t cut;     /* bytes at its end that a crash has left, and do not count */
    namespace_totals_t totals;
} restore_result_t;

/* Applies the backup FILE in an empty directory beside it, compares the state with what
 * its log says, and looks at every record; prints each fault. DFS_EDAMAGED. */
int restore_check (const char *file, restore_result_t *out, dfs_error_t *err);
/* Makes the data directory DIR, whose MARK says that it is this cluster's and which
 * holds nothing else, go on from the backup FILE, open as FD, in a log of its own. Cut
 * short, it is begun anew. */
int restore_into (int fd, const char *file, const char *dir, const mark_t *mark,
                  restore_result_t *out, dfs_error_t *err);

#endif
