/* SPDX-License-Identifier: MPL-2.0 */
/* Converts both files to plain PEM first, so that the handshake tests exactly the text
 * that a gateway serves. */
#include "client/tool/tls/certificate.h"

#include <gnutls/x509.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/config/text.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/config/public_url.h"

enum { FILE_MAX = 1024 * 1024, HANDSHAKE_ROUNDS = 100 };

gnutls_datum_t certificate_datum (char *text)
{
    return (gnutls_datum_t){(unsigned char *)text, (unsigned)strlen (text)};
}

static bool contains (const gnutls_datum_t *file, const char *text)
{
    return memmem (file->data, file->size, text, strlen (text)) != NULL;
}

static gnutls_x509_crt_fmt_t format_of (const gnutls_datum_t *file)
{
    return contains (file, "-----BEGIN") ? GNUTLS_X509_FMT_PEM : GNUTLS_X509_FMT_DER;
}

static void erase (void *data, size_t len)
{
    if (data)
        explicit_bzero (data, len);
    free (data);
}

int certificate_read (certificate_t *self, const char *chain, const char *key,
                      dfs_error_t *err)
{
    *self = (certificate_t){.paths = {chain, key}};
    for (size_t i = 0; i < TLS_FILES; i++) {
        void *data;
        size_t len;
        if (io_slurp (self->paths[i], FILE_MAX, &data, &len, err) < 0)
            return err->code;
        char *text =
            text_decode ("", memcpy (memory_alloc (len + 1), data, len + 1), len, NULL);
        const bool is_pem = text && strstr (text, "-----BEGIN");
        self->files[i] =
            is_pem ? certificate_datum (text) : (gnutls_datum_t){data, (unsigned)len};
        erase (is_pem ? data : text, is_pem ? len : 0);
    }
    return DFS_OK;
}

void certificate_clear (certificate_t *self)
{
    for (size_t i = 0; i < TLS_FILES; i++) {
        erase (self->files[i].data, self->files[i].size);
        erase (self->pem[i], self->pem[i] ? strlen (self->pem[i]) : 0);
    }
    *self = (certificate_t){0};
}

/* Takes PART. */
static void append (char **text, gnutls_datum_t part)
{
    char *old = *text;

    *text = memory_printf ("%s%.*s", old ? old : "", (int)part.size, part.data);
    explicit_bzero (part.data, part.size);
    gnutls_free (part.data);
    free (old);
}

static int parse_key (certificate_t *self, gnutls_x509_privkey_t key, dfs_error_t *err)
{
    const gnutls_datum_t *file = &self->files[TLS_KEY];
    const int rc = gnutls_x509_privkey_import2 (key, file, format_of (file), NULL, 0);
    gnutls_datum_t pem;

    if (rc == GNUTLS_E_DECRYPTION_FAILED || (rc < 0 && contains (file, "ENCRYPTED")))
        return fail (err, DFS_EINVAL,
                     "the key %s is encrypted: decrypt it with 'openssl pkey'",
                     self->paths[TLS_KEY]);
    if (rc < 0 || gnutls_x509_privkey_export2_pkcs8 (key, GNUTLS_X509_FMT_PEM, NULL,
                                                     GNUTLS_PKCS_PLAIN, &pem) < 0)
        return fail (err, DFS_EINVAL,
                     "%s holds no supported private key in PEM or DER format",
                     self->paths[TLS_KEY]);
    append (&self->pem[TLS_KEY], pem);
    return DFS_OK;
}

static bool matches (gnutls_x509_crt_t certificate, gnutls_x509_privkey_t key)
{
    gnutls_certificate_credentials_t pair;
    unsigned char ids[2][32] = {{0}};
    size_t size = sizeof ids[0];

    /* The ID of an RSA-PSS key depends on its parameters. The other test is not enough
     * in general, because GnuTLS accepts any EdDSA key in it. */
    if (gnutls_x509_crt_get_pk_algorithm (certificate, NULL) != GNUTLS_PK_RSA_PSS)
        return gnutls_x509_crt_get_key_id (certificate, 0, ids[0], &size) == 0 &&
               gnutls_x509_privkey_get_key_id (key, 0, ids[1], &size) == 0 &&
               memcmp (ids[0], ids[1], size) == 0;
    if (gnutls_certificate_allocate_credentials (&pair) < 0)
        abort ();
    const int rc = gnutls_certificate_set_x509_key (pair, &certificate, 1, key);
    gnutls_certificate_free_credentials (pair);
    return rc >= 0;
}

