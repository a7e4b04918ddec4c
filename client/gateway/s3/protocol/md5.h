/* SPDX-License-Identifier: MPL-2.0 */
/* MD5, also of several contents at once, which no packaged library does for contents
 * that come piece by piece. All but the inner step for several is OpenSSL's. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_MD5_H
#define CLIENT_GATEWAY_S3_PROTOCOL_MD5_H

#include <stddef.h>
#include <stdint.h>

#define MD5_BLOCK 64 /* bytes, as of SHA-256 */
#define MD5_BYTES 16
#define MD5_LANES 4

typedef struct md5 md5_t;

md5_t *md5_new (void);
void md5_destroy (md5_t **self_p);
void md5_update (md5_t *self, const void *data, size_t len);
/* LEN bytes of DATA into each of N HASHES, up to MD5_LANES, for little more than what
 * one of them costs. Whole blocks, and so is what they had before. */
void md5_update_batch (md5_t *const hashes[], const uint8_t *const data[], size_t n,
                       size_t len);
void md5_finish (md5_t *self, uint8_t out[MD5_BYTES]);

#endif
