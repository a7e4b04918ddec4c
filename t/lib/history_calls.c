/* SPDX-License-Identifier: MPL-2.0 */
/* Makes the libdfs calls of t/6545-locks.t that dfs-client does not make. The user and
 * the cluster come from the environment, and the exit status is that of dfs-client.
 *
 *   history_calls assign PATH POLICY-ID   calls dfs_policy_assign
 *   history_calls versions PATH N         gives PATH N more versions
 *   history_calls shred PATH              calls dfs_shred */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_admin.h"
#include "client/lib/dfs_encryption.h"

static int add_versions (dfs_t *dfs, const char *path, unsigned long n,
                         dfs_error_t *err)
{
    int rc = 0;

    for (unsigned long i = 1; rc == 0 && i <= n; i++)
        rc = dfs_setattr (dfs, path, 0644, i, err);
    return rc;
}

int main (int argc, char **argv)
{
    if (argc < 3)
        return 2;
    const unsigned long number = argc > 3 ? strtoul (argv[3], NULL, 10) : 0;
    dfs_error_t err = {0};
    dfs_t *dfs = dfs_open (&(dfs_options_t){0}, &err);
    int rc = !dfs ? err.code
             : strcmp (argv[1], "assign") == 0
                 ? dfs_policy_assign (dfs, argv[2], (uint32_t)number, &err)
             : strcmp (argv[1], "versions") == 0
                 ? add_versions (dfs, argv[2], number, &err)
                 : dfs_shred (dfs, argv[2], &err);

    if (rc < 0)
        fprintf (stderr, "%s\n", err.text);
    dfs_close (&dfs);
    return dfs_error_status (rc);
}
