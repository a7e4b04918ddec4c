/* SPDX-License-Identifier: MPL-2.0 */
/* Makes a mirror the primary, and merges the changes of an old primary that returns.
 * The functions run on the main thread. A planned takeover loses no data: the old
 * primary stops accepting changes, and the mirror catches up before it accepts any. */
#ifndef CLIENT_CLI_REMOTE_TAKEOVER_H
#define CLIENT_CLI_REMOTE_TAKEOVER_H

#include <stdbool.h>

#include "client/link/mirror_record.h"

/* Makes the mirror PATH the primary. If LOST is set, the old primary is not
 * contacted. */
int takeover_run (dfs_t *dfs, const char *path, bool lost, bool dry_run,
                  dfs_error_t *err);

/* If SOURCE in the cluster NAME has taken over from PATH, sends it the changes that
 * were made here since the takeover, and returns 1. Returns 0 if there was no such
 * takeover, or a negative code. TREE is the record of PATH, and gets the flags
 * "demoted" and "rebuilt". If it is fenced, PATH stays read-only even after a failure.
 * UNITE merges even without a takeover. A DRY_RUN only lists the changes. */
int takeover_rejoin (dfs_t *dfs, const char *name, const char *source, const char *path,
                     mirror_record_t *tree, bool unite, bool dry_run, dfs_error_t *err);

#endif
