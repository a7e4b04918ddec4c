/* SPDX-License-Identifier: MPL-2.0 */
/* Deletes directories within a broker's data directory. Any thread may call this. */
#ifndef BROKER_REMOVE_TREE_H
#define BROKER_REMOVE_TREE_H

#include "common/error.h"

/* Deletes PATH recursively, without following symbolic links. A missing PATH is not an
 * error. */
int remove_tree (const char *path, dfs_error_t *err);

#endif
