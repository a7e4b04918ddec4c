/* SPDX-License-Identifier: MPL-2.0 */
/* The entry point of dfs-link, the daemon that keeps the mirrors of this cluster up to
 * date. A supervisor thread polls the mirror records, and starts one thread
 * (mirror_sync.h) for each record that needs work. Only the supervisor creates and
 * destroys those threads. One more thread runs broker_refresh.h. */
#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/link/broker_refresh.h"
#include "client/link/mirror_record.h"
#include "client/link/mirror_sync.h"
#include "client/tool/reporter.h"
#include "common/clock.h"
#include "common/daemon/daemon.h"
#include "common/daemon/daemon_options.h"
#include "common/daemon/recheck.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"
#include "config.h"
#include "msgs/auth/keys.h"
#include "msgs/config/cluster.h"
#include "msgs/config/cluster_settings.h"

#define SCAN_INTERVAL (2 * SEC)

const char *argp_program_version = "dfs-link " PACKAGE_VERSION;

static const struct argp argp = {
    .doc = "Run the dfs mirroring daemon, which keeps each mirror in this cluster up "
           "to date with its primary in another cluster.",
};

typedef struct supervisor {
    const cluster_t *cluster;
    const char *user, *name;
    pthread_t thread, refresh_thread;
    atomic_bool stop;
    mirror_sync_t **all;
    size_t n;
    char last_error[508]; /* the last logged failure to load the records */
} supervisor_t;

static const mirror_sync_t *find_thread (const supervisor_t *self, const char *path)
{
    for (size_t i = 0; i < self->n; i++)
        if (strcmp (mirror_sync_path (self->all[i]), path) == 0)
            return self->all[i];
    return NULL;
}

static void reap_ended (supervisor_t *self)
{
    size_t kept = 0;

    for (size_t i = 0; i < self->n; i++)
        if (mirror_sync_has_ended (self->all[i]))
            mirror_sync_destroy (&self->all[i]);
        else
            self->all[kept++] = self->all[i];
    self->n = kept;
}

/* Records whether the primary responds. A round can last for hours, so this error must
 * end before the round does. Any other error stays. */
static void record_outage (dfs_t *dfs, mirror_record_t *record, bool is_waiting)
{
    char *text = memory_printf ("cluster %s does not respond", record->cluster);

    if (is_waiting ? !record->error
                   : record->error && strcmp (record->error, text) == 0) {
        mirror_record_set_text (&record->error, is_waiting ? text : NULL);
        mirror_record_save (dfs, record, NULL);
    }
    free (text);
}

/* Records the facts that the brokers need, and that no mirror's thread can record in
 * time. After a failure, the next scan tries again. */
static void update_record (const supervisor_t *self, dfs_t *dfs,
                           mirror_record_t *record)
{
    const mirror_sync_t *thread = find_thread (self, record->path);

    if (record->is_primary || record->fenced) {
        if (!record->summarized)
            mirror_record_save (dfs, record, NULL);
    } else if (thread && mirror_sync_is_active (thread))
        record_outage (dfs, record, mirror_sync_is_waiting (thread));
}

static void scan_records (supervisor_t *self, dfs_t **dfs)
{
    const dfs_options_t options = {.config = self->cluster->path, .user = self->user};
    dfs_error_t err = {0};
    mirror_records_t records = {0};
    char path[300], source[300];

    reap_ended (self);
    if (!*dfs)
        *dfs = dfs_open (&options, &err);
    if (*dfs && mirror_records_load (*dfs, &records, &err) >= 0)
        *self->last_error = 0;
    else if (strcmp (self->last_error, err.text) != 0) {
        snprintf (self->last_error, sizeof self->last_error, "%s", err.text);
        log_warn ("no_trees", "err=\"%s\"", err.text);
    }
    for (size_t i = 0; i < records.n; i++) {
        mirror_record_t *record = &records.all[i];
        update_record (self, *dfs, record);
        if ((record->is_primary && !record->must_fence) || record->fenced ||
            find_thread (self, record->path))
            continue;
        self->all = memory_realloc (self->all, (self->n + 1) * sizeof *self->all);
        self->all[self->n] =
            mirror_sync_new (self->cluster->path, self->user, record->path, &err);
        if (self->all[self->n])
            log_info (record->is_primary ? "looks_for_old_home" : "follows",
                      "path=%s home=%s:%s", log_quote (path, sizeof path, record->path),
                      record->cluster,
                      log_quote (source, sizeof source, record->source));
        self->n += self->all[self->n] != NULL;
    }
    mirror_records_clear (&records);
}

static void *run (void *arg)
{
    supervisor_t *self = arg;
    dfs_t *dfs = NULL;

    while (!atomic_load (&self->stop)) {
        uint64_t until = clock_mono () + SCAN_INTERVAL;
        scan_records (self, &dfs);
        while (clock_mono () < until && !atomic_load (&self->stop))
            nanosleep (&(struct timespec){.tv_nsec = 50 * MS}, NULL);
    }
    for (size_t i = 0; i < self->n; i++)
        /* Stop all threads before joining any, because each may be waiting for an
         * unreachable cluster. */
        mirror_sync_stop (self->all[i]);
    for (size_t i = 0; i < self->n; i++)
        mirror_sync_destroy (&self->all[i]);
    free (self->all);
    dfs_close (&dfs);
    return NULL;
}

