/* SPDX-License-Identifier: MPL-2.0 */
/* Runs dfs-client in a temporary directory against the fake libdfs, which stores its
 * files in the subdirectory `cluster`. */
#ifndef T_UNIT_CLIENT_CLI_CLI_CLIENT_H
#define T_UNIT_CLIENT_CLI_CLI_CLIENT_H

#include "t/unit/client/cli_run.h"

extern char client_dir[256], client_trace[300];

/* The setup and teardown of a cmocka group. */
int client_setup (void **state);
int client_teardown (void **state);

/* Runs `dfs-client WORDS`, and returns its exit status. */
int client (const char *words);
/* Asserts that the fake's trace of the last command contains LINE. */
void assert_traced (const char *line);
/* Asserts that the last command printed exactly LINE on standard error. */
void assert_says (const char *line);

#endif
