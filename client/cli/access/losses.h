/* SPDX-License-Identifier: MPL-2.0 */
/* Shows what the commands that revoke credentials would destroy (--dry-run). The
 * functions only read, and run on the main thread. */
#ifndef CLIENT_CLI_ACCESS_LOSSES_H
#define CLIENT_CLI_ACCESS_LOSSES_H

#include "client/lib/dfs.h"
#include "client/tool/admin/access_keys.h"

/* Previews "admin user remove" or, if MACHINE is not NULL, dfs_user_forget. */
int losses_of_user (dfs_t *dfs, const char *name, const char *machine,
                    dfs_error_t *err);
/* Previews "admin group remove" with the N MEMBERS. */
int losses_of_group (dfs_t *dfs, const char *name, char **members, size_t n,
                     dfs_error_t *err);
/* Names those of the keys BEFORE that the revocation of a MACHINE of the user NAME has
 * removed, or would remove. It warns of the user's keys from unknown machines. */
int losses_of_machine (dfs_t *dfs, const char *name, const char *machine,
                       const access_keys_t *before, bool dry_run, dfs_error_t *err);
/* Previews "key remove". */
int losses_of_key (dfs_t *dfs, const char *name, dfs_error_t *err);
/* Previews "unshare" for NAMES, which ends with NULL. INHERIT stands for --private. */
int losses_of_unshare (dfs_t *dfs, const char *path, char **names, bool inherit,
                       dfs_error_t *err);
/* Previews "unshare" for one share of a deleted directory. */
void losses_of_deleted (const char *holder, const char *path, const char *permission);
/* Previews "unshare --anonymous" for one policy, ACL or link. */
void losses_of_public (const char *path, const char *what);
/* Previews "unshare --enforce-modes". */
void losses_of_modes (const char *path);
/* Completes the output of all previews. */
void losses_end (void);

#endif
