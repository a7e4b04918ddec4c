/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/session/presence.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/io.h"
#include "common/net/resolve.h"
#include "common/net/tcp_probe.h"
#include "msgs/auth/broker_list.h"

#define CONNECT_MS 300
#define PID_MAX    64 /* bytes of a file with a process id */

static bool is_alive (long pid)
{
    return pid > 0 && pid <= INT32_MAX && (kill ((pid_t)pid, 0) == 0 || errno == EPERM);
}

/* Whether a process of the broker is here: one that serves or ends (run/NAME.ready), or
 * one that was started and is not ready yet (run/NAME.pid). */
static bool is_here (const cluster_t *cluster, const cluster_node_t *broker)
{
    cluster_ready_t ready;
    char *path = NULL;
    void *text = NULL;
    size_t len = 0;
    long pid = 0;

    if (cluster_ready_read (cluster, broker->name, &ready, NULL) == 0 &&
        is_alive (ready.pid))
        return true;
    if (asprintf (&path, "%s/%s.pid", cluster->run_dir, broker->name) < 0)
        abort ();
    if (io_slurp (path, PID_MAX, &text, &len, NULL) == 0)
        pid = strtol (text, NULL, 10);
    free (text);
    free (path);
    return is_alive (pid);
}

static enum presence look (const cluster_t *cluster, const cluster_node_t *broker)
{
    uint16_t port;
    char host[128];

    if (is_here (cluster, broker))
        return PRESENCE_MAYBE;
    /* The kernel picks its port, and whoever reads that is on its machine. */
    if (cluster_broker_port (cluster, broker, 0, &port, NULL) < 0)
        return PRESENCE_NONE;
    if (resolve_peer (broker->host, port, host, sizeof host, 0, NULL) < 0 ||
        tcp_probe (host, port, CONNECT_MS) != TCP_PORT_REFUSED)
        return PRESENCE_MAYBE;
    return resolve_local (broker->host, host, sizeof host, 0, NULL) == DFS_OK
               ? PRESENCE_NONE
               : PRESENCE_REFUSED;
}

enum presence presence_look (const cluster_t *cluster)
{
    enum presence most = PRESENCE_NONE;
    broker_list_t brokers = {0};

    broker_list_load (&brokers, cluster);
    for (size_t i = 0; i < brokers.n && most < PRESENCE_MAYBE; i++) {
        const cluster_node_t broker = broker_list_node (&brokers.all[i]);
        enum presence one = look (cluster, &broker);
        if (one > most)
            most = one;
    }
    broker_list_clear (&brokers);
    return most;
}
