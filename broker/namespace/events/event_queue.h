/* SPDX-License-Identifier: MPL-2.0 */
/* The replicated queues of object events, one for each target. A queue has a row in
 * `event_queue`, and a row in `event` for each sequence number from `first` to before
 * `next`. Changes run on the storage thread. */
#ifndef BROKER_NAMESPACE_EVENTS_EVENT_QUEUE_H
#define BROKER_NAMESPACE_EVENTS_EVENT_QUEUE_H

#include "broker/namespace/db/state.h"
#include "msgs/notification.h"

/* Returns a sequence number above those of all events before the log entry INDEX. */
static inline uint64_t event_sequence_at (uint64_t index)
{
    return index << 16;
}

/* These read the queue of TARGET, and the first queue behind AFTER. They return 1, 0 or
 * a negative code. */
int event_queue_read (view_t *view, arena_t *arena, const char *target,
                      Dfs__EventQueue **out, dfs_error_t *err);
int event_queue_next (view_t *view, arena_t *arena, const char *after,
                      Dfs__EventQueue **out, dfs_error_t *err);
/* Reads the event SEQUENCE, which QUEUE must contain. */
int event_queue_get (view_t *view, arena_t *arena, const Dfs__EventQueue *queue,
                     uint64_t sequence, Dfs__ObjectEvent **out, dfs_error_t *err);

/* Appends EVENT to the queue of each target that RULES select. A full queue loses its
 * oldest events, so this never refuses. */
int event_queue_append (op_t *op, arena_t *arena, const Dfs__Notifications *rules,
                        Dfs__ObjectEvent *event, dfs_error_t *err);
/* Refuses a target of RULES that has no queue, unless OLD (may be NULL) names it too.
 */
int event_queue_check_rules (op_t *op, const Dfs__Notifications *old,
                             const Dfs__Notifications *rules, dfs_error_t *err);
int op_event_queue (op_t *op, const Dfs__OpEventQueue *request, dfs_error_t *err);

#endif
