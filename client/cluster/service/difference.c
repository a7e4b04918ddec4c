/* SPDX-License-Identifier: MPL-2.0 */
/* Compares an edited cluster.cfg with the configuration that the nodes have. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cluster/lifecycle.h"
#include "client/cluster/seed.h"
#include "client/cluster/service/apply.h"
#include "client/lib/dfs_admin.h"
#include "client/tool/tool.h"
#include "common/config/zpl.h"
#include "common/memory.h"
#include "msgs/auth/keys.h"

/* Local nodes share the edited file, so the newest of their records stands in for it.
 */
static char *newest_record (const nodes_t *nodes, const node_view_t *views)
{
    char *text = NULL;
    double newest = 0;

    for (size_t i = 0; i < nodes->n; i++) {
        char *path = settings_path (nodes->cluster, nodes->all[i].config->name);
        struct stat st = {0};
        stat (path, &st);
        const double time =
            (double)st.st_mtim.tv_sec + (double)st.st_mtim.tv_nsec / 1e9;
        /* A gateway reloads only the webhooks of cluster.cfg. */
        if (nodes->all[i].local && views[i].labeled && time > newest) {
            newest = time;
            free (text);
            text = zpl_text (path, &(dfs_error_t){0});
        }
        free (path);
    }
    return text;
}

cluster_t *difference_previous (const nodes_t *nodes, const node_view_t *views)
{
    char *text = NULL;

    for (size_t i = 0; !text && i < nodes->n; i++)
        text = views[i].config ? memory_strdup (views[i].config) : NULL;
    if (!text)
        text = newest_record (nodes, views);
    cluster_t *previous =
        text ? seed_try (nodes->cluster->path, text, NULL, &(dfs_error_t){0}) : NULL;
    free (text);
    return previous;
}

/* The options of "policy set" have the names of the settings. */
static void warn_initial (const char *line)
{
    const char *key = strchr (line, '/') + 1, *value = strstr (line, " = ") + 3;

    if (strstr (key, "inline-") == key)
        tool_error (NULL,
                    "warning: %s has no effect after the first start of the cluster, "
                    "and no command changes that limit",
                    key);
    else
        tool_error (NULL,
                    "warning: %s has no effect after the first start of the cluster: "
                    "run 'dfs-client admin policy set default --%.*s %s'",
                    key, (int)strcspn (key, " "), key, value);
}

/* Prints the lines of LIST that OTHER lacks. */
static void print_missing (char sign, const char *list, const char *other)
{
    for (const char *end; (end = strchr (list + 1, '\n')); list = end) {
        if (memmem (other, strlen (other), list, (size_t)(end - list) + 1))
            continue;
        char *line = memory_printf ("%.*s", (int)(end - list) - 1, list + 1),
             *shown = tool_shown (line);
        tool_say ("%c %s\n", sign, shown);
        if (sign == '+' && settings_is_initial (line))
            warn_initial (line);
        free (shown);
        free (line);
    }
}

void difference_print (const cluster_t *previous, const cluster_t *cluster)
{
    char *before = settings_list (previous), *after = settings_list (cluster);

    print_missing ('-', before, after);
    print_missing ('+', after, before);
    if (cluster->inline_max > previous->inline_max)
        tool_error (NULL,
                    "warning: inline-max has no effect above its value at the first "
                    "start of the cluster");
    free (after);
    free (before);
}

void difference_warn_replicas (const cluster_t *cluster, dfs_t *dfs)
{
    dfs_policy_t *all = NULL;
    size_t n;

    if (dfs_policies (dfs, &all, &n, &(dfs_error_t){0}) == 0 && n > 0 &&
        all->replicas < cluster->replicas)
        tool_error (NULL,
                    "warning: cluster.cfg has replicas = %u, but the cluster keeps %u: "
                    "run 'dfs-client admin policy set default --replicas %u', or "
                    "correct the file",
                    cluster->replicas, all->replicas, cluster->replicas);
    free (all);
}

static const cluster_node_t *find (const cluster_t *cluster, const char *name)
{
    const cluster_node_t *node;

    for (size_t i = 0; (node = cluster_member (cluster, i, NULL)); i++)
        if (strcmp (node->name, name) == 0)
            break;
    return node;
}

static bool has_key (const cluster_t *cluster, const char *role, const char *name)
{
    keypair_t key;

    return keys_load_public (cluster->keys_dir, role, name, &key, NULL) == 0;
}

/* The commands that change the members also create and delete their keys. */
int difference_check (const cluster_t *previous, const nodes_t *nodes,
                      const node_view_t *views)
{
    const cluster_t *cluster = nodes->cluster;
    const cluster_node_t *old;
    const char *role;

    if (previous && previous->service_dir &&
        (!cluster->service_dir ||
         strcmp (previous->service_dir, cluster->service_dir) != 0))
        for (size_t i = 0; i < nodes->n; i++)
            if (views[i].systemd) {
                tool_error (nodes->all[i].config->host,
                            "cannot change 'service-directory', because the nodes' "
                            "data is in %s",
                            previous->service_dir);
                return TOOL_EXIT_USAGE;
            }
    for (size_t i = 0; previous && (old = cluster_member (previous, i, &role)); i++)
        if (old->n_data && !find (cluster, old->name) &&
            has_key (cluster, role, old->name)) {
            tool_error (old->name,
                        "cannot remove a %s by editing cluster.cfg: restore its "
                        "section, and run 'dfs-cluster %s remove'",
                        role, role);
            return TOOL_EXIT_USAGE;
        }
    for (size_t i = 0; i < cluster->n_brokers + cluster->n_workers; i++) {
        const cluster_node_t *node = nodes->all[i].config;
        old = previous ? find (previous, node->name) : NULL;
        if (i < cluster->n_brokers && cluster->secure &&
            !has_key (cluster, "broker", node->name))
            tool_error (node->name,
                        "cannot add a broker by editing cluster.cfg: delete its "
                        "section, and run 'dfs-cluster broker add'");
        else if (old && nodes->all[i].chosen && !views[i].labeled &&
                 strcasecmp (old->host, node->host) != 0)
            tool_error (node->name,
                        "its data is on %s, and not on %s: restore 'host', and run "
                        "'dfs-cluster host replace'",
                        old->host, node->host);
        else
            continue;
        return TOOL_EXIT_USAGE;
    }
    return 0;
}

int difference_prepare (cluster_t *previous, const nodes_t *nodes, bool dry_run)
{
    const cluster_t *cluster = nodes->cluster;
    nodes_t *old = previous ? nodes_of (previous) : NULL;
    dfs_error_t err = {0};
    int status = 0;

    for (size_t i = 0; !dry_run && status == 0 && i < cluster->n_workers; i++) {
        const char *name = cluster->workers[i].name;
        if (cluster->secure && !has_key (cluster, "worker", name) &&
            !(previous && find (previous, name)) &&
            seed_keys (cluster, "worker", name, &err) < 0)
            status = tool_fail (name, &err);
    }
    for (size_t i = 0; old && i < old->n; i++) {
        node_t *node = &old->all[i];
        const cluster_node_t *now = find (cluster, node->config->name);
        node->chosen = node->config->n_data == 0 &&
                       (!now || strcasecmp (now->host, node->config->host) != 0);
        old->named |= node->chosen;
        if (node->chosen)
            tool_say ("%s %s on %s: %s\n", node->role, node->config->name,
                      node->config->host, dry_run ? "would be removed" : "removing");
    }
    if (old && old->named && !dry_run && status == 0)
        status = lifecycle_retire (old);
    nodes_destroy (&old);
    return status;
}
