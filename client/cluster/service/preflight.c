/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "check", and the checks with which other commands begin. Each host
 * receives the configuration on its standard input, because it has not been deployed
 * yet. */
#include "client/cluster/service/preflight.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cluster/hosts.h"
#include "client/cluster/service/commands.h"
#include "client/cluster/service/host_mode.h"
#include "common/io.h"
#include "common/memory.h"
#include "config.h"
#include "msgs/config/cluster_settings.h"

enum { CHECK_MS = 180000, CLOCK_TOLERANCE_S = 10 };

typedef struct verdict {
    unsigned flags;
    remote_t *hosts;
    size_t n_hosts, failures;
    bool has_metadata, has_chunks;
    time_t begun, ended;
} verdict_t;

static void report (verdict_t *self, const char *host, bool fails, const char *message)
{
    char *shown = tool_shown (message);

    tool_error (host, "%s%s", fails ? "" : "warning: ", shown);
    self->failures += fails;
    free (shown);
}

/* Another host may be down on purpose, unless it has just responded over ssh. */
static void report_peer (verdict_t *self, const char *host, const char *peer,
                         const char *message)
{
    size_t k = 0;

    while (k < self->n_hosts && strcmp (self->hosts[k].host, peer) != 0)
        k++;
    if (k == self->n_hosts || self->hosts[k].answered)
        report (self, host,
                (k < self->n_hosts || node_is_local (peer)) &&
                    !(self->flags & PREFLIGHT_SERVING),
                message);
}

static void report_clock (verdict_t *self, const char *host, long long seconds)
{
    const long long ahead = seconds - self->ended, behind = self->begun - seconds;
    char message[128];

    snprintf (message, sizeof message,
              "its clock is %lld s %s that of this machine: run NTP on both",
              ahead > 0 ? ahead : behind, ahead > 0 ? "ahead of" : "behind");
    if (ahead > CLOCK_TOLERANCE_S || behind > CLOCK_TOLERANCE_S)
        report (self, host, !(self->flags & PREFLIGHT_SERVING), message);
}

static void read_findings (verdict_t *self, const char *host, char *findings)
{
    for (char *message; (message = strsep (&findings, "\n"));) {
        const char *kind = strsep (&message, " ");
        if (!message)
            continue;
        if (*kind == '@')
            report_peer (self, host, kind + 1, message);
        else if (strcmp (kind, "used") == 0)
            *(strcmp (message, "broker") == 0 ? &self->has_metadata
                                              : &self->has_chunks) = true;
        else if (strcmp (kind, "abandon") == 0)
            report (self, host, self->flags & PREFLIGHT_KEEP_DATA, message);
        else if (strcmp (kind, "clock") == 0)
            report_clock (self, host, strtoll (message, NULL, 10));
        else if (strcmp (kind, "version") == 0)
            report (self, host, !(self->flags & PREFLIGHT_ANY_VERSION), message);
        else if (strcmp (kind, "warning") == 0)
            report (self, host, false, message);
        else if (strcmp (kind, "error") == 0 ||
                 (strcmp (kind, "label") == 0 && !(self->flags & PREFLIGHT_NEW_DISKS)))
            report (self, host, !(self->flags & PREFLIGHT_SERVING), message);
    }
}

#define CHECK_SERVICE                                                                  \
    "test -z \"$why\" || echo \"error cannot use systemd, because $why; to run the "   \
    "nodes "                                                                           \
    "without systemd, delete 'service-directory' in cluster.cfg\"; "

static char *host_command (const nodes_t *nodes, const char *host)
{
    char *origin = tool_quoted (nodes->cluster->dir), *script = NULL;
    size_t len;
    FILE *file = open_memstream (&script, &len);

    if (!file)
        abort ();
    fprintf (file,
             "config=$(cat); printf '\\0'; echo clock $(date +%%s); "
             "found=$(dfs-cluster --version 2>/dev/null) || found='no dfs'; "
             "test \"${found##* }\" = " PACKAGE_VERSION
             " || exec echo \"version the host has $found: install dfs " PACKAGE_VERSION
             " there\"; " CHECK_SERVICE
             "printf '%%s\\n' \"$config\" | dfs-cluster check --here %s",
             origin);
    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        if (node->chosen && strcmp (node->config->host, host) == 0)
            fprintf (file, " %s", node->config->name);
    fclose (file);
    char *command = remote_script (nodes->cluster, script);
    free (script);
    free (origin);
    return command;
}

static void check_other_hosts (verdict_t *self, const nodes_t *nodes)
{
    char *dump = settings_dump (nodes->cluster);
    char *path =
        memory_printf ("%s/check%d.cfg", nodes->cluster->run_dir, (int)getpid ());
    char *quoted = tool_quoted (path);
    dfs_error_t err = {0};

    io_mkdir (nodes->cluster->run_dir, 0755, NULL);
    if (io_replace (path, dump, strlen (dump), 0600, &err) < 0)
        exit (tool_fail (NULL, &err));
    self->hosts = hosts_plan (nodes, NULL, "", "", "", &self->n_hosts);
    for (remote_t *host = self->hosts; host < self->hosts + self->n_hosts; host++) {
        free (host->command);
        host->command = host_command (nodes, host->host);
        host->input = memory_printf ("cat %s", quoted);
    }
    tool_say ("checking %zu host%s\n", self->n_hosts, self->n_hosts == 1 ? "" : "s");
    self->begun = time (NULL);
    remote_run (self->hosts, self->n_hosts, CHECK_MS);
    self->ended = time (NULL);
    for (const remote_t *host = self->hosts; host < self->hosts + self->n_hosts;
         host++) {
        char *start = host->out ? memchr (host->out, 0, host->out_len) : NULL;
        if (start)
            read_findings (self, host->host, start + 1);
        if (host->status && host->answered && host->err)
            fprintf (stderr, "%s: %s", host->host, host->err);
        self->failures += host->status != 0;
    }
    unlink (path);
    free (quoted);
    free (path);
    free (dump);
}

