/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the directories of a tree that have permissions or quotas of their own. The
 * scan lists the whole tree, so the broker hides the directories that the user may not
 * see. It runs on the main thread. */
#ifndef CLIENT_CLI_UTIL_SETTINGS_SCAN_H
#define CLIENT_CLI_UTIL_SETTINGS_SCAN_H

#include "client/lib/dfs.h"

enum setting_kind { SETTING_SHARES, SETTING_QUOTA };

/* Calls EACH for these directories after the listing has ended, and always for TOP.
 * EACH returns 0 to continue. Directories that were deleted meanwhile or are unreadable
 * are left out. */
int settings_scan (dfs_t *dfs, const char *top, enum setting_kind kind,
                   int (*each) (dfs_t *dfs, const char *path, void *arg,
                                dfs_error_t *err),
                   void *arg, dfs_error_t *err);

#endif
