/* SPDX-License-Identifier: MPL-2.0 */
/* One request fetches the handles, the extents and the inline data of a batch of
 * files. */
#include "client/lib/remote/remote_version.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/keys/content_xattrs.h"
#include "client/lib/keys/plain_xattrs.h"
#include "client/lib/remote/remote_keys.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "common/bytes.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/version_id.h"

#define ORIGIN_XATTR "content.origin"
/* A file can have 64 KiB of attributes, and encryption makes some of them longer. */
#define ORIGIN_MAX_OTHERS ((size_t)63 * 1024)

/* --- fetching metadata --- */

void version_clear (version_t *self)
{
    xattr_set_clear (&self->xattrs);
    extents_clear (&self->extents);
    message_free (&self->key);
}

static int parse_version (dfs_t *dfs, version_t *self, const Dfs__OpenResult *result,
                          dfs_error_t *err)
{
    const Dfs__Attr *attr = result->attr;

    if (self->object && !self->displaced &&
        (result->code == DFS_ENOENT ||
         (attr && attr->object && attr->object->number != self->object->number))) {
        self->displaced = true;
        return 0;
    }
    self->displaced = false;
    if (result->code < 0)
        return fail (err, result->code, "%.400s",
                     result->text ? result->text : dfs_error_text (result->code));
    if (!attr || !result->has_handle || result->handle.len > sizeof self->at.handle)
        return fail (err, DFS_EPROTO, "the broker's reply has no valid file handle");
    if (attr->type != DFS__FILE_TYPE__FILE_REGULAR)
        return fail (err, DFS_EINVAL, "no longer a regular file");
    memcpy (self->at.handle, result->handle.data, result->handle.len);
    self->at.handle_len = result->handle.len;
    if (dirkeys_check_path (dfs->keys, self->path, attr->key_id, err) < 0)
        return err->code;
    dirkeys_accept (dfs->keys, self->path, attr->key_id, result->key, &self->no_key);
    if (result->key && result->key->key->id == attr->key_id)
        self->key = remote_key_copy (result->key->key);
    self->at.key_id = attr->key_id;
    self->at.size = attr->size;
    self->at.layout = attr_layout (attr);
    self->mode = attr_to_entry (attr).mode;
    self->mtime_ns = attr->mtime_ns;
    self->set.has_uid = attr->has_uid;
    self->set.uid = attr->uid;
    self->set.has_gid = attr->has_gid;
    self->set.gid = attr->gid;
    self->xattrs = xattr_set_from_attr (attr);
    const Dfs__Xattr *origin = xattr_set_find (&self->xattrs, ORIGIN_XATTR);
    if (origin && !attr->key_id && origin->value.len == sizeof self->origin)
        memcpy (self->origin, origin->value.data, sizeof self->origin);
    return extents_add (&self->extents, result->extents, result->n_extents,
                        result->inline_, result->n_inline_,
                        result->has_more && result->more, err);
}

typedef struct open_request {
    dfs_t *dfs;
    version_t *versions;
    size_t n, received;
} open_request_t;

static int on_opened (void *arg, const void *body, dfs_error_t *err)
{
    open_request_t *self = arg;
    const Dfs__Opened *reply = body;
    size_t had = self->received;

    for (size_t i = 0; i < reply->n_results && self->received < self->n; i++) {
        version_t *version = &self->versions[self->received++];
        version->code =
            parse_version (self->dfs, version, reply->results[i], &version->error);
    }
    return self->received > had
               ? 0
               : fail (err, DFS_EPROTO, "the broker's reply contains no results");
}

/* Fetches the extents after the first page, and checks that they cover the file. */
static void fetch_other_extents (dfs_t *dfs, version_t *self)
{
    while (self->code == 0 && self->extents.more && !self->first_page_only) {
        size_t had = self->extents.n;
        self->code = file_fetch_extents (dfs, &self->at, extents_end (&self->extents),
                                         &self->extents, &self->error);
        if (self->code == 0 && self->extents.n == had)
            self->code =
                fail (&self->error, DFS_EPROTO,
                      "the broker's extent list ends before the end of the file");
    }
    if (self->code == 0 && !self->extents.more &&
        extents_end (&self->extents) != self->at.size)
        self->code = fail (&self->error, DFS_EPROTO,
                           "the broker's extent list does not match the file size");
}

