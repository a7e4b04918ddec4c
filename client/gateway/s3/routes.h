/* SPDX-License-Identifier: MPL-2.0 */
/* The table of S3 operations, which is constant. A route lists the query parameters and
 * headers that its operation understands, and a request with any other is refused: S3
 * selects many operations by one such word, so ignoring it would run a different
 * operation. */
#ifndef S3_ROUTES_H
#define S3_ROUTES_H

#include "client/gateway/s3/request/context.h"

enum route_subject { ROUTE_SERVICE, ROUTE_BUCKET, ROUTE_OBJECT };

/* The public grant (acl.h) under which a request needs no signature. */
enum route_public { PUBLIC_NEVER, PUBLIC_LIST, PUBLIC_READ, PUBLIC_WRITE };

struct route {
    const char *operation; /* its name in the S3 reference */
    const char *method;
    enum route_subject subject;
    s3_operation_f *run;
    const char *query;  /* the parameter that selects it, or NULL */
    const char *header; /* the header that selects it, or NULL */
    /* Both are lists of words, or NULL. A word that ends in '-' is a prefix. */
    const char *parameters, *headers;
    enum route_public public;
};

/* Sets s3->route. Returns NULL, or the refusal if no operation fits the request. */
const failure_t *route_find (s3_t *s3);
/* Returns NULL if the operation will obey every parameter and header of the request. */
const failure_t *route_check (const s3_t *s3);

#endif
