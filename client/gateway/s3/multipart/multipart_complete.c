/* SPDX-License-Identifier: MPL-2.0 */
/* Implements CompleteMultipartUpload, which runs on the request's thread. One commit
 * creates the object from the chunks of the parts, normally without moving data. A
 * client may repeat the request after a lost reply. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/gateway/s3/multipart/multipart.h"
#include "client/gateway/s3/multipart/operations.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/storage/acl.h"
#include "client/gateway/s3/storage/assemble.h"
#include "client/gateway/s3/storage/encryption.h"
#include "client/gateway/s3/storage/headers.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/storage/versions.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define BODY_MAX   (4 * 1024 * 1024)
#define PART_MIN   (5 * 1024 * 1024) /* the last part may be smaller */
#define QUOTA_WAIT (60 * SEC)        /* for removed parts to release their quota */

typedef struct part {
    unsigned number;
    char etag[ETAG_SIZE]; /* without quotes */
    enum checksum_kind kind;
    char checksum[CHECKSUM_TEXT];
} part_t;

typedef struct stored_part {
    bool exists;
    uint64_t inode, version;
    bool unchanged; /* the listing before the commit found the same version */
    char etag[ETAG_SIZE];
    enum checksum_kind kind; /* the algorithm of the checksum in PART */
    content_part_t part;
} stored_part_t;

typedef struct completion {
    s3_t *s3;
    part_t *parts; /* the parts that the request lists, in order */
    size_t n;
    stored_part_t *found; /* the uploaded parts, indexed by number */
    char *dir;
    const char *path; /* of the new object */
    multipart_target_t target;
    content_t content; /* of the new object */
    bool encrypted;    /* the parts are */
} completion_t;

/* --- parsing the request --- */

static int read_part (const char *path, const char *text, void *arg)
{
    completion_t *self = arg;
    part_t *part = &self->parts[self->n];
    if (self->n == PARTS_MAX && strcmp (path, "CompleteMultipartUpload") != 0)
        return -1;
    if (strcmp (path, "CompleteMultipartUpload/Part") == 0) {
        bool bad = part->number == 0 || !*part->etag;
        /* the last duplicate wins */
        if (self->n > 0 && part->number == part[-1].number)
            part[-1] = *part;
        else
            self->n++;
        self->parts[self->n] = (part_t){0};
        return bad;
    }
    if (!text)
        return 0;
    if (strcmp (path, "CompleteMultipartUpload/Part/PartNumber") == 0) {
        unsigned long number = strtoul (text, NULL, 10);
        part->number = number <= PARTS_MAX ? (unsigned)number : 0;
    } else if (strcmp (path, "CompleteMultipartUpload/Part/ETag") == 0) {
        text += strspn (text, "\" ");
        snprintf (part->etag, sizeof part->etag, "%.*s", (int)strcspn (text, "\" "),
                  text);
    } else if (strncmp (path, "CompleteMultipartUpload/Part/Checksum", 37) == 0 &&
               *text) {
        if (*part->checksum)
            return -1;
        part->kind = checksum_from_algorithm (path + 37);
        snprintf (part->checksum, sizeof part->checksum, "%s", text);
    }
    return 0;
}

static const failure_t *read_request (completion_t *self)
{
    size_t len;
    const failure_t *failure;
    char *text = body_read_all (self->s3, BODY_MAX, &len, &failure);
    if (!text)
        return failure;
    /* The extra entry holds the element that is being parsed. */
    self->parts = memory_calloc (PARTS_MAX + 1, sizeof *self->parts);
    int rc = xml_read (text, len, read_part, self);
    free (text);
    if (rc < 0 || self->n == 0 || self->n > PARTS_MAX)
        return &FAILURE_MALFORMED_XML;
    for (size_t i = 1; i < self->n; i++)
        if (self->parts[i].number <= self->parts[i - 1].number)
            return &FAILURE_INVALID_PART_ORDER;
    return NULL;
}

/* --- checking the parts --- */

