/* SPDX-License-Identifier: MPL-2.0 */
/* Implements CopyObject, and the lookup of a copy source. A copy is retried if its
 * source or target changes concurrently. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/objects/copy.h"
#include "client/gateway/http/access_log.h"
#include "client/gateway/s3/objects/operations.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/request/permit.h"
#include "client/gateway/s3/storage/assemble.h"
#include "client/gateway/s3/storage/encryption.h"
#include "client/gateway/s3/storage/headers.h"
#include "client/gateway/s3/storage/ingest.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/storage/versions.h"
#include "common/clock.h"
#include "common/memory.h"
#include "msgs/key_path.h"

/* Parses x-amz-copy-source, which is "/bucket/key" in percent-encoding. */
static bool read_source (const s3_t *s3, char **bucket, char **key)
{
    const char *text = head_field (s3->head, "x-amz-copy-source");
    char *path = url_decode (text, strcspn (text, "?"), false);
    char *from = path && *path == '/' ? path + 1 : path;
    char *slash = from ? strchr (from, '/') : NULL;
    s3_decode_key (s3, slash ? slash + 1 : NULL);
    bool good =
        slash && slash > from && slash[1] && strlen (slash + 1) <= OBJECT_KEY_MAX;
    if (good) {
        *bucket = memory_strndup (from, (size_t)(slash - from));
        *key = memory_strdup (slash + 1);
    }
    free (path);
    return good;
}

/* Reads the query of x-amz-copy-source, which can only name a version. */
static bool read_source_id (s3_t *s3)
{
    static const char name[] = "?versionId=";
    const char *query = strchr (head_field (s3->head, "x-amz-copy-source"), '?');

    if (!query || s3->source_id)
        return true;
    if (strncmp (query, name, strlen (name)) != 0 || strchr (query, '&'))
        return false;
    query += strlen (name);
    s3->source_id = *query ? url_decode (query, strlen (query), false) : NULL;
    return s3->source_id != NULL;
}

static const failure_t *load_source (s3_t *s3, dfs_t *dfs, object_t *from)
{
    dfs_error_t err = {0};
    bool unchanged;

    if (object_resolve (dfs, from, &err) < 0)
        return from->version.marker
                   ? &FAILURE_COPY_OF_MARKER
                   : failure_from_error (&err, from->id ? &FAILURE_NO_VERSION
                                                        : &FAILURE_NO_KEY);
    const failure_t *failure = object_load (dfs, from, NULL);
    if (!failure)
        failure =
            headers_check_conditions (s3->head, "x-amz-copy-source-", from, &unchanged);
    return !failure && unchanged ? &FAILURE_PRECONDITION : failure;
}

const failure_t *copy_find_source (s3_t *s3, dfs_t *dfs, object_t *from)
{
    char *bucket = NULL, *key = NULL;
    if (!read_source_id (s3) || !read_source (s3, &bucket, &key))
        return &FAILURE_INVALID_ARGUMENT;
    char *path = s3_path_join (s3, bucket, key);
    access_log_set (s3->request, ACCESS_FROM, path);
    free (path);
    const failure_t *failure =
        !s3_is_bucket_name (bucket) ? &FAILURE_NO_BUCKET
        : !s3_key_in_scope (s3, bucket, key)
            ? &FAILURE_ACCESS_DENIED
            : permit_operation (s3, "GetObject", bucket, key, s3->source_id);
    if (!failure) {
        object_init (s3, bucket, key, from);
        from->id = s3->source_id;
        failure = load_source (s3, dfs, from);
    }
    if (!failure &&
        strcmp (stored_headers_type (key), stored_headers_type (s3->key)) != 0)
        stored_headers_add_type (&from->metadata.text[METADATA_HEADERS], key);
    free (bucket);
    free (key);
    return failure;
}

void copy_add_source_id (s3_t *s3, const object_t *from)
{
    if (*from->version.id && !reply_status (s3->request))
        reply_field (s3->request, "x-amz-copy-source-version-id", "%s",
                     from->version.id);
}

void copy_reply (s3_t *s3, const char *element, const object_t *object)
{
    const content_t *content = &object->content;
    xml_t *xml = xml_new ();
    encryption_add_header (s3, object->encrypted);
    xml_open (xml, element, XML_S3_NAMESPACE);
    xml_time (xml, "LastModified", object->written_ns);
    xml_text (xml, "ETag", content->etag);
    if (content->kind != CHECKSUM_NONE)
        xml_text (xml, checksum_element (content->kind), content->checksum);
    xml_reply (s3->request, 200, &xml);
}