static const char *usage_flaw (gnutls_x509_crt_t leaf)
{
    unsigned usage;

    if (gnutls_x509_crt_get_key_usage (leaf, &usage, NULL) >= 0 &&
        !(usage & GNUTLS_KEY_DIGITAL_SIGNATURE))
        return "its keyUsage lacks digitalSignature";
    return gnutls_x509_crt_check_key_purpose (leaf, GNUTLS_KP_TLS_WWW_SERVER, 0)
               ? NULL
               : "its extendedKeyUsage lacks serverAuth";
}

/* Most clients use OpenSSL, which rejects some encodings that GnuTLS serves. */
static bool is_intact (gnutls_x509_crt_t *chain, unsigned n)
{
    X509 *previous = NULL;
    bool intact = true;

    for (unsigned i = 0; intact && i < n; i++) {
        gnutls_datum_t der = {0};
        gnutls_x509_crt_export2 (chain[i], GNUTLS_X509_FMT_DER, &der);
        const unsigned char *end = der.data;
        X509 *next = d2i_X509 (NULL, &end, der.size);
        intact = next && end == der.data + der.size && X509_get0_pubkey (next) &&
                 !(X509_get_extension_flags (next) & EXFLAG_INVALID) &&
                 (!previous || X509_verify (previous, X509_get0_pubkey (next)) == 1);
        gnutls_free (der.data);
        X509_free (previous);
        previous = next;
    }
    X509_free (previous);
    ERR_clear_error ();
    return intact;
}

/* Follows the issuers from the certificate of KEY, and omits the rest of ALL. */
static void build_chain (certificate_t *self, gnutls_x509_crt_t *all, unsigned n,
                         gnutls_x509_privkey_t key)
{
    unsigned done = 0;

    for (unsigned i = 0; i < n && done < TLS_CHAIN_MAX; i++) {
        gnutls_x509_crt_t next = all[i];
        gnutls_datum_t pem;
        if (!(done ? !gnutls_x509_crt_equals (all[done - 1], next) &&
                         gnutls_x509_crt_check_issuer (all[done - 1], next)
                   : matches (next, key)) ||
            gnutls_x509_crt_export2 (next, GNUTLS_X509_FMT_PEM, &pem) < 0)
            continue;
        append (&self->pem[TLS_CHAIN], pem);
        all[i] = all[done];
        all[done] = next;
        i = done++; /* the search starts again behind the chain */
    }
    self->begin = gnutls_x509_crt_get_activation_time (all[0]);
    self->end = gnutls_x509_crt_get_expiration_time (all[0]);
    self->flaw = is_intact (all, done) ? usage_flaw (all[0]) : "its chain is damaged";
}

/* Reads the certificates in the file WHICH. With a KEY, it also builds the chain. */
static int parse_chain (certificate_t *self, size_t which, gnutls_x509_privkey_t key,
                        dfs_error_t *err)
{
    const gnutls_datum_t *file = &self->files[which];
    gnutls_x509_crt_t *all;
    unsigned n;

    if (gnutls_x509_crt_list_import2 (&all, &n, file, format_of (file), 0) < 0)
        return fail (err, DFS_EINVAL,
                     contains (file, "BEGIN CERTIFICATE-")
                         ? "a certificate in %s is truncated or damaged"
                         : "%s holds no certificate in PEM or DER format; 'openssl "
                           "pkcs12' and 'openssl pkcs7' convert .pfx and .p7b files",
                     self->paths[which]);
    if (key && n > 0)
        build_chain (self, all, n, key);
    while (n > 0)
        gnutls_x509_crt_deinit (all[--n]);
    gnutls_free (all);
    return DFS_OK;
}

