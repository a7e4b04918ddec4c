/* SPDX-License-Identifier: MPL-2.0 */
/* Maps the error codes of libdfs to HTTP status codes. The module has no state. */
#ifndef CLIENT_GATEWAY_HTTP_ERRORS_H
#define CLIENT_GATEWAY_HTTP_ERRORS_H

/* Returns the HTTP status for CODE, which is a DFS_E… constant. */
unsigned errors_http_status (int code);

#endif
