/* SPDX-License-Identifier: MPL-2.0 */
/* The interface through which a handler reads an HTTP request and sends the reply.
 *
 * Each handler has its own thread, and only that thread calls these functions. The
 * handler may block in libdfs or on a slow client, because the threads of the HTTP
 * library never wait for it (exchange.h). A request gets exactly one reply. */
#ifndef CLIENT_GATEWAY_HTTP_REQUEST_H
#define CLIENT_GATEWAY_HTTP_REQUEST_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "client/gateway/http/peer.h"
#include "client/gateway/http/url.h"

typedef struct request request_t;

/* The request line and the header fields. */
typedef struct head {
    char *method;
    char *path;      /* not decoded, and without the query */
    char *query;     /* not decoded; "" if there is none */
    field_t *fields; /* the headers in order, with names in lower case */
    size_t n_fields;
    bool tls;
} head_t;

/* The result is borrowed for the life of the request. */
const head_t *request_head (const request_t *self);
/* Returns the request's random ID, which has 16 hexadecimal digits. */
const char *request_id (const request_t *self);
/* The result is borrowed for the life of the request. */
const http_peer_t *request_peer (request_t *self);
/* Works like request_peer, but returns the client behind the trusted PROXIES. */
const http_peer_t *request_client (request_t *self, const char *proxies);
/* Returns the value of the first header called NAME (in lower case), or NULL. */
const char *head_field (const head_t *head, const char *name);
/* Returns the length of the body, or UINT64_MAX if the headers do not state it. */
uint64_t head_length (const head_t *head);

/* Takes a slot for USER until the handler returns. A handler calls this once, before it
 * waits for the client or transfers data, and replies with status 503 if it fails. */
bool request_take_slot (request_t *self, uint32_t user);
/* Does the same for the visitor of a link, who gets only a part of OWNER's share. */
bool request_take_visitor_slot (request_t *self, uint32_t owner);

/* Waits until LIMIT bytes of the body or a large batch of bytes has arrived, and points
 * *DATA at up to LIMIT of them. The caller may read and modify these bytes until the
 * next call. Returns their number, 0 at the end of the body, or -1 if the connection
 * closed early. */
ssize_t request_read (request_t *self, uint8_t **data, size_t limit);
/* Returns the whole body with a terminating NUL. The caller frees it. Returns NULL if
 * the body is longer than MAX or incomplete. */
char *request_read_all (request_t *self, size_t max, size_t *len);
/* Sets the name under which the metrics count the request. NAME must be a constant. */
void request_set_operation (request_t *self, const char *name);

/* --- the reply: add the fields first, then send the body at once or stream it --- */

#define REPLY_UNKNOWN UINT64_MAX

void reply_field (request_t *self, const char *name, const char *fmt, ...)
    __attribute__ ((format (printf, 3, 4)));
/* Changes the value of the field NAME, which the reply already has. */
void reply_replace_field (request_t *self, const char *name, const char *value);
/* Returns the value of the reply's field NAME, or NULL. */
const char *reply_find (const request_t *self, const char *name);
/* The first function returns the number of reply fields. The second removes all but the
 * first N fields, so that the handler can send a different reply, such as an error. */
size_t reply_field_count (const request_t *self);
void reply_truncate_fields (request_t *self, size_t n);
/* Sends a complete reply with a copy of DATA. TYPE is NULL for a reply without a
 * Content-Type. */
void reply_send (request_t *self, unsigned status, const char *type, const void *data,
                 size_t len);
/* Like reply_send, but takes ownership of DATA, which must come from malloc. */
void reply_send_owned (request_t *self, unsigned status, const char *type, void *data,
                       size_t len);
void reply_text (request_t *self, unsigned status, const char *fmt, ...)
    __attribute__ ((format (printf, 3, 4)));
/* Replies with status 503, and asks the client to try again. */
void reply_busy (request_t *self);
/* Begins a streamed reply of LENGTH bytes (or REPLY_UNKNOWN), which reply_write
 * sends. */
void reply_begin (request_t *self, unsigned status, uint64_t length);
/* Sends body bytes, and blocks while the client is slow. Returns -1 if the client has
 * disconnected. */
int reply_write (request_t *self, const void *data, size_t len);
/* Ends a streamed reply with an error, so that the client notices the truncation. */
void reply_abort (request_t *self);
/* Returns the status of the reply, or 0 if the reply has not begun. */
unsigned reply_status (const request_t *self);

#endif
