/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "resurrect", which recovers a cluster that has lost all of its brokers
 * from the metadata backups on its workers. The main thread runs the steps of
 * resurrect.h on the hosts of the nodes. Each step checks whether it is already done,
 * so the command can be repeated after an interruption. */
#include "client/cluster/recovery/resurrect.h"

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
#include "common/memory.h"

#define TRIES 30 /* one per second, until a new broker has made contact */

enum {
    KEY_GO = 256,
    KEY_SCAN,
    KEY_CHECK,
    KEY_READ,
    KEY_WRITE,
    KEY_RECOVERY,
    KEY_WITH_KEYS
};

const tool_option_t resurrect_options[] = {
    {KEY_GO, "go", NULL,
     "perform the recovery; without --go, only describe the newest backup"},
    {KEY_RECOVERY, "recovery-key", "FILE",
     "open an encrypted backup with the recovery key in FILE, and replace the master "
     "key if it is lost"},
    {NODE_HERE, "here", NULL, NODE_HERE_HELP},
    /* The coordinating dfs-cluster passes these options to run one step on a host. */
    {KEY_SCAN, "look", NULL, NULL},
    {KEY_CHECK, "check", NULL, NULL},
    {KEY_READ, "read", NULL, NULL},
    {KEY_WRITE, "write", "VERSION", NULL},
    {KEY_WITH_KEYS, "with-keys", NULL, NULL},
    {0, NULL, NULL, NULL},
};

/* --- finding the newest backup --- */

typedef struct scan {
    const node_t *worker; /* the worker with the newest backup, or NULL */
    uint64_t index;
    size_t n;      /* the number of workers that have a backup */
    bool *has_log; /* for each node: it is a broker that has a log */
    const node_t *unchecked; /* a broker whose host could not be scanned */
    bool encrypted; /* the newest backup is encrypted */
    key_list_t recovery_keys;
} scan_t;

