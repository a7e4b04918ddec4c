/* SPDX-License-Identifier: MPL-2.0 */
/* raise CONFIG LEVEL: connects to the leader, waits for a byte on standard input, and
 * then raises the format level. A test can thus time the upgrade precisely. */
#include <stdio.h>
#include <stdlib.h>

#include "client/lib/dfs.h"

int main (int argc, char **argv)
{
    dfs_options_t options = {.config = argc > 2 ? argv[1] : NULL, .timeout_ms = 60000};
    dfs_error_t err = {0};
    dfs_level_t level = {0};

    dfs_t *dfs = options.config ? dfs_open (&options, &err) : NULL;
    int rc = dfs ? dfs_programs (dfs, &level, NULL, NULL, &err) : -1;
    if (rc == 0) {
        printf ("ready at level %u\n", level.now);
        fflush (stdout);
        getchar ();
        rc = dfs_upgrade (dfs, (uint32_t)atoi (argv[2]), &err);
    }
    printf ("%s\n", rc == 0 ? "raised" : err.text);
    dfs_close (&dfs);
    return rc != 0;
}
