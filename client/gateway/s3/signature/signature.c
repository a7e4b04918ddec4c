/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the parameters of both signature versions, and verifies version 4. Signatures
 * are compared in constant time. */
#include "client/gateway/s3/signature/signature.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/gateway/s3/protocol/xml.h"
#include "common/hash/digest.h"

#define METHOD     "AWS4-HMAC-SHA256"
#define SKEW       (15 * 60)
#define WEEK       (7 * 24 * 3600)
#define FIELDS_MAX 256

/* Copies FROM to OUT up to the first character that is in END, and returns a pointer to
 * that character. Returns NULL if the token is empty or too long. */
static const char *copy_token (const char *from, const char *end, char *out, size_t cap)
{
    size_t len = strcspn (from, end);
    if (len == 0 || len >= cap)
        return NULL;
    memcpy (out, from, len);
    out[len] = 0;
    return from + len;
}

static const char *service_of (const signature_claim_t *claim)
{
    return claim->sts ? "sts" : "s3";
}

/* Parses "ID/20261219/region/s3/aws4_request", which ends at a character in END. The ID
 * may itself contain slashes. */
static const char *read_credential (const char *text, const char *end,
                                    signature_claim_t *claim)
{
    char whole[256];
    const char *rest = copy_token (text, end, whole, sizeof whole);
    char *parts[4];
    for (int i = 3; rest && i >= 0; i--) {
        parts[i] = strrchr (whole, '/');
        if (!parts[i])
            return NULL;
        *parts[i]++ = 0;
    }
    claim->sts = rest && strcmp (parts[2], "sts") == 0;
    const bool no_region = claim->sts && !*parts[1]; /* as in MinIO's SDKs */
    if (!rest || strcmp (parts[3], "aws4_request") ||
        strcmp (parts[2], service_of (claim)) || strncmp (parts[0], claim->date, 8) ||
        strlen (parts[0]) != 8 ||
        (!no_region &&
         !copy_token (parts[1], "", claim->region, sizeof claim->region)) ||
        !copy_token (whole, "", claim->id, sizeof claim->id))
        return NULL;
    return rest;
}

static const failure_t *read_header (const char *text, signature_claim_t *claim)
{
    const char *at = strstr (text, "Credential=");
    if (!at || !read_credential (at + 11, ", ", claim))
        return &FAILURE_BAD_AUTH;
    at = strstr (text, "SignedHeaders=");
    if (!at || !copy_token (at + 14, ", ", claim->headers, sizeof claim->headers))
        return &FAILURE_BAD_AUTH;
    at = strstr (text, "Signature=");
    if (!at || !copy_token (at + 10, ", ", claim->signature, sizeof claim->signature))
        return &FAILURE_BAD_AUTH;
    return NULL;
}

static const failure_t *read_url (const field_t *fields, size_t n,
                                  signature_claim_t *claim)
{
    const char *credential = field_find (fields, n, "X-Amz-Credential");
    const char *headers = field_find (fields, n, "X-Amz-SignedHeaders");
    const char *signature = field_find (fields, n, "X-Amz-Signature");
    const char *expires = field_find (fields, n, "X-Amz-Expires");
    char *end = NULL;
    claim->in_url = true;
    claim->expires = expires ? strtoull (expires, &end, 10) : 0;
    if (!credential || !headers || !signature || !end || *end || claim->expires < 1 ||
        claim->expires > WEEK || !read_credential (credential, "", claim) ||
        !copy_token (headers, "", claim->headers, sizeof claim->headers) ||
        !copy_token (signature, "", claim->signature, sizeof claim->signature))
        return &FAILURE_BAD_AUTH_QUERY;
    return NULL;
}

/* Returns true if the header NAME is signed. */
static bool is_signed (const signature_claim_t *claim, const char *name)
{
    size_t len = strlen (name);
    for (const char *p = claim->headers; p; p = strchr (p, ';')) {
        p += *p == ';';
        if (strncmp (p, name, len) == 0 && (p[len] == ';' || p[len] == 0))
            return true;
    }
    return false;
}

/* Requires that the host and all x-amz- headers are signed, so that the holder of a
 * presigned URL cannot change its meaning. The signature covers x-amz-content-sha256 in
 * any case. */
static bool all_signed (const head_t *head, const signature_claim_t *claim)
{
    for (size_t i = 0; i < head->n_fields; i++) {
        const char *name = head->fields[i].name;
        if (strncmp (name, "x-amz-", 6) == 0 &&
            strcmp (name, "x-amz-content-sha256") != 0 && !is_signed (claim, name))
            return false;
    }
    return is_signed (claim, "host");
}

