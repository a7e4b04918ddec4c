/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "recover", which continues a cluster that has lost its quorum from the
 * newest metadata on a broker or a worker. The main thread runs the steps of recover.h
 * on the hosts. The state of the brokers shows which steps are done, so the command can
 * be repeated after an interruption. */
#include "client/cluster/recovery/recover.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/membership/brokers.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/recovery/commands.h"
#include "client/cluster/recovery/sources.h"
#include "client/tool/broker/report.h"
#include "common/io.h"
#include "common/memory.h"

typedef struct recovery {
    bool apply;
    const char *from;
    uint64_t before;
    bool rejected; /* the source has turned out to be unusable */
    key_list_t keys;
    nodes_t *nodes;
    sources_t sources;
    char *begun;             /* this file exists until a recovery is complete */
    const finding_t *source; /* NULL if the new log exists already */
    const finding_t *first;  /* the broker that gets or has the new log */
} recovery_t;

static const char *name_of (const finding_t *found)
{
    return found->node->config->name;
}

/* Returns true if the broker has unusable files, or files from before the recovery. */
static bool is_outdated (const recovery_t *self, const finding_t *broker)
{
    return broker != self->first && broker->has_files &&
           broker->state == FOUND_CHECKED &&
           (self->source || broker->incarnation < self->first->incarnation);
}

/* --- the plan --- */

static bool is_unfinished (recovery_t *self)
{
    bool unfinished = access (self->begun, F_OK) == 0;

    self->first = self->sources.broker;
    for (size_t i = 0; i < self->nodes->cluster->n_brokers; i++)
        unfinished |=
            self->sources.all[i].index && is_outdated (self, &self->sources.all[i]);
    return unfinished && self->first->incarnation > 1;
}

static int choose_source (recovery_t *self, dfs_error_t *err)
{
    const sources_t *sources = &self->sources;
    const finding_t *broker = sources->broker, *backup = sources->backup;

    if (!self->from) {
        self->source =
            backup && (!broker || sources_is_newer (backup, broker)) ? backup : broker;
        return self->source ? DFS_OK
                            : fail (err, DFS_ENOENT,
                                    "no reachable broker has metadata, and no "
                                    "reachable worker has a metadata backup");
    }
    for (size_t i = 0; i < self->nodes->n; i++)
        if (sources->all[i].index &&
            strcmp (name_of (&sources->all[i]), self->from) == 0)
            self->source = &sources->all[i];
    if (!self->source)
        return fail (err, DFS_ENOENT, "%s is not a reachable node with metadata",
                     self->from);
    if (broker && sources_is_newer (broker, self->source))
        return fail (err, DFS_ECONFLICT, "broker %s has newer metadata than %s",
                     name_of (broker), self->from);
    return DFS_OK;
}

/* Fails with DFS_EEXIST if the cluster needs no recovery. */
static int make_plan (recovery_t *self, dfs_error_t *err)
{
    const sources_t *sources = &self->sources;

    self->source = self->first = NULL;
    if (sources->has_quorum && is_unfinished (self))
        return DFS_OK;
    for (size_t i = self->nodes->cluster->n_brokers; i-- > 0;)
        if (sources->all[i].state == FOUND_CHECKED)
            self->first = &sources->all[i];
        else if (sources->all[i].state == FOUND_ERROR && !self->from &&
                 !sources->has_quorum)
            return fail (err, DFS_ESYS,
                         "cannot check whether broker %s still has metadata: fix the "
                         "error above, or name the source with --from",
                         name_of (&sources->all[i]));
    if (sources->has_leader && sources->witness)
        return fail (
            err, DFS_ECONFLICT,
            "brokers are serving, but worker %s has seen a later recovery than "
            "those above: stop all brokers, and run the command again",
            name_of (sources->witness));
    if (sources->has_quorum || sources->has_leader)
        return fail (err, DFS_EEXIST,
                     "a quorum of the brokers still has its metadata, so no recovery "
                     "is needed: start these brokers, and replace the others");
    if (!self->first)
        return fail (err, DFS_EUNAVAIL,
                     "no broker's host is usable: prepare one under its old name, and "
                     "run 'dfs-cluster deploy' for it");
    const int rc = choose_source (self, err);
    if (rc == DFS_OK && self->source && self->source->incarnation)
        self->first = self->source;
    if (rc == DFS_OK && self->source && self->source->fault == FAULT_ENTRY)
        return fail (err, DFS_ECONFLICT,
                     "log entry %" PRIu64
                     " cannot be applied: to give up this entry and "
                     "all later ones, add '--before %" PRIu64 "'",
                     self->source->index + 1, self->source->index + 1);
    return rc;
}

