/* SPDX-License-Identifier: MPL-2.0 */
/* systemd has no signal for the start of a shutdown, so the tasks query its state. They
 * do so only during a flush, or while the cluster does not respond. */
#include "client/mount/background/shutdown.h"

#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/lib/dfs_admin.h"
#include "client/mount/background/periodic_task.h"
#include "common/memory.h"
#include "common/process.h"
#include "common/units.h"

#define STOPPING_TIMEOUT (15 * SEC) /* longer than a failover */
#define CHECK_INTERVAL   (3 * SEC)

struct shutdown {
    dfs_t *dfs;
    pthread_mutex_t lock;     /* held while the next two members are in use */
    open_files_t *open_files; /* NULL after shutdown_detach */
    const char *target;
    uint64_t flushed;     /* the last completed round */
    unsigned uncommitted; /* the files that it has left */
    unsigned idle_checks;
    periodic_task_t *listener, *stall_check;
};

/* Runs systemctl, and returns the verdict of the filter at the end of PIPELINE. The
 * user's PATH is not searched, because it could lead into this mount. */
static bool query_systemd (const char *pipeline)
{
    char *command = memory_printf (
        "PATH=/usr/bin:/bin; unset NOTIFY_SOCKET; 2>&1 timeout 5 systemctl %s",
        pipeline);
    subprocess_t run = {.argv = WORDS ("/bin/sh", "-c", command),
                        .dir = "/",
                        .out.fd = STDERR_FILENO,
                        .detached = true};
    const bool verdict =
        access ("/run/systemd/system", F_OK) == 0 && process_run (&run, NULL) == DFS_OK;

    free (command);
    return verdict;
}

bool shutdown_in_progress (void)
{
    static atomic_bool stopping;

    if (!stopping && query_systemd ("is-system-running | grep -qx stopping"))
        stopping = true;
    return stopping;
}

/* A mount without _netdev ends after the nodes of its own host. It must release them
 * when systemd waits for nothing else. One check could fall between two jobs. */
static bool programs_may_write (shutdown_t *self)
{
    if (!shutdown_in_progress ())
        return false;
    if (query_systemd (
            "list-jobs | grep -v ' dfs-shutdown.service' | grep -q ' running *$'"))
        self->idle_checks = 0;
    else
        self->idle_checks++;
    return self->idle_checks < 2;
}

static uint64_t serve_flush (void *arg)
{
    shutdown_t *self = arg;
    uint64_t round = self->flushed;

    if (dfs_flush_wait (self->dfs, self->target, self->uncommitted, &round, NULL) < 0)
        return SEC;
    const bool busy = programs_may_write (self);
    pthread_mutex_lock (&self->lock);
    const bool exiting = !self->open_files;
    if (!exiting)
        self->uncommitted = open_files_flush (self->open_files);
    pthread_mutex_unlock (&self->lock);
    if (exiting || busy)
        return SEC;
    self->uncommitted += dfs_settle (self->dfs, NULL) < 0;
    self->flushed = round;
    return 0;
}

static uint64_t check_stall (void *arg)
{
    shutdown_t *self = arg;

    if (dfs_was_stalled (self->dfs) && shutdown_in_progress ())
        dfs_fail_fast (self->dfs, STOPPING_TIMEOUT);
    return CHECK_INTERVAL;
}

shutdown_t *shutdown_new (dfs_t *dfs, open_files_t *open_files, const char *target)
{
    shutdown_t *self = memory_zalloc (sizeof *self);

    self->dfs = dfs;
    pthread_mutex_init (&self->lock, NULL);
    self->open_files = open_files;
    self->target = target;
    self->listener = periodic_task_new (dfs, serve_flush, self);
    self->stall_check = periodic_task_new (dfs, check_stall, self);
    return self;
}

void shutdown_detach (shutdown_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->open_files = NULL;
    pthread_mutex_unlock (&self->lock);
}

void shutdown_destroy (shutdown_t **self_p)
{
    shutdown_t *self = *self_p;

    if (!self)
        return;
    periodic_task_destroy (&self->listener);
    periodic_task_destroy (&self->stall_check);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}
