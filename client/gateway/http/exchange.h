/* SPDX-License-Identifier: MPL-2.0 */
/* Inside of a request: what its handler's thread and the HTTP library's thread share.
 * LOCK guards all below it. While the library has to wait for the handler its
 * connection is suspended; whoever ends the reason resumes it. */
#ifndef GATEWAY_EXCHANGE_H
#define GATEWAY_EXCHANGE_H

#include <microhttpd.h>
#include <pthread.h>

#include "client/gateway/http/request.h"
#include "client/gateway/http/ring.h"

#define EXCHANGE_FIELDS 80

enum exchange_phase {
    EXCHANGE_NEW,     /* headers are not read */
    EXCHANGE_HEAD,    /* the handler has not said whether it wants the body */
    EXCHANGE_BODY,    /* the body comes */
    EXCHANGE_RECEIVED /* it has come */
};

struct request {
    head_t head;
    char id[17];
    const struct server_options *server; /* who answers it */
    struct MHD_Connection *connection;
    uint64_t start_ns;         /* monotonic */
    enum exchange_phase phase; /* of the library's thread alone */
    size_t prefetch; /* likewise: the handler starts at so many bytes of the body */
    pthread_mutex_t lock;
    pthread_cond_t changed;
    unsigned refs;  /* of the two threads */
    bool suspended; /* the connection is */
    bool closed;    /* the connection is done with this request */
    bool wants_body;
    bool body_received;
    ring_t in, out;
    size_t wanted;           /* of the body: the handler waits until so much is in IN */
    size_t peeked;           /* of what is in IN: the handler has it */
    const uint8_t *borrowed; /* behind what is in OUT: the handler's, which waits */
    size_t n_borrowed;
    const char *operation;
    unsigned status; /* 0: no reply yet */
    uint64_t length;
    field_t fields[EXCHANGE_FIELDS];
    size_t n_fields;
    void *buffer; /* the reply's body, when it is short */
    bool finished, aborted;
};

request_t *exchange_new (const char *target);
/* One of the two has ended. */
void exchange_unref (request_t *self);
/* The handler's thread is about to end: there is a reply then. */
void exchange_finish (request_t *self);
/* Under the lock. */
void exchange_suspend (request_t *self);
void exchange_resume (request_t *self);
/* Same: the next bytes of the reply's body, at most CAP. Returns how many. */
size_t exchange_read_reply (request_t *self, void *buf, size_t cap);

#endif
