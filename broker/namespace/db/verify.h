/* SPDX-License-Identifier: MPL-2.0 */
/* Verifies a copy of the namespace. Every copy passes this check before it is sent,
 * installed or restored. Any thread that may wait can call it. */
#ifndef BROKER_NAMESPACE_DB_VERIFY_H
#define BROKER_NAMESPACE_DB_VERIFY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

/* Returns DFS_EDAMAGED unless the file PATH has intact trees, is at the log INDEX, and
 * has records that add up to its state hash. PROGRESS is as in common/kv_file/verify.h. */
int namespace_verify (const char *path, uint64_t index,
                      bool (*progress) (size_t bytes, void *arg), void *arg,
                      dfs_error_t *err);

#endif
