/* SPDX-License-Identifier: MPL-2.0 */
/* Makes a compact copy of an LMDB environment that is in use. mdb_env_copy2 walks the
 * trees, which costs one random read for each page that is not cached. This copy reads
 * the file once from start to end, and bypasses the page cache. Any thread may call it.
 */
#ifndef COMMON_KV_FILE_COPY_H
#define COMMON_KV_FILE_COPY_H

#include <stdatomic.h>

#include "common/kv.h"

/* Writes the last committed state to the empty file FD, without syncing it. Fails with
 * DFS_ENOSPC before it writes anything if the copy would not fit, and with
 * DFS_ECANCELED soon after *CANCEL becomes nonzero. CANCEL may be NULL. A page that
 * fails its check gives DFS_EDAMAGED, and makes KV damaged. */
int kv_copy (kv_t *kv, int fd, const atomic_int *cancel, dfs_error_t *err);

#endif
