/* SPDX-License-Identifier: MPL-2.0 */
/* How much is asked of another cluster at once: what a line carries in half a second,
 * by how long reads take. With more, all of them would be late together. Any thread. */
#ifndef CLIENT_LIB_REMOTE_READ_WINDOW_H
#define CLIENT_LIB_REMOTE_READ_WINDOW_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/lib/internal.h"

/* One read under way. */
typedef struct read_window_slot {
    uint64_t bytes;
    uint64_t started_at, total_in_flight; /* all that was asked then */
} read_window_slot_t;

/* Waits until BYTES may be asked for, or *CANCEL (may be NULL). */
void read_window_acquire (read_window_t *self, read_window_slot_t *slot, uint64_t bytes,
                   const atomic_bool *cancel);
void read_window_release (read_window_t *self, const read_window_slot_t *slot, bool succeeded);

#endif
