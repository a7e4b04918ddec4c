/* SPDX-License-Identifier: MPL-2.0 */
/* Fuzzes the gateway's parsers for unauthenticated input and for request bodies: URLs,
 * queries, ranges, signatures, login links, encoded words in headers, signed and
 * unsigned chunked bodies, XML, keys, forms and their policies, tags, CORS rules and
 * bucket policies.
 * With libFuzzer, the program runs a guided search. Otherwise it mutates N valid inputs
 * (default 20000) and reports how often each parser accepted one. */
#include <assert.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/range.h"
#include "client/gateway/s3/multipart/multipart.h"
#include "client/gateway/s3/protocol/bucket_policy.h"
#include "client/gateway/s3/protocol/content.h"
#include "client/gateway/s3/protocol/key_escape.h"
#include "client/gateway/s3/protocol/mime.h"
#include "client/gateway/s3/protocol/tags.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/chunked.h"
#include "client/gateway/s3/signature/form_policy.h"
#include "client/gateway/s3/subresources/cors.h"
#include "common/hash/digest.h"
#include "common/rng.h"
#include "msgs/auth/token.h"
#include "msgs/key_path.h"
#include "msgs/public_grant.h"
#include "t/fuzz/good.h"
#include "t/lib/seeds.h"

#define NOW     1369353600
#define RUN_MAX 2000

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

enum {
    URL,
    QUERY,
    RANGE,
    SIGNED,
    CHUNKS,
    SIGNED_CHUNKS,
    XML,
    KEY,
    GOAL,
    CONTENT,
    WORDS,
    LINK,
    KEY_TEXT,
    FORM,
    POLICY,
    TAGS,
    CORS,
    BUCKET_POLICY,
    KINDS
};
static const char *const kinds[KINDS] = {
    "URL",      "query", "range",  "signature", "pieces", "signed pieces",
    "XML",      "key",   "upload", "content",   "words",  "link",
    "key text", "form",  "policy", "tags",      "CORS",   "bucket policy"};
static uint64_t taken[KINDS];

/* TEXT has the form "METHOD PATH QUERY\nname:value\n…". */
static void try_signed (char *text)
{
    static const char secret[] = "secret";
    field_t fields[32];
    signature_claim_t claim;
    signature_chain_t chain;
    char *rest = strchr (text, '\n'), *path, *query;
    if (rest)
        *rest++ = 0;
    if (!(path = strchr (text, ' ')) || !(query = strchr (path + 1, ' ')))
        return;
    *path++ = *query++ = 0;
    head_t head = {.method = text, .path = path, .query = query, .fields = fields};
    while (rest && *rest && head.n_fields < 32) {
        char *line = rest, *colon = strchr (line, ':');
        if ((rest = strchr (line, '\n')))
            *rest++ = 0;
        if (colon && (!rest || colon < rest)) {
            *colon++ = 0;
            fields[head.n_fields++] = (field_t){line, colon};
        }
    }
    if (signature_parse (&head, NOW, &claim))
        return;
    taken[SIGNED]++;
    (void)(claim.version_2 ? signature_v2_check (&head, NULL, &claim, secret)
                           : signature_check (&head, &claim, secret, &chain));
}

/* A chunked body decodes to the same length, however the network splits it. */
static void try_chunks (const uint8_t *data, size_t size)
{
    size_t lengths[2] = {0};
    for (size_t step = 1; step <= 2; step++) {
        const failure_t *failure = NULL;
        chunked_t *chunked = chunked_new (NULL, data[0] & 1);
        uint8_t *copy = malloc (size);
        assert (copy);
        memcpy (copy, data, size);
        for (size_t at = 1; at < size && !failure;) {
            size_t n = step == 1 ? size - at : 1 + (at * 7) % 5;
            n = n < size - at ? n : size - at;
            ssize_t got = chunked_decode (chunked, copy + at, n, &failure);
            assert (got <= (ssize_t)n && (got >= 0) == !failure);
            lengths[step - 1] += got > 0 && !failure ? (size_t)got : 0;
            at += n;
        }
        if (failure)
            lengths[step - 1] = SIZE_MAX;
        taken[CHUNKS] += !failure && chunked_is_complete (chunked);
        chunked_destroy (&chunked);
        free (copy);
    }
    assert (lengths[0] == lengths[1]);
}

