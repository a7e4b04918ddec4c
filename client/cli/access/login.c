/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "login", which prints a login link for the web interface of a gateway, or
 * the token for its metrics. A broker issues the login token, while the metrics token
 * is derived from the key of the gateway's user. The command runs on the main
 * thread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/access/gateways.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "msgs/auth/token.h"

static int print_login_link (cluster_t *cluster, const char *name, dfs_error_t *err)
{
    dfs_login_t login;
    unsigned port;
    dfs_t *dfs = tool_open ();
    char *url = gateways_login (dfs, cluster, name, &login, &port, err);
    dfs_close (&dfs);
    if (!url)
        return err->code;
    printf ("%s/#login=%s\n", url, login.token);
    if (port)
        tool_say ("The web interface accepts connections only from %s. On another "
                  "machine, first open a tunnel:\nssh -N -L %u:127.0.0.1:%u %s\n",
                  login.host, port, port, login.host);
    explicit_bzero (login.token, sizeof login.token);
    free (url);
    return 0;
}

static int print_metrics (const cluster_t *cluster, const char *name, dfs_error_t *err)
{
    const cluster_node_t *node = gateways_choose (cluster, name);
    char token[TOKEN_TEXT];
    uint8_t key[32];
    if (!node)
        return DFS_ENOENT;
    int rc = token_key (cluster, node->gateway.user, key, err);
    if (rc < 0)
        return rc;
    token_make (key, TOKEN_METRICS, 0, token);
    explicit_bzero (key, sizeof key);
    puts (token);
    return 0;
}

typedef struct login_args {
    bool metrics;
} login_args_t;

const tool_option_t login_options[] = {
    {0, "metrics", NULL,
     "print the Prometheus token for /metrics instead; this requires the key of the "
     "gateway's user",
     TOOL_FLAG (login_args_t, metrics)},
    {0},
};

int verb_login (tool_call_t *call)
{
    const bool metrics = TOOL_ARGS (call, login_args_t)->metrics;
    dfs_error_t err = {0};
    const char *name = call->operands[0];
    cluster_t *cluster = gateways_load_config (&err);
    if (!cluster)
        return tool_fail (NULL, &err);
    int rc = metrics ? print_metrics (cluster, name, &err)
                     : print_login_link (cluster, name, &err);
    int status = rc == 0    ? 0
                 : err.code ? tool_fail (name, &err)
                            : dfs_error_status (rc); /* the error is already printed */
    cluster_destroy (&cluster);
    return status;
}
