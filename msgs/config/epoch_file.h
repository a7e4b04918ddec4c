/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and writes the file "epoch" in a worker's data directory, which has the highest
 * epoch that the worker has seen. Any thread may call the functions. */
#ifndef MSGS_CONFIG_EPOCH_FILE_H
#define MSGS_CONFIG_EPOCH_FILE_H

#include <stdint.h>

#include "common/error.h"

/* Returns zeros if DIR has no such file. */
int epoch_file_read (const char *dir, uint32_t *incarnation, uint64_t *term,
                     dfs_error_t *err);
int epoch_file_write (const char *dir, uint32_t incarnation, uint64_t term,
                      dfs_error_t *err);

#endif
