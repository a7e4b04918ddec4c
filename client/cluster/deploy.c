/* SPDX-License-Identifier: MPL-2.0 */
/* deploy: each host gets the config file, everybody's public keys and the secret ones
 * of its own nodes, brokers' hosts also the key that signs grants and the master key,
 * links' hosts the other
 * clusters that are known here; then it marks its data directories itself. tar through
 * ssh; the config comes last, by rename. */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/membership/host_files.h"
#include "client/cluster/seed.h"
#include "client/cluster/service/preflight.h"
#include "client/cluster/verbs.h"
#include "client/tool/tool.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/crypto/key_source.h"

#define COPY_MS 600000
#define LIST_MS 60000

const tool_option_t deploy_options[] = {
    {0, "prefix", "P",
     "also copy the dfs installation under P to the same path on each host",
     TOOL_TEXT (deploy_plan_t, prefix)},
    {0, "from", "TREE",
     "with --prefix: read the installation from TREE/P, as written by 'make install "
     "DESTDIR=TREE' (default: /)",
     TOOL_TEXT (deploy_plan_t, tree)},
    {0, "dry-run", NULL,
     "only show which configurations and keys would be replaced or deleted",
     TOOL_FLAG (deploy_plan_t, dry_run)},
    {0, "force", NULL,
     "replace newer files too, except for a master key that is not retired",
     TOOL_FLAG (deploy_plan_t, force)},
    {0},
};

/* The directory of the keys, relative to that of the config; NULL when it lies
 * elsewhere. */
static const char *keys_name (const cluster_t *cluster)
{
    return node_path_below (cluster->dir, cluster->keys_dir);
}

static bool ends_with (const char *text, const char *end)
{
    size_t a = strlen (text), b = strlen (end);
    return a >= b && strcmp (text + a - b, end) == 0;
}

/* The file of NODE's own secret key. Gateways and links speak to the cluster as users.
 */
static void name_key (const node_t *node, char out[160])
{
    const char *role = node->role, *name = node->config->name;

    if (strcmp (role, "gateway") == 0)
        name = node->config->gateway.user;
    else if (strcmp (role, "link") == 0)
        name = CLUSTER_LINK_USER;
    if (name != node->config->name)
        role = "user";
    snprintf (out, 160, "%s-%s_secret", role, name);
}

/* Returns true if NAME, in the keys directory, is the master key file. */
bool deploy_is_master_key (const cluster_t *cluster, const char *name)
{
    char *path = node_path (cluster->keys_dir, name, "");
    key_source_t source;
    struct stat a, b;

    key_source_init (&source, cluster);
    bool same = source.file && stat (source.file, &a) == 0 && stat (path, &b) == 0 &&
                a.st_dev == b.st_dev && a.st_ino == b.st_ino;
    key_source_clear (&source);
    free (path);
    return same;
}

char *deploy_master_key (const cluster_t *cluster)
{
    DIR *keys = opendir (cluster->keys_dir);
    char *name = NULL;

    /* Of several names for the file, the one that the brokers open is preferred. */
    const char *named = cluster->master_key_file
                            ? strrchr (cluster->master_key_file, '/') + 1
                            : "master-key";
    if (deploy_is_master_key (cluster, named))
        name = memory_strdup (named);
    for (const struct dirent *e; keys && !name && (e = readdir (keys));)
        if (deploy_is_master_key (cluster, e->d_name))
            name = memory_strdup (e->d_name);
    if (keys)
        closedir (keys);
    return name;
}

/* Recognizes a copy of a secret key, such as user-admin_secret.bak. */
static bool holds_secret (const cluster_t *cluster, const char *name)
{
    char *path = node_path (cluster->keys_dir, name, "");
    bool secret = strstr (name, "_secret") != NULL;
    void *text;
    size_t len;

    if (io_slurp (path, KEY_LIST_TEXT_MAX, &text, &len, NULL) == 0) {
        secret =
            strstr (text, "secret-key =") || (secret && !strstr (text, "public-key"));
        explicit_bzero (text, len);
        free (text);
    }
    free (path);
    return secret;
}

bool deploy_is_secret (const cluster_t *cluster, const char *name)
{
    return ends_with (name, "_secret") || strcmp (name, "cluster-hmac") == 0 ||
           strncmp (name, "vault-", 6) == 0 || deploy_is_master_key (cluster, name) ||
           holds_secret (cluster, name);
}

bool deploy_needs_key (const cluster_t *cluster, const node_t *node, const char *name)
{
    char own[160];

    if (strcmp (name, KEY_SOURCE_SEED) == 0 || deploy_is_master_key (cluster, name))
        return strcmp (node->role, "broker") == 0;
    const char *files[NODE_FILES], *file;
    for (size_t i = node_files (cluster, node, files); i-- > 0;)
        if ((file = node_path_below (cluster->keys_dir, files[i])) &&
            strcmp (file, name) == 0)
            return true;
    if (!deploy_is_secret (cluster, name))
        return strncmp (name, "broker-", 7) == 0 || strncmp (name, "worker-", 7) == 0 ||
               strncmp (name, "user-", 5) == 0;
    name_key (node, own);
    return strcmp (name, own) == 0 ||
           (strcmp (name, "cluster-hmac") == 0 && strcmp (node->role, "broker") == 0);
}