static int collect_part (unsigned number, const dfs_attr_t *attr,
                         const content_t *content, void *arg)
{
    completion_t *self = arg;
    stored_part_t *found = &self->found[number];
    found->exists = true;
    found->inode = attr->inode;
    found->version = attr->version;
    self->encrypted |= attr->key_id != 0;
    found->part.size = attr->size;
    strcpy (found->etag, content->etag);
    found->kind = content->composite ? CHECKSUM_NONE : content->kind;
    if (found->kind != CHECKSUM_NONE)
        snprintf (found->part.checksum, sizeof found->part.checksum, "%.*s",
                  CHECKSUM_TEXT - 1, content->checksum);
    return 0;
}

static const failure_t *check_part (const completion_t *self, size_t i)
{
    const part_t *part = &self->parts[i];
    const stored_part_t *found = &self->found[part->number];
    if (!found->exists ||
        strncmp (found->etag + 1, part->etag, strlen (found->etag) - 2) != 0 ||
        (*part->checksum && (part->kind != found->kind ||
                             strcmp (part->checksum, found->part.checksum) != 0)))
        return &FAILURE_INVALID_PART;
    return i + 1 < self->n && found->part.size < PART_MIN ? &FAILURE_ENTITY_TOO_SMALL
                                                          : NULL;
}

static uint64_t size_of (const content_t *content)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < content->n_parts; i++)
        sum += content->parts[i].size;
    return sum;
}

/* Checks the checksum and the size that the client declared for the whole object. */
static const failure_t *check_object (const completion_t *self)
{
    const head_t *head = self->s3->head;
    const content_t *content = &self->content;
    const char *name = checksum_header (content->kind);
    const char *checksum = name ? head_field (head, name) : NULL;
    const char *size = head_field (head, "x-amz-mp-object-size");
    for (int kind = 0; kind < CHECKSUM_KINDS; kind++) {
        const char *other = checksum_header ((enum checksum_kind)kind);
        if (other && other != name && head_field (head, other))
            return &FAILURE_CHECKSUM_UNKNOWN;
    }
    /* Some clients omit the "-N" suffix with the number of parts. */
    if (checksum && strcmp (checksum, content->checksum) != 0 &&
        (strlen (checksum) < 8 ||
         strncmp (checksum, content->checksum, strcspn (content->checksum, "-")) != 0))
        return &FAILURE_BAD_DIGEST;
    return size && strtoull (size, NULL, 10) != size_of (content)
               ? &FAILURE_INVALID_REQUEST
               : NULL;
}

/* The CRC of the object follows from those of its parts, even if the upload named none.
 */
static enum checksum_kind announced_crc (const head_t *head)
{
    for (size_t i = 0; i < head->n_fields; i++) {
        const enum checksum_kind kind = checksum_from_header (head->fields[i].name);
        if (checksum_can_combine (kind))
            return kind;
    }
    return CHECKSUM_NONE;
}

static const failure_t *check_parts (completion_t *self, dfs_t *dfs)
{
    dfs_error_t err = {0};
    const failure_t *failure = NULL;
    self->found = memory_calloc (PARTS_MAX + 1, sizeof *self->found);
    if (multipart_each_part (dfs, self->dir, 0, collect_part, self, &err) < 0)
        return failure_from_error (&err, &FAILURE_NO_UPLOAD);
    self->content.kind = self->target.kind;
    self->content.composite = self->target.composite;
    if (self->target.kind == CHECKSUM_NONE)
        self->content.kind = announced_crc (self->s3->head);
    content_join_t *join = content_join_new (&self->content);
    for (size_t i = 0; i < self->n && !failure; i++) {
        stored_part_t *found = &self->found[self->parts[i].number];
        failure = check_part (self, i);
        if (found->kind != self->content.kind)
            *found->part.checksum = 0;
        if (!failure)
            content_join_add (join, found->etag, &found->part);
    }
    content_join_finish (&join);
    snprintf (self->content.upload, sizeof self->content.upload, "%s",
              s3_query (self->s3, "uploadId"));
    return failure ? failure : check_object (self);
}

/* --- creating the object --- */

