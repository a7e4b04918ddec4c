/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the readers and writers of the documents for versioning, object lock and
 * lifecycle rules. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/gateway/s3/protocol/bucket_documents.h"
#include "client/gateway/s3/protocol/bucket_replies.h"
#include "client/gateway/s3/protocol/iso_time.h"
#include "common/memory.h"
#include "common/units.h"

#define COUNT(a)      (sizeof (a) / sizeof (a)[0])
#define E(name, text) "<" #name ">" text "</" #name ">"
#define ENABLED       E (Status, "Enabled")
#define EXPIRE        E (Expiration, E (Days, "1"))
#define TAG           E (Tag, E (Key, "k") E (Value, "v"))
#define RULES(text)   E (LifecycleConfiguration, text)
#define RULE(text)    RULES (E (Rule, ENABLED text))
#define FILTER(text)  RULE (EXPIRE E (Filter, text))
#define DEFAULT(text)                                                                  \
    E (ObjectLockConfiguration,                                                        \
       E (ObjectLockEnabled, "Enabled") E (Rule, E (DefaultRetention, text)))
#define GOVERNANCE E (Mode, "GOVERNANCE")

/* Reads TEXT with the reader for its first letters. */
static const failure_t *read_any (const char *text, dfs_bucket_t *bucket,
                                  dfs_object_lock_t *lock, dfs_error_t *err)
{
    const size_t len = strlen (text);

    *bucket = (dfs_bucket_t){0};
    *lock = (dfs_object_lock_t){0};
    return text[1] == 'V'   ? documents_read_versioning (text, len, bucket, err)
           : text[1] == 'O' ? documents_read_object_lock (text, len, bucket, err)
           : text[1] == 'R' ? documents_read_retention (text, len, lock, err)
           : text[2] == 'e' ? documents_read_legal_hold (text, len, lock, err)
                            : documents_read_lifecycle (text, len, bucket, err);
}

static void assert_refused (const char *text, const char *code, const char *words)
{
    dfs_bucket_t bucket;
    dfs_object_lock_t lock;
    dfs_error_t err = {0};
    const failure_t *failure = read_any (text, &bucket, &lock, &err);

    dfs_bucket_clear (&bucket);
    assert_string_equal (strstr (err.text, words) ? words : err.text, words);
    assert_string_equal (failure->code, code);
}

