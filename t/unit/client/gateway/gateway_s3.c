/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the parsers of the S3 API: signatures (with the examples from Amazon's manual),
 * chunked bodies, checksums, the mapping between keys and paths, XML, and error
 * replies. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/content.h"
#include "client/gateway/s3/protocol/failure.h"
#include "client/gateway/s3/protocol/mime.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/chunked.h"
#include "client/gateway/s3/signature/signature.h"
#include "common/hash/digest.h"
#include "common/rng.h"
#include "msgs/key_path.h"
#include "t/lib/seeds.h"

#include <cmocka.h>

#define SECRET  "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"
#define NOW     1369353600 /* 2013-05-24T00:00:00Z */
#define DATE    "20130524T000000Z"
#define NOTHING "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define HOST    "examplebucket.s3.amazonaws.com"
#define AUTH(headers, signature)                                                       \
    "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/"          \
    "aws4_request,SignedHeaders=" headers ",Signature=" signature

/* A request. FIELDS alternates header names and values, and ends with NULL. */
typedef struct example {
    const char *method, *path, *query;
    const char *fields[16];
} example_t;

static head_t head_of (const example_t *e, field_t fields[8])
{
    head_t head = {.method = (char *)(uintptr_t)e->method,
                   .path = (char *)(uintptr_t)e->path,
                   .query = (char *)(uintptr_t)e->query,
                   .fields = fields};
    for (size_t i = 0; e->fields[i]; i += 2)
        fields[head.n_fields++] = (field_t){(char *)(uintptr_t)e->fields[i],
                                            (char *)(uintptr_t)e->fields[i + 1]};
    return head;
}

static const example_t examples[] = {
    {"GET",
     "/test.txt",
     "",
     {"host", HOST, "range", "bytes=0-9", "x-amz-content-sha256", NOTHING, "x-amz-date",
      DATE, "authorization",
      AUTH ("host;range;x-amz-content-sha256;x-amz-date",
            "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41")}},
    {"PUT",
     "/test%24file.text",
     "",
     {"host", HOST, "date", "Fri, 24 May 2013 00:00:00 GMT", "x-amz-date", DATE,
      "x-amz-storage-class", "REDUCED_REDUNDANCY", "x-amz-content-sha256",
      "44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072",
      "authorization",
      AUTH ("date;host;x-amz-content-sha256;x-amz-date;x-amz-storage-class",
            "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd")}},
    {"GET",
     "/",
     "lifecycle",
     {"host", HOST, "x-amz-date", DATE, "x-amz-content-sha256", NOTHING,
      "authorization",
      AUTH ("host;x-amz-content-sha256;x-amz-date",
            "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543")}},
    {"GET",
     "/",
     "prefix=J&max-keys=2",
     {"host", HOST, "x-amz-date", DATE, "x-amz-content-sha256", NOTHING,
      "authorization",
      AUTH ("host;x-amz-content-sha256;x-amz-date",
            "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7")}},
    {"GET",
     "/test.txt",
     "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=AKIAIOSFODNN7EXAMPLE%"
     "2F20130524%"
     "2Fus-east-1%2Fs3%2Faws4_request&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400&"
     "X-Amz-SignedHeaders=host&X-Amz-Signature="
     "aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404",
     {"host", HOST}},
};

static void signatures_of_the_manual_hold (void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        field_t fields[8];
        head_t head = head_of (&examples[i], fields);
        signature_claim_t claim;
        signature_chain_t chain;
        assert_null (signature_parse (&head, NOW + 60, &claim));
        assert_string_equal (claim.id, "AKIAIOSFODNN7EXAMPLE");
        assert_true (signature_check (&head, &claim, SECRET, &chain));
        assert_false (signature_check (&head, &claim, SECRET "x", &chain));
        head.method = (char *)(uintptr_t) "DELETE";
        assert_false (signature_check (&head, &claim, SECRET, &chain));
        head.method = (char *)(uintptr_t)examples[i].method;
        head.path = (char *)(uintptr_t) "/test.txt2";
        assert_false (signature_check (&head, &claim, SECRET, &chain));
    }
}

