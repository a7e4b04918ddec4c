/* SPDX-License-Identifier: MPL-2.0 */
/* Verifies signature version 2, which boto3 uses by default for presigned URLs and
 * forms. signature.h declares the functions. */
#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/checksum.h"
#include "client/gateway/s3/signature/signature.h"

enum { FIELDS_MAX = 256 };

/* The query parameters that the signature covers, in sorted order. */
static const char *const subresources[] = {"accelerate",
                                           "acl",
                                           "analytics",
                                           "cors",
                                           "delete",
                                           "inventory",
                                           "lifecycle",
                                           "location",
                                           "logging",
                                           "metrics",
                                           "notification",
                                           "object-lock",
                                           "partNumber",
                                           "policy",
                                           "replication",
                                           "requestPayment",
                                           "response-cache-control",
                                           "response-content-disposition",
                                           "response-content-encoding",
                                           "response-content-language",
                                           "response-content-type",
                                           "response-expires",
                                           "restore",
                                           "select",
                                           "select-type",
                                           "storageClass",
                                           "tagging",
                                           "torrent",
                                           "uploadId",
                                           "uploads",
                                           "versionId",
                                           "versioning",
                                           "versions",
                                           "website"};

bool signature_v2_covers (const char *name)
{
    for (size_t i = 0; i < sizeof subresources / sizeof *subresources; i++)
        if (strcmp (subresources[i], name) == 0)
            return true;
    return false;
}

bool signature_v2_check_text (const char *secret, const char *text,
                              const char *signature)
{
    uint8_t mac[EVP_MAX_MD_SIZE];
    char expected[CHECKSUM_TEXT];
    unsigned len = 0;

    if (!HMAC (EVP_sha1 (), secret, (int)strlen (secret), (const uint8_t *)text,
               strlen (text), mac, &len))
        return false;
    checksum_to_base64 (mac, len, expected);
    return strlen (signature) == strlen (expected) &&
           CRYPTO_memcmp (signature, expected, strlen (expected)) == 0;
}

/* Returns the first x-amz- header name that sorts after AFTER, or NULL. */
static const char *next_name (const head_t *head, const char *after)
{
    const char *next = NULL;

    for (size_t i = 0; i < head->n_fields; i++) {
        const char *name = head->fields[i].name;
        if (strncmp (name, "x-amz-", 6) == 0 && strcmp (name, after) > 0 &&
            (!next || strcmp (name, next) < 0))
            next = name;
    }
    return next;
}

static void write_headers (FILE *file, const head_t *head)
{
    for (const char *name = ""; (name = next_name (head, name));) {
        char separator = ':';
        fputs (name, file);
        for (size_t i = 0; i < head->n_fields; i++)
            if (strcmp (head->fields[i].name, name) == 0) {
                fprintf (file, "%c%s", separator, head->fields[i].value);
                separator = ',';
            }
        fputc ('\n', file);
    }
}

static void write_subresources (FILE *file, const head_t *head)
{
    field_t *fields = NULL;
    const int n = url_parse_query (head->query, FIELDS_MAX, true, &fields);
    char separator = '?';

    for (size_t i = 0; n > 0 && i < sizeof subresources / sizeof *subresources; i++) {
        const char *value = field_find (fields, (size_t)n, subresources[i]);
        if (!value)
            continue;
        fprintf (file, "%c%s%s%s", separator, subresources[i], *value ? "=" : "",
                 value);
        separator = '&';
    }
    fields_free (fields, n > 0 ? (size_t)n : 0);
}

static const char *or_empty (const char *text)
{
    return text ? text : "";
}

/* TYPE is the signed content type, and SLASH follows the path. */
static bool check_variant (const head_t *head, const char *bucket,
                           const signature_claim_t *claim, const char *secret,
                           const char *type, const char *slash)
{
    char *text = NULL;
    size_t len;
    FILE *file = open_memstream (&text, &len);

    assert (file);
    fprintf (file, "%s\n%s\n%s\n", head->method,
             or_empty (head_field (head, "content-md5")), type);
    if (claim->in_url)
        fprintf (file, "%llu", (unsigned long long)claim->expires);
    else if (!head_field (head, "x-amz-date"))
        fputs (or_empty (head_field (head, "date")), file);
    fputc ('\n', file);
    write_headers (file, head);
    fprintf (file, "%s%s%s%s", bucket ? "/" : "", or_empty (bucket), head->path, slash);
    write_subresources (file, head);
    fclose (file);
    const bool good = signature_v2_check_text (secret, text, claim->signature);
    free (text);
    return good;
}

bool signature_v2_check (const head_t *head, const char *bucket,
                         const signature_claim_t *claim, const char *secret)
{
    const char *type = or_empty (head_field (head, "content-type"));
    /* For "/bucket", clients sign "/bucket/". */
    const bool bare =
        !bucket && *head->path && head->path[1] && !strchr (head->path + 1, '/');

    /* Browsers add a content type. As in version 4, a URL that signs none allows any.
     */
    for (int pass = 0; pass < (claim->in_url && *type ? 2 : 1); pass++)
        if (check_variant (head, bucket, claim, secret, pass ? "" : type, "") ||
            (bare &&
             check_variant (head, bucket, claim, secret, pass ? "" : type, "/")))
            return true;
    return false;
}
