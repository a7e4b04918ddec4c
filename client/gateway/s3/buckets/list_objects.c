/* SPDX-License-Identifier: MPL-2.0 */
/* Implements ListObjects, ListObjectsV2 and ListObjectVersions, which run on the
 * request's thread. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/buckets/key_walk.h"
#include "client/gateway/s3/buckets/operations.h"
#include "client/gateway/s3/protocol/key_escape.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/request/permit.h"
#include "client/gateway/s3/storage/metadata.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/storage/versions.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/key_path.h"

#define PAGE_MAX 1000 /* keys in one reply */

/* A continuation token is the last key of the previous page, in hexadecimal. */
#define TOKEN_MAX (2 * OBJECT_KEY_MAX)

typedef struct list {
    s3_t *s3;
    bool encode; /* URL-encode the keys */
    bool owner;
    bool metadata; /* MinIO's extension: add the headers and tags of each object */
    const failure_t *failure; /* of reading them */
    xml_t *xml;
    key_walk_query_t query;
    char last[OBJECT_KEY_MAX + 1];         /* the last key or common prefix */
    char position[DFS_VERSION_ID_MAX + 1]; /* of its last version */
    char **commons;
    size_t n, n_commons;
} list_t;

static void put_key (const list_t *self, const char *key)
{
    char *text = key_escape_encode (key, !self->encode);
    const char *shown = text ? text : key;
    char *encoded = self->encode ? url_encode (shown, true) : NULL;

    xml_put_text (self->xml, encoded ? encoded : shown);
    free (encoded);
    free (text);
}

static void write_key (const list_t *self, const char *name, const char *key)
{
    xml_open (self->xml, name, NULL);
    put_key (self, key);
    xml_close (self->xml, name);
}

static void write_fields (const list_t *self, const key_walk_item_t *object)
{
    xml_t *xml = self->xml;
    XML_PUT (xml, "<Key>");
    put_key (self, object->key);
    XML_PUT (xml, "</Key><LastModified>");
    xml_put_time (xml, object->written_ns);
    XML_PUT (xml, "</LastModified>");
    if (self->owner)
        xml_owner (xml, "Owner");
    if (object->version && object->version->marker)
        return;
    /* An ETag has only hexadecimal digits and hyphens between its quotes
     * (content_etag), so it needs no escaping. */
    XML_PUT (xml, "<ETag>&quot;");
    xml_put (xml, object->etag + 1, strlen (object->etag) - 2);
    XML_PUT (xml, "&quot;</ETag><Size>");
    xml_put_number (xml, object->size);
    if (object->reduced)
        XML_PUT (xml, "</Size><StorageClass>" CLASS_REDUCED "</StorageClass>");
    else
        XML_PUT (xml, "</Size><StorageClass>" CLASS_STANDARD "</StorageClass>");
}

static const failure_t *read_object (const s3_t *s3, const char *key, object_t *object)
{
    dfs_error_t err = {0};
    const failure_t *failure =
        permit_operation (s3, "GetObject", s3->bucket, key, object->id);

    if (!failure && object_resolve (s3->dfs, object, &err) < 0)
        return failure_from_error (&err, &FAILURE_NO_KEY);
    if (failure || (failure = object_load (s3->dfs, object, NULL)))
        return failure;
    failure = permit_operation (s3, "GetObjectTagging", s3->bucket, key, object->id);
    if (failure)
        *object->metadata.text[METADATA_TAGS] = 0;
    return failure == &FAILURE_ACCESS_DENIED ? NULL : failure;
}

/* The permission to list a key does not include its metadata, so each object is read
 * separately. It may have changed since the listing, so all fields come from that read.
 */
