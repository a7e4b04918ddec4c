/* SPDX-License-Identifier: MPL-2.0 */
/* resurrect: a cluster whose brokers are all lost, from the names that lie on its
 * workers. Each step looks whether it is done, so that the command can be given again.
 */
#include "client/cluster/resurrect.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cluster/hosts.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/process.h"
#include "client/cluster/remote.h"
#include "client/cluster/seed.h"
#include "client/cluster/verbs.h"
#include "client/lib/dfs_admin.h"
#include "client/tool/output.h"
#include "common/io.h"

#define TRIES 30 /* a second each: a new broker has to be heard first */

enum { KEY_GO = 256, KEY_LOOK, KEY_CHECK, KEY_READ, KEY_WRITE };

const tool_option_t resurrect_options[] = {
    {KEY_GO, "go", NULL,
     "perform the recovery; without --go, only describe the newest backup"},
    {NODE_HERE, "here", NULL, NODE_HERE_HELP},
    /* Said by another host's dfs-cluster. */
    {KEY_LOOK, "look", NULL, NULL},
    {KEY_CHECK, "check", NULL, NULL},
    {KEY_READ, "read", NULL, NULL},
    {KEY_WRITE, "write", "VERSION", NULL},
    {0, NULL, NULL, NULL},
};

/* --- what is there --- */

typedef struct names {
    const node_t *worker; /* that has the newest copy; NULL: none has one */
    uint64_t index;
    size_t n;  /* workers that have one */
    bool *log; /* of each node: a broker that has a log */
} names_t;

static void take_line (const nodes_t *nodes, names_t *self, const char *line)
{
    char name[64], what[8];
    uint64_t index;

    if (sscanf (line, "%63s %7s %" SCNu64, name, what, &index) != 3)
        return;
    for (size_t i = 0; i < nodes->n; i++) {
        if (strcmp (nodes->all[i].config->name, name) != 0)
            continue;
        if (strcmp (what, "log") == 0) {
            self->log[i] = true;
            continue;
        }
        self->n++;
        if (index > self->index) {
            self->index = index;
            self->worker = &nodes->all[i];
        }
    }
}

static void choose (nodes_t *nodes, const node_t *one)
{
    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].chosen = !one || &nodes->all[i] == one;
}

/* The command for the hosts of the chosen nodes, this machine among them. */
static remote_t *plan (const nodes_t *nodes, const char *options, size_t *n)
{
    remote_t *all = hosts_plan (nodes, NULL, "resurrect", options, "", n);
    char *here = hosts_local_command (nodes, "resurrect", options);

    if (here) {
        all = realloc (all, (*n + 1) * sizeof *all);
        if (!all)
            abort ();
        all[*n] = (remote_t){.command = here};
        (*n)++;
    }
    return all;
}

/* Asks every host. One that does not answer may have the newest: it is named. */
static int look (nodes_t *nodes, names_t *self)
{
    size_t n;
    int status = 0;

    *self = (names_t){.log = calloc (nodes->n, sizeof *self->log)};
    choose (nodes, NULL);
    remote_t *all = plan (nodes, "--look", &n);
    remote_run (all, n, 0);
    for (size_t i = 0; i < n; i++) {
        char *rest = all[i].out, *line;
        while (rest && (line = strsep (&rest, "\n")))
            take_line (nodes, self, line);
        if (all[i].err_len)
            fwrite (all[i].err, 1, all[i].err_len, stderr);
        tool_worst (&status, all[i].status);
    }
    hosts_free (&all, n);
    return status;
}

