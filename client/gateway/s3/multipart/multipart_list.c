/* SPDX-License-Identifier: MPL-2.0 */
/* Implements ListParts and ListMultipartUploads, which run on the request's thread. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/gateway/s3/multipart/multipart.h"
#include "client/gateway/s3/multipart/operations.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/object.h"
#include "common/memory.h"

#define PAGE_MAX 1000 /* entries in one reply */
#define BATCH    128  /* uploads in one request to the broker */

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
        xml_text (list.xml, "StorageClass", metadata_class (target.reduced));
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
    char id[UPLOAD_ID_SIZE]; /* "": KEY is a common prefix */
    uint64_t initiated_ns;
    bool reduced;
} unfinished_t;

typedef struct uploads {
    const s3_t *s3;
    const char *prefix, *delimiter, *after_key, *after_id;
    unfinished_t *page; /* the lowest MAX + 1 results so far, in order */
    size_t n, max;
    multipart_dirs_t *all; /* if set, it receives the uploads instead of PAGE */
} uploads_t;

static int compare (const char *key, const char *id, const unfinished_t *with)
{
    int order = strcmp (key, with->key);
    return order ? order : strcmp (id, with->id);
}

/* Adds UPLOAD or its common prefix, if that belongs on the page. */
static void add_upload (uploads_t *self, unfinished_t upload)
{
    size_t at = self->n;
    int order = 1;

    /* Without an upload ID, skip all uploads of the marker key: "g" sorts after every
     * ID. */
    if (strncmp (upload.key, self->prefix, strlen (self->prefix)) != 0 ||
        compare (self->after_key, *self->after_id ? self->after_id : "g", &upload) >= 0)
        return;
    char *cut = *self->delimiter
                    ? strstr (upload.key + strlen (self->prefix), self->delimiter)
                    : NULL;
    if (cut)
        cut[strlen (self->delimiter)] = *upload.id = 0;
    while (at > 0 && (order = compare (upload.key, upload.id, &self->page[at - 1])) < 0)
        at--;
    if (order == 0 || at > self->max ||
        (cut && strcmp (upload.key, self->after_key) == 0))
        return;
    if (self->n > self->max)
        free (self->page[--self->n].key);
    memmove (self->page + at + 1, self->page + at, (self->n++ - at) * sizeof upload);
    upload.key = memory_strdup (upload.key);
    self->page[at] = upload;
}

static void add_dir (multipart_dirs_t *dirs, const char *id)
{
    ARRAY_GROW (dirs->paths, dirs->cap, dirs->n);
    dirs->paths[dirs->n++] = memory_printf (MULTIPART_DIR "/%s", id);
}

/* Adds the N uploads whose links have the PATHS. It skips those that have ended or that
 * belong to other users, and those to a bucket of this name under another S3 root. */
static int read_links (uploads_t *self, char **paths, size_t n, dfs_error_t *err)
{
    dfs_stat_t st[BATCH] = {0};
    int codes[BATCH], rc = 0;
    char *bucket = s3_path_join (self->s3, self->s3->bucket, NULL);

    for (size_t i = 0; i < n; i++)
        codes[i] = DFS_EUNAVAIL;
    dfs_stat_many (self->s3->dfs, (const char *const *)paths, n, false, st, codes, err);
    for (size_t i = 0; i < n; i++) {
        multipart_target_t target = {0};
        if (codes[i] < 0 && codes[i] != DFS_ENOENT && codes[i] != DFS_EPERM)
            rc = fail (err, codes[i], "cannot read %s", paths[i]);
        if (st[i].target && multipart_parse_target (st[i].target, &target) &&
            strcmp (target.bucket, self->s3->bucket) == 0 &&
            (!target.dir || strcmp (target.dir, bucket) == 0)) {
            unfinished_t upload = {.key = target.key,
                                   .initiated_ns = st[i].ctime_ns,
                                   .reduced = target.reduced};
            memcpy (upload.id, paths[i] + sizeof MULTIPART_DIR, UPLOAD_ID_SIZE - 1);
            if (self->all)
                add_dir (self->all, upload.id);
            else
                add_upload (self, upload);
        }
        multipart_clear_target (&target);
        dfs_stat_clear (&st[i]);
    }
    free (bucket);
    return rc;
}

