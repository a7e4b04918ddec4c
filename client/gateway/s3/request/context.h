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
    gateway_t *gateway;     /* a copy, whose backend is that of the access key */
    backend_t *own_backend; /* that of the gateway itself */
    dfs_t *dfs;             /* that backend's handle, while the operation runs */
    request_t *request;
    /* The request's headers, and the query parameters or form fields that stand for
     * headers. */
    head_t *head;
    field_t *query;
    size_t n_query;
    char *bucket;    /* NULL if the request addresses the service */
    char *key;       /* unescaped; NULL if the request addresses the bucket */
    char *source_id; /* the version that x-amz-copy-source names, or NULL */
    form_t *form;    /* NULL unless the request is a POST form */
    const route_t *route;
    uint64_t silent_since; /* the start of the request, or its last keepalive */

    char key_id[SIGNATURE_ID_SIZE];
    keyring_key_t access; /* the access key; its directory bounds the request */
    signature_chain_t chain;
    const char *token;  /* the session token that narrows that key, or NULL */
    bool signs_no_body; /* the signature is that of an empty body */
    bool is_v2_url;     /* it is a presigned URL with signature version 2 */
    bool anonymous;     /* it runs under a bucket policy or a public ACL */
    bool by_policy;     /* anonymous: it runs under a bucket policy */
    char *grant;        /* anonymous: the public ACL that allows it, or NULL */
    failure_t refusal;  /* the result of s3_refuse */
    char refusal_text[640];
} s3_t;

/* Returns the query parameter NAME, "" if it has no value, or NULL if it is missing. */
const char *s3_query (const s3_t *self, const char *name);
/* Returns the query parameter NAME as a number, FALLBACK if it is missing, or -1 if it
 * is not a number from 0 to MAX. */
long s3_query_number (const s3_t *self, const char *name, long fallback, long max);
/* Returns true for GET and HEAD. */
bool s3_is_read (const s3_t *self);
/* Adds a header to self->head, unless a header of that name exists. */
void s3_add_header (s3_t *self, const char *name, const char *value);
/* Hides all headers that the client sent. */
void s3_drop_headers (s3_t *self);
/* Returns true for CopyObject and UploadPartCopy. */
bool s3_is_copy (const s3_t *self);
/* Sends whitespace during a long operation, so that the client does not time out. The
 * first call that does so commits the reply to status 200, without further headers. */
void s3_keep_alive (s3_t *self);

/* Returns a failure with the code and status of KIND, and a message of its own. It is
 * valid until the next call. */
const failure_t *s3_refuse (s3_t *self, const failure_t *kind, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

/* An S3 operation returns NULL after it has replied, or else the failure for the router
 * to send. */
typedef const failure_t *(s3_operation_f)(s3_t *self);

enum route_subject { ROUTE_SERVICE, ROUTE_BUCKET, ROUTE_OBJECT };

/* An entry of the table in routes.c. */
struct route {
    const char *operation; /* its name in the S3 reference */
    const char *method;
    enum route_subject subject;
    s3_operation_f *run;
    const char *query;  /* the parameter that selects it, or NULL */
    const char *header; /* the header that selects it, or NULL */
    /* Both are lists of words, or NULL. A word that ends in '-' is a prefix. */
    const char *parameters, *headers;
    bool by_acl;                   /* a public ACL can allow ACTION too */
    enum dfs_public_action action; /* in a bucket policy; 0: never public */
};

#endif
