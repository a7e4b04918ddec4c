/* SPDX-License-Identifier: MPL-2.0 */
/* Reads a LifecycleConfiguration. A zero in a dfs_rule_t means "not set", so the reader
 * refuses each zero that would widen a filter or drop an action. All conditions of a
 * Filter apply, whether or not they are inside And. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/bucket_documents.h"
#include "client/gateway/s3/protocol/iso_time.h"
#include "client/gateway/s3/protocol/key_escape.h"
#include "client/gateway/s3/protocol/schema.h"
#include "client/gateway/s3/protocol/tags.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/key_path.h"

#define ID_MAX 255
#define TIERS                                                                          \
    "to move old data, use 'dfs-client admin policy set' with --code-after or "        \
    "--bucket-after"
#define MINIO      "it is an extension of MinIO"
#define EXPIRATION "Rule/Expiration"
#define NONCURRENT "Rule/NoncurrentVersionExpiration"
#define ABORT      "Rule/AbortIncompleteMultipartUpload"

enum {
    OTHER,
    RULE,
    ID,
    STATUS,
    PLAIN_PREFIX,
    FILTER,
    PREFIX,
    TAG,
    TAG_KEY,
    TAG_VALUE,
    SIZE_ABOVE,
    SIZE_BELOW,
    DAYS,
    DATE,
    MARKERS,
    NONCURRENT_DAYS,
    KEEP,
    ABORT_DAYS,
};

/* clang-format off */
#define CONDITIONS(parent, tag_flags)                                                  \
    {parent "/Prefix", .id = PREFIX},                                                  \
    {parent "/Tag", TAG, .flags = SCHEMA_GROUP | (tag_flags)},                         \
    {parent "/Tag/Key", TAG_KEY, .flags = SCHEMA_REQUIRED},                            \
    {parent "/Tag/Value", .id = TAG_VALUE},                                            \
    {parent "/ObjectSizeGreaterThan", .id = SIZE_ABOVE},                               \
    {parent "/ObjectSizeLessThan", .id = SIZE_BELOW}

static const schema_element_t elements[] = {
    {"Rule", RULE, .flags = SCHEMA_GROUP | SCHEMA_REPEATS | SCHEMA_REQUIRED},
    {"Rule/ID", .id = ID},
    {"Rule/Status", STATUS, .flags = SCHEMA_REQUIRED},
    {"Rule/Prefix", .id = PLAIN_PREFIX},
    {"Rule/Filter", FILTER, .flags = SCHEMA_GROUP},
    CONDITIONS ("Rule/Filter", 0),
    {"Rule/Filter/And", .flags = SCHEMA_GROUP},
    CONDITIONS ("Rule/Filter/And", SCHEMA_REPEATS),
    {EXPIRATION, .flags = SCHEMA_GROUP},
    {EXPIRATION "/Days", .id = DAYS},
    {EXPIRATION "/Date", .id = DATE},
    {EXPIRATION "/ExpiredObjectDeleteMarker", .id = MARKERS},
    {NONCURRENT, .flags = SCHEMA_GROUP},
    {NONCURRENT "/NoncurrentDays", .id = NONCURRENT_DAYS},
    {NONCURRENT "/NewerNoncurrentVersions", .id = KEEP},
    {ABORT, .flags = SCHEMA_GROUP},
    {ABORT "/DaysAfterInitiation", ABORT_DAYS, .flags = SCHEMA_REQUIRED},
    {"Rule/Transition", .refusal = TIERS},
    {"Rule/NoncurrentVersionTransition", .refusal = TIERS},
    {EXPIRATION "/ExpiredObjectAllVersions", .refusal = MINIO},
    {"Rule/DelMarkerExpiration", .refusal = MINIO},
    {"Rule/AllVersionsExpiration", .refusal = MINIO},
    {"ExpiryUpdatedAt", .id = OTHER}, /* MinIO reports when the rules last changed */
    {0}};
/* clang-format on */

typedef struct rules {
    dfs_bucket_t *out;
    dfs_rule_t *rule; /* the last rule of OUT while it is being read, or NULL */
    dfs_tag_t tag;    /* the tag that is being read */
    bool has_filter;
} rules_t;

/* If a rule has two prefixes, a key must begin with both. */
static bool add_prefix (schema_reader_t *reader, dfs_rule_t *rule, const char *text)
{
    char *longer = memory_strdup (text), *shorter = rule->prefix;

    key_escape_decode (longer);
    if (shorter && strlen (shorter) > strlen (longer)) {
        shorter = longer;
        longer = rule->prefix;
    }
    const bool fits = !shorter || strncmp (longer, shorter, strlen (shorter)) == 0;
    rule->prefix = longer;
    free (shorter);
    if (!fits)
        return schema_refuse (reader, &FAILURE_INVALID_ARGUMENT,
                              "contradicts the rule's other Prefix");
    return strlen (longer) <= OBJECT_KEY_MAX ||
           schema_refuse (reader, &FAILURE_INVALID_ARGUMENT, "has more than %d bytes",
                          OBJECT_KEY_MAX);
}

static bool add_tag (schema_reader_t *reader, rules_t *self)
{
    dfs_rule_t *rule = self->rule;

    if (!self->tag.value)
        self->tag.value = memory_strdup ("");
    if (!tags_is_valid (self->tag.key, self->tag.value))
        return schema_refuse (reader, &FAILURE_INVALID_TAG,
                              "needs a key of 1 to 128 characters, and a value of at "
                              "most 256 characters");
    if (rule->n_tags == TAGS_MAX_OBJECT)
        return schema_refuse (reader, &FAILURE_INVALID_TAG, "occurs more than %d times",
                              TAGS_MAX_OBJECT);
    if (!rule->tags)
        rule->tags = memory_zalloc (TAGS_MAX_OBJECT * sizeof *rule->tags);
    rule->tags[rule->n_tags++] = self->tag;
    self->tag = (dfs_tag_t){0};
    return true;
}