static int start_supervisor (void *ctx, dfs_error_t *err)
{
    supervisor_t *self = ctx;

    return pthread_create (&self->thread, NULL, run, self) == 0
               ? 0
               : fail (err, DFS_ESYS, "cannot start a thread");
}

static void stop_supervisor (void *ctx)
{
    supervisor_t *self = ctx;

    atomic_store (&self->stop, true);
    pthread_join (self->thread, NULL);
}

static void *refresh (void *arg)
{
    supervisor_t *self = arg;

    broker_refresh_run (self->cluster->path, self->user, &self->stop);
    return NULL;
}

static int start_refresh (void *ctx, dfs_error_t *err)
{
    supervisor_t *self = ctx;

    return pthread_create (&self->refresh_thread, NULL, refresh, self) == 0
               ? 0
               : fail (err, DFS_ESYS, "cannot start a thread");
}

static void stop_refresh (void *ctx)
{
    supervisor_t *self = ctx;

    atomic_store (&self->stop, true);
    pthread_join (self->refresh_thread, NULL);
}

static int start_reporter (void *ctx, dfs_error_t *err)
{
    const supervisor_t *self = ctx;
    const reporter_options_t options = {self->cluster->path, self->user, "link",
                                        self->name,          NULL,       NULL};

    return reporter_start (&options, err);
}

/* A request to a cluster that does not respond would delay the stop by its timeout. The
 * next daemon resumes such work as it does after a crash. */
static void stop_reporter (void *ctx)
{
    daemon_end_in_time ();
    reporter_stop (ctx);
}

static const char *ready_text (void *ctx)
{
    static char text[32];
    const supervisor_t *self = ctx;

    settings_record (self->cluster, self->name);
    snprintf (text, sizeof text, "pid %d\n", (int)getpid ());
    return text;
}

/* Checks that the secret key of the daemon's user is on this machine. A running daemon
 * waits for the key instead. */
static int check_key (const cluster_t *cluster, dfs_error_t *err)
{
    keypair_t pair = {0};
    int rc = cluster->secure ? keys_load_secret (cluster->keys_dir, "user",
                                                 CLUSTER_LINK_USER, &pair, err)
                             : 0;

    explicit_bzero (&pair, sizeof pair);
    return rc == DFS_ENOENT
               ? fail (err, DFS_ECONFIG,
                       "cannot find the secret key of user " CLUSTER_LINK_USER
                       " in %s: 'dfs-client mirror create' creates the key",
                       cluster->keys_dir)
               : rc;
}

static int recheck (void *arg, dfs_error_t *err)
{
    cluster_t *fresh = cluster_load_service (((supervisor_t *)arg)->cluster->path, err);
    const int rc = fresh ? check_key (fresh, err) : err->code;

    cluster_destroy (&fresh);
    return rc;
}

static int serve (const cluster_t *cluster, const daemon_options_t *options,
                  int signal_fd, dfs_error_t *err)
{
    static const daemon_module_t modules[] = {
        {"links", start_supervisor, stop_supervisor},
        {"refresh", start_refresh, stop_refresh},
        {"reporter", start_reporter, stop_reporter},
        {0}};
    supervisor_t self = {.cluster = cluster,
                         .name = options->node,
                         .user = cluster->secure ? CLUSTER_LINK_USER : NULL};
    char *ready = NULL;
    int rc = cluster_check_name (options->node, err);

    if (rc < 0 || options->check)
        return rc < 0 ? rc : check_key (cluster, err);
    log_setup (options->node,
               options->level < 0 ? cluster->log_level : (unsigned)options->level);
    ready = memory_printf ("%s/%s.ready", cluster->run_dir, options->node);
    recheck_set (recheck, &self);
    rc = io_mkdir (cluster->run_dir, 0755, err);
    if (rc == 0 || rc == DFS_EEXIST)
        rc = daemon_run (modules, &self, signal_fd, -1, ready, ready_text, NULL, err);
    free (ready);
    return rc;
}

int main (int argc, char **argv)
{
    daemon_options_t options = {0};
    dfs_error_t err = {0};

    memory_disable_core_dumps ();
    io_standard ();
    daemon_options_parse (&options, &argp, NULL, argc, argv);
    int signal_fd = daemon_signals ();
    mallopt (M_ARENA_MAX, 4);
    char *path = cluster_find (options.config, &err);
    cluster_t *cluster = path ? cluster_load_service (path, &err) : NULL;
    int rc = cluster ? 0 : err.code;
    if (cluster && options.dump_config)
        cluster_dump (cluster, stdout);
    else if (rc == 0)
        rc = serve (cluster, &options, signal_fd, &err);
    if (rc < 0)
        fprintf (stderr, "%sdfs-link: %s\n", log_priority (LOG_ERROR), err.text);
    free (path);
    cluster_destroy (&cluster);
    close (signal_fd);
    return rc < 0 ? dfs_error_status (rc) : 0;
}
