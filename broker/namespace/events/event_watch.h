/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the recent events of the directories that clients watch. They exist only in the
 * memory of one broker, so nothing here may influence a record or a result. The storage
 * thread owns ns->watches, which is NULL while no client watches. */
#ifndef BROKER_NAMESPACE_EVENTS_EVENT_WATCH_H
#define BROKER_NAMESPACE_EVENTS_EVENT_WATCH_H

#include "broker/namespace/events/event_queue.h"

typedef struct watched_event {
    uint64_t sequence;
    uint64_t top;   /* the watched directory */
    uint64_t dir;   /* the deepest directory of the key that existed */
    uint64_t inode; /* of the new object, or 0 */
    char *path;     /* of the key, below TOP */
    size_t len;
    uint8_t packed[]; /* an ObjectEvent */
} watched_event_t;

/* Starts or prolongs the watch of DIR at the log time NOW. All its events behind the
 * sequence number *SINCE are known. */
int event_watch_renew (namespace_t *ns, uint64_t dir, uint64_t now, uint64_t *since,
                       dfs_error_t *err);
bool event_watch_has (const namespace_t *ns, uint64_t dir);
/* Adds EVENT of the current entry. WHERE provides TOP, DIR and INODE. */
void event_watch_add (namespace_t *ns, const watched_event_t *where, const char *path,
                      Dfs__ObjectEvent *event);
/* Returns the first event of TOP behind the sequence number AFTER, or NULL. */
const watched_event_t *event_watch_next (const namespace_t *ns, uint64_t top,
                                         uint64_t after);
/* Returns the path in a recent event of INODE, or "". */
const char *event_watch_path (const namespace_t *ns, uint64_t top, uint64_t inode);
/* Discards the events of OP if it was REFUSED, and ends the expired watches. */
void event_watch_finish (const op_t *op, bool refused);
void event_watch_destroy (namespace_t *ns);

#endif