/* Adds the uploads whose IDs begin with PREFIX and sort before END. */
static int collect_uploads (uploads_t *self, const char *prefix, const char *end,
                            dfs_error_t *err)
{
    const dfs_dir_options_t options = {.prefix = prefix, .basic = true, .page = BATCH};
    dfs_dir_t *dir =
        dfs_dir_open (self->s3->dfs, (dfs_at_t){0, MULTIPART_DIR}, &options, err);
    const dfs_entry_t *entry;
    int rc = dir ? 1 : err->code;

    while (rc > 0) {
        char *paths[BATCH];
        size_t n = 0;
        while (n < BATCH && (rc = dfs_dir_read (dir, &entry, err)) > 0 &&
               (rc = strcmp (entry->path, end) < 0))
            if (S_ISDIR (entry->attr.mode) &&
                strlen (entry->path) == UPLOAD_ID_SIZE - 1)
                paths[n++] =
                    memory_printf (MULTIPART_DIR "/%s/" MULTIPART_LINK, entry->path);
        if (rc >= 0 && n > 0 && read_links (self, paths, n, err) < 0)
            rc = err->code;
        while (n > 0)
            free (paths[--n]);
    }
    dfs_dir_close (&dir);
    /* A key that may upload is denied only while the directory does not exist. */
    return rc >= 0 || rc == DFS_ENOENT ||
                   (rc == DFS_EPERM && !self->s3->access.read_only)
               ? 0
               : rc;
}

static int collect_bucket (uploads_t *self, dfs_error_t *err)
{
    char ids[UPLOAD_ID_SIZE];

    multipart_id_prefix (self->s3->bucket, ids);
    const int rc = collect_uploads (self, ids, "g", err);
    return rc < 0 ? rc : collect_uploads (self, NULL, MULTIPART_GROUPED, err);
}

int multipart_find_all (const s3_t *s3, multipart_dirs_t *out, dfs_error_t *err)
{
    return collect_bucket (&(uploads_t){.s3 = s3, .all = out}, err);
}

static void write_upload (xml_t *xml, const unfinished_t *upload)
{
    xml_open (xml, "Upload", NULL);
    xml_key (xml, "Key", upload->key);
    xml_text (xml, "UploadId", upload->id);
    xml_owner (xml, "Initiator");
    xml_owner (xml, "Owner");
    xml_text (xml, "StorageClass", metadata_class (upload->reduced));
    xml_time (xml, "Initiated", upload->initiated_ns);
    xml_close (xml, "Upload");
}

static void reply_uploads (const uploads_t *self, uint64_t asked)
{
    const size_t n = self->n < self->max ? self->n : self->max;
    xml_t *xml = xml_new ();

    xml_open (xml, "ListMultipartUploadsResult", XML_S3_NAMESPACE);
    xml_text (xml, "Bucket", self->s3->bucket);
    xml_key (xml, "Prefix", self->prefix);
    if (*self->delimiter)
        xml_key (xml, "Delimiter", self->delimiter);
    xml_number (xml, "MaxUploads", asked);
    xml_text (xml, "IsTruncated", n < self->n ? "true" : "false");
    if (n < self->n) {
        xml_key (xml, "NextKeyMarker", n ? self->page[n - 1].key : "");
        xml_text (xml, "NextUploadIdMarker", n ? self->page[n - 1].id : "");
    }
    for (size_t i = 0; i < n; i++)
        if (*self->page[i].id)
            write_upload (xml, &self->page[i]);
    for (size_t i = 0; i < n; i++)
        if (!*self->page[i].id) {
            xml_open (xml, "CommonPrefixes", NULL);
            xml_key (xml, "Prefix", self->page[i].key);
            xml_close (xml, "CommonPrefixes");
        }
    xml_reply (self->s3->request, 200, &xml);
}

static const char *parameter (const s3_t *s3, const char *name)
{
    const char *value = s3_query (s3, name);
    return value ? value : "";
}

const failure_t *s3_list_uploads (s3_t *s3)
{
    const long max = s3_query_number (s3, "max-uploads", PAGE_MAX, INT32_MAX);
    uploads_t self = {.s3 = s3,
                      .prefix = parameter (s3, "prefix"),
                      .delimiter = parameter (s3, "delimiter"),
                      .after_key = parameter (s3, "key-marker"),
                      .after_id = parameter (s3, "upload-id-marker"),
                      .max = max < PAGE_MAX ? (size_t)max : PAGE_MAX};
    dfs_error_t err = {0};

    if (max < 0)
        return &FAILURE_INVALID_ARGUMENT;
    const failure_t *failure = s3_check_prefix (s3, self.prefix);
    if (failure || (failure = object_check_bucket (s3, s3->dfs)))
        return failure;
    self.page = memory_zalloc ((self.max + 1) * sizeof *self.page);
    if (collect_bucket (&self, &err) < 0)
        failure = failure_from_error (&err, &FAILURE_INTERNAL);
    else
        reply_uploads (&self, (uint64_t)max);
    for (size_t i = 0; i < self.n; i++)
        free (self.page[i].key);
    free (self.page);
    return failure;
}
