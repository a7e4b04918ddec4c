/* SPDX-License-Identifier: MPL-2.0 */
/* The answers map the name of each node whose host was reached to {"status", "errors",
 * "report"}. */
#include "client/cluster/recovery/query.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cluster/hosts.h"
#include "client/cluster/membership/change.h"
#include "client/tool/broker/report.h"
#include "common/memory.h"
#include "common/units.h"

enum { STATUS_NOT_FOUND = 3, STATUS_NO_PROGRAM = 127, OUTPUT_MAX = 256 * MIB };

static json_t *parse (enum step_kind kind, const char *name, const char *text)
{
    json_t *report = json_object ();

    if (kind == STEP_CHECK)
        return report_parse (report_parse (report, text, "", "version"), text, "",
                             "entry_fails");
    if (kind != STEP_SCAN)
        return report_parse (report, text, name, "incarnation");
    /* This step prints no line for a file that does not exist. */
    for (const char *const *key = WORDS ("log", "names", "previous", "seen"); *key;
         key++)
        if ((report = report_parse (report, text, name, *key)) &&
            !json_object_get (report, *key))
            json_object_set_new (report, *key, json_null ());
    return report;
}

/* OUT and ERRORS may be NULL. */
static json_t *answer_of (enum step_kind kind, const node_t *node, int status,
                          const char *out, const char *errors)
{
    return json_pack ("{s:i, s:o, s:o?}", "status", status, "errors",
                      json_string_nocheck (errors ? errors : ""), "report",
                      parse (kind, node->config->name, out ? out : ""));
}

int query_handler (const exchange_host_t *host, json_t *request, json_t *reply,
                   dfs_error_t *err)
{
    json_int_t before;
    int kind, previous;

    if (exchange_read (request, err, "{si sb sI}", "step", &kind, "previous", &previous,
                       "before", &before) < 0 ||
        kind < STEP_SCAN || kind > STEP_REPLAY)
        return fail (err, DFS_EPROTO, "invalid request for a step of the recovery");
    EACH_CHOSEN (node, host->nodes) {
        subprocess_t run = {.out.limit = OUTPUT_MAX, .errors.limit = OUTPUT_MAX};
        const step_t step = {kind, (uint64_t)before, .previous = previous};
        const int status = recover_step (host->nodes->cluster, node, &step, &run);
        json_object_set_new (
            reply, node->config->name,
            answer_of (kind, node, status, run.out.text, run.errors.text));
        process_clear (&run);
    }
    return DFS_OK;
}

/* A reinstalled host may still have its data disks, so it does not count as empty. */
static void print_scan_errors (const cluster_t *cluster, const remote_t *host)
{
    const bool no_program = host->status == STATUS_NO_PROGRAM;

    if (!host->host || (!no_program && host->status != STATUS_NOT_FOUND))
        fputs (host->answered ? host->err : "", stderr);
    else
        tool_error (host->host,
                    "this host lacks %s; if it was reinstalled, %srun 'dfs-cluster "
                    "deploy %s %s'",
                    no_program ? "dfs" : "the configuration",
                    no_program ? "install the packages and " : "", cluster->dir,
                    host->host);
}

static bool is_on (const node_t *node, const char *host)
{
    return host ? strcmp (host, node->config->host) == 0 : node->local;
}

static void run_as_command (const nodes_t *nodes, step_t step, unsigned timeout_ms,
                            json_t *answers)
{
    static const char *const names[] = {NULL, "look", "check", "inspect",
                                        "test-replay"};
    const bool is_scan = step.kind == STEP_SCAN;
    char *options = memory_printf (step.before ? "--%s%s --before %" PRIu64 : "--%s%s",
                                   names[step.kind], step.previous ? " --previous" : "",
                                   step.before);
    size_t n;
    remote_t *all = hosts_plan_all (nodes, RECOVER_VERB, options, &n);

    for (size_t k = 0; k < n; k++) { /* a login banner may end within a line */
        char *command = all[k].command;
        all[k].command = memory_printf ("echo; %s", command);
        free (command);
    }
    remote_run (all, n, timeout_ms);
    for (const remote_t *host = all; host < all + n; host++) {
        if (is_scan)
            print_scan_errors (nodes->cluster, host);
        EACH_CHOSEN (node, nodes)
            if (host->answered && is_on (node, host->host)) {
                json_t *answer = answer_of (step.kind, node, host->status, host->out,
                                            is_scan ? NULL : host->err);
                json_object_set_new (answer, "old", json_true ());
                json_object_set_new (answers, node->config->name, answer);
            }
    }
    hosts_free (&all, n);
    free (options);
}

json_t *query_run (nodes_t *nodes, step_t step, unsigned timeout_ms)
{
    json_t *answers = json_object ();
    size_t n;
    exchange_t *all = exchange_plan (nodes, NULL, &n);

    for (exchange_t *at = all; at < all + n; at++) {
        json_object_update_new (
            at->request, json_pack ("{si sb sI}", "step", step.kind, "previous",
                                    step.previous, "before", (json_int_t)step.before));
        EACH_CHOSEN (node, nodes)
            if (node->local && is_on (node, at->host))
                at->host = NULL; /* root must become the owner of the directory */
    }
    exchange_run (nodes->cluster, "recover", all, n, timeout_ms);
    for (const exchange_t *at = all; at < all + n; at++) {
        if (at->unreachable)
            tool_fail (at->host, &at->err);
        /* After any other failure, the command shows the cause too. */
        EACH_CHOSEN (node, nodes) {
            json_t *answer = json_object_get (at->reply, node->config->name);
            if (is_on (node, at->host) && (answer || at->unreachable)) {
                json_object_set (answers, node->config->name, answer);
                node->chosen = false;
            }
        }
    }
    exchange_free (all, n);
    run_as_command (nodes, step, timeout_ms, answers);
    return answers;
}

answer_t query_answer (json_t *answers, const node_t *node)
{
    json_t *value = json_object_get (answers, node->config->name);
    answer_t answer = {node->config->name, .reached = value,
                       .is_old = json_object_get (value, "old")};

    if (!value ||
        json_unpack (value, "{s:i, s:s, s:o}", "status", &answer.status, "errors",
                     &answer.errors, "report", &answer.report) < 0) {
        answer.status = TOOL_EXIT_FAILED;
        answer.errors = value ? "dfs-cluster: invalid message between the hosts\n" : "";
    }
    return answer;
}
