/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and copies the settings of tracked buckets, and lists their versions with the
 * details that a mirror needs. Any thread may call these functions. */
#include "client/lib/internal.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/remote/remote_version.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/features.h"
#include "msgs/path.h"

#define BUCKETS_PER_REQUEST 128

static char *text_of (ProtobufCBinaryData bytes)
{
    char *text = memory_zalloc (bytes.len + 1);

    if (bytes.len > 0)
        memcpy (text, bytes.data, bytes.len);
    return text;
}

static ProtobufCBinaryData bytes_of (const char *text)
{
    return at_path ((dfs_at_t){0, text ? text : ""});
}

/* The level in the facts is that of the time of the connection. */
bool remote_buckets_supported (dfs_t *dfs)
{
    return client_has_level (dfs, FEATURE_VERSIONS);
}

/* --- settings and changes --- */

void remote_bucket_clear (remote_bucket_t *self)
{
    for (size_t i = 0; i < self->n_changes; i++)
        free (self->changes[i].key);
    free (self->changes);
    if (self->settings)
        dfs__bucket_settings__free_unpacked (self->settings, NULL);
    *self = (remote_bucket_t){.path = self->path};
}

/* Copies SETTINGS without the length of a day, which each cluster sets for itself. */
static void take_settings (remote_bucket_t *self, const Dfs__BucketSettings *settings)
{
    Dfs__BucketSettings plain = DFS__BUCKET_SETTINGS__INIT;
    Dfs__Lifecycle rules = DFS__LIFECYCLE__INIT;

    plain.has_versioning = plain.has_object_lock = true;
    plain.versioning = settings->versioning;
    plain.object_lock = settings->object_lock;
    plain.retention = settings->retention;
    plain.lifecycle = &rules;
    if (settings->lifecycle) {
        rules.rules = settings->lifecycle->rules;
        rules.n_rules = settings->lifecycle->n_rules;
        self->day_ns = settings->lifecycle->day_ns;
    }
    uint8_t *packed = memory_zalloc (dfs__bucket_settings__get_packed_size (&plain));
    const size_t len = dfs__bucket_settings__pack (&plain, packed);
    digest_sha256 (packed, len, self->digest);
    self->settings = dfs__bucket_settings__unpack (NULL, len, packed);
    self->versioned = plain.versioning != DFS__VERSIONING__VERSIONING_OFF;
    self->object_lock = plain.object_lock;
    free (packed);
}

static void take_bucket (remote_bucket_t *self, const Dfs__StatResult *result)
{
    const Dfs__BucketSettings none = DFS__BUCKET_SETTINGS__INIT;
    const Dfs__Attr *attr = result->attr;

    self->code = result->code == 0 && !attr ? DFS_EPROTO : result->code;
    if (self->code < 0)
        return;
    self->inode = attr->inode;
    /* Notification rules name the targets of one cluster, and are not mirrored. */
    self->tracked = attr->tracked && (attr->tracked->settings->versioning ||
                                      attr->tracked->settings->lifecycle);
    take_settings (self, attr->tracked ? attr->tracked->settings : &none);
    if (attr->below)
        self->versions =
            attr->below->files + attr->below->versions + attr->below->markers;
    self->complete = result->all_changed;
    self->changes = memory_zalloc ((result->n_changed + 1) * sizeof *self->changes);
    for (size_t i = 0; i < result->n_changed; i++)
        self->changes[self->n_changes++] = (remote_change_t){
            text_of (result->changed[i]->name), result->changed[i]->inode};
}

/* Returns the number of buckets that the reply has covered, or a negative code. */
static int query_some (dfs_t *dfs, remote_bucket_t *buckets, size_t n, uint64_t after,
                       dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;
    Dfs__Stat body = DFS__STAT__INIT;
    ProtobufCBinaryData paths[BUCKETS_PER_REQUEST];
    int covered = 0;

    for (; body.n_paths < n && body.n_paths < BUCKETS_PER_REQUEST; body.n_paths++)
        paths[body.n_paths] = bytes_of (buckets[body.n_paths].path);
    body.paths = paths;
    body.has_changed_after = body.has_changed_versions = body.changed_versions =
        after != 0;
    body.changed_after = after;
    env.body_case = DFS__ENVELOPE__BODY_STAT;
    env.stat = &body;
    int rc = client_query (dfs, &env, &reply, err);
    if (rc < 0)
        return rc;
    if (reply->body_case != DFS__ENVELOPE__BODY_STAT_REPLY ||
        reply->stat_reply->n_results != body.n_paths)
        rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
    for (; rc == 0 && (size_t)covered < body.n_paths; covered++) {
        const Dfs__StatResult *result = reply->stat_reply->results[covered];
        if (covered > 0 && result->code == DFS_ETOOBIG) /* the reply is full */
            break;
        take_bucket (&buckets[covered], result);
    }
    dfs__envelope__free_unpacked (reply, NULL);
    return rc < 0 ? rc : covered;
}

