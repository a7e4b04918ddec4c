/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the certificate chain and the key as PEM text under a lock, and parses them for
 * each handshake. */
#include "client/gateway/http/tls.h"

#include <gnutls/x509.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/log.h"

enum { HOUR = 3600, WARN_DAYS = 14 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static certificate_t current;
static dfs_error_t wrong_name; /* of CURRENT */

static bool same_text (const gnutls_datum_t *a, const gnutls_datum_t *b)
{
    return a->data && a->size == b->size && memcmp (a->data, b->data, a->size) == 0;
}

/* Returns true in the last tenth of the lifetime, at most WARN_DAYS before its end. */
static bool expires_soon (time_t now)
{
    const time_t left = current.end - now;

    return left < (current.end - current.begin) / 10 && left / HOUR / 24 < WARN_DAYS;
}

static void log_expiry (time_t now)
{
    char date[32];

    if (current.end <= now)
        log_error ("certificate_expired", "at=%s",
                   certificate_date (current.end, date));
    else if (expires_soon (now))
        log_warn ("certificate_expires", "at=%s", certificate_date (current.end, date));
}

void tls_conditions (condition_list_t *list, const char *node)
{
    dfs_error_t err = {0};
    char date[32];

    pthread_mutex_lock (&lock);
    if (current.pem[TLS_CHAIN] && certificate_check_validity (&current, 0, &err) < 0)
        condition_add (list, COND_CERTIFICATE_INVALID, node, "gateway %s: %s", node,
                       err.text);
    else if (current.pem[TLS_CHAIN] && expires_soon (time (NULL)))
        condition_add (list, COND_CERTIFICATE_EXPIRING, node,
                       "gateway %s serves a certificate that expires at %s", node,
                       certificate_date (current.end, date));
    if (wrong_name.code)
        condition_add (list, COND_CERTIFICATE_MISMATCH, node, "gateway %s: %s", node,
                       wrong_name.text);
    pthread_mutex_unlock (&lock);
}

int tls_load (const cluster_t *cluster, const cluster_node_t *node, dfs_error_t *err)
{
    /* Keeps the loads in order, without making handshakes wait for a disk. */
    static pthread_mutex_t loading = PTHREAD_MUTEX_INITIALIZER;
    static time_t expiry_checked;
    const time_t now = time (NULL);
    certificate_t next;

    if (!node->gateway.certificate)
        return 0;
    pthread_mutex_lock (&loading);
    int rc = certificate_read (&next, node->gateway.certificate,
                               node->gateway.certificate_key, err);
    const bool changed =
        rc == 0 && !(same_text (&current.files[TLS_CHAIN], &next.files[TLS_CHAIN]) &&
                     same_text (&current.files[TLS_KEY], &next.files[TLS_KEY]));
    if (changed && certificate_check (&next, err) < 0)
        rc = err->code = DFS_ECONFIG;
    else if (next.flaw && current.pem[TLS_CHAIN] && !current.flaw)
        rc = fail (err, DFS_ECONFIG, "cannot use %s, because %s", next.paths[TLS_CHAIN],
                   next.flaw);
    if (changed && rc == 0) {
        const certificate_t old = current;
        pthread_mutex_lock (&lock);
        current = next;
        wrong_name.code = certificate_check_names (&next, cluster, node, &wrong_name);
        pthread_mutex_unlock (&lock);
        if (next.torn)
            log_warn ("certificate_ignored", "reason=wrong_key using=key_file");
        next = old;
        expiry_checked = 0;
    }
    if (current.pem[TLS_CHAIN] && now - expiry_checked >= HOUR) {
        log_expiry (now);
        expiry_checked = now;
    }
    pthread_mutex_unlock (&loading);
    certificate_clear (&next);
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
    *length = TLS_CHAIN_MAX;
    if (gnutls_privkey_init (key) < 0)
        return -1;
    *chain = gnutls_calloc (TLS_CHAIN_MAX, sizeof **chain);
    pthread_mutex_lock (&lock);
    const gnutls_datum_t chain_pem = certificate_datum (current.pem[TLS_CHAIN]),
                         key_pem = certificate_datum (current.pem[TLS_KEY]);
    int rc = *chain ? gnutls_privkey_import_x509_raw (*key, &key_pem,
                                                      GNUTLS_X509_FMT_PEM, NULL, 0)
                    : -1;
    if (rc >= 0)
        rc = gnutls_pcert_list_import_x509_raw (*chain, length, &chain_pem,
                                                GNUTLS_X509_FMT_PEM, 0);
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