static void headers_with_a_meaning_are_signed (void **state)
{
    field_t fields[8];
    signature_claim_t claim;
    (void)state;
    head_t head = head_of (&examples[4], fields);
    fields[head.n_fields++] = (field_t){(char *)(uintptr_t) "x-amz-copy-source",
                                        (char *)(uintptr_t) "/secret/file"};
    assert_ptr_equal (signature_parse (&head, NOW, &claim), &FAILURE_NOT_SIGNED);
}

static void the_plain_date_is_good_as_well (void **state)
{
    field_t fields[8];
    signature_claim_t claim;
    (void)state;
    head_t head = head_of (&examples[1], fields);
    for (size_t i = 0; i < head.n_fields; i++)
        if (strcmp (fields[i].name, "x-amz-date") == 0)
            fields[i].name = (char *)(uintptr_t) "x-other";
    assert_null (signature_parse (&head, NOW, &claim));
    assert_string_equal (claim.date, DATE);
    for (size_t i = 0; i < head.n_fields; i++)
        if (strcmp (fields[i].name, "date") == 0) /* as boto3 writes it */
            fields[i].value = (char *)(uintptr_t) "Fri, 24 May 2013 00:00:00 -0000";
    assert_null (signature_parse (&head, NOW, &claim));
    assert_ptr_equal (signature_parse (&head, NOW + 16 * 60, &claim), &FAILURE_SKEWED);
}

static void signatures_hold_for_their_time (void **state)
{
    field_t fields[8];
    signature_claim_t claim;
    (void)state;
    head_t head = head_of (&examples[0], fields);
    assert_ptr_equal (signature_parse (&head, NOW + 16 * 60, &claim), &FAILURE_SKEWED);
    assert_ptr_equal (signature_parse (&head, NOW - 16 * 60, &claim), &FAILURE_SKEWED);
    head = head_of (&examples[4], fields);
    assert_null (signature_parse (&head, NOW + 86400, &claim));
    assert_ptr_equal (signature_parse (&head, NOW + 86401, &claim), &FAILURE_EXPIRED);
}

static void other_requests_are_refused_by_name (void **state)
{
    static const struct {
        const char *query, *authorization;
        const failure_t *failure;
    } cases[] = {
        {"", NULL, &FAILURE_ACCESS_DENIED},
        {"", "AWS AKID", &FAILURE_BAD_AUTH},
        {"AWSAccessKeyId=a&Signature=b&Expires=1", NULL, &FAILURE_EXPIRED},
        {"AWSAccessKeyId=a&Signature=b&Expires=-1", NULL, &FAILURE_BAD_AUTH_QUERY},
        {"", "AWS4-HMAC-SHA256", &FAILURE_BAD_AUTH},
        {"", "AWS4-HMAC-SHA256 Credential=a/b/c, SignedHeaders=host, Signature=0",
         &FAILURE_BAD_AUTH},
        {"", "Bearer x", &FAILURE_BAD_AUTH},
        {"X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Date=" DATE, NULL,
         &FAILURE_BAD_AUTH_QUERY},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        field_t fields[8];
        signature_claim_t claim;
        example_t e = {"GET", "/", cases[i].query, {"x-amz-date", DATE}};
        if (cases[i].authorization) {
            e.fields[2] = "authorization";
            e.fields[3] = cases[i].authorization;
        }
        head_t head = head_of (&e, fields);
        assert_ptr_equal (signature_parse (&head, NOW, &claim), cases[i].failure);
    }
}

/* The example of a presigned URL in Amazon's description of version 2. */
static void version_2_signs_the_resource (void **state)
{
    field_t fields[8];
    signature_claim_t claim;
    example_t e = {"GET",
                   "/photos/puppy.jpg",
                   "AWSAccessKeyId=AKIAIOSFODNN7EXAMPLE&Signature=NpgCjnDzrM%"
                   "2BWFzoENXmpNDUsSn8%3D&Expires=1175139620",
                   {NULL}};
    head_t head = head_of (&e, fields);
    (void)state;
    assert_null (signature_parse (&head, 1175139620, &claim));
    assert_true (signature_v2_check (&head, "johnsmith", &claim, SECRET));
    assert_false (signature_v2_check (&head, "johnsmit", &claim, SECRET));
    assert_ptr_equal (signature_parse (&head, 1175139621, &claim), &FAILURE_EXPIRED);
}

static int count_element (const char *path, const char *text, void *count)
{
    (void)path;
    (void)text;
    ++*(int *)count;
    return 0;
}

