/* SPDX-License-Identifier: MPL-2.0 */
/* Who sends sealed frames: keys that came over CURVE, each good for one connection to
 * the sealed door of the ingest and for as long as the one that brought it lasts. Owned
 * by the ingest thread. */
#ifndef WORKER_FLOW_STREAM_KEYS_H
#define WORKER_FLOW_STREAM_KEYS_H

#include "msgs/frames/aead.h"
#include "msgs/transport/zap.h"
#include "worker/flow/admit.h"

typedef struct senders senders_t;

/* ZAP is borrowed: it lets in whose key is here. */
senders_t *senders_new (zap_t *zap);
void senders_destroy (senders_t **self_p);

/* MESSAGE came over CURVE from SENDER. DFS_EPROTO: it is no key, or a known one;
 * DFS_EAGAIN: there are too many. */
int senders_add (senders_t *self, const void *message, size_t len,
                 const sender_t *sender, dfs_error_t *err);
/* Checks a sealed header; SENDER gets the key that its sender has proved. */
int senders_open (senders_t *self, const void *header, size_t len, sender_t *sender,
                  aead_body_t *body, dfs_error_t *err);
/* The CURVE connection FD is gone: its key goes when what was sent by it is read. */
void senders_lost (senders_t *self, int fd, uint64_t now);
/* There are keys, which may have to go. */
bool senders_any (const senders_t *self);
/* Call about once a second. */
void senders_expire (senders_t *self, uint64_t now);

#endif
