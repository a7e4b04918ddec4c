/* SPDX-License-Identifier: MPL-2.0 */
/* Implements ListParts and ListMultipartUploads, which run on the request's thread. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/multipart/multipart.h"
#include "client/gateway/s3/multipart/operations.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/path.h"

#define PAGE_MAX 1000 /* entries in one reply */

/* --- the parts of an upload --- */

typedef struct parts_list {
    xml_t *xml;
    unsigned last;
    size_t n, max;
    bool more;
} parts_list_t;

static int write_part (unsigned number, const dfs_attr_t *attr,
                       const content_t *content, void *arg)
{
    parts_list_t *self = arg;
    if (self->n == self->max) {
        self->more = true;
        return 1;
    }
    xml_open (self->xml, "Part", NULL);
    xml_number (self->xml, "PartNumber", number);
    xml_time (self->xml, "LastModified", (uint64_t)attr->ctime_ns);
    xml_text (self->xml, "ETag", content->etag);
    xml_number (self->xml, "Size", attr->size);
    if (content->kind != CHECKSUM_NONE)
        xml_text (self->xml, checksum_element (content->kind), content->checksum);
    xml_close (self->xml, "Part");
    self->last = number;
    self->n++;
    return 0;
}

const failure_t *s3_list_parts (s3_t *s3)
{
    const failure_t *failure;
    dfs_error_t err = {0};
    long max = s3_query_number (s3, "max-parts", PAGE_MAX, INT32_MAX);
    long after = s3_query_number (s3, "part-number-marker", 0, INT32_MAX);
    if (max < 0 || after < 0)
        return &FAILURE_INVALID_ARGUMENT;
    dfs_t *dfs = s3->dfs;
    parts_list_t list = {.max = max < PAGE_MAX ? (size_t)max : PAGE_MAX};
    multipart_target_t target;
    char *dir = multipart_find (s3, dfs, &target, &failure);
    if (dir) {
        list.xml = xml_new ();
        xml_open (list.xml, "ListPartsResult", XML_S3_NAMESPACE);
        xml_text (list.xml, "Bucket", s3->bucket);
        xml_key (list.xml, "Key", s3->key);
        xml_text (list.xml, "UploadId", s3_query (s3, "uploadId"));
        xml_owner (list.xml, "Initiator");
        xml_owner (list.xml, "Owner");
        xml_text (list.xml, "StorageClass", "STANDARD");
        xml_number (list.xml, "PartNumberMarker", (uint64_t)after);
        xml_number (list.xml, "MaxParts", (uint64_t)max);
        if (target.kind != CHECKSUM_NONE) {
            xml_text (list.xml, "ChecksumAlgorithm",
                      checksum_element (target.kind) + strlen ("Checksum"));
            xml_text (list.xml, "ChecksumType",
                      target.composite ? "COMPOSITE" : "FULL_OBJECT");
        }
        if (multipart_each_part (dfs, dir, (unsigned)after, write_part, &list, &err) <
            0)
            failure = failure_from_error (&err, &FAILURE_NO_UPLOAD);
        if (list.more)
            xml_number (list.xml, "NextPartNumberMarker", list.last);
        xml_text (list.xml, "IsTruncated", list.more ? "true" : "false");
    }
    free (dir);
    if (!failure)
        xml_reply (s3->request, 200, &list.xml);
    xml_destroy (&list.xml);
    return failure;
}

/* --- the uploads of a bucket --- */

typedef struct unfinished {
    char *key;
    char id[UPLOAD_ID_SIZE];
    uint64_t initiated_ns;
} unfinished_t;

typedef struct uploads {
    const s3_t *s3;
    const char *prefix;
    unfinished_t *all;
    size_t n;
} uploads_t;

