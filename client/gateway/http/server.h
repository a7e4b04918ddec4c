/* SPDX-License-Identifier: MPL-2.0 */
/* An HTTP or HTTPS server on one port, built on libmicrohttpd.
 *
 * Two threads own all connections. Each request gets a handler thread while it is
 * served, so idle connections and slow clients do not delay other requests. A handler
 * takes a slot (slots.h) as soon as it knows the user. There are more threads than
 * slots, and the spare ones authenticate or refuse requests. A burst waits for them in
 * a queue. */
#ifndef CLIENT_GATEWAY_HTTP_SERVER_H
#define CLIENT_GATEWAY_HTTP_SERVER_H

#include <stdint.h>

#include "client/gateway/http/access_log.h"
#include "client/gateway/http/slots.h"
#include "common/error.h"

#define SERVER_THREADS (SLOTS + 32)

typedef struct server server_t;

typedef struct server_options {
    const char *bind; /* an address or host name; "*" for all addresses */
    uint16_t port;    /* 0 lets the kernel choose */
    bool tls;         /* use the certificate from tls_load */
    /* Returns how many bytes of the body, at most 64 KiB, must arrive before the
     * request gets a thread. A client that authenticates in its body can then stall
     * without holding one. May be NULL. */
    size_t (*prefetch) (const head_t *head);
    /* Handles a request on the request's own thread. */
    void (*serve) (void *arg, request_t *request);
    /* Records a completed request for the metrics. LATENCY_NS excludes the transfer of
     * both bodies. Any thread may call it. */
    void (*count) (void *arg, const char *operation, unsigned status, uint64_t ns,
                   uint64_t latency_ns);
    const _Atomic uint64_t *log_offset; /* see requester_t; may be NULL */
    void *arg;
    access_log_t log;
} server_options_t;

/* Starts the server. Returns NULL on error. */
server_t *server_new (const server_options_t *options, dfs_error_t *err);
uint16_t server_port (const server_t *self);
/* From now on, ignores connection attempts, which clients then repeat, and closes each
 * connection after its next reply. Returns the number of unfinished requests. The
 * server must listen on all addresses. */
unsigned server_drain (server_t *self);
/* Stops accepting connections, waits a few seconds for running requests, and frees the
 * server. Returns false if a handler is still running; the program should then call
 * _exit. */
bool server_destroy (server_t **self_p);

#endif