static void print_plan (const recovery_t *self)
{
    bool damaged = false;

    tool_say ("plan:\n");
    if (!self->source)
        tool_say ("  keep the recovered metadata of broker %s\n",
                  name_of (self->first));
    else
        tool_say ("  make broker %s the only voter, with the metadata of %s %s\n",
                  name_of (self->first), self->source->node->role,
                  name_of (self->source));
    for (size_t i = 0; i < self->nodes->cluster->n_brokers; i++) {
        const finding_t *broker = &self->sources.all[i];
        damaged |= broker->fault == FAULT_NAMESPACE || broker->fault == FAULT_LOG;
        if (broker != self->first)
            tool_say ("  %s broker %s\n",
                      broker->state != FOUND_CHECKED ? "continue without"
                      : is_outdated (self, broker)
                          ? "set the old metadata aside, and readmit"
                          : "readmit",
                      name_of (broker));
    }
    if (self->source)
        tool_say ("any change after version %" PRIu64 " will be lost, even if a broker "
                  "that has it returns\n",
                  self->source->index);
    if (self->source && damaged && self->nodes->cluster->n_brokers > 1 && !self->apply)
        tool_say ("brokers repair most damage without any loss when they start, so try "
                  "'dfs-cluster start' first\n");
    if (!self->apply)
        tool_say ("nothing was changed; if the missing brokers cannot be brought back, "
                  "run the command again with --apply\n");
    fflush (stdout);
}

/* --- carrying it out --- */

/* Chooses the reachable nodes of ROLE, or only the node ONE. */
static nodes_t *choose (recovery_t *self, const char *role, const finding_t *one)
{
    for (size_t i = 0; i < self->nodes->n; i++) {
        const finding_t *found = &self->sources.all[i];
        found->node->chosen = role ? found->state == FOUND_CHECKED &&
                                         strcmp (found->node->role, role) == 0
                                   : found == one;
        found->node->child = 0; /* an earlier start has reported it */
        found->node->started = false;
    }
    return self->nodes;
}

/* Takes INPUT, which is a shell command that prints the backup, or NULL. */
static int run_step (recovery_t *self, const finding_t *broker, const char *options,
                     uint64_t before, char *input)
{
    remote_t host = sources_step (self->nodes, broker->node, options, before);

    host.input = input;
    const int status = hosts_run (&host, 1, 0);
    if (input) { /* only this step can verify the content of an encrypted backup */
        json_t *report = report_parse (json_object (), host.out, "", "entry_fails");
        const answer_t answer = {name_of (broker), .is_old = broker->is_old,
                                 .status = host.status, .report = report};
        self->rejected = sources_reject (&self->sources, self->source, &answer);
        json_decref (report);
    }
    remote_clear (&host);
    return status;
}

/* Pipes the backup from the worker's host to the broker's host, which restores it. */
static int restore_backup (recovery_t *self)
{
    dfs_error_t err = {0};
    char options[80], *keys = NULL;

    if (self->keys.n && !(keys = recover_record_of_keys (&self->keys, &err)))
        return tool_fail (NULL, &err);
    remote_t from =
        sources_step (self->nodes, self->source->node,
                      self->source->previous ? "--read --previous" : "--read", 0);
    char *read = remote_shell (from.host, from.command);
    char *input =
        remote_words (NULL, WORDS (SH (after_file), keys ? keys : "/dev/null", read));
    snprintf (options, sizeof options, "--write %" PRIu64 "%s%s",
              self->source->ends[self->source->previous], keys ? " --with-keys" : "",
              self->first->has_files ? " --set-aside" : "");
    free (keys);
    free (read);
    remote_clear (&from);
    return run_step (self, self->first, options, self->sources.before, input);
}

/* Creates the new log if necessary, and starts the brokers that have it. */
static int start_quorum (recovery_t *self)
{
    nodes_t *nodes = choose (self, "broker", NULL);

    /* Outdated brokers may have their own leader, which would refuse this command. */
    for (size_t i = 0; !self->source && i < nodes->n; i++)
        nodes->all[i].chosen = is_outdated (self, &self->sources.all[i]);
    int status = lifecycle_stop (nodes, LIFECYCLE_STOP_MS);
    if (self->source && status == 0)
        status =
            self->source == self->first
                ? run_step (self, self->first, "--sole-voter",
                            self->source->fault == FAULT_LOG ? self->source->index + 1
                                                             : self->sources.before,
                            NULL)
                : restore_backup (self);
    choose (self, NULL, self->first);
    for (size_t i = 0; i < self->nodes->cluster->n_brokers; i++)
        self->nodes->all[i].chosen |=
            self->sources.all[i].index && !is_outdated (self, &self->sources.all[i]);
    return status ? status : lifecycle_ensure (self->nodes);
}

