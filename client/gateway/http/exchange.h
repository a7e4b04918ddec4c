/* SPDX-License-Identifier: MPL-2.0 */
/* The private part of a request, which the handler's thread and a thread of the HTTP
 * library (libmicrohttpd) share. LOCK guards all members after it.
 *
 * The library's thread never blocks on the handler. It suspends the connection instead,
 * and the handler resumes the connection when progress is possible. */
#ifndef CLIENT_GATEWAY_HTTP_EXCHANGE_H
#define CLIENT_GATEWAY_HTTP_EXCHANGE_H

#include <microhttpd.h>
#include <pthread.h>

#include "client/gateway/http/access_log.h"
#include "client/gateway/http/ring.h"
#include "client/gateway/http/slots.h"

#define EXCHANGE_FIELDS 80
#define EXCHANGE_BUSY   "too many concurrent requests: try again later\n"

enum exchange_phase {
    EXCHANGE_NEW,     /* the headers have not been read */
    EXCHANGE_HEAD,    /* the handler has not yet asked for the body or replied */
    EXCHANGE_BODY,    /* the body is arriving */
    EXCHANGE_RECEIVED /* the body is complete */
};

struct request {
    head_t head;
    char id[17];
    struct sockaddr_in6 address; /* of the client; it may hold a sockaddr_in */
    http_peer_t peer, client;    /* filled on demand */
    const access_log_t *log;     /* of the server */
    char *logged[ACCESS_FIELDS]; /* only the handler's thread sets them */
    /* Only the library's thread sets these four. */
    uint64_t n_received, n_sent; /* bytes of the two bodies */
    bool complete;               /* the whole reply was sent */
    bool from_buffer;            /* the library got the reply body in one piece */
    slots_t *slots;              /* of the server */
    uint32_t user; /* valid with HAS_SLOT; only the handler's thread uses both */
    bool has_slot;
    uint64_t queued_ns; /* when it began to wait for a thread; 0: it did not wait */
    struct MHD_Connection *connection;
    int socket;                /* of that connection */
    uint64_t start_ns;         /* monotonic time */
    enum exchange_phase phase; /* used only by the library's thread */
    /* body bytes needed before the handler starts; used only by the library's thread */
    size_t prefetch;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    unsigned refs;  /* one for each thread that still uses the request */
    bool suspended; /* the connection is suspended */
    bool closed;    /* the library has finished with this request */
    bool wants_body;
    bool body_received;
    uint64_t received_ns; /* when the body was complete */
    uint64_t latency_ns;  /* from then to the start of the reply */
    ring_t in, out;
    size_t wanted; /* the handler waits until IN holds this many bytes */
    size_t peeked; /* bytes at the start of IN that the handler is using */
    /* reply bytes that follow those in OUT; the handler owns them and waits until they
     * are consumed */
    const uint8_t *borrowed;
    size_t n_borrowed;
    const char *operation;
    unsigned status; /* 0 until the reply begins */
    uint64_t length;
    field_t fields[EXCHANGE_FIELDS];
    size_t n_fields;
    void *buffer; /* the complete reply body, unless it is streamed */
    bool finished, aborted;
};

request_t *exchange_new (const char *target);
/* Drops the calling thread's reference. The last reference frees the request. */
void exchange_unref (request_t *self);
/* Marks the reply as finished after the handler has returned. Sends status 500 if the
 * handler did not reply. */
void exchange_finish (request_t *self);
/* Suspend and resume the connection. The caller holds the lock. */
void exchange_suspend (request_t *self);
void exchange_resume (request_t *self);
/* Copies at most CAP bytes of the reply body to BUF, and returns their number. The
 * caller holds the lock. */
size_t exchange_read_reply (request_t *self, void *buf, size_t cap);

#endif
