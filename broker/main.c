/* SPDX-License-Identifier: MPL-2.0 */
/* dfs-broker: options, configuration, and the parts of the broker started in order. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "broker/broker.h"
#include "broker/context.h"
#include "broker/namespace/fsck/dump.h"
#include "common/daemon/daemon_options.h"
#include "common/daemon/recheck.h"
#include "common/daemon/restart.h"
#include "common/io.h"
#include "common/log.h"
#include "common/metrics/metrics_server.h"
#include "common/units.h"
#include "config.h"
#include "msgs/config/cluster_settings.h"
#include "msgs/crypto/key_source.h"

const char *argp_program_version = "dfs-broker " PACKAGE_VERSION;

typedef struct options {
    daemon_options_t common;
    char **argv;
    bool dump;
    bool fsck;
    bool inspect, replay, recover, set_aside;
    uint64_t before;
    const char *restore;
    const char *check_backup;
    const char *recovery_key;
} options_t;

enum {
    OPT_DUMP = 256,
    OPT_FSCK,
    OPT_RESTORE,
    OPT_CHECK_BACKUP,
    OPT_RECOVERY_KEY,
    OPT_INSPECT,
    OPT_REPLAY,
    OPT_BEFORE,
    OPT_RECOVER,
    OPT_SET_ASIDE
};

static const struct argp_option option_table[] = {
    {"dump", OPT_DUMP, NULL, 0, "Print every record of the broker's metadata and exit",
     0},
    {"fsck", OPT_FSCK, NULL, 0,
     "Check the metadata of a stopped broker for consistency and exit", 0},
    {"restore", OPT_RESTORE, "FILE", 0,
     "Restore the metadata backup FILE into a new data directory and exit", 0},
    /* These abbreviations are older than --recovery-key. */
    {"r", 0, NULL, OPTION_ALIAS | OPTION_HIDDEN, NULL, 0},
    {"re", 0, NULL, OPTION_ALIAS | OPTION_HIDDEN, NULL, 0},
    {"inspect", OPT_INSPECT, NULL, 0, "Print how recent the metadata is and exit", 0},
    {"replay", OPT_REPLAY, NULL, 0,
     "Apply the log to a verified copy of the metadata, print how far that gets and "
     "exit",
     0},
    {"before", OPT_BEFORE, "ENTRY", 0,
     "Make --restore, --sole-voter, --replay or --check-backup stop before this log "
     "entry",
     0},
    {"sole-voter", OPT_RECOVER, NULL, 0,
     "Make this broker the only voter of a new metadata log and exit", 0},
    {"set-aside", OPT_SET_ASIDE, NULL, 0,
     "Move the existing metadata into a subdirectory and exit", 0},
    {"check-backup", OPT_CHECK_BACKUP, "FILE", 0,
     "Verify the metadata backup FILE, print a summary and exit", 0},
    {"recovery-key", OPT_RECOVERY_KEY, "FILE", 0,
     "Open an encrypted backup with the recovery key, or an earlier master key, in "
     "FILE",
     0},
    {0},
};

static int failure (const dfs_error_t *err)
{
    fprintf (stderr, "%sdfs-broker: %s\n", log_priority (LOG_ERROR), err->text);
    return dfs_error_status (err->code);
}

/* Loads the keys for a backup: those in the file RECOVERY_KEY, or else the master keys
 * of CLUSTER. Both may be NULL. A missing master key is only noted in WHY, because the
 * backup may not need it. */
static int load_keys (const char *recovery_key, const cluster_t *cluster,
                      key_list_t *keys, dfs_error_t *why)
{
    key_source_t source;
    int rc = DFS_OK;

    if (recovery_key)
        rc = key_list_read (keys, recovery_key, why);
    else if (cluster) {
        key_source_init (&source, cluster);
        key_source_load (&source, NULL, keys, why);
        key_source_clear (&source);
    }
    return rc;
}

/* dfs-cluster must not take a backup with a failing entry for a damaged one. */
static void report_failed_entry (const restore_result_t *found)
{
    if (found->entry_failed)
        printf ("\nentry_fails=1\n");
}

static int backup_failure (const dfs_error_t *err, const dfs_error_t *why)
{
    int status = failure (err);

    if (err->code == DFS_ENOKEY)
        fprintf (stderr,
                 "dfs-broker: %s%sname a file with one of these keys with "
                 "--recovery-key\n",
                 why->code ? why->text : "", why->code ? "; " : "");
    return status;
}

/* For programs: dfs-client and dfs-cluster tell it in words. The master key is used
 * only if the configuration is named explicitly. */