static void refusals_name_the_element (void **state)
{
    /* clang-format off */
    static const char *const cases[][3] = {
        {E (VersioningConfiguration, E (Status, "On")), "MalformedXML", "Status must be Enabled or Suspended"},
        {E (VersioningConfiguration, ENABLED ENABLED), "MalformedXML", "Status occurs more than once"},
        {E (VersioningConfiguration, E (MfaDelete, "Enabled")), "NotImplemented", "MfaDelete"},
        {E (VersioningConfiguration, E (ExcludedPrefixes, E (Prefix, "a"))), "NotImplemented", "ExcludedPrefixes is"},
        {E (VersioningConfiguration, "Enabled"), "MalformedXML", "and not text"},
        {E (VersioningConfigurations, ""), "MalformedXML", "must be a VersioningConfiguration"},
        {"<VersioningConfiguration>", "MalformedXML", "not well-formed"},
        {E (ObjectLockConfiguration, ""), "MalformedXML", "needs the element ObjectLockEnabled"},
        {DEFAULT (GOVERNANCE), "MalformedXML", "either Days or Years"},
        {DEFAULT (GOVERNANCE E (Days, "1") E (Years, "1")), "MalformedXML", "either Days or Years"},
        {DEFAULT (E (Days, "1")), "MalformedXML", "needs the element Mode"},
        {DEFAULT (GOVERNANCE E (Days, "0")), "InvalidRetentionPeriod", "Days"},
        {DEFAULT (GOVERNANCE E (Years, "101")), "InvalidRetentionPeriod", "Years"},
        {DEFAULT (GOVERNANCE E (Days, "1x")), "MalformedXML", "Days"},
        {E (Retention, GOVERNANCE), "MalformedXML", "RetainUntilDate"},
        {E (Retention, GOVERNANCE E (RetainUntilDate, "9999-01-01T00:00:00Z")), "MalformedXML", "2262"},
        {E (LegalHold, E (Status, "on")), "MalformedXML", "ON or OFF"},
        {E (LegalHold, E (Status, E (Status, "ON"))), "MalformedXML", "Status/Status is unknown"},
        {RULES (""), "MalformedXML", "needs the element Rule"},
        {RULES (E (Rule, EXPIRE)), "MalformedXML", "needs the element Status"},
        {RULE (E (Expiration, "")), "InvalidRequest", "needs an Expiration"},
        {RULE (E (Transition, E (Days, "1"))), "NotImplemented", "--code-after or --bucket-after"},
        {RULE (E (NoncurrentVersionTransition, "")), "NotImplemented", "NoncurrentVersionTransition"},
        {RULE (E (Expiration, E (ExpiredObjectAllVersions, "true"))), "NotImplemented", "ExpiredObjectAllVersions"},
        {RULE (E (Expiration, E (Days, "0"))), "InvalidArgument", "Expiration/Days"},
        {RULE (E (Expiration, E (Days, "4294967297"))), "InvalidArgument", "Expiration/Days"},
        {RULE (E (Expiration, E (Date, "2030-02-30T00:00:00Z"))), "InvalidArgument", "Expiration/Date"},
        {FILTER ("logs/"), "MalformedXML", "Rule/Filter must contain elements"},
        {FILTER (E (Prefixx, "logs/")), "MalformedXML", "Rule/Filter/Prefixx is unknown"},
        {FILTER (E (Prefix, "a") E (And, E (Prefix, "b"))), "InvalidArgument", "contradicts"},
        {FILTER (E (ObjectSizeLessThan, "0")), "InvalidArgument", "ObjectSizeLessThan"},
        {FILTER (E (ObjectSizeLessThan, "1") E (And, E (ObjectSizeLessThan, "9"))), "MalformedXML", "more than once"},
        {FILTER (E (Tag, E (Value, "v"))), "MalformedXML", "needs the element Key"},
        {FILTER (E (Tag, E (Key, ""))), "InvalidTag", "Rule/Filter/Tag"},
        {FILTER (E (And, TAG TAG TAG TAG TAG TAG TAG TAG TAG TAG TAG)), "InvalidTag", "more than 10"},
        {RULES (E (Rule, ENABLED EXPIRE) E (Rule, E (Future, ""))), "MalformedXML", "after rule 1: the element Rule/Future"},
    };
    /* clang-format on */

    (void)state;
    for (size_t i = 0; i < COUNT (cases); i++)
        assert_refused (cases[i][0], cases[i][1], cases[i][2]);
}

static char *repeat_rule (size_t n)
{
    char *text;
    size_t len;
    FILE *file = open_memstream (&text, &len);

    fputs ("<LifecycleConfiguration>", file);
    while (n-- > 0)
        fputs (E (Rule, ENABLED EXPIRE), file);
    fputs ("</LifecycleConfiguration>", file);
    fclose (file);
    return text;
}

static void limits_are_exact (void **state)
{
    char *texts[][2] = {
        {repeat_rule (100), repeat_rule (101)},
        {memory_printf (RULE (EXPIRE E (ID, "%0255d")), 1),
         memory_printf (RULE (EXPIRE E (ID, "%0256d")), 1)},
        {memory_printf (FILTER (E (Prefix, "%01024d")), 1),
         memory_printf (FILTER (E (Prefix, "%01025d")), 1)},
    };
    dfs_bucket_t bucket;
    dfs_object_lock_t lock;

    (void)state;
    for (size_t i = 0; i < COUNT (texts); i++) {
        assert_null (read_any (texts[i][0], &bucket, &lock, NULL));
        dfs_bucket_clear (&bucket);
        assert_refused (texts[i][1], "InvalidArgument", "more than");
        free (texts[i][0]);
        free (texts[i][1]);
    }
}

