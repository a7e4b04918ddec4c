/* SPDX-License-Identifier: MPL-2.0 */
/* Runs dfs-client in a temporary directory, without a cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "t/unit/client/cli/cli_client.h"
#include "client/cli/verbs.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

static char client_dir[256];

__typeof__ (dfs_open) __wrap_dfs_open; /* NOLINT(*-reserved-identifier) */

dfs_t *__wrap_dfs_open (const dfs_options_t *options, dfs_error_t *error)
{
    (void)options;
    if (error)
        *error = (dfs_error_t){.code = DFS_EUNAVAIL, .text = "no broker answers"};
    return NULL;
}

int client_setup (void **state)
{
    (void)state;
    snprintf (client_dir, sizeof client_dir, "%s/dfs-cli-XXXXXX",
              getenv ("TMPDIR") ? getenv ("TMPDIR") : "/tmp");
    /* A command must find neither a terminal nor the user's configuration. */
    if (!mkdtemp (client_dir) || chdir (client_dir) < 0 ||
        !freopen ("/dev/null", "r", stdin) || setenv ("HOME", client_dir, 1) < 0)
        return -1;
    return setenv ("DFS_CONFIG", "none.cfg", 1);
}

int client_teardown (void **state)
{
    (void)state;
    if (chdir ("/") < 0)
        return -1;
    shell ("rm -rf '%s'", client_dir);
    return 0;
}

int client (const char *words)
{
    return run_program (&client_info, words);
}

void assert_says (const char *line)
{
    char want[1024];
    snprintf (want, sizeof want, "%s\n", line);
    assert_string_equal (err, want);
}
