/* SPDX-License-Identifier: MPL-2.0 */
/* Reads /etc/fstab and the kernel's table of mounts, and edits /etc/fstab. A DIR is a
 * result of fstab_resolve. Only the main thread calls these functions. */
#ifndef CLIENT_MOUNT_SYSTEM_FSTAB_H
#define CLIENT_MOUNT_SYSTEM_FSTAB_H

#include <limits.h>
#include <mntent.h>
#include <stdbool.h>

#include "common/error.h"

#define FSTAB  "/etc/fstab"
#define MOUNTS "/proc/self/mounts"

typedef struct fstab_entry {
    struct mntent fields; /* point into the text */
    char text[4 * PATH_MAX];
} fstab_entry_t;

/* Returns the owned absolute form of PATH without symbolic links. PATH need not exist,
 * and a file system that is mounted on it receives no request. */
char *fstab_resolve (const char *path);
/* Finds the last entry for DIR in TABLE, which is FSTAB or MOUNTS. */
bool fstab_find (const char *table, const char *dir, fstab_entry_t *entry);
bool fstab_is_dfs (const struct mntent *fields);
/* Returns true if the comma-separated LIST contains exactly OPTION. */
bool fstab_has_option (const char *list, const char *option);
/* Returns the owned line for a dfs mount, with its newline. */
char *fstab_format (const char *source, const char *dir, const char *options);
/* Atomically replaces the entries for DIR with LINE, which may be empty. All other
 * lines stay unchanged. */
int fstab_replace (const char *dir, const char *line, dfs_error_t *err);

#endif
