/* SPDX-License-Identifier: MPL-2.0 */
/* A request as its handler sees it. The handler has a thread of its own and may block:
 * in libdfs, on a body that comes slowly, on a client that reads slowly. The threads of
 * the HTTP library never wait for it (exchange.h). */
#ifndef GATEWAY_REQUEST_H
#define GATEWAY_REQUEST_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "client/gateway/http/url.h"

typedef struct request request_t;

/* What came before the body. Plain data. */
typedef struct head {
    char *method;
    char *path;      /* as it was sent, without the query */
    char *query;     /* as it was sent; "" when there is none */
    field_t *fields; /* headers, names in lower case, in order */
    size_t n_fields;
    bool tls;
} head_t;

/* Borrowed for the life of the request. */
const head_t *request_head (const request_t *self);
/* Sixteen digits of its own, for people who look for it in logs. */
const char *request_id (const request_t *self);
/* The first header called NAME (lower case), or NULL. */
const char *head_field (const head_t *head, const char *name);
/* Content-Length: UINT64_MAX when it is not known. */
uint64_t head_length (const head_t *head);

/* Waits for MOST bytes of the body, or for many, and has some of them at *DATA: these
 * are the caller's, to change as well, until the next call. Returns how many, 0 at the
 * end, -1 when it never will come whole. */
ssize_t request_read (request_t *self, uint8_t **data, size_t limit);
/* The whole body, at most MAX bytes and a NUL behind them. Returns owned, NULL when it
 * is longer or does not come whole. */
char *request_read_all (request_t *self, size_t max, size_t *len);
/* What it does, for the counters: a constant. */
void request_set_operation (request_t *self, const char *name);

/* --- the reply: fields, then whole, or begun and written --- */

#define REPLY_UNKNOWN UINT64_MAX

void reply_field (request_t *self, const char *name, const char *fmt, ...)
    __attribute__ ((format (printf, 3, 4)));
/* Returns the value of the reply's field NAME, or NULL. */
const char *reply_find (const request_t *self, const char *name);
/* How many there are; takes back all but the first N, for a reply that is another one
 * now. */
size_t reply_field_count (const request_t *self);
void reply_truncate_fields (request_t *self, size_t n);
/* A reply without type or body has TYPE NULL. */
void reply_send (request_t *self, unsigned status, const char *type, const void *data,
                 size_t len);
/* The same with DATA from malloc, which is the reply's from now on. */
void reply_send_owned (request_t *self, unsigned status, const char *type, void *data,
                       size_t len);
void reply_text (request_t *self, unsigned status, const char *fmt, ...)
    __attribute__ ((format (printf, 3, 4)));
/* LENGTH bytes follow by reply_write. */
void reply_begin (request_t *self, unsigned status, uint64_t length);
/* Waits while the client is slow; -1 when it is gone. */
int reply_write (request_t *self, const void *data, size_t len);
/* The rest cannot be had: the client is to notice. */
void reply_abort (request_t *self);
/* Whether the reply was begun, and its status. */
unsigned reply_status (const request_t *self);

#endif
