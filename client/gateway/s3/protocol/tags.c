/* SPDX-License-Identifier: MPL-2.0 */
/* Validates tags against the limits of S3, and converts them to the stored form. */
#include "client/gateway/s3/protocol/tags.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/storage/object.h"

#define BODY_MAX (256 * 1024)
enum { KEY_CHARACTERS = 128, VALUE_CHARACTERS = 256 };

static bool fits (const char *text, size_t most)
{
    for (int len; *text; text += len)
        if (most-- == 0 || (len = xml_char_length (text)) == 0)
            return false;
    return true;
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
        if (!*tags[i].name || !fits (tags[i].name, KEY_CHARACTERS) ||
            !fits (tags[i].value, VALUE_CHARACTERS) ||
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
    tag_reader_t reader = {tag, calloc (max + 1, sizeof (field_t)), .max = max};

    assert (reader.tags);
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

/* --- operations --- */

static const failure_t *reply_tags (s3_t *s3, const char *text)
{
    field_t *tags = NULL;
    const int n = url_parse_query (text, TAGS_MAX_BUCKET, false, &tags);

    if (n < 0)
        return &FAILURE_DAMAGED_TAGS;
    xml_t *xml = xml_new ();
    xml_open (xml, "Tagging", XML_S3_NAMESPACE);
    xml_open (xml, "TagSet", NULL);
    for (int i = 0; i < n; i++) {
        xml_open (xml, "Tag", NULL);
        xml_text (xml, "Key", tags[i].name);
        xml_text (xml, "Value", tags[i].value);
        xml_close (xml, "Tag");
    }
    fields_free (tags, (size_t)n);
    xml_reply (s3->request, 200, &xml);
    return NULL;
}

const failure_t *s3_get_tags (s3_t *s3)
{
    object_t object = {0};
    const failure_t *failure = object_read_subject (s3, &object);
    const char *text = object.metadata.text[METADATA_TAGS];

    if (!failure)
        failure = !*text && !s3->key ? &FAILURE_NO_TAGS : reply_tags (s3, text);
    object_clear (&object);
    return failure;
}

const failure_t *s3_put_tags (s3_t *s3)
{
    const failure_t *failure;
    size_t len;
    char *text = body_read_all (s3, BODY_MAX, &len, &failure);
    char *tags = text ? tags_from_document (text, len, "Tagging/TagSet/Tag",
                                            s3->key ? TAGS_MAX_OBJECT : TAGS_MAX_BUCKET,
                                            &failure)
                      : NULL;

    if (tags)
        failure = object_set_xattr (s3, TAGS_XATTR, tags, s3->key ? 200 : 204);
    free (text);
    free (tags);
    return failure;
}

const failure_t *s3_delete_tags (s3_t *s3)
{
    return object_set_xattr (s3, TAGS_XATTR, "", 204);
}
