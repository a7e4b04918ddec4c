/* SPDX-License-Identifier: MPL-2.0 */
/* Installs the certificate and key of a gateway, on its host and in the administration
 * directory. doc/design/operations.md explains how the two stay consistent. The
 * functions run on the main thread. */
#ifndef CLIENT_CLUSTER_SERVICE_TLS_FILES_H
#define CLIENT_CLUSTER_SERVICE_TLS_FILES_H

#include "client/cluster/exchange/exchange.h"
#include "client/tool/tls/certificate.h"

/* Reads and checks a pair that is to replace another. PAIR needs certificate_clear. */
int tls_files_accept (certificate_t *pair, const char *chain, const char *key,
                      dfs_error_t *err);
/* Replaces the local files of GATEWAY. INSTALLED is the wall time of the command. */
int tls_files_store (const cluster_node_t *gateway, const certificate_t *pair,
                     json_int_t installed, dfs_error_t *err);
/* Replaces the files on the host of GATEWAY and here, and reloads the gateway if it
 * runs. A missing name is a warning if ANY_NAME is true. Fails with DFS_ENOENT if the
 * host has no such gateway with files in its keys directory. */
int tls_files_renew (const cluster_t *cluster, const cluster_node_t *gateway,
                     const certificate_t *pair, bool any_name, bool dry_run,
                     dfs_error_t *err);
/* Must precede a deployment that changes the file NAME on HOST. Returns 1 if the file
 * belongs to a certificate that was renewed there, which the function then fetches.
 * Fails if an unusable certificate would replace a working one. */
int tls_files_reconcile (const cluster_t *cluster, const char *host, const char *name,
                         bool dry_run, dfs_error_t *err);
/* Warns if clients would reject GATEWAY with PAIR, or else with its local files. */
void tls_files_warn (const cluster_t *cluster, const cluster_node_t *gateway,
                     const certificate_t *pair);

exchange_handler_f tls_files_get, tls_files_put;

#endif
