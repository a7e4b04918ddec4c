/* SPDX-License-Identifier: MPL-2.0 */
/* Queues log lines for a thread that writes them to stderr, so that a stalled reader or
 * a slow disk blocks no other thread. Lines that do not fit in the queue are dropped
 * and counted. The queue serves common/log.c, and any thread may call it. */
#ifndef COMMON_LOG_QUEUE_H
#define COMMON_LOG_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Starts the writer thread, after which log_queue_put accepts lines. Returns false if
 * the thread cannot be created. */
bool log_queue_start (void);
/* Waits up to one second for the queued lines, and stops the writer thread. Later lines
 * are written by the thread that logs them, or dropped if stderr is still blocked. */
void log_queue_stop (void);
/* Queues LINE, which must end with a newline. Returns false if the writer thread is not
 * running, in which case the caller must write the line. */
bool log_queue_put (const char *line, size_t len);
/* Waits up to NS until all lines are written. Returns at once if stderr is known to be
 * blocked. */
void log_queue_flush (uint64_t ns);

#endif
