/* SPDX-License-Identifier: MPL-2.0 */
/* Decodes the aws-chunked encoding: a sequence of chunks, each with a length and an
 * optional signature, followed by optional trailers with a checksum. These chunks are
 * unrelated to the chunks of dfs. A decoder belongs to one thread, and its input is
 * untrusted. */
#ifndef CLIENT_GATEWAY_S3_REQUEST_CHUNKED_H
#define CLIENT_GATEWAY_S3_REQUEST_CHUNKED_H

#include "client/gateway/s3/protocol/checksum.h"
#include "client/gateway/s3/signature/signature.h"

typedef struct chunked chunked_t;

/* If CHAIN is not NULL, each chunk must have a signature that continues the chain. The
 * decoder borrows CHAIN. TRAILER is true if trailers follow the last chunk. */
chunked_t *chunked_new (signature_chain_t *chain, bool trailer);
void chunked_destroy (chunked_t **self_p);
/* Decodes the next LEN bytes at BUF in place. Returns the number of payload bytes now
 * at the start of BUF, or -1 with *FAILURE. */
ssize_t chunked_decode (chunked_t *self, uint8_t *buf, size_t len,
                        const failure_t **failure);
/* Returns true if the last chunk and all trailers have arrived. */
bool chunked_is_complete (const chunked_t *self);
/* Returns the kind of the checksum in the trailer, or CHECKSUM_NONE, and points *TEXT
 * at its base64 value. */
enum checksum_kind chunked_checksum (const chunked_t *self, const char **text);

#endif
