/* SPDX-License-Identifier: MPL-2.0 */
/* Scans all hosts in parallel, and then inspects each broker that has files. Unless
 * the brokers are serving, each one also replays its log, to show whether it could. */
#include "client/cluster/recovery/sources.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cluster/hosts.h"
#include "client/lib/dfs.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "common/net/resolve.h"
#include "common/net/tcp_probe.h"
#include "msgs/backup/backup.h"

#define VERB "resurrect" /* hosts with an earlier release know only this name */
enum { SCAN_MS = 600000, LEADER_MS = 5000, PROBE_MS = 2000 };
enum { STATUS_NOT_FOUND = 3, STATUS_DAMAGED = 7, STATUS_NO_PROGRAM = 127 };

remote_t sources_step (nodes_t *nodes, const node_t *node, const char *options,
                       uint64_t before)
{
    char limited[160];
    size_t n;

    snprintf (limited, sizeof limited, "%s --before %" PRIu64, options, before);
    options = before ? limited : options;
    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].chosen = &nodes->all[i] == node;
    if (node->local)
        return (remote_t){.command = hosts_local_command (nodes, VERB, options)};
    remote_t *all = hosts_plan (nodes, NULL, VERB, options, "", &n), one = *all;
    free (all);
    return one;
}

/* Returns the text after the first KEY in the output, or an empty string. */
static const char *text_after (const remote_t *host, const char *key)
{
    const char *at = host->out ? strstr (host->out, key) : NULL;

    return at ? at + strlen (key) : "";
}

static uint64_t number_after (const remote_t *host, const char *key)
{
    return strtoull (text_after (host, key), NULL, 10);
}

static void print_errors (const remote_t *host)
{
    if (host->answered && host->err)
        fputs (host->err, stderr);
}

/* A reinstalled host may still have its data disks, so it does not count as empty. */
static void print_scan_errors (const cluster_t *cluster, const remote_t *host)
{
    const bool no_program = host->status == STATUS_NO_PROGRAM;

    if (!host->host || (!no_program && host->status != STATUS_NOT_FOUND))
        print_errors (host);
    else
        tool_error (host->host,
                    "this host lacks %s; if it was reinstalled, %srun 'dfs-cluster "
                    "deploy %s %s'",
                    no_program ? "dfs" : "the configuration",
                    no_program ? "install the packages and " : "", cluster->dir,
                    host->host);
}

static void read_scan (finding_t *found, const remote_t *host)
{
    const char *name = found->node->config->name;
    const size_t len = strlen (name);

    if (host->status != 0)
        found->state = host->answered ? FOUND_ERROR : FOUND_UNREACHABLE;
    for (const char *line = host->status ? NULL : host->out; line;
         line = strchr (line, '\n')) {
        line += *line == '\n';
        if (strncmp (line, name, len) != 0)
            continue;
        found->has_files |= strncmp (line + len, " log ", 5) == 0;
        if (strncmp (line + len, " names ", 7) == 0)
            found->ends[0] = strtoull (line + len + 7, NULL, 10);
        if (strncmp (line + len, " previous ", 10) == 0)
            found->ends[1] = strtoull (line + len + 10, NULL, 10);
    }
}

static void scan_hosts (sources_t *self)
{
    nodes_t *nodes = self->nodes;
    size_t n;
    remote_t *all = hosts_plan (nodes, NULL, VERB, "--look", "", &n);
    char *here = hosts_local_command (nodes, VERB, "--look");

    if (here) /* the array has an element for each node */
        all[n++].command = here;
    remote_run (all, n, SCAN_MS);
    for (size_t k = 0; k < n; k++) {
        print_scan_errors (nodes->cluster, &all[k]);
        for (size_t i = 0; i < nodes->n; i++)
            if (all[k].host ? strcmp (all[k].host, nodes->all[i].config->host) == 0
                            : nodes->all[i].local)
                read_scan (&self->all[i], &all[k]);
    }
    hosts_free (&all, n);
}