static bool add_size (schema_reader_t *reader, dfs_rule_t *rule, bool above,
                      const char *text)
{
    if (above ? rule->has_size_above : rule->size_below > 0)
        return schema_refuse (reader, &FAILURE_MALFORMED_XML, "occurs more than once");
    rule->has_size_above |= above;
    return schema_number (reader, text, !above, INT64_MAX, &FAILURE_INVALID_ARGUMENT,
                          above ? &rule->size_above : &rule->size_below);
}

static bool read_count (schema_reader_t *reader, const char *text, uint32_t *count)
{
    uint64_t number;
    const bool valid =
        schema_number (reader, text, 1, INT32_MAX, &FAILURE_INVALID_ARGUMENT, &number);

    *count = (uint32_t)number;
    return valid;
}

static bool end_rule (schema_reader_t *reader, rules_t *self)
{
    dfs_rule_t *rule = self->rule;

    /* Some clients send an empty Prefix next to every Filter. */
    rule->plain_prefix &= !self->has_filter;
    if (!rule->prefix)
        rule->prefix = memory_strdup ("");
    if (!rule->expire_days && !rule->expire_date_ns && !rule->expire_markers &&
        !rule->noncurrent_days && !rule->keep_noncurrent && !rule->abort_upload_days)
        return schema_refuse (reader, &FAILURE_INVALID_REQUEST,
                              "needs an Expiration, a NoncurrentVersionExpiration or "
                              "an AbortIncompleteMultipartUpload");
    self->rule = NULL;
    self->has_filter = false;
    return true;
}

static bool on_element (schema_reader_t *reader, int id, const char *text)
{
    rules_t *self = reader->arg;
    bool enabled;

    if (id == OTHER)
        return true;
    if (!self->rule && self->out->n_rules == DFS_RULES_MAX) {
        reader->path = "Rule";
        return schema_refuse (reader, &FAILURE_INVALID_ARGUMENT,
                              "occurs more than %d times", DFS_RULES_MAX);
    }
    if (!self->rule)
        self->rule = &self->out->rules[self->out->n_rules++];
    dfs_rule_t *rule = self->rule;
    switch (id) {
    case RULE:
        return end_rule (reader, self);
    case ID:
        rule->id = *text ? memory_strdup (text) : NULL;
        return strlen (text) <= ID_MAX ||
               schema_refuse (reader, &FAILURE_INVALID_ARGUMENT,
                              "has more than %d bytes", ID_MAX);
    case STATUS:
        if (!schema_choice (reader, text, "Enabled", "Disabled", &enabled))
            return false;
        rule->disabled = !enabled;
        return true;
    case PLAIN_PREFIX:
    case PREFIX:
        rule->plain_prefix |= id == PLAIN_PREFIX;
        return add_prefix (reader, rule, text);
    case FILTER:
        self->has_filter = true;
        return true;
    case TAG:
        return add_tag (reader, self);
    case TAG_KEY:
    case TAG_VALUE:
        *(id == TAG_KEY ? &self->tag.key : &self->tag.value) = memory_strdup (text);
        return true;
    case SIZE_ABOVE:
    case SIZE_BELOW:
        return add_size (reader, rule, id == SIZE_ABOVE, text);
    case DATE:
        return iso_time_parse (text, &rule->expire_date_ns) ||
               schema_refuse (reader, &FAILURE_INVALID_ARGUMENT,
                              "must be " ISO_TIME_FORM ", and not '%.40s'", text);
    case MARKERS:
        return schema_choice (reader, text, "true", "false", &rule->expire_markers);
    case DAYS:
        return read_count (reader, text, &rule->expire_days);
    case NONCURRENT_DAYS:
        return read_count (reader, text, &rule->noncurrent_days);
    case KEEP:
        return read_count (reader, text, &rule->keep_noncurrent);
    default:
        return read_count (reader, text, &rule->abort_upload_days);
    }
}

static bool has_id (const dfs_bucket_t *bucket, const char *id)
{
    for (size_t i = 0; i < bucket->n_rules; i++)
        if (bucket->rules[i].id && strcmp (bucket->rules[i].id, id) == 0)
            return true;
    return false;
}

static void assign_ids (dfs_bucket_t *bucket)
{
    for (size_t i = 0, number = 1; i < bucket->n_rules; i++)
        while (!bucket->rules[i].id) {
            char *id = memory_printf ("rule-%zu", number++);
            if (has_id (bucket, id))
                free (id);
            else
                bucket->rules[i].id = id;
        }
}

const failure_t *documents_read_lifecycle (const char *text, size_t len,
                                           dfs_bucket_t *out, dfs_error_t *err)
{
    rules_t rules = {.out = out};
    schema_reader_t reader = {.root = "LifecycleConfiguration",
                              .other_root = "BucketLifecycleConfiguration",
                              .elements = elements,
                              .each = on_element,
                              .arg = &rules,
                              .err = err};

    out->rules = memory_zalloc (DFS_RULES_MAX * sizeof *out->rules);
    const failure_t *failure = schema_parse (&reader, text, len);
    free (rules.tag.key);
    free (rules.tag.value);
    if (!failure)
        assign_ids (out);
    else if (out->n_rules > !!rules.rule && out->n_rules < DFS_RULES_MAX)
        wrap (err, "after rule %zu", out->n_rules - !!rules.rule);
    return failure;
}
