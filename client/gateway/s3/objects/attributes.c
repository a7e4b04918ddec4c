/* SPDX-License-Identifier: MPL-2.0 */
/* Implements GetObjectAttributes, which reports the ETag, checksum, parts and size of
 * an object. The operation runs on the request's thread. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/objects/operations.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/storage/headers.h"
#include "client/gateway/s3/storage/versions.h"

#define PAGE_MAX 1000 /* parts in one reply */

static void write_checksum (xml_t *xml, const content_t *content)
{
    if (content->kind == CHECKSUM_NONE)
        return;
    xml_open (xml, "Checksum", NULL);
    xml_text (xml, checksum_element (content->kind), content->checksum);
    xml_text (xml, "ChecksumType", content->composite ? "COMPOSITE" : "FULL_OBJECT");
    xml_close (xml, "Checksum");
}

static void write_parts (xml_t *xml, const content_t *content, size_t after, size_t max)
{
    size_t n = content->n_parts;
    if (n == 0)
        return;
    after = after < n ? after : n;
    size_t last = n - after < max ? n : after + max;
    xml_open (xml, "ObjectParts", NULL);
    xml_number (xml, "PartsCount", n);
    xml_number (xml, "PartNumberMarker", after);
    xml_number (xml, "NextPartNumberMarker", last);
    xml_number (xml, "MaxParts", max);
    xml_text (xml, "IsTruncated", last < n ? "true" : "false");
    for (size_t i = after; i < last; i++) {
        const content_part_t *part = &content->parts[i];
        xml_open (xml, "Part", NULL);
        xml_number (xml, "PartNumber", i + 1);
        xml_number (xml, "Size", part->size);
        if (*part->checksum)
            xml_text (xml, checksum_element (content->kind), part->checksum);
        xml_close (xml, "Part");
    }
    xml_close (xml, "ObjectParts");
}

/* Returns the number in the header NAME, limited to MAX. Returns FALLBACK if the header
 * is missing, and -1 if it is not a number. */
static long read_number (const head_t *head, const char *name, long fallback, long max)
{
    const char *text = head_field (head, name);
    char *end;
    if (!text)
        return fallback;
    long number = strtol (text, &end, 10);
    return *text < '0' || *text > '9' || *end ? -1 : number < max ? number : max;
}

static void reply_attributes (s3_t *s3, const object_t *object, size_t after,
                              size_t max)
{
    const char *wanted = head_field (s3->head, "x-amz-object-attributes");
    const content_t *content = &object->content;
    char when[40], etag[ETAG_SIZE];
    headers_format_time (object->written_ns, when);
    reply_field (s3->request, "Last-Modified", "%s", when);
    versions_add_id (s3, &object->version);
    xml_t *xml = xml_new ();
    xml_open (xml, "GetObjectAttributesResponse", XML_S3_NAMESPACE);
    if (strcasestr (wanted, "ETag")) { /* this operation omits the quotes */
        snprintf (etag, sizeof etag, "%.*s", (int)strlen (content->etag) - 2,
                  content->etag + 1);
        xml_text (xml, "ETag", etag);
    }
    if (strcasestr (wanted, "Checksum"))
        write_checksum (xml, content);
    if (strcasestr (wanted, "ObjectParts"))
        write_parts (xml, content, after, max);
    if (strcasestr (wanted, "StorageClass"))
        xml_text (xml, "StorageClass",
                  metadata_class (*object->metadata.text[METADATA_CLASS]));
    if (strcasestr (wanted, "ObjectSize"))
        xml_number (xml, "ObjectSize",
                    object->st.type == DFS_FILE ? object->st.size : 0);
    xml_reply (s3->request, 200, &xml);
}

const failure_t *s3_get_attributes (s3_t *s3)
{
    object_t object = {0};
    long max = read_number (s3->head, "x-amz-max-parts", PAGE_MAX, PAGE_MAX);
    long after = read_number (s3->head, "x-amz-part-number-marker", 0, PARTS_MAX);
    if (max < 0 || after < 0 || !head_field (s3->head, "x-amz-object-attributes"))
        return &FAILURE_INVALID_ARGUMENT;
    dfs_t *dfs = s3->dfs;
    const failure_t *failure = object_read (s3, dfs, &object, NULL);
    if (failure)
        headers_describe_missing (s3, &object, failure);
    else
        reply_attributes (s3, &object, (size_t)after, (size_t)max);
    object_clear (&object);
    return failure;
}
