/* SPDX-License-Identifier: MPL-2.0 */
/* dfs-client in a directory of its own, over a libdfs that is the directory `cluster`
 * in it. */
#ifndef T_UNIT_CLIENT_CLI_CLI_CLIENT_H
#define T_UNIT_CLIENT_CLI_CLI_CLIENT_H

#include "t/unit/client/cli_run.h"

extern char client_dir[256], client_trace[300];

/* For a group of tests. */
int client_setup (void **state);
int client_teardown (void **state);

/* Runs `dfs-client WORDS`; its exit status. */
int client (const char *words);
/* The last one did this to the cluster, as cli_fake traces it. */
void assert_traced (const char *line);
/* That is all it said on standard error. */
void assert_says (const char *line);

#endif