static int check_backup (const options_t *options)
{
    const char *config = options->common.config;
    cluster_t *cluster = config ? cluster_load_client (config, NULL) : NULL;
    restore_result_t found = {0};
    dfs_error_t err, why = {0};
    key_list_t keys = {0};

    int rc = load_keys (options->recovery_key, cluster, &keys, &why);
    cluster_destroy (&cluster);
    if (rc < 0)
        return failure (&why);
    rc = restore_check (options->check_backup, keys.n ? &keys : NULL, options->before,
                        &found, &err);
    key_list_clear (&keys);
    report_failed_entry (&found);
    if (rc < 0)
        return backup_failure (&err, &why);
    printf ("version=%llu time_ns=%llu files=%llu directories=%llu bytes=%llu "
            "entries=%llu cut=%llu%s%s\n",
            (unsigned long long)found.index, (unsigned long long)found.time_ns,
            (unsigned long long)found.totals.files,
            (unsigned long long)found.totals.directories,
            (unsigned long long)found.totals.bytes_logical,
            (unsigned long long)found.entries, (unsigned long long)found.cut,
            found.encrypted ? " encrypted=1" : "", found.locked ? " locked=1" : "");
    return fflush (stdout) == 0 ? 0 : 1;
}

static error_t usage_error (const char *text)
{
    fprintf (stderr, "dfs-broker: %s\n", text);
    return EINVAL;
}

static error_t parse_option (int key, char *arg, struct argp_state *state)
{
    options_t *o = state->input;

    switch (key) {
    case OPT_DUMP:
        o->dump = true;
        break;
    case OPT_FSCK:
        o->fsck = true;
        break;
    case OPT_INSPECT:
        o->inspect = true;
        break;
    case OPT_REPLAY:
        o->inspect = o->replay = true;
        break;
    case OPT_BEFORE:
        o->before = strtoull (arg, NULL, 10);
        if (o->before < 2 || o->before > INT64_MAX || arg[strspn (arg, "0123456789")])
            return usage_error ("--before needs the number of a log entry, from 2 on");
        break;
    case ARGP_KEY_END:
        if (o->before && !o->restore && !o->recover && !o->replay && !o->check_backup)
            return usage_error ("--before needs --restore, --sole-voter, --replay or "
                                "--check-backup");
        break;
    case OPT_RECOVER:
        o->recover = o->set_aside = true;
        break;
    case OPT_SET_ASIDE:
        o->set_aside = true;
        break;
    case OPT_RESTORE:
        o->restore = arg;
        break;
    case OPT_CHECK_BACKUP: /* needs no cluster */
        o->check_backup = arg;
        o->common.without_node = true;
        break;
    case OPT_RECOVERY_KEY:
        o->recovery_key = arg;
        break;
    default:
        return ARGP_ERR_UNKNOWN;
    }
    return 0;
}

static const struct argp argp = {
    .options = option_table,
    .parser = parse_option,
    .doc = "Run a broker of a dfs cluster. Brokers store the metadata (directories, "
           "files and their versions) and track the location of every chunk.",
};

static int dump (const cluster_node_t *node)
{
    dfs_error_t err;

    if (namespace_dump (node->data[0], stdout, &err) < 0)
        return failure (&err);
    return fflush (stdout) == 0 ? 0 : 1;
}

static int check (const cluster_t *cluster, const cluster_node_t *node)
{
    dfs_error_t err;

    if (broker_check (cluster, node, &err) < 0)
        return failure (&err);
    daemon_as_owner (node->data[0]);
    return broker_check_journal (node, false, &err) < 0 ? failure (&err) : 0;
}

static int fsck (const cluster_t *cluster, const cluster_node_t *node)
{
    dfs_error_t err;

    daemon_as_owner (node->data[0]);
    int rc = broker_fsck (cluster, node, &err);
    if (rc > 0)
        fail (&err, DFS_EDAMAGED, "%s: the metadata is inconsistent (errors found: %d)",
              node->data[0], rc);
    return rc == 0 ? 0 : failure (&err);
}

static int restore (const cluster_t *cluster, const cluster_node_t *node,
                    const options_t *options)
{
    const char *file = options->restore, *recovery_key = options->recovery_key;
    char when[64] = "";
    restore_result_t found = {0};
    dfs_error_t err, why = {0};
    key_list_t keys = {0};

    log_setup (node->name, cluster->log_level);
    /* The file may be readable only by root. */
    int fd = file ? io_open (file, O_RDONLY, 0, &err) : -1;
    if (file && fd < 0)
        return failure (&err);
    const restore_source_t source = {.file = file,
                                     .fd = fd,
                                     .keys = &keys,
                                     .set_aside = options->set_aside,
                                     .before = options->before,
                                     .rank = (size_t)(node - cluster->brokers),
                                     .n_brokers = cluster->n_brokers};
    int rc = file ? load_keys (recovery_key, cluster, &keys, &why) : DFS_OK;
    daemon_as_owner (node->data[0]);
    if (rc == DFS_OK)
        rc = broker_restore (cluster, node, &source, &found, &err);
    else
        err = why;
    key_list_clear (&keys);
    if (file)
        io_close (fd);
    report_failed_entry (&found);
    if (rc < 0)
        return recovery_key ? failure (&err) : backup_failure (&err, &why);
    time_t seconds = (time_t)(found.time_ns / SEC);
    struct tm tm;
    strftime (when, sizeof when, "%F %T %z", localtime_r (&seconds, &tm));
    printf ("%s: restored the metadata as of %s, %llu files\n", node->name, when,
            (unsigned long long)found.totals.files);
    if (found.recovery_key)
        printf ("the recovery key is now that of the backup, with the ID %016llx; if "
                "you have "
                "replaced that key since, run 'dfs-client admin encryption rotate "
                "--recovery' again\n",
                (unsigned long long)found.recovery_key);
    return fflush (stdout) == 0 ? 0 : 1;
}

