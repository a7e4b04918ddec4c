/* SPDX-License-Identifier: MPL-2.0 */
/* logs: the lines of all chosen nodes in the order of their time, and with -f those
 * that come. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cluster/hosts.h"
#include "client/cluster/node.h"
#include "client/cluster/process.h"
#include "client/cluster/service/host_mode.h"
#include "client/cluster/service/unit.h"
#include "client/cluster/verbs.h"

#define FOLLOW_MS 200
#define HOST_MS   60000

typedef struct call {
    bool follow, here;
    long lines;       /* -1: all */
    char request[24]; /* "req=…", empty: any */
} call_t;

typedef struct source {
    FILE *file; /* NULL: no log yet */
    char *path;
    char *line; /* read ahead, NULL at the end */
    size_t cap;
    const char *request; /* what its lines must hold, or "" */
} source_t;

/* Whether LINE has the word REQUEST. */
static bool is_wanted (const char *line, const char *request)
{
    const char *p = *request ? strstr (line, request) : NULL;
    return !*request || (p && p > line && p[-1] == ' ');
}

/* Reads the next whole line; half of one stays for later. */
static bool read_line (source_t *s)
{
    if (!s->file && (!s->path || !(s->file = fopen (s->path, "re"))))
        return false;
    clearerr (s->file);
    long at = ftell (s->file);
    ssize_t n = getline (&s->line, &s->cap, s->file);
    if (n > 0 && s->line[n - 1] == '\n')
        return true;
    fseek (s->file, at, SEEK_SET);
    free (s->line);
    s->line = NULL;
    s->cap = 0;
    return false;
}

static void advance (source_t *s)
{
    while (read_line (s) && !is_wanted (s->line, s->request))
        ;
}

/* Lines begin with their time, so the smallest is the oldest. */
static source_t *oldest (source_t *all, size_t n)
{
    source_t *best = NULL;
    for (size_t i = 0; i < n; i++)
        if (all[i].line && (!best || strcmp (all[i].line, best->line) < 0))
            best = &all[i];
    return best;
}

/* Closes a log that was rotated, after its last line. The next read opens the new file.
 */
static void follow_rotation (source_t *source)
{
    struct stat current, named;

    if (!source->file || !source->path || stat (source->path, &named) < 0 ||
        fstat (fileno (source->file), &current) < 0)
        return;
    if (current.st_ino != named.st_ino && named.st_size > 0) {
        advance (source);
        if (source->line)
            return;
        fclose (source->file);
        source->file = NULL;
    }
}

static void print_all (source_t *all, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!all[i].line)
            advance (&all[i]);
    for (source_t *s; !ferror (stdout) && (s = oldest (all, n)); advance (s))
        fputs (s->line, stdout);
    fflush (stdout);
}

/* Keeps the last MAX lines and prints them. */
static void print_last (source_t *all, size_t n, size_t max)
{
    char **ring = calloc (max ? max : 1, sizeof *ring);
    size_t count = 0;
    assert (ring);
    for (size_t i = 0; i < n; i++)
        advance (&all[i]);
    for (source_t *s; (s = oldest (all, n)); advance (s)) {
        if (max == 0)
            continue;
        char **slot = &ring[count++ % max];
        free (*slot);
        *slot = s->line;
        s->line = NULL;
        s->cap = 0;
    }
    size_t first = count > max ? count - max : 0;
    for (size_t i = first; i < count; i++) {
        fputs (ring[i % max], stdout);
        free (ring[i % max]);
    }
    free (ring);
    fflush (stdout);
}

static void parse_request (const tool_value_t *value)
{
    call_t *args = value->args;
    char *end;
    unsigned long long id = strtoull (value->text, &end, 16);

    if (*end || end == value->text || *value->text == '-')
        tool_usage ("--request: '%s' is not a hexadecimal number", value->text);
    snprintf (args->request, sizeof args->request, "req=%016llx", id);
}

/* Options for the same on another host. Returns BUF. */
static const char *options_text (const call_t *call, char *buf, size_t cap)
{
    int n = snprintf (buf, cap, "%s", call->follow ? "-f" : "");
    if (call->lines >= 0)
        n += snprintf (buf + n, cap - (size_t)n, " -n %ld", call->lines);
    if (*call->request)
        snprintf (buf + n, cap - (size_t)n, " --request %s", call->request + 4);
    return buf;
}