uint64_t copy_required_version (const s3_t *s3, const object_t *from)
{
    static const char *const conditions[] = {
        "x-amz-copy-source-if-match", "x-amz-copy-source-if-none-match",
        "x-amz-copy-source-if-modified-since", "x-amz-copy-source-if-unmodified-since"};

    for (size_t i = 0; i < sizeof conditions / sizeof conditions[0]; i++)
        if (head_field (s3->head, conditions[i]))
            return from->st.version;
    return *from->version.id ? from->st.version : 0;
}

/* --- CopyObject --- */

typedef struct object_copy {
    s3_t *s3;
    object_t from, to;
    metadata_t given; /* from the request */
    bool new_headers, new_tags;
    enum checksum_kind kind; /* the checksum that the request asks for */
    dfs_object_lock_t lock;
    object_t created; /* the facts for the reply */
} object_copy_t;

static const failure_t *read_directive (const s3_t *s3, const char *name, bool *replace)
{
    const char *value = head_field (s3->head, name);

    *replace = value && strcasecmp (value, "REPLACE") == 0;
    return !value || *replace || strcasecmp (value, "COPY") == 0
               ? NULL
               : &FAILURE_INVALID_ARGUMENT;
}

static const failure_t *read_request (object_copy_t *self)
{
    const char *algorithm = head_field (self->s3->head, "x-amz-checksum-algorithm");
    const failure_t *failure =
        read_directive (self->s3, "x-amz-metadata-directive", &self->new_headers);

    if (!failure)
        failure = read_directive (self->s3, "x-amz-tagging-directive", &self->new_tags);
    if (!failure)
        failure = versions_read_lock (self->s3, &self->lock);
    if (algorithm &&
        (self->kind = checksum_from_algorithm (algorithm)) == CHECKSUM_NONE)
        return &FAILURE_CHECKSUM_KIND;
    return failure ? failure : metadata_from_request (self->s3, &self->given);
}

static int add_to_checksum (const void *data, size_t len, void *checksum,
                            dfs_error_t *err)
{
    (void)err;
    checksum_update (checksum, data, len);
    return 0;
}

/* Gives the copy a checksum of the kind that the request asks for. */
static int make_checksum (object_copy_t *self, dfs_error_t *err)
{
    content_t *content = &self->from.content;
    uint8_t raw[CHECKSUM_MAX];

    if (self->kind == CHECKSUM_NONE ||
        (content->kind == self->kind && !content->composite))
        return 0;
    checksum_t *checksum = checksum_new (self->kind);
    int rc = self->from.st.type == DFS_FILE
                 ? assemble_read (self->s3, (dfs_at_t){self->from.st.inode, ""},
                                  add_to_checksum, checksum, err)
                 : 0;
    checksum_to_base64 (raw, checksum_finish (checksum, raw), content->checksum);
    checksum_destroy (&checksum);
    for (size_t i = 0; i < content->n_parts; i++)
        *content->parts[i].checksum = 0;
    content->kind = self->kind;
    content->composite = false;
    content->known = true;
    return rc;
}

/* Fails if the source has changed, because the conditions and the ETag belong to the
 * version that copy_find_source loaded. */
static int check_source (void *arg, dfs_error_t *err)
{
    const object_copy_t *self = arg;
    dfs_attr_t attr;
    int rc = dfs_at_stat (self->s3->dfs, (dfs_at_t){self->from.st.inode, ""}, false,
                          &attr, err);

    return rc == 0 && attr.version != self->from.st.version
               ? fail (err, DFS_ESTALE,
                       "the source object was replaced during the copy")
               : rc;
}

int copy_rewrite_part (s3_t *s3, const object_t *from, const char *path,
                       dfs_error_t *err)
{
    const dfs_at_t source = {from->st.inode, ""};
    object_copy_t copy = {.s3 = s3, .from = *from};
    assembly_t assembly = {
        .path = path,
        .options = {.flags = DFS_PUT_CREATE | DFS_PUT_REPLACE, .mtime_ns = UINT64_MAX},
        .metadata = &copy.given,
        .content = from->content.known ? &from->content : NULL,
        .sources = &source,
        .n = 1,
        .before_commit = check_source,
        .arg = &copy,
        .rewrite = true};

    return assemble (s3, &assembly, err);
}

