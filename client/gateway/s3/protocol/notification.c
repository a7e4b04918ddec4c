/* SPDX-License-Identifier: MPL-2.0 */
/* Implements notification.h. A rule is appended when its first element ends. */
#include "client/gateway/s3/protocol/notification.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/key_escape.h"
#include "client/gateway/s3/protocol/schema.h"
#include "common/memory.h"
#include "msgs/key_path.h"

#define QUEUE    "QueueConfiguration"
#define FILTER   QUEUE "/Filter/S3Key/FilterRule"
#define ARN      "arn:minio:sqs:"
#define WEBHOOKS "use a " QUEUE " with " ARN ":NAME:webhook"

enum { OTHER, RULE, ID, TARGET, EVENT, FILTER_END, NAME, VALUE };

static const struct {
    const char *name;
    uint32_t kinds;
} events[] = {
    {"s3:ObjectCreated:*", NOTIFICATION_ANY_CREATED | DFS_OBJECT_PUT |
                               DFS_OBJECT_POSTED | DFS_OBJECT_COPIED |
                               DFS_OBJECT_COMPLETED},
    {"s3:ObjectCreated:Put", DFS_OBJECT_PUT},
    {"s3:ObjectCreated:Post", DFS_OBJECT_POSTED},
    {"s3:ObjectCreated:Copy", DFS_OBJECT_COPIED},
    {"s3:ObjectCreated:CompleteMultipartUpload", DFS_OBJECT_COMPLETED},
    {"s3:ObjectRemoved:*",
     NOTIFICATION_ANY_REMOVED | DFS_OBJECT_DELETED | DFS_OBJECT_MARKED},
    {"s3:ObjectRemoved:Delete", DFS_OBJECT_DELETED},
    {"s3:ObjectRemoved:DeleteMarkerCreated", DFS_OBJECT_MARKED},
    {"s3:ObjectAccessed:*", NOTIFICATION_ACCESSED},
    /* These never occur in a bucket of dfs. Their bits are stored too. */
    {"s3:ObjectRestore:*", 1 << 9},
    {"s3:ObjectTransition:*", 1 << 10},
    {"s3:Replication:*", 1 << 11},
    {"s3:Scanner:ManyVersions", 1 << 12},
    {"s3:Scanner:BigPrefix", 1 << 13},
    {"s3:BucketCreated:*", 1 << 14},
    {"s3:BucketRemoved:*", 1 << 15},
    {0},
};

uint32_t notification_kinds (const char *name)
{
    size_t i = 0;

    while (events[i].name && strcmp (events[i].name, name) != 0)
        i++;
    return events[i].kinds;
}

const char *notification_next_name (uint32_t *kinds)
{
    size_t i = 0;

    while (events[i].kinds & ~*kinds)
        i++;
    *kinds &= ~events[i].kinds;
    return events[i].name;
}

char *notification_filter (const char *text, bool is_prefix)
{
    text += is_prefix ? 0 : strspn (text, "*");
    const size_t len = strcspn (text, "*");

    return text[len + (is_prefix ? strspn (text + len, "*") : 0)]
               ? NULL
               : memory_strndup (text, len);
}

typedef struct reading {
    dfs_bucket_t *out;
    dfs_notification_t *rule; /* NULL between rules */
    bool is_prefix;
    char value[OBJECT_KEY_MAX + 1];
} reading_t;

static bool end_filter (schema_reader_t *reader, reading_t *self)
{
    char **filter = self->is_prefix ? &self->rule->prefix : &self->rule->suffix;

    if (*filter)
        return schema_refuse (reader, &FAILURE_INVALID_ARGUMENT,
                              "may set only one prefix and one suffix");
    key_escape_decode (self->value);
    return (*filter = notification_filter (self->value, self->is_prefix)) ||
           schema_refuse (reader, &FAILURE_NOT_IMPLEMENTED,
                          "has a wildcard in '%.80s', which is not implemented",
                          self->value);
}