static void write_object (list_t *self, const key_walk_item_t *listed)
{
    if (!self->metadata || self->failure) {
        write_fields (self, listed);
        return;
    }
    const s3_t *s3 = self->s3;
    key_walk_item_t item = *listed;
    object_t object;

    object_init (s3, s3->bucket, item.key, &object);
    object.id = item.version && *item.version->id ? item.version->id : NULL;
    const failure_t *failure = read_object (s3, item.key, &object);
    if (!failure) {
        item.etag = object.content.etag;
        item.size = object.st.type == DFS_FILE ? object.st.size : 0;
        item.written_ns = object.written_ns;
        item.reduced = *object.metadata.text[METADATA_CLASS];
    }
    write_fields (self, &item);
    if (!failure)
        metadata_add_elements (self->xml, item.key, &object.metadata);
    else if (failure->status != 403 && failure->status != 404)
        self->failure = failure;
    object_clear (&object);
}

static void write_version (list_t *self, const key_walk_item_t *object)
{
    const dfs_version_info_t *version = object->version;
    const char *element = version && version->marker ? "DeleteMarker" : "Version";

    strcpy (self->position, version ? version->position : VERSION_NULL);
    xml_open (self->xml, element, NULL);
    xml_text (self->xml, "VersionId",
              version && *version->id ? version->id : VERSION_NULL);
    xml_text (self->xml, "IsLatest", !version || version->latest ? "true" : "false");
    write_object (self, object);
    xml_close (self->xml, element);
}

/* Amazon lists the objects before the common prefixes, so the prefixes are collected
 * for the end. */
static void add_item (const key_walk_item_t *object, void *arg)
{
    list_t *self = arg;
    strcpy (self->last, object->key);
    self->n++;
    if (object->common) {
        self->commons[self->n_commons] = memory_strdup (object->key);
        self->n_commons++;
        *self->position = 0;
    } else if (self->query.versions)
        write_version (self, object);
    else {
        XML_PUT (self->xml, "<Contents>");
        write_object (self, object);
        XML_PUT (self->xml, "</Contents>");
    }
}

/* Parses the parameters that the three operations share, and begins the reply. */
static const failure_t *begin (list_t *self, s3_t *s3, const char *element)
{
    const char *encoding = s3_query (s3, "encoding-type"),
               *metadata = s3_query (s3, "metadata");
    const char *prefix = s3_query (s3, "prefix"),
               *delimiter = s3_query (s3, "delimiter");
    long max = s3_query_number (s3, "max-keys", PAGE_MAX, INT32_MAX);
    if (max < 0 || (encoding && *encoding && strcasecmp (encoding, "url") != 0))
        return &FAILURE_INVALID_ARGUMENT;
    *self = (list_t){.s3 = s3,
                     .encode = encoding && *encoding,
                     .metadata =
                         metadata && strcmp (metadata, "true") == 0 && !s3->anonymous,
                     .query = {.bucket = s3->bucket,
                               .prefix = prefix ? prefix : "",
                               .delimiter = delimiter ? delimiter : "",
                               .after = "",
                               .max = max < PAGE_MAX ? (size_t)max : PAGE_MAX,
                               .each = add_item}};
    if (strlen (self->query.prefix) > OBJECT_KEY_MAX ||
        strlen (self->query.delimiter) > OBJECT_KEY_MAX)
        return &FAILURE_INVALID_ARGUMENT;
    const failure_t *refusal = s3_check_prefix (s3, self->query.prefix);
    if (refusal)
        return refusal;
    self->commons = memory_calloc (PAGE_MAX, sizeof *self->commons);
    self->xml = xml_new ();
    xml_open (self->xml, element, XML_S3_NAMESPACE);
    xml_text (self->xml, "Name", s3->bucket);
    if (s3_query (s3, "list-type") || s3_query (s3, "versions"))
        write_key (self, "Prefix", self->query.prefix);
    else /* ListObjects does not URL-encode this element */
        xml_key (self->xml, "Prefix", self->query.prefix);
    if (*self->query.delimiter)
        write_key (self, "Delimiter", self->query.delimiter);
    xml_number (self->xml, "MaxKeys", (uint64_t)max);
    if (self->encode)
        xml_text (self->xml, "EncodingType", "url");
    return NULL;
}

