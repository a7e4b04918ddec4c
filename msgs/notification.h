/* SPDX-License-Identifier: MPL-2.0 */
/* Validates and matches the notification rules of buckets. The module has no state. */
#ifndef MSGS_NOTIFICATION_H
#define MSGS_NOTIFICATION_H

#include <stdbool.h>

#include "common/error.h"
#include "msgs/entry.pb-c.h"

/* dfs_bucket.h exports the same values. */
enum object_event_kind {
    OBJECT_GAP = 0, /* only in a watch: keys have changed without events */
    OBJECT_PUT = 1,
    OBJECT_POSTED = 2,
    OBJECT_COPIED = 4,
    OBJECT_COMPLETED = 8,
    OBJECT_DELETED = 16,
    OBJECT_MARKED = 32,
};
enum { TARGET_NAME_MAX = 63 };

int notification_check (const Dfs__Notifications *rules, dfs_error_t *err);
int notification_check_queue (const Dfs__OpEventQueue *request, dfs_error_t *err);
/* Returns true if rule I is the first one that sends EVENT to its target. */
bool notification_selects (const Dfs__Notifications *rules, size_t i,
                           const Dfs__ObjectEvent *event);

#endif
