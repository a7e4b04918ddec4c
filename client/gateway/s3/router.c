/* SPDX-License-Identifier: MPL-2.0 */
/* Takes an S3 request through its stages: parse the URL, authenticate, find the route,
 * check the permission, and run the operation. */
#include "client/gateway/s3/router.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/access_log.h"
#include "client/gateway/s3/auth.h"
#include "client/gateway/s3/minio.h"
#include "client/gateway/s3/objects/operations.h"
#include "client/gateway/s3/objects/post.h"
#include "client/gateway/s3/protocol/key_escape.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/request/permit.h"
#include "client/gateway/s3/routes.h"
#include "client/gateway/s3/storage/acl.h"
#include "client/gateway/s3/storage/encryption.h"
#include "client/gateway/s3/sts.h"
#include "client/gateway/s3/subresources/cors.h"
#include "common/clock.h"
#include "common/memory.h"
#include "msgs/key_path.h"

#define QUERY_MAX 64

/* Returns the bucket that the host name contains, as in photos.s3.example.org, or
 * NULL. */
static char *bucket_of_host (const s3_t *s3)
{
    const char *domain = s3->gateway->node->gateway.s3_domain;
    const char *host = head_field (s3->head, "host");
    size_t len = host ? strcspn (host, ":") : 0, tail = domain ? strlen (domain) : 0;
    if (!tail || len < tail + 2 || host[len - tail - 1] != '.' ||
        strncasecmp (host + len - tail, domain, tail) != 0)
        return NULL;
    return strndup (host, len - tail - 1);
}

/* Parses the path as "/bucket/key", or as "/key" if s3->bucket is already set. */
static const failure_t *read_names (s3_t *s3)
{
    const char *path = s3->head->path;
    if (*path != '/')
        return &FAILURE_INVALID_ARGUMENT;
    path++;
    if (!s3->bucket && *path) {
        size_t len = strcspn (path, "/");
        s3->bucket = url_decode (path, len, false);
        path += len + (path[len] == '/');
        if (!s3->bucket)
            return &FAILURE_INVALID_BUCKET;
    }
    if (s3->bucket && !s3_is_bucket_name (s3->bucket))
        return strcmp (s3->head->method, "PUT") == 0 ? &FAILURE_INVALID_BUCKET
                                                     : &FAILURE_NO_BUCKET;
    s3->key = s3->bucket && *path ? url_decode (path, strlen (path), false) : NULL;
    if (*path && !s3->key)
        return &FAILURE_INVALID_ARGUMENT;
    s3_decode_key (s3, s3->key);
    return s3->key && strlen (s3->key) > OBJECT_KEY_MAX ? &FAILURE_KEY_TOO_LONG : NULL;
}

/* SDKs move the headers of a presigned request into its query. */
static void read_query (s3_t *s3)
{
    static const char *const keys[] = {"prefix", "marker", "start-after", "key-marker"};

    for (size_t i = 0; i < s3->n_query; i++) {
        field_t *field = &s3->query[i];
        if (signature_is_header (field))
            s3_add_header (s3, field->name, field->value);
        for (size_t k = 0; k < sizeof keys / sizeof *keys; k++)
            if (strcmp (field->name, keys[k]) == 0)
                key_escape_decode (field->value);
    }
}

/* A public ACL publishes data, as a bucket policy does. */
static const failure_t *check_policy (const s3_t *s3)
{
    if (!s3->access.has_policy || !s3->bucket || s3->route->run == s3_delete_many)
        return NULL;
    const failure_t *failure = permit_request (s3);
    return failure || acl_canned_level (s3) <= ACL_PRIVATE
               ? failure
               : permit_action (s3, "PutBucketPolicy", s3->bucket, NULL);
}

/* Operations that read a bucket, and DeleteObjects, check each key themselves. */
static const failure_t *check_permission (const s3_t *s3)
{
    const failure_t *failure = check_policy (s3);

    if (failure)
        return failure;
    if (!s3_is_read (s3) && s3->access.read_only)
        return &FAILURE_ACCESS_DENIED;
    if (!s3->bucket || (s3_is_read (s3) && !s3->key) ||
        s3->route->run == s3_delete_many)
        return NULL;
    if (!s3_is_read (s3)) /* a request with a body cannot be repeated as a public one */
        return s3_check_write (s3);
    return s3_key_in_scope (s3, s3->bucket, s3->key) ? NULL : &FAILURE_ACCESS_DENIED;
}

static const failure_t *run (s3_t *s3)
{
    dfs_error_t err = {0};
    s3->dfs = backend_dfs (s3->gateway->backend, &err);
    const failure_t *failure = s3->dfs ? encryption_check_request (s3)
                                       : failure_from_error (&err, &FAILURE_INTERNAL);
    return failure ? failure : s3->route->run (s3);
}

