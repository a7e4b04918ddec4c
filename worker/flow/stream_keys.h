/* SPDX-License-Identifier: MPL-2.0 */
/* Holds the AEAD keys that senders have registered over CURVE. Each key admits one
 * connection to the ingest's AEAD port, and is valid as long as the CURVE connection
 * that delivered it. The table belongs to the ingest thread. */
#ifndef WORKER_FLOW_STREAM_KEYS_H
#define WORKER_FLOW_STREAM_KEYS_H

#include "msgs/frames/aead.h"
#include "msgs/transport/zap.h"
#include "worker/flow/admit.h"

typedef struct stream_keys stream_keys_t;

/* ZAP is borrowed. It admits the connections whose keys are in the table. */
stream_keys_t *stream_keys_new (zap_t *zap);
void stream_keys_destroy (stream_keys_t **self_p);

/* Registers the key in MESSAGE, which SENDER sent over CURVE. Returns DFS_EPROTO if the
 * key is invalid or already registered, and DFS_EAGAIN if the table is full. */
int stream_keys_add (stream_keys_t *self, const void *message, size_t len,
                     const sender_t *sender, dfs_error_t *err);
/* Verifies the header of an encrypted frame, and stores the authenticated CURVE key of
 * its sender in SENDER. */
int stream_keys_open_header (stream_keys_t *self, const void *header, size_t len,
                             sender_t *sender, aead_body_t *body, dfs_error_t *err);
/* Records that the CURVE connection FD has closed. Its keys expire after a grace
 * period, in which frames that were already sent can still be read. */
void stream_keys_disconnected (stream_keys_t *self, int fd, uint64_t now);
/* Returns true if the table has keys, so that stream_keys_expire must be called. */
bool stream_keys_any (const stream_keys_t *self);
/* Removes the expired keys. Call it about once a second. */
void stream_keys_expire (stream_keys_t *self, uint64_t now);

#endif
