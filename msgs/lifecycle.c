/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the limits of S3 to lifecycle rules, matches their filters, and computes the
 * times of their actions. Each find_ function returns the description of a fault, or
 * NULL. */
#include "msgs/lifecycle.h"

#include <stdbool.h>
#include <string.h>
#include <sys/param.h>

#include "msgs/key_path.h"
#include "msgs/path.h"
#include "msgs/version_id.h"
#include "msgs/xattr_set.h"

/* S3 allows 128 and 256 characters, each of up to four bytes. */
enum { TAG_KEY_MAX = 4 * 128, TAG_VALUE_MAX = 4 * 256 };

/* --- validation --- */

static bool has_nul (const ProtobufCBinaryData *text)
{
    return text->len > 0 && memchr (text->data, 0, text->len);
}

static const char *find_tag_fault (const Dfs__LifecycleRule *rule, size_t i)
{
    const ProtobufCBinaryData *key = &rule->tags[i]->key;
    const ProtobufCBinaryData *value = &rule->tags[i]->value;

    if (key->len == 0 || key->len > TAG_KEY_MAX || has_nul (key))
        return "the Key of a Tag is empty, too long or contains a NUL byte";
    if (value->len > TAG_VALUE_MAX || has_nul (value))
        return "the Value of a Tag is too long or contains a NUL byte";
    while (i-- > 0)
        if (rule->tags[i]->key.len == key->len &&
            memcmp (rule->tags[i]->key.data, key->data, key->len) == 0)
            return "two Tag elements have the same Key";
    return NULL;
}

static const char *find_filter_fault (const Dfs__LifecycleRule *rule)
{
    const char *fault = NULL;

    if (rule->prefix.len > OBJECT_KEY_MAX || has_nul (&rule->prefix))
        return "Prefix is longer than 1024 bytes or contains a NUL byte";
    if (rule->has_size_below && rule->size_below <= rule->size_above)
        return "ObjectSizeLessThan must exceed ObjectSizeGreaterThan and 0";
    if (rule->n_tags > LIFECYCLE_TAGS_MAX)
        return "Filter has more than 10 Tag elements";
    for (size_t i = 0; !fault && i < rule->n_tags; i++)
        fault = find_tag_fault (rule, i);
    return fault;
}

static const char *find_expiration_fault (const Dfs__LifecycleRule *rule)
{
    if (rule->has_days + rule->has_date_ns + (rule->expired_markers != 0) > 1)
        return "Expiration takes only one of Days, Date and ExpiredObjectDeleteMarker";
    if (rule->has_days && rule->days == 0)
        return "Days must be positive";
    if (rule->date_ns % LIFECYCLE_DAY_NS != 0)
        return "Date must be at midnight UTC";
    if (rule->expired_markers && rule->n_tags > 0)
        return "ExpiredObjectDeleteMarker cannot be combined with a Tag";
    return NULL;
}

static const char *find_action_fault (const Dfs__LifecycleRule *rule)
{
    if (rule->has_noncurrent_days && rule->noncurrent_days == 0)
        return "NoncurrentDays must be positive";
    if (rule->newer_noncurrent > LIFECYCLE_NEWER_MAX ||
        (rule->has_newer_noncurrent && rule->newer_noncurrent == 0))
        return "NewerNoncurrentVersions must be between 1 and 100";
    if (rule->has_abort_days && rule->abort_days == 0)
        return "DaysAfterInitiation must be positive";
    if (rule->has_abort_days &&
        (rule->n_tags > 0 || rule->has_size_above || rule->has_size_below))
        return "AbortIncompleteMultipartUpload cannot be combined with a Tag or a size";
    if (!rule->has_days && !rule->has_date_ns && !rule->has_expired_markers &&
        !rule->has_noncurrent_days && !rule->has_newer_noncurrent &&
        !rule->has_abort_days)
        return "it needs Expiration, NoncurrentVersionExpiration or "
               "AbortIncompleteMultipartUpload";
    return find_expiration_fault (rule);
}

static const char *find_id_fault (const Dfs__Lifecycle *lifecycle, size_t i)
{
    const char *id = lifecycle->rules[i]->id;

    if (!id || !*id)
        return NULL;
    if (strlen (id) > LIFECYCLE_ID_MAX)
        return "ID is longer than 255 bytes";
    while (i-- > 0)
        if (lifecycle->rules[i]->id && strcmp (lifecycle->rules[i]->id, id) == 0)
            return "an earlier rule has the same ID";
    return NULL;
}

