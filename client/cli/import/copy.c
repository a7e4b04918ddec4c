/* SPDX-License-Identifier: MPL-2.0 */
/* Streams one version from the source into an upload, and commits it after its size and
 * digests have been verified. A broken download continues where it ended, with the same
 * upload and digests. The functions run on a pool thread. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/stored_headers.h"
#include "client/gateway/s3/protocol/tags.h"
#include "client/gateway/s3/storage/acl.h"
#include "client/lib/internal.h"
#include "common/memory.h"

#define BASE64 "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/="

typedef struct copy {
    import_key_t *key;
    const listed_t *version;
    import_record_t *record;
    content_part_t *parts; /* NULL unless the source has told their sizes */
    size_t n_parts;
    s3_reply_t reply;
    bool encoded; /* the requests accept compressed data */

    /* The state of one reply. */
    bool has_data;
    uint64_t repeated; /* its next bytes that an earlier reply has delivered */

    /* The state of one download. */
    s3_read_t read;
    char validator[256]; /* the ETag of the first reply; empty if it is unusable */
    bool recoded;        /* the source may have decompressed the object */
    dfs_upload_t *upload;
    dfs_error_t failure;
    uint64_t received, part_received;
    checksum_t *md5;      /* of the current part */
    checksum_t *checksum; /* of all data, if the source has one to compare with */
    content_t content;
    content_t joined; /* receives the complete parts */
    content_join_t *join;
} copy_t;

static s3_read_t request_of (const copy_t *self, const char *part)
{
    const import_bucket_t *bucket = self->key->bucket;

    return (s3_read_t){
        .bucket = bucket->name,
        .key = self->key->key,
        .query = {{"partNumber", part},
                  {"versionId", import_source_id (bucket, self->version->id)}},
        .is_part = part != NULL,
        .encoded = self->encoded,
        .checksums = true};
}

/* Returns the kind of the checksum in REPLY, and copies it to OUT. */
static enum checksum_kind find_checksum (const s3_reply_t *reply, char *out, size_t cap)
{
    for (size_t i = 0; i < reply->n_headers; i++) {
        const char *value = reply->headers[i].value;
        enum checksum_kind kind = checksum_from_header (reply->headers[i].name);

        if (kind > CHECKSUM_MD5 && *value && strlen (value) < cap &&
            !value[strspn (value, BASE64 "-")]) {
            strcpy (out, value);
            return kind;
        }
    }
    return CHECKSUM_NONE;
}

static int refuse_body (void *arg, const uint8_t *data, size_t len, dfs_error_t *err)
{
    (void)arg;
    (void)data;
    (void)len;
    return fail (err, DFS_ECANCELED, "only the headers are needed");
}

/* Reads the headers of a part. Only a GET shows the meaning of status 404, and only a
 * GET makes SeaweedFS describe the part instead of the entire object. */
static int read_part (copy_t *self, const char *number, dfs_error_t *err)
{
    import_t *import = self->key->bucket->import;
    s3_read_t read = request_of (self, number);

    read.empty_is_unset = true;
    int rc = import_source_read (import, &read, NULL, &self->reply, err);
    if (rc != DFS_ENOATTR && (rc < 0 || self->reply.status == 206 ||
                              !*s3_reply_header (&self->reply, "x-amz-mp-parts-count")))
        return rc;
    read.empty_is_unset = false;
    rc = import_source_read (import, &read, &(s3_sink_t){.write = refuse_body},
                             &self->reply, err);
    return rc == DFS_ECANCELED && !import->stopped ? 0 : rc;
}

/* The ETag of a multipart object depends on the sizes of its parts, which may differ.
 * The parts stay unknown if the source does not describe them consistently. */