/* Converts a date such as "20261219T180000Z" to seconds since 1970. Returns 0 if TEXT
 * is invalid. */
static uint64_t read_date (const char *text)
{
    struct tm tm = {0};
    const char *end = strptime (text, "%Y%m%dT%H%M%SZ", &tm);
    time_t seconds = end && !*end ? timegm (&tm) : 0;
    return seconds > 0 ? (uint64_t)seconds : 0;
}

/* Converts the HTTP date DATE, which may be NULL, to that form. Returns OUT or NULL. */
static const char *http_date_to_iso (const char *date, char out[17])
{
    struct tm tm = {0};
    const char *zone = date ? strptime (date, "%a, %d %b %Y %H:%M:%S ", &tm) : NULL;
    bool good = zone && (strcmp (zone, "GMT") == 0 || strcmp (zone, "-0000") == 0 ||
                         strcmp (zone, "+0000") == 0);
    return good && strftime (out, 17, "%Y%m%dT%H%M%SZ", &tm) == 16 ? out : NULL;
}

static const failure_t *read_url_2 (const field_t *fields, size_t n, uint64_t now,
                                    signature_claim_t *claim)
{
    const char *id = field_find (fields, n, "AWSAccessKeyId"),
               *expires = field_find (fields, n, "Expires");

    claim->version_2 = claim->in_url = true;
    if (!id || !expires || !*expires || expires[strspn (expires, "0123456789")] ||
        !copy_token (id, "", claim->id, sizeof claim->id) ||
        !copy_token (field_find (fields, n, "Signature"), "", claim->signature,
                     sizeof claim->signature))
        return &FAILURE_BAD_AUTH_QUERY;
    claim->expires = strtoull (expires, NULL, 10);
    return now > claim->expires ? &FAILURE_EXPIRED : NULL;
}

/* TEXT is "ID:SIGNATURE". */
static const failure_t *read_header_2 (const head_t *head, const char *text,
                                       uint64_t now, signature_claim_t *claim)
{
    const char *own = head_field (head, "x-amz-date");
    const char *rest = copy_token (text, ":", claim->id, sizeof claim->id);

    claim->version_2 = true;
    if (!rest || !*rest ||
        !copy_token (rest + 1, "", claim->signature, sizeof claim->signature) ||
        !http_date_to_iso (own ? own : head_field (head, "date"), claim->date))
        return &FAILURE_BAD_AUTH;
    const uint64_t then = read_date (claim->date);
    return then > now + SKEW || now > then + SKEW ? &FAILURE_SKEWED : NULL;
}

const failure_t *signature_parse (const head_t *head, uint64_t now,
                                  signature_claim_t *claim)
{
    char plain[17];
    const char *text = head_field (head, "authorization");
    const failure_t *failure = NULL;
    field_t *fields = NULL;
    memset (claim, 0, sizeof *claim);
    int n = url_parse_query (head->query, FIELDS_MAX, true, &fields);
    const char *method =
        n > 0 ? field_find (fields, (size_t)n, "X-Amz-Algorithm") : NULL;
    const char *date = method ? field_find (fields, (size_t)n, "X-Amz-Date")
                              : head_field (head, "x-amz-date");
    if (!method && !date)
        date = http_date_to_iso (head_field (head, "date"), plain);
    if (n < 0)
        failure = &FAILURE_INVALID_ARGUMENT;
    else if (!text && !method)
        failure = field_find (fields, (size_t)n, "Signature")
                      ? read_url_2 (fields, (size_t)n, now, claim)
                      : &FAILURE_ACCESS_DENIED;
    else if (!method && strncmp (text, "AWS ", 4) == 0)
        failure = read_header_2 (head, text + 4, now, claim);
    else if (strncmp (method ? method : text, METHOD, strlen (METHOD)) != 0)
        failure = method ? &FAILURE_BAD_AUTH_QUERY : &FAILURE_BAD_AUTH;
    else if (!date || strlen (date) != sizeof claim->date - 1 || !read_date (date))
        failure = method ? &FAILURE_BAD_AUTH_QUERY : &FAILURE_BAD_AUTH;
    else {
        strcpy (claim->date, date);
        failure =
            method ? read_url (fields, (size_t)n, claim) : read_header (text, claim);
    }
    if (n >= 0)
        fields_free (fields, (size_t)n);
    if (failure || claim->version_2)
        return failure;
    if (!all_signed (head, claim))
        return &FAILURE_NOT_SIGNED;
    uint64_t then = read_date (claim->date);
    if (then > now + SKEW || (!claim->in_url && now > then + SKEW))
        return &FAILURE_SKEWED;
    return claim->in_url && now > then + claim->expires ? &FAILURE_EXPIRED : NULL;
}

