/* SPDX-License-Identifier: MPL-2.0 */
/* Validates tags against the limits of S3, and converts them to the stored form. */
#include "client/gateway/s3/protocol/tags.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/xml.h"
#include "common/memory.h"

enum { KEY_CHARACTERS = 128, VALUE_CHARACTERS = 256 };

static bool fits (const char *text, size_t most)
{
    for (int len; *text; text += len)
        if (most-- == 0 || (len = xml_char_length (text)) == 0)
            return false;
    return true;
}

bool tags_is_valid (const char *key, const char *value)
{
    return *key && fits (key, KEY_CHARACTERS) && fits (value, VALUE_CHARACTERS);
}

static int by_key (const void *a, const void *b)
{
    return strcmp (((const field_t *)a)->name, ((const field_t *)b)->name);
}

/* Sorts, checks and frees the N tags. */
static char *encode (field_t *tags, size_t n, const failure_t **failure)
{
    char *text = NULL;
    size_t len;
    FILE *file = open_memstream (&text, &len);

    assert (file);
    *failure = NULL;
    qsort (tags, n, sizeof *tags, by_key);
    for (size_t i = 0; i < n; i++) {
        if (!tags_is_valid (tags[i].name, tags[i].value) ||
            (i > 0 && by_key (&tags[i - 1], &tags[i]) == 0))
            *failure = &FAILURE_INVALID_TAG;
        char *key = url_encode (tags[i].name, true),
             *value = url_encode (tags[i].value, true);
        fprintf (file, "%s%s=%s", i > 0 ? "&" : "", key, value);
        free (key);
        free (value);
    }
    fclose (file);
    fields_free (tags, n);
    if (!*failure)
        return text;
    free (text);
    return NULL;
}

char *tags_from_header (const char *value, const failure_t **failure)
{
    field_t *tags;
    int n = url_parse_query (value, TAGS_MAX_OBJECT, true, &tags);

    *failure = &FAILURE_INVALID_TAG;
    return n < 0 ? NULL : encode (tags, (size_t)n, failure);
}

typedef struct tag_reader {
    const char *tag;
    field_t *tags; /* has an extra entry for the element that is being read */
    size_t n, max;
    bool too_many;
} tag_reader_t;

static int read_tag (const char *path, const char *text, void *arg)
{
    tag_reader_t *self = arg;
    field_t *next = &self->tags[self->n];
    const size_t len = strlen (self->tag);

    if (strncmp (path, self->tag, strcspn (self->tag, "/")) != 0)
        return -1;
    if (strncmp (path, self->tag, len) != 0)
        return 0;
    if (!path[len]) {
        self->too_many = self->n == self->max;
        if (!next->name || !next->value || self->too_many)
            return -1;
        self->n++;
        return 0;
    }
    char **to = strcmp (path + len, "/Key") == 0     ? &next->name
                : strcmp (path + len, "/Value") == 0 ? &next->value
                                                     : NULL;
    if (!to)
        return path[len] == '/';
    return *to || !text || !(*to = strdup (text));
}

char *tags_from_document (const char *text, size_t len, const char *tag, size_t max,
                          const failure_t **failure)
{
    tag_reader_t reader = {tag, memory_calloc (max + 1, sizeof (field_t)), .max = max};

    if (xml_read (text, len, read_tag, &reader) == 0)
        return encode (reader.tags, reader.n, failure);
    fields_free (reader.tags, reader.n + 1);
    *failure = reader.too_many ? &FAILURE_INVALID_TAG : &FAILURE_MALFORMED_XML;
    return NULL;
}

size_t tags_count (const char *tags)
{
    size_t n = *tags != 0;

    while ((tags = strchr (tags, '&')) && *++tags)
        n++;
    return n;
}
