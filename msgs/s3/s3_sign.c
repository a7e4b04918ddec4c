/* SPDX-License-Identifier: MPL-2.0 */
/* Signs requests with signature version 4, on any thread. The signer of libcurl is not
 * used, because its versions disagree on the characters that keys may contain. The URL
 * of a request is already in canonical form. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/memory.h"
#include "msgs/s3/s3_private.h"

enum { HEX_SIZE = 2 * DIGEST_LEN + 1 };

static void hash_text (const char *text, char out[HEX_SIZE])
{
    uint8_t sum[DIGEST_LEN];

    digest_sha256 (text, strlen (text), sum);
    digest_hex (sum, sizeof sum, out);
}

static void compute_signature (const char *secret, const char *const steps[5],
                               char out[HEX_SIZE])
{
    char *first = memory_printf ("AWS4%s", secret);
    uint8_t keys[5][DIGEST_LEN];

    digest_hmac (first, strlen (first), steps[0], strlen (steps[0]), keys[0]);
    for (int i = 1; i < 5; i++)
        digest_hmac (keys[i - 1], DIGEST_LEN, steps[i], strlen (steps[i]), keys[i]);
    digest_hex (keys[4], DIGEST_LEN, out);
    explicit_bzero (keys, sizeof keys);
    explicit_bzero (first, strlen (first));
    free (first);
}

/* Takes LINE. */
static void add_line (struct curl_slist **lines, char *line)
{
    if (!(*lines = libcurl.slist_append (*lines, line)))
        abort ();
    free (line);
}

/* Returns the owned canonical request. NAMES receives the names of the headers. */
static char *canonical_request (const request_t *request, const char *path,
                                const struct curl_slist *lines, const char *payload,
                                char *names)
{
    const char *query = strchrnul (path, '?');
    char *text = NULL;
    size_t len;
    FILE *file = open_memstream (&text, &len);

    if (!file)
        abort ();
    fprintf (file, "%s\n%.*s\n%s\n",
             strcmp (request->method, "LIST") == 0 ? "GET" : request->method,
             (int)(query - path), path, query + (*query == '?'));
    for (*names = 0; lines; lines = lines->next) {
        int n = (int)strcspn (lines->data, ":");

        fprintf (file, "%.*s:%s\n", n, lines->data, lines->data + n + 2);
        strncat (strcat (names, *names ? ";" : ""), lines->data, (size_t)n);
    }
    fprintf (file, "\n%s\n%s", names, payload);
    fclose (file);
    return text;
}

struct curl_slist *s3_sign (const request_t *request, const s3_credentials_t *key)
{
    const char *region = request->client->config->region;
    const char *host = strstr (request->url, "://") + 3, *path = strchr (host, '/');
    char now[32], day[16], payload[HEX_SIZE], hash[HEX_SIZE], names[128];
    struct curl_slist *lines = NULL;
    struct tm tm;

    gmtime_r (&(time_t){time (NULL)}, &tm);
    strftime (now, sizeof now, "%Y%m%dT%H%M%SZ", &tm);
    strftime (day, sizeof day, "%Y%m%d", &tm);
    if (request->sum)
        digest_hex (request->sum, DIGEST_LEN, payload);
    else
        hash_text ("", payload);

    /* The signature needs the headers in alphabetical order. */
    if (*request->md5)
        add_line (&lines, memory_printf ("content-md5: %s", request->md5));
    add_line (&lines, memory_printf ("host: %.*s", (int)(path - host), host));
    if (request->checksums)
        add_line (&lines, memory_strdup ("x-amz-checksum-mode: ENABLED"));
    add_line (&lines, memory_printf ("x-amz-content-sha256: %s", payload));
    add_line (&lines, memory_printf ("x-amz-date: %s", now));
    if (*key->token)
        add_line (&lines, memory_printf ("x-amz-security-token: %s", key->token));

    char *text = canonical_request (request, path, lines, payload, names);
    hash_text (text, hash);
    free (text);
    text = memory_printf ("AWS4-HMAC-SHA256\n%s\n%s/%s/s3/aws4_request\n%s", now, day,
                          region, hash);
    compute_signature (key->secret,
                       (const char *[]){day, region, "s3", "aws4_request", text}, hash);
    free (text);
    add_line (&lines,
              memory_printf ("Authorization: AWS4-HMAC-SHA256 Credential=%s/%s/%s/s3/"
                             "aws4_request, SignedHeaders=%s, Signature=%s",
                             key->id, day, region, names, hash));
    /* Proxies rewrite these headers, so they are not signed. */
    if (request->if_match)
        add_line (&lines, memory_printf ("If-Match: %s", request->if_match));
    if (request->encoded)
        add_line (&lines, memory_strdup ("Accept-Encoding: gzip, br, zstd"));
    return lines;
}
