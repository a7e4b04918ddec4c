/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "check", and the checks with which other commands begin. Each host
 * receives the configuration in the request, because it has not been deployed
 * yet. */
#include "client/cluster/service/preflight.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cluster/hosts.h"
#include "client/cluster/service/commands.h"
#include "client/cluster/service/host_mode.h"
#include "common/memory.h"
#include "config.h"
#include "msgs/config/cluster_settings.h"
#include "msgs/config/disk_guard.h"

enum { CHECK_MS = 180000, CLOCK_TOLERANCE_S = 10 };

typedef struct verdict {
    unsigned flags;
    exchange_t *hosts;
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
    if (k == self->n_hosts || !self->hosts[k].unreachable)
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

static void read_findings (verdict_t *self, const char *host, json_t *findings)
{
    for (size_t i = 0; i < json_array_size (findings); i++) {
        const char *kind, *message, *peer = NULL;
        dfs_error_t err;

        if (exchange_read (json_array_get (findings, i), &err, "{s:s, s:s, s?s}",
                           "kind", &kind, "text", &message, "peer", &peer) < 0)
            report (self, host, true, err.text);
        else if (peer)
            report_peer (self, host, peer, message);
        else if (strcmp (kind, "used") == 0)
            *(strcmp (message, "broker") == 0 ? &self->has_metadata
                                              : &self->has_chunks) = true;
        else if (strcmp (kind, "abandon") == 0)
            report (self, host, self->flags & PREFLIGHT_KEEP_DATA, message);
        else if (strcmp (kind, "fatal") == 0)
            report (self, host, true, message);
        else if (strcmp (kind, "warning") == 0)
            report (self, host, false, message);
        else if (strcmp (kind, "error") == 0 ||
                 (strcmp (kind, "label") == 0 && !(self->flags & PREFLIGHT_NEW_DISKS)))
            report (self, host, !(self->flags & PREFLIGHT_SERVING), message);
    }
}

static void read_reply (verdict_t *self, exchange_t *host)
{
    const bool only_kept = self->flags & PREFLIGHT_ONLY_KEPT;
    const char *version;
    json_t *findings;
    json_int_t clock;

    if (host->reply &&
        exchange_read (host->reply, &host->err, "{s:s, s:I, s:o}", "version", &version,
                       "clock", &clock, "findings", &findings) == DFS_OK) {
        read_findings (self, host->host, findings);
        if (!only_kept)
            report_clock (self, host->host, clock);
        if (strcmp (version, PACKAGE_VERSION) != 0)
            fail (&host->err, DFS_EVERSION,
                  "the host has dfs %s: install dfs " PACKAGE_VERSION " there",
                  version);
    }
    if (host->err.code == DFS_EVERSION && !only_kept)
        report (self, host->host, !(self->flags & PREFLIGHT_ANY_VERSION),
                host->err.text);
    else if (host->err.code && host->err.code != DFS_EVERSION)
        report (self, host->host, true, host->err.text);
}

static void check_other_hosts (verdict_t *self, const nodes_t *nodes)
{
    const bool only_kept = self->flags & PREFLIGHT_ONLY_KEPT;
    char *dump = settings_dump (nodes->cluster);
    json_t *request =
        json_pack ("{s:o, s:o, s:b, s:b}", "config", json_string_nocheck (dump),
                   "origin", json_string_nocheck (nodes->cluster->dir), "only_kept",
                   only_kept, "inherited", (self->flags & PREFLIGHT_INHERITED) != 0);
    size_t n;

    self->hosts = exchange_plan (nodes, only_kept ? "worker" : NULL, &n);
    for (exchange_t *host = self->hosts; host < self->hosts + n; host++) {
        json_object_update (host->request, request);
        if (node_runs_here (nodes->cluster, host->host))
            json_decref (host->request);
        else
            self->hosts[self->n_hosts++] = *host;
    }
    if (!only_kept)
        tool_say ("checking %zu host%s\n", self->n_hosts,
                  self->n_hosts == 1 ? "" : "s");
    self->begun = time (NULL);
    exchange_run (nodes->cluster, "check", self->hosts, self->n_hosts, CHECK_MS);
    self->ended = time (NULL);
    for (size_t i = 0; i < self->n_hosts; i++)
        read_reply (self, &self->hosts[i]);
    json_decref (request);
    free (dump);
}

static void check_this_machine (const nodes_t *nodes, json_t *findings)
{
    const cluster_t *cluster = nodes->cluster;
    const node_t *loopback = NULL, *elsewhere = NULL, *local = NULL;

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
        host_finding (findings, "error",
                      "%s has a loopback address as its 'host' or 'bind', which other "
                      "hosts cannot reach",
                      loopback->config->name);
    if (cluster->service_dir && host_mode_is_hidden (cluster->service_dir))
        host_finding (findings, "error",
                      "a service cannot use %s: set 'service-directory' to a path "
                      "such as " HOST_SERVICE_DIR,
                      cluster->service_dir);
    if (local && cluster->service_dir) {
        char *command = remote_script (cluster, WORDS (SH (print_obstacle))), *obstacle;
        const int rc =
            remote_here (WORDS ("/bin/sh", "-c", command), CHECK_MS, &obstacle, NULL);
        host_check_service (obstacle, rc < 0, findings);
        free (obstacle);
        free (command);
    }
    host_check_nodes (nodes, host_mode_is_service (cluster) ? DISK_GUARD_SERVICE : 0,
                      findings);
    if (elsewhere)
        host_check_peers (nodes, findings);
}

int preflight_hosts (nodes_t *nodes, unsigned flags)
{
    verdict_t self = {.flags = flags};
    json_t *findings = json_array ();

    if (hosts_any (nodes) && !(flags & PREFLIGHT_LOCAL))
        check_other_hosts (&self, nodes);
    host_check_kept (nodes, findings);
    if (!(flags & PREFLIGHT_ONLY_KEPT))
        check_this_machine (nodes, findings);
    read_findings (&self, "this machine", findings);
    json_decref (findings);
    if ((flags & PREFLIGHT_KEEP_DATA) && self.failures == 0 && self.has_chunks &&
        !self.has_metadata)
        report (&self, NULL, true,
                "the workers have data, but the brokers would start without metadata: "
                "mount the brokers' disks, or run 'dfs-cluster recover'");
    exchange_free (self.hosts, self.n_hosts);
    if (self.failures > 0)
        tool_error (NULL, "%zu check%s failed", self.failures,
                    self.failures == 1 ? "" : "s");
    return self.failures > 0 ? TOOL_EXIT_FAILED : 0;
}

/* --- the command --- */

int verb_check (tool_call_t *call)
{
    const bool here = TOOL_ARGS (call, here_args_t)->here;

    nodes_t *nodes =
        nodes_new (call->operands[0], call->operands + 1, call->n - 1, here);
    const int status = preflight_hosts (nodes, 0);
    if (status == 0)
        tool_say ("all checks passed\n");
    nodes_destroy (&nodes);
    return status;
}
