/* SPDX-License-Identifier: MPL-2.0 */
/* Pauses the FUSE threads between two requests. New requests then wait in the kernel.
 */
#ifndef CLIENT_MOUNT_REQUEST_GATE_H
#define CLIENT_MOUNT_REQUEST_GATE_H

#include <stdbool.h>

/* A FUSE thread calls these functions around each read from the device. */
void request_gate_enter (void);
void request_gate_leave (void);

/* One other thread repeats this call until it returns true, when all threads wait. */
bool request_gate_close (void);
void request_gate_open (void);

#endif