static const failure_t *run (list_t *self, bool *more)
{
    dfs_error_t err = {0};
    dfs_t *dfs = self->s3->dfs;
    self->query.arg = self;
    int rc = key_walk (self->s3, dfs, &self->query, more, &err);
    xml_text (self->xml, "IsTruncated", *more ? "true" : "false");
    if (rc == DFS_EINVAL && self->query.after_id)
        return s3_refuse (self->s3, &FAILURE_INVALID_ARGUMENT,
                          "The version-id-marker names no version. Use the "
                          "NextVersionIdMarker of the previous page.");
    return rc < 0 ? failure_from_error (&err, &FAILURE_NO_BUCKET) : self->failure;
}

static const failure_t *end (list_t *self, const failure_t *failure)
{
    for (size_t i = 0; i < self->n_commons; i++) {
        xml_open (self->xml, "CommonPrefixes", NULL);
        write_key (self, "Prefix", self->commons[i]);
        xml_close (self->xml, "CommonPrefixes");
        free (self->commons[i]);
    }
    free (self->commons);
    if (!failure && self->xml)
        xml_reply (self->s3->request, 200, &self->xml);
    xml_destroy (&self->xml);
    return failure;
}

const failure_t *s3_list_objects (s3_t *s3)
{
    list_t list = {0};
    bool more = false;
    const char *marker = s3_query (s3, "marker");
    const failure_t *failure = begin (&list, s3, "ListBucketResult");
    if (!failure) {
        list.owner = true;
        list.query.after = marker ? marker : "";
        write_key (&list, "Marker", list.query.after);
        failure = run (&list, &more);
        if (more && *list.query.delimiter)
            write_key (&list, "NextMarker", list.last);
    }
    return end (&list, failure);
}

/* Decodes a continuation token into KEY. Returns false if the token is invalid. */
static bool read_token (const char *token, char key[OBJECT_KEY_MAX + 1])
{
    size_t len = strlen (token);
    if (len > TOKEN_MAX || len % 2 || digest_unhex (token, (uint8_t *)key, len / 2) < 0)
        return false;
    key[len / 2] = 0;
    return true;
}

const failure_t *s3_list_objects_v2 (s3_t *s3)
{
    list_t list = {0};
    bool more = false;
    char key[OBJECT_KEY_MAX + 1], token[TOKEN_MAX + 1];
    const char *given = s3_query (s3, "continuation-token");
    const char *after = s3_query (s3, "start-after"),
               *owner = s3_query (s3, "fetch-owner");
    if (given && !read_token (given, key))
        return &FAILURE_TOKEN;
    const failure_t *failure = begin (&list, s3, "ListBucketResult");
    if (!failure) {
        list.owner = owner && strcmp (owner, "true") == 0;
        list.query.after = given ? key : after ? after : "";
        if (after)
            write_key (&list, "StartAfter", after);
        if (given)
            xml_text (list.xml, "ContinuationToken", given);
        failure = run (&list, &more);
        xml_number (list.xml, "KeyCount", list.n);
        if (more) {
            digest_hex ((const uint8_t *)list.last, strlen (list.last), token);
            xml_text (list.xml, "NextContinuationToken", token);
        }
    }
    return end (&list, failure);
}

const failure_t *s3_list_versions (s3_t *s3)
{
    list_t list = {0};
    bool more = false;
    const char *marker = s3_query (s3, "key-marker"),
               *id = s3_query (s3, "version-id-marker");
    if (id && *id && (!marker || !*marker || strlen (id) > DFS_VERSION_ID_MAX))
        return s3_refuse (
            s3, &FAILURE_INVALID_ARGUMENT,
            "version-id-marker must be a version ID, and needs a key-marker.");
    const failure_t *failure = begin (&list, s3, "ListVersionsResult");
    if (!failure) {
        list.owner = list.query.versions = true;
        list.query.after_id = id && *id ? id : NULL;
        list.query.after = marker ? marker : "";
        write_key (&list, "KeyMarker", list.query.after);
        xml_text (list.xml, "VersionIdMarker", id ? id : "");
        failure = run (&list, &more);
        if (more)
            write_key (&list, "NextKeyMarker", list.last);
        if (more && *list.position)
            xml_text (list.xml, "NextVersionIdMarker", list.position);
    }
    return end (&list, failure);
}
