/* SPDX-License-Identifier: MPL-2.0 */
/* The kinds of object events, and the validation of their requests in check.c. */
#ifndef MSGS_NOTIFICATION_H
#define MSGS_NOTIFICATION_H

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

#endif
