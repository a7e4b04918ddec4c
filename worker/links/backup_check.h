/* SPDX-License-Identifier: MPL-2.0 */
/* Checks a worker's metadata backups at rest. Each call reads a few megabytes at most,
 * and an idle disk is woken only once a day. The job thread of the backup calls these
 * functions. */
#ifndef WORKER_LINKS_BACKUP_CHECK_H
#define WORKER_LINKS_BACKUP_CHECK_H

#include <sys/stat.h>

#include "common/units.h"
#include "msgs/backup/backup.h"

#define BACKUP_CHECK_STEP (4 * MIB)

/* The progress in one file, which starts with zeros. */
typedef struct backup_check {
    backup_cursor_t cursor;
    uint64_t due;     /* monotonic: the start of the next pass on an idle disk */
    struct stat seen; /* the file at the last call */
} backup_check_t;

/* Fails unless PATH still names the file FD, and has SIZE bytes. */
int backup_check_name (const char *path, int fd, uint64_t size, dfs_error_t *err);
/* Checks the next part of the backup FD, if it has changed or the check is due. */
int backup_check_step (backup_check_t *self, int fd, dfs_error_t *err);
/* Does the same for the earlier generation PATH, if there is one. Deletes it if it is
 * damaged, or if other keys open it than those of the backup CURRENT, because a
 * rotation must leave nothing for the old keys. */
int backup_check_previous (backup_check_t *self, const char *path, int current,
                           dfs_error_t *err);

#endif