int remote_buckets_query (dfs_t *dfs, remote_bucket_t *buckets, size_t n,
                          uint64_t after, dfs_error_t *err)
{
    for (size_t done = 0; done < n;) {
        const int covered = query_some (dfs, buckets + done, n - done, after, err);
        if (covered < 0)
            return covered;
        done += (size_t)covered;
    }
    return 0;
}

int remote_bucket_configure (dfs_t *dfs, const char *path, const remote_bucket_t *like,
                             int fields, dfs_error_t *err)
{
    const Dfs__BucketSettings *settings = like->settings;
    const dfs_at_t at = {0, path};
    Dfs__OpBucket body = DFS__OP_BUCKET__INIT;
    Dfs__Op op = DFS__OP__INIT;

    AT_PUT (body, path, at);
    body.has_versioning = fields & DFS_BUCKET_VERSIONING && like->versioned;
    body.versioning = settings->versioning;
    body.has_object_lock = body.object_lock =
        fields & DFS_BUCKET_OBJECT_LOCK && like->object_lock;
    body.retention = body.object_lock ? settings->retention : NULL;
    body.lifecycle = fields & DFS_BUCKET_RULES ? settings->lifecycle : NULL;
    body.has_split_links = body.split_links = (fields & DFS_BUCKET_SPLIT_LINKS) != 0;
    op.op_case = DFS__OP__OP_BUCKET;
    op.bucket = &body;
    return at_change (dfs, &op, at, NULL, err);
}

int remote_bucket_make_directory (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    const dfs_at_t at = {0, path};
    Dfs__OpMkdir body = DFS__OP_MKDIR__INIT;
    Dfs__Op op = DFS__OP__INIT;

    AT_PUT (body, path, at);
    body.has_object = body.object = body.has_mode = true;
    body.mode = 0755 | DIR_IMPLICIT;
    op.op_case = DFS__OP__OP_MKDIR;
    op.mkdir = &body;
    return at_change (dfs, &op, at, NULL, err);
}

/* --- versions --- */

static remote_object_t object_of (const Dfs__ListEntry *entry)
{
    const Dfs__Attr *attr = entry->attr;
    const Dfs__ObjectVersion *version = attr->object;
    remote_object_t out = {.key = text_of (entry->path),
                           .inode = attr->inode,
                           .size = attr->size,
                           .written_ns =
                               attr->has_written_ns ? attr->written_ns : attr->ctime_ns,
                           .mtime_ns = attr->mtime_ns,
                           .xattrs = attr->xattrs_hash,
                           .key_id = attr->key_id,
                           .mode = attr_to_entry (attr).mode,
                           .uid = attr->uid,
                           .gid = attr->gid,
                           .has_digest = attr->sha256_tree.len == sizeof out.digest,
                           .latest = !version || version->latest};

    if (out.has_digest)
        memcpy (out.digest, attr->sha256_tree.data, sizeof out.digest);
    for (size_t i = 0; i < attr->n_xattrs && !out.tags; i++)
        if (xattr_has_name (attr->xattrs[i], TAGS_XATTR))
            out.tags = text_of (attr->xattrs[i]->value);
    out.number = version ? version->number : out.written_ns;
    if (!version)
        strcpy (out.alias, "null");
    else if (version->alias.len > 0 && version->alias.len < sizeof out.alias)
        memcpy (out.alias, version->alias.data, version->alias.len);
    out.marker = version && version->marker;
    if (version && version->lock) {
        out.lock.legal_hold = version->lock->hold;
        out.lock.mode = version->lock->has_mode
                            ? (enum dfs_retention_mode)version->lock->mode
                            : DFS_RETENTION_NONE;
        out.lock.until_ns = version->lock->has_mode ? version->lock->until_ns : 0;
    }
    return out;
}

