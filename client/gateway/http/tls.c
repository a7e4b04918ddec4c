/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the certificate chain and the key as PEM text under a lock, and parses them for
 * each handshake. */
#include "client/gateway/http/tls.h"

#include <gnutls/x509.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/io.h"
#include "common/log.h"

enum { PEM_MAX = 1024 * 1024, CHAIN_MAX = 16, HOUR = 3600, WARN_DAYS = 14 };

typedef struct identity {
    gnutls_datum_t chain, key; /* PEM */
    time_t begin, end;         /* the validity of the first certificate */
} identity_t;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static identity_t current;

static int read_pem (const char *path, gnutls_datum_t *out, dfs_error_t *err)
{
    void *text = NULL;
    size_t len = 0;
    int rc = io_slurp (path, PEM_MAX, &text, &len, err);

    *out = (gnutls_datum_t){text, (unsigned)len};
    return rc;
}

/* Returns a negative GnuTLS code unless the key belongs to the certificate. */
static int check_pair (const identity_t *self)
{
    gnutls_certificate_credentials_t credentials;
    int rc = gnutls_certificate_allocate_credentials (&credentials);

    if (rc < 0)
        return rc;
    rc = gnutls_certificate_set_x509_key_mem (credentials, &self->chain, &self->key,
                                              GNUTLS_X509_FMT_PEM);
    gnutls_certificate_free_credentials (credentials);
    return rc;
}

static bool same_text (const gnutls_datum_t *a, const gnutls_datum_t *b)
{
    return a->data && a->size == b->size && memcmp (a->data, b->data, a->size) == 0;
}

static int read_validity (identity_t *self)
{
    gnutls_x509_crt_t leaf;
    int rc = gnutls_x509_crt_init (&leaf);

    if (rc < 0)
        return rc;
    if ((rc = gnutls_x509_crt_import (leaf, &self->chain, GNUTLS_X509_FMT_PEM)) == 0) {
        self->begin = gnutls_x509_crt_get_activation_time (leaf);
        self->end = gnutls_x509_crt_get_expiration_time (leaf);
    }
    gnutls_x509_crt_deinit (leaf);
    return rc;
}

/* Returns true in the last tenth of the lifetime, at most WARN_DAYS before its end. */
static bool expires_soon (time_t now)
{
    const time_t left = current.end - now;

    return left < (current.end - current.begin) / 10 && left / HOUR / 24 < WARN_DAYS;
}

static const char *date_text (time_t when, char text[32])
{
    struct tm tm;

    strftime (text, 32, "%FT%TZ", gmtime_r (&when, &tm));
    return text;
}

static void log_expiry (time_t now)
{
    char date[32];

    if (current.end <= now)
        log_error ("certificate_expired", "at=%s", date_text (current.end, date));
    else if (expires_soon (now))
        log_warn ("certificate_expires", "at=%s", date_text (current.end, date));
}

void tls_conditions (condition_list_t *list, const char *node)
{
    const time_t now = time (NULL);
    char date[32];

    pthread_mutex_lock (&lock);
    const bool early = now < current.begin, late = current.end <= now;
    if (current.chain.data && (early || late || expires_soon (now)))
        condition_add (
            list, early || late ? COND_CERTIFICATE_INVALID : COND_CERTIFICATE_EXPIRING,
            node, "gateway %s serves a certificate that %s %s", node,
            early  ? "is not valid before"
            : late ? "expired at"
                   : "expires at",
            date_text (early ? current.begin : current.end, date));
    pthread_mutex_unlock (&lock);
}

int tls_load (const char *certificate, const char *key, dfs_error_t *err)
{
    static time_t expiry_checked;
    const time_t now = time (NULL);
    identity_t next = {0};
    int rc = read_pem (certificate, &next.chain, err);

    if (rc == 0)
        rc = read_pem (key, &next.key, err);
    pthread_mutex_lock (&lock);
    const bool changed = rc == 0 && !(same_text (&current.chain, &next.chain) &&
                                      same_text (&current.key, &next.key));
    if (changed && ((rc = check_pair (&next)) < 0 || (rc = read_validity (&next)) < 0))
        rc =
            fail (err, DFS_ECONFIG, "cannot use the certificate %s with the key %s: %s",
                  certificate, key, gnutls_strerror (rc));
    if (changed && rc >= 0) {
        const identity_t old = current;
        current = next;
        next = old;
        expiry_checked = 0;
    }
    if (current.chain.data && now - expiry_checked >= HOUR) {
        log_expiry (now);
        expiry_checked = now;
    }
    pthread_mutex_unlock (&lock);
    if (next.key.data)
        explicit_bzero (next.key.data, next.key.size);
    free (next.key.data);
    free (next.chain.data);
    return rc < 0 ? rc : changed;
}

/* Each handshake gets its own copy, which GnuTLS frees. */
int tls_retrieve (gnutls_session_t session, const struct gnutls_cert_retr_st *info,
                  gnutls_pcert_st **chain, unsigned *length, gnutls_ocsp_data_st **ocsp,
                  unsigned *ocsp_length, gnutls_privkey_t *key, unsigned *flags)
{
    (void)session;
    (void)info;
    *ocsp = NULL;
    *ocsp_length = 0;
    *flags = GNUTLS_CERT_RETR_DEINIT_ALL;
    *length = CHAIN_MAX;
    if (gnutls_privkey_init (key) < 0)
        return -1;
    *chain = gnutls_calloc (CHAIN_MAX, sizeof **chain);
    pthread_mutex_lock (&lock);
    int rc = *chain ? gnutls_privkey_import_x509_raw (*key, &current.key,
                                                      GNUTLS_X509_FMT_PEM, NULL, 0)
                    : -1;
    if (rc >= 0)
        rc = gnutls_pcert_list_import_x509_raw (*chain, length, &current.chain,
                                                GNUTLS_X509_FMT_PEM,
                                                GNUTLS_X509_CRT_LIST_SORT);
    pthread_mutex_unlock (&lock);
    if (rc >= 0)
        return 0;
    gnutls_privkey_deinit (*key);
    gnutls_free (*chain);
    *key = NULL;
    *chain = NULL;
    *length = 0;
    return -1;
}
