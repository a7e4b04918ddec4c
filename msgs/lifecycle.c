/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the limits of S3 to lifecycle rules. Each find_ function returns the
 * description of a fault, or NULL. */
#include "msgs/lifecycle.h"

#include <stdbool.h>
#include <string.h>

#include "msgs/key_path.h"

/* S3 allows 128 and 256 characters, each of up to four bytes. */
enum { TAG_KEY_MAX = 4 * 128, TAG_VALUE_MAX = 4 * 256 };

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
