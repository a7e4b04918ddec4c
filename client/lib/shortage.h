/* SPDX-License-Identifier: MPL-2.0 */
/* Lets a thread that works for many files avoid the wait for the absent workers of one.
 */
#ifndef CLIENT_LIB_SHORTAGE_H
#define CLIENT_LIB_SHORTAGE_H

#include <stdbool.h>

/* Sets whether the commits of this thread wait for absent workers, and returns the old
 * setting, which is initially true. Without the wait, they fail with DFS_ENOREPLICAS,
 * also if the commit of another thread is waiting. The changes stay buffered, so the
 * last close of a file must wait. */
bool file_wait_for_workers (bool wait);

#endif
