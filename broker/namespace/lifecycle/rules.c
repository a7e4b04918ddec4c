/* SPDX-License-Identifier: MPL-2.0 */
/* Matches the filters of lifecycle rules, and computes the times of their actions. */
#include "broker/namespace/lifecycle/rules.h"

#include <string.h>

#include "msgs/lifecycle.h"
#include "msgs/path.h"

enum { FIELD_MAX = 1024 }; /* no rule has a longer tag key or value */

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
    char found[FIELD_MAX];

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

static bool has_tag (const Dfs__RecInode *rec, const Dfs__LifecycleTag *tag)
{
    char value[FIELD_MAX];

    for (size_t i = 0; i < rec->n_xattrs; i++) {
        const Dfs__RecXattr *xattr = rec->xattrs[i];
        if (xattr->name.len != strlen (TAGS_XATTR) ||
            memcmp (xattr->name.data, TAGS_XATTR, xattr->name.len) != 0)
            continue;
        const int len = rules_query_field (&xattr->value, tag->key.data, tag->key.len,
                                           value, sizeof value);
        return len == (int)tag->value.len &&
               (len == 0 || memcmp (value, tag->value.data, tag->value.len) == 0);
    }
    return false;
}

static bool matches (const Dfs__LifecycleRule *rule, const rule_subject_t *subject)
{
    const Dfs__RecInode *rec = subject->rec;

    if (rule->disabled ||
        (rule->prefix.len > 0 && strncmp (subject->key, (const char *)rule->prefix.data,
                                          rule->prefix.len) != 0))
        return false;
    if (!rec->marker && ((rule->has_size_above && rec->size <= rule->size_above) ||
                         (rule->has_size_below && rec->size >= rule->size_below)))
        return false;
    for (size_t i = 0; i < rule->n_tags; i++)
        if (!has_tag (rec, rule->tags[i]))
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