bool signature_parse_form (const char *algorithm, const char *credential,
                           const char *date, signature_claim_t *claim)
{
    if (!algorithm || strcmp (algorithm, METHOD) != 0 || !date ||
        strlen (date) != sizeof claim->date - 1)
        return false;
    strcpy (claim->date, date);
    return read_credential (credential, "", claim) && !claim->sts;
}

bool signature_is_header (const field_t *field)
{
    static const char *const own[] = {"algorithm", "credential", "date",
                                      "expires",   "signature",  "signedheaders"};

    if (strncasecmp (field->name, "x-amz-", 6) != 0)
        return strcasecmp (field->name, "cache-control") == 0 ||
               (strncasecmp (field->name, "content-", 8) == 0 &&
                strcasecmp (field->name, "content-length") != 0);
    for (size_t i = 0; i < sizeof own / sizeof *own; i++)
        if (strcasecmp (field->name + 6, own[i]) == 0)
            return false;
    /* The JavaScript SDK puts the checksum of no bytes into every presigned PUT. */
    return strcmp (field->name, "x-amz-checksum-crc32") != 0 ||
           strcmp (field->value, "AAAAAA==") != 0;
}

/* --- the canonical request --- */

static int by_name (const void *a, const void *b)
{
    const field_t *x = a, *y = b;
    int order = strcmp (x->name, y->name);
    return order ? order : strcmp (x->value, y->value);
}

static void write_query (FILE *file, const head_t *head, bool sort)
{
    field_t *fields;
    int n = url_parse_query (head->query, FIELDS_MAX, true, &fields);
    const char *before = "";
    if (n < 0)
        return;
    for (int i = 0; i < n; i++) {
        char *name = url_encode (fields[i].name, false);
        char *value = url_encode (fields[i].value, false);
        free (fields[i].name);
        free (fields[i].value);
        fields[i] = (field_t){name, value};
    }
    if (sort)
        qsort (fields, (size_t)n, sizeof *fields, by_name);
    for (int i = 0; i < n; i++)
        if (strcmp (fields[i].name, "X-Amz-Signature") != 0) {
            fprintf (file, "%s%s=%s", before, fields[i].name, fields[i].value);
            before = "&";
        }
    fields_free (fields, (size_t)n);
}

/* Writes LEN bytes of TEXT as UTF-8. Some clients send Latin-1, but sign the UTF-8
 * form. */
static void write_utf8 (FILE *file, const char *text, size_t len)
{
    for (size_t i = 0; i < len;) {
        unsigned char c = (unsigned char)text[i];
        int n = c < 0x80 ? 1 : xml_char_length (text + i);
        if (n > 0)
            fwrite (text + i, 1, (size_t)n, file);
        else
            fprintf (file, "%c%c", 0xc0 | c >> 6, 0x80 | (c & 0x3f));
        i += n > 0 ? (size_t)n : 1;
    }
}

/* Writes VALUE without surrounding whitespace, and with each run of whitespace reduced
 * to one space. */
static void write_trimmed (FILE *file, const char *value)
{
    value += strspn (value, " \t");
    while (*value) {
        size_t len = strcspn (value, " \t");
        write_utf8 (file, value, len);
        value += len;
        value += strspn (value, " \t");
        if (*value)
            fputc (' ', file);
    }
}

static void write_headers (FILE *file, const head_t *head, const char *names)
{
    char name[256];
    for (const char *p = names; (p = copy_token (p, ";", name, sizeof name));
         p += *p == ';') {
        const char *before = ":";
        fputs (name, file);
        for (size_t i = 0; i < head->n_fields; i++)
            if (strcmp (head->fields[i].name, name) == 0) {
                fputs (before, file);
                write_trimmed (file, head->fields[i].value);
                before = ",";
            }
        fputs (*before == ':' ? ":\n" : "\n", file);
    }
}

