/* SPDX-License-Identifier: MPL-2.0 */
/* One port that speaks HTTP, by libmicrohttpd. Two threads keep all connections; each
 * request has a thread while it is answered, so neither idle connections nor slow
 * clients hold up others. Beyond SERVER_REQUESTS at once the answer is 503. */
#ifndef GATEWAY_SERVER_H
#define GATEWAY_SERVER_H

#include <stdint.h>

#include "client/gateway/http/request.h"
#include "common/error.h"

#define SERVER_REQUESTS 128

typedef struct server server_t;

typedef struct server_options {
    const char *bind; /* address or name; "*": everywhere */
    uint16_t port;    /* 0: the kernel picks */
    bool tls;         /* with the certificate of tls_load */
    /* Returns how many bytes of the body, at most 64 KiB, must arrive before the
     * request gets a thread. A client that authenticates in its body can then stall
     * without holding one. May be NULL. */
    size_t (*prefetch) (const head_t *head);
    /* Answers a request, in its own thread. */
    void (*serve) (void *arg, request_t *request);
    /* A request was answered: for the counters. Any thread. */
    void (*count) (void *arg, const char *operation, unsigned status, uint64_t ns);
    void *arg;
} server_options_t;

/* Returns owned. */
server_t *server_new (const server_options_t *options, dfs_error_t *err);
uint16_t server_port (const server_t *self);
/* Takes no more connections, gives what is under way a few seconds, and ends. False
 * when some request would not end: the program should, by _exit. */
bool server_destroy (server_t **self_p);

#endif
