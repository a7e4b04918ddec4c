/* SPDX-License-Identifier: MPL-2.0 */
/* Implements s3_xml.h, on any thread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "msgs/s3/s3_xml.h"
#include "msgs/s3/xml_read.h"

typedef struct parser {
    const char *prefix;
    s3_page_t *page;
    char name[S3_NAME_MAX]; /* of the current object; empty if it is skipped */
    bool has_key, has_size;
    uint64_t size;
    bool is_last, is_truncated;
} parser_t;

static int error_element (const char *path, const char *text, void *arg)
{
    s3_error_t *error = arg;

    if (!text)
        return 0;
    if (strcmp (path, "Error/Code") == 0)
        sscanf (text, "%47[A-Za-z0-9]", error->code);
    else if (strcmp (path, "Error/Message") == 0)
        sscanf (text, " %159[ -~]", error->message);
    else if (strcmp (path, "Error/Region") == 0)
        sscanf (text, S3_REGION_FORMAT, error->region);
    return 0;
}

s3_error_t s3_xml_error (const char *xml, size_t len)
{
    s3_error_t error = {0};

    /* The fields count even if the rest was cut off. */
    xml_read (xml, len, error_element, &error);
    return error;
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

static int page_element (const char *path, const char *text, void *arg)
{
    static const char root[] = "ListBucketResult/";
    parser_t *self = arg;
    size_t skip = strlen (self->prefix);
    char *end;

    if (strncmp (path, root, sizeof root - 1) != 0)
        return 0;
    path += sizeof root - 1;
    if (!text || strlen (text) >= sizeof self->page->next.token)
        text = "";
    if (strcmp (path, "Contents/Key") == 0) {
        bool ours = strncmp (text, self->prefix, skip) == 0 &&
                    strlen (text + skip) < sizeof self->name;
        strcpy (self->name, ours ? text + skip : "");
        self->has_key = true;
    } else if (strcmp (path, "Contents/Size") == 0) {
        self->size = strtoull (text, &end, 10);
        self->has_size = end > text && *end == 0;
    } else if (strcmp (path, "Contents") == 0)
        return end_object (self) ? 0 : -1;
    else if (strcmp (path, "IsTruncated") == 0) {
        self->is_last = strcmp (text, "false") == 0;
        self->is_truncated = strcmp (text, "true") == 0;
    } else if (strcmp (path, "NextContinuationToken") == 0)
        strcpy (self->page->next.token, text);
    return 0;
}

int s3_xml_page (const char *xml, size_t len, const char *prefix, s3_page_t *page,
                 dfs_error_t *err)
{
    parser_t parser = {.prefix = prefix, .page = page};

    page->n = 0;
    *page->next.token = *page->next.after = 0;
    if (xml_read (xml, len, page_element, &parser) < 0 ||
        !(parser.is_last || (parser.is_truncated && *page->next.token)))
        return fail (
            err, DFS_EUNAVAIL,
            "the server sent an invalid listing: check that the URL names a bucket");
    if (parser.is_last)
        *page->next.token = 0;
    return DFS_OK;
}