/* Encodes DATA as signed chunks and may change one byte. If the decoder accepts the
 * body, the result must equal the signed content. */
static void try_signed_chunks (const uint8_t *data, size_t size)
{
    static const signature_chain_t begin = {.date = "20130524T000000Z", .scope = "x"};
    signature_chain_t signing = begin, checking = begin;
    size_t where = (size_t)data[0] << 8 | data[1], cut = data[2], n = size - 4, len = 0;
    uint8_t body[2048], hash[DIGEST_LEN];
    const uint8_t *content = data + 4;
    const failure_t *failure = NULL;
    if (n > 1000)
        return;
    for (size_t at = 0, part = 1; part > 0; at += part) {
        part = cut < n - at && at == 0 && cut > 0 ? cut : n - at;
        digest_sha256 (content + at, part, hash);
        (void)signature_check_next (&signing, hash, false, "");
        len += (size_t)sprintf ((char *)body + len, "%zx;chunk-signature=%s\r\n", part,
                                signing.last);
        memcpy (body + len, content + at, part);
        len += part;
        memcpy (body + len, "\r\n", 2);
        len += 2;
    }
    body[where % len] ^= (uint8_t)(data[3] - 1);
    chunked_t *chunked = chunked_new (&checking, false);
    ssize_t got = chunked_decode (chunked, body, len, &failure);
    if (!failure && chunked_is_complete (chunked)) {
        assert (got == (ssize_t)n && memcmp (body, content, n) == 0);
        taken[SIGNED_CHUNKS]++;
    }
    chunked_destroy (&chunked);
}

/* A decoded URL survives another round of encoding and decoding. */
static void try_url (const char *text)
{
    char *plain = url_decode (text, strlen (text), false);
    if (!plain)
        return;
    char *again = url_encode (plain, true);
    char *back = url_decode (again, strlen (again), false);
    assert (back && strcmp (back, plain) == 0);
    free (plain);
    free (again);
    free (back);
    taken[URL]++;
}

static void try_words (const char *text)
{
    char *plain = mime_decode (text), *again = mime_encode (plain);
    for (const char *p = again; *p; p++)
        assert (*p >= ' ' && *p < 0x7f);
    taken[WORDS] += strcmp (plain, text) != 0;
    free (plain);
    free (again);
}

/* A stray write can land beyond the sanitizer's red zone, so the result is checked too:
 * in an ASCII document, each reported element occurs with exactly that name. */
static int see (const char *path, const char *text, void *document)
{
    const char *name = strrchr (path, '/') ? strrchr (path, '/') + 1 : path;
    bool found = !document;

    for (const char *p = document; !found && (p = strchr (p, '<')); p++)
        found = strncmp (p + 1, name, strlen (name)) == 0 &&
                strchr (" \t\r\n/>", p[1 + strlen (name)]);
    assert (found);
    return text && strcmp (text, "stop") == 0;
}

static void try_xml (char *text, const uint8_t *data, size_t size)
{
    bool ascii = true;

    for (size_t i = 0; i < size; i++)
        ascii &= data[i] > 0 && data[i] < 0x80;
    taken[XML] += xml_read ((const char *)data, size, see, ascii ? text : NULL) == 0;
}

/* Each name has a reversible encoding that is valid in XML. */
static void try_key_text (const char *name)
{
    for (int for_xml = 0; for_xml < 2; for_xml++) {
        char *text = key_escape_encode (name, for_xml);
        for (const char *p = text; for_xml && p && *p; p += xml_char_length (p))
            assert (xml_char_length (p) > 0);
        taken[KEY_TEXT] += text && strcmp (text, name) != 0;
        key_escape_decode (text);
        assert (!text || strcmp (text, name) == 0);
        free (text);
    }
}

typedef struct body_source {
    uint8_t *data;
    size_t left, step;
} body_source_t;

