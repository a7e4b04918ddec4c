/* SPDX-License-Identifier: MPL-2.0 */
/* Moves the nodes of a host from the cluster's directory to the service directory. The
 * host counts as moved only after the last step, and each earlier step can be repeated.
 * Nothing is deleted, except for an incomplete copy. */
#include <stdlib.h>
#include <string.h>

#include "client/cluster/hosts.h"
#include "client/cluster/membership/host_files.h"
#include "client/cluster/service/apply.h"
#include "client/cluster/service/host_mode.h"
#include "client/tool/tool.h"
#include "common/config/zpl.h"
#include "common/memory.h"

enum { FIND_MS = 120000 };

static bool shares_host (const node_t *node, const char *host)
{
    return strcmp (node->config->host, host) == 0 ||
           (node->local && node_is_local (host));
}

/* Appends PATH if it is inside the directory of CLUSTER. */
static char *add_inside (char *command, const cluster_t *cluster, const char *path)
{
    return remote_words (command, WORDS (node_path_below (cluster->dir, path)));
}

/* Returns a command that calls FUNCTION with the data directories of HOST. */
static char *command_for (const nodes_t *nodes, const char *host,
                          const char *const *function)
{
    char *command = remote_words (host_mode_command (nodes->cluster, true), function);

    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        for (size_t i = 0; shares_host (node, host) && i < node->config->n_data; i++)
            command = add_inside (command, nodes->cluster, node->config->data[i]);
    return command;
}

/* The keys follow with the next deployment, so the administrator's key stays behind. */
static char *add_files (char *command, const nodes_t *nodes, const char *host)
{
    const cluster_t *cluster = nodes->cluster;
    const char *files[NODE_FILES];

    command = add_inside (remote_words (command, WORDS ("/")), cluster, cluster->path);
    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++) {
        if (!shares_host (node, host))
            continue;
        for (size_t i = node_files (cluster, node, files); i-- > 0;)
            command = add_inside (command, cluster, files[i]);
        if (strcmp (node->role, "broker") == 0)
            command = remote_words (command, WORDS ("keys/master-key"));
        if (strcmp (node->role, "link") == 0 && !node->local)
            command = remote_words (command, WORDS (HOST_CLUSTERS));
    }
    return command;
}

/* An absolute path would still name the old place after its directory has moved. */
static int check_relative (const cluster_t *cluster)
{
    char *text = zpl_text (cluster->path, &(dfs_error_t){0}), *rest = text;
    char *prefix = memory_printf ("%s/", cluster->dir);
    int status = 0;

    for (const char *line; status == 0 && (line = strsep (&rest, "\n"));) {
        const char *path = strstr (line, prefix);
        if (path && strncmp (line + strspn (line, " "), "data", 4) == 0 &&
            strchr (" =,\"'", path[-1])) {
            tool_error (cluster->path,
                        "cannot move data directories with absolute paths: delete '%s' "
                        "from the 'data' lines",
                        prefix);
            status = TOOL_EXIT_USAGE;
        }
    }
    free (prefix);
    free (text);
    return status;
}

int move_find (const nodes_t *nodes, const node_view_t *views, size_t *moves)
{
    remote_t *hosts = memory_zalloc (nodes->n * sizeof *hosts);
    size_t n = 0;
    int status = 0;

    for (size_t i = 0; nodes->cluster->service_dir && i < nodes->n; i++) {
        const node_t *node = &nodes->all[i];
        size_t k = 0;
        while (k < n && !shares_host (node, hosts[k].host))
            k++;
        if (k == n && node->chosen && !views[i].systemd &&
            (views[i].labeled || views[i].pid || !views[i].differs))
            hosts[n++] = (remote_t){.host = node->config->host,
                                    .command = command_for (nodes, node->config->host,
                                                            WORDS (SH (check_move)))};
    }
    if (n > 0)
        remote_run (hosts, n, FIND_MS);
    for (const remote_t *host = hosts; host < hosts + n; host++) {
        if (host->status && host->answered && host->err_len)
            fprintf (stderr, "%s: %s", host->host, host->err);
        status |= host->status != 0;
        for (size_t i = 0;
             host->out && memchr (host->out, 0, host->out_len) && i < nodes->n; i++)
            if (shares_host (&nodes->all[i], host->host))
                moves[i] = (size_t)(host - hosts) + 1;
    }
    hosts_free (&hosts, n);
    for (size_t i = 0; status == 0 && nodes->cluster->service_dir && i < nodes->n; i++)
        if (moves[i] && strcmp (nodes->cluster->dir, nodes->cluster->service_dir) != 0)
            return check_relative (nodes->cluster);
    return status;
}

int move_host (const nodes_t *nodes, const char *host)
{
    char *command = command_for (nodes, host, WORDS (SH (move_nodes)));
    remote_t remote = {.host = host, .command = add_files (command, nodes, host)};
    const int status = hosts_run (&remote, 1, 0); /* ssh notices a silent host */

    remote_clear (&remote);
    return status;
}
