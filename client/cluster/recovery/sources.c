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

enum { SCAN_MS = 600000, LEADER_MS = 5000, PROBE_MS = 2000 };
enum { STATUS_NOT_FOUND = 3, STATUS_DAMAGED = 7 };

/* Unpacks the report in ANSWER. Prints an error and yields false if a field is missing.
 */
#define QUERY_READ(answer, ...)                                                        \
    (json_unpack ((answer).report, __VA_ARGS__) == 0 ||                                \
     (tool_error ((answer).name, "the report of this node is incomplete"), false))

static nodes_t *choose (nodes_t *nodes, const node_t *only)
{
    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].chosen = !only || &nodes->all[i] == only;
    return nodes;
}

remote_t sources_step (nodes_t *nodes, const node_t *node, const char *options,
                       uint64_t before)
{
    char limited[160];
    size_t n;

    snprintf (limited, sizeof limited, "%s --before %" PRIu64, options, before);
    options = before ? limited : options;
    remote_t *all = hosts_plan_all (choose (nodes, node), RECOVER_VERB, options, &n);
    const remote_t one = *all;
    free (all);
    return one;
}

static void scan_hosts (sources_t *self)
{
    json_t *answers =
        query_run (choose (self->nodes, NULL), (step_t){.kind = STEP_SCAN}, SCAN_MS);
    json_t *log, *ends[2];

    for (finding_t *found = self->all; found < self->all + self->nodes->n; found++) {
        const answer_t answer = query_answer (answers, found->node);
        fputs (answer.errors, stderr);
        found->is_old = answer.is_old;
        if (answer.status || !QUERY_READ (answer, "{so so so}", "log", &log, "names",
                                          &ends[0], "previous", &ends[1])) {
            found->state = answer.reached ? FOUND_ERROR : FOUND_UNREACHABLE;
            continue;
        }
        found->has_files = !json_is_null (log);
        found->seen =
            (uint64_t)json_integer_value (json_object_get (answer.report, "seen"));
        for (size_t i = 0; i < 2; i++)
            found->ends[i] = (uint64_t)json_integer_value (ends[i]);
    }
    json_decref (answers);
}

static bool read_inspection (finding_t *found, answer_t answer)
{
    json_int_t incarnation, term, index, time_ns, superseded, entry_fails = 0,
                                                              log_damaged = 0;
    const char *voters;

    if (!QUERY_READ (answer, "{sI sI sI sI sI ss s?I s?I}", "incarnation", &incarnation,
                     "term", &term, "version", &index, "time_ns", &time_ns,
                     "superseded", &superseded, "voters", &voters, "entry_fails",
                     &entry_fails, "log_damaged", &log_damaged))
        return false;
    found->fault = entry_fails ? FAULT_ENTRY : log_damaged ? FAULT_LOG : FAULT_NONE;
    found->incarnation = incarnation;
    found->term = found->fault == FAULT_LOG ? 0 : term;
    found->index = index;
    found->time_ns = time_ns;
    found->superseded = superseded;
    snprintf (found->voters, sizeof found->voters, ",%s,", voters);
    return true;
}

static void inspect (const sources_t *self, finding_t *found, bool replay)
{
    const step_t step = {replay ? STEP_REPLAY : STEP_INSPECT,
                         .before = replay ? self->before : 0};
    json_t *answers =
        query_run (choose (self->nodes, found->node), step, replay ? 0 : SCAN_MS);
    const answer_t answer = query_answer (answers, found->node);
    const finding_t blank = {
        .node = found->node, .is_old = found->is_old, .has_files = true};

    if (replay && !step.before && answer.status == TOOL_EXIT_USAGE)
        tool_error (found->node->config->name,
                    "warning: the release on this host cannot verify the metadata");
    else if (step.before && answer.status == STATUS_NOT_FOUND) {
        *found = blank;
        found->fault = FAULT_TOO_NEW;
    } else {
        *found = blank;
        fputs (answer.errors, stderr);
        if (answer.status == STATUS_DAMAGED)
            found->fault = FAULT_NAMESPACE;
        else if (answer.status || !read_inspection (found, answer))
            found->state = FOUND_ERROR;
    }
    json_decref (answers);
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

/* Returns true if A is from a later recovery than B. The index alone does not show
 * this, because B may be the result of a longer chain of restores. A backup does not
 * name its incarnation, but no log of an incarnation starts below a known index. */
static bool is_later_recovery (const finding_t *a, const finding_t *b)
{
    const uint64_t limit = b->incarnation ? b->incarnation : b->seen;

    if (a->incarnation)
        return limit && a->incarnation > limit;
    return limit && a->seen > limit &&
           a->index >= BACKUP_INDEX_JUMP + backup_index_offset ((uint32_t)a->seen);
}

bool sources_is_newer (const finding_t *a, const finding_t *b)
{
    if (is_later_recovery (a, b) || is_later_recovery (b, a))
        return is_later_recovery (a, b);
    if (!a->incarnation || !b->incarnation)
        return a->index > b->index;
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
    self->witness = NULL;
    for (size_t i = 0; self->broker && i < self->nodes->n; i++)
        if (self->all[i].seen > self->broker->incarnation)
            self->witness = &self->all[i];
    self->has_quorum = !self->before && !self->witness && has_quorum (self);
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
    self->has_leader =
        (self->has_quorum || self->witness || may_run) && has_leader (nodes->cluster);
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

bool sources_reject (sources_t *self, const finding_t *worker, const answer_t *answer)
{
    /* A backup whose entry fails is intact, and --before loses less than an older
     * source. */
    const bool is_damaged = answer->status == STATUS_DAMAGED && !answer->is_old &&
                            json_is_object (answer->report) &&
                            !json_object_get (answer->report, "entry_fails");

    if (answer->status == STATUS_DAMAGED && answer->is_old)
        tool_error (answer->name,
                    "the release on this host cannot skip an unusable backup: upgrade "
                    "dfs there, or name another source with --from");
    if (!is_damaged && !(self->before && answer->status == STATUS_NOT_FOUND))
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
    const step_t step = {STEP_CHECK, self->before, .previous = worker->previous};
    json_t *answers = query_run (choose (self->nodes, worker->node), step, 0);
    const answer_t answer = query_answer (answers, worker->node);
    json_int_t time_ns = 0, files = 0, encrypted = 0;
    int status = answer.status;
    char when[64];
    size_t n = 0;

    for (size_t i = self->nodes->cluster->n_brokers; i < self->nodes->n; i++)
        n += self->all[i].index > 0;
    if (status == 0 && !QUERY_READ (answer, "{sI sI s?I}", "time_ns", &time_ns, "files",
                                    &files, "encrypted", &encrypted))
        status = TOOL_EXIT_FAILED;
    out_time_zone (time_ns, when, sizeof when);
    char *summary = encrypted ? memory_printf ("encrypted, last written %s", when)
                              : memory_printf ("%s, %lld files", when, files);
    if (status == 0)
        tool_say ("%s metadata backup: %s, on worker %s (workers with a backup: %zu)\n",
                  worker->previous         ? "earlier generation of the"
                  : worker == self->backup ? "newest"
                                           : "chosen",
                  summary, worker->node->config->name, n);
    fputs (answer.errors, stderr);
    if (rejected)
        *rejected = sources_reject (self, worker, &answer);
    free (summary);
    json_decref (answers);
    return status;
}
