/* SPDX-License-Identifier: MPL-2.0 */
/* Runs dfs-client in a temporary directory, and checks its messages and its calls to
 * the fake libdfs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "t/unit/client/cli/cli_client.h"
#include "t/unit/client/cli_fake.h"
#include "client/cli/verbs.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

char client_dir[256], client_trace[300];

int client_setup (void **state)
{
    static char cluster[300];
    (void)state;
    snprintf (client_dir, sizeof client_dir, "%s/dfs-cli-XXXXXX",
              getenv ("TMPDIR") ? getenv ("TMPDIR") : "/tmp");
    if (!mkdtemp (client_dir) || chdir (client_dir) < 0)
        return -1;
    snprintf (cluster, sizeof cluster, "%s/cluster", client_dir);
    snprintf (client_trace, sizeof client_trace, "%s/trace", client_dir);
    fake_setup (cluster, client_trace);
    return mkdir (cluster, 0755);
}

int client_teardown (void **state)
{
    (void)state;
    if (chdir ("/") < 0)
        return -1;
    shell ("chmod -R u+rwx '%s'; rm -rf '%s'", client_dir, client_dir);
    return 0;
}

int client (const char *words)
{
    unlink (client_trace);
    return run_program (&client_info, words);
}

void assert_traced (const char *line)
{
    char trace[65536], want[1024];
    slurp (client_trace, trace, sizeof trace);
    snprintf (want, sizeof want, "%s\n", line);
    if (!strstr (trace, want))
        fail_msg ("no '%s' in:\n%s", line, trace);
}

void assert_says (const char *line)
{
    char want[1024];
    snprintf (want, sizeof want, "%s\n", line);
    assert_string_equal (err, want);
}