static int compare_part (unsigned number, const dfs_attr_t *attr,
                         const content_t *content, void *arg)
{
    stored_part_t *found = &((completion_t *)arg)->found[number];

    (void)content;
    found->unchanged = attr->inode == found->inode && attr->version == found->version;
    return 0;
}

/* Fails if a part was replaced after check_parts, because the object would then not
 * match its ETag and its checksum. */
static int check_unchanged (void *arg, dfs_error_t *err)
{
    completion_t *self = arg;
    int rc = multipart_each_part (self->s3->dfs, self->dir, 0, compare_part, self, err);

    for (size_t i = 0; rc == 0 && i < self->n; i++)
        if (!self->found[self->parts[i].number].unchanged)
            rc = fail (err, DFS_ESTALE, "a part was replaced during the completion");
    return rc;
}

/* Removes the parts, whose data the pending upload already holds, and waits until their
 * quota is released. */
static int drop_parts (void *arg, dfs_error_t *err)
{
    completion_t *self = arg;
    dfs_error_t quota_err = {0};
    uint64_t size = size_of (&self->content), end = clock_mono () + QUOTA_WAIT;
    int rc = check_unchanged (self, err);
    if (rc == 0)
        rc = dfs_unlink (self->s3->dfs, self->dir, true, err);
    while (rc == 0 && clock_mono () < end &&
           dfs_quota_fits (self->s3->dfs, self->path, size, false, &quota_err) ==
               DFS_EQUOTA) {
        s3_keep_alive (self->s3);
        usleep (50 * 1000);
    }
    return rc;
}

/* The parts count toward their owner's quota until the object exists. If only that
 * quota prevents the commit, the second attempt removes the parts first. If that
 * attempt is interrupted, the client must upload the parts again. */
static int commit_object (completion_t *self, assembly_t *assembly, dfs_error_t *err)
{
    dfs_error_t quota_err = {0};
    int rc = assemble (self->s3, assembly, err);
    if (rc != DFS_EQUOTA ||
        dfs_quota_fits (self->s3->dfs, self->path, size_of (&self->content), true,
                        &quota_err) < 0)
        return rc;
    assembly->before_commit = drop_parts;
    return assemble (self->s3, assembly, err);
}

static int join_parts (completion_t *self, const backend_put_options_t *options,
                       dfs_error_t *err)
{
    char (*paths)[sizeof MULTIPART_DIR + UPLOAD_ID_SIZE + 8] =
        calloc (self->n, sizeof *paths);
    dfs_at_t *sources = memory_calloc (self->n, sizeof *sources);
    metadata_t metadata;
    dfs_attr_t attr;
    assembly_t assembly = {self->path,
                           *options,
                           &metadata,
                           &self->content,
                           sources,
                           self->n,
                           .before_commit = check_unchanged,
                           .arg = self};

    assert (paths);
    for (size_t i = 0; i < self->n; i++) {
        snprintf (paths[i], sizeof *paths, "%s/%05u", self->dir, self->parts[i].number);
        sources[i] = (dfs_at_t){0, paths[i]};
    }
    int rc =
        metadata_read (self->s3->dfs, (dfs_at_t){0, self->dir}, &metadata, &attr, err);
    char *acl = metadata.text[METADATA_GRANT]; /* a copy of it would have no effect */
    metadata.text[METADATA_GRANT] =
        acl_grant (self->s3, *acl == '2' ? ACL_WRITE : *acl == '1');
    free (acl);
    if (rc == 0)
        rc = commit_object (self, &assembly, err);
    if (rc == 0) {
        encryption_add_header (self->s3, assembly.key_id != 0);
        versions_add_created (self->s3, &assembly.version);
    }
    metadata_clear (&metadata);
    free (sources);
    free (paths);
    return rc;
}

