/* SPDX-License-Identifier: MPL-2.0 */
/* The ciphers that dfs takes from OpenSSL. Any thread may use them.
 *
 * A program may exit while threads of libdfs still work, and OpenSSL's exit handler
 * would then free the tables in which it looks up algorithms. This module disables that
 * handler. That comes too late if the program used OpenSSL before it loaded libdfs, as
 * Python does. Code in libdfs therefore looks up no algorithm after dfs_open: it uses
 * only these ciphers, which are never released, and common/hash/digest.h. */
#ifndef MSGS_CIPHERS_H
#define MSGS_CIPHERS_H

#include <openssl/evp.h>

/* A member is NULL if OpenSSL lacks that cipher, as it lacks ChaCha20 in FIPS mode. */
typedef struct ciphers {
    EVP_CIPHER *aes_gcm, *aes_wrap, *chacha20_poly1305;
} ciphers_t;

/* The first call fetches all ciphers. */
const ciphers_t *ciphers_get (void);

/* Fetches the ciphers, unless ciphers_defer was called. */
void ciphers_preload (void);
/* A program that is linked with this module has no exit handler of OpenSSL. It may call
 * this function in main, which saves milliseconds if it never needs a cipher. */
void ciphers_defer (void);

#endif
