/* SPDX-License-Identifier: MPL-2.0 */
/* Interrupts the requests of programs that have been killed. A periodic task polls for
 * them, because the kernel's own interrupt is not enough: the kernel sends one only for
 * the first signal, and no FUSE thread reads it while all of them wait for the cluster.
 * Any thread may add and remove requests. */
#ifndef CLIENT_MOUNT_REQUEST_WATCHDOG_H
#define CLIENT_MOUNT_REQUEST_WATCHDOG_H

#include "client/mount/request/request.h"

watchdog_t *watchdog_new (mount_t *mount);
void watchdog_destroy (watchdog_t **self_p);
void watchdog_add (watchdog_t *self, request_t *request);
/* After this call, the watchdog no longer interrupts the thread of REQUEST. */
void watchdog_remove (watchdog_t *self, request_t *request);

#endif