static bool read_target (schema_reader_t *reader, const char *arn,
                         dfs_notification_t *rule)
{
    const char *name =
        strstr (arn, ARN) == arn ? strchr (arn + strlen (ARN), ':') : NULL;
    const size_t len = name ? strcspn (++name, ":") : 0;

    if (len == 0 || strcmp (name + len, ":webhook") != 0)
        return schema_refuse (reader, &FAILURE_INVALID_ARGUMENT,
                              "names '%.100s', which is not a webhook: " WEBHOOKS, arn);
    rule->target = memory_strndup (name, len);
    rule->region =
        memory_strndup (arn + strlen (ARN), strcspn (arn + strlen (ARN), ":"));
    return true;
}

static bool on_element (schema_reader_t *reader, int id, const char *text)
{
    reading_t *self = reader->arg;

    if (!self->rule && self->out->n_notifications == NOTIFICATION_RULES_MAX)
        return schema_refuse (reader, &FAILURE_INVALID_ARGUMENT,
                              "exceeds the limit of %d rules", NOTIFICATION_RULES_MAX);
    if (text && strlen (text) > OBJECT_KEY_MAX)
        return schema_refuse (reader, &FAILURE_INVALID_ARGUMENT, "is too long");
    if (!self->rule)
        self->rule = &self->out->notifications[self->out->n_notifications++];
    dfs_notification_t *rule = self->rule;

    switch (id) {
    case ID:
        rule->id = memory_strdup (text);
        return true;
    case TARGET:
        return read_target (reader, text, rule);
    case EVENT:
        rule->kinds |= notification_kinds (text);
        return notification_kinds (text) ||
               schema_refuse (reader, &FAILURE_NOT_IMPLEMENTED,
                              "names '%.80s', which dfs does not report", text);
    case NAME: /* Amazon returns the names with a capital letter */
        self->is_prefix = strcasecmp (text, "prefix") == 0;
        return self->is_prefix || strcasecmp (text, "suffix") == 0 ||
               schema_refuse (reader, &FAILURE_INVALID_ARGUMENT,
                              "must be prefix or suffix, and not '%.40s'", text);
    case VALUE:
        strcpy (self->value, text);
        return true;
    case FILTER_END:
        return end_filter (reader, self);
    case RULE:
        self->rule = NULL;
        return rule->kinds != NOTIFICATION_ACCESSED ||
               schema_refuse (
                   reader, &FAILURE_NOT_IMPLEMENTED,
                   "has only s3:ObjectAccessed:*, which dfs does not report");
    default:
        return true;
    }
}

const failure_t *notification_read (const char *text, size_t len, dfs_bucket_t *out,
                                    dfs_error_t *err)
{
    static const schema_element_t elements[] = {
        {QUEUE, RULE, .flags = SCHEMA_GROUP | SCHEMA_REPEATS},
        {QUEUE "/Id", .id = ID},
        {QUEUE "/Queue", TARGET, .flags = SCHEMA_REQUIRED},
        {QUEUE "/Event", EVENT, .flags = SCHEMA_REQUIRED | SCHEMA_REPEATS},
        {QUEUE "/Filter", OTHER, .flags = SCHEMA_GROUP},
        {QUEUE "/Filter/S3Key", OTHER, .flags = SCHEMA_GROUP},
        {FILTER, FILTER_END, .flags = SCHEMA_GROUP | SCHEMA_REPEATS},
        {FILTER "/Name", NAME, .flags = SCHEMA_REQUIRED},
        {FILTER "/Value", VALUE, .flags = SCHEMA_REQUIRED},
        {"TopicConfiguration", .refusal = WEBHOOKS},
        {"CloudFunctionConfiguration", .refusal = WEBHOOKS},
        {"EventBridgeConfiguration", .refusal = WEBHOOKS},
        {0}};
    schema_reader_t reader = {"NotificationConfiguration", .elements = elements,
                              .each = on_element, .arg = &(reading_t){.out = out},
                              .err = err};

    out->notifications =
        memory_calloc (NOTIFICATION_RULES_MAX, sizeof *out->notifications);
    return schema_parse (&reader, text, len);
}