static void read_inspection (finding_t *found, const remote_t *host)
{
    const char *voters = text_after (host, " voters=");

    *found = (finding_t){.node = found->node, .has_files = true};
    if (host->status == STATUS_DAMAGED)
        found->fault = FAULT_NAMESPACE;
    else if (host->status != 0 || !*voters)
        found->state = FOUND_ERROR;
    else {
        found->fault = number_after (host, " entry_fails=")   ? FAULT_ENTRY
                       : number_after (host, " log_damaged=") ? FAULT_LOG
                                                              : FAULT_NONE;
        found->incarnation = number_after (host, " incarnation=");
        found->term = found->fault == FAULT_LOG ? 0 : number_after (host, " term=");
        found->index = number_after (host, " version=");
        found->time_ns = number_after (host, " time_ns=");
        found->superseded = number_after (host, " superseded=");
        snprintf (found->voters, sizeof found->voters, ",%.*s,",
                  (int)strcspn (voters, "\n"), voters);
    }
}

static void inspect (const sources_t *self, finding_t *found, bool replay)
{
    const uint64_t before = replay ? self->before : 0;
    remote_t host = sources_step (self->nodes, found->node,
                                  replay ? "--test-replay" : "--inspect", before);

    remote_run (&host, 1, replay ? 0 : SCAN_MS);
    if (replay && !before && host.status == TOOL_EXIT_USAGE)
        tool_error (found->node->config->name,
                    "warning: the release on this host cannot verify the metadata");
    else if (before && host.status == STATUS_NOT_FOUND)
        *found =
            (finding_t){.node = found->node, .has_files = true, .fault = FAULT_TOO_NEW};
    else {
        print_errors (&host);
        read_inspection (found, &host);
    }
    remote_clear (&host);
}

/* A broker that accepts connections is not lost, and may have the newest metadata. */
static void probe (finding_t *found)
{
    const cluster_node_t *node = found->node->config;
    dfs_error_t err;
    char address[64];

    if (resolve_peer (node->host, node->port, address, sizeof address, RESOLVE_FULL_MS,
                      &err) < 0 ||
        tcp_probe (address, node->port, PROBE_MS) != TCP_PORT_OPEN)
        return;
    tool_error (node->name, "the broker is running, but ssh cannot reach its host");
    found->state = FOUND_ERROR;
}

static void print_broker (const finding_t *found)
{
    const char *name = found->node->config->name;
    char when[64];

    if (found->index)
        tool_say ("broker %s: %smetadata up to version %" PRIu64
                  ", last changed %s%s\n",
                  name, found->superseded ? "superseded " : "", found->index,
                  out_time_zone (found->time_ns, when, sizeof when),
                  found->fault == FAULT_ENTRY ? "; the next log entry fails"
                  : found->fault == FAULT_LOG ? "; its log is damaged"
                                              : "");
    else
        tool_say ("broker %s: %s\n", name,
                  found->fault == FAULT_NAMESPACE ? "its metadata is damaged"
                  : found->fault == FAULT_TOO_NEW
                      ? "its metadata already includes that entry"
                  : found->state == FOUND_CHECKED ? "no metadata"
                  : found->state == FOUND_ERROR   ? "the check failed"
                                                  : "its host is unreachable");
}

/* Brokers may be serving although ssh does not reach their hosts. */
static bool has_leader (const cluster_t *cluster)
{
    dfs_stat_t root = {0};
    dfs_error_t err = {0};
    dfs_t *dfs = dfs_open (
        &(dfs_options_t){.config = cluster->path, .timeout_ms = LEADER_MS}, &err);
    const bool leads = dfs && dfs_stat (dfs, "/", false, &root, &err) == 0;

    dfs_stat_clear (&root);
    dfs_close (&dfs);
    return leads;
}

static bool has_quorum (const sources_t *self)
{
    const finding_t *end = self->all + self->nodes->cluster->n_brokers, *newest = NULL;
    size_t voters = 0, present = 0;

    for (const finding_t *found = self->all; found < end; found++)
        if (found->index && !found->fault &&
            (!newest || sources_is_newer (found, newest)))
            newest = found;
    if (!newest || !self->broker || newest->superseded)
        return false;
    for (const char *c = newest->voters + 1; *c; c++)
        voters += *c == ',';
    for (const finding_t *found = self->all; found < end; found++) {
        char *word = memory_printf (",%s,", found->node->config->name);
        present += found->incarnation == self->broker->incarnation && !found->fault &&
                   !found->superseded && strstr (newest->voters, word) &&
                   strstr (found->voters, word);
        free (word);
    }
    return present > voters / 2;
}