/* Whether HOST may have the file NAME of the keys. */
bool deploy_host_needs_key (const nodes_t *nodes, const char *host, const char *name)
{
    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        if (strcmp (node->config->host, host) == 0 &&
            deploy_needs_key (nodes->cluster, node, name))
            return true;
    return false;
}

/* Whether a link on HOST needs the other clusters that are known here. */
bool deploy_host_needs_clusters (const nodes_t *nodes, const char *host)
{
    char *path = node_path (nodes->cluster->dir, HOST_CLUSTERS, "");
    bool known = access (path, F_OK) == 0, needs = false;

    free (path);
    for (size_t i = 0; i < nodes->n && known; i++)
        needs = needs || (strcmp (nodes->all[i].role, "link") == 0 &&
                          strcmp (nodes->all[i].config->host, host) == 0);
    return needs;
}

/* `tar -c …` of what HOST gets. Returns owned, NULL when the keys cannot be listed.
 * Links are followed only for a host that already stores the master key. */
static char *pack (const host_files_t *files, dfs_error_t *err)
{
    const nodes_t *nodes = files->nodes;
    const char *host = files->host;
    const cluster_t *cluster = nodes->cluster;
    DIR *keys = opendir (cluster->keys_dir);
    if (!keys) {
        fail_errno (err, "%s", cluster->keys_dir);
        return NULL;
    }
    /* The keys of another cluster may include a user's vault keys. */
    char *command = remote_words (
        NULL, WORDS ("tar", "-C", cluster->dir, files->has_master_key ? "-ch" : "-c",
                     "-f", "-", "--exclude", (HOST_CLUSTERS "/*/vault-*"), "--exclude",
                     (HOST_CLUSTERS "/*/master-key"), "--",
                     strrchr (cluster->path, '/') + 1));
    for (const struct dirent *e; (e = readdir (keys));)
        if (deploy_host_needs_key (nodes, host, e->d_name)) {
            char *path = node_path (keys_name (cluster), e->d_name, "");
            command = remote_words (command, WORDS (path));
            free (path);
        }
    if (deploy_host_needs_clusters (nodes, host))
        command = remote_words (command, WORDS (HOST_CLUSTERS));
    closedir (keys);
    return command;
}

/* The programs: TREE/PREFIX here is PREFIX there, and DIR/bin leads to them. */
static void plan_programs (const nodes_t *nodes, const char *prefix, const char *tree,
                           remote_t *r)
{
    char *from = node_path (tree, prefix, "");

    r->input = remote_words (NULL, WORDS ("tar", "-C", from, "-c", "-f", "-", "."));
    r->command =
        remote_words (NULL, WORDS (SH (install_programs), prefix, nodes->cluster->dir));
    free (from);
}

/* Chooses the nodes on HOSTS (N of them; none: all). */
static void choose (nodes_t *nodes, char **hosts, int n)
{
    for (size_t i = 0; i < nodes->n && n; i++)
        nodes->all[i].chosen = false;
    for (int k = 0; k < n; k++) {
        bool found = false;
        for (size_t i = 0; i < nodes->n; i++)
            if (strcmp (nodes->all[i].config->host, hosts[k]) == 0)
                nodes->all[i].chosen = found = true;
        if (!found) {
            tool_error (hosts[k], "no such host in %s", nodes->cluster->path);
            exit (TOOL_EXIT_USAGE);
        }
    }
}

/* A host where a step failed takes no further part. */
static void end_step (nodes_t *nodes, remote_t **all, size_t n)
{
    for (size_t k = 0; k < n; k++)
        for (size_t i = 0; i < nodes->n; i++)
            if ((*all)[k].status &&
                strcmp (nodes->all[i].config->host, (*all)[k].host) == 0)
                nodes->all[i].chosen = false;
    hosts_free (all, n);
}

/* Fills FILES for each chosen host that responds, and sets *STATUS if another does not.
 * Returns an exit status if the local directory is outdated; no host is chosen then. */
static int check_hosts (nodes_t *nodes, const deploy_plan_t *plan, host_files_t *files,
                        int *status)
{
    size_t n;
    char *list = keys_name (nodes->cluster)
                     ? host_files_command (nodes->cluster, !plan->dry_run,
                                           WORDS (SH (list_files)))
                     : NULL;
    remote_t *all = hosts_script (nodes, list, &n);
    int refused = 0;

    if (n > 0)
        remote_run (all, n, LIST_MS);
    for (size_t k = 0; k < n && !refused; k++) {
        dfs_error_t err = {0};
        if (all[k].status) {
            fputs (all[k].answered && all[k].err ? all[k].err : "", stderr);
            tool_worst (status, all[k].answered ? all[k].status : TOOL_EXIT_FAILED);
            continue;
        }
        *files = (host_files_t){.nodes = nodes,
                                .host = all[k].host,
                                .force = plan->force,
                                .dry_run = plan->dry_run};
        if (host_files_check (files++, &all[k], &err) == DFS_OK)
            continue;
        /* For a mere check, a host without a valid reply is like an unreachable one. */
        tool_worst (plan->only_files && err.code == DFS_EPROTO ? status : &refused,
                    tool_fail (all[k].host, &err));
    }
    end_step (nodes, &all, n);
    if (!refused && !plan->only_files)
        refused = preflight_hosts (nodes, PREFLIGHT_ONLY_KEPT);
    for (size_t i = 0; refused && i < nodes->n; i++)
        nodes->all[i].chosen = false;
    return refused;
}