static int readmit (recovery_t *self, dfs_t *dfs, const finding_t *broker)
{
    nodes_t *nodes = choose (self, NULL, broker);
    int status = broker->has_files ? 0 : deploy_mark (nodes, true);

    if (is_outdated (self, broker) && status == 0)
        status = run_step (self, broker, "--set-aside", 0, NULL);
    if (status == 0)
        status = brokers_admit (dfs, nodes, name_of (broker));
    if (status == 0)
        tool_say ("broker %s has caught up and is a voting member\n", name_of (broker));
    return status;
}

static void print_next_steps (const recovery_t *self)
{
    const cluster_t *cluster = self->nodes->cluster;
    size_t workers = 0;

    tool_say ("the cluster is running again; the chunks of lost changes are kept until "
              "you run 'dfs-client admin reclaim resume'\n");
    for (size_t i = 0; i < self->nodes->n; i++) {
        const node_t *node = &self->nodes->all[i];
        if (self->sources.all[i].state == FOUND_CHECKED)
            workers += strcmp (node->role, "worker") == 0;
        else if (i < cluster->n_brokers)
            tool_say ("broker %s is missing: use 'dfs-cluster host replace' for %s, or "
                      "run this command again if that host returns\n",
                      node->config->name, node->config->host);
    }
    if (workers < cluster->n_workers)
        tool_say ("only %zu of %zu workers can be reached: files without a replica "
                  "there are unreadable, and writes that need more replicas fail\n",
                  workers, cluster->n_workers);
}

/* Once a broker serves, no failure keeps a later step from being tried. */
static int carry_out (recovery_t *self)
{
    const cluster_t *cluster = self->nodes->cluster;
    const dfs_options_t options = {.config = cluster->path,
                                   .timeout_ms = LIFECYCLE_START_MS};
    dfs_error_t err = {0};
    int status = io_replace (self->begun, "begun\n", 6, 0644, &err) < 0
                     ? tool_fail (NULL, &err)
                     : start_quorum (self);

    if (status != 0)
        return status;
    if (!rescue_await_key (cluster)) /* a fetch without a quorum leaves it pending */
        tool_error (NULL, "warning: if the recovered metadata lacks your "
                          "administrator key, run 'dfs-cluster reset-admin-key'");
    dfs_t *dfs = dfs_open (&options, &err);
    status = dfs ? 0 : tool_fail (NULL, &err);
    for (size_t i = 0; dfs && i < cluster->n_brokers; i++) {
        const finding_t *broker = &self->sources.all[i];
        if (broker != self->first && broker->state == FOUND_CHECKED)
            tool_worst (&status, readmit (self, dfs, broker));
    }
    if (dfs && self->keys.n)
        tool_worst (&status, recover_master_key (dfs, choose (self, "broker", NULL),
                                                 &self->keys));
    dfs_close (&dfs);
    tool_worst (&status, lifecycle_ensure (choose (self, "worker", NULL)));
    for (size_t i = cluster->n_brokers + cluster->n_workers; i < self->nodes->n; i++) {
        const finding_t *found = &self->sources.all[i];
        if (found->state != FOUND_CHECKED ||
            lifecycle_ensure (choose (self, NULL, found)) != 0)
            tool_error (name_of (found), "warning: this %s is not running",
                        found->node->role);
    }
    return status;
}

static int recover (recovery_t *self)
{
    dfs_error_t err = {0};

    self->rejected = false;
    const int rc = make_plan (self, &err);
    if (rc == DFS_EEXIST && !self->apply) {
        tool_say ("%s\n", err.text);
        return self->sources.backup
                   ? sources_check_backup (&self->sources, self->sources.backup, NULL)
                   : 0;
    }
    if (rc < 0 || !self->first)
        return tool_fail (NULL, &err);
    int status =
        self->source && self->source != self->first
            ? sources_check_backup (&self->sources, self->source, &self->rejected)
            : 0;
    if (status != 0) {
        if (!self->rejected)
            tool_error (NULL,
                        "cannot use this backup: name another source with --from");
        return status;
    }
    print_plan (self);
    if (!self->apply)
        return 0;
    status = carry_out (self);
    if (status == 0) {
        io_unlink (self->begun, NULL);
        print_next_steps (self);
    } else if (!self->rejected)
        tool_error (NULL, "the recovery is incomplete: fix the error, then run the "
                          "same command to resume");
    return status;
}

