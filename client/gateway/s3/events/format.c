/* SPDX-License-Identifier: MPL-2.0 */
/* Writes an event as MinIO does. The fields that describe the HTTP request are empty,
 * because events come from the metadata log. The module has no state. */
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/events/events.h"
#include "client/gateway/s3/protocol/content.h"
#include "client/gateway/s3/protocol/key_escape.h"
#include "client/gateway/s3/protocol/notification.h"
#include "client/gateway/s3/protocol/stored_headers.h"
#include "client/tool/output.h"

/* MinIO's sequencers are times in nanoseconds. These are larger, so that an application
 * that has moved does not take new events for outdated ones. */
#define SEQUENCER_BASE (UINT64_C (1) << 62)

/* Escapes TEXT only if it is not UTF-8. */
static json_t *text_value (const char *text)
{
    json_t *value = json_string (text);

    return value ? value : out_text (text);
}

/* Encodes KEY like a value of an HTML form. */
static json_t *form_encode (const char *key)
{
    char *text = url_encode (key, false);

    for (char *at = text; (at = strstr (at, "%20")); *at = '+')
        memmove (at, at + 2, strlen (at + 2) + 1);
    json_t *result = json_string (text);
    free (text);
    return result;
}

static void add_content (json_t *object, const dfs_object_event_t *event)
{
    json_t *metadata =
        json_pack ("{ss}", "content-type", stored_headers_type (event->key));
    char etag[ETAG_SIZE];
    field_t *fields = NULL;
    const int n = url_parse_query (event->headers, STORED_FIELDS_MAX, false, &fields);

    for (int i = 0; i < n; i++) {
        char *name = fields[i].name;
        if (stored_headers_is_user (name))
            for (char *at = name; *at; at++)
                if (at == name || at[-1] == '-')
                    *at = (char)toupper ((unsigned char)*at);
        json_object_set_new (metadata, name, text_value (fields[i].value));
    }
    if (n >= 0)
        fields_free (fields, (size_t)n);
    if (event->size > 0)
        json_object_set_new (object, "size", out_number (event->size));
    content_etag (event->content, strlen (event->content), event->size, event->version,
                  event->serial, etag);
    if (!event->encrypted)
        json_object_set_new (object, "eTag",
                             json_stringn (etag + 1, strcspn (etag + 1, "\"")));
    json_object_set (object, "contentType", json_object_get (metadata, "content-type"));
    json_object_set_new (object, "userMetadata", metadata);
}

char *event_format (const dfs_object_event_t *event, const char *bucket, bool webhook)
{
    char when[40], *escaped = key_escape_encode (event->key, false);
    const char *key = escaped ? escaped : event->key;
    const char *name = notification_next_name (&(uint32_t){event->kind});
    json_t *user = text_value (event->user), *bucket_name = text_value (bucket);
    json_t *object =
        json_pack ("{so}", "key", webhook ? form_encode (key) : text_value (key));

    if (!(event->kind & (DFS_OBJECT_DELETED | DFS_OBJECT_MARKED)))
        add_content (object, event);
    if (*event->version_id)
        json_object_set_new (object, "versionId", text_value (event->version_id));
    json_object_set_new (
        object, "sequencer",
        json_sprintf ("%016" PRIX64, SEQUENCER_BASE + event->sequence));
    bucket = json_string_value (bucket_name);
    /* clang-format off */
    json_t *message = json_pack (
        "{ss* so* s[{ss ss ss so ss? s{sO} s{sO ss ss} s{ss ss ss ss}"
        " s{ss so s{so s{so} ss+} so} s{ss ss ss}}]}",
        "EventName", webhook ? name : NULL,
        "Key", webhook ? json_sprintf ("%s/%s", bucket, key) : NULL,
        "Records", "eventVersion", "2.0", "eventSource", "minio:s3", "awsRegion", "",
        "eventTime", json_sprintf ("%.23sZ", out_time_json (event->time_ns, when, sizeof when)),
        "eventName", name, "userIdentity", "principalId", user,
        "requestParameters", "principalId", user, "region", "", "sourceIPAddress", "",
        "responseElements", "x-amz-id-2", "", "x-amz-request-id", "",
            "x-minio-deployment-id", "", "x-minio-origin-endpoint", "",
        "s3", "s3SchemaVersion", "1.0",
            "configurationId", text_value (*event->rule ? event->rule : "Config"),
            "bucket", "name", bucket_name, "ownerIdentity", "principalId", user,
                "arn", "arn:aws:s3:::", bucket,
            "object", object,
        "source", "host", "", "port", "", "userAgent", "");
    /* clang-format on */
    char *text = json_dumps (message, JSON_COMPACT);
    json_decref (message);
    free (escaped);
    return text;
}
