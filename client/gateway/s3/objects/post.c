/* SPDX-License-Identifier: MPL-2.0 */
/* Converts a form to the equivalent PutObject, and sends the reply that the form asks
 * for. */
#include "client/gateway/s3/objects/post.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/auth.h"
#include "client/gateway/s3/objects/operations.h"
#include "client/gateway/s3/protocol/tags.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/signature/form_policy.h"
#include "client/gateway/s3/storage/ingest.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/key_path.h"

bool post_is_form (const head_t *head)
{
    const char *type = head_field (head, "content-type");

    return strcmp (head->method, "POST") == 0 && type &&
           strncasecmp (type, "multipart/form-data", 19) == 0 && !*head->query;
}

static ssize_t read_body (void *request, uint8_t **data, size_t limit)
{
    return request_read (request, data, limit);
}

/* The policy does not cover the request's own headers, so only the fields count. */
static const failure_t *fields_to_headers (s3_t *s3)
{
    const char *tagging = form_field (s3->form, "tagging");
    const failure_t *failure = NULL;
    size_t n;
    const field_t *fields = form_fields (s3->form, &n);

    s3_drop_headers (s3);
    for (size_t i = 0; i < n; i++)
        if (strncmp (fields[i].name, "x-amz-", 6) != 0 ||
            signature_is_header (&fields[i]))
            s3_add_header (
                s3, strcmp (fields[i].name, "acl") == 0 ? "x-amz-acl" : fields[i].name,
                fields[i].value);
    char *tags = tagging && *tagging ? tags_from_document (tagging, strlen (tagging),
                                                           "Tagging/TagSet/Tag",
                                                           TAGS_MAX_OBJECT, &failure)
                                     : NULL;
    if (tags)
        s3_add_header (s3, "x-amz-tagging", tags);
    free (tags);
    return failure;
}

const failure_t *post_open (s3_t *s3)
{
    const failure_t *failure;

    if (!s3->bucket || s3->key)
        return &FAILURE_METHOD_NOT_ALLOWED;
    s3->form = form_new (head_field (s3->head, "content-type"), read_body, s3->request,
                         &failure);
    if (!s3->form)
        return failure;
    const char *key = form_field (s3->form, "key"),
               *policy = form_field (s3->form, "policy");
    if (!key || !*key)
        return &FAILURE_FORM_KEY;
    if ((failure = auth_form (s3)) ||
        (policy && (failure = form_policy_check (s3->form, policy, s3->bucket,
                                                 status_cache_now () / SEC))))
        return failure;
    s3->key = key_path_concat (key, "", "");
    s3_decode_key (s3, s3->key);
    return strlen (s3->key) > OBJECT_KEY_MAX ? &FAILURE_KEY_TOO_LONG
                                             : fields_to_headers (s3);
}

static void redirect (s3_t *s3, const char *url, const char *key,
                      const content_t *content)
{
    char *etag = url_encode (content->etag, false);
    const int len = (int)strcspn (url, "#");

    reply_field (s3->request, "Location", "%.*s%cbucket=%s&key=%s&etag=%s%s", len, url,
                 memchr (url, '?', (size_t)len) ? '&' : '?', s3->bucket, key, etag,
                 url + len);
    reply_send (s3->request, 303, NULL, "", 0);
    free (etag);
}

static void reply_stored (s3_t *s3, const char *key, const content_t *content)
{
    const head_t *sent = request_head (s3->request);
    const char *status = form_field (s3->form, "success_action_status");
    const char *host = head_field (sent, "host"), *url = s3->gateway->cluster->s3_url;
    char *location =
        url ? memory_printf ("%s/%s/%s", url, s3->bucket, key)
            : memory_printf ("%s://%s%s%s%s", sent->tls ? "https" : "http",
                             host ? host : "", sent->path,
                             sent->path[strlen (sent->path) - 1] == '/' ? "" : "/",
                             key);

    reply_field (s3->request, "Location", "%s", location);
    if (status && strcmp (status, "201") == 0) {
        xml_t *xml = xml_new ();
        xml_open (xml, "PostResponse", NULL);
        xml_text (xml, "Location", location);
        xml_text (xml, "Bucket", s3->bucket);
        xml_key (xml, "Key", s3->key);
        xml_text (xml, "ETag", content->etag);
        xml_reply (s3->request, 201, &xml);
    } else
        reply_send (s3->request, status && strcmp (status, "200") == 0 ? 200 : 204,
                    NULL, "", 0);
    free (location);
}

const failure_t *s3_post (s3_t *s3)
{
    const char *url = form_field (s3->form, "success_action_redirect");
    content_t content;
    const failure_t *failure = ingest_object (s3, DFS_OBJECT_POSTED, &content);

    if (failure)
        return failure;
    char *key = url_encode (form_field (s3->form, "key"), true);
    url = url ? url : form_field (s3->form, "redirect");
    ingest_add_headers (s3, &content);
    if (url &&
        (strncasecmp (url, "http://", 7) == 0 || strncasecmp (url, "https://", 8) == 0))
        redirect (s3, url, key, &content);
    else
        reply_stored (s3, key, &content);
    free (key);
    return NULL;
}