static int find_parts (copy_t *self, dfs_error_t *err)
{
    const char *dash = strchr (self->version->etag, '-');
    const size_t n = dash ? strtoul (dash + 1, NULL, 10) : 0;
    uint64_t left = self->version->size, count;
    size_t i;

    if (n < 1 || n > PARTS_MAX)
        return 0;
    content_part_t *parts = memory_zalloc (n * sizeof *parts);
    int rc = 0;
    for (i = 0; i < n; left -= parts[i++].size) {
        char number[24];
        snprintf (number, sizeof number, "%zu", i + 1);
        rc = read_part (self, number, err);
        if (rc < 0 ||
            !reply_number (s3_reply_header (&self->reply, "x-amz-mp-parts-count"),
                           &count) ||
            !reply_number (s3_reply_header (&self->reply, "content-length"),
                           &parts[i].size) ||
            count != n || parts[i].size > left)
            break;
        find_checksum (&self->reply, parts[i].checksum, sizeof parts[i].checksum);
    }
    if (i == n && left == 0) {
        self->parts = parts;
        self->n_parts = n;
    } else
        free (parts);
    return rc == DFS_EPROTO ? 0 : rc; /* the source may not implement the request */
}

static void reset (copy_t *self)
{
    dfs_upload_discard (&self->upload);
    checksum_destroy (&self->md5);
    checksum_destroy (&self->checksum);
    if (self->join)
        content_join_finish (&self->join);
    content_clear (&self->joined);
    self->content = (content_t){0};
    self->repeated = self->received = self->part_received = 0;
}

/* Without an ETag, two replies could belong to different objects. */
static void on_attempt (void *arg)
{
    copy_t *self = arg;

    self->has_data = false;
    if (!*self->validator)
        reset (self);
}

static int start_upload (copy_t *self, uint64_t mtime_ns, dfs_error_t *err)
{
    const dfs_put_item_t item = {
        .dest = self->key->path, .mode = 0644 | DFS_MODE_IF_NEW, .mtime_ns = mtime_ns};
    const dfs_put_options_t options = {.flags = DFS_PUT_CREATE | DFS_PUT_REPLACE |
                                                DFS_PUT_OBJECT};

    self->upload =
        dfs_upload_start (self->key->bucket->import->dfs, &item, &options, err);
    return self->upload ? 0 : err->code;
}

static int set_text (copy_t *self, const char *name, const char *text, dfs_error_t *err)
{
    return dfs_upload_xattr (self->upload, name, *text ? text : NULL, strlen (text),
                             err);
}

static int store_headers (copy_t *self, dfs_error_t *err)
{
    const s3_reply_t *reply = &self->reply;
    char *text = import_admit (self->key, reply, self->record, err);
    int rc = text ? set_text (self, HEADERS_XATTR, text, err) : err->code;

    free (text);
    if (rc == 0 && strcmp (s3_reply_header (reply, CLASS_HEADER), CLASS_REDUCED) == 0)
        rc = set_text (self, CLASS_XATTR, CLASS_REDUCED, err);
    return rc < 0 ? rc : set_text (self, ACL_XATTR, "", err);
}

static int fail_changed (dfs_error_t *err)
{
    return fail (
        err, DFS_ECHANGED,
        "it has changed at the source since the listing; run the import again");
}

/* Starts the upload when the headers of the reply have arrived. */
static int begin (copy_t *self, dfs_error_t *err)
{
    const uint64_t mtime_ns =
        stored_headers_mtime (s3_reply_header (&self->reply, STORED_MTIME));
    const char *type = s3_reply_header (&self->reply, "x-amz-checksum-type");
    const char *etag = s3_reply_header (&self->reply, "etag");
    const bool is_strong = *etag && strncmp (etag, "W/", 2) != 0;
    content_t *content = &self->content;

    reply_etag (etag, content->etag);
    if (*self->version->etag && strcmp (content->etag, self->version->etag) != 0) {
        self->recoded = !is_strong;
        return is_strong
                   ? fail_changed (err)
                   : fail (
                         err, DFS_EPROTO,
                         "the reply lacks its ETag; a proxy may be changing the data");
    }
    if (is_strong && strlen (etag) < sizeof self->validator)
        strcpy (self->validator, etag);
    /* SeaweedFS compares If-Match with the current version, not the requested one. */
    if (*self->validator && !import_source_id (self->key->bucket, self->version->id))
        self->read.if_match = self->validator;
    content->kind =
        find_checksum (&self->reply, content->checksum, sizeof content->checksum);
    content->composite =
        strchr (content->checksum, '-') ||
        (strchr (content->etag, '-') && strcmp (type, "FULL_OBJECT") != 0);
    if (content->kind != CHECKSUM_NONE && !content->composite)
        self->checksum = checksum_new (content->kind);
    self->md5 = checksum_new (CHECKSUM_MD5);
    if (self->parts)
        self->join = content_join_new (&self->joined);
    if (start_upload (self, mtime_ns != UINT64_MAX ? mtime_ns : self->version->time_ns,
                      err) < 0)
        return err->code;
    return store_headers (self, err);
}

