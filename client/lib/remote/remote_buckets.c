/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and copies the settings of tracked buckets, and lists their versions with the
 * details that a mirror needs. Any thread may call these functions. */
#include "client/lib/internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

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
    SCOPED Dfs__StatReply *reply = NULL;
    ProtobufCBinaryData paths[BUCKETS_PER_REQUEST];
    size_t covered = 0;

    n = MIN (n, BUCKETS_PER_REQUEST);
    for (size_t i = 0; i < n; i++)
        paths[i] = BYTES (buckets[i].path);
    const int rc = client_ask (dfs,
                               MESSAGE (Stat, stat, .paths = paths, .n_paths = n,
                                        NONZERO (changed_after, after),
                                        NONZERO (changed_versions, after != 0)),
                               &reply, err);
    if (rc < 0)
        return rc;
    if (reply->n_results != n)
        return fail_reply (err);
    for (; covered < n; covered++) {
        const Dfs__StatResult *result = reply->results[covered];
        if (covered > 0 && result->code == DFS_ETOOBIG) /* the reply is full */
            break;
        take_bucket (&buckets[covered], result);
    }
    return (int)covered;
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
    const bool locks = fields & DFS_BUCKET_OBJECT_LOCK && like->object_lock;
    const Dfs__Op *op =
        OP (bucket, .path = BYTES (path),
            .has_versioning = fields & DFS_BUCKET_VERSIONING && like->versioned,
            .versioning = settings->versioning, NONZERO (object_lock, locks),
            .retention = locks ? settings->retention : NULL,
            .lifecycle = fields & DFS_BUCKET_RULES ? settings->lifecycle : NULL,
            NONZERO (split_links, (fields & DFS_BUCKET_SPLIT_LINKS) != 0));

    return at_change (dfs, op, err);
}

int remote_bucket_make_directory (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    return at_change (dfs,
                      OP (mkdir, .path = BYTES (path), WITH (object, true),
                          WITH (mode, 0755 | DIR_IMPLICIT)),
                      err);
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

static int take_page (void *arg, const void *body, dfs_error_t *err)
{
    remote_page_t *page = arg;
    const Dfs__Listing *listing = body;

    (void)err;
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
    Dfs__ObjectQuery *query = MESSAGE (
        ObjectQuery, object_query, .prefix = BYTES (listing->prefix),
        .delimiter = BYTES (""), .after = BYTES (listing->below ? listing->prefix : ""),
        NONZERO (after_number, listing->below), WITH (versions, true),
        NONZERO (exact, listing->exact));
    Dfs__List *request =
        MESSAGE (List, list, .path = BYTES (listing->bucket), WITH (recursive, true),
                 WITH (limit, listing->limit), .objects = query,
                 .has_cursor = page->cursor.data != NULL, .cursor = page->cursor,
                 .has_xattr = listing->tags, .xattr = BYTES (TAGS_XATTR));
    remote_page_t next = {0};
    const int rc = client_ask_with (dfs, request, take_page, &next, err);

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
    out->version.alias = BYTES (object->alias);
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
    remote_import_t import;

    remote_import_describe (marker, &import);
    return at_change (dfs,
                      OP (commit, .path = BYTES (path), WITH (create, true),
                          WITH (replace, true), WITH (make_parents, true),
                          WITH (object, true), .imported = &import.version),
                      err);
}
