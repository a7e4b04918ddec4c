/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "join", which sets up this machine as a client from an invitation token.
 * The command runs on the main thread, and libdfs writes the key and the
 * configuration. */
#include <getopt.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"

int verb_join (int argc, char **argv)
{
    dfs_error_t err = {0};
    char *path = NULL, *user = NULL, *token;
    size_t len = 1;

    while (tool_next (argc, argv, NULL) != -1)
        ;
    tool_operands (argc, 1, INT32_MAX);
    /* An email may have broken the token into several words. */
    for (int i = optind; i < argc; i++)
        len += strlen (argv[i]);
    token = calloc (1, len);
    if (!token)
        abort ();
    for (int i = optind; i < argc; i++)
        strcat (token, argv[i]);
    int status = 0;
    if (dfs_join (token, tool_common.config, &path, &user, &err) < 0)
        status = tool_fail (NULL, &err);
    else
        tool_say ("joined the cluster as user %s and wrote %s; try: dfs-client ls /\n",
                  user, path);
    free (token);
    free (path);
    free (user);
    return status;
}