static const metrics_server_family_t families[] = {
    {&metric_dfs_journal_sync_duration_seconds, &histogram_journal_sync},
    {&metric_dfs_commit_duration_seconds, &histogram_commit},
    {0},
};

static void name_backup (const cluster_t *cluster)
{
    fprintf (stderr,
             "%sdfs-broker: no other broker has the metadata: to continue from its "
             "intact part, or from the backup in the file 'names' of a worker, run "
             "'dfs-cluster recover --apply \"%s\"'\n",
             log_priority (LOG_ERROR), cluster->dir);
}

static int run (const cluster_t *cluster, const cluster_node_t *node, int level,
                char **argv, int signal_fd)
{
    metrics_server_t *figures = NULL;
    char ready_path[4200];
    dfs_error_t err;

    log_setup (node->name, level < 0 ? cluster->log_level : (unsigned)level);
    log_set_slow (cluster->slow_ns);
    restart_enable (argv);
    restart_watch_locks ();
    if (cluster_check_start (cluster, node, &err) < 0)
        return failure (&err);
    broker_t *broker = broker_new (broker_context_open (), cluster, node, level);
    snprintf (ready_path, sizeof ready_path, "%s/%s.ready", cluster->run_dir,
              node->name);
    int rc = io_mkdir (cluster->run_dir, 0755, &err);
    if (rc == DFS_OK || rc == DFS_EEXIST)
        rc = metrics_server_start (&figures, node->metrics, families, &err);
    if (rc == DFS_OK)
        rc = daemon_run (broker_modules, broker, signal_fd,
                         fatal_fd (broker_fatal (broker)), ready_path, broker_ready,
                         broker_reload, &err);
    if (rc < 0)
        rc = fatal_first_error (broker_fatal (broker), &err);
    if (rc < 0 && broker_restart (broker, &err))
        name_backup (cluster);
    if (rc == 0)
        daemon_end_in_time ();
    metrics_server_stop (&figures);
    broker_destroy (&broker);
    broker_context_close ();
    return rc < 0 ? failure (&err) : 0;
}

static int with_config (const cluster_t *cluster, const options_t *options,
                        int signal_fd)
{
    dfs_error_t err;

    if (options->common.dump_config) {
        cluster_dump (cluster, stdout);
        return 0;
    }
    const cluster_node_t *node = cluster_broker (cluster, options->common.node);
    if (!node) {
        fail (&err, DFS_ECONFIG, "%s: no broker is named %s", cluster->path,
              options->common.node);
        return failure (&err);
    }
    if (options->common.check)
        return check (cluster, node);
    if (!options->dump && !options->fsck && !options->restore && !options->inspect &&
        !options->set_aside)
        return run (cluster, node, options->common.level, options->argv, signal_fd);
    daemon_is_none ();
    if (options->dump || options->fsck)
        return options->dump ? dump (node) : fsck (cluster, node);
    if (!options->inspect && (options->restore || options->recover))
        return restore (cluster, node, options);
    daemon_as_owner (node->data[0]);
    const int rc = options->inspect ? broker_inspect (cluster, node, options->replay,
                                                      options->before, &err)
                                    : broker_restore (cluster, node, NULL, NULL, &err);
    return rc < 0 ? failure (&err) : 0;
}

int main (int argc, char **argv)
{
    options_t options = {.argv = argv};
    dfs_error_t err;

    io_standard ();
    daemon_options_parse (&options.common, &argp, &options, argc, argv);
    if (options.check_backup)
        return check_backup (&options);
    int signal_fd = daemon_signals ();
    char *path = cluster_find (options.common.config, &err);
    if (!path)
        return failure (&err);
    cluster_t *cluster = cluster_load (path, &err);
    free (path);
    if (!cluster)
        return failure (&err);
    int status = with_config (cluster, &options, signal_fd);
    cluster_destroy (&cluster);
    close (signal_fd);
    return recheck_exit (status, argv);
}
