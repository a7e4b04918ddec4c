/* SPDX-License-Identifier: MPL-2.0 */
/* Copies files from another cluster. One request fetches the handles, the extents and
 * the inline data of a batch of files. The upload engine offers the digests to the
 * destination cluster, and reads only the chunks that are missing there.
 *
 * Any thread may call remote_copy_files. Each file is copied from one version, and is
 * committed atomically. */
#include "client/lib/internal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/get/get.h"
#include "client/lib/put/store.h"
#include "client/lib/remote/read_window.h"
#include "client/lib/remote/xattr_set.h"
#include "client/lib/util/attr.h"

/* A version of a file in one of the clusters. */
typedef struct version {
    const char *path; /* borrowed */
    file_version_t at;
    uint32_t mode;
    uint64_t mtime_ns;
    bool first_page_only; /* the other pages of extents are not needed */
    extents_t extents;
    xattr_set_t xattrs;
    Dfs__OpSetattr set; /* the attributes for the commit; borrows XATTRS */
    int code;
    dfs_error_t error;
} version_t;

/* A file that is being copied. */
typedef struct transfer {
    dfs_t *from;
    const remote_copy_options_t *options;
    remote_copy_item_t *item;
    version_t source;
    source_known_t known;
} transfer_t;

/* --- fetching metadata --- */

static void version_clear (version_t *self)
{
    xattr_set_clear (&self->xattrs);
    extents_clear (&self->extents);
}

static int parse_version (dfs_t *dfs, version_t *self, const Dfs__OpenResult *result,
                          dfs_error_t *err)
{
    const Dfs__Attr *attr = result->attr;

    if (result->code < 0)
        return fail (err, result->code, "%.400s",
                     result->text ? result->text : dfs_error_text (result->code));
    if (!attr || !result->has_handle || result->handle.len > sizeof self->at.handle)
        return fail (err, DFS_EPROTO, "the broker's reply has no valid file handle");
    if (attr->type != DFS__FILE_TYPE__FILE_REGULAR)
        return fail (err, DFS_EINVAL, "no longer a regular file");
    memcpy (self->at.handle, result->handle.data, result->handle.len);
    self->at.handle_len = result->handle.len;
    if (dirkeys_accept (dfs->keys, self->path, attr->key_id, result->key, err) < 0)
        return err->code;
    self->at.key_id = attr->key_id;
    self->at.size = attr->size;
    self->at.layout = attr_layout (attr);
    self->mode = attr->mode;
    self->mtime_ns = attr->mtime_ns;
    self->set.has_uid = attr->has_uid;
    self->set.uid = attr->uid;
    self->set.has_gid = attr->has_gid;
    self->set.gid = attr->gid;
    self->xattrs = xattr_set_from_attr (attr);
    return extents_add (&self->extents, result->extents, result->n_extents,
                        result->inline_, result->n_inline_,
                        result->has_more && result->more, err);
}

typedef struct open_request {
    dfs_t *dfs;
    version_t *versions;
    size_t n, received;
} open_request_t;