static void no_handler_runs_after_a_name_that_is_too_long (void **state)
{
    char document[400];
    int count = 0;
    (void)state;
    snprintf (document, sizeof document, "<a%0300d/>", 0);
    assert_int_equal (xml_read (document, strlen (document), count_element, &count),
                      -1);
    assert_int_equal (count, 0);
}

/* --- chunked bodies --- */

/* Writes the manual's 65 KiB body with the chunk SIGNATURES, and returns its length. */
static size_t signed_body (const char *const signatures[3], char *out)
{
    char *to = out;
    to += sprintf (to, "10000;chunk-signature=%s\r\n", signatures[0]);
    to = (char *)memset (to, 'a', 65536) + 65536;
    to += sprintf (to, "\r\n400;chunk-signature=%s\r\n", signatures[1]);
    to = (char *)memset (to, 'a', 1024) + 1024;
    to += sprintf (to, "\r\n0;chunk-signature=%s\r\n", signatures[2]);
    return (size_t)(to - out);
}

static const char *const signed_pieces[] = {
    "ad80c730a21e5b8d04586a2213dd63b9a0e99e0e2307b0ade35a65485a288648",
    "0055627c9e194cb4542bae2aa5492e3c1575bbb81b612b7d234b86a503ef5497",
    "b6c6ea8a5354eaf15b3cb7646744f4275b71ea724fed81ceb9323e279d449df9"};

static signature_chain_t chain_of (const example_t *e, const char *authorization)
{
    field_t fields[9];
    signature_claim_t claim;
    signature_chain_t chain;
    head_t head = head_of (e, fields);
    fields[head.n_fields++] = (field_t){(char *)(uintptr_t) "authorization",
                                        (char *)(uintptr_t)authorization};
    assert_null (signature_parse (&head, NOW, &claim));
    assert_true (signature_check (&head, &claim, SECRET, &chain));
    return chain;
}

static signature_chain_t chain_of_the_manual (void)
{
    static const example_t e = {
        "PUT",
        "/examplebucket/chunkObject.txt",
        "",
        {"host", "s3.amazonaws.com", "x-amz-date", DATE, "x-amz-storage-class",
         "REDUCED_REDUNDANCY", "x-amz-content-sha256",
         "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", "content-encoding", "aws-chunked",
         "x-amz-decoded-content-length", "66560", "content-length", "66824"}};
    return chain_of (
        &e,
        AUTH ("content-encoding;content-length;host;x-amz-content-sha256;x-amz-date;"
              "x-amz-decoded-content-length;x-amz-storage-class",
              "4f232c4386841ef735655705268965c44a0e4690baa4adea153f7db9fa80a0a9"));
}

/* Decodes LEN bytes in pieces of STEP. Returns the length of the content, or -1. */
static ssize_t feed (chunked_t *chunked, const char *body, size_t len, size_t step,
                     const failure_t **failure)
{
    uint8_t buf[70000];
    size_t out = 0;
    for (size_t at = 0; at < len; at += step) {
        size_t n = len - at < step ? len - at : step;
        memcpy (buf, body + at, n);
        ssize_t got = chunked_decode (chunked, buf, n, failure);
        if (got < 0)
            return -1;
        out += (size_t)got;
    }
    return (ssize_t)out;
}

static void signed_pieces_are_checked_one_by_one (void **state)
{
    static char body[70000];
    const failure_t *failure;
    size_t len = signed_body (signed_pieces, body);
    strcpy (body + len, "\r\n");
    len += 2;
    (void)state;
    for (size_t step = 1; step < 70000; step = step * 7 + 3) {
        signature_chain_t chain = chain_of_the_manual ();
        chunked_t *chunked = chunked_new (&chain, false);
        assert_int_equal (feed (chunked, body, len, step, &failure), 66560);
        assert_true (chunked_is_complete (chunked));
        chunked_destroy (&chunked);
    }
    /* Try an altered byte in the second chunk, and then a truncated body. */
    signature_chain_t chain = chain_of_the_manual ();
    chunked_t *chunked = chunked_new (&chain, false);
    body[len - 200] = 'b';
    assert_int_equal (feed (chunked, body, len, 4096, &failure), -1);
    assert_ptr_equal (failure, &FAILURE_SIGNATURE);
    chunked_destroy (&chunked);
    chain = chain_of_the_manual ();
    chunked = chunked_new (&chain, false);
    assert_int_equal (feed (chunked, body, 65536, 4096, &failure), 65448);
    assert_false (chunked_is_complete (chunked));
    chunked_destroy (&chunked);
}