static void hash_request (const head_t *head, const signature_claim_t *claim,
                          const char *path, bool sort, char out[SIGNATURE_HEX])
{
    const char *content =
        *claim->payload ? claim->payload : head_field (head, "x-amz-content-sha256");
    /* curl before 8.0 omits the header and signs the hash of an empty body. */
    if (!content)
        content = claim->in_url ? "UNSIGNED-PAYLOAD" : SIGNATURE_EMPTY_HASH;
    char *text = NULL;
    size_t len;
    uint8_t digest[DIGEST_LEN];
    FILE *file = open_memstream (&text, &len);
    assert (file);
    fprintf (file, "%s\n%s\n", head->method, path);
    write_query (file, head, sort);
    fputc ('\n', file);
    write_headers (file, head, claim->headers);
    fprintf (file, "\n%s\n%s", claim->headers, content);
    fclose (file);
    digest_sha256 (text, len, digest);
    digest_hex (digest, sizeof digest, out);
    free (text);
}

/* --- signatures --- */

static void begin_chain (const signature_claim_t *claim, const char *secret,
                         signature_chain_t *chain)
{
    char text[256];
    uint8_t *key = chain->key;
    int len = snprintf (text, sizeof text, "AWS4%s", secret);
    digest_hmac (text, (size_t)len, claim->date, 8, key);
    digest_hmac (key, 32, claim->region, strlen (claim->region), key);
    digest_hmac (key, 32, service_of (claim), strlen (service_of (claim)), key);
    digest_hmac (key, 32, "aws4_request", 12, key);
    explicit_bzero (text, sizeof text);
    strcpy (chain->date, claim->date);
    snprintf (chain->scope, sizeof chain->scope, "%.8s/%s/%s/aws4_request", claim->date,
              claim->region, service_of (claim));
}

static void compute_signature (const signature_chain_t *chain, const char *kind,
                               const char *payload, char out[SIGNATURE_HEX])
{
    char text[512];
    uint8_t mac[DIGEST_LEN];
    int len = snprintf (text, sizeof text, METHOD "%s\n%s\n%s\n%s", kind, chain->date,
                        chain->scope, payload);
    digest_hmac (chain->key, sizeof chain->key, text, (size_t)len, mac);
    digest_hex (mac, sizeof mac, out);
}

static bool equal (const char *a, const char *b)
{
    return strlen (a) == SIGNATURE_HEX - 1 && strlen (b) == SIGNATURE_HEX - 1 &&
           CRYPTO_memcmp (a, b, SIGNATURE_HEX - 1) == 0;
}

/* Returns the path in the canonical encoding, which most clients sign. Other clients
 * sign the path as they send it. */
static char *canonical_path (const head_t *head)
{
    char *path = url_decode (head->path, strlen (head->path), false);
    char *canonical = path ? url_encode (path, true) : NULL;
    free (path);
    return canonical;
}

static void sign_path (const head_t *head, const signature_claim_t *claim,
                       const char *path, bool sort, const signature_chain_t *chain,
                       char out[SIGNATURE_HEX])
{
    char hash[SIGNATURE_HEX];
    hash_request (head, claim, path, sort, hash);
    compute_signature (chain, "", hash, out);
}

bool signature_check (const head_t *head, const signature_claim_t *claim,
                      const char *secret, signature_chain_t *chain)
{
    begin_chain (claim, secret, chain);
    sign_path (head, claim, head->path, true, chain, chain->last);
    /* MinIO's clients sign the values of a repeated parameter in the order sent. */
    if (!equal (chain->last, claim->signature) && strstr (head->query, "&events="))
        sign_path (head, claim, head->path, false, chain, chain->last);
    if (equal (chain->last, claim->signature))
        return true;
    char *canonical = canonical_path (head);
    if (canonical)
        sign_path (head, claim, canonical, true, chain, chain->last);
    free (canonical);
    return equal (chain->last, claim->signature);
}

bool signature_check_text (const signature_claim_t *claim, const char *secret,
                           const char *text, const char *signature)
{
    signature_chain_t chain;
    uint8_t mac[DIGEST_LEN];

    begin_chain (claim, secret, &chain);
    digest_hmac (chain.key, sizeof chain.key, text, strlen (text), mac);
    digest_hex (mac, sizeof mac, chain.last);
    explicit_bzero (chain.key, sizeof chain.key);
    return equal (chain.last, signature);
}

bool signature_check_next (signature_chain_t *chain, const uint8_t digest[32],
                           bool trailer, const char *signature)
{
    char payload[3 * SIGNATURE_HEX], hash[SIGNATURE_HEX];
    digest_hex (digest, 32, hash);
    if (trailer)
        snprintf (payload, sizeof payload, "%s\n%s", chain->last, hash);
    else
        snprintf (payload, sizeof payload, "%s\n%s\n%s", chain->last,
                  SIGNATURE_EMPTY_HASH, hash);
    compute_signature (chain, trailer ? "-TRAILER" : "-PAYLOAD", payload, chain->last);
    return equal (chain->last, signature);
}