static ssize_t give_body (void *arg, uint8_t **data, size_t most)
{
    body_source_t *self = arg;
    size_t n = self->left < self->step ? self->left : self->step;

    n = n < most ? n : most;
    *data = self->data;
    self->data += n;
    self->left -= n;
    return (ssize_t)n;
}

static form_t *open_form (body_source_t *source)
{
    const failure_t *failure;

    return form_new ("multipart/form-data; boundary=b", give_body, source, &failure);
}

/* The size of a form's file does not depend on the size of the reads. */
static void try_form (char *text)
{
    size_t sizes[2] = {0};

    for (size_t i = 0; i < 2; i++) {
        body_source_t source = {(uint8_t *)text, strlen (text), i ? 3 : SIZE_MAX};
        form_t *form = open_form (&source);
        const failure_t *failure;
        uint8_t *piece;
        ssize_t n = -1;
        while (form && (n = form_read (form, &piece, source.step, &failure)) > 0)
            sizes[i] += (size_t)n;
        sizes[i] = n < 0 ? SIZE_MAX : sizes[i];
        form_destroy (&form);
    }
    assert (sizes[0] == sizes[1]);
    taken[FORM] += sizes[0] != SIZE_MAX;
}

#define GOOD_FORM                                                                      \
    "--b\r\nContent-Disposition: form-data; name=\"key\"\r\n\r\na/${filename}\r\n"     \
    "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"f\"\r\n\r\n"     \
    "hello\r\n--b--\r\n"

static void try_policy (const char *text)
{
    char body[] = GOOD_FORM, *policy = malloc (2 * strlen (text) + 8);
    body_source_t source = {(uint8_t *)body, strlen (body), SIZE_MAX};
    form_t *form = open_form (&source);

    assert (form && policy);
    EVP_EncodeBlock ((uint8_t *)policy, (const uint8_t *)text, (int)strlen (text));
    taken[POLICY] += !form_policy_check (form, policy, "bucket", NOW);
    (void)form_policy_check (form, text, "bucket", NOW);
    form_destroy (&form);
    free (policy);
}

static void try_settings (int kind, const char *text)
{
    const failure_t *failure;
    char *stored = kind == CORS
                       ? cors_from_document (text, strlen (text), &failure)
                       : tags_from_document (text, strlen (text), "Tagging/TagSet/Tag",
                                             TAGS_MAX_OBJECT, &failure);
    char *again = stored && kind == TAGS ? tags_from_header (stored, &failure) : NULL;

    assert (!stored || kind == CORS || (again && strcmp (again, stored) == 0));
    taken[kind] += stored != NULL;
    free (stored);
    free (again);
}

static void try_key (const char *key)
{
    bool directory, goes_on;
    if (!*key || strlen (key) > OBJECT_KEY_MAX)
        return;
    char *path = key_path_encode (key, &directory);
    for (char *name = strtok (path, "/"); name; name = strtok (NULL, "/")) {
        const char *part = key_path_decode_name (name, &goes_on);
        assert (part && strlen (name) <= 255);
    }
    free (path);
    taken[KEY]++;
}

/* Parses a file's content attribute, which any user with write permission can set. */
static void try_content (const char *text)
{
    content_t content;
    uint64_t offset, length;
    content_parse (text, 20, 1, 0, &content);
    assert (content.n_parts <= PARTS_MAX && strlen (content.etag) >= 34);
    if (content_find_part (&content, 2, 20, &offset, &length)) {
        assert (offset + length <= 20);
        taken[CONTENT]++;
    }
    char *again = content_format (&content);
    assert (strlen (again) <= CONTENT_MAX);
    free (again);
    content_clear (&content);
}