/* All hosts' lines as they come, this one's by a process of its own. */
static int follow_all (const nodes_t *nodes, const call_t *call)
{
    char options[96];
    size_t n;
    remote_t *all = hosts_plan_all (nodes, "logs",
                                    options_text (call, options, sizeof options), &n);
    for (size_t i = 0; i < n; i++)
        all[i].stream = true;
    int status = hosts_run (all, n, 0);
    hosts_free (&all, n);
    return status;
}

/* What the other hosts' logs say; *N of them. */
static remote_t *fetch (const nodes_t *nodes, const call_t *call, size_t *n,
                        int *status)
{
    char options[96];
    remote_t *all = hosts_plan (nodes, NULL, "logs",
                                options_text (call, options, sizeof options), "", n);
    if (*n)
        remote_run (all, *n, HOST_MS);
    for (size_t k = 0; k < *n; k++) {
        if (all[k].answered && all[k].err_len)
            fwrite (all[k].err, 1, all[k].err_len, stderr);
        tool_worst (status, all[k].answered ? all[k].status : TOOL_EXIT_FAILED);
    }
    return all;
}

static int print_logs (const nodes_t *nodes, const call_t *call)
{
    size_t n = 0, n_hosts;
    int status = 0;
    remote_t *hosts = fetch (nodes, call, &n_hosts, &status);
    source_t *all = calloc (nodes->n + n_hosts, sizeof *all);
    assert (all);
    subprocess_t run = {0};
    FILE *journal = host_mode_is_service (nodes->cluster)
                        ? unit_journal (nodes, call->follow,
                                        *call->request ? -1 : call->lines, &run)
                        : NULL;
    if (journal) {
        setvbuf (stdout, NULL, _IOLBF, 0);
        all[n++] = (source_t){.file = journal, .request = call->request};
    }
    for (size_t i = 0; !journal && i < nodes->n; i++)
        if (nodes->all[i].chosen && nodes->all[i].local) {
            all[n].request = call->request;
            all[n++].path =
                node_path (nodes->cluster->log_dir, nodes->all[i].config->name, ".log");
        }
    for (size_t k = 0; k < n_hosts; k++)
        if (hosts[k].out_len) {
            all[n].request = call->request;
            all[n++].file = fmemopen (hosts[k].out, hosts[k].out_len, "r");
        }
    if (call->lines >= 0 && !(journal && call->follow))
        print_last (all, n, (size_t)call->lines);
    else
        print_all (all, n);
    for (size_t i = 0; i < n && nodes->named && !call->follow && !call->here; i++)
        if (!all[i].file) {
            tool_error (all[i].path, "%s", strerror (ENOENT));
            status = dfs_error_status (DFS_ENOENT);
        }
    while (call->follow && !journal && !ferror (stdout)) {
        process_pause (FOLLOW_MS);
        for (size_t i = 0; i < n; i++)
            follow_rotation (&all[i]);
        print_all (all, n);
    }
    for (size_t i = 0; i < n; i++) {
        if (all[i].file)
            fclose (all[i].file);
        free (all[i].path);
        free (all[i].line);
    }
    if (run.name && process_wait (&run, 1, NULL) < 0)
        tool_worst (&status, TOOL_EXIT_FAILED);
    free (all);
    hosts_free (&hosts, n_hosts);
    return status;
}

const tool_option_t log_options[] = {
    {'f', "follow", NULL, "keep printing new lines as they are logged",
     TOOL_FLAG (call_t, follow)},
    {'n', "lines", "N", "print only the last N lines",
     TOOL_NUMBER (call_t, lines, 0, 10000000)},
    {0, "request", "ID", "print only the lines of one request (those with req=ID)",
     TOOL_CALL (call_t, parse_request)},
    {0, "here", NULL, NODE_HERE_HELP, TOOL_FLAG (call_t, here)},
    {TOOL_DEFAULTS (call_t, .lines = -1)},
};

int verb_logs (tool_call_t *call)
{
    call_t args = *TOOL_ARGS (call, call_t);
    nodes_t *nodes =
        nodes_new (call->operands[0], call->operands + 1, call->n - 1, args.here);
    int status = args.follow && hosts_any (nodes) ? follow_all (nodes, &args)
                                                  : print_logs (nodes, &args);
    nodes_destroy (&nodes);
    return status;
}
