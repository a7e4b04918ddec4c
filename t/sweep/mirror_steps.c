/* SPDX-License-Identifier: MPL-2.0 */
/* Runs the steps of dfs-link for one mirror on demand, so that the failure sweep
 * neither waits for the daemon's timers nor counts its polls.
 *
 * Usage: mirror_steps CONFIG PATH. For each input line, the program runs one round and
 * prints one line. */
#include <stdio.h>
#include <unistd.h>

#include "client/link/mirror_sync_private.h"
#include "common/log.h"
#include "msgs/config/cluster.h"

int main (int argc, char **argv)
{
    if (argc != 3)
        return 2;
    mirror_sync_t mirror = {.config = argv[1],
                            .user = CLUSTER_LINK_USER,
                            .path = argv[2],
                            .throttle.lock = PTHREAD_MUTEX_INITIALIZER};

    log_setup ("steps", LOG_ERROR);
    while (getchar () == '\n') {
        mirror_sync_step (&mirror);
        puts ("done");
        fflush (stdout);
    }
    dfs_close (&mirror.local); /* a takeover waits for the lock */
    _exit (0);                 /* the threads of the connections still run */
}
