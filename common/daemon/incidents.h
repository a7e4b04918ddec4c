/* SPDX-License-Identifier: MPL-2.0 */
/* Counts how often a daemon has repaired damage in its data directory, so that repairs
 * do not hide a failing disk. INCIDENTS_FILE there is the only record, and deleting
 * it resets the count. Any thread may call these functions. */
#ifndef COMMON_DAEMON_INCIDENTS_H
#define COMMON_DAEMON_INCIDENTS_H

#include <stdbool.h>

#define INCIDENTS_FILE "last-damage"
enum { INCIDENTS_LIMIT = 3 }; /* from this count on, a disk is unreliable */

/* Returns the count of DIR, which ends after a week without an incident. */
unsigned incidents_count (const char *dir);
/* Counts one incident in the data directory DIR. It waits for the disk, and only logs a
 * failure. */
void incidents_add (const char *dir);
/* Reads the count of DIR again. It waits for the disk. */
void incidents_refresh (const char *dir);
/* Returns true if the last refresh has found an unreliable disk. */
bool incidents_repeated (void);

#endif
