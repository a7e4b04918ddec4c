/* SPDX-License-Identifier: MPL-2.0 */
/* A gateway has the role "user", and needs no list of workers. */
#include "msgs/auth/node_files.h"

#include <string.h>
#include <unistd.h>

#include "common/daemon/recheck.h"
#include "msgs/auth/keys.h"

cluster_t *node_files_check (const cluster_t *running, const char *role,
                             const char *name, dfs_error_t *err)
{
    const bool user = strcmp (role, "user") == 0;
    cluster_t *cluster =
        (user ? cluster_load_service : cluster_load) (running->path, err);
    keypair_t pair;
    int rc = DFS_OK;

    if (!cluster)
        return NULL;
    if (memcmp (cluster->id, running->id, sizeof cluster->id) != 0)
        rc = fail (err, DFS_ECLUSTER, "%s has another cluster ID", cluster->path);
    else if (!user && !(strcmp (role, "broker") == 0 ? cluster_broker (cluster, name)
                                                     : cluster_worker (cluster, name)))
        rc = fail (err, DFS_ECONFIG, "%s does not list %s %s", cluster->path, role,
                   name);
    else if (cluster->secure)
        rc = keys_load_secret (cluster->keys_dir, role, name, &pair, err);
    explicit_bzero (&pair, sizeof pair);
    for (size_t i = 0;
         rc == DFS_OK && !user && cluster->secure && i < cluster->n_brokers; i++)
        rc = keys_load_public (cluster->keys_dir, "broker", cluster->brokers[i].name,
                               &pair, err);
    if (rc == DFS_OK && !user && access (cluster->run_dir, F_OK) == 0)
        rc = recheck_access (cluster->run_dir, NULL, err);
    if (rc < 0)
        cluster_destroy (&cluster);
    return cluster;
}

void node_files_conditions (condition_list_t *list, const char *node)
{
    char text[CONDITION_TEXT_MAX];

    if (recheck_trouble (text, sizeof text))
        condition_add (list, COND_RESTART_WOULD_FAIL, node, "%s: %s", node, text);
    else if (recheck_stalled ())
        condition_add (list, COND_RESTART_UNCHECKED, node, NODE_FILES_STALLED, node);
}
