/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "join", which sets up this machine as a client from an invitation token.
 * The command runs on the main thread, and libdfs writes the key and the
 * configuration. */
#include <stdlib.h>
#include <string.h>

#include "client/tool/token_input.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "common/memory.h"
#include "msgs/config/cluster.h"

/* An email may have broken the token into several words. */
static char *join_words (char *const *words, int n)
{
    size_t len = 1;

    for (int i = 0; i < n; i++)
        len += strlen (words[i]) + 1;
    char *text = memory_zalloc (len), *end = text;
    for (int i = 0; i < n; i++)
        end = stpcpy (stpcpy (end, i ? " " : ""), words[i]);
    return text;
}

/* An existing configuration keeps its user, who may have more permissions. */
static void report (const char *path, const char *user)
{
    char *selected = cluster_user (path), *quoted = tool_quoted (user);

    if (selected && strcmp (selected, user) != 0) {
        tool_say ("joined the cluster as user %s; to use it, pass --user %s\n", user,
                  quoted);
        tool_error (
            path,
            "warning: programs on this machine still act as %s: to replace that user, "
            "change 'user' in this file to %s, and revoke the old key",
            selected, user);
    } else
        tool_say ("joined the cluster as user %s and wrote %s; try: dfs-client ls /\n",
                  user, path);
    free (quoted);
    free (selected);
}

int verb_join (tool_call_t *call)
{
    dfs_error_t err = {0};
    char *path = NULL, *user = NULL;

    tool_operands (call, 1, INT32_MAX);
    char *token = strcmp (call->operands[0], "-") == 0 && call->n == 1
                      ? token_input_read ("-", &err)
                      : join_words (call->operands, call->n);
    int status = 0;
    if (!token || dfs_join (token, tool_common.config, &path, &user, &err) < 0)
        status = tool_fail (NULL, &err);
    else
        report (path, user);
    token_input_free (token);
    free (path);
    free (user);
    return status;
}
