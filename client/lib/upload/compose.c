/* SPDX-License-Identifier: MPL-2.0 */
/* Composes a file from other files without moving data. The extents of the parts are
 * staged in sequence, and the commit makes them the content of the new file. Staged
 * pages protect their chunks from reclaim. This runs in the calling thread. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_fs.h"
#include "client/lib/file/file.h"
#include "client/lib/keys/plain_xattrs.h"
#include "client/lib/session/at.h"
#include "client/lib/upload/upload.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/rng.h"

/* The page of extents that is being filled. */
typedef struct page {
    Dfs__Extent extents[PUT_PAGE], *list[PUT_PAGE];
    Dfs__Encryption encryptions[PUT_PAGE];
    extent_t copies[PUT_PAGE]; /* the messages borrow from these */
    size_t n;
    uint64_t index; /* all its chunks are known to exist since this log index */
} page_t;

static int stage_page (dfs_upload_t *self, page_t *page, dfs_error_t *err)
{
    composed_t *composed = &self->composed;

    if (page->n == 0)
        return 0;
    while (!composed->id)
        composed->id = rng_secret_u64 ();
    const Dfs__Op *op = OP (stage, .upload = composed->id, .page = composed->pages,
                            .extents = page->list, .n_extents = page->n,
                            WITH (placed_index, page->index),
                            NONZERO (policy, composed->target), .key = &composed->key);
    int rc = at_change (self->dfs, op, err);
    composed->pages += rc == 0;
    page->n = 0;
    return rc;
}

/* Appends the extent FROM, and stages the page first if it is full. */
static int append_extent (dfs_upload_t *self, page_t *page, const extent_t *from,
                          uint64_t index, dfs_error_t *err)
{
    Dfs__Extent *last = page->n > 0 ? page->list[page->n - 1] : NULL;
    uint64_t offset = self->composed.size;

    self->composed.size += from->length;
    if (last && from->kind == EXTENT_HOLE &&
        last->kind == DFS__EXTENT_KIND__EXTENT_HOLE) {
        last->length += from->length;
        return 0;
    }
    int rc = page->n == PUT_PAGE ? stage_page (self, page, err) : 0;
    if (rc < 0)
        return rc;
    if (page->n == 0 || index < page->index)
        page->index = index;
    page->list[page->n] = &page->extents[page->n];
    page->copies[page->n] = *from;
    extent_describe (&page->copies[page->n], offset, page->list[page->n],
                     &page->encryptions[page->n]);
    page->n++;
    return 0;
}

static int append_file (dfs_upload_t *self, page_t *page, dfs_at_t part,
                        dfs_error_t *err)
{
    dfs_file_t *file = dfs_file_open_at (self->dfs, part, O_RDONLY, NULL, err);
    put_policy_t policy, *weakest = &self->composed.weakest;
    file_version_t version;
    uint64_t at = 0;
    int rc = file ? 0 : err->code;

    if (rc == 0) {
        pthread_mutex_lock (&file->lock);
        file_version (file, &version);
        policy =
            (put_policy_t){.id = file->attr.policy, .replicas = file->attr.replicas};
        pthread_mutex_unlock (&file->lock);
    }
    if (rc == 0 && version.size > 0 && version.key_id != self->composed.key.id)
        rc = fail (err, DFS_EXDEV,
                   "a part and the destination are not under the same encryption key");
    while (rc == 0 && at < version.size) {
        extents_t extents = {0};
        rc = file_fetch_extents (self->dfs, &version, at, &extents, err);
        for (size_t i = 0; rc == 0 && i < extents.n; i++) {
            rc = append_extent (self, page, &extents.list[i], version.layout, err);
            at += extents.list[i].length;
            if (extents.list[i].kind == EXTENT_CHUNK &&
                (!weakest->id || policy.replicas < weakest->replicas))
                *weakest = policy;
        }
        if (rc == 0 && extents.n == 0)
            rc = fail (err, DFS_EPROTO,
                       "the broker's extent list ends before the end of the file");
        extents_clear (&extents);
    }
    dfs_file_close (&file);
    return rc;
}

static int find_target (dfs_upload_t *self, dfs_error_t *err)
{
    put_placement_t placement;
    int rc = put_find_placement (self->dfs, self->item.dest, &self->options, &placement,
                                 err);

    self->composed.target = placement.policy.id;
    self->composed.secrets = placement.key;
    dfs__key_use__init (&self->composed.key);
    self->key_id = self->composed.key.id = placement.key.id;
    explicit_bzero (&placement, sizeof placement);
    return rc;
}

int dfs_compose (dfs_upload_t *self, const dfs_at_t *parts, size_t n, dfs_error_t *err)
{
    dfs_error_t local = {0};
    int rc = at_check (self->dfs, err);

    if (rc == 0 && (self->stream || self->buffered > 0))
        rc = fail (err, DFS_EINVAL,
                   "cannot compose an upload that already contains written data");
    if (rc < 0)
        return rc;
    page_t *page = memory_zalloc (sizeof *page);
    if (!self->compose)
        rc = find_target (self, &local);
    self->compose = true;
    for (size_t i = 0; rc == 0 && i < n; i++)
        rc = append_file (self, page, parts[i], &local);
    if (rc == 0)
        rc = stage_page (self, page, &local);
    free (page);
    /* a partial composition must not be committed */
    if (rc < 0 && self->item.code == 0)
        self->item.code = fail_from (&self->item.error, rc, &local);
    return rc < 0 ? fail_from (err, rc, &local) : 0;
}

int compose_commit (dfs_upload_t *self, dfs_error_t *err)
{
    dfs_put_item_t *item = &self->item;
    Dfs__OpCommit body;
    dfs_at_t at = {0, item->dest};
    dfs_attr_t attr;

    if (item->code < 0)
        return item->code;
    put_commit_init (&body, item->dest, item, &self->options,
                     DFS_MODE_UMASK (0666, io_umask ()) | DFS_MODE_IF_NEW, UINT64_MAX);
    body.size = self->composed.size;
    body.key = &self->composed.key;
    body.has_upload = self->composed.id != 0;
    body.upload = self->composed.id;
    body.has_placed_policy = true;
    body.placed_policy =
        self->composed.weakest.id ? self->composed.weakest.id : self->composed.target;
    body.lock = self->version.lock;
    body.imported = self->version.imported;
    body.has_event = (body.event = self->version.event) != 0;
    arena_t *arena = arena_new (SIZE_MAX);
    if (self->set.n_xattrs > 0)
        body.set = plain_xattrs_encrypt (&self->set, &self->composed.secrets, arena);
    int rc = at_change_version (self->dfs, OP_OF (commit, &body), at, &attr,
                                &self->version.info, err);
    arena_destroy (&arena);
    if (rc == DFS_EQUOTA)
        client_ask_quotas (self->dfs);
    if (rc < 0)
        return rc;
    self->composed.id = 0;
    item->version = attr.version;
    item->size = attr.size;
    item->wanted = item->copies = attr.replicas;
    return 0;
}

void compose_drop (dfs_upload_t *self)
{
    if (self->composed.id != 0) /* after a failure, the staged pages expire */
        at_change (self->dfs, OP (upload_drop, .upload = self->composed.id), NULL);
    self->composed.id = 0;
}
