/* SPDX-License-Identifier: MPL-2.0 */
/* xml_read reports an element after its children. One bit for each row of the table
 * records that the element has occurred, until its parent ends. */
#include "client/gateway/s3/protocol/schema.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/xml.h"
#include "common/error.h"

#define SPACE " \t\r\n"

bool schema_refuse (schema_reader_t *self, const failure_t *kind, const char *format,
                    ...)
{
    char text[300];
    va_list args;

    va_start (args, format);
    vsnprintf (text, sizeof text, format, args);
    va_end (args);
    self->failure = kind;
    fail (self->err, DFS_EINVAL, "the element %.150s %s", self->path, text);
    return false;
}

bool schema_choice (schema_reader_t *self, const char *text, const char *first,
                    const char *second, bool *is_first)
{
    *is_first = strcmp (text, first) == 0;
    return *is_first || strcmp (text, second) == 0 ||
           schema_refuse (self, &FAILURE_MALFORMED_XML,
                          "must be %s or %s, and not '%.40s'", first, second, text);
}

bool schema_number (schema_reader_t *self, const char *text, int64_t min, int64_t max,
                    const failure_t *range, uint64_t *number)
{
    char *end;

    errno = 0;
    const int64_t value = strtoll (text, &end, 10);
    const bool integer = end != text && !end[strspn (end, SPACE)];
    *number = (uint64_t)value;
    return (integer && !errno && value >= min && value <= max) ||
           schema_refuse (self, integer ? range : &FAILURE_MALFORMED_XML,
                          "must be an integer from %" PRId64 " to %" PRId64
                          ", and not '%.40s'",
                          min, max, text);
}

/* Returns the rest of PATH if it is ANCESTOR or lies below it, or else NULL. */
static const char *below (const char *path, const char *ancestor)
{
    const size_t len = strlen (ancestor);

    if (strncmp (path, ancestor, len) != 0 || (len && path[len] && path[len] != '/'))
        return NULL;
    return path + len + (len && path[len]);
}

/* Checks that the group PATH, which is "" for the root, has its required children. */
static bool end_group (schema_reader_t *self, const char *path, const char *text)
{
    if (text && text[strspn (text, SPACE)])
        return schema_refuse (self, &FAILURE_MALFORMED_XML,
                              "must contain elements, and not text");
    for (size_t i = 0; self->elements[i].path; i++) {
        const char *child = below (self->elements[i].path, path);
        if (!child || !*child || strchr (child, '/'))
            continue;
        if ((self->elements[i].flags & SCHEMA_REQUIRED) && !(self->seen >> i & 1))
            return schema_refuse (self, &FAILURE_MALFORMED_XML, "needs the element %s",
                                  child);
        self->seen &= ~(UINT64_C (1) << i);
    }
    return true;
}

static bool end_element (schema_reader_t *self, size_t i, const char *text)
{
    const schema_element_t *element = &self->elements[i];
    const bool group = element->flags & SCHEMA_GROUP;

    assert (i < 64);
    if ((self->seen >> i & 1) && !(element->flags & SCHEMA_REPEATS))
        return schema_refuse (self, &FAILURE_MALFORMED_XML, "occurs more than once");
    self->seen |= UINT64_C (1) << i;
    assert (group || text); /* any child would have been refused as unknown */
    return (!group || end_group (self, element->path, text)) &&
           self->each (self, element->id, group ? NULL : text);
}

static int on_element (const char *full_path, const char *text, void *arg)
{
    schema_reader_t *self = arg;
    const char *path = below (full_path, self->root);

    if (!path && self->other_root)
        path = below (full_path, self->other_root);
    self->path = path && *path ? path : full_path;
    if (!path)
        return !schema_refuse (self, &FAILURE_MALFORMED_XML,
                               "is unknown, because the document must be a %s",
                               self->root);
    if (!*path)
        return !end_group (self, path, text);
    for (size_t i = 0; self->elements[i].path; i++) {
        const schema_element_t *element = &self->elements[i];
        if (element->refusal && below (path, element->path)) {
            self->path = element->path;
            return !schema_refuse (self, &FAILURE_NOT_IMPLEMENTED,
                                   "is not implemented: %s", element->refusal);
        }
        if (strcmp (path, element->path) == 0)
            return !end_element (self, i, text);
    }
    return !schema_refuse (self, &FAILURE_MALFORMED_XML, "is unknown");
}

const failure_t *schema_parse (schema_reader_t *self, const char *text, size_t len)
{
    if (xml_read (text, len, on_element, self) == 0 || self->failure)
        return self->failure;
    fail (self->err, DFS_EINVAL,
          "the %s is not well-formed XML, or one of its elements is too long",
          self->root);
    return &FAILURE_MALFORMED_XML;
}
