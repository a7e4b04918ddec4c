/* SPDX-License-Identifier: MPL-2.0 */
/* Validates a CORSConfiguration, and converts it to the stored form. */
#include "client/gateway/s3/protocol/cors_rules.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/xml.h"

enum { RULES_MAX = 100 };

const char *const cors_elements[CORS_ELEMENTS] = {
    "ID",           "AllowedHeader", "AllowedMethod", "AllowedOrigin",
    "ExposeHeader", "MaxAgeSeconds"};

typedef struct cors_reader {
    FILE *file;
    size_t rules, fields;
    bool seen[CORS_ELEMENTS], invalid;
} cors_reader_t;

static bool is_valid (int element, const char *text)
{
    static const char *const methods[] = {"GET", "HEAD", "PUT", "POST", "DELETE"};
    const char *star = strchr (text, '*');

    if (element == CORS_MAX_AGE)
        return *text && strlen (text) < 10 && !text[strspn (text, "0123456789")];
    if (element != CORS_METHOD)
        return element == CORS_ID ||
               (*text &&
                (!star || (element != CORS_EXPOSE && !strchr (star + 1, '*'))));
    for (size_t i = 0; i < sizeof methods / sizeof *methods; i++)
        if (strcmp (text, methods[i]) == 0)
            return true;
    return false;
}

static int read_element (const char *path, const char *text, void *arg)
{
    static const char rule[] = "CORSConfiguration/CORSRule";
    cors_reader_t *self = arg;

    if (strncmp (path, rule, strlen (rule)) != 0)
        return strcmp (path, "CORSConfiguration") != 0;
    path += strlen (rule);
    if (!*path) {
        self->invalid |= ++self->rules > RULES_MAX || self->fields > CORS_FIELDS_MAX ||
                         !self->seen[CORS_METHOD] || !self->seen[CORS_ORIGIN];
        memset (self->seen, 0, sizeof self->seen);
        self->fields = 0;
        fputc ('\n', self->file);
        return 0;
    }
    for (int i = 0; i < CORS_ELEMENTS && text && *path == '/'; i++)
        if (strcmp (path + 1, cors_elements[i]) == 0) {
            char *value = url_encode (text, true);
            self->invalid |= !is_valid (i, text) ||
                             (self->seen[i] && (i == CORS_ID || i == CORS_MAX_AGE));
            self->seen[i] = true;
            fprintf (self->file, "%s%s=%s", self->fields++ ? "&" : "", cors_elements[i],
                     value);
            free (value);
            return 0;
        }
    return -1;
}

char *cors_from_document (const char *text, size_t len, const failure_t **failure)
{
    char *stored = NULL;
    size_t size;
    cors_reader_t reader = {.file = open_memstream (&stored, &size)};

    assert (reader.file);
    const bool parsed =
        xml_read (text, len, read_element, &reader) == 0 && reader.rules > 0;
    fclose (reader.file);
    *failure = !parsed          ? &FAILURE_MALFORMED_XML
               : reader.invalid ? &FAILURE_INVALID_CORS
                                : NULL;
    if (!*failure)
        return stored;
    free (stored);
    return NULL;
}
