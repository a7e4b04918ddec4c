/* SPDX-License-Identifier: MPL-2.0 */
/* The read history of a copy: the day of its last client read, and one bit for each of
 * the 8 days that end with that day. Days are UTC days since 1970. The history is a
 * hint that only the index holds. These are plain values, which any thread may use. */
#ifndef WORKER_STORE_INDEX_READ_HISTORY_H
#define WORKER_STORE_INDEX_READ_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#define READ_HISTORY_DAYS 8

typedef struct read_history {
    /* The day of the last read. If BITS is 0, the day on which the copy was stored, or
     * 0 if that day is unknown. */
    uint16_t day;
    uint8_t bits; /* bit i is set if a client read the copy on DAY - i */
} read_history_t;

/* Records a read on TODAY. Returns false if the history did not change. */
bool read_history_add (read_history_t *self, uint16_t today);
/* Returns the union of the histories of two copies of one chunk. */
read_history_t read_history_merge (read_history_t a, read_history_t b);
/* Returns whether clients read the copy on at least 3 of the 8 days up to TODAY. */
bool read_history_is_hot (read_history_t self, uint16_t today);

#endif
