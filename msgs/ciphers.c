/* SPDX-License-Identifier: MPL-2.0 */
/* Fetches the ciphers once, and keeps OpenSSL usable while the program exits. */
#include "msgs/ciphers.h"

#include <openssl/crypto.h>
#include <pthread.h>
#include <stdbool.h>

static ciphers_t ciphers;
static bool deferred;

/* The option has an effect only in the first call that initializes OpenSSL. */
__attribute__ ((constructor)) static void disable_exit_handler (void)
{
    OPENSSL_init_crypto (OPENSSL_INIT_NO_ATEXIT, NULL);
}

static void fetch (void)
{
    ciphers.aes_gcm = EVP_CIPHER_fetch (NULL, "AES-256-GCM", NULL);
    ciphers.aes_wrap = EVP_CIPHER_fetch (NULL, "AES-256-WRAP", NULL);
    ciphers.chacha20_poly1305 = EVP_CIPHER_fetch (NULL, "ChaCha20-Poly1305", NULL);
}

const ciphers_t *ciphers_get (void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once (&once, fetch);
    return &ciphers;
}

void ciphers_preload (void)
{
    if (!deferred)
        ciphers_get ();
}

void ciphers_defer (void)
{
    deferred = true;
}
