/* SPDX-License-Identifier: MPL-2.0 */
/* The brokers release the lock 20 seconds after the last contact. If a check blocks or
 * the process is frozen, systemd's watchdog stops the services before that time. */
#include "client/mount/system/file_server.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/lib/dfs_fs.h"
#include "client/lib/internal.h"
#include "client/mount/system/service_manager.h"
#include "common/clock.h"
#include "common/daemon/daemon.h"
#include "common/units.h"
#include "msgs/operation.h"

enum { CHECK_SECONDS = 2 };
/* The brokers cannot fence the address of a file server, so it needs a lease. */
#define LEASE_TIMEOUT (14 * SEC)

static volatile sig_atomic_t stopping;

static void note_stop (int number)
{
    stopping = number;
}

/* Fails if another machine could get a lock on the file AT despite a lock on FILE. */
static int check_file (dfs_t *dfs, dfs_at_t at, dfs_file_t *file, dfs_attr_t *own,
                       dfs_error_t *err)
{
    dfs_attr_t now;

    if (dfs_file_stat (file, own, err) < 0 ||
        dfs_at_stat (dfs, at, true, &now, err) < 0)
        return err->code;
    if (now.inode != own->inode || dfs_file_lost_locks (file))
        return fail (err, DFS_ESTALE, "the lock was lost");
    return 0;
}

/* A test is only a read, whereas each attempt adds an entry to the metadata log. */
static int try_lock (dfs_t *dfs, uint64_t inode, dfs_error_t *err)
{
    dfs_lock_t lock = {
        .type = DFS_LOCK_WRITE, .owner = FILE_SERVER_OWNER, .flock = true};
    lock_grant_t grant;
    char text[64];

    if (dfs_lock (dfs, inode, &lock, false, true, err) < 0 ||
        lock_take (dfs, inode, &lock, NULL, &grant, err) < 0)
        return err->code;
    snprintf (text, sizeof text, "%" PRIu64 " %" PRIu64, grant.proof.session, inode);
    setenv ("LOCK", text, 1); /* the script passes it on to the mounts */
    setenv ("LOCK_LINK", fence_enable (dfs), 1);
    return 0;
}

int file_server_hold (const options_t *options, dfs_error_t *err)
{
    char path[8192];
    const dfs_at_t at = {.path = path};
    dfs_attr_t attr = {.mode = 0600};

    snprintf (path, sizeof path, "%s/.file-server",
              options->source[1] ? options->source : "");
    daemon_notify ("STATUS=connecting to the cluster");
    dfs_t *dfs = dfs_open (
        &(dfs_options_t){.config = options->config, .user = options->user}, err);
    dfs_file_t *file =
        dfs ? dfs_file_open_at (dfs, at, O_RDWR | O_CREAT, &attr, err) : NULL;
    int rc = file ? 0 : err->code;
    while (file && (rc = check_file (dfs, at, file, &attr, err)) == 0 &&
           (rc = try_lock (dfs, attr.inode, err)) == DFS_EINUSE) {
        daemon_notify ("STATUS=standby: another server has the lock");
        sleep (CHECK_SECONDS);
    }
    signal (SIGTERM, note_stop);
    for (uint64_t since = clock_boot (), reached = 0; rc == 0 && !stopping;) {
        const uint64_t start = clock_boot ();

        reached = client_reaches_workers (dfs) ? start : reached;
        if ((rc = check_file (dfs, at, file, &attr, err)) == 0 &&
            clock_boot () - since >= LEASE_TIMEOUT)
            rc = fail (err, DFS_ESTALE, "the lock may have been lost");
        if (rc == 0 && start - reached >= 10 * SEC)
            rc = fail (err, DFS_EUNAVAIL, "this machine reaches too few workers");
        if (rc < 0)
            break;
        since = start;
        daemon_notify ("STATUS=serving\nWATCHDOG_USEC=14000000\nWATCHDOG=1");
        if (!service_manager_run ("unset NOTIFY_SOCKET; \"$1\" up", options->argument))
            rc = fail (err, DFS_ESYS, "cannot start the services");
        else if (!stopping)
            sleep (CHECK_SECONDS);
    }
    if (!service_manager_run ("unset NOTIFY_SOCKET; \"$1\" down", options->argument))
        _exit (1); /* the lock stays until it expires */
    dfs_file_close (&file);
    dfs_close (&dfs);
    return rc < 0 ? wrap (err, "%s", path) : 0;
}
