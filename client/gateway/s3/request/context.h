/* SPDX-License-Identifier: MPL-2.0 */
/* One parsed and authenticated S3 request, as all operations see it. It belongs to the
 * request's thread. */
#ifndef CLIENT_GATEWAY_S3_REQUEST_CONTEXT_H
#define CLIENT_GATEWAY_S3_REQUEST_CONTEXT_H

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"
#include "client/gateway/s3/protocol/failure.h"
#include "client/gateway/s3/protocol/form.h"
#include "client/gateway/s3/signature/signature.h"

typedef struct route route_t;

typedef struct s3 {
    gateway_t *gateway; /* a copy, whose store is that of the access key */
    dfs_t *dfs;         /* that store's handle, while the operation runs */
    request_t *request;
    /* The request's headers, and the query parameters or form fields that stand for
     * headers. */
    head_t *head;
    field_t *query;
    size_t n_query;
    char *bucket; /* NULL: the service itself */
    char *key;    /* NULL: the bucket itself. It has the bytes of the file's name. */
    form_t *form; /* NULL: the request is no form */
    const route_t *route;

    char key_id[SIGNATURE_ID_SIZE];
    keyring_key_t access; /* the access key; its directory bounds the request */
    signature_chain_t chain;
    bool signs_no_body; /* the signature is that of an empty body */
    bool anonymous;     /* the access key is that of a public grant (acl.h) */
    char *grant;        /* anonymous: the grant of the object, or NULL */
} s3_t;

/* Value of NAME in the query; "" when it has none, NULL when it is not there. */
const char *s3_query (const s3_t *self, const char *name);
/* A number in the query; STANDARD when it is not there, -1 when it is none up to MAX.
 */
long s3_query_number (const s3_t *self, const char *name, long fallback, long max);
/* Returns true for GET and HEAD. */
bool s3_is_read (const s3_t *self);
/* Adds a header to self->head, unless one of that name is there. */
void s3_add_header (s3_t *self, const char *name, const char *value);
/* Hides all headers that are in self->head now. */
void s3_drop_headers (s3_t *self);

/* The operations. Each returns NULL when it has answered, or what to answer. */
typedef const failure_t *(s3_operation_f)(s3_t *self);

s3_operation_f s3_list_buckets, s3_create_bucket, s3_head_bucket, s3_delete_bucket;
s3_operation_f s3_list_objects, s3_list_objects_v2, s3_list_versions;
s3_operation_f s3_get, s3_put, s3_post, s3_copy, s3_delete, s3_delete_many,
    s3_get_attributes;
s3_operation_f s3_create_multipart, s3_put_part, s3_copy_part, s3_complete_multipart,
    s3_abort_multipart, s3_list_parts, s3_list_uploads;
s3_operation_f s3_get_tags, s3_put_tags, s3_delete_tags;
s3_operation_f s3_get_cors, s3_put_cors, s3_delete_cors;
s3_operation_f s3_get_acl, s3_put_acl, s3_get_setting, s3_delete_setting;

#endif
