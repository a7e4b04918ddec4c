/* SPDX-License-Identifier: MPL-2.0 */
/* Fuzzes the readers of the S3 documents for versioning, object lock, lifecycle and
 * notification rules. Each refusal must have a message, and each accepted document must
 * survive being written and read again. With libFuzzer, the program runs a guided
 * search. Otherwise it mutates N valid inputs (default 10000) and reports how often
 * each reader accepted one. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/bucket_documents.h"
#include "client/gateway/s3/protocol/bucket_replies.h"
#include "client/gateway/s3/protocol/notification.h"
#include "common/rng.h"
#include "t/fuzz/good.h"
#include "t/lib/seeds.h"

#define E(name, text) "<" #name ">" text "</" #name ">"
#define INPUT_MAX     4096

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

enum { VERSIONING, OBJECT_LOCK, RETENTION, LEGAL_HOLD, LIFECYCLE, NOTIFICATION, KINDS };
static uint64_t taken[KINDS];

/* clang-format off */
static const char *const seeds[KINDS] = {
    E (VersioningConfiguration, E (Status, "Enabled") E (MfaDelete, "Disabled")),
    E (ObjectLockConfiguration, E (ObjectLockEnabled, "Enabled")
       E (Rule, E (DefaultRetention, E (Mode, "COMPLIANCE") E (Days, "30")))),
    E (Retention, E (Mode, "GOVERNANCE") E (RetainUntilDate, "2030-12-31T23:59:59.123456+01:00")),
    E (LegalHold, E (Status, "ON")),
    E (LifecycleConfiguration,
       E (Rule, E (ID, "rule-1") E (Status, "Enabled") E (Prefix, "a/&amp;")
          E (Expiration, E (Date, "2030-01-01T00:00:00Z"))
          E (AbortIncompleteMultipartUpload, E (DaysAfterInitiation, "7")))
       E (Rule, E (Status, "Disabled")
          E (Filter, E (Prefix, "a") E (And, E (Prefix, "ab") E (Tag, E (Key, "k") E (Value, "v"))
             E (ObjectSizeGreaterThan, "0") E (ObjectSizeLessThan, "100")))
          E (Expiration, E (Days, "10") E (ExpiredObjectDeleteMarker, "false"))
          E (NoncurrentVersionExpiration, E (NoncurrentDays, "2") E (NewerNoncurrentVersions, "3")))),
    E (NotificationConfiguration,
       E (QueueConfiguration, E (Event, "s3:ObjectCreated:*") E (Event, "s3:ObjectAccessed:*")
          E (Queue, "arn:minio:sqs::_:webhook"))
       E (QueueConfiguration, E (Id, "a&amp;b") E (Event, "s3:ObjectRemoved:Delete")
          E (Filter, E (S3Key, E (FilterRule, E (Name, "prefix") E (Value, "a/"))
             E (FilterRule, E (Value, "*.jpg") E (Name, "Suffix"))))
          E (Queue, "arn:minio:sqs:eu:app:webhook"))),
};
/* clang-format on */

/* Reads TEXT, and returns the reply that describes it, or NULL if it is refused. */
static char *rewrite (int kind, const char *text, size_t len)
{
    dfs_bucket_t bucket = {0};
    dfs_object_lock_t lock = {0};
    dfs_error_t err = {0};
    xml_t *xml = NULL;

    if (kind == VERSIONING && !documents_read_versioning (text, len, &bucket, &err))
        xml = replies_versioning (&bucket);
    if (kind == OBJECT_LOCK && !documents_read_object_lock (text, len, &bucket, &err))
        xml = replies_object_lock (&bucket);
    if (kind == RETENTION && !documents_read_retention (text, len, &lock, &err))
        xml = replies_retention (&lock);
    if (kind == LEGAL_HOLD && !documents_read_legal_hold (text, len, &lock, &err))
        xml = replies_legal_hold (&lock);
    if (kind == LIFECYCLE && !documents_read_lifecycle (text, len, &bucket, &err))
        xml = replies_lifecycle (&bucket);
    if (kind == NOTIFICATION && !notification_read (text, len, &bucket, &err))
        xml = replies_notification (&bucket);
    assert (!xml == (*err.text != 0) && bucket.n_rules <= DFS_RULES_MAX);
    dfs_bucket_clear (&bucket);
    return xml ? xml_finish (&xml, &len) : NULL;
}

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
    if (size < 1)
        return 0;
    const int kind = data[0] % KINDS;
    char *reply = rewrite (kind, (const char *)data + 1, size - 1);
    if (!reply)
        return 0;
    char *again = rewrite (kind, reply, strlen (reply));
    assert (again && strcmp (again, reply) == 0);
    taken[kind]++;
    free (reply);
    free (again);
    return 0;
}

/* Returns the length of the element that begins at TEXT, or 0 if none begins there. */
static size_t element_length (const char *text)
{
    char end_tag[64];

    snprintf (end_tag, sizeof end_tag, "</%.*s>", (int)strcspn (text + 1, ">"),
              text + 1);
    const char *end = *text == '<' ? strstr (text, end_tag) : NULL;
    return end ? (size_t)(end - text) + strlen (end_tag) : 0;
}

/* Changes of single bytes rarely leave well-formed XML. So the input also drops or
 * repeats one element, or repeats one byte until it exceeds a limit. */
static size_t good_input (uint8_t *out, rng_t *rng)
{
    const char *seed = seeds[out[0] = (uint8_t)rng_below (rng, KINDS)];
    const char *at = seed + rng_below (rng, strlen (seed));
    const char *element = strchr (at, '<');
    size_t len = 1, n = 1, copies = rng_below (rng, 2) ? 1 : rng_below (rng, 1100);

    if (element && rng_below (rng, 2)) {
        at = element;
        n = element_length (at);
        copies = rng_below (rng, 4);
    }
    memcpy (out + len, seed, (size_t)(at - seed));
    for (len += (size_t)(at - seed); copies > 0; copies--, len += n)
        memcpy (out + len, at, n);
    memcpy (out + len, at + n, strlen (at + n));
    return len + strlen (at + n);
}

#ifdef DFS_LIBFUZZER
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t max, unsigned seed)
{
    return mutate_good (good_input, data, size, max, seed);
}
#else
int main (int argc, char **argv)
{
    const long rounds = argc > 1 ? atol (argv[1]) : 10000;
    uint8_t data[INPUT_MAX];
    bool all = true;
    rng_t rng;

    rng_seed (&rng, seeds_single (1));
    for (long i = 0; i < rounds; i++) {
        const size_t len = good_input (data, &rng);
        for (uint64_t n = rng_below (&rng, 3); n > 0; n--)
            data[rng_below (&rng, len)] = rng_below (&rng, 2)
                                              ? (uint8_t)rng_next (&rng)
                                              : data[rng_below (&rng, len)];
        LLVMFuzzerTestOneInput (data, len);
    }
    printf ("1..1\n");
    for (int i = 0; i < KINDS; i++) {
        printf ("# %.*s: %llu taken\n", (int)strcspn (seeds[i] + 1, ">"), seeds[i] + 1,
                (unsigned long long)taken[i]);
        all &= taken[i] > 0;
    }
    printf ("%sok 1 - no document breaks a reader, and each one was reached\n",
            all ? "" : "not ");
    return !all;
}
#endif
