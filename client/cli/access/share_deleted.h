/* SPDX-License-Identifier: MPL-2.0 */
/* Lists and revokes the shares of deleted directories, which still open their history.
 * Only an administrator finds any. The functions run on the main thread. */
#ifndef CLIENT_CLI_ACCESS_SHARE_DELETED_H
#define CLIENT_CLI_ACCESS_SHARE_DELETED_H

#include "client/lib/dfs_people.h"

typedef struct deleted_share {
    uint64_t inode;
    const char *path; /* the last path of the directory */
    bool at_top;      /* TOP names that path, possibly through symbolic links */
    dfs_grant_t grant;
} deleted_share_t;

/* Returns 0 to continue. */
typedef int (deleted_share_f) (const deleted_share_t *share, void *arg);

/* Calls EACH for the shares at or below TOP that apply to WHO, or to anyone if WHO is
 * NULL. A directory whose place is unknown counts as below TOP. */
int share_deleted_list (dfs_t *dfs, const char *top, const char *who,
                        deleted_share_f *each, void *arg, dfs_error_t *err);
/* Revokes the shares of NAMES, which ends with NULL, on all deleted directories of
 * PATH, and warns of those that remain in the tree. Returns the number of shares at
 * PATH that applied to NAMES, or a negative code. */
int share_deleted_revoke (dfs_t *dfs, const char *path, char **names, bool dry_run,
                          dfs_error_t *err);

#endif