static int coordinate (recovery_t *self, const char *key_file)
{
    const cluster_t *cluster = self->nodes->cluster;
    dfs_error_t err = {0};
    int lock = -1, status;

    self->begun = node_path (cluster->run_dir, "resurrect", "");
    if ((key_file && key_list_read (&self->keys, key_file, &err) < 0) ||
        (self->apply && (lock = reconfigure_lock (cluster, &err)) < 0))
        status = tool_fail (NULL, &err);
    else {
        sources_find (&self->sources, self->nodes, self->before);
        do
            status = recover (self);
        while (self->rejected);
    }
    if (lock >= 0)
        close (lock);
    key_list_clear (&self->keys);
    free (self->sources.all);
    free (self->begun);
    return status;
}

typedef struct recover_args {
    bool apply, dry_run, here;
    const char *from, *key_file;
    step_t step;
} recover_args_t;

static void parse_write (const tool_value_t *value)
{
    recover_args_t *args = value->args;

    args->step.kind = STEP_WRITE;
    args->step.index = tool_number ("--write", value->text, INT64_MAX);
}

const tool_option_t recover_options[] = {
    {0, "apply", NULL, "carry out the plan instead of only printing it",
     TOOL_FLAG (recover_args_t, apply)},
    {0, "dry-run", NULL, "only print the plan (default)",
     TOOL_FLAG (recover_args_t, dry_run)},
    {0, "from", "NODE",
     "use the metadata of this broker or worker, and skip brokers that cannot be "
     "checked",
     TOOL_TEXT (recover_args_t, from)},
    {0, "before", "ENTRY", "give up this log entry and all later ones",
     TOOL_NUMBER (recover_args_t, step.before, 2, INT64_MAX)},
    {0, "recovery-key", "FILE",
     "open an encrypted backup with the recovery key in FILE, and replace the master "
     "key if it is lost",
     TOOL_TEXT (recover_args_t, key_file)},
    {0, "here", NULL, NODE_HERE_HELP, TOOL_FLAG (recover_args_t, here)},
    /* The coordinating dfs-cluster passes these options to run one step on a host. */
    {0, "look", NULL, NULL, TOOL_SET (recover_args_t, step.kind, STEP_SCAN)},
    {0, "check", NULL, NULL, TOOL_SET (recover_args_t, step.kind, STEP_CHECK)},
    {0, "read", NULL, NULL, TOOL_SET (recover_args_t, step.kind, STEP_READ)},
    {0, "write", "VERSION", NULL, TOOL_CALL (recover_args_t, parse_write)},
    {0, "with-keys", NULL, NULL, TOOL_FLAG (recover_args_t, step.with_keys)},
    {0, "inspect", NULL, NULL, TOOL_SET (recover_args_t, step.kind, STEP_INSPECT)},
    {0, "test-replay", NULL, NULL, TOOL_SET (recover_args_t, step.kind, STEP_REPLAY)},
    {0, "previous", NULL, NULL, TOOL_FLAG (recover_args_t, step.previous)},
    {0, "sole-voter", NULL, NULL,
     TOOL_SET (recover_args_t, step.kind, STEP_SOLE_VOTER)},
    {0, "set-aside", NULL, NULL, TOOL_FLAG (recover_args_t, step.set_aside)},
    {0},
};

int verb_recover (tool_call_t *call)
{
    const recover_args_t *args = TOOL_ARGS (call, recover_args_t);
    const step_t *step = &args->step;
    recovery_t self = {.apply = args->apply && !args->dry_run,
                       .from = args->from,
                       .before = step->before};
    const bool is_step = step->kind || step->set_aside;
    tool_operands (call, step->set_aside || step->kind == STEP_SOLE_VOTER ? 2 : 1,
                   is_step ? INT32_MAX : 1);
    nodes_t *nodes = self.nodes =
        nodes_new (call->operands[0], call->operands + 1, call->n - 1, args->here);
    int status = is_step ? TOOL_EXIT_FAILED : coordinate (&self, args->key_file);

    for (const node_t *node = nodes->all; is_step && node < nodes->all + nodes->n;
         node++)
        if (node->chosen && node->local) {
            status = recover_step (nodes->cluster, node, step, &(subprocess_t){0});
            if (step->kind != STEP_SCAN)
                break;
        }
    nodes_destroy (&nodes);
    return status;
}
