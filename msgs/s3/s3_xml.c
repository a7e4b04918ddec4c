/* SPDX-License-Identifier: MPL-2.0 */
/* Implements s3_xml.h, on any thread. The parser tracks the path of the open elements,
 * and hands the text of each closed element to a function for the kind of reply. */
#include <assert.h>
#include <expat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "msgs/s3/s3_xml.h"

typedef struct parser parser_t;

struct parser {
    XML_Parser expat;
    bool (*element) (parser_t *self); /* false rejects the document */
    char path[256];
    char text[2048];
    size_t text_len; /* may exceed the buffer, which then has only a part of the text */

    s3_error_t error;
    const char *prefix;
    s3_page_t *page;
    char name[S3_NAME_MAX]; /* of the current object; empty if it is skipped */
    bool has_key, has_size;
    uint64_t size;
    bool is_last, is_truncated;
};

static void on_start (void *arg, const char *name, const char **attributes)
{
    parser_t *self = arg;
    size_t at = strlen (self->path), left = sizeof self->path - at;

    (void)attributes;
    self->text_len = 0;
    if ((size_t)snprintf (self->path + at, left, "/%s", name) >= left)
        XML_StopParser (self->expat, XML_FALSE);
}

static void on_text (void *arg, const char *text, int len)
{
    parser_t *self = arg;

    if (self->text_len + (size_t)len < sizeof self->text)
        memcpy (self->text + self->text_len, text, (size_t)len);
    self->text_len += (size_t)len;
}

static void on_end (void *arg, const char *name)
{
    parser_t *self = arg;
    char *slash = strrchr (self->path, '/');

    (void)name;
    self->text[self->text_len < sizeof self->text ? self->text_len : 0] = 0;
    if (!self->element (self))
        XML_StopParser (self->expat, XML_FALSE);
    if (slash)
        *slash = 0;
    self->text_len = 0;
}

static void on_doctype (void *arg, const char *name, const char *system,
                        const char *public, int has_subset)
{
    parser_t *self = arg;

    (void)name;
    (void)system;
    (void)public;
    (void)has_subset;
    XML_StopParser (self->expat, XML_FALSE);
}

static bool parse (parser_t *self, const char *xml, size_t len)
{
    self->expat = XML_ParserCreate (NULL);
    assert (self->expat);
    XML_SetUserData (self->expat, self);
    XML_SetElementHandler (self->expat, on_start, on_end);
    XML_SetCharacterDataHandler (self->expat, on_text);
    XML_SetStartDoctypeDeclHandler (self->expat, on_doctype);
    bool valid = XML_Parse (self->expat, xml, (int)len, XML_TRUE) == XML_STATUS_OK;
    XML_ParserFree (self->expat);
    return valid;
}

static bool error_element (parser_t *self)
{
    if (strcmp (self->path, "/Error/Code") == 0)
        sscanf (self->text, "%47[A-Za-z0-9]", self->error.code);
    else if (strcmp (self->path, "/Error/Message") == 0)
        sscanf (self->text, " %159[ -~]", self->error.message);
    else if (strcmp (self->path, "/Error/Region") == 0)
        sscanf (self->text, S3_REGION_FORMAT, self->error.region);
    return true;
}

s3_error_t s3_xml_error (const char *xml, size_t len)
{
    parser_t parser = {.element = error_element};

    parse (&parser, xml, len); /* the fields count even if the rest was cut off */
    return parser.error;
}

static bool end_object (parser_t *self)
{
    s3_page_t *page = self->page;

    if (!self->has_key || !self->has_size || page->n == S3_PAGE)
        return false;
    if (*self->name) {
        if (self->name[strspn (self->name, "abcdefghijklmnopqrstuvwxyz0123456789.-")] ==
            0)
            strcpy (page->next.after, self->name);
        strcpy (page->objects[page->n].name, self->name);
        page->objects[page->n++].size = self->size;
    }
    self->has_key = self->has_size = false;
    return true;
}

static bool page_element (parser_t *self)
{
    static const char root[] = "/ListBucketResult/";
    const char *path = self->path + sizeof root - 1, *text = self->text;
    size_t skip = strlen (self->prefix);
    char *end;

    if (strncmp (self->path, root, sizeof root - 1) != 0)
        return true;
    if (strcmp (path, "Contents/Key") == 0) {
        bool ours = strncmp (text, self->prefix, skip) == 0 &&
                    strlen (text + skip) < sizeof self->name;
        strcpy (self->name, ours ? text + skip : "");
        self->has_key = true;
    } else if (strcmp (path, "Contents/Size") == 0) {
        self->size = strtoull (text, &end, 10);
        self->has_size = end > text && *end == 0;
    } else if (strcmp (path, "Contents") == 0)
        return end_object (self);
    else if (strcmp (path, "IsTruncated") == 0) {
        self->is_last = strcmp (text, "false") == 0;
        self->is_truncated = strcmp (text, "true") == 0;
    } else if (strcmp (path, "NextContinuationToken") == 0)
        strcpy (self->page->next.token, text);
    return true;
}

int s3_xml_page (const char *xml, size_t len, const char *prefix, s3_page_t *page,
                 dfs_error_t *err)
{
    parser_t parser = {.element = page_element, .prefix = prefix, .page = page};

    _Static_assert(sizeof page->next.token == sizeof parser.text, "any token fits");
    page->n = 0;
    *page->next.token = *page->next.after = 0;
    if (!parse (&parser, xml, len) ||
        !(parser.is_last || (parser.is_truncated && *page->next.token)))
        return fail (
            err, DFS_EUNAVAIL,
            "the server sent an invalid listing: check that the URL names a bucket");
    if (parser.is_last)
        *page->next.token = 0;
    return DFS_OK;
}
