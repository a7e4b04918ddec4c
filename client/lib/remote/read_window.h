/* SPDX-License-Identifier: MPL-2.0 */
/* Limits the bytes that are requested from another cluster at once. The window adapts
 * to the duration of reads, so that it holds about the data that the network link
 * carries in half a second. With a larger window, all reads would time out together.
 * Any thread may call these functions. */
#ifndef CLIENT_LIB_REMOTE_READ_WINDOW_H
#define CLIENT_LIB_REMOTE_READ_WINDOW_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/lib/internal.h"

/* One read in flight. */
typedef struct read_window_slot {
    uint64_t bytes;
    /* TOTAL_IN_FLIGHT is as of the start, with this read */
    uint64_t started_at, total_in_flight;
} read_window_slot_t;

/* Waits until BYTES fit into the window, or until *CANCEL is true. CANCEL may be
 * NULL. */
void read_window_acquire (read_window_t *self, read_window_slot_t *slot, uint64_t bytes,
                          const atomic_bool *cancel);
void read_window_release (read_window_t *self, const read_window_slot_t *slot,
                          bool succeeded);

#endif
