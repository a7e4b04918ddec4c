/* SPDX-License-Identifier: MPL-2.0 */
/* Implements MinIO's ListenBucketNotification, on the request's thread. The brokers
 * check the caller's permissions for each batch. A watch holds one batch at a time, so
 * a slow client loses events instead of using memory. */
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/auth.h"
#include "client/gateway/s3/events/events.h"
#include "client/gateway/s3/protocol/notification.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/request/permit.h"
#include "common/log.h"

/* Watches leave two thirds of the request slots to other operations. */
enum { WATCHES_MAX = 64, POLL_MS = 1000, STEP_MS = 100 };

static atomic_uint watches;
static atomic_bool ending;

void watch_end_all (void)
{
    ending = true;
    /* The last step lets the server send the ends of the replies. */
    for (int ms = 0, left = (int)watches; left > 0 && ms < 3 * POLL_MS; ms += STEP_MS) {
        left = (int)watches;
        poll (NULL, 0, STEP_MS);
    }
}

static const failure_t *read_filter (s3_t *s3, dfs_notification_t *filter)
{
    const char *prefix = s3_query (s3, "prefix"), *suffix = s3_query (s3, "suffix");

    for (const field_t *field = s3->query; field < s3->query + s3->n_query; field++) {
        if (strcmp (field->name, "events") != 0)
            continue;
        if (!notification_kinds (field->value))
            return s3_refuse (s3, &FAILURE_NOT_IMPLEMENTED,
                              "dfs does not report the event '%.80s'.", field->value);
        filter->kinds |= notification_kinds (field->value);
    }
    if (filter->kinds == NOTIFICATION_ACCESSED)
        return s3_refuse (s3, &FAILURE_NOT_IMPLEMENTED,
                          "dfs does not report s3:ObjectAccessed:*.");
    if (!(filter->prefix = notification_filter (prefix ? prefix : "", true)) ||
        !(filter->suffix = notification_filter (suffix ? suffix : "", false)))
        return s3_refuse (
            s3, &FAILURE_NOT_IMPLEMENTED,
            "dfs does not implement wildcards within a prefix or suffix.");
    return NULL;
}

static bool matches (const dfs_notification_t *filter, const dfs_object_event_t *event)
{
    const size_t len = strlen (event->key), tail = strlen (filter->suffix);

    return (filter->kinds & event->kind) && len >= tail &&
           strncmp (event->key, filter->prefix, strlen (filter->prefix)) == 0 &&
           strcmp (event->key + len - tail, filter->suffix) == 0;
}

/* Returns false if the client has left. Only a write reveals that. */
static bool send_batch (s3_t *s3, const dfs_notification_t *filter,
                        const dfs_events_t *batch)
{
    const char *idle = s3_query (s3, "ping") ? "{\"Records\":null}\n" : " ";
    int rc = 0;

    if (batch->lost)
        log_warn ("watch_lost_events", "bucket=%s", s3->bucket);
    for (size_t i = 0; rc == 0 && i < batch->n; i++)
        if (matches (filter, batch->items[i])) {
            char *text = event_format (batch->items[i], s3->bucket, false);
            const size_t len = strlen (text);
            text[len] = '\n';
            rc = reply_write (s3->request, text, len + 1);
            free (text);
            idle = NULL;
        }
    return (idle ? reply_write (s3->request, idle, strlen (idle)) : rc) == 0;
}

static const failure_t *stream (s3_t *s3, const char *path,
                                const dfs_notification_t *filter)
{
    dfs_error_t err = {0};
    dfs_events_t *batch = dfs_events_watch (s3->dfs, path, 0, 0, &err);

    if (!batch)
        return failure_from_error (&err, &FAILURE_NO_BUCKET);
    reply_field (s3->request, "Content-Type", "text/event-stream");
    reply_field (s3->request, "Cache-Control", "no-cache");
    reply_field (s3->request, "X-Accel-Buffering", "no");
    reply_begin (s3->request, 200, REPLY_UNKNOWN);
    /* After a failure, the client connects again and then receives the reason. */
    while (batch && send_batch (s3, filter, batch) && !ending) {
        const uint64_t next = batch->next;
        dfs_events_destroy (&batch);
        batch = dfs_events_watch (s3->dfs, path, next, POLL_MS, &err);
        if (!auth_is_current (s3) || permit_request (s3))
            break;
    }
    dfs_events_destroy (&batch);
    return NULL;
}

const failure_t *s3_watch (s3_t *s3)
{
    if (!*s3->access.identity) /* the brokers would check the gateway's permissions */
        return s3_refuse (s3, &FAILURE_ACCESS_DENIED,
                          "A legacy access key cannot watch. Create a new key.");
    char *path = s3_path_join (s3, s3->bucket, NULL);
    dfs_notification_t filter = {0};
    const failure_t *failure =
        ++watches > WATCHES_MAX ? &FAILURE_SLOW_DOWN : read_filter (s3, &filter);

    if (!failure && !(failure = s3_check_prefix (s3, filter.prefix)))
        failure = stream (s3, path, &filter);
    watches--;
    free (filter.prefix);
    free (filter.suffix);
    free (path);
    return failure;
}
