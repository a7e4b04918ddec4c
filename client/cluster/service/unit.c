/* SPDX-License-Identifier: MPL-2.0 */
/* The installed units are the same for every cluster. A drop-in for each node adds the
 * paths that follow from cluster.cfg. */
#include "client/cluster/service/unit.h"

#include <ctype.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "client/cluster/membership/host_files.h"
#include "client/cluster/program.h"
#include "client/cluster/remote.h"
#include "client/cluster/seed.h"
#include "client/tool/tool.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/config/disk_guard.h"

#define UNIT          "dfs-%s@%s.service"
#define UNIT_OF(node) (node)->role, (node)->config->name
#define DROP_INS      "/etc/systemd/system/" UNIT ".d"
#define DROP_IN       DROP_INS "/10-dfs-cluster.conf"

enum { CONTROL_MS = 120000, TEXT_MAX = 1024 * 1024, UNIT_MAX = 256 };

/* The result is valid until the end of the caller's block. */
#define NAME_OF(node) unit_name (node, (char[UNIT_MAX]){0})

static const char *unit_name (const node_t *node, char name[UNIT_MAX])
{
    snprintf (name, UNIT_MAX, UNIT, UNIT_OF (node));
    return name;
}

#define SYSTEMCTL(...) WORDS ("systemctl", "--no-ask-password", "-q", __VA_ARGS__)

int unit_control (const node_t *node, const char *action, dfs_error_t *err)
{
    return remote_here (SYSTEMCTL (action, NAME_OF (node)), CONTROL_MS, NULL, err);
}

int unit_stop (const node_t *node, bool wait, dfs_error_t *err)
{
    return remote_here (SYSTEMCTL ("stop", NAME_OF (node), wait ? NULL : "--no-block"),
                        CONTROL_MS, NULL, err);
}

pid_t unit_pid (const node_t *node)
{
    char *text = NULL;

    remote_here (WORDS ("systemctl", "show", "-P", "MainPID", NAME_OF (node)),
                 CONTROL_MS, &text, NULL);
    const pid_t pid = (pid_t)strtol (text, NULL, 10);
    free (text);
    return pid;
}

bool unit_supervises (const node_t *node, pid_t pid)
{
    return unit_pid (node) == pid && unit_control (node, "is-enabled", NULL) == 0;
}

int unit_start (const node_t *node, unsigned timeout_ms, dfs_error_t *err)
{
    char since[32], match[UNIT_MAX], *log = NULL;

    snprintf (since, sizeof since, "@%lld", (long long)time (NULL));
    const int rc =
        remote_here (SYSTEMCTL ("start", NAME_OF (node)), timeout_ms, NULL, err);
    if (rc == 0)
        return DFS_OK;
    snprintf (match, sizeof match, "_SYSTEMD_UNIT=" UNIT, UNIT_OF (node));
    remote_here (WORDS ("journalctl", "--sync"), CONTROL_MS, NULL, NULL);
    remote_here (WORDS ("journalctl", "-q", "-o", "cat", "-n", "1", "-S", since, match),
                 CONTROL_MS, &log, NULL);
    log[strcspn (log, "\n")] = 0;
    fail (err, rc, UNIT " has not started%s%.350s", UNIT_OF (node),
          *log ? ": " : "; see 'systemctl status' on its host", program_reason (log));
    free (log);
    return rc;
}

FILE *unit_journal (const nodes_t *nodes, bool follow, long lines, subprocess_t *run)
{
    char word[UNIT_MAX];
    bool any = false;
    int ends[2];

    snprintf (word, sizeof word, lines < 0 ? "all" : "%ld", lines);
    char *command = remote_words (NULL, WORDS ("journalctl", "-qa", "-o", "cat", "-n",
                                               word, follow ? "-f" : NULL));
    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        if (node->chosen && node->local) {
            snprintf (word, sizeof word, "_SYSTEMD_UNIT=" UNIT, UNIT_OF (node));
            command = remote_words (command, WORDS (word));
            any = true;
        }
    if ((any = any && pipe2 (ends, O_CLOEXEC) == 0)) {
        *run =
            (subprocess_t){.argv = WORDS ("/bin/sh", "-c", command), .out.fd = ends[1]};
        process_start (run, NULL);
        close (ends[1]);
    }
    free (command);
    return any ? fdopen (ends[0], "r") : NULL;
}

/* --- ownership --- */

/* A failed or read-only disk must not keep a worker from starting with its other disks,
 * so the result is ignored. A node reports each file that it cannot open. */