/* The brokers accept each compiled policy, and each refusal has a message. */
static void try_bucket_policy (const uint8_t *data, size_t size)
{
    dfs_error_t err = {0};
    dfs_public_t policy;
    const int rc = bucket_policy_compile ((const char *)data, size, "b", &policy, &err);

    assert (rc < 0 ? *err.text != 0
                   : policy.n_grants > 0 && policy.n_grants <= PUBLIC_GRANTS_MAX);
    for (size_t i = 0; i < policy.n_grants; i++)
        assert (policy.grants[i].actions && policy.grants[i].actions <= PUBLIC_ALL &&
                strlen (policy.grants[i].key) <= OBJECT_KEY_MAX);
    taken[BUCKET_POLICY] += rc == 0;
    dfs_public_clear (&policy);
}

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
    if (size < 2)
        return 0;
    char *text = strndup ((const char *)data + 1, size - 1);
    field_t *fields;
    uint64_t offset, length;
    multipart_target_t goal;
    assert (text);
    switch (data[0] % KINDS) {
    case URL:
        try_url (text);
        break;
    case QUERY: {
        int n = url_parse_query (text, 64, true, &fields);
        taken[QUERY] += n >= 0;
        if (n >= 0)
            fields_free (fields, (size_t)n);
        break;
    }
    case RANGE:
        if (range_parse (text, 1000, &offset, &length) == RANGE_PART) {
            assert (length > 0 && offset + length <= 1000);
            taken[RANGE]++;
        }
        break;
    case SIGNED:
        try_signed (text);
        break;
    case CHUNKS:
        try_chunks (data + 1, size - 1);
        break;
    case SIGNED_CHUNKS:
        if (size > 5)
            try_signed_chunks (data + 1, size - 1);
        break;
    case XML:
        try_xml (text, data + 1, size - 1);
        break;
    case KEY_TEXT:
        try_key_text (text);
        break;
    case FORM:
        try_form (text);
        break;
    case POLICY:
        try_policy (text);
        break;
    case BUCKET_POLICY:
        try_bucket_policy (data + 1, size - 1);
        break;
    case TAGS:
    case CORS:
        try_settings (data[0] % KINDS, text);
        break;
    case KEY:
        try_key (text);
        break;
    case CONTENT:
        try_content (text);
        break;
    case WORDS:
        try_words (text);
        break;
    case LINK:
        taken[LINK] += token_parse (text, &offset, &length);
        break;
    case GOAL:
        if (multipart_parse_target (text, &goal)) {
            taken[GOAL]++;
            multipart_clear_target (&goal);
        }
    }
    free (text);
    return 0;
}

