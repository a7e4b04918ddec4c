/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the payload of an S3 request, whether it is sent plain, in aws-chunked encoding
 * or in a form, and verifies its length and checksums. A body belongs to the request's
 * thread. The payload is verified only once body_read has returned 0, so a caller must
 * not commit it earlier. */
#ifndef CLIENT_GATEWAY_S3_REQUEST_BODY_H
#define CLIENT_GATEWAY_S3_REQUEST_BODY_H

#include "client/gateway/s3/protocol/content.h"
#include "client/gateway/s3/request/context.h"

typedef struct body body_t;

/* Returns NULL and sets *FAILURE if the headers that describe the body are invalid. */
body_t *body_new (s3_t *s3, const failure_t **failure);
/* Returns the payload length that the client declared, or UINT64_MAX. */
uint64_t body_length (const body_t *self);
/* Computes the ETag for body_content, and a checksum of KIND if the client sends none.
 * Call this function before the first read. */
void body_enable_checksums (body_t *self, enum checksum_kind kind);
void body_destroy (body_t **self_p);
/* Points *DATA at up to LIMIT bytes of payload, which stay valid until the next call.
 * Returns their number, 0 after the complete payload has been verified, or -1 with
 * *FAILURE. */
ssize_t body_read (body_t *self, uint8_t **data, size_t limit,
                   const failure_t **failure);
/* Reports the ETag and the checksum after body_read has returned 0. */
void body_content (const body_t *self, content_t *content);

/* Returns a whole payload of at most MAX bytes with a terminating NUL, or NULL with
 * *FAILURE. The caller frees the result. */
char *body_read_all (s3_t *s3, size_t max, size_t *len, const failure_t **failure);

#endif