/* The manual's second example ends with a checksum and its signature. */
static void signed_trailers_are_checked (void **state)
{
    static const example_t e = {
        "PUT",
        "/examplebucket/chunkObject.txt",
        "",
        {"host", "s3.amazonaws.com", "x-amz-date", DATE, "x-amz-storage-class",
         "REDUCED_REDUNDANCY", "x-amz-content-sha256",
         "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER", "content-encoding",
         "aws-chunked", "x-amz-decoded-content-length", "66560", "x-amz-trailer",
         "x-amz-checksum-crc32c"}};
    static const char *const pieces[] = {
        "b474d8862b1487a5145d686f57f013e54db672cee1c953b3010fb58501ef5aa2",
        "1c1344b170168f8e65b41376b44b20fe354e373826ccbbe2c1d40a8cae51e5c7",
        "2ca2aba2005185cf7159c6277faf83795951dd77a3a99e6e65d5c9f85863f992"};
    static const char *const trailers[] = {
        "x-amz-checksum-crc32c:sOO8/Q==\r\nx-amz-trailer-signature:"
        "d81f82fc3505edab99d459891051a732e8730629a2e4a59689829ca17fe2e435\r\n\r\n",
        "x-amz-checksum-crc32c:tOO8/Q==\r\nx-amz-trailer-signature:"
        "d81f82fc3505edab99d459891051a732e8730629a2e4a59689829ca17fe2e435\r\n\r\n",
        "x-amz-checksum-crc32c:sOO8/Q==\r\n\r\n"};
    static char body[70000];
    const failure_t *failure;
    const char *text;
    (void)state;
    for (int i = 0; i < 3; i++) {
        signature_chain_t chain = chain_of (
            &e,
            AUTH ("content-encoding;host;x-amz-content-sha256;x-amz-date;"
                  "x-amz-decoded-content-length;x-amz-storage-class;x-amz-trailer",
                  "106e2a8a18243abcf37539882f36619c00e2dfc72633413f02d3b74544bfeb8e"));
        chunked_t *chunked = chunked_new (&chain, true);
        size_t len = signed_body (pieces, body);
        strcpy (body + len, trailers[i]);
        ssize_t got = feed (chunked, body, len + strlen (trailers[i]), 4096, &failure);
        assert_int_equal (got, i == 0 ? 66560 : -1);
        assert_true (i == 0 ? chunked_is_complete (chunked)
                            : failure == &FAILURE_SIGNATURE);
        if (i == 0) {
            assert_int_equal (chunked_checksum (chunked, &text), CHECKSUM_CRC32C);
            assert_string_equal (text, "sOO8/Q==");
        }
        chunked_destroy (&chunked);
    }
}

static void trailers_bring_a_checksum (void **state)
{
    static const char body[] = "5\r\nhello\r\n6\r\n world\r\n0\r\n"
                               "x-amz-checksum-crc32:DUoRhQ==\r\n\r\n";
    const failure_t *failure;
    const char *text;
    (void)state;
    for (size_t step = 1; step < sizeof body; step++) {
        chunked_t *chunked = chunked_new (NULL, true);
        assert_int_equal (feed (chunked, body, sizeof body - 1, step, &failure), 11);
        assert_true (chunked_is_complete (chunked));
        assert_int_equal (chunked_checksum (chunked, &text), CHECKSUM_CRC32);
        assert_string_equal (text, "DUoRhQ==");
        chunked_destroy (&chunked);
    }
    static const char *const bad[] = {"x\r\n",           "-5\r\nhello\r\n",
                                      "5\r\nhelloX\r\n", "fffffffffffffffff\r\n",
                                      "5 hello\r\n",     "\r\n"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        chunked_t *chunked = chunked_new (NULL, true);
        assert_int_equal (feed (chunked, bad[i], strlen (bad[i]), 99, &failure), -1);
        chunked_destroy (&chunked);
    }
}

/* --- keys --- */

