/* SPDX-License-Identifier: MPL-2.0 */
/* Runs dfs-client in a temporary directory. The program is linked with --wrap=dfs_open,
 * which makes the cluster unreachable, so an accepted command exits with status 6. */
#ifndef T_UNIT_CLIENT_CLI_CLI_CLIENT_H
#define T_UNIT_CLIENT_CLI_CLI_CLIENT_H

#include "t/unit/client/cli_run.h"

/* The setup and teardown of a cmocka group. */
int client_setup (void **state);
int client_teardown (void **state);

/* Runs `dfs-client WORDS`, and returns its exit status. */
int client (const char *words);
/* Asserts that the last command printed exactly LINE on standard error. */
void assert_says (const char *line);

#endif
