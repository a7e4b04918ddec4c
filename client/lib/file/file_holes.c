/* SPDX-License-Identifier: MPL-2.0 */
/* Finds, counts and adds the holes of an open file, including its uncommitted changes.
 * Any thread may call these functions. */
#include "client/lib/file/file.h"
#include "client/lib/session/at.h"

enum content { CONTENT_DATA, CONTENT_HOLE, CONTENT_END, CONTENT_UNKNOWN };

uint64_t file_hole_bytes (const dfs_file_t *self, uint64_t size)
{
    uint64_t data = self->attr.size - self->attr.hole_bytes + self->dirty.memory;

    /* A commit in flight may copy extents, which take no memory. */
    return overlay_is_empty (&self->sending) && data < size ? size - data : 0;
}

/* Classifies the content at OFFSET, and sets *LEN to the number of bytes to which the
 * result applies. Returns CONTENT_UNKNOWN if the extent is not cached. The caller holds
 * the lock. */
static enum content classify (const dfs_file_t *self, uint64_t offset, uint64_t *len)
{
    uint64_t base = file_base_size (self);
    uint64_t sent = overlay_size (&self->sending, base);
    uint64_t size = overlay_size (&self->dirty, sent);

    if (offset >= size)
        return CONTENT_END;
    *len = size - offset;
    const run_t *run = overlay_run (&self->dirty, sent, offset, len);
    if (!run)
        run = overlay_run (&self->sending, base, offset, len);
    if (run)
        return run->kind == RUN_HOLE ? CONTENT_HOLE : CONTENT_DATA;
    if (offset >= base)
        return CONTENT_HOLE;
    const extent_t *extent = extents_find (&self->extents, offset);
    if (!extent)
        return CONTENT_UNKNOWN;
    if (*len > extent->offset + extent->length - offset)
        *len = extent->offset + extent->length - offset;
    return extent->kind == EXTENT_HOLE ? CONTENT_HOLE : CONTENT_DATA;
}

/* Caches a page of extents from OFFSET on. The caller holds the lock, which is released
 * meanwhile. */
static int load_extents (dfs_file_t *self, uint64_t offset, dfs_error_t *err)
{
    file_version_t version;
    extents_t page = {0};

    file_version (self, &version);
    pthread_mutex_unlock (&self->lock);
    int rc = version.handle_len
                 ? file_fetch_extents (self->dfs, &version, offset, &page, err)
                 : DFS_ESTALE;
    if (rc == 0 && !extents_find (&page, offset))
        rc = fail (err, DFS_EPROTO,
                   "the broker's extent list ends before the end of the file");
    bool loaded = rc == 0;
    if (rc == DFS_ESTALE)
        rc = file_reload (self, err);
    pthread_mutex_lock (&self->lock);
    if (loaded && version.layout == self->attr.layout)
        extents_cache (&self->extents, &page);
    extents_clear (&page);
    return rc;
}

int64_t dfs_file_seek (dfs_file_t *self, uint64_t offset, bool hole, dfs_error_t *err)
{
    const enum content wanted = hole ? CONTENT_HOLE : CONTENT_DATA;
    enum content found;
    uint64_t at = offset, len = 0;
    int rc = 0;

    pthread_mutex_lock (&self->lock);
    while (rc == 0 && (found = classify (self, at, &len)) != wanted &&
           found != CONTENT_END) {
        if (found == CONTENT_UNKNOWN)
            rc = load_extents (self, at, err);
        else
            at += len;
    }
    pthread_mutex_unlock (&self->lock);
    if (rc == 0 && found == CONTENT_END && (!hole || at == offset))
        rc = fail (err, DFS_ENOENT, "no data at or after this offset");
    return rc < 0 ? rc : (int64_t)at;
}

static int extend_in_cluster (dfs_file_t *self, uint64_t size, dfs_error_t *err)
{
    const dfs_at_t at = {self->inode, ""};

    pthread_mutex_lock (&self->lock);
    const uint64_t generation = self->attr.generation;
    pthread_mutex_unlock (&self->lock);
    int rc = at_change (self->dfs,
                        OP (write, AT (path, at), WITH (min_size, size),
                            WITH (expected_generation, generation)),
                        err);
    return rc < 0 ? rc : file_reload (self, err);
}

int dfs_file_extend (dfs_file_t *self, uint64_t size, dfs_error_t *err)
{
    if (check_file_range (size, 0, err) < 0)
        return DFS_ETOOBIG;
    if (size <= dfs_file_size (self))
        return 0;
    pthread_mutex_lock (&self->lock);
    bool truncated = self->dirty.truncated;
    pthread_mutex_unlock (&self->lock);
    if (truncated) /* the next commit sets the size in any case */
        return file_set_size (self, size, false, err);
    int rc = file_commit (self, false, err);
    return rc < 0 ? rc : extend_in_cluster (self, size, err);
}