static void check_this_machine (verdict_t *self, const nodes_t *nodes)
{
    const cluster_t *cluster = nodes->cluster;
    const node_t *loopback = NULL, *elsewhere = NULL, *local = NULL;
    char *findings = NULL, *obstacle = NULL;
    size_t len;
    FILE *file = open_memstream (&findings, &len);

    if (!file)
        abort ();
    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++) {
        const cluster_node_t *config = node->config;
        if (config->n_data &&
            (cluster_is_loopback (config->host) || cluster_is_loopback (config->bind)))
            loopback = node;
        if (node->chosen && node->local)
            local = node;
        if (node->chosen && !node_is_local (config->host))
            elsewhere = node;
    }
    if (loopback && elsewhere)
        fprintf (file,
                 "error %s has a loopback address as its 'host' or 'bind', which other "
                 "hosts cannot reach\n",
                 loopback->config->name);
    if (cluster->service_dir && host_mode_is_hidden (cluster->service_dir))
        fprintf (file,
                 "error a service cannot use %s: set 'service-directory' to a path "
                 "such as " HOST_SERVICE_DIR "\n",
                 cluster->service_dir);
    if (local && cluster->service_dir) {
        remote_here (remote_script (cluster, CHECK_SERVICE), CHECK_MS, &obstacle, NULL);
        fputs (obstacle, file);
    }
    host_check_nodes (nodes, host_mode_is_service (cluster), file);
    if (elsewhere)
        host_check_peers (nodes, file);
    fclose (file);
    read_findings (self, "this machine", findings);
    free (findings);
    free (obstacle);
}

int preflight_hosts (nodes_t *nodes, unsigned flags)
{
    verdict_t self = {.flags = flags};

    if (hosts_any (nodes))
        check_other_hosts (&self, nodes);
    check_this_machine (&self, nodes);
    if ((flags & PREFLIGHT_KEEP_DATA) && self.failures == 0 && self.has_chunks &&
        !self.has_metadata)
        report (&self, NULL, true,
                "the workers have data, but the brokers would start without metadata: "
                "mount the brokers' disks, or run 'dfs-cluster recover'");
    hosts_free (&self.hosts, self.n_hosts);
    if (self.failures > 0)
        tool_error (NULL, "%zu check%s failed", self.failures,
                    self.failures == 1 ? "" : "s");
    return self.failures > 0 ? TOOL_EXIT_FAILED : 0;
}

/* --- the command --- */

/* Takes PATH. */
static void set_path (char **field, char *path)
{
    free (*field);
    *field = path;
}

static void relocate (char **path, const char *from, const char *to)
{
    const char *rest = *path ? node_path_below (from, *path) : NULL;

    if (rest)
        set_path (path, node_path (to, rest, ""));
}

/* The configuration on standard input has the paths of the directory ORIGIN. The
 * environment comes from remote_script. */
static int check_here (const char *origin, char **names, int n)
{
    const char *dir = getenv ("dir"), *mode = getenv ("mode");
    dfs_error_t err = {0};

    if (!dir || !mode)
        tool_usage ("--here is for internal use");
    cluster_t *cluster = cluster_load ("/dev/stdin", &err);
    if (!cluster)
        return tool_fail (NULL, &err);
    set_path (&cluster->dir, memory_strdup (dir));
    set_path (&cluster->path, node_path (dir, "cluster.cfg", ""));
    set_path (&cluster->run_dir, node_path (dir, "run", ""));
    relocate (&cluster->keys_dir, origin, dir);
    nodes_t nodes = {.cluster = cluster, .n = cluster_members (cluster), .here = true};
    nodes.all = memory_zalloc (nodes.n * sizeof *nodes.all);
    for (size_t i = 0; i < nodes.n; i++) {
        node_t *node = &nodes.all[i];
        cluster_node_t *config =
            (cluster_node_t *)(uintptr_t)cluster_member (cluster, i, &node->role);
        node->config = config;
        for (int k = 0; k < n; k++)
            node->local = node->chosen |= strcmp (names[k], config->name) == 0;
        for (size_t k = 0; k < config->n_data; k++)
            relocate (&config->data[k], origin, dir);
        relocate (&config->index, origin, dir);
        relocate (&config->gateway.certificate, origin, dir);
        relocate (&config->gateway.certificate_key, origin, dir);
        relocate (&config->bucket.credentials, origin, dir);
        relocate (&config->bucket.ca, origin, dir);
    }
    host_check_nodes (&nodes, strcmp (mode, "plain") != 0, stdout);
    host_check_peers (&nodes, stdout);
    free (nodes.all);
    cluster_destroy (&cluster);
    return 0;
}

int verb_check (tool_call_t *call)
{
    const bool here = TOOL_ARGS (call, here_args_t)->here;

    if (here)
        return check_here (call->operands[0], call->operands + 1, call->n - 1);
    nodes_t *nodes =
        nodes_new (call->operands[0], call->operands + 1, call->n - 1, false);
    const int status = preflight_hosts (nodes, 0);
    if (status == 0)
        tool_say ("all checks passed\n");
    nodes_destroy (&nodes);
    return status;
}