static int collect_upload (const char *path, const dfs_stat_t *st, void *arg)
{
    uploads_t *self = arg;
    multipart_target_t target;
    if (st->type != DFS_SYMLINK || !st->target || strlen (path) < UPLOAD_ID_SIZE ||
        strcmp (path + UPLOAD_ID_SIZE, MULTIPART_LINK) != 0 ||
        !multipart_parse_target (st->target, &target))
        return 0;
    if (strcmp (target.bucket, self->s3->bucket) != 0 ||
        strncmp (target.key, self->prefix, strlen (self->prefix)) != 0) {
        multipart_clear_target (&target);
        return 0;
    }
    self->all = realloc (self->all, (self->n + 1) * sizeof *self->all);
    assert (self->all);
    unfinished_t *upload = &self->all[self->n++];
    *upload = (unfinished_t){.key = target.key, .initiated_ns = st->ctime_ns};
    snprintf (upload->id, sizeof upload->id, "%.*s", UPLOAD_ID_SIZE - 1, path);
    free (target.bucket);
    return 0;
}

static int compare (const char *key, const char *id, const unfinished_t *with)
{
    int order = strcmp (key, with->key);
    return order ? order : strcmp (id, with->id);
}

static int by_key (const void *a, const void *b)
{
    const unfinished_t *x = a;
    return compare (x->key, x->id, b);
}

static void write_uploads (const uploads_t *self, xml_t *xml, size_t max)
{
    const char *key = s3_query (self->s3, "key-marker");
    const char *id = s3_query (self->s3, "upload-id-marker");
    const unfinished_t *last = NULL;
    size_t n = 0;
    for (size_t i = 0; i < self->n; i++) {
        const unfinished_t *upload = &self->all[i];
        /* Without an upload ID, skip all uploads of the marker key: "g" sorts after
         * every ID. */
        if (key && compare (key, id && *id ? id : "g", upload) >= 0)
            continue;
        if (n == max) {
            xml_key (xml, "NextKeyMarker", last ? last->key : "");
            xml_text (xml, "NextUploadIdMarker", last ? last->id : "");
            xml_text (xml, "IsTruncated", "true");
            return;
        }
        xml_open (xml, "Upload", NULL);
        xml_key (xml, "Key", upload->key);
        xml_text (xml, "UploadId", upload->id);
        xml_owner (xml, "Initiator");
        xml_owner (xml, "Owner");
        xml_text (xml, "StorageClass", "STANDARD");
        xml_time (xml, "Initiated", upload->initiated_ns);
        xml_close (xml, "Upload");
        last = upload;
        n++;
    }
    xml_text (xml, "IsTruncated", "false");
}

const failure_t *s3_list_uploads (s3_t *s3)
{
    static const dfs_list_options_t options = {.recursive = true,
                                               .pattern = MULTIPART_LINK};
    const char *prefix = s3_query (s3, "prefix"),
               *delimiter = s3_query (s3, "delimiter");
    long max = s3_query_number (s3, "max-uploads", PAGE_MAX, INT32_MAX);
    uploads_t uploads = {.s3 = s3, .prefix = prefix ? prefix : ""};
    dfs_error_t err = {0};
    if (max < 0)
        return &FAILURE_INVALID_ARGUMENT;
    if (delimiter && *delimiter)
        return &FAILURE_NOT_IMPLEMENTED;
    if (!s3_prefix_in_scope (s3, s3->bucket, uploads.prefix))
        return &FAILURE_ACCESS_DENIED;
    dfs_t *dfs = s3->dfs;
    int rc = dfs_list (dfs, MULTIPART_DIR, &options, collect_upload, &uploads, &err);
    if (rc == 0 || rc == DFS_ENOENT) {
        xml_t *xml = xml_new ();
        if (uploads.n > 0)
            qsort (uploads.all, uploads.n, sizeof *uploads.all, by_key);
        xml_open (xml, "ListMultipartUploadsResult", XML_S3_NAMESPACE);
        xml_text (xml, "Bucket", s3->bucket);
        xml_key (xml, "Prefix", uploads.prefix);
        xml_number (xml, "MaxUploads", (uint64_t)max);
        write_uploads (&uploads, xml, max < PAGE_MAX ? (size_t)max : PAGE_MAX);
        xml_reply (s3->request, 200, &xml);
    }
    for (size_t i = 0; i < uploads.n; i++)
        free (uploads.all[i].key);
    free (uploads.all);
    return rc == 0 || rc == DFS_ENOENT ? NULL
                                       : failure_from_error (&err, &FAILURE_INTERNAL);
}
