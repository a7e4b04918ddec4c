/* SPDX-License-Identifier: MPL-2.0 */
/* Reads a gateway's TLS certificate and key, and proves with a handshake in memory that
 * GnuTLS can serve them. dfs-gateway and dfs-cluster accept no pair in any other way.
 * The module has no state, and any thread may call it. */
#ifndef CLIENT_TOOL_TLS_CERTIFICATE_H
#define CLIENT_TOOL_TLS_CERTIFICATE_H

#include <gnutls/gnutls.h>
#include <time.h>

#include "msgs/config/cluster.h"

/* TLS 1.2 and 1.3, with forward secrecy. */
#define TLS_PRIORITIES "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-RSA"
#define TLS_WRONG_KEY  "%s is not the key of a certificate in %s"

enum { TLS_CHAIN, TLS_KEY, TLS_FILES };
enum { TLS_CHAIN_MAX = 16 };

typedef struct certificate {
    const char *paths[TLS_FILES];    /* borrowed */
    gnutls_datum_t files[TLS_FILES]; /* their content, followed by a NUL */
    /* certificate_check sets the other members. */
    char *pem[TLS_FILES]; /* the chain, from the server's certificate on, and the key */
    time_t begin, end;
    const char *flaw; /* why clients that verify the certificate reject it, or NULL */
    bool torn; /* only the key file has the certificate, as during a replacement */
} certificate_t;

/* Initializes SELF, which needs certificate_clear even after a failure. */
int certificate_read (certificate_t *self, const char *chain, const char *key,
                      dfs_error_t *err);
/* Fails with DFS_EINVAL and the cause unless a handshake succeeds. */
int certificate_check (certificate_t *self, dfs_error_t *err);
void certificate_clear (certificate_t *self);
/* Fails if clients reject a checked certificate under any name. It may become valid up
 * to LEAD seconds from now. */
int certificate_check_validity (const certificate_t *self, time_t lead,
                                dfs_error_t *err);
/* Fails if a checked certificate lacks a name that the links to GATEWAY use. */
int certificate_check_names (const certificate_t *self, const cluster_t *cluster,
                             const cluster_node_t *gateway, dfs_error_t *err);
gnutls_datum_t certificate_datum (char *text);
const char *certificate_date (time_t when, char text[32]);

#endif