void remote_page_clear (remote_page_t *self)
{
    for (size_t i = 0; i < self->n; i++) {
        free (self->objects[i].key);
        free (self->objects[i].tags);
    }
    free (self->objects);
    free (self->cursor.data);
    *self = (remote_page_t){0};
}

static int take_page (void *arg, const Dfs__Envelope *env, dfs_error_t *err)
{
    remote_page_t *page = arg;

    if (env->body_case != DFS__ENVELOPE__BODY_LISTING)
        return fail (err, DFS_EPROTO, "unexpected reply type from broker");
    const Dfs__Listing *listing = env->listing;
    page->objects = memory_zalloc ((listing->n_entries + 1) * sizeof *page->objects);
    for (size_t i = 0; i < listing->n_entries; i++)
        if (listing->entries[i]->attr->type == DFS__FILE_TYPE__FILE_REGULAR)
            page->objects[page->n++] = object_of (listing->entries[i]);
    if (listing->has_cursor)
        page->cursor = (ProtobufCBinaryData){listing->cursor.len,
                                             (uint8_t *)text_of (listing->cursor)};
    return 0;
}

int remote_page_next (dfs_t *dfs, const remote_listing_t *listing, remote_page_t *page,
                      dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__List body = DFS__LIST__INIT;
    Dfs__ObjectQuery query = DFS__OBJECT_QUERY__INIT;
    remote_page_t next = {0};
    call_t call;

    query.prefix = bytes_of (listing->prefix);
    query.delimiter = bytes_of (NULL);
    query.after = bytes_of (listing->below ? listing->prefix : NULL);
    query.has_after_number = listing->below != 0;
    query.after_number = listing->below;
    query.has_versions = query.versions = true;
    query.has_exact = query.exact = listing->exact;
    body.path = bytes_of (listing->bucket);
    body.has_recursive = body.recursive = body.has_limit = true;
    body.limit = listing->limit;
    body.has_cursor = page->cursor.data != NULL;
    body.cursor = page->cursor;
    body.has_xattr = listing->tags;
    body.xattr = bytes_of (TAGS_XATTR);
    body.objects = &query;
    env.body_case = DFS__ENVELOPE__BODY_LIST;
    env.list = &body;
    int rc = call_begin (&call, dfs, err);
    if (rc == 0) {
        rc = call_ask (&call, &env, 0, take_page, &next, err);
        call_end (&call);
    }
    remote_page_clear (page);
    *page = next;
    return rc;
}

void remote_import_describe (const remote_object_t *object, remote_import_t *out)
{
    *out = (remote_import_t){DFS__VERSION_IMPORT__INIT, DFS__OBJECT_LOCK__INIT, NULL};
    out->version.has_number = true;
    out->version.number = object->number;
    out->version.has_alias = *object->alias != 0;
    out->version.alias = bytes_of (object->alias);
    out->version.written_ns = object->written_ns;
    out->version.has_marker = out->version.marker = object->marker;
    out->storage.has_hold = out->storage.hold = object->lock.legal_hold;
    if (object->lock.mode != DFS_RETENTION_NONE) {
        out->storage.has_mode = out->storage.has_until_ns = true;
        out->storage.mode = (Dfs__RetentionMode)object->lock.mode;
        out->storage.until_ns = object->lock.until_ns;
    }
    out->lock = out->storage.has_mode || out->storage.hold ? &out->storage : NULL;
}

int remote_marker_import (dfs_t *dfs, const char *path, const remote_object_t *marker,
                          dfs_error_t *err)
{
    Dfs__OpCommit body = DFS__OP_COMMIT__INIT;
    Dfs__Op op = DFS__OP__INIT;
    remote_import_t import;

    remote_import_describe (marker, &import);
    body.path = bytes_of (path);
    body.has_create = body.create = body.has_replace = body.replace = true;
    body.has_make_parents = body.make_parents = body.has_object = body.object = true;
    body.imported = &import.version;
    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = &body;
    return at_change (dfs, &op, (dfs_at_t){0, path}, NULL, err);
}
