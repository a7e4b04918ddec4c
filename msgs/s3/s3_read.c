/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the requests that read any resource of a server, and collects the headers of
 * their replies. Any thread may call these functions. */
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "msgs/s3/s3_private.h"

char *s3_escape (const char *text, bool keep_slashes)
{
    char *out = memory_zalloc (3 * strlen (text) + 1), *to = out;

    for (const unsigned char *p = (const unsigned char *)text; *p; p++)
        if ((*p < 0x80 && isalnum (*p)) || strchr (keep_slashes ? "-_.~/" : "-_.~", *p))
            *to++ = (char)*p;
        else
            to += sprintf (to, "%%%02X", *p);
    return out;
}

static char *url_of (const s3_client_t *self, const s3_read_t *read)
{
    char *url = NULL;
    size_t len, n = 0;
    FILE *file = open_memstream (&url, &len);
    char *key = s3_escape (read->key ? read->key : "", true);

    if (!file)
        abort ();
    fprintf (file, "%s/%s%s%s", self->config->url, read->bucket ? read->bucket : "",
             read->key ? "/" : "", key);
    free (key);
    for (size_t i = 0; i < S3_PARAMETERS; i++)
        if (read->query[i].value) {
            char *value = s3_escape (read->query[i].value, false);

            fprintf (file, "%c%s=%s", n++ ? '&' : '?', read->query[i].name, value);
            free (value);
        }
    fclose (file);
    return url;
}

int s3_client_read (s3_client_t *self, const s3_read_t *read, const s3_sink_t *sink,
                    s3_reply_t *reply, dfs_error_t *err)
{
    request_t request = {.method = sink ? "GET" : "HEAD",
                         .url = url_of (self, read),
                         .sink = sink,
                         .checksums = read->checksums,
                         .empty_is_unset = read->empty_is_unset,
                         .if_match = read->if_match,
                         .encoded = read->encoded,
                         .any_range = read->offset > 0 || read->is_part,
                         .once = true,
                         .details = reply};

    if (read->first_byte)
        strcpy (request.range, "0-0");
    if (read->offset > 0)
        snprintf (request.range, sizeof request.range, "%" PRIu64 "-", read->offset);
    reply->retry_seconds = 0;
    *reply->code = 0;
    int rc = s3_perform (self, &request, err);
    reply->status = request.status;
    reply->outcome = request.outcome;
    return rc;
}

bool s3_reply_add (s3_reply_t *self, const char *line, size_t len)
{
    const char *colon = memchr (line, ':', len);

    if (len >= 5 && memcmp (line, "HTTP/", 5) == 0) { /* it may follow a status 100 */
        self->n_headers = self->used = 0;
        return true;
    }
    if (!colon)
        return true;
    if (self->n_headers == S3_HEADERS_MAX || len >= sizeof self->text - self->used)
        return false;
    char *name = memcpy (self->text + self->used, line, len);
    char *value = name + (colon - line), *end = name + len;

    self->used += len + 1;
    *value++ = 0;
    while (end > value && strchr (" \t\r\n", end[-1]))
        end--;
    *end = 0;
    for (char *p = name; *p; p++)
        *p = (char)tolower ((unsigned char)*p);
    self->headers[self->n_headers].name = name;
    self->headers[self->n_headers++].value = value + strspn (value, " \t");
    return true;
}

const char *s3_reply_header (const s3_reply_t *self, const char *name)
{
    for (size_t i = 0; i < self->n_headers; i++)
        if (strcmp (self->headers[i].name, name) == 0)
            return self->headers[i].value;
    return "";
}