static void replies_equal_the_documents (void **state)
{
    /* clang-format off */
    static const char *const texts[] = {
        E (VersioningConfiguration, ""),
        E (VersioningConfiguration, E (Status, "Suspended")),
        DEFAULT (E (Mode, "COMPLIANCE") E (Years, "2")),
        E (Retention, GOVERNANCE E (RetainUntilDate, "2140-01-01T01:02:03.456Z")),
        E (LegalHold, E (Status, "ON")),
        RULES (E (Rule, E (ID, "a") E (Prefix, "a&amp;/") E (Status, "Disabled")
                        E (Expiration, E (Date, "2030-01-01T00:00:00.000Z"))
                        E (AbortIncompleteMultipartUpload, E (DaysAfterInitiation, "7")))
               E (Rule, E (ID, "b") E (Filter, E (ObjectSizeGreaterThan, "0")) ENABLED
                        E (Expiration, E (ExpiredObjectDeleteMarker, "true")))
               E (Rule, E (ID, "c") E (Filter, E (And, E (Prefix, "p") TAG E (ObjectSizeLessThan, "9"))) ENABLED EXPIRE
                        E (NoncurrentVersionExpiration, E (NoncurrentDays, "2") E (NewerNoncurrentVersions, "3")))),
    };
    /* clang-format on */

    (void)state;
    for (size_t i = 0; i < COUNT (texts); i++) {
        dfs_bucket_t bucket;
        dfs_object_lock_t lock;
        size_t len;
        assert_null (read_any (texts[i], &bucket, &lock, NULL));
        xml_t *xml = bucket.n_rules       ? replies_lifecycle (&bucket)
                     : bucket.object_lock ? replies_object_lock (&bucket)
                     : lock.mode          ? replies_retention (&lock)
                     : lock.legal_hold    ? replies_legal_hold (&lock)
                                          : replies_versioning (&bucket);
        char *reply = xml_finish (&xml, &len);
        assert_string_equal (strchr (reply + strlen (XML_DECLARATION), '>'),
                             strchr (texts[i], '>'));
        free (reply);
        dfs_bucket_clear (&bucket);
    }
}

static void rules_get_unique_ids_and_the_narrower_prefix (void **state)
{
    dfs_bucket_t bucket;
    dfs_object_lock_t lock;

    (void)state;
    assert_null (read_any (RULES (E (Rule, ENABLED EXPIRE E (Prefix, "a/b")
                                               E (Filter, E (Prefix, "a")))
                                      E (Rule, ENABLED EXPIRE E (ID, "rule-1"))),
                           &bucket, &lock, NULL));
    assert_string_equal (bucket.rules[0].id, "rule-2");
    assert_string_equal (bucket.rules[0].prefix, "a/b");
    assert_string_equal (bucket.rules[1].prefix, "");
    dfs_bucket_clear (&bucket);
}

static void times_are_parsed_strictly (void **state)
{
    static const char *const invalid[] = {
        "", "2030-01-01", "2030-01-01T00:00:00", "2030-1-01T00:00:00Z",
        "2030-01-01T24:00:00Z", "2030-01-01T00:00:60Z", "2030-01-01T00:00:00.Z",
        "2030-01-01T00:00:00+1", "2030-01-01T00:00:00+01:60", "1970-01-01T00:00:00Z",
        "2263-01-01T00:00:00Z"};
    uint64_t ns;

    (void)state;
    for (size_t i = 0; i < COUNT (invalid); i++)
        assert_false (iso_time_parse (invalid[i], &ns));
    assert_true (iso_time_parse ("1970-01-01T01:00:02.1234567891+01:00", &ns));
    assert_int_equal (ns, 2 * SEC + 123456789);
    assert_true (documents_retain_until ("1970-01-01T00:00:00.0019-00:01", &ns));
    assert_int_equal (ns, 60 * SEC + SEC / 1000);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (refusals_name_the_element),
        cmocka_unit_test (limits_are_exact),
        cmocka_unit_test (replies_equal_the_documents),
        cmocka_unit_test (rules_get_unique_ids_and_the_narrower_prefix),
        cmocka_unit_test (times_are_parsed_strictly),
    };
    return cmocka_run_group_tests_name ("gateway_documents", tests, NULL, NULL);
}