/* Says what the newest copy holds. */
static int describe (nodes_t *nodes, const names_t *self)
{
    uint64_t time_ns = 0, files = 0;
    char when[64];
    size_t n;

    choose (nodes, self->worker);
    remote_t *all = plan (nodes, "--check", &n);
    remote_run (all, n, 0);
    int status = n ? all[0].status : TOOL_EXIT_FAILED;
    if (status != 0 && n && all[0].err_len)
        fwrite (all[0].err, 1, all[0].err_len, stderr);
    if (status == 0 && all[0].out)
        status = sscanf (all[0].out, "version=%*u time_ns=%" SCNu64 " files=%" SCNu64,
                         &time_ns, &files) == 2
                     ? 0
                     : TOOL_EXIT_FAILED;
    hosts_free (&all, n);
    if (status == 0)
        tool_say ("newest metadata backup: %s, %" PRIu64
                  " files, on worker %s (workers with a backup: %zu)\n",
                  out_time_zone (time_ns, when, sizeof when), files,
                  self->worker->config->name, self->n);
    return status;
}

/* --- bringing it back --- */

static const node_t *first_broker (const nodes_t *nodes, size_t *at)
{
    *at = 0;
    while (strcmp (nodes->all[*at].role, "broker") != 0)
        (*at)++;
    return &nodes->all[*at];
}

/* The names go from the worker's host to the broker's. */
static int restore_first (nodes_t *nodes, const names_t *self, const node_t *broker)
{
    char options[64];
    size_t n, k;

    choose (nodes, self->worker);
    remote_t *from = plan (nodes, "--read", &n);
    choose (nodes, broker);
    snprintf (options, sizeof options, "--write %" PRIu64, self->index);
    remote_t *to = plan (nodes, options, &k);
    char *source = remote_shell (from->host, from->command);
    if (asprintf (&to->input, "(%s)", source) < 0)
        abort ();
    free (source);
    remote_run (to, 1, 0);
    if (to->err_len)
        fwrite (to->err, 1, to->err_len, stderr);
    if (to->status == 0 && to->out_len)
        tool_say ("%s", to->out);
    int status = to->status;
    hosts_free (&from, n);
    hosts_free (&to, k);
    return status;
}

static int keep_quiet (void *arg)
{
    (void)arg;
    return 0;
}

/* One that has a vote is asked in vain, which does no harm. */
static int take_in (dfs_t *dfs, const char *name)
{
    dfs_error_t err = {0};
    int rc = DFS_EUNAVAIL;

    for (int i = 0; i < TRIES && (rc == DFS_EUNAVAIL || rc == DFS_EAGAIN); i++) {
        if (i)
            process_pause (1000);
        rc = dfs_broker_replace (dfs, name, keep_quiet, NULL, &err);
    }
    if (rc < 0)
        return tool_fail (name, &err);
    tool_say ("broker %s has caught up and is a voting member\n", name);
    return 0;
}

static int take_others_in (const nodes_t *nodes, const node_t *first)
{
    dfs_options_t options = {.config = nodes->cluster->path,
                             .timeout_ms = LIFECYCLE_START_MS};
    dfs_error_t err = {0};
    dfs_t *dfs = dfs_open (&options, &err);
    int status = dfs ? 0 : tool_fail (NULL, &err);

    for (size_t i = 0; dfs && i < nodes->n; i++)
        if (strcmp (nodes->all[i].role, "broker") == 0 && &nodes->all[i] != first)
            tool_worst (&status, take_in (dfs, nodes->all[i].config->name));
    dfs_close (&dfs);
    return status;
}

/* What does not run here, and everything elsewhere: there it is looked at. Returns how
 * many these are. */
static size_t choose_stopped (nodes_t *nodes)
{
    size_t n = 0;

    for (size_t i = 0; i < nodes->n; i++) {
        node_t *node = &nodes->all[i];
        process_t p;
        bool runs = node->local && process_find (nodes->cluster, node, &p);
        if (runs)
            process_close (&p);
        node->chosen = !runs;
        n += node->chosen;
    }
    return n;
}

