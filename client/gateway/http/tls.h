/* SPDX-License-Identifier: MPL-2.0 */
/* The TLS certificate of this process. The HTTP library asks for it in each handshake,
 * so a renewed certificate needs no restart. Any thread may call these functions. */
#ifndef CLIENT_GATEWAY_HTTP_TLS_H
#define CLIENT_GATEWAY_HTTP_TLS_H

#include <gnutls/abstract.h>

#include "client/tool/tls/certificate.h"
#include "msgs/health/condition.h"

/* Reads the files of NODE, if it has any, and returns 1 if they have changed. After an
 * error the previous certificate stays in use. An expiring certificate is logged at
 * most once an hour. */
int tls_load (const cluster_t *cluster, const cluster_node_t *node, dfs_error_t *err);
/* Adds the conditions of the certificate that gateway NODE uses. */
void tls_conditions (condition_list_t *list, const char *node);
gnutls_certificate_retrieve_function3 tls_retrieve;

#endif
