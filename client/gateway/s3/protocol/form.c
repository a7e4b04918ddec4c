/* SPDX-License-Identifier: MPL-2.0 */
/* The parser searches for the delimiter in a fixed buffer, which it refills from the
 * source. */
#include "client/gateway/s3/protocol/form.h"
#include "msgs/key_path.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

enum { BOUNDARY_MAX = 70, BUFFER = 256 * 1024, NAME_BYTES = OBJECT_KEY_MAX + 1 };

struct form {
    form_source_f *source;
    void *arg;
    char delimiter[BOUNDARY_MAX + sizeof "\r\n--"];
    size_t delimiter_len;
    field_t fields[FORM_FIELDS];
    size_t n_fields;
    uint64_t size, min, max;
    bool body_ended, file_ended;
    size_t start, end; /* the unread bytes of BUFFER */
    char buffer[BUFFER];
};

/* Copies the parameter NAME of a header's VALUE, as in `form-data; name="key"`. */
static bool read_parameter (const char *value, const char *name, char *out, size_t cap)
{
    for (const char *p = value; (p = strchr (p, ';'));) {
        p += 1 + strspn (p + 1, " \t");
        const size_t name_len = strcspn (p, "=;");
        const bool found =
            name_len == strlen (name) && strncasecmp (p, name, name_len) == 0;
        p += name_len + (p[name_len] == '=');
        const bool quoted = *p == '"';
        p += quoted;
        const size_t len = strcspn (p, quoted ? "\"" : "; \t");
        if (found)
            return (size_t)snprintf (out, cap, "%.*s", (int)len, p) < cap;
        p += len;
    }
    return false;
}

/* Reads until the buffer has WANTED unread bytes, or the body ends. Returns false if
 * the connection closed early. */
static bool fill (form_t *self, size_t wanted)
{
    memmove (self->buffer, self->buffer + self->start, self->end - self->start);
    self->end -= self->start;
    self->start = 0;
    while (self->end < wanted && !self->body_ended) {
        uint8_t *data;
        const ssize_t n = self->source (self->arg, &data, wanted - self->end);
        if (n < 0)
            return false;
        if (n > 0)
            memcpy (self->buffer + self->end, data, (size_t)n);
        self->end += (size_t)n;
        self->body_ended = n == 0;
    }
    return true;
}

/* Returns the number of unread bytes before TEXT, or -1 if it is not in the buffer. */
static ssize_t distance (const form_t *self, const char *text)
{
    const char *from = self->buffer + self->start;
    const char *at = memmem (from, self->end - self->start, text, strlen (text));

    return at ? at - from : -1;
}

typedef struct form_part {
    char name[NAME_BYTES], filename[NAME_BYTES];
} form_part_t;

static bool read_disposition (char *headers, form_part_t *part)
{
    static const char name[] = "content-disposition:";

    for (char *line; (line = strsep (&headers, "\r\n"));)
        if (strncasecmp (line, name, strlen (name)) == 0) {
            if (!read_parameter (line, "filename", part->filename, NAME_BYTES))
                *part->filename = 0;
            return read_parameter (line, "name", part->name, NAME_BYTES);
        }
    return false;
}

/* Skips to the next delimiter in the buffer and reads the headers after it. Returns 1
 * for a part, 0 at the end of the form, and -1 if the buffer has neither. */
static int next_part (form_t *self, form_part_t *part)
{
    ssize_t n = distance (self, self->delimiter);

    if (n < 0)
        return -1;
    self->start += (size_t)n + self->delimiter_len;
    char *headers = self->buffer + self->start;
    if (self->end - self->start >= 2 && memcmp (headers, "--", 2) == 0)
        return 0;
    if ((n = distance (self, "\r\n\r\n")) < 0 || memchr (headers, 0, (size_t)n) ||
        !strchr (" \t\r", *headers))
        return -1;
    headers[n] = 0;
    self->start += (size_t)n + 4;
    if (!read_disposition (headers, part))
        return -1;
    for (char *p = part->name; *p; p++)
        *p = (char)tolower ((unsigned char)*p);
    return 1;
}

static void insert_filename (form_t *self, const char *filename)
{
    static const char variable[] = "${filename}";

    for (const char *p = filename; *p; p++) /* old browsers send the whole path */
        if (*p == '/' || *p == '\\')
            filename = p + 1;
    for (field_t *field = self->fields; field < self->fields + self->n_fields;
         field++) {
        char *old = field->value, *at = strstr (old, variable);
        if (!at || strcmp (field->name, "key") != 0)
            continue;
        *at = 0;
        field->value = key_path_concat (old, filename, at + strlen (variable));
        free (old);
    }
}

