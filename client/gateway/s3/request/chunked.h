/* SPDX-License-Identifier: MPL-2.0 */
/* aws-chunked: a body in pieces, each with its length and perhaps its signature, then
 * headers with a checksum. A state machine that takes the bytes as they come. */
#ifndef CLIENT_GATEWAY_S3_REQUEST_CHUNKED_H
#define CLIENT_GATEWAY_S3_REQUEST_CHUNKED_H

#include "client/gateway/s3/protocol/checksum.h"
#include "client/gateway/s3/signature/signature.h"

typedef struct chunked chunked_t;

/* CHAIN not NULL: every piece is signed, each with the one before. TRAILER: headers
 * follow. Borrows CHAIN. */
chunked_t *chunked_new (signature_chain_t *chain, bool trailer);
void chunked_destroy (chunked_t **self_p);
/* Takes LEN bytes at BUF, where the content in them then stands; returns its length, or
 * -1 with *FAILURE. */
ssize_t chunked_decode (chunked_t *self, uint8_t *buf, size_t len,
                        const failure_t **failure);
/* Whether the last piece, and what follows it, has come whole. */
bool chunked_is_complete (const chunked_t *self);
/* The checksum behind it, in base64: its kind, CHECKSUM_NONE when there was none. */
enum checksum_kind chunked_checksum (const chunked_t *self, const char **text);

#endif
