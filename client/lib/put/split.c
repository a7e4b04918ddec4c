/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/put/split.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/dfs_fs.h"
#include "common/filetime.h"
#include "common/io.h"
#include "msgs/local_xattrs.h"

#define CANCEL_MS 100 /* how often a waiting read looks at *CANCEL */
/* Each hole ends a chunk, so small holes are limited in size and in number. */
#define HOLE_MIN  65536
#define HOLES_MAX 65536

static int take_stat (source_t *self, dfs_error_t *err)
{
    struct stat st;
    char byte;

    if (fstat (self->fd, &st) != 0)
        return fail_errno (err, "stat");
    if (S_ISDIR (st.st_mode))
        return fail (err, DFS_EISDIR, "is a directory");
    self->stream = !S_ISREG (st.st_mode);
    self->mode = 0666;
    self->mtime_ns = UINT64_MAX;
    if (self->stream) {
        self->mode = DFS_MODE_UMASK (self->mode, io_umask ());
        return 0;
    }
    /* The copy has neither the owner, which the set-ID bits need, nor the ACL. */
    if ((errno = local_mode_without_acl (self->fd, st.st_mode & 01777, &self->mode)))
        return fail_errno (err, "read the ACL");
    self->mtime_ns = filetime_pack (st.st_mtim);
    self->inode = st.st_ino;
    self->size = (uint64_t)st.st_size;
    self->sparse = (uint64_t)st.st_blocks * 512 < self->size;
    if (self->size == 0 && pread (self->fd, &byte, 1, 0) == 1) {
        source_look (self); /* an ordinary file may have got its first bytes just now */
        self->stream = !self->changed;
    }
    return 0;
}

int source_open (source_t *self, const char *path, int fd, dfs_error_t *err)
{
    memset (self, 0, sizeof *self);
    self->fd = fd;
    if (path) {
        /* a FIFO without a writer must not hold a thread that others need */
        self->fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
        if (self->fd < 0)
            return fail_errno (err, "%s", path);
        self->own = true;
    }
    int rc = take_stat (self, err);
    if (rc < 0) {
        source_close (self);
        return path ? wrap (err, "%s", path) : rc;
    }
    if (!path && !self->stream) {
        off_t at = lseek (fd, 0, SEEK_CUR);
        self->base = at > 0 ? (uint64_t)at : 0;
        self->size = self->size > self->base ? self->size - self->base : 0;
    }
    return 0;
}

void source_bytes (source_t *self, const void *data, uint64_t size, stream_pipe_t *feed)
{
    *self = (source_t){.fd = -1,
                       .memory = feed ? NULL : data,
                       .feed = feed,
                       .stream = feed != NULL,
                       .size = size,
                       .mode = 0644,
                       .mtime_ns = UINT64_MAX};
}

void source_contents (source_t *self, const source_known_t *known, uint64_t size)
{
    source_bytes (self, NULL, size, NULL);
    self->known = known;
}

void *source_load (source_t *self, size_t len, uint64_t offset,
                   const atomic_bool *cancel, dfs_error_t *err)
{
    void *bytes = malloc (len + 1);

    assert (bytes);
    if (self->known->read (self->known->arg, bytes, len, offset, cancel, err) < 0) {
        free (bytes);
        return NULL;
    }
    self->known = NULL;
    self->memory = bytes;
    self->base = offset;
    return bytes;
}

int source_reopen (source_t *self, const char *path, dfs_error_t *err)
{
    source_t now;
    int rc = source_open (&now, path, -1, err);

    if (rc < 0)
        return rc;
    if (now.stream || now.inode != self->inode || now.size < self->size) {
        source_close (&now);
        return fail (err, DFS_ECHANGED, "%s", dfs_error_text (DFS_ECHANGED));
    }
    *self = now;
    return 0;
}

void source_close (source_t *self)
{
    if (self->own && self->fd >= 0)
        close (self->fd);
    self->fd = -1;
}

/* Waits for bytes of a stream; false when cancelled. */
static bool wait_input (int fd, const atomic_bool *cancel)
{
    for (;;) {
        struct pollfd item = {.fd = fd, .events = POLLIN};
        int n = poll (&item, 1, CANCEL_MS);
        if (n > 0 || (n < 0 && errno != EINTR))
            return true;
        if (cancel && atomic_load (cancel))
            return false;
    }
}