/* Returns the key for PATH, decoded as in a listing. */
static char *key_of (const char *path, bool directory)
{
    char *key = calloc (1, 4 * strlen (path) + 2), *copy = strdup (path);
    assert_non_null (key);
    bool goes_on = false;
    for (char *name = copy, *next; name; name = next) {
        next = strchr (name, '/');
        if (next)
            *next++ = 0;
        size_t len = strlen (name);
        assert_true (len > 0 && len <= 255 && strcmp (name, ".") &&
                     strcmp (name, ".."));
        const char *part = key_path_decode_name (name, &goes_on);
        assert_non_null (part);
        strcat (key, part);
        if (next && !goes_on)
            strcat (key, "/");
    }
    if (directory)
        strcat (key, "/");
    free (copy);
    return key;
}

static void there_and_back (const char *key)
{
    bool directory;
    char *path = key_path_encode (key, &directory);
    char *again = key_of (path, directory);
    assert_string_equal (again, key);
    for (int lifted = 0; lifted < 2 && *key; lifted++) {
        char *file =
            key_path_concat (path, directory ? "/%~" : "", lifted ? "/%=" : "");
        char *decoded = key_path_decode (file);
        assert_non_null (decoded);
        assert_string_equal (decoded, key);
        free (decoded);
        free (file);
    }
    free (path);
    free (again);
}

static void every_key_has_a_path_and_back (void **state)
{
    static const char *const parts[] = {"a",   "",  ".",   "..", "%~", "%+",  "%=",
                                        "%~a", "%", "%%~", " ",  "é",  "...", "%+%~"};
    static const char *const keys[] = {"a",  "a/b", "a//b", "/",     "//",   "/a",
                                       "a/", "a//", "./a",  "../..", "a/%~", "%=/x"};
    char key[OBJECT_KEY_MAX + 600];
    rng_t rng;
    (void)state;
    rng_seed (&rng, seeds_single (3));
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
        there_and_back (keys[i]);
    for (int i = 0; i < 20000; i++) {
        *key = 0;
        for (uint64_t n = 1 + rng_below (&rng, 5);
             n > 0 && strlen (key) < OBJECT_KEY_MAX - 550; n--) {
            if (rng_below (&rng, 8) == 0) { /* near the maximum length of a name */
                size_t at = strlen (key), len = 250 + rng_below (&rng, 12);
                len += rng_below (&rng, 3) == 0 ? 253 : 0;
                memset (key + at, 'x', len);
                key[at + len] = 0;
            } else
                strcat (key, parts[rng_below (&rng, sizeof parts / sizeof parts[0])]);
            if (n > 1)
                strcat (key, "/");
        }
        if (*key)
            there_and_back (key);
    }
}

static void names_of_nobody_are_no_keys (void **state)
{
    static const char *const names[] = {"%~a", "%~%", "%=", "%=a", "%+", "%+abc"};
    bool goes_on;
    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        assert_null (key_path_decode_name (names[i], &goes_on));
}

/* --- the content attribute --- */