static const failure_t *create_object (completion_t *self, dfs_t *dfs)
{
    object_t object = {0};
    dfs_error_t err = {0};
    backend_put_options_t options = {.mtime_ns = self->target.mtime_ns,
                                     .lock = self->target.lock,
                                     .event = DFS_OBJECT_COMPLETED};
    const failure_t *failure = headers_find_target (self->s3, dfs, &object, &options);

    /* The encrypted directory may have been moved or removed since the upload began. */
    if (!failure && self->encrypted)
        failure = encryption_require (self->s3);
    self->path = object.data_path;
    const int rc = failure ? 0 : join_parts (self, &options, &err);
    if (rc < 0)
        failure = rc == DFS_EEXIST ? &FAILURE_PRECONDITION
                                   : versions_lock_failure (self->s3, &options.lock,
                                                            &err, &FAILURE_NO_UPLOAD);
    object_clear (&object);
    return failure;
}

static void reply_result (s3_t *s3, const content_t *content)
{
    char *path = url_encode (s3->key, true), *location = NULL;
    location = memory_printf ("/%s/%s", s3->bucket, path);
    xml_t *xml = xml_new ();
    xml_open (xml, "CompleteMultipartUploadResult", XML_S3_NAMESPACE);
    xml_text (xml, "Location", location);
    xml_text (xml, "Bucket", s3->bucket);
    xml_key (xml, "Key", s3->key);
    xml_text (xml, "ETag", content->etag);
    if (content->kind != CHECKSUM_NONE) {
        xml_text (xml, checksum_element (content->kind), content->checksum);
        xml_text (xml, "ChecksumType",
                  content->composite ? "COMPOSITE" : "FULL_OBJECT");
    }
    xml_reply (s3->request, 200, &xml);
    free (path);
    free (location);
}

/* Loads the OBJECT that an earlier attempt has created, which records the ID of its
 * upload. Returns FAILURE_NO_UPLOAD if there is none. */
static const failure_t *find_completed (const s3_t *s3, object_t *object)
{
    const failure_t *failure = object_read (s3, s3->dfs, object, NULL);

    if (failure)
        return failure == &FAILURE_NO_KEY ? &FAILURE_NO_UPLOAD : failure;
    return *object->content.upload &&
                   strcmp (object->content.upload, s3_query (s3, "uploadId")) == 0
               ? NULL
               : &FAILURE_NO_UPLOAD;
}

/* Remaining parts would count toward the quota, so the client must repeat a request
 * that could not remove them. */
static const failure_t *finish (const completion_t *self, const content_t *content)
{
    dfs_error_t err = {0};
    const failure_t *lookup = NULL;
    const int rc = self->dir ? dfs_unlink (self->s3->dfs, self->dir, true, &err) : 0;

    /* A restricted key is also denied the removal of parts that are already gone. */
    if (rc == DFS_EPERM)
        free (multipart_find (self->s3, self->s3->dfs, NULL, &lookup));
    if (rc < 0 && rc != DFS_ENOENT && lookup != &FAILURE_NO_UPLOAD)
        return failure_from_error (&err, &FAILURE_INTERNAL);
    reply_result (self->s3, content);
    return NULL;
}

static const failure_t *complete (completion_t *self)
{
    s3_t *s3 = self->s3;
    object_t object = {0};
    const failure_t *failure = read_request (self);

    if (failure)
        return failure;
    self->dir = multipart_find (s3, s3->dfs, &self->target, &failure);
    if (failure && failure != &FAILURE_NO_UPLOAD)
        return failure;
    failure = find_completed (s3, &object);
    /* A writer may be unable to read. */
    if (failure && self->dir && failure->status < 500) {
        object_clear (&object);
        if (!(failure = check_parts (self, s3->dfs)) &&
            !(failure = create_object (self, s3->dfs)))
            return finish (self, &self->content);
        /* An earlier attempt may have finished meanwhile, and removed the parts. */
        failure = find_completed (s3, &object) ? failure : NULL;
    }
    if (!failure) {
        encryption_add_header (s3, object.encrypted);
        versions_add_created (s3, &object.version);
        failure = finish (self, &object.content);
    }
    object_clear (&object);
    return failure;
}

const failure_t *s3_complete_multipart (s3_t *s3)
{
    completion_t self = {.s3 = s3};
    const failure_t *failure = complete (&self);
    content_clear (&self.content);
    free (self.parts);
    free (self.found);
    free (self.dir);
    return failure;
}