/* Public access also applies to a signed request that its access key does not allow. */
static const failure_t *try_public (s3_t *s3)
{
    const failure_t *failure =
        s3->anonymous ? &FAILURE_ACCESS_DENIED : auth_anonymous (s3);
    return failure ? failure : check_permission (s3);
}

/* Only a read can run twice, because it has no body. A key that reaches the listed
 * prefix keeps its error, because the public listing would omit private directories. */
static bool may_repeat (const s3_t *s3)
{
    const char *prefix = s3_query (s3, "prefix");
    if (!s3_is_read (s3) || reply_status (s3->request))
        return false;
    return s3->route->action != DFS_PUBLIC_LIST ||
           s3_check_prefix (s3, prefix ? prefix : "") == &FAILURE_ACCESS_DENIED;
}

static const failure_t *serve (s3_t *s3)
{
    int n = url_parse_query (s3->head->query, QUERY_MAX, true, &s3->query);
    if (n < 0)
        return &FAILURE_INVALID_ARGUMENT;
    s3->n_query = (size_t)n;
    read_query (s3);
    s3->bucket = bucket_of_host (s3);
    const bool by_host = s3->bucket != NULL;
    const failure_t *bad_name = read_names (s3);
    if (!by_host && minio_is_probe (s3))
        return minio_probe (s3);
    if (!s3->bucket && s3_query (s3, "events")) /* it would pass for a listing */
        return route_refuse (s3, "events");
    if (strcmp (s3->head->method, "OPTIONS") == 0)
        return bad_name ? bad_name : cors_preflight (s3);
    if (!bad_name)
        cors_allow (s3);
    if (!by_host && sts_is_request (s3->head))
        return sts_serve (s3);
    const failure_t *failure = !post_is_form (s3->head) ? auth_request (s3, by_host)
                               : bad_name               ? bad_name
                                                        : post_open (s3);
    if (!failure)
        failure = bad_name ? bad_name : route_find (s3);
    if (s3->anonymous)
        failure = failure ? &FAILURE_ACCESS_DENIED : auth_anonymous (s3);
    if (!failure)
        failure = route_check (s3);
    if (!failure && (failure = check_permission (s3)) == &FAILURE_ACCESS_DENIED)
        failure = try_public (s3);
    if (failure)
        return failure;
    request_set_operation (s3->request, s3->route->operation);
    if (!request_take_slot (s3->request, s3->access.owner))
        return &FAILURE_SLOW_DOWN;
    failure = run (s3);
    if (failure == &FAILURE_ACCESS_DENIED && may_repeat (s3) &&
        !(failure = try_public (s3)))
        failure = run (s3);
    return failure;
}

/* A refused request may have no route yet. If its sender has encoded the "?" of a
 * presigned URL, the key contains the signature. */
static void log_target (s3_t *s3, bool refused)
{
    if (refused && !s3->route)
        route_find (s3);
    if (s3->route)
        access_log_set (s3->request, ACCESS_OPERATION, s3->route->operation);
    if (!s3->bucket)
        return;
    char *path = s3_path_join (s3, s3->bucket, s3->key), *query = strchr (path, '?');
    if (query && strcasestr (query, "Signature"))
        query[1] = 0;
    access_log_set (s3->request, ACCESS_PATH, path);
    free (path);
}

size_t s3_prefetch (const head_t *head)
{
    if (sts_is_request (head))
        return STS_BODY_MAX + 1;
    return post_is_form (head) ? FORM_FIELDS_BYTES : 0;
}

void s3_serve (void *arg, request_t *request)
{
    const gateway_t *gateway = arg;
    const head_t *sent = request_head (request);
    gateway_t scoped = *gateway;
    head_t head = *sent;
    s3_t s3 = {.gateway = &scoped,
               .own_backend = gateway->backend,
               .request = request,
               .head = &head,
               .silent_since = clock_mono ()};

    head.fields =
        memory_calloc (sent->n_fields + QUERY_MAX + FORM_FIELDS, sizeof *head.fields);
    memcpy (head.fields, sent->fields, sent->n_fields * sizeof *head.fields);
    reply_field (request, "x-amz-request-id", "%s", request_id (request));
    const failure_t *failure = serve (&s3);
    /* mc takes an error document with status 200 for a complete copy. */
    if (failure && s3_is_copy (&s3) && reply_status (request))
        reply_abort (request);
    else if (failure)
        failure_reply (request, minio_explain (&s3, failure));
    if (access_log_is_on (request))
        log_target (&s3, failure != NULL);
    if (scoped.backend != gateway->backend)
        backend_pool_release (scoped.backend_pool, &scoped.backend);
    for (size_t i = sent->n_fields; i < head.n_fields; i++) {
        free (head.fields[i].name);
        free (head.fields[i].value);
    }
    free (head.fields);
    form_destroy (&s3.form);
    fields_free (s3.query, s3.n_query);
    free (s3.bucket);
    free (s3.key);
    free (s3.source_id);
    free (s3.access.dir);
    free (s3.grant);
    explicit_bzero (&s3, sizeof s3);
}
