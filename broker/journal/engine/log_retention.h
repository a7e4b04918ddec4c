/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the oldest log index that a backup has recently needed. The state is plain
 * data that starts as zeros. The journal's lock guards it. */
#ifndef BROKER_JOURNAL_ENGINE_LOG_RETENTION_H
#define BROKER_JOURNAL_ENGINE_LOG_RETENTION_H

#include <stdint.h>

#define LOG_RETENTION_PERIOD_MS 60000 /* a request counts for one to two periods */

typedef struct log_retention {
    struct {
        uint64_t until; /* ms */
        uint64_t index;
    } periods[2];
} log_retention_t;

void log_retention_add (log_retention_t *self, uint64_t index, uint64_t now_ms);
/* Returns the lowest index that still counts, or UINT64_MAX. */
uint64_t log_retention_oldest (const log_retention_t *self, uint64_t now_ms);

#endif