int lifecycle_check (const Dfs__Lifecycle *lifecycle, dfs_error_t *err)
{
    if (lifecycle->n_rules > LIFECYCLE_RULES_MAX)
        return fail (err, DFS_EINVAL, "a bucket can have at most %d lifecycle rules",
                     LIFECYCLE_RULES_MAX);
    for (size_t i = 0; i < lifecycle->n_rules; i++) {
        const char *fault = find_id_fault (lifecycle, i);
        if (fault || (fault = find_filter_fault (lifecycle->rules[i])) ||
            (fault = find_action_fault (lifecycle->rules[i])))
            return fail (err, DFS_EINVAL, "lifecycle rule %zu: %s", i + 1, fault);
    }
    if (dfs__lifecycle__get_packed_size (lifecycle) > LIFECYCLE_BYTES_MAX)
        return fail (err, DFS_EINVAL,
                     "the lifecycle rules of a bucket can have at most %d bytes",
                     LIFECYCLE_BYTES_MAX);
    return DFS_OK;
}

/* --- query strings --- */

static int hex_value (uint8_t c)
{
    const int lower = c | 0x20;

    if (c >= '0' && c <= '9')
        return c - '0';
    return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

/* Returns the decoded length of the text from P to END, or -1 if it exceeds CAP. */
static int decode (const uint8_t *p, const uint8_t *end, char *out, size_t cap)
{
    size_t n = 0;

    for (; p < end && n < cap; n++) {
        const bool escaped =
            *p == '%' && end - p > 2 && hex_value (p[1]) >= 0 && hex_value (p[2]) >= 0;
        out[n] = (char)(escaped ? 16 * hex_value (p[1]) + hex_value (p[2]) : *p);
        p += escaped ? 3 : 1;
    }
    return p < end ? -1 : (int)n;
}

static const uint8_t *find_byte (const uint8_t *p, const uint8_t *end, uint8_t byte)
{
    const uint8_t *found = memchr (p, byte, (size_t)(end - p));

    return found ? found : end;
}

int rules_query_field (const ProtobufCBinaryData *query, const void *name, size_t len,
                       char *out, size_t cap)
{
    char found[TAG_VALUE_MAX];

    for (size_t at = 0; at < query->len;) {
        const uint8_t *start = query->data + at;
        const uint8_t *end = find_byte (start, query->data + query->len, '&');
        const uint8_t *equals = find_byte (start, end, '=');

        if (decode (start, equals, found, sizeof found) == (int)len &&
            memcmp (found, name, len) == 0)
            return decode (equals + (equals < end), end, out, cap);
        at += (size_t)(end - start) + 1;
    }
    return -1;
}

/* --- filters --- */

static bool has_tag (const rule_subject_t *subject, const Dfs__LifecycleTag *tag)
{
    char value[TAG_VALUE_MAX];
    const int len = rules_query_field (&subject->tags, tag->key.data, tag->key.len,
                                       value, sizeof value);

    return len == (int)tag->value.len &&
           (len == 0 || memcmp (value, tag->value.data, tag->value.len) == 0);
}

static bool matches (const Dfs__LifecycleRule *rule, const rule_subject_t *subject)
{
    if (rule->disabled ||
        (rule->prefix.len > 0 && strncmp (subject->key, (const char *)rule->prefix.data,
                                          rule->prefix.len) != 0))
        return false;
    if (!subject->marker &&
        ((rule->has_size_above && subject->size <= rule->size_above) ||
         (rule->has_size_below && subject->size >= rule->size_below)))
        return false;
    for (size_t i = 0; i < rule->n_tags; i++)
        if (!has_tag (subject, rule->tags[i]))
            return false;
    return true;
}

/* --- actions --- */

uint64_t rules_day (const Dfs__Lifecycle *lifecycle)
{
    return lifecycle->day_ns ? lifecycle->day_ns : LIFECYCLE_DAY_NS;
}

/* Like Amazon, this rounds up to midnight UTC. Shortened days are not rounded. */
static uint64_t after_days (uint64_t since, uint32_t days, uint64_t day)
{
    if (days >= (EXPIRY_NEVER - since) / day)
        return EXPIRY_NEVER;
    const uint64_t end = since + days * day;

    return days > 0 && day == LIFECYCLE_DAY_NS ? (end + day - 1) / day * day : end;
}

static uint64_t action_due (const Dfs__LifecycleRule *rule,
                            const rule_subject_t *subject, uint64_t day)
{
    switch (subject->target) {
    case TARGET_NONCURRENT:
        return (rule->noncurrent_days || rule->newer_noncurrent) &&
                       subject->newer >= rule->newer_noncurrent
                   ? after_days (subject->since, rule->noncurrent_days, day)
                   : EXPIRY_NEVER;
    case TARGET_UPLOAD:
        return rule->abort_days ? after_days (subject->since, rule->abort_days, day)
                                : EXPIRY_NEVER;
    default:
        if (subject->target == TARGET_EXPIRED_MARKER && rule->expired_markers)
            return subject->since;
        if (rule->days)
            return after_days (subject->since, rule->days, day);
        return rule->has_date_ns ? rule->date_ns : EXPIRY_NEVER;
    }
}

uint64_t rules_due (const Dfs__Lifecycle *lifecycle, const rule_subject_t *subject,
                    const Dfs__LifecycleRule **rule)
{
    uint64_t first = EXPIRY_NEVER;

    for (size_t i = 0; i < lifecycle->n_rules; i++) {
        const uint64_t due =
            action_due (lifecycle->rules[i], subject, rules_day (lifecycle));
        if (due >= first || !matches (lifecycle->rules[i], subject))
            continue;
        first = due;
        if (rule)
            *rule = lifecycle->rules[i];
    }
    return first;
}

uint32_t rules_newer_max (const Dfs__Lifecycle *lifecycle)
{
    uint32_t most = 0;

    for (size_t i = 0; i < lifecycle->n_rules; i++) {
        const Dfs__LifecycleRule *rule = lifecycle->rules[i];
        if (!rule->disabled && rule->newer_noncurrent > most)
            most = rule->newer_noncurrent;
    }
    return most;
}

/* --- the forecast --- */

static bool is_due (const rules_forecast_t *self, enum rule_target target,
                    const char *key, const Dfs__Attr *version)
{
    rule_subject_t subject = {.target = target,
                              .key = key,
                              .marker = version->object && version->object->marker,
                              .size = version->size,
                              .since = version->has_written_ns ? version->written_ns
                                                               : version->ctime_ns,
                              .newer = self->newer};

    if (target == TARGET_NONCURRENT)
        subject.since = MAX (subject.since, version->noncurrent_ns);
    for (size_t i = 0; i < version->n_xattrs; i++)
        if (xattr_has_name (version->xattrs[i], TAGS_XATTR))
            subject.tags = version->xattrs[i]->value;
    return rules_due (self->lifecycle, &subject, NULL) <= self->now;
}

/* Newer versions count even if they expire too, because the expiry may take them last.
 */
enum rules_fate rules_forecast (rules_forecast_t *self, const char *key,
                                const Dfs__Attr *version)
{
    const Dfs__ObjectVersion *object = version->object;
    const bool is_null =
        !object || version_id_is_null (object->alias.data, object->alias.len);

    if (!object || object->latest) {
        const bool marker = object && object->marker;
        const bool due = is_due (self, marker ? TARGET_EXPIRED_MARKER : TARGET_CURRENT,
                                 key, version);
        const bool expires = due && !marker;
        self->marker_due = due && marker;
        self->null_is_gone =
            expires && self->versioning != DFS__VERSIONING__VERSIONING_ENABLED;
        self->newer = expires && !(is_null && self->null_is_gone);
        return self->newer ? FATE_HIDDEN : expires ? FATE_DELETED : FATE_STAYS;
    }
    const bool locked =
        object->lock && (object->lock->hold || object->lock->until_ns > self->now);
    const bool deleted = !locked && ((is_null && self->null_is_gone) ||
                                     is_due (self, TARGET_NONCURRENT, key, version));
    self->newer++;
    self->marker_due &= deleted;
    return deleted ? FATE_DELETED : FATE_STAYS;
}
