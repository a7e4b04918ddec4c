/* SPDX-License-Identifier: MPL-2.0 */
/* Computes MD5, and can hash several streams at once with SIMD instructions. No
 * packaged library does that for data that arrives in pieces. The module has no shared
 * state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_MD5_H
#define CLIENT_GATEWAY_S3_PROTOCOL_MD5_H

#include <stddef.h>
#include <stdint.h>

#define MD5_BLOCK 64 /* bytes, the same as for SHA-256 */
#define MD5_BYTES 16
#define MD5_LANES 4

typedef struct md5 md5_t;

md5_t *md5_new (void);
void md5_destroy (md5_t **self_p);
void md5_update (md5_t *self, const void *data, size_t len);
/* Adds LEN bytes of DATA[i] to each of the N HASHES, at little more than the cost of
 * one. N is at most MD5_LANES. LEN and the data hashed so far must be multiples of
 * MD5_BLOCK. */
void md5_update_batch (md5_t *const hashes[], const uint8_t *const data[], size_t n,
                       size_t len);
void md5_finish (md5_t *self, uint8_t out[MD5_BYTES]);

#endif