ssize_t source_read (const source_t *self, void *buf, size_t len, uint64_t offset,
                     const atomic_bool *cancel, dfs_error_t *err)
{
    uint8_t *out = buf;
    size_t got = 0;

    if (self->memory) {
        memcpy (buf, self->memory + (offset - self->base), len);
        return (ssize_t)len;
    }
    while (got < len) {
        ssize_t n;
        if (self->stream) {
            if (!wait_input (self->fd, cancel))
                return fail (err, DFS_ECANCELED, "canceled");
            n = read (self->fd, out + got, len - got);
        } else
            n = pread (self->fd, out + got, len - got,
                       (off_t)(self->base + offset + got));
        if (n < 0 && (errno == EINTR || errno == EAGAIN))
            continue;
        if (n < 0)
            return fail_errno (err, "read");
        if (n == 0)
            break;
        got += (size_t)n;
    }
    if (got < len && !self->stream)
        return fail (err, DFS_ECHANGED, "%s", dfs_error_text (DFS_ECHANGED));
    return (ssize_t)got;
}

void source_look (source_t *self)
{
    struct stat st;

    if (self->stream || self->fd < 0)
        return;
    bool seen = fstat (self->fd, &st) == 0 && (uint64_t)st.st_size >= self->base;
    self->size_after = seen ? (uint64_t)st.st_size - self->base : 0;
    self->changed = self->size_after != self->size ||
                    (seen && filetime_pack (st.st_mtim) != self->mtime_ns);
}

static enum split_kind next_known (const source_known_t *known, uint64_t offset,
                                   uint64_t chunk_size, uint64_t *length)
{
    const extent_t *extent = extents_find (known->extents, offset);

    if (!extent)
        return SPLIT_END;
    const extent_t *end = known->extents->list + known->extents->n;
    const bool hole = extent->kind == EXTENT_HOLE;
    *length = extent->offset + extent->length - offset;
    for (const extent_t *next = extent + 1;
         next < end && (next->kind == EXTENT_HOLE) == hole &&
         (hole || (known->recoded && *length < chunk_size));
         next++)
        *length += next->length;
    if (hole)
        return SPLIT_HOLE;
    if (known->recoded) {
        *length = *length < chunk_size ? *length : chunk_size;
        return SPLIT_CHUNK;
    }
    return known->verbatim ||
                   (extent->kind == EXTENT_CHUNK && extent->chunk_offset == 0 &&
                    extent->chunk_length == *length)
               ? SPLIT_KNOWN
               : SPLIT_CHUNK;
}

/* Returns the next hole of a local file, or the data before it, up to CHUNK_SIZE. */
static enum split_kind next_at_hole (const source_t *source, uint64_t offset,
                                     uint64_t chunk_size, uint64_t *length)
{
    const uint64_t size = source->size, end = MIN (size, offset + chunk_size);
    const uint64_t least = MIN (chunk_size, MAX (HOLE_MIN, size / HOLES_MAX));

    for (uint64_t at = offset; at < end;) {
        const off_t hole = lseek (source->fd, (off_t)at, SEEK_HOLE);
        if (hole < (off_t)at || (uint64_t)hole >= end)
            break;
        const off_t data = lseek (source->fd, hole, SEEK_DATA);
        if (data < 0 ? errno != ENXIO : data <= hole)
            break;
        at = data < 0 ? size : MIN (size, (uint64_t)data);
        if (at - (uint64_t)hole < least)
            continue;
        *length = ((uint64_t)hole == offset ? at : (uint64_t)hole) - offset;
        return (uint64_t)hole == offset ? SPLIT_HOLE : SPLIT_CHUNK;
    }
    *length = end - offset;
    return SPLIT_CHUNK;
}

enum split_kind split_next (const source_t *source, uint64_t offset,
                            uint64_t chunk_size, uint64_t *length)
{
    *length = chunk_size;
    if (source->known)
        return next_known (source->known, offset, chunk_size, length);
    if (source->stream)
        return SPLIT_CHUNK;
    uint64_t left = source->size - offset;
    if (offset >= source->size)
        return SPLIT_END;
    if (source->sparse && source->small_holes && source->own)
        return next_at_hole (source, offset, chunk_size, length);
    if (source->sparse) {
        off_t at = lseek (source->fd, (off_t)(source->base + offset), SEEK_DATA);
        int why = errno;
        uint64_t data = left;
        if (!source->own) /* who reads it once more begins where it stands */
            lseek (source->fd, (off_t)source->base, SEEK_SET);
        if (at >= 0)
            data = (uint64_t)at - source->base - offset;
        else if (why != ENXIO)
            data = 0; /* the file system cannot tell */
        if (data >= left) {
            *length = left;
            return SPLIT_HOLE;
        }
        if (data >= chunk_size) {
            *length = data / chunk_size * chunk_size;
            return SPLIT_HOLE;
        }
    }
    if (*length > left)
        *length = left;
    return SPLIT_CHUNK;
}
