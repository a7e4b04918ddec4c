/* SPDX-License-Identifier: MPL-2.0 */
/* Whether a copy is as its home in another cluster. Main thread. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_CHECK_H
#define CLIENT_CLI_REMOTE_MIRROR_CHECK_H

#include "client/lib/dfs.h"

/* Compares PATH at the last moment of its home that was whole here, and says what is not the
 * same: then it fails, and dfs-link compares all of it again. */
int mirror_check_run (dfs_t *dfs, const char *path, dfs_error_t *err);

#endif