static const failure_t *read_fields (form_t *self)
{
    form_part_t part;

    self->end =
        (size_t)sprintf (self->buffer, "\r\n"); /* the first delimiter lacks it */
    if (!fill (self, self->end + FORM_FIELDS_BYTES))
        return &FAILURE_INCOMPLETE_BODY;
    const failure_t *unfinished =
        self->body_ended ? &FAILURE_MALFORMED_FORM : &FAILURE_FORM_TOO_LONG;
    for (int rc; (rc = next_part (self, &part)) != 0;) {
        if (rc > 0 && strcmp (part.name, "file") == 0) {
            insert_filename (self, part.filename);
            return NULL;
        }
        const char *value = self->buffer + self->start;
        const ssize_t len = rc < 0 ? -1 : distance (self, self->delimiter);
        if (len < 0 || self->n_fields == FORM_FIELDS)
            return len < 0 ? unfinished : &FAILURE_FORM_TOO_LONG;
        if (memchr (value, 0, (size_t)len) || form_field (self, part.name))
            return &FAILURE_MALFORMED_FORM;
        field_t *field = &self->fields[self->n_fields++];
        *field =
            (field_t){memory_strdup (part.name), memory_strndup (value, (size_t)len)};
    }
    return &FAILURE_FORM_FILES;
}

form_t *form_new (const char *type, form_source_f *source, void *arg,
                  const failure_t **failure)
{
    char boundary[BOUNDARY_MAX + 1];

    *failure = &FAILURE_MALFORMED_FORM;
    if (!read_parameter (type, "boundary", boundary, sizeof boundary) || !*boundary)
        return NULL;
    form_t *self = memory_zalloc (sizeof *self);
    self->source = source;
    self->arg = arg;
    self->max = UINT64_MAX;
    self->delimiter_len = (size_t)sprintf (self->delimiter, "\r\n--%s", boundary);
    if ((*failure = read_fields (self)))
        form_destroy (&self);
    return self;
}

void form_destroy (form_t **self_p)
{
    form_t *self = *self_p;

    for (size_t i = 0; self && i < self->n_fields; i++) {
        free (self->fields[i].name);
        free (self->fields[i].value);
    }
    free (self);
    *self_p = NULL;
}

const field_t *form_fields (const form_t *self, size_t *n)
{
    *n = self->n_fields;
    return self->fields;
}

const char *form_field (const form_t *self, const char *name)
{
    return field_find (self->fields, self->n_fields, name);
}

void form_limit (form_t *self, uint64_t min, uint64_t max)
{
    self->min = min;
    self->max = max;
}

/* S3 ignores the fields after the file, such as a submit button, but not a second file.
 */
static const failure_t *read_rest (form_t *self)
{
    form_part_t part;
    int rc;

    if (!fill (self, FORM_FIELDS_BYTES))
        return &FAILURE_INCOMPLETE_BODY;
    while ((rc = next_part (self, &part)) > 0)
        if (strcmp (part.name, "file") == 0)
            return &FAILURE_FORM_FILES;
    return rc < 0                   ? &FAILURE_MALFORMED_FORM
           : self->size < self->min ? &FAILURE_ENTITY_TOO_SMALL
                                    : NULL;
}

ssize_t form_read (form_t *self, uint8_t **data, size_t max, const failure_t **failure)
{
    *failure = NULL;
    if (self->file_ended)
        return 0;
    if (self->end - self->start <= self->delimiter_len && !fill (self, BUFFER)) {
        *failure = &FAILURE_INCOMPLETE_BODY;
        return -1;
    }
    const size_t unread = self->end - self->start;
    const ssize_t found = distance (self, self->delimiter);
    if (found == 0 || unread <= self->delimiter_len) {
        self->file_ended = true;
        return (*failure = read_rest (self)) ? -1 : 0;
    }
    /* The last bytes of the buffer may be the beginning of a delimiter. */
    size_t n = found > 0 ? (size_t)found : unread - self->delimiter_len;
    n = n < max ? n : max;
    *data = (uint8_t *)self->buffer + self->start;
    self->start += n;
    self->size += n;
    if (self->size > self->max)
        *failure = &FAILURE_ENTITY_TOO_LARGE;
    return *failure ? -1 : (ssize_t)n;
}