static void give (const char *options, const char *path)
{
    remote_here (WORDS ("chown", options, "dfs:dfs", "--", path), CONTROL_MS, NULL,
                 NULL);
}

/* Gives away PATH and its parents, if it is in the cluster's directory. */
static void give_inside (const cluster_t *cluster, const char *path)
{
    if (!node_path_below (cluster->dir, path) || access (path, F_OK) < 0)
        return;
    char *parent = memory_strdup (path);
    give ("-hR", path);
    for (*strrchr (parent, '/') = 0; node_path_below (cluster->dir, parent);
         *strrchr (parent, '/') = 0)
        give ("-h", parent);
    free (parent);
}

/* The sandbox can allow only a directory that exists. A missing parent may mean that
 * the SSD is not mounted, so it is not created. A directory with other files keeps its
 * owner. */
static void give_index (const cluster_t *cluster, const char *path)
{
    const char *name;

    io_mkdir (path, 0700, NULL);
    if (node_path_below (cluster->dir, path)) {
        give_inside (cluster, path);
        return;
    }
    DIR *dir = opendir (path);
    bool foreign = !dir;
    while (dir && io_next_name (dir, &name, NULL) == 1)
        if (strspn (name, "0123456789abcdef") == 32) {
            char *index = node_path (path, name, "");
            give ("-hR", index);
            free (index);
        } else {
            foreign |= name[0] != '.' && strcmp (name, "lost+found") != 0;
        }
    if (dir)
        closedir (dir);
    if (!foreign)
        give ("--dereference", path);
}

void unit_own_files (const cluster_t *cluster, const node_t *node)
{
    const cluster_node_t *config = node->config;
    char *clusters = node_path (cluster->dir, HOST_CLUSTERS, "");
    const char *files[NODE_FILES];

    io_mkdir (cluster->run_dir, 0755, NULL);
    if (strcmp (node->role, "link") == 0)
        io_mkdir (clusters, 0700, NULL);
    give_inside (cluster, cluster->path);
    give_inside (cluster, cluster->keys_dir);
    give_inside (cluster, cluster->run_dir);
    give_inside (cluster, clusters);
    /* A broker could replace a subdirectory of the keys with a link. */
    for (size_t i = node_files (cluster, node, files); i-- > 0;)
        if (!node_path_below (cluster->keys_dir, files[i]))
            give_inside (cluster, files[i]);
    for (size_t i = 0; i < config->n_data; i++) {
        char *real = realpath (config->data[i], NULL);
        if (real && seed_has_mark (cluster, node->role, config, i, NULL) == 1) {
            give_inside (cluster, config->data[i]);
            if (!node_path_below (cluster->dir, real))
                give ("-hR", real);
        }
        free (real);
    }
    if (config->index)
        give_index (cluster, config->index);
    free (clusters);
}

/* --- the drop-in --- */

/* Prints the rest of a quoted word, and ends the line. */
static void print_escaped (FILE *file, const char *path)
{
    for (; *path; path++)
        fprintf (file, "%s%c",
                 *path == '%'             ? "%"
                 : strchr ("\"\\", *path) ? "\\"
                                          : "",
                 *path);
    fputs ("\"\n", file);
}

static void print_path (FILE *file, const char *setting, const char *path)
{
    fprintf (file, "%s=\"-", setting);
    print_escaped (file, path);
}

/* systemd skips a missing path, but fails the start if a path has an I/O error. SETTING
 * therefore names links to the disks that respond. The links exist only during a start,
 * because systemd builds the sandbox again for each command, such as a reload. */
static void print_disks (FILE *file, const char *setting, const node_t *unit,
                         const cluster_node_t *owner)
{
    for (size_t i = 0; i < owner->n_data + (owner->index != NULL); i++) {
        char *link = memory_printf ("/run/dfs-%s-%s/%s.disk%zu", UNIT_OF (unit),
                                    owner->name, i + 1);
        fprintf (file,
                 "ExecStartPre=+:/bin/sh -c 'test ! -e \"$1\" || ln -sT \"$1\" $0' "
                 "%s \"",
                 link);
        print_escaped (file, i < owner->n_data ? owner->data[i] : owner->index);
        print_path (file, setting, link);
        fprintf (file, "ExecStartPost=/bin/rm -f %s\n", link);
        free (link);
    }
}

/* Orders the node after every mount unit that could hold PATH. RequiresMountsFor= would
 * keep a worker from starting when one of its disks is dead. */
