/* SPDX-License-Identifier: MPL-2.0 */
/* The TLS certificate of this process. The HTTP library asks for it in each handshake,
 * so a renewed certificate needs no restart. Any thread may call these functions. */
#ifndef CLIENT_GATEWAY_HTTP_TLS_H
#define CLIENT_GATEWAY_HTTP_TLS_H

#include <gnutls/abstract.h>

#include "common/error.h"
#include "msgs/health/condition.h"

/* TLS 1.2 and 1.3, with forward secrecy. */
#define TLS_PRIORITIES "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-RSA"

/* Reads two PEM files, and returns 1 if they have changed. After an error the previous
 * certificate stays in use. An expiring certificate is logged at most once an hour. */
int tls_load (const char *certificate, const char *key, dfs_error_t *err);
/* Adds a condition of gateway NODE if the certificate in use is invalid or expiring. */
void tls_conditions (condition_list_t *list, const char *node);
gnutls_certificate_retrieve_function3 tls_retrieve;

#endif