int deploy_check (const char *dir)
{
    nodes_t *nodes = nodes_new (dir, NULL, 0, false);
    host_files_t *files = memory_zalloc (nodes->n * sizeof *files);
    int unreachable = 0; /* such a host is checked again before it gets any file */

    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].chosen =
            i < nodes->cluster->n_brokers && keys_name (nodes->cluster);
    const int status =
        check_hosts (nodes, &(deploy_plan_t){.only_files = true}, files, &unreachable);
    free (files);
    nodes_destroy (&nodes);
    return status;
}

/* Copies the programs if FILES is NULL, and otherwise the configuration and keys. */
static int copy (nodes_t *nodes, const deploy_plan_t *plan, const host_files_t *files)
{
    dfs_error_t err = {0};
    size_t n;
    remote_t *all = hosts_script (nodes, NULL, &n);

    for (size_t k = 0; k < n; k++) {
        if (!files) {
            plan_programs (nodes, plan->prefix, plan->tree ? plan->tree : "", &all[k]);
            continue;
        }
        while (strcmp (files->host, all[k].host) != 0)
            files++;
        all[k].command = remote_words (
            host_files_command (nodes->cluster, false, WORDS (SH (install_files))),
            WORDS (files->state));
        if (!(all[k].input = pack (files, &err)))
            exit (tool_fail (NULL, &err));
    }
    const int status = n ? hosts_run (all, n, COPY_MS) : 0;
    end_step (nodes, &all, n);
    return status;
}

static int mark_here (const nodes_t *nodes, bool again)
{
    int status = 0;
    for (size_t i = 0; i < nodes->n; i++) {
        const node_t *node = &nodes->all[i];
        dfs_error_t err = {0};
        if (!node->chosen || !node->local)
            continue;
        if (seed_marks (nodes->cluster, node->role, node->config, again, &err) < 0)
            tool_worst (&status, tool_fail (node->config->name, &err));
        io_mkdir (nodes->cluster->log_dir, 0755, NULL);
    }
    return status;
}

int deploy_mark (const nodes_t *nodes, bool again)
{
    int status = mark_here (nodes, again);

    tool_worst (&status, hosts_do (nodes, NULL, "mark", again ? "--new" : "", "",
                                   DEPLOY_MARK_MS));
    return status;
}

int deploy_files (nodes_t *nodes, const deploy_plan_t *plan)
{
    const cluster_t *cluster = nodes->cluster;
    int status = 0;
    if (!keys_name (cluster)) {
        tool_error (cluster->keys_dir,
                    "cannot deploy a keys directory that is outside %s: copy the "
                    "configuration and keys to the hosts manually",
                    cluster->dir);
        exit (TOOL_EXIT_USAGE);
    }
    host_files_t *files = memory_zalloc (nodes->n * sizeof *files);
    const int refused = check_hosts (nodes, plan, files, &status);
    if (!plan->dry_run && plan->prefix)
        tool_worst (&status, copy (nodes, plan, NULL));
    if (!plan->dry_run)
        tool_worst (&status, copy (nodes, plan, files));
    free (files);
    return refused ? refused : status;
}

int deploy_hosts (nodes_t *nodes, const deploy_plan_t *plan)
{
    int status = hosts_any (nodes) ? deploy_files (nodes, plan) : 0;
    size_t n;

    if (plan->dry_run)
        return status;
    tool_worst (&status, mark_here (nodes, false));
    remote_t *all = hosts_plan (nodes, NULL, "mark", "", "", &n);
    int rc = n ? hosts_run (all, n, DEPLOY_MARK_MS) : 0;
    for (size_t k = 0; k < n; k++)
        if (all[k].status == 0)
            tool_say ("%s: deployed\n", all[k].host);
    tool_worst (&status, rc);
    hosts_free (&all, n);
    return status;
}

int verb_deploy (tool_call_t *call)
{
    deploy_plan_t plan = *TOOL_ARGS (call, deploy_plan_t);

    if (plan.prefix && *plan.prefix != '/')
        tool_usage ("--prefix: '%s' is not an absolute path", plan.prefix);
    if (plan.tree && !plan.prefix)
        tool_usage ("--from requires --prefix");
    nodes_t *nodes = nodes_new (call->operands[0], NULL, 0, false);
    choose (nodes, call->operands + 1, call->n - 1);
    int status = deploy_hosts (nodes, &plan);
    nodes_destroy (&nodes);
    return status;
}
