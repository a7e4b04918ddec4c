/* SPDX-License-Identifier: MPL-2.0 */
/* The content that a request brings, in whichever of S3's wrappings, and whether it is
 * what the client meant to send. Belongs to the request's thread. */
#ifndef CLIENT_GATEWAY_S3_REQUEST_BODY_H
#define CLIENT_GATEWAY_S3_REQUEST_BODY_H

#include "client/gateway/s3/protocol/content.h"
#include "client/gateway/s3/request/context.h"

typedef struct body body_t;

/* NULL with *FAILURE when the headers make no sense. */
body_t *body_new (s3_t *s3, const failure_t **failure);
/* Of the content, as the client says; UINT64_MAX: it does not. */
uint64_t body_length (const body_t *self);
/* Before it is read: it is to be stored. body_content then tells of it, with a checksum
 * of KIND when the client sends none. */
void body_enable_checksums (body_t *self, enum checksum_kind kind);
void body_destroy (body_t **self_p);
/* Content, at most MOST bytes, which are at *DATA until the next call: its length, 0 at
 * the end, -1 with *FAILURE. Only after the end is it known to be right: whoever stores
 * it commits then. */
ssize_t body_read (body_t *self, uint8_t **data, size_t limit,
                   const failure_t **failure);
/* After the end. */
void body_content (const body_t *self, content_t *content);

/* Reads a short body whole; returns owned, with a NUL behind it. */
char *body_read_all (s3_t *s3, size_t max, size_t *len, const failure_t **failure);

#endif