/* Checks the headers of a later reply. A server may ignore If-Match and Range. */
static int resume (copy_t *self, dfs_error_t *err)
{
    const char *range = s3_reply_header (&self->reply, "content-range");
    char expected[32];
    const int len =
        snprintf (expected, sizeof expected, "bytes %" PRIu64 "-", self->read.offset);

    if (strcmp (s3_reply_header (&self->reply, "etag"), self->validator) != 0)
        return fail_changed (err);
    if (*range && strncmp (range, expected, (size_t)len) != 0)
        return fail (err, DFS_EPROTO,
                     "the source sent another range than the requested one");
    self->repeated = self->received - (*range ? self->read.offset : 0);
    return 0;
}

static void finish_md5 (copy_t *self, char etag[ETAG_SIZE])
{
    uint8_t sum[CHECKSUM_MAX];
    size_t len = checksum_finish (self->md5, sum);

    digest_hex (sum, len, stpcpy (etag, "\""));
    strcat (etag, "\"");
    checksum_destroy (&self->md5);
    self->md5 = checksum_new (CHECKSUM_MD5);
}

/* The parts add up to the size, which the data cannot exceed. */
static void hash_parts (copy_t *self, const uint8_t *data, size_t len)
{
    while (self->joined.n_parts < self->n_parts) {
        const content_part_t *part = &self->parts[self->joined.n_parts];
        const uint64_t left = part->size - self->part_received;
        const size_t n = len < left ? len : (size_t)left;
        char etag[ETAG_SIZE];

        checksum_update (self->md5, data, n);
        self->part_received += n;
        if (n < left)
            return;
        finish_md5 (self, etag);
        content_join_add (self->join, etag, part);
        self->part_received = 0;
        data += n;
        len -= n;
    }
}

static int store (copy_t *self, const uint8_t *data, size_t len, dfs_error_t *err)
{
    if (!self->has_data && (self->upload ? resume (self, err) : begin (self, err)) < 0)
        return err->code;
    self->has_data = true;
    const size_t skipped = len < self->repeated ? len : (size_t)self->repeated;
    self->repeated -= skipped;
    data += skipped;
    len -= skipped;
    self->recoded = len > self->version->size - self->received;
    if (self->recoded)
        return fail (err, DFS_EDAMAGED,
                     "the source sent more than its %" PRIu64 " bytes",
                     self->version->size);
    self->received += len;
    if (*self->validator && len > 0) /* a range cannot be empty */
        self->read.offset = self->received - (self->received == self->version->size);
    self->key->bucket->import->received += len;
    if (self->parts)
        hash_parts (self, data, len);
    else
        checksum_update (self->md5, data, len);
    if (self->checksum)
        checksum_update (self->checksum, data, len);
    return len > 0 ? dfs_upload_write (self->upload, data, len, err) : 0;
}

static int on_data (void *arg, const uint8_t *data, size_t len, dfs_error_t *err)
{
    copy_t *self = arg;
    int rc = store (self, data, len, &self->failure);

    return rc < 0 ? fail_from (err, rc, &self->failure) : 0;
}

/* HTTP does not reveal a cut body without a length, or a range that ends early. */
static bool is_complete (void *arg)
{
    const copy_t *self = arg;

    return self->received == self->version->size ||
           (*s3_reply_header (&self->reply, "content-length") &&
            !*s3_reply_header (&self->reply, "content-range"));
}

/* With SSE-S3 the ETag is still a digest of the data, but with other encryption it is
 * not. */
static bool has_opaque_etag (const copy_t *self)
{
    const char *encryption =
        s3_reply_header (&self->reply, "x-amz-server-side-encryption");

    return *encryption && (strcmp (encryption, "AES256") != 0 || self->checksum);
}

