/* SPDX-License-Identifier: MPL-2.0 */
/* Decodes the policy, and requires that its conditions hold and cover the form's
 * fields. */
#include "client/gateway/s3/signature/form_policy.h"

#include <assert.h>
#include <jansson.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/memory.h"

typedef struct policy_check {
    const field_t *fields;
    size_t n;
    const char *bucket;
    bool covered[FORM_FIELDS], bucket_covered;
    bool violated;
    uint64_t min, max;
} policy_check_t;

static json_t *decode (const char *text)
{
    EVP_ENCODE_CTX *ctx = EVP_ENCODE_CTX_new ();
    uint8_t *raw = memory_alloc (strlen (text) + 80);
    int len = 0, last = 0;

    assert (ctx);
    EVP_DecodeInit (ctx);
    const bool good = EVP_DecodeUpdate (ctx, raw, &len, (const uint8_t *)text,
                                        (int)strlen (text)) >= 0 &&
                      EVP_DecodeFinal (ctx, raw + len, &last) >= 0;
    json_t *policy =
        good ? json_loadb ((const char *)raw, (size_t)len + (size_t)last, 0, NULL)
             : NULL;
    EVP_ENCODE_CTX_free (ctx);
    free (raw);
    return policy;
}

/* Returns the seconds since 1970 of "2026-12-19T18:00:00.000Z", or -1. */
static int64_t read_time (const char *text)
{
    struct tm tm = {0};
    const char *end = text ? strptime (text, "%Y-%m-%dT%H:%M:%S", &tm) : NULL;

    if (end && *end == '.')
        end += 1 + strspn (end + 1, "0123456789");
    return end && strcmp (end, "Z") == 0 ? timegm (&tm) : -1;
}

/* Browsers use the last type of a list, so each one must have the prefix. */
static bool starts_with (const char *name, const char *value, const char *prefix)
{
    const bool list = strcasecmp (name, "content-type") == 0;

    while (strncmp (value, prefix, strlen (prefix)) == 0) {
        if (!list || !(value = strchr (value, ',')))
            return true;
        value += 1 + strspn (value + 1, " ");
    }
    return false;
}

static void check_field (policy_check_t *self, const char *name, const char *wanted,
                         bool prefix)
{
    const char *value = "";

    for (size_t i = 0; i < self->n; i++)
        if (strcasecmp (self->fields[i].name, name) == 0) {
            self->covered[i] = true;
            value = self->fields[i].value;
        }
    if (strcasecmp (name, "bucket") == 0) {
        self->bucket_covered = true;
        value = self->bucket;
    }
    self->violated |=
        prefix ? !starts_with (name, value, wanted) : strcmp (value, wanted) != 0;
}

/* Returns a size that is written as a number or as a string, or -1. */
static int64_t read_size (const json_t *value)
{
    const char *text = json_string_value (value);

    if (text)
        return *text && !text[strspn (text, "0123456789")] ? strtoll (text, NULL, 10)
                                                           : -1;
    return json_is_integer (value) ? json_integer_value (value) : -1;
}

static bool read_range (policy_check_t *self, const json_t *condition)
{
    const int64_t min = read_size (json_array_get (condition, 1));
    const int64_t max = read_size (json_array_get (condition, 2));

    self->min = (uint64_t)min > self->min ? (uint64_t)min : self->min;
    self->max = (uint64_t)max < self->max ? (uint64_t)max : self->max;
    return min >= 0 && max >= 0;
}

/* Returns false if CONDITION is malformed. */
static bool check_condition (policy_check_t *self, json_t *condition)
{
    if (json_object_size (condition) == 1) {
        void *only = json_object_iter (condition);
        const char *wanted = json_string_value (json_object_iter_value (only));
        if (wanted)
            check_field (self, json_object_iter_key (only), wanted, false);
        return wanted != NULL;
    }
    const char *how = json_string_value (json_array_get (condition, 0));
    const char *name = json_string_value (json_array_get (condition, 1));
    const char *wanted = json_string_value (json_array_get (condition, 2));
    if (!how || json_array_size (condition) != 3)
        return false;
    if (strcasecmp (how, "content-length-range") == 0)
        return read_range (self, condition);
    const bool prefix = strcasecmp (how, "starts-with") == 0;
    if (!name || *name != '$' || !wanted || (!prefix && strcasecmp (how, "eq") != 0))
        return false;
    check_field (self, name + 1, wanted, prefix);
    return true;
}

/* A checksum needs no condition, because it can only make the upload fail. */
static bool needs_condition (const char *name)
{
    return strcmp (name, "policy") != 0 && strcmp (name, "signature") != 0 &&
           strcmp (name, "x-amz-signature") != 0 &&
           strcmp (name, "awsaccesskeyid") != 0 &&
           strncmp (name, "x-ignore-", 9) != 0 &&
           strncmp (name, "x-amz-checksum-", 15) != 0;
}

const failure_t *form_policy_check (form_t *form, const char *policy,
                                    const char *bucket, uint64_t now)
{
    policy_check_t check = {.bucket = bucket, .max = UINT64_MAX};
    json_t *document = decode (policy);
    json_t *conditions = json_object_get (document, "conditions");
    const int64_t expires =
        read_time (json_string_value (json_object_get (document, "expiration")));
    bool valid = expires >= 0 && json_is_array (conditions);

    check.fields = form_fields (form, &check.n);
    for (size_t i = 0; valid && i < json_array_size (conditions); i++)
        valid = check_condition (&check, json_array_get (conditions, i));
    json_decref (document);
    if (!valid)
        return &FAILURE_POLICY_INVALID;
    if (now > (uint64_t)expires)
        return &FAILURE_POLICY_EXPIRED;
    if (check.violated || !check.bucket_covered)
        return &FAILURE_POLICY_VIOLATED;
    for (size_t i = 0; i < check.n; i++)
        if (!check.covered[i] && needs_condition (check.fields[i].name))
            return &FAILURE_POLICY_EXTRA;
    form_limit (form, check.min, check.max);
    return NULL;
}