/* Brokers that are new get their marks, and whatever does not run is started. */
static int start_all (nodes_t *nodes, const names_t *self)
{
    int status = 0;

    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].chosen =
            strcmp (nodes->all[i].role, "broker") == 0 && !self->log[i];
    for (size_t i = 0; i < nodes->n; i++) {
        const node_t *node = &nodes->all[i];
        dfs_error_t err = {0};
        if (node->chosen && node->local &&
            seed_marks (nodes->cluster, "broker", node->config, true, &err) < 0)
            tool_worst (&status, tool_fail (node->config->name, &err));
    }
    tool_worst (&status,
                hosts_do (nodes, NULL, "mark", "--new", "", LIFECYCLE_START_MS));
    if (status != 0)
        return status;
    size_t n = choose_stopped (nodes);
    return n ? lifecycle_start (nodes, LIFECYCLE_START_MS) : 0;
}

/* Another broker that has a log has names, too, and newer ones: unless they are those
 * that this command gave it before it was interrupted. */
static int refuse_others (const nodes_t *nodes, const names_t *self, bool begun)
{
    for (size_t i = 0; i < nodes->n && !begun; i++)
        if (self->log[i]) {
            tool_error (nodes->all[i].config->name,
                        "this broker still has metadata in %s: start it and add the "
                        "other brokers with 'dfs-client admin brokers replace', or "
                        "move that directory away to recover from the backup",
                        nodes->all[i].config->data[0]);
            return dfs_error_status (DFS_EEXIST);
        }
    return 0;
}

static int go (nodes_t *nodes, names_t *self)
{
    char *begun = node_path (nodes->cluster->run_dir, "resurrect", "");
    dfs_error_t err = {0};
    size_t at;
    const node_t *first = first_broker (nodes, &at);
    int status = refuse_others (nodes, self, access (begun, F_OK) == 0);

    if (status != 0) {
        free (begun);
        return status;
    }
    mkdir (nodes->cluster->run_dir, 0755);
    if (io_replace (begun, "begun\n", 6, 0644, &err) < 0)
        status = tool_fail (NULL, &err);
    if (status == 0 && !self->log[at]) {
        status = restore_first (nodes, self, first);
        self->log[at] = status == 0;
    }
    if (status == 0)
        status = start_all (nodes, self);
    if (status == 0)
        status = take_others_in (nodes, first);
    if (status == 0) {
        io_unlink (begun, NULL);
        tool_say ("the cluster is running again; files written after the backup are "
                  "missing, and their chunks are kept until you run 'dfs-client admin "
                  "reclaim resume'\n");
    } else
        fprintf (stderr, "the recovery is incomplete: fix the error, then run the same "
                         "command to resume\n");
    free (begun);
    return status;
}

int verb_resurrect (int argc, char **argv)
{
    bool here = false, really = false;
    int key, part = 0;
    uint64_t index = 0;
    const char *value;
    names_t names = {0};

    while ((key = tool_next (argc, argv, &value)) != -1)
        if (key == NODE_HERE)
            here = true;
        else if (key == KEY_GO)
            really = true;
        else {
            part = key;
            index = key == KEY_WRITE ? strtoull (value, NULL, 10) : 0;
        }
    tool_operands (argc, 1, part ? INT32_MAX : 1);
    nodes_t *nodes =
        nodes_new (argv[optind], argv + optind + 1, argc - optind - 1, here);
    int status = 0;
    if (part == KEY_LOOK)
        status = resurrect_scan (nodes);
    else if (part == KEY_CHECK)
        status = resurrect_check (nodes);
    else if (part == KEY_READ)
        status = resurrect_read (nodes);
    else if (part == KEY_WRITE)
        status = resurrect_write (nodes, index);
    else {
        status = look (nodes, &names);
        if (!names.worker) {
            tool_error (nodes->cluster->path,
                        "no reachable worker has a metadata backup");
            status = dfs_error_status (DFS_ENOENT);
        } else if (status == 0 || really)
            status = describe (nodes, &names);
        if (status == 0 && really)
            status = go (nodes, &names);
        else if (status == 0)
            tool_say ("if all brokers have lost their data, recover from this backup: "
                      "run the command again with --go\n");
        free (names.log);
    }
    nodes_destroy (&nodes);
    return status;
}