static void etags_are_of_the_content_or_the_version (void **state)
{
    static const struct {
        const char *text;
        uint64_t size;
        const char *etag;
    } cases[] = {
        {NULL, 5, "\"0000000000000000000000000000002a-1\""},
        {NULL, 0, "\"d41d8cd98f00b204e9800998ecf8427e\""},
        {"etag=0123456789abcdef0123456789abcdef", 5,
         "\"0123456789abcdef0123456789abcdef\""},
        {"etag=0123456789abcdef0123456789abcdef-12&upload=x", 5,
         "\"0123456789abcdef0123456789abcdef-12\""},
        /* Any user with write permission can set the attribute. */
        {"etag=\r\nx: 0123456789abcdef0123456789abcdef", 5,
         "\"0000000000000000000000000000002a-1\""},
        {"etag", 5, "\"0000000000000000000000000000002a-1\""},
        {"", 5, "\"0000000000000000000000000000002a-1\""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char etag[ETAG_SIZE];
        const char *text = cases[i].text;
        content_etag (text, text ? strlen (text) : 0, cases[i].size, 42, 0, etag);
        assert_string_equal (etag, cases[i].etag);
    }
}

/* Checks that combining the checksums of N parts gives the checksum of the whole
 * content, and that the result survives formatting and parsing. */
static void join_parts (enum checksum_kind kind, const size_t *sizes, size_t n)
{
    content_t content = {.kind = kind}, again;
    content_join_t *join = content_join_new (&content);
    checksum_t *whole = checksum_new (kind);
    uint8_t raw[CHECKSUM_MAX], *data = malloc (1 << 20);
    char text[CHECKSUM_TEXT];
    uint64_t size = 0, offset, length;
    assert_non_null (data);
    for (size_t i = 0; i < n; i++) {
        memset (data, 'a' + (int)i, sizes[i]);
        content_part_t part = {.size = sizes[i]};
        checksum_t *own = checksum_new (kind);
        checksum_update (own, data, sizes[i]);
        checksum_update (whole, data, sizes[i]);
        checksum_to_base64 (raw, checksum_finish (own, raw), part.checksum);
        checksum_destroy (&own);
        content_join_add (join, "\"0123456789abcdef0123456789abcdef\"", &part);
        size += sizes[i];
    }
    content_join_finish (&join);
    checksum_to_base64 (raw, checksum_finish (whole, raw), text);
    assert_string_equal (content.checksum, text);
    char *written = content_format (&content);
    content_parse (written, size, 1, 0, &again);
    assert_string_equal (again.checksum, text);
    assert_string_equal (again.etag, content.etag);
    assert_int_equal (again.n_parts, n);
    assert_true (content_find_part (&again, 2, size, &offset, &length));
    assert_int_equal (offset, sizes[0]);
    assert_int_equal (length, sizes[1]);
    assert_false (content_find_part (&again, (unsigned)n + 1, size, &offset, &length));
    assert_string_equal (again.parts[1].checksum, content.parts[1].checksum);
    content_clear (&again);
    content_clear (&content);
    checksum_destroy (&whole);
    free (written);
    free (data);
}

static void checksums_of_parts_give_that_of_the_whole (void **state)
{
    static const size_t sizes[] = {1 << 20, 1 << 20, 1, 0, 12345};
    (void)state;
    join_parts (CHECKSUM_CRC32, sizes, 5);
    join_parts (CHECKSUM_CRC32C, sizes, 5);
    join_parts (CHECKSUM_CRC64NVME, sizes, 5);
}

static void parts_that_cannot_be_are_none (void **state)
{
    static const char *const cases[] = {
        "parts=1,1*18446744073709551615",
        "parts=5*10001",
        "parts=5*0",
        "parts=-5,15",
        "parts=10,1",
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        content_t content;
        content_parse (cases[i], 10, 1, 0, &content);
        assert_int_equal (content.n_parts, 0);
        content_clear (&content);
    }
}

static void what_does_not_fit_is_left_out (void **state)
{
    content_t content = {.kind = CHECKSUM_NONE}, again;
    uint64_t size = 0, offset, length;
    (void)state;
    strcpy (content.upload, "0123456789abcdef0123456789abcdef");
    content_join_t *join = content_join_new (&content);
    for (uint64_t i = 0; i < PARTS_MAX; i++) {
        const content_part_t part = {.size = 5242880 + i};
        content_join_add (join, "\"0123456789abcdef0123456789abcdef\"", &part);
        size += part.size;
    }
    content_join_finish (&join);
    char *text = content_format (&content);
    assert_true (strlen (text) <= CONTENT_MAX);
    content_parse (text, size, 1, 0, &again);
    assert_string_equal (again.etag, content.etag);
    assert_int_equal (again.n_parts, 0);
    assert_false (content_find_part (&again, 1, size, &offset, &length));
    content_clear (&again);
    content_clear (&content);
    free (text);
}

/* --- XML --- */

static int collect (const char *path, const char *text, void *arg)
{
    if (text)
        sprintf ((char *)arg + strlen (arg), "%s=%s;", path, text);
    return 0;
}

static void other_characters_are_words_in_headers (void **state)
{
    /* Pairs of the value that a client sends and the value that it gets back. */
    static const char *const texts[][2] = {
        {"plain =? text ?= ", "plain =? text ?= "},
        {"Gr\xc3\xbc\xc3\x9f"
         "e",
         "=?UTF-8?B?R3LDvMOfZQ==?="},
        {"=?UTF-8?B?R3LDvMOfZQ==?=", "=?UTF-8?B?R3LDvMOfZQ==?="},
        {"=?utf-8?q?Gr=c3=BC=C3=9Fe?=", "=?UTF-8?B?R3LDvMOfZQ==?="},
        {"=?UTF-8?Q?Gr=C3=BC?= \t=?UTF-8?B?w59l?=", "=?UTF-8?B?R3LDvMOfZQ==?="},
        {"=?us-ascii?Q?a_b=3D?= c", "a b= c"},
        {"Gr\xfc\xdf"
         "e",
         "=?ISO-8859-1?B?R3L832U=?="},
        {"=?UTF-8?Q?a=0D=0Ab:_c?=", "=?UTF-8?B?YQ0KYjogYw==?="},
        {"=?UTF-8?B?YQBi?= =?UTF-8?Q?a=00b?=", "=?UTF-8?B?YQBi?= =?UTF-8?Q?a=00b?="},
        {"=?UTF-8?B?A?= =?UTF-8?Q?=C?= =?KOI8-R?Q?a?= =?UTF-8?X?a?= =?UTF-8?B",
         "=?UTF-8?B?A?= =?UTF-8?Q?=C?= =?KOI8-R?Q?a?= =?UTF-8?X?a?= =?UTF-8?B"},
        {"=?UTF-8?B?"
         "?=",
         ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        char *text = mime_decode (texts[i][0]), *back = mime_encode (text);
        assert_string_equal (back, texts[i][1]);
        free (text);
        free (back);
    }
}

static void xml_is_read_without_doctypes (void **state)
{
    static const char good[] =
        "<?xml version='1.0'?><Delete xmlns='x'><Object><Key>a&amp;"
        "b</Key></Object><Quiet>true</Quiet></Delete>";
    static const char *const bad[] = {
        "", "<a>", "<a></b>", "<!DOCTYPE a [<!ENTITY x 'y'>]><a>&x;</a>", "<a/><b/>"};
    char out[200] = "";
    (void)state;
    assert_int_equal (xml_read (good, sizeof good - 1, collect, out), 0);
    assert_string_equal (out, "Delete/Object/Key=a&b;Delete/Quiet=true;");
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_int_equal (xml_read (bad[i], strlen (bad[i]), collect, out), -1);
}

/* --- failures --- */

#define CODE(name, number, text, status) {name, status},
static const struct {
    int code, status;
} codes[] = {DFS_ERROR_TABLE (CODE)};

/* Exactly the transient errors (exit status 6 on the command line) map to 503, which S3
 * clients retry. Only an unreachable cluster is reported as unavailable. */
static void failures_say_what_happened (void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        dfs_error_t err = {.code = codes[i].code, .text = "of store1.example.org"};
        const failure_t *failure = failure_from_error (&err, &FAILURE_NO_KEY);
        bool silent = err.code == DFS_EUNAVAIL || err.code == DFS_ETIMEOUT ||
                      err.code == DFS_ENOTLEADER;
        assert_int_equal (failure->status == 503, codes[i].status == 6);
        assert_int_equal (failure == &FAILURE_UNAVAILABLE, silent);
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (failures_say_what_happened),
        cmocka_unit_test (signatures_of_the_manual_hold),
        cmocka_unit_test (headers_with_a_meaning_are_signed),
        cmocka_unit_test (the_plain_date_is_good_as_well),
        cmocka_unit_test (signatures_hold_for_their_time),
        cmocka_unit_test (other_requests_are_refused_by_name),
        cmocka_unit_test (version_2_signs_the_resource),
        cmocka_unit_test (no_handler_runs_after_a_name_that_is_too_long),
        cmocka_unit_test (signed_pieces_are_checked_one_by_one),
        cmocka_unit_test (signed_trailers_are_checked),
        cmocka_unit_test (trailers_bring_a_checksum),
        cmocka_unit_test (every_key_has_a_path_and_back),
        cmocka_unit_test (names_of_nobody_are_no_keys),
        cmocka_unit_test (etags_are_of_the_content_or_the_version),
        cmocka_unit_test (checksums_of_parts_give_that_of_the_whole),
        cmocka_unit_test (parts_that_cannot_be_are_none),
        cmocka_unit_test (what_does_not_fit_is_left_out),
        cmocka_unit_test (other_characters_are_words_in_headers),
        cmocka_unit_test (xml_is_read_without_doctypes),
    };
    return cmocka_run_group_tests_name ("gateway_s3", tests, NULL, NULL);
}
