/* SPDX-License-Identifier: MPL-2.0 */
/* Maps the error codes of libdfs to HTTP status codes. The module has no state. */
#ifndef CLIENT_GATEWAY_HTTP_ERRORS_H
#define CLIENT_GATEWAY_HTTP_ERRORS_H

#include "dfs_error.h"

/* Returns the HTTP status for CODE, which is a DFS_E… constant. */
unsigned errors_http_status (int code);
/* Works like errors_http_status, but also tells apart the two causes of DFS_ENOKEY: 403
 * for a vault, whose key a gateway never gets, and 500 for a managed key. */
unsigned errors_http_status_of (const dfs_error_t *err);

#endif