ProtobufCBinaryData remote_object_id (const remote_object_t *object, char out[17])
{
    if (strcmp (object->alias, VERSION_NULL) == 0)
        strcpy (out, VERSION_NULL);
    else
        snprintf (out, 17, "%016" PRIx64, object->number);
    return at_path ((dfs_at_t){0, out});
}

/* A request can name only one version ID, so object versions are opened by inode. Only
 * a displaced one, of which there is one in each request, is opened by its ID. */
static int open_some (call_t *call, version_t *versions, size_t n, dfs_error_t *err)
{
    Dfs__Open body = DFS__OPEN__INIT;
    ProtobufCBinaryData paths[REMOTE_COPY_MAX_FILES];
    uint64_t bases[REMOTE_COPY_MAX_FILES];
    open_request_t request = {.dfs = call->dfs, .versions = versions, .n = n};
    const bool by_id = n > 0 && versions->displaced;
    const bool by_inode = n > 0 && versions->object && !by_id;
    char id[17];
    int rc = 0;

    for (size_t i = 0; i < n; i++) {
        bases[i] = by_inode ? versions[i].object->inode : 0;
        paths[i] = at_path ((dfs_at_t){0, by_inode ? "" : versions[i].path});
        dfs__op_setattr__init (&versions[i].set);
    }
    body.has_xattrs = body.xattrs = true;
    body.has_version_id = by_id;
    if (by_id)
        body.version_id = remote_object_id (versions->object, id);
    /* A reply may cover only some of the paths. */
    while (rc == 0 && request.received < n) {
        body.paths = paths + request.received;
        body.n_paths = n - request.received;
        body.path_bases = bases + request.received;
        body.n_path_bases = by_inode ? body.n_paths : 0;
        rc = call_ask (call, &body, on_opened, &request, err);
    }
    return rc;
}

int versions_open (dfs_t *dfs, version_t *versions, size_t n, dfs_error_t *err)
{
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = dirkeys_refresh (dfs->keys, err);
    if (rc == 0)
        rc = open_some (&call, versions, n, err);
    for (size_t i = 0; rc == 0 && i < n; i++)
        if (versions[i].displaced)
            rc = open_some (&call, &versions[i], 1, err);
    call_end (&call);
    for (size_t i = 0; rc == 0 && i < n; i++)
        fetch_other_extents (dfs, &versions[i]);
    return rc;
}

/* --- extended attributes --- */

static bool is_origin (const Dfs__Xattr *xattr)
{
    return xattr_has_name (xattr, ORIGIN_XATTR);
}

int version_decrypt (version_t *self, dfs_t *dfs, dfs_error_t *err)
{
    if (self->no_key.code < 0)
        return fail_from (err, self->no_key.code, &self->no_key);
    for (size_t i = self->xattrs.n; !self->decrypted && i-- > 0;) {
        Dfs__Xattr *xattr = self->xattrs.list[i];
        ProtobufCBinaryData value;
        int rc = content_xattr_decrypt (dfs->keys, self->at.key_id, xattr, &value, err);
        if (rc < 0)
            return rc;
        free (xattr->value.data);
        xattr->value = value;
        if (!is_origin (xattr))
            continue;
        if (self->at.key_id && value.len == sizeof self->origin)
            memcpy (self->origin, value.data, value.len);
        xattr_set_remove (&self->xattrs, i);
    }
    self->decrypted = true;
    return 0;
}

static void hash_extents (const extents_t *extents, uint8_t out[32])
{
    enum { ROW = 48 };
    uint8_t *rows = memory_zalloc (extents->n * ROW + 1);

    for (size_t i = 0; i < extents->n; i++) {
        put_le64 (rows + i * ROW, extents->list[i].length);
        put_le64 (rows + i * ROW + 8, extents->list[i].chunk_offset);
        memcpy (rows + i * ROW + 16, extents->list[i].digest, 32);
    }
    digest_sha256 (rows, extents->n * ROW, out);
    free (rows);
}