/* Returns 1 if a digest matches, and 0 if there is none to compare with. */
static int verify (copy_t *self, dfs_error_t *err)
{
    const char *expected = self->version->etag;
    char etag[ETAG_SIZE], text[CHECKSUM_TEXT];
    uint8_t sum[CHECKSUM_MAX];

    self->recoded = self->received != self->version->size;
    if (self->recoded)
        return fail (err, DFS_EDAMAGED,
                     "the source sent %" PRIu64 " of %" PRIu64 " bytes", self->received,
                     self->version->size);
    if (self->checksum) {
        checksum_to_base64 (sum, checksum_finish (self->checksum, sum), text);
        if (strcmp (text, self->content.checksum) != 0)
            return fail (err, DFS_EDAMAGED,
                         "the data has the checksum %s instead of %s", text,
                         self->content.checksum);
    }
    if (self->parts) {
        content_join_finish (&self->join);
        strcpy (etag, self->joined.etag);
    } else
        finish_md5 (self, etag);
    if (strcmp (etag, expected) == 0)
        return 1;
    if (!*expected || (!self->parts && strchr (expected, '-')) ||
        has_opaque_etag (self) || self->key->bucket->import->args->size_only)
        return self->checksum != NULL;
    return fail (
        err, DFS_EDAMAGED,
        "the data has the ETag %s instead of %s; if the source's ETags are not "
        "MD5 digests, use --size-only",
        etag, expected);
}

static int store_content (copy_t *self, dfs_error_t *err)
{
    content_t content = self->content;

    if (!*content.etag)
        return set_text (self, CONTENT_XATTR, "", err);
    content.parts = self->parts;
    content.n_parts = self->n_parts;
    if (strchr (content.etag,
                '-')) /* the gateway recognizes multipart objects by this */
        memset (content.upload, '0', UPLOAD_ID_SIZE - 1);
    char *text = content_format (&content);
    int rc = set_text (self, CONTENT_XATTR, text, err);
    free (text);
    return rc;
}

/* Returns the result of verify. */
static int receive (copy_t *self, dfs_error_t *err)
{
    const s3_sink_t sink = {
        .start = on_attempt, .write = on_data, .arg = self, .is_complete = is_complete};
    int rc = self->parts ? 0 : find_parts (self, err);

    self->read = request_of (self, NULL);
    *self->validator = 0;
    self->failure.code = 0;
    if (rc == 0)
        rc = import_source_read (self->key->bucket->import, &self->read, &sink,
                                 &self->reply, err);
    if (self->failure.code < 0)
        return fail_from (err, self->failure.code, &self->failure);
    if (self->reply.status == 412)
        return fail_changed (err);
    if (rc == 0) /* an empty object has not reached the sink */
        rc = store (self, (const uint8_t *)"", 0, err);
    return rc < 0 ? rc : verify (self, err);
}

/* Returns the result of verify. R2 decompresses an object unless the request accepts
 * its encoding. The first request accepts none, because servers would compress other
 * objects. */
static int download (copy_t *self, const import_marks_t *marks, dfs_error_t *err)
{
    int rc = receive (self, err);

    if (self->recoded) {
        self->encoded = true;
        rc = receive (self, err);
    }
    if (rc < 0)
        return rc;
    char text[IMPORT_RECORD_TEXT];

    import_record_format (self->record, text);
    if (store_content (self, err) < 0 || set_text (self, IMPORT_XATTR, text, err) < 0 ||
        set_text (self, TAGS_XATTR, marks->tags ? marks->tags : "", err) < 0)
        return err->code;
    return rc;
}

int import_copy (import_key_t *key, const listed_t *version,
                 const import_marks_t *marks, import_record_t *record, dfs_error_t *err)
{
    copy_t *self = memory_zalloc (sizeof *self);
    dfs_version_info_t info = {.marker = version->marker, .lock = marks->lock};

    self->key = key;
    self->version = version;
    self->record = record;
    int rc = version->marker ? start_upload (self, version->time_ns, err)
                             : download (self, marks, err);
    const bool unverified = rc == 0 && !version->marker;

    if (rc >= 0)
        rc = import_rules_pause (key->bucket, err);
    if (rc == 0) {
        if (key->bucket->dest.versioning != DFS_VERSIONING_OFF)
            strcpy (info.id, version->id);
        upload_import_version (self->upload, &info, version->time_ns);
        rc = dfs_upload_commit (&self->upload, NULL, err);
    }
    if (rc == 0)
        key->bucket->import->unverified += unverified;
    reset (self);
    free (self->parts);
    free (self);
    return rc;
}
