/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether a copy may replace a rename. Programs copy after DFS_EXDEV, so a
 * client gets that code only if the copy loses no protection and no limit.
 *
 * The check runs on the storage thread, after the entry has been applied. It affects
 * only the reply, and not the replicated state, so it applies at every format level. */
#ifndef BROKER_NAMESPACE_OPS_MOVE_CHECK_H
#define BROKER_NAMESPACE_OPS_MOVE_CHECK_H

#include "broker/namespace/db/state.h"

enum {
    MOVE_CHECK_STEP = 10000, /* names that one call examines */
    MOVE_CHECKS_MAX = 8,     /* unfinished checks that a broker remembers */
};

/* Checks the refused rename in ENTRY. Returns 0 if any program may copy the source, and
 * DFS_EPERM if a copy would lose a setting. After DFS_EAGAIN, the repetition of the
 * request continues the check. */
int move_check (op_t *op, const Dfs__Entry *entry, dfs_error_t *err);

#endif