void version_add_origin (version_t *self)
{
    uint8_t hash[32];
    size_t bytes = 0;

    xattr_set_drop (&self->xattrs, is_origin);
    for (size_t i = 0; i < self->xattrs.n; i++)
        bytes += self->xattrs.list[i]->name.len + self->xattrs.list[i]->value.len;
    if (bytes > ORIGIN_MAX_OTHERS)
        return;
    hash_extents (&self->extents, hash);
    xattr_set_ensure (&self->xattrs, ORIGIN_XATTR, hash, sizeof hash);
}

int version_copy_attributes (const version_t *source, dfs_t *to, const version_t *dest,
                             const write_key_t *key, dfs_error_t *err)
{
    const dfs_at_t at = {0, dest->path};
    Dfs__OpSetattr set = source->set;
    xattr_set_t changes = xattr_set_diff_renewed (&source->xattrs, &dest->xattrs, NULL);
    arena_t *arena = arena_new (SIZE_MAX);
    char id[17];

    AT_PUT (set, path, at);
    set.has_version_id = dest->object != NULL;
    if (dest->object)
        set.version_id = remote_object_id (dest->object, id);
    set.xattrs = changes.list;
    set.n_xattrs = changes.n;
    set.has_mode = set.has_mtime_ns = true;
    set.mode = source->mode;
    set.mtime_ns = source->mtime_ns;
    Dfs__OpSetattr *sent = key ? plain_xattrs_encrypt (&set, key, arena) : &set;
    const int rc = at_change (to, OP_OF (setattr, sent), err);
    arena_destroy (&arena);
    xattr_set_clear (&changes);
    return rc;
}

/* --- comparing --- */

/* Advances *I past the consecutive holes that start there. Returns their total
 * length. */
static uint64_t skip_hole (const extents_t *extents, size_t *i)
{
    uint64_t length = 0;

    for (; *i < extents->n && extents->list[*i].kind == EXTENT_HOLE; ++*i)
        length += extents->list[*i].length;
    return length;
}

bool version_splits_chunks (const version_t *self)
{
    for (size_t i = 0; !self->at.key_id && i < self->extents.n; i++) {
        const extent_t *extent = &self->extents.list[i];
        if (extent->kind != EXTENT_HOLE && extent->chunk_length != extent->length)
            return true;
    }
    return false;
}

/* Compares lengths and digests, but not kinds, because inline data in one cluster may
 * be a chunk in the other. */
static bool same_extents (const extents_t *source, const extents_t *dest)
{
    size_t i = 0, k = 0;

    for (;; i++, k++) {
        if (skip_hole (source, &i) != skip_hole (dest, &k))
            return false;
        if (i == source->n || k == dest->n)
            return i == source->n && k == dest->n;
        const extent_t *a = &source->list[i], *b = &dest->list[k];
        if (a->length != b->length || a->chunk_offset != b->chunk_offset ||
            memcmp (a->digest, b->digest, 32) != 0)
            return false;
    }
}

static bool is_copy_of (const version_t *copy, const version_t *original)
{
    uint8_t hash[32];

    hash_extents (&original->extents, hash);
    return memcmp (copy->origin, hash, sizeof hash) == 0;
}

/* After a takeover, the source is the copy. */
bool version_same_content (const version_t *source, const version_t *dest)
{
    if (source->at.size != dest->at.size)
        return false;
    return ((!source->decrypted || source->at.size == 0) &&
            same_extents (&source->extents, &dest->extents)) ||
           is_copy_of (dest, source) || is_copy_of (source, dest);
}

bool version_same_xattrs (const version_t *a, const version_t *b)
{
    xattr_set_t x = xattr_set_copy (&a->xattrs), y = xattr_set_copy (&b->xattrs);

    xattr_set_drop (&x, is_origin);
    xattr_set_drop (&y, is_origin);
    const bool same = xattr_set_equal (&x, &y);
    xattr_set_clear (&x);
    xattr_set_clear (&y);
    return same;
}
