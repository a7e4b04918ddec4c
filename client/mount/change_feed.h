/* SPDX-License-Identifier: MPL-2.0 */
/* Follows the cluster's reports of other clients' changes, and passes them on to the
 * name cache and to the requests that wait for locks. */
#ifndef CLIENT_MOUNT_CHANGE_FEED_H
#define CLIENT_MOUNT_CHANGE_FEED_H

#include "client/mount/mount.h"

/* Ends with the thread that it returns. */
periodic_task_t *change_feed_start (mount_t *mount);

#endif
