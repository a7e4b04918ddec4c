/* SPDX-License-Identifier: MPL-2.0 */
/* Locks a broker's data directory, and runs the tasks that need it while the broker is
 * not serving. The functions run on the main thread. */
#include <stdio.h>
#include <unistd.h>

#include "broker/broker.h"
#include "broker/namespace/fsck/fsck.h"
#include "broker/namespace/replicas/locations.h"
#include "common/io.h"

int broker_take_directory (const cluster_t *cluster, const cluster_node_t *node,
                           mark_t *mark, dfs_error_t *err)
{
    const char *dir = node->data[0];
    char path[4200];

    int rc = mark_expect (dir, cluster->id, "broker", node->name, mark, err);
    if (rc < 0)
        return rc;
    snprintf (path, sizeof path, "%s/lock", dir);
    return io_lock (path, err);
}

void broker_look_through (const cluster_t *cluster, const cluster_node_t *node)
{
    mark_t mark;
    int lock_fd = broker_take_directory (cluster, node, &mark, NULL);

    if (lock_fd < 0)
        return; /* the first module says why */
    locations_look_through (node->data[0]);
    close (lock_fd);
}

static void print_fault (const char *text, void *arg)
{
    (void)arg;
    printf ("%s\n", text);
}

int broker_fsck (const cluster_t *cluster, const cluster_node_t *node, dfs_error_t *err)
{
    mark_t mark;

    int lock_fd = broker_take_directory (cluster, node, &mark, err);
    if (lock_fd < 0)
        return lock_fd;
    int rc = namespace_fsck (node->data[0], print_fault, NULL, err);
    close (lock_fd);
    return rc;
}

int broker_restore (const cluster_t *cluster, const cluster_node_t *node, int fd,
                    const char *file, const key_list_t *keys, restore_result_t *found,
                    dfs_error_t *err)
{
    mark_t mark;

    int lock_fd = broker_take_directory (cluster, node, &mark, err);
    if (lock_fd < 0)
        return lock_fd;
    int rc = restore_into (fd, file, keys, node->data[0], &mark, found, err);
    close (lock_fd);
    return rc;
}