/* Runs a server and a client on a pair of sockets. Returns a GnuTLS code. */
static int handshake (const certificate_t *self, const int fds[2])
{
    const gnutls_datum_t chain = certificate_datum (self->pem[TLS_CHAIN]),
                         key = certificate_datum (self->pem[TLS_KEY]);
    gnutls_certificate_credentials_t credentials[2];
    gnutls_session_t sessions[2];
    int results[2] = {GNUTLS_E_AGAIN, GNUTLS_E_AGAIN};

    for (size_t i = 0; i < 2; i++) {
        if (gnutls_certificate_allocate_credentials (&credentials[i]) < 0 ||
            gnutls_init (&sessions[i],
                         (i ? GNUTLS_CLIENT : GNUTLS_SERVER) | GNUTLS_NONBLOCK) < 0)
            abort ();
        gnutls_priority_set_direct (sessions[i], TLS_PRIORITIES, NULL);
        gnutls_transport_set_int (sessions[i], fds[i]);
    }
    int rc = gnutls_certificate_set_x509_key_mem (credentials[0], &chain, &key,
                                                  GNUTLS_X509_FMT_PEM);
    for (size_t i = 0; rc >= 0 && i < 2; i++)
        rc = gnutls_credentials_set (sessions[i], GNUTLS_CRD_CERTIFICATE,
                                     credentials[i]);
    for (size_t i = 0; !gnutls_error_is_fatal (rc) && i < HANDSHAKE_ROUNDS; i++)
        if (results[i % 2] < 0)
            rc = results[i % 2] = gnutls_handshake (sessions[i % 2]);
    for (size_t i = 0; i < 2; i++) {
        gnutls_deinit (sessions[i]);
        gnutls_certificate_free_credentials (credentials[i]);
    }
    return rc;
}

int certificate_check (certificate_t *self, dfs_error_t *err)
{
    gnutls_x509_privkey_t key;
    int fds[2];

    if (gnutls_x509_privkey_init (&key) < 0)
        abort ();
    int rc = parse_key (self, key, err);
    if (parse_chain (self, TLS_CHAIN, rc == 0 ? key : NULL, err) < 0)
        rc = err->code;
    if (rc == 0 && (self->torn = !self->pem[TLS_CHAIN]))
        parse_chain (self, TLS_KEY, key, NULL);
    gnutls_x509_privkey_deinit (key);
    if (rc < 0)
        return rc;
    if (!self->pem[TLS_CHAIN])
        return fail (err, DFS_EINVAL, TLS_WRONG_KEY, self->paths[TLS_KEY],
                     self->paths[TLS_CHAIN]);
    if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) < 0)
        return fail_errno (err, "cannot test %s", self->paths[TLS_CHAIN]);
    rc = handshake (self, fds);
    close (fds[0]);
    close (fds[1]);
    return rc == 0 ? DFS_OK
                   : fail (err, DFS_EINVAL, "a TLS handshake with %s fails: %s",
                           self->paths[TLS_CHAIN],
                           self->flaw ? self->flaw : gnutls_strerror (rc));
}

const char *certificate_date (time_t when, char text[32])
{
    struct tm tm;

    strftime (text, 32, "%FT%TZ", gmtime_r (&when, &tm));
    return text;
}

int certificate_check_validity (const certificate_t *self, time_t lead,
                                dfs_error_t *err)
{
    const time_t now = time (NULL);
    const bool early = now + lead < self->begin;
    char date[32];

    if (early || self->end <= now)
        return fail (err, DFS_EINVAL, "the certificate %s %s",
                     early ? "is not valid before" : "expired at",
                     certificate_date (early ? self->begin : self->end, date));
    return self->flaw ? fail (err, DFS_EINVAL,
                              "clients reject the certificate, because %s", self->flaw)
                      : DFS_OK;
}

int certificate_check_names (const certificate_t *self, const cluster_t *cluster,
                             const cluster_node_t *gateway, dfs_error_t *err)
{
    const gnutls_datum_t chain = certificate_datum (self->pem[TLS_CHAIN]);
    const char *const urls[] = {cluster->web_url, cluster->s3_url};
    gnutls_x509_crt_t leaf;
    int rc = DFS_OK;

    if (gnutls_x509_crt_init (&leaf) < 0)
        abort ();
    gnutls_x509_crt_import (leaf, &chain, GNUTLS_X509_FMT_PEM);
    for (size_t i = 0; rc == 0 && i < 2; i++) {
        const char *host = gateway->host + (*gateway->host == '[');
        url_parts_t url = {.tls = true};
        if (!urls[i] || !public_url_parse (urls[i], &url))
            snprintf (url.host, sizeof url.host, "%.*s", (int)strcspn (host, "]"),
                      host);
        if (url.tls && !cluster_is_loopback (url.host) &&
            !gnutls_x509_crt_check_hostname (leaf, url.host))
            rc = fail (err, DFS_EINVAL,
                       "the certificate is not valid for %s, which clients use %s '%s'",
                       url.host, urls[i] ? "according to" : "unless you set",
                       i ? "s3-url" : "web-url");
    }
    gnutls_x509_crt_deinit (leaf);
    return rc;
}