bool sources_is_newer (const finding_t *a, const finding_t *b)
{
    if (!a->incarnation || !b->incarnation)
        return a->index > b->index;
    if (a->incarnation != b->incarnation)
        return a->incarnation > b->incarnation;
    return a->term && b->term && a->term != b->term ? a->term > b->term
                                                    : a->index > b->index;
}

static void rank (sources_t *self)
{
    self->broker = self->backup = NULL;
    for (size_t i = 0; i < self->nodes->n; i++) {
        finding_t *found = &self->all[i];
        const finding_t **best = &self->broker;
        if (i >= self->nodes->cluster->n_brokers) {
            found->previous = found->ends[1] > found->ends[0];
            found->index = found->ends[found->previous];
            if (self->before && found->index >= self->before)
                found->index = self->before - 1;
            best = &self->backup;
        }
        if (found->index && (!*best || sources_is_newer (found, *best)))
            *best = found;
    }
    self->has_quorum = !self->before && has_quorum (self);
}

void sources_find (sources_t *self, nodes_t *nodes, uint64_t before)
{
    const size_t n = nodes->cluster->n_brokers;
    bool may_run = false;

    *self = (sources_t){.nodes = nodes,
                        .all = memory_zalloc (nodes->n * sizeof *self->all)};
    for (size_t i = 0; i < nodes->n; i++)
        self->all[i].node = &nodes->all[i];
    scan_hosts (self);
    for (finding_t *found = self->all; found < self->all + n; found++) {
        if (found->has_files)
            inspect (self, found, false);
        else if (found->state == FOUND_UNREACHABLE)
            probe (found);
        may_run |= found->state == FOUND_ERROR || found->fault;
    }
    rank (self);
    self->has_leader = (self->has_quorum || may_run) && has_leader (nodes->cluster);
    /* A repeated command must not undo the recovery that has left the entry behind. */
    if (!self->broker ||
        self->broker->index / BACKUP_INDEX_JUMP <= before / BACKUP_INDEX_JUMP)
        self->before = self->has_leader ? 0 : before;
    for (finding_t *found = self->all; found < self->all + n; found++) {
        if (found->has_files && !self->has_leader)
            inspect (self, found, true);
        print_broker (found);
    }
    rank (self);
}

bool sources_reject (sources_t *self, const finding_t *worker, const remote_t *step)
{
    const int status = step->status;

    /* Such a backup is intact, and --before loses less than an older source. */
    if (!step->answered || (step->err && strstr (step->err, "cannot apply log entry")))
        return false;
    if (status != STATUS_DAMAGED && !(self->before && status == STATUS_NOT_FOUND))
        return false;
    tool_error (
        worker->node->config->name,
        "warning: cannot use the %sbackup on this worker; trying the next source",
        worker->previous ? "earlier " : "");
    self->all[worker - self->all].ends[worker->previous] = 0;
    rank (self);
    return true;
}

/* The worker's host gets no key, so only the checksums of an encrypted backup are
 * verified. */
int sources_check_backup (sources_t *self, const finding_t *worker, bool *rejected)
{
    remote_t host = sources_step (self->nodes, worker->node,
                                  worker->previous ? "--check --previous" : "--check",
                                  self->before);
    char when[64];
    size_t n = 0;

    for (size_t i = self->nodes->cluster->n_brokers; i < self->nodes->n; i++)
        n += self->all[i].index > 0;
    remote_run (&host, 1, 0);
    out_time_zone (number_after (&host, " time_ns="), when, sizeof when);
    char *summary = number_after (&host, " encrypted=")
                        ? memory_printf ("encrypted, last written %s", when)
                        : memory_printf ("%s, %" PRIu64 " files", when,
                                         number_after (&host, " files="));
    const int status = host.answered ? host.status : TOOL_EXIT_FAILED;
    if (status == 0)
        tool_say ("%s metadata backup: %s, on worker %s (workers with a backup: %zu)\n",
                  worker->previous         ? "earlier generation of the"
                  : worker == self->backup ? "newest"
                                           : "chosen",
                  summary, worker->node->config->name, n);
    print_errors (&host);
    if (rejected)
        *rejected = sources_reject (self, worker, &host);
    free (summary);
    remote_clear (&host);
    return status;
}
