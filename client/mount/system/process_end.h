/* SPDX-License-Identifier: MPL-2.0 */
/* Detects the end of the other process of a mount. */
#ifndef CLIENT_MOUNT_SYSTEM_PROCESS_END_H
#define CLIENT_MOUNT_SYSTEM_PROCESS_END_H

#include <stdbool.h>
#include <sys/types.h>

/* Waits briefly for the end of PID, or for input on A or B. Returns true if PID has
 * ended. It sets *STATUS only for a child that could be reaped. */
bool process_end_wait (pid_t pid, int a, int b, int *status);

#endif
