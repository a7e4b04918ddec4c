/* SPDX-License-Identifier: MPL-2.0 */
/* Subscribes to the cluster's events about changes by other clients, and passes them to
 * the name cache and to the requests that wait for locks. The subscription occupies the
 * thread of a periodic task. */
#ifndef CLIENT_MOUNT_CHANGE_FEED_H
#define CLIENT_MOUNT_CHANGE_FEED_H

#include "client/mount/mount.h"

/* Starts the subscription. Destroying the returned task ends it. */
periodic_task_t *change_feed_start (mount_t *mount);

#endif
