/* SPDX-License-Identifier: MPL-2.0 */
/* Runs other programs. Only the main thread calls these functions. */
#ifndef CLIENT_CLI_UTIL_CHILD_H
#define CLIENT_CLI_UTIL_CHILD_H

#include <jansson.h>
#include <sys/types.h>

#include "common/error.h"

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Starts WORDS and the optional array MORE as a program that ends with this process.
 * OUT and ERRORS become its output streams. Returns its process ID. */
pid_t child_start (const char *const *words, const json_t *more, int out, int errors,
                   dfs_error_t *err);
/* Returns the exit status as a shell reports it. */
int child_wait (pid_t pid);

#endif