static void parse_line (const nodes_t *nodes, scan_t *self, const char *line)
{
    char name[64], what[8];
    uint64_t index;

    if (sscanf (line, "%63s %7s %" SCNu64, name, what, &index) != 3)
        return;
    for (size_t i = 0; i < nodes->n; i++) {
        if (strcmp (nodes->all[i].config->name, name) != 0)
            continue;
        if (strcmp (what, "log") == 0) {
            self->has_log[i] = true;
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

/* Returns the command for each host of the chosen nodes, including this machine. */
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

/* Scans all hosts. A host that fails is reported, because it may have the newest
 * backup. */
static int scan_hosts (nodes_t *nodes, scan_t *self)
{
    size_t n;
    int status = 0;

    self->has_log = memory_zalloc (nodes->n * sizeof *self->has_log);
    choose (nodes, NULL);
    remote_t *all = plan (nodes, "--look", &n);
    remote_run (all, n, 0);
    for (size_t i = 0; i < n; i++) {
        char *rest = all[i].out, *line;
        while (rest && (line = strsep (&rest, "\n")))
            parse_line (nodes, self, line);
        if (all[i].err_len)
            fwrite (all[i].err, 1, all[i].err_len, stderr);
        for (size_t k = 0; all[i].status && k < nodes->cluster->n_brokers; k++)
            if (all[i].host ? strcmp (all[i].host, nodes->all[k].config->host) == 0
                            : nodes->all[k].local)
                self->unchecked = &nodes->all[k];
        tool_worst (&status, all[i].status);
    }
    hosts_free (&all, n);
    return status;
}

/* Verifies the newest backup, and prints a summary of it. The worker's host gets no
 * key, so only the checksums of an encrypted backup are verified. */
static int describe (nodes_t *nodes, scan_t *self)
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
    self->encrypted = status == 0 && all[0].out && strstr (all[0].out, "encrypted=1");
    hosts_free (&all, n);
    if (self->encrypted)
        tool_say ("newest metadata backup: encrypted, last written %s, on worker %s "
                  "(workers with a backup: %zu)\n",
                  out_time_zone (time_ns, when, sizeof when),
                  self->worker->config->name, self->n);
    else if (status == 0)
        tool_say ("newest metadata backup: %s, %" PRIu64
                  " files, on worker %s (workers with a backup: %zu)\n",
                  out_time_zone (time_ns, when, sizeof when), files,
                  self->worker->config->name, self->n);
    return status;
}

/* --- recovery --- */

static const node_t *first_broker (const nodes_t *nodes, size_t *at)
{
    *at = 0;
    while (strcmp (nodes->all[*at].role, "broker") != 0)
        (*at)++;
    return &nodes->all[*at];
}

/* Pipes the backup from the worker's host to the broker's host, which restores it. */
static int restore_first (nodes_t *nodes, const scan_t *self, const node_t *broker)
{
    dfs_error_t err = {0};
    char options[64], *keys = NULL;
    size_t n, k;

    if (self->encrypted && self->recovery_keys.n &&
        !(keys = resurrect_record_of_keys (&self->recovery_keys, &err)))
        return tool_fail (NULL, &err);
    choose (nodes, self->worker);
    remote_t *from = plan (nodes, "--read", &n);
    choose (nodes, broker);
    snprintf (options, sizeof options, "--write %" PRIu64 "%s", self->index,
              keys ? " --with-keys" : "");
    remote_t *to = plan (nodes, options, &k);
    char *source = remote_shell (from->host, from->command);
    to->input = keys ? memory_printf ("cat %s && (%s)", keys, source)
                     : memory_printf ("(%s)", source);
    free (keys);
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

static int ignore_progress (void *arg)
{
    (void)arg;
    return 0;
}

/* Makes the broker NAME a voter again. The request is harmless if it already is one. */
static int readmit (dfs_t *dfs, const char *name)
{
    dfs_error_t err = {0};
    int rc = DFS_EUNAVAIL;

    for (int i = 0; i < TRIES && (rc == DFS_EUNAVAIL || rc == DFS_EAGAIN); i++) {
        if (i)
            process_pause (1000);
        rc = dfs_broker_replace (dfs, name, ignore_progress, NULL, &err);
    }
    if (rc < 0)
        return tool_fail (name, &err);
    tool_say ("broker %s has caught up and is a voting member\n", name);
    return 0;
}

static int readmit_others (const nodes_t *nodes, const node_t *first)
{
    dfs_options_t options = {.config = nodes->cluster->path,
                             .timeout_ms = LIFECYCLE_START_MS};
    dfs_error_t err = {0};
    dfs_t *dfs = dfs_open (&options, &err);
    int status = dfs ? 0 : tool_fail (NULL, &err);

    for (size_t i = 0; dfs && i < nodes->n; i++)
        if (strcmp (nodes->all[i].role, "broker") == 0 && &nodes->all[i] != first)
            tool_worst (&status, readmit (dfs, nodes->all[i].config->name));
    dfs_close (&dfs);
    return status;
}

/* Chooses the local nodes that are not running, and all remote nodes, whose hosts check
 * for themselves. Returns the number of chosen nodes. */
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

/* Writes the disk labels of the new brokers, and starts every node that is not
 * running. */
static int start_all (nodes_t *nodes, const scan_t *self)
{
    int status = 0;

    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].chosen =
            strcmp (nodes->all[i].role, "broker") == 0 && !self->has_log[i];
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

/* Fails if a broker still has a log, because its metadata is newer than the backup.
 * BEGUN skips the check, because an interrupted run of this command created that
 * log. */
static int check_no_metadata (const nodes_t *nodes, const scan_t *self, bool begun)
{
    if (self->unchecked && !begun) {
        tool_error (
            self->unchecked->config->name,
            "cannot check whether this broker still has metadata: "
            "repair its host, or delete the broker from cluster.cfg if it is lost");
        return TOOL_EXIT_FAILED;
    }
    for (size_t i = 0; i < nodes->n && !begun; i++)
        if (self->has_log[i]) {
            tool_error (nodes->all[i].config->name,
                        "this broker still has metadata in %s: start it and add the "
                        "other brokers with 'dfs-client admin brokers replace', or "
                        "move that directory away to recover from the backup",
                        nodes->all[i].config->data[0]);
            return dfs_error_status (DFS_EEXIST);
        }
    return 0;
}

static int recover (nodes_t *nodes, scan_t *self)
{
    char *begun = node_path (nodes->cluster->run_dir, "resurrect", "");
    dfs_error_t err = {0};
    size_t at;
    const node_t *first = first_broker (nodes, &at);
    int status =
        check_no_metadata (nodes, self, self->has_log[at] && access (begun, F_OK) == 0);

    if (status != 0) {
        free (begun);
        return status;
    }
    mkdir (nodes->cluster->run_dir, 0755);
    if (io_replace (begun, "begun\n", 6, 0644, &err) < 0)
        status = tool_fail (NULL, &err);
    if (status == 0 && !self->has_log[at]) {
        status = restore_first (nodes, self, first);
        self->has_log[at] = status == 0;
    }
    if (status == 0)
        status = start_all (nodes, self);
    if (status == 0)
        status = readmit_others (nodes, first);
    if (status == 0 && self->encrypted && self->recovery_keys.n)
        status = resurrect_master_key (nodes, &self->recovery_keys);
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
    bool here = false, confirmed = false, with_keys = false;
    int key, step = 0;
    uint64_t index = 0;
    const char *value, *recovery_key = NULL;
    dfs_error_t err = {0};
    scan_t scan = {0};

    while ((key = tool_next (argc, argv, &value)) != -1)
        if (key == NODE_HERE)
            here = true;
        else if (key == KEY_GO)
            confirmed = true;
        else if (key == KEY_RECOVERY)
            recovery_key = value;
        else if (key == KEY_WITH_KEYS)
            with_keys = true;
        else {
            step = key;
            index = key == KEY_WRITE ? strtoull (value, NULL, 10) : 0;
        }
    tool_operands (argc, 1, step ? INT32_MAX : 1);
    if (recovery_key && key_list_read (&scan.recovery_keys, recovery_key, &err) < 0)
        return tool_fail (NULL, &err);
    nodes_t *nodes =
        nodes_new (argv[optind], argv + optind + 1, argc - optind - 1, here);
    int status = 0;
    if (step == KEY_SCAN)
        status = resurrect_scan (nodes);
    else if (step == KEY_CHECK)
        status = resurrect_check (nodes);
    else if (step == KEY_READ)
        status = resurrect_read (nodes);
    else if (step == KEY_WRITE)
        status = resurrect_write (nodes, index, with_keys);
    else {
        status = scan_hosts (nodes, &scan);
        if (!scan.worker) {
            tool_error (nodes->cluster->path,
                        "no reachable worker has a metadata backup");
            status = dfs_error_status (DFS_ENOENT);
        } else if (status == 0 || confirmed)
            status = describe (nodes, &scan);
        if (status == 0 && confirmed)
            status = recover (nodes, &scan);
        else if (status == 0)
            tool_say ("if all brokers have lost their data, recover from this backup: "
                      "run the command again with --go\n");
        free (scan.has_log);
    }
    key_list_clear (&scan.recovery_keys);
    nodes_destroy (&nodes);
    return status;
}
