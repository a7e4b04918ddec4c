/* SPDX-License-Identifier: MPL-2.0 */
/* Fuzzes the readers of the replies that `dfs-client import` gets from its source. With
 * libFuzzer, the program runs a guided search. Otherwise it mutates valid replies N
 * times (default 10000) and reports how many were accepted. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/replies.h"
#include "common/rng.h"
#include "msgs/key_path.h"
#include "msgs/s3/s3_client.h"
#include "msgs/s3/s3_xml.h"
#include "t/fuzz/good.h"
#include "t/lib/seeds.h"

#define TIME "<LastModified>2026-01-02T03:04:05.678Z</LastModified>"
#define DATA "<ETag>&#34;9dd4e461268c8034f5c8564e155c67a6-2&#34;</ETag><Size>17</Size>"

enum { INPUT_MAX = 4096 };

static const char *const samples[] = {
    "<ListVersionsResult><IsTruncated>true</IsTruncated><NextKeyMarker>b%2B</"
    "NextKeyMarker>"
    "<NextVersionIdMarker>v3</NextVersionIdMarker>"
    "<Version><Key>a+%01</Key><VersionId>v1</VersionId>" TIME DATA "</Version>"
    "<Version><Key>b%2B</Key><VersionId>v3</VersionId>" TIME DATA "</Version>"
    "<DeleteMarker><Key>a+%01</Key><VersionId>v2</VersionId><IsLatest>true</"
    "IsLatest>" TIME
    "</DeleteMarker><EncodingType>url</EncodingType></ListVersionsResult>",
    "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>a/</Key>" TIME
        DATA "</Contents></ListBucketResult>",
    "<ListAllMyBucketsResult><Buckets><Bucket><Name>photos</Name></Bucket></Buckets>"
    "<ContinuationToken>next</ContinuationToken></ListAllMyBucketsResult>",
    "<Error><Code>NoSuchKey</Code><Message>gone</Message></Error>",
    "[default]\naws_access_key_id = 'a' # b\r\nsecret-key=c#d\n",
    "HTTP/1.1 200 OK\r\nETag: \"abc\"\r\nX-Amz-Meta-Empty:\r\nContent-Length: 17 "
    "\r\n\r\n",
};

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

static uint64_t taken, refused;

static void check_page (int rc, listing_t *page, bool objects)
{
    taken += rc == 0;
    refused += rc < 0;
    assert (rc < 0 || !page->truncated || page->next);
    for (size_t i = 0; rc == 0 && i < page->n; i++) {
        const listing_row_t *row = &page->rows[i];
        const char *etag = row->version.etag;

        assert (*row->key && row->version.size <= INT64_MAX);
        assert (!objects || row->invalid_key || strlen (row->key) <= OBJECT_KEY_MAX);
        assert (!strpbrk (row->version.id, " \n\033"));
        assert (!*etag || (strlen (etag) >= 34 && strchr (etag + 1, '"')[1] == 0));
    }
    listing_clear (page);
}

static void check_headers (const char *text, size_t size)
{
    static s3_reply_t reply;

    reply.n_headers = reply.used = 0;
    for (size_t len; size > 0; text += len, size -= len) {
        const char *end = memchr (text, '\n', size);

        len = end ? (size_t)(end + 1 - text) : size;
        s3_reply_add (&reply, text, len);
    }
    for (size_t i = 0; i < reply.n_headers; i++)
        assert (!strchr (s3_reply_header (&reply, reply.headers[i].name), '\n'));
}

/* A line break in these values would end a header of the request. */
static void check_credentials (const char *data, size_t size)
{
    char *text = strndup (data, size);
    s3_credentials_t key;

    assert (s3_credentials_parse (text, &key) <= size);
    assert (strlen (key.id) < sizeof key.id && strlen (key.secret) < sizeof key.secret);
    assert (!strpbrk (key.id, "\r\n") && !strpbrk (key.token, "\r\n"));
    free (text);
}

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
    const char *text = (const char *)data;
    listing_t page;

    check_page (listing_parse (text, size, true, &page, NULL), &page, true);
    check_page (listing_parse (text, size, false, &page, NULL), &page, true);
    check_page (listing_parse_buckets (text, size, &page, NULL), &page, false);
    assert (reply_count (text, size, "Error/") <= (int)size);
    const s3_error_t error = s3_xml_error (text, size);
    assert (!strchr (error.message, '\n'));
    check_headers (text, size);
    check_credentials (text, size);
    return 0;
}

static size_t good_one (uint8_t *out, rng_t *rng)
{
    const char *sample = samples[rng_below (rng, sizeof samples / sizeof *samples)];

    return (size_t)(stpcpy ((char *)out, sample) - (char *)out);
}

#ifdef DFS_LIBFUZZER
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t max, unsigned seed)
{
    return mutate_good (good_one, data, size, max, seed);
}
#else
/* Replaces a byte, or repeats it so often that a field exceeds its buffer. */
static size_t mutate (uint8_t *data, size_t size, rng_t *rng)
{
    const size_t at = rng_below (rng, size), more = rng_below (rng, 1200);

    if (rng_below (rng, 2) == 0) {
        data[at] = (uint8_t)rng_next (rng);
        return size;
    }
    memmove (data + at + more, data + at, size - at);
    memset (data + at, data[at + more], more);
    return size + more;
}

int main (int argc, char **argv)
{
    const uint64_t n = argc > 1 ? strtoull (argv[1], NULL, 10) : 10000;
    uint8_t data[INPUT_MAX];
    rng_t rng;

    rng_seed (&rng, seeds_single (5));
    for (uint64_t i = 0; i < n; i++) {
        size_t size = good_one (data, &rng);

        for (uint64_t k = rng_below (&rng, 3); k > 0; k--)
            size = mutate (data, size, &rng);
        LLVMFuzzerTestOneInput (data, size);
    }
    const bool reached = taken > n / 8 && refused > n;
    printf ("1..1\n# %llu taken, %llu refused\n%s 1 - any reply is parsed or refused\n",
            (unsigned long long)taken, (unsigned long long)refused,
            reached ? "ok" : "not ok");
    return reached ? 0 : 1;
}
#endif