/* A lookup could return the ETag of a later upload. */
static void describe_created (const assembly_t *assembly, object_t *created)
{
    char *text = assembly->content ? content_format (assembly->content) : NULL;

    content_parse (text ? text : "", assembly->result.size, assembly->result.version, 0,
                   &created->content);
    created->st.version = assembly->result.version;
    created->version = assembly->version;
    created->encrypted = assembly->key_id != 0;
    free (text);
}

static int store_copy (object_copy_t *self, backend_put_options_t options,
                       dfs_error_t *err)
{
    const object_t *from = &self->from;
    const dfs_at_t source = {from->st.inode, ""};
    const bool has_bytes = from->st.type == DFS_FILE;
    metadata_t metadata = self->given;

    if (!self->new_headers)
        metadata.text[METADATA_HEADERS] = from->metadata.text[METADATA_HEADERS];
    if (!self->new_tags)
        metadata.text[METADATA_TAGS] = from->metadata.text[METADATA_TAGS];
    if (!has_bytes && ingest_is_folder (&self->to, &options)) {
        content_parse ("", 0, 0, 0, &self->created.content);
        return ingest_folder (self->s3->dfs, self->to.path, &metadata, err);
    }
    headers_read_mtime (self->s3->head, &options);
    if (!self->new_headers || options.mtime_ns == UINT64_MAX)
        options.mtime_ns = from->st.mtime_ns;
    options.mode = has_bytes ? from->st.mode & 0777 : 0;
    if (from->st.inode == self->to.st.inode) /* must not undo a newer upload */
        options.if_version = from->st.version;
    self->from.content.known |= !has_bytes; /* a directory has the ETag of no data */
    int rc = make_checksum (self, err);
    assembly_t assembly = {.path = self->to.data_path,
                           .options = options,
                           .metadata = &metadata,
                           .content = from->content.known ? &from->content : NULL,
                           .sources = &source,
                           .n = has_bytes,
                           .before_commit = has_bytes ? check_source : NULL,
                           .arg = self};
    if (rc == 0)
        rc = assemble (self->s3, &assembly, err);
    if (rc == 0)
        describe_created (&assembly, &self->created);
    return rc;
}

/* Returns FAILURE_CHANGED if the source or the target has changed since it was read. */
static const failure_t *copy_once (object_copy_t *self)
{
    s3_t *s3 = self->s3;
    backend_put_options_t options = {.lock = self->lock, .event = DFS_OBJECT_COPIED};
    dfs_error_t err = {0};
    const failure_t *failure = copy_find_source (s3, s3->dfs, &self->from);

    object_init (s3, s3->bucket, s3->key, &self->to);
    if (failure || (failure = headers_find_target (s3, s3->dfs, &self->to, &options)))
        return failure;
    if (strcmp (self->from.path, self->to.path) == 0 && !self->new_headers &&
        self->kind == CHECKSUM_NONE && !head_field (s3->head, CLASS_HEADER) &&
        !(self->from.id && *self->from.version.id) && !versions_is_locked (&self->lock))
        return &FAILURE_COPY_TO_ITSELF;
    const int rc = store_copy (self, options, &err);
    if (rc == 0)
        copy_add_source_id (s3, &self->from);
    return rc == 0 ? NULL
           : rc == DFS_EEXIST || rc == DFS_ECONFLICT
               ? &FAILURE_CHANGED
               : versions_lock_failure (s3, &self->lock, &err, &FAILURE_NO_BUCKET);
}

/* The copy has succeeded even if it can no longer be found, so the gateway's clock then
 * supplies its time. */
static uint64_t time_of_copy (const object_copy_t *self)
{
    object_t found = {0};
    const bool same = !object_read (self->s3, self->s3->dfs, &found, NULL) &&
                      (found.st.type == DFS_DIRECTORY ||
                       found.st.version == self->created.st.version);
    const uint64_t written_ns = same ? found.written_ns : clock_wall ();

    object_clear (&found);
    return written_ns;
}

const failure_t *s3_copy (s3_t *s3)
{
    object_copy_t copy = {.s3 = s3};
    const failure_t *failure = read_request (&copy);

    for (int i = 0; i == 0 ? !failure : failure == &FAILURE_CHANGED && i < COPY_TRIES;
         i++) {
        failure = copy_once (&copy);
        object_clear (&copy.from);
        object_clear (&copy.to);
    }
    if (!failure) {
        copy.created.written_ns = time_of_copy (&copy);
        versions_add_created (s3, &copy.created.version);
        copy_reply (s3, "CopyObjectResult", &copy.created);
    }
    object_clear (&copy.created);
    metadata_clear (&copy.given);
    return failure;
}