static int on_opened (void *arg, const Dfs__Envelope *reply, dfs_error_t *err)
{
    open_request_t *self = arg;
    size_t had = self->received;

    if (reply->body_case != DFS__ENVELOPE__BODY_OPENED)
        return fail (err, DFS_EPROTO, "unexpected reply type from broker");
    for (size_t i = 0; i < reply->opened->n_results && self->received < self->n; i++) {
        version_t *version = &self->versions[self->received++];
        version->code = parse_version (self->dfs, version, reply->opened->results[i],
                                       &version->error);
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

/* Fills N versions, whose paths are set. Each version gets its own result code. */
static int open_versions (dfs_t *dfs, version_t *versions, size_t n, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Open body = DFS__OPEN__INIT;
    ProtobufCBinaryData paths[REMOTE_COPY_MAX_FILES];
    open_request_t request = {.dfs = dfs, .versions = versions, .n = n};
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    for (size_t i = 0; i < n; i++) {
        paths[i].data = (uint8_t *)(uintptr_t)versions[i].path;
        paths[i].len = strlen (versions[i].path);
        dfs__op_setattr__init (&versions[i].set);
    }
    env.body_case = DFS__ENVELOPE__BODY_OPEN;
    env.open = &body;
    body.has_xattrs = body.xattrs = true;
    rc = dirkeys_refresh (dfs->keys, err);
    /* A reply may cover only some of the paths. */
    while (rc == 0 && request.received < n) {
        body.paths = paths + request.received;
        body.n_paths = n - request.received;
        rc = call_ask (&call, &env, 0, on_opened, &request, err);
    }
    call_end (&call);
    for (size_t i = 0; rc == 0 && i < n; i++)
        fetch_other_extents (dfs, &versions[i]);
    return rc;
}

/* Reports to the rate limiter the inline data that came with the reply. Files that may
 * be unchanged are not counted. */
static void pace_inline_bytes (const version_t *versions,
                               const remote_copy_item_t *items, size_t n,
                               const remote_copy_options_t *options)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < versions[i].extents.n && !items[i].maybe_same; k++)
            if (versions[i].extents.list[k].kind == EXTENT_INLINE)
                bytes += versions[i].extents.list[k].chunk_length;
    if (bytes > 0 && options->pace)
        options->pace (bytes, options->cancel, options->arg);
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

static bool is_partial_chunk (const extent_t *extent)
{
    return extent->chunk_offset != 0 || extent->chunk_length != extent->length;
}

/* Compares lengths and digests, but not kinds, because inline data in one cluster may
 * be a chunk in the other. A copy of a partial chunk is a chunk of its own with another
 * digest, so for such extents the equal size and mtime must suffice. */
static bool same_contents (const extents_t *source, const extents_t *dest)
{
    size_t i = 0, k = 0;

    for (;; i++, k++) {
        if (skip_hole (source, &i) != skip_hole (dest, &k))
            return false;
        if (i == source->n || k == dest->n)
            return i == source->n && k == dest->n;
        const extent_t *a = &source->list[i], *b = &dest->list[k];
        bool part = is_partial_chunk (a) || is_partial_chunk (b);
        if (a->length != b->length || (!part && memcmp (a->digest, b->digest, 32) != 0))
            return false;
    }
}

static bool same_file (const version_t *source, const version_t *dest)
{
    return source->at.size == dest->at.size && source->mode == dest->mode &&
           source->mtime_ns == dest->mtime_ns &&
           xattr_set_equal (&source->xattrs, &dest->xattrs) &&
           same_contents (&source->extents, &dest->extents);
}

/* Replaces the extended attributes of FILE with the changes that DEST needs, because a
 * replaced file keeps the attributes that its commit does not mention. BASE may be
 * NULL. */
static void diff_xattrs (transfer_t *file, version_t *dest, version_t *base)
{
    xattr_set_t own = file->source.xattrs;

    xattr_set_drop_content_attrs (&dest->xattrs);
    if (base)
        xattr_set_drop_content_attrs (&base->xattrs);
    file->source.xattrs =
        xattr_set_diff (&own, &dest->xattrs, base ? &base->xattrs : NULL);
    xattr_set_clear (&own);
}

/* Determines which of the MAYBE_SAME items are equal in both clusters. For the other
 * existing destinations, it only compares the extended attributes. */
static int compare_with_dest (dfs_t *to, dfs_t *base, transfer_t *files, size_t n,
                              dfs_error_t *err)
{
    version_t *dests = calloc (n + 1, sizeof *dests),
              *bases = calloc (n + 1, sizeof *bases);
    transfer_t **selected = calloc (n + 1, sizeof *selected);
    size_t n_selected = 0;

    assert (dests && bases && selected);
    for (size_t i = 0; i < n; i++) {
        const remote_copy_item_t *item = files[i].item;

        if ((!item->maybe_same && !item->exists && !item->if_version) ||
            files[i].source.code < 0)
            continue;
        dests[n_selected] =
            (version_t){.path = item->dest, .first_page_only = !item->maybe_same};
        bases[n_selected] = (version_t){.path = item->source, .first_page_only = true};
        selected[n_selected++] = &files[i];
    }
    int rc = n_selected > 0 ? open_versions (to, dests, n_selected, err) : 0;
    if (rc == 0 && n_selected > 0 && base)
        rc = open_versions (base, bases, n_selected, err);
    for (size_t i = 0; i < n_selected; i++) {
        if (rc == 0 && dests[i].code == 0) {
            selected[i]->item->same = !dests[i].first_page_only &&
                                      same_file (&selected[i]->source, &dests[i]);
            diff_xattrs (selected[i], &dests[i], base ? &bases[i] : NULL);
        }
        version_clear (&dests[i]);
        version_clear (&bases[i]);
    }
    free (dests);
    free (bases);
    free (selected);
    return rc;
}

/* --- copying data --- */

static int on_progress (const dfs_progress_t *now, void *arg)
{
    const atomic_bool *cancel = arg;

    (void)now;
    return cancel && atomic_load (cancel);
}

static int read_source (void *arg, void *buf, size_t len, uint64_t offset,
                        const atomic_bool *cancel, dfs_error_t *err)
{
    transfer_t *self = arg;
    dfs_get_options_t options = {.progress = on_progress,
                                 .progress_arg = (void *)(uintptr_t)cancel};
    read_window_slot_t read;
    extents_t known;
    call_t call;

    if (self->options->pace)
        self->options->pace (len, cancel, self->options->arg);
    int rc = call_begin (&call, self->from, err);
    if (rc < 0)
        return rc;
    read_window_acquire (self->options->window, &read, len, cancel);
    extents_copy (&self->source.extents, offset, offset + len, &known);
    rc = file_read_range (&call, self->item->source, 0, &self->source.at, &known,
                          (file_sink_t){.buf = buf}, len, offset, &options, err);
    read_window_release (self->options->window, &read, rc == 0);
    extents_clear (&known);
    call_end (&call);
    return rc;
}

/* Fills ITEM, and returns the request for the upload engine. */
static put_request_t build_request (transfer_t *self, dfs_put_item_t *item)
{
    version_t *source = &self->source;
    const extent_t *first = source->extents.n > 0 ? source->extents.list : NULL;

    *item = (dfs_put_item_t){.dest = self->item->dest,
                             .mode = source->mode,
                             .mtime_ns = source->mtime_ns,
                             .if_version = self->item->if_version};
    source->set.xattrs = source->xattrs.list;
    source->set.n_xattrs = source->xattrs.n;
    put_request_t request = {.item = item, .attributes = &source->set};
    if (!first || (source->extents.n == 1 && first->kind == EXTENT_INLINE &&
                   first->chunk_offset == 0 && !first->cipher.generation))
        request.source =
            put_source_memory (first ? first->data : NULL, source->at.size);
    else
        request.source = (put_source_t){
            .kind = PUT_SOURCE_REMOTE, .size = source->at.size, .remote = &self->known};
    return request;
}

/* Stores the files whose items have the given value of NO_REPLACE. That option applies
 * to a whole upload. */
static void store_files (dfs_t *to, transfer_t *files, size_t n, bool no_replace,
                         const remote_copy_options_t *options)
{
    int flags = options->flags ? options->flags : DFS_PUT_CREATE | DFS_PUT_REPLACE;
    dfs_put_options_t put = {.flags = no_replace ? flags & ~DFS_PUT_REPLACE : flags,
                             .progress = on_progress,
                             .progress_arg = (void *)(uintptr_t)options->cancel};
    dfs_put_item_t *items = calloc (n + 1, sizeof *items);
    put_request_t *requests = calloc (n + 1, sizeof *requests);
    transfer_t **selected = calloc (n + 1, sizeof *selected);
    dfs_error_t err = {0};
    size_t n_selected = 0;

    assert (items && requests && selected);
    for (size_t i = 0; i < n; i++)
        if (files[i].item->code == 0 && !files[i].item->same &&
            files[i].item->no_replace == no_replace) {
            requests[n_selected] = build_request (&files[i], &items[n_selected]);
            selected[n_selected++] = &files[i];
        }
    int rc =
        n_selected > 0 ? put_commit_files (to, requests, n_selected, &put, &err) : 0;
    for (size_t i = 0; i < n_selected; i++) {
        remote_copy_item_t *item = selected[i]->item;
        if (items[i].code < 0)
            item->code = fail (&item->error, items[i].code, "%s", items[i].error.text);
        else if (rc < 0 && items[i].version == 0) /* the whole upload has failed */
            item->code = fail (&item->error, rc, "%s", err.text);
    }
    free (items);
    free (requests);
    free (selected);
}

int remote_copy_files (dfs_t *from, dfs_t *to, remote_copy_item_t *items, size_t n,
                       const remote_copy_options_t *options, dfs_error_t *err)
{
    version_t *versions = calloc (n + 1, sizeof *versions);
    transfer_t *files = calloc (n + 1, sizeof *files);

    assert (n <= REMOTE_COPY_MAX_FILES && versions && files);
    for (size_t i = 0; i < n; i++)
        versions[i].path = items[i].source;
    get_expect_slow_network (from);
    int rc = open_versions (from, versions, n, err);
    pace_inline_bytes (versions, items, n, options);
    for (size_t i = 0; i < n; i++) {
        transfer_t *file = &files[i];
        *file = (transfer_t){
            .from = from, .options = options, .item = &items[i], .source = versions[i]};
        file->known = (source_known_t){&file->source.extents, read_source, file};
        items[i].code = 0;
        items[i].same = false;
        items[i].size = versions[i].at.size;
        if (versions[i].code < 0)
            items[i].code =
                fail (&items[i].error, versions[i].code, "%s", versions[i].error.text);
    }
    if (rc == 0)
        rc = compare_with_dest (to, options->base, files, n, err);
    if (rc == 0 && !options->compare_only) {
        store_files (to, files, n, false, options);
        store_files (to, files, n, true, options);
    }
    for (size_t i = 0; i < n; i++) {
        if (rc < 0 && items[i].code == 0)
            items[i].code = fail (&items[i].error, rc, "%s", err ? err->text : "");
        version_clear (&files[i].source);
    }
    for (size_t i = 0; rc == 0 && i < n; i++)
        if (items[i].code < 0)
            rc = fail (err, items[i].code, "%s", items[i].error.text);
    free (files);
    free (versions);
    return rc;
}
