/* SPDX-License-Identifier: MPL-2.0 */
/* Sends the events of buckets to webhooks and to watching clients, in MinIO's format.
 */
#ifndef CLIENT_GATEWAY_S3_EVENTS_EVENTS_H
#define CLIENT_GATEWAY_S3_EVENTS_EVENTS_H

#include "client/gateway/s3/request/context.h"
#include "client/lib/dfs_events.h"

/* Returns the JSON text of EVENT for a webhook or a watch. The caller frees it. */
char *event_format (const dfs_object_event_t *event, const char *bucket, bool webhook);

/* A connection to a receiver. It belongs to one thread. */
typedef struct webhook {
    const cluster_webhook_t *config;
    bool (*proceed) (void *arg); /* runs during a request; false aborts the request */
    void *arg;
    void *curl;
} webhook_t;
/* Checks that the files of CONFIG are usable. */
int webhook_check (const cluster_webhook_t *config, dfs_error_t *err);
/* Succeeds only if the receiver accepts BODY. DFS_EINVAL means that BODY is the cause,
 * DFS_EUNAVAIL a possible crash, and DFS_EAGAIN another reply. With other errors, BODY
 * was not sent. No error contains the URL or the token. */
int webhook_post (webhook_t *self, const char *body, dfs_error_t *err);
void webhook_close (webhook_t *self);

/* Starts a thread for each webhook of CLUSTER, and waits until each has tried to create
 * its queue. The threads borrow both arguments. Only the main thread starts and stops
 * them. */
int delivery_start (const cluster_t *cluster, const char *user, dfs_error_t *err);
void delivery_stop (void);

s3_operation_f s3_watch;
/* Ends all watches before the gateway stops, so that their clients connect again. */
void watch_end_all (void);

#endif
