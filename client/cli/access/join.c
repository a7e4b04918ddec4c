/* SPDX-License-Identifier: MPL-2.0 */
/* join: the line that an administrator sent makes this machine know its cluster. */
#include <getopt.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"

int verb_join (int argc, char **argv)
{
    dfs_error_t err = {0};
    char *path = NULL, *user = NULL, *line;
    size_t len = 1;

    while (tool_next (argc, argv, NULL) != -1)
        ;
    tool_operands (argc, 1, INT32_MAX);
    /* A letter may have broken it into several. */
    for (int i = optind; i < argc; i++)
        len += strlen (argv[i]);
    line = calloc (1, len);
    if (!line)
        abort ();
    for (int i = optind; i < argc; i++)
        strcat (line, argv[i]);
    int status = 0;
    if (dfs_join (line, tool_common.config, &path, &user, &err) < 0)
        status = tool_fail (NULL, &err);
    else
        tool_say ("joined the cluster as user %s and wrote %s; try: dfs-client ls /\n",
                  user, path);
    free (line);
    free (path);
    free (user);
    return status;
}