static const struct {
    int kind;
    const char *text;
} seeds[] = {
    {URL, "/photos/2026%2F12/a%20b+%C3%BC//.."},
    {QUERY, "list-type=2&prefix=a%2Fb&delimiter=%2F&max-keys=10&encoding-type=url"},
    {RANGE, "bytes=10-20"},
    {RANGE, "bytes=-5"},
    {SIGNED, "GET /a/b%20c x=1&y\nhost:a\nx-amz-date:20130524T000000Z\nauthorization:"
             "AWS4-HMAC-SHA256 Credential=ID/20130524/us-east-1/s3/aws4_request, "
             "SignedHeaders=host;x-amz-date, Signature=00"},
    {SIGNED,
     "GET /a X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=ID%2F20130524%2Fr%2F"
     "s3%2Faws4_request&X-Amz-Date=20130524T000000Z&X-Amz-Expires=60&"
     "X-Amz-SignedHeaders=host&X-Amz-Signature=00\nhost:a"},
    {CHUNKS,
     "15\r\nhello\r\n3;x=y\r\nabc\r\n0\r\nx-amz-checksum-crc32:AAAAAA==\r\n\r\n"},
    {CHUNKS, "05\r\nhello\r\n0\r\n\r\n"},
    {SIGNED_CHUNKS, "\1\2\5\1hello, world"},
    {SIGNED_CHUNKS, "\1\1\1\1hello"},
    {WORDS, "Gr=?UTF-8?Q?=C3=BC?= =?UTF-8?B?w59l?="},
    {LINK, "00000001-00000000000003e8-00000000000000ff-0123456789abcdef"},
    {XML, "<Delete><Object><Key>a&amp;b</Key></Object><Quiet>true</Quiet></Delete>"},
    {XML, "<a><b/><c x='1'/><d>stop</d></a>"},
    {XML, "<a/>"},
    {SIGNED,
     "PUT /b/k "
     "acl&AWSAccessKeyId=ID&Expires=2000000000&Signature=c2ln\nx-amz-acl:private"},
    {SIGNED, "GET /b \ndate:Fri, 24 May 2013 00:00:00 GMT\nauthorization:AWS ID:c2ln"},
    {KEY_TEXT, "caf\xe9/\1/\xee\xbf\xa9/\xee\xbf\xae\xee\xbe\xbf\xee\xbe\xa9/"
               "\xc3\xa9\xee\xbc\x81"},
    {FORM, GOOD_FORM},
    {POLICY,
     "{\"expiration\":\"2030-01-01T00:00:00Z\",\"conditions\":[{\"bucket\":\"bucket\"},"
     "[\"starts-with\",\"$key\",\"a/\"],[\"content-length-range\",0,9]]}"},
    {TAGS, "<Tagging><TagSet><Tag><Key>a</Key><Value>b "
           "&amp;</Value></Tag></TagSet></Tagging>"},
    {CORS, "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod>"
           "<AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>"},
    {BUCKET_POLICY, "{\"Version\":\"2012-10-17\",\"Statement\":[{\"Effect\":\"Allow\","
                    "\"Principal\":{\"AWS\":[\"*\"]},\"Action\":[\"s3:*\"],"
                    "\"Resource\":[\"arn:aws:s3:::b\",\"arn:aws:s3:::b/a*\"]}]}"},
    {BUCKET_POLICY, "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":\"*\","
                    "\"Action\":\"s3:ListBucket\",\"Resource\":\"arn:aws:s3:::b\","
                    "\"Condition\":{\"StringLike\":{\"s3:prefix\":[\"a/*\",\"\"]}}}}"},
    {KEY, "a//b/%~x/../%+/c/"},
    {CONTENT, "etag=0123456789abcdef0123456789abcdef-3&upload=a&crc32=AAAAAA==&"
              "composite&parts=5*3,5&sums=a,b,c,d"},
    {CONTENT, "etag=0123456789abcdef0123456789abcdef&parts=10,1*10"},
    {CONTENT, "parts=5,5,1*18446744073709551615"},
    {GOAL, "bucket=abc&key=a%2Fb&mtime=12&lock=1,5,0"},
};

static size_t good_input (uint8_t *out, rng_t *rng)
{
    size_t which = rng_below (rng, sizeof seeds / sizeof seeds[0]);
    size_t len = strlen (seeds[which].text);
    out[0] = (uint8_t)seeds[which].kind;
    /* Fixed buffers are full only after a long run of one byte, such as a name of 300
     * letters. Mutations of single bytes never produce one. */
    const size_t at = rng_below (rng, len),
                 run = rng_below (rng, 4) ? 0 : rng_below (rng, RUN_MAX);
    memcpy (out + 1, seeds[which].text, at);
    memset (out + 1 + at, seeds[which].text[at], run);
    memcpy (out + 1 + at + run, seeds[which].text + at, len - at);
    return 1 + len + run;
}

#ifdef DFS_LIBFUZZER
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t max, unsigned seed)
{
    return mutate_good (good_input, data, size, max, seed);
}
#else
int main (int argc, char **argv)
{
    long rounds = argc > 1 ? atol (argv[1]) : 20000;
    uint8_t data[600 + RUN_MAX];
    rng_t rng;
    rng_seed (&rng, seeds_single (1));
    for (long i = 0; i < rounds; i++) {
        size_t len = good_input (data, &rng) - 1;
        for (uint64_t n = rng_below (&rng, 4); n > 0; n--) {
            size_t at = rng_below (&rng, len), to = rng_below (&rng, len);
            if (rng_below (&rng, 2))
                data[1 + at] = (uint8_t)rng_next (&rng);
            else
                data[1 + at] = data[1 + to];
        }
        LLVMFuzzerTestOneInput (data, 1 + len - rng_below (&rng, 3));
    }
    bool all = true;
    printf ("1..1\n");
    for (int i = 0; i < KINDS; i++) {
        printf ("# %s: %llu taken\n", kinds[i], (unsigned long long)taken[i]);
        all &= taken[i] > 0;
    }
    printf ("%sok 1 - no request breaks a decoder, and each one was reached\n",
            all ? "" : "not ");
    return !all;
}
#endif
