/* SPDX-License-Identifier: MPL-2.0 */
/* Selects the headers that belong to an object, and converts them to the stored form.
 */
#include "client/gateway/s3/protocol/stored_headers.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/mime.h"
#include "common/filetime.h"
#include "common/memory.h"

#define USER_PREFIX "x-amz-meta-"
#define BYTES_MAX   (8 * 1024) /* Amazon's limit for names plus values */

const char *const stored_headers[STORED_HEADERS][3] = {
    {"content-type", "Content-Type", "response-content-type"},
    {"content-disposition", "Content-Disposition", "response-content-disposition"},
    {"content-encoding", "Content-Encoding", "response-content-encoding"},
    {"content-language", "Content-Language", "response-content-language"},
    {"cache-control", "Cache-Control", "response-cache-control"},
    {"expires", "Expires", "response-expires"},
};

const char *stored_headers_type (const char *key)
{
    static const char *const types[][2] = {
        {".css", "text/css"},          {".csv", "text/csv"},
        {".gif", "image/gif"},         {".gz", "application/gzip"},
        {".html", "text/html"},        {".jpeg", "image/jpeg"},
        {".jpg", "image/jpeg"},        {".js", "text/javascript"},
        {".json", "application/json"}, {".md", "text/markdown"},
        {".mp3", "audio/mpeg"},        {".mp4", "video/mp4"},
        {".pdf", "application/pdf"},   {".png", "image/png"},
        {".svg", "image/svg+xml"},     {".tar", "application/x-tar"},
        {".txt", "text/plain"},        {".webp", "image/webp"},
        {".xml", "application/xml"},   {".zip", "application/zip"},
    };
    const char *dot = strrchr (key, '.');
    for (size_t i = 0; dot && i < sizeof types / sizeof *types; i++)
        if (strcasecmp (dot, types[i][0]) == 0)
            return types[i][1];
    return "binary/octet-stream";
}

bool stored_headers_is_user (const char *name)
{
    return strncmp (name, USER_PREFIX, strlen (USER_PREFIX)) == 0;
}

/* Returns the encodings in LIST without `aws-chunked`, which describes only the
 * request. The caller frees the result. */
static char *stored_encodings (const char *list)
{
    char *out = memory_zalloc (strlen (list) + 1);
    for (const char *p = list; *p;) {
        p += strspn (p, ", ");
        size_t n = strcspn (p, ",");
        if (n > 0 && strncasecmp (p, "aws-chunked", 11) != 0) {
            strcat (out, *out ? ", " : "");
            strncat (out, p, n);
        }
        p += n;
    }
    return out;
}

void stored_headers_add_type (char **text, const char *key)
{
    field_t *fields;
    const int n = url_parse_query (*text, STORED_FIELDS_MAX, false, &fields);

    if (n < 0)
        return;
    if (n < STORED_FIELDS_MAX && !field_find (fields, (size_t)n, "content-type")) {
        char *type = url_encode (stored_headers_type (key), true), *old = *text;
        *text = memory_printf ("content-type=%s%s%s", type, *old ? "&" : "", old);
        free (type);
        free (old);
    }
    fields_free (fields, (size_t)n);
}

/* Returns true if FIELD is stored and counts toward the limits. A content type that the
 * key's extension implies does not count, so it is added afterward. */
static bool is_stored (const field_t *field, const char *key)
{
    if (strcmp (field->name, "content-type") == 0)
        return strcmp (field->value, stored_headers_type (key)) != 0;
    for (size_t i = 0; i < STORED_HEADERS; i++)
        if (strcmp (field->name, stored_headers[i][0]) == 0)
            return true;
    return stored_headers_is_user (field->name);
}

char *stored_headers_encode (const field_t *fields, size_t n_fields, const char *key,
                             bool decode)
{
    size_t len, bytes = 0, n = 0;
    char *text = NULL;
    FILE *file = open_memstream (&text, &len);
    assert (file);
    for (size_t i = 0; i < n_fields; i++) {
        const field_t *field = &fields[i];
        if (!is_stored (field, key))
            continue;
        bool coding = strcmp (field->name, "content-encoding") == 0;
        char *decoded = coding ? stored_encodings (field->value)
                        : decode && stored_headers_is_user (field->name)
                            ? mime_decode (field->value)
                            : memory_strdup (field->value);
        char *name = url_encode (field->name, true),
             *value = url_encode (decoded, true);
        if (*decoded || !coding)
            fprintf (file, "%s%s=%s", n++ > 0 ? "&" : "", name, value);
        bytes += strlen (field->name) + strlen (field->value);
        free (decoded);
        free (name);
        free (value);
    }
    fclose (file);
    if (field_find (fields, n_fields, "content-type"))
        stored_headers_add_type (&text, key);
    if (bytes <= BYTES_MAX && n <= STORED_FIELDS_MAX)
        return text;
    free (text);
    return NULL;
}

uint64_t stored_headers_mtime (const char *text)
{
    char *end;
    struct timespec time = {0};
    errno = 0;
    time.tv_sec = strtoll (text, &end, 10);
    if (errno || end == text)
        return UINT64_MAX;
    if (*end == '.')
        for (long unit = 100000000; *++end >= '0' && *end <= '9'; unit /= 10)
            time.tv_nsec += unit * (*end - '0');
    return *end ? UINT64_MAX : filetime_pack (time);
}
