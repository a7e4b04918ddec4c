/* SPDX-License-Identifier: MPL-2.0 */
/* The parts of "share" and "unshare" for public access and download links, and the
 * command "admin links". The functions run on the main thread. */
#ifndef CLIENT_CLI_ACCESS_SHARE_PUBLIC_H
#define CLIENT_CLI_ACCESS_SHARE_PUBLIC_H

#include <jansson.h>

#include "client/lib/dfs_people.h"
#include "client/tool/table.h"
#include "client/tool/tool.h"

/* Adds the ACLs and links within SCOPE of PATH to TABLE or, if that is NULL, to the
 * array *ROWS, which is NULL while it is empty. */
int share_public_show (dfs_t *dfs, const char *path, enum dfs_scope scope,
                       table_t *table, json_t **rows, dfs_error_t *err);
int share_public_revoke (dfs_t *dfs, const char *path, bool recursive, bool dry_run,
                         dfs_error_t *err);
/* Revokes the links among NAMES, and removes them from that list. */
int share_public_revoke_links (dfs_t *dfs, char **names, bool dry_run,
                               dfs_error_t *err);

extern const tool_option_t admin_links_options[];
int admin_links (tool_call_t *call);
/* Returns 1 if the user NAME has set the bucket policy of PATH, else 0 or a negative
 * code. */
int share_public_is_by (dfs_t *dfs, const char *path, const char *name,
                        dfs_error_t *err);

#endif