static void print_mounts (FILE *file, const char *path)
{
    char unit[240];
    size_t len = 0;

    for (const char *at = path + 1; at[-1] && len + 5 < sizeof unit; at++)
        if (*at == '/' || !*at) {
            fprintf (file, "After=%.*s.mount\n", (int)len, unit);
            unit[len++] = '-';
        } else if (isalnum ((unsigned char)*at) || strchr (len ? ":_." : ":_", *at))
            unit[len++] = *at;
        else
            len += (size_t)snprintf (unit + len, 5, "\\x%02x", (unsigned char)*at);
}

/* A gateway serves the network, so it must not see the other nodes' data or secrets. */
static void print_hidden (FILE *file, const cluster_t *cluster, const node_t *gateway)
{
    const cluster_node_t *other;

    if (cluster->master_key_file)
        print_path (file, "InaccessiblePaths", cluster->master_key_file);
    for (size_t i = 0; (other = cluster_member (cluster, i, NULL)); i++) {
        if (strcasecmp (other->host, gateway->config->host) != 0)
            continue;
        print_disks (file, "InaccessiblePaths", gateway, other);
        if (other->bucket.credentials)
            print_path (file, "InaccessiblePaths", other->bucket.credentials);
    }
}

/* Root acts on cluster.cfg, so the drop-in keeps the nodes from changing that file. */
static char *drop_in_text (const cluster_t *cluster, const node_t *node)
{
    const cluster_node_t *config = node->config;
    char *text = NULL, *clusters = node_path (cluster->dir, HOST_CLUSTERS, "");
    size_t len;
    FILE *file = open_memstream (&text, &len);

    if (!file)
        abort ();
    fputs ("# dfs-cluster writes this file. Add your settings with 'systemctl edit'.\n"
           "[Unit]\n",
           file);
    /* A missing directory on the system disk was deleted, and is not merely unmounted.
     */
    struct stat dir, system;
    if (stat (cluster->dir, &dir) == 0 && stat ("/var/lib", &system) == 0 &&
        dir.st_dev == system.st_dev)
        fputs ("ConditionPathExists=" SYSCONFDIR "/dfs/cluster.cfg\n", file);
    print_mounts (file, cluster->dir);
    for (size_t i = 0; i < config->n_data; i++)
        print_mounts (file, config->data[i]);
    if (config->index)
        print_mounts (file, config->index);
    fputs ("[Service]\nStateDirectory=\nConfigurationDirectory=\n", file);
    print_path (file, "ReadWritePaths", cluster->run_dir);
    print_disks (file, "ReadWritePaths", node, config);
    if (strcmp (node->role, "broker") == 0) {
        print_path (file, "ReadWritePaths", cluster->keys_dir);
        print_path (file, "ReadWritePaths", cluster->log_dir); /* for the alarm */
    } else if (strcmp (node->role, "link") == 0)
        print_path (file, "ReadWritePaths", clusters);
    else if (strcmp (node->role, "gateway") == 0)
        print_hidden (file, cluster, node);
    fclose (file);
    free (clusters);
    return text;
}

int unit_install (const cluster_t *cluster, const node_t *node, dfs_error_t *err)
{
    char *dir = memory_printf (DROP_INS, UNIT_OF (node));
    char *path = memory_printf (DROP_IN, UNIT_OF (node));
    char *text = drop_in_text (cluster, node);
    void *old = NULL;
    size_t len;
    int rc = DFS_OK;

    unit_own_files (cluster, node);
    mkdir (dir, 0755);
    if (io_slurp (path, TEXT_MAX, &old, &len, NULL) < 0 || strcmp (old, text) != 0)
        rc = io_replace (path, text, strlen (text), 0644, err);
    if (rc == 0) /* this also makes systemd read the drop-in */
        rc = unit_control (node, "enable", err);
    if (rc == 0)
        io_sync_dir ("/etc/systemd/system/multi-user.target.wants", NULL);
    free (old);
    free (text);
    free (path);
    free (dir);
    return rc;
}

char *unit_removal (const cluster_t *cluster, const node_t *node)
{
    char record[UNIT_MAX], drop_in[2 * UNIT_MAX];

    snprintf (record, sizeof record, "%s" DISK_RECORD, node->config->name);
    snprintf (drop_in, sizeof drop_in, DROP_IN, UNIT_OF (node));
    return remote_script (cluster,
                          WORDS (SH (retire_node), record, NAME_OF (node), drop_in));
}
