/* SPDX-License-Identifier: MPL-2.0 */
/* The optional access log, which has one line for each request. The line is written
 * when both the handler and the transfer have ended.
 *
 * Any part of a URL, header or body can hold a secret, so the line has none of them. It
 * has only the fields that the handler adds, on its own thread. Without an access log,
 * these calls do nothing. */
#ifndef CLIENT_GATEWAY_HTTP_ACCESS_LOG_H
#define CLIENT_GATEWAY_HTTP_ACCESS_LOG_H

#include "client/gateway/cluster/name_cache.h"
#include "client/gateway/http/request.h"

typedef struct access_log {
    const char *interface; /* "s3" or "web"; NULL: there is no log */
    const char *proxies;   /* as for request_client */
    name_cache_t *names;
} access_log_t;

enum access_field {
    ACCESS_OPERATION, /* the default is the name from request_set_operation */
    ACCESS_USER,
    ACCESS_KEY,
    ACCESS_LINK,
    ACCESS_PATH,
    ACCESS_FROM, /* the source, if PATH is the target */
    ACCESS_TO,   /* the target, if PATH is the source */
    ACCESS_FIELDS
};

bool access_log_is_on (const request_t *request);
/* Sets FIELD to a copy of TEXT. An empty text omits the field. */
void access_log_set (request_t *request, enum access_field field, const char *text);
/* Sets FIELD to the name of the authenticated user, key or link ID, unless ID is 0. */
void access_log_name (request_t *request, enum access_field field, uint32_t id);
/* Writes the line and frees the fields. Only exchange_unref calls it. */
void access_log_write (request_t *request);

#endif
