/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the scheme that a client has used, which differs from that of the connection
 * behind a proxy. Clients can forge the headers, so the result must only add
 * restrictions. The module has no state. */
#ifndef CLIENT_GATEWAY_HTTP_SCHEME_H
#define CLIENT_GATEWAY_HTTP_SCHEME_H

#include "client/gateway/http/request.h"

enum scheme {
    SCHEME_UNKNOWN,
    SCHEME_LOOPBACK, /* plain HTTP to the client's own host, as with an SSH tunnel */
    SCHEME_HTTP,
    SCHEME_HTTPS,
};

enum scheme scheme_of_client (const head_t *head);

#endif
