/* SPDX-License-Identifier: MPL-2.0 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/io.h"
#include "common/rng.h"

#include "broker/journal/log/segment.h"

#define FILL (1024 * 1024)
/* Zeros go to the disk in pieces, so that the writer's own small syncs do not have to
 * wait for a whole segment. */
#define FILL_SYNC (4 * FILL)
#define FIRST_SIZE (4u * 1024 * 1024)

_Static_assert (FIRST_SIZE >= SEGMENT_HEADER + RECORD_HEADER + RECORD_MAX_DATA,
                "every segment must hold the largest record");

uint64_t segment_next_size (uint64_t previous, uint64_t max)
{
    uint64_t size = 2 * previous > FIRST_SIZE ? 2 * previous : FIRST_SIZE;
    return size < max ? size : max;
}

void segment_path (const char *dir, uint64_t seq, char *out, size_t cap)
{
    snprintf (out, cap, "%s/%016" PRIx64 ".wal", dir, seq);
}

/* Returns the number in a file name, or 0 if the file is not a segment. */
static uint64_t segment_seq (const char *name)
{
    uint64_t seq;
    char end[5];
    if (strlen (name) != 20 || strspn (name, "0123456789abcdef") != 16)
        return 0;
    if (sscanf (name, "%16" SCNx64 "%4s", &seq, end) != 2 || strcmp (end, ".wal") != 0)
        return 0;
    return seq;
}

static int by_number (const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

int segment_list (const char *dir, uint64_t **seqs, size_t *n, dfs_error_t *err)
{
    *seqs = NULL;
    *n = 0;
    DIR *d = opendir (dir);
    if (!d)
        return fail_errno (err, "cannot open directory %s", dir);
    struct dirent *entry;
    while ((errno = 0, entry = readdir (d))) {
        uint64_t seq = segment_seq (entry->d_name);
        if (!seq)
            continue;
        *seqs = reallocarray (*seqs, *n + 1, sizeof **seqs);
        if (!*seqs)
            abort ();
        (*seqs)[(*n)++] = seq;
    }
    int rc = errno ? fail_errno (err, "cannot read directory %s", dir) : DFS_OK;
    closedir (d);
    if (*n)
        qsort (*seqs, *n, sizeof **seqs, by_number);
    return rc;
}

static segment_t *segment_new (int fd, const segment_header_t *header)
{
    segment_t *self = calloc (1, sizeof *self);
    if (!self)
        abort ();
    self->fd = fd;
    self->header = *header;
    return self;
}

static int fill (int fd, const segment_header_t *header, dfs_error_t *err)
{
    /* Where space cannot be allocated the zeros take it as well. */
    int rc = io_fallocate (fd, 0, header->size, err);
    if (error_full (rc))
        return rc;
    uint8_t *block = calloc (1, FILL);
    if (!block)
        abort ();
    rc = DFS_OK;
    uint64_t unsynced = 0;
    for (uint64_t at = 0; rc == DFS_OK && at < header->size;) {
        uint64_t n = header->size - at < FILL ? header->size - at : FILL;
        if (at == 0)
            segment_header_encode (header, block);
        rc = io_pwrite (fd, block, n, at, err);
        if (at == 0)
            memset (block, 0, SEGMENT_HEADER);
        at += n;
        unsynced += n;
        if (rc == DFS_OK && unsynced >= FILL_SYNC) {
            rc = io_fdatasync (fd, err);
            unsynced = 0;
        }
    }
    if (rc == DFS_OK)
        rc = io_fsync (fd, err);
    free (block);
    return rc;
}

segment_t *segment_create (const char *dir, uint64_t seq, uint64_t size,
                           dfs_error_t *err)
{
    char temporary[PATH_MAX], path[PATH_MAX];
    snprintf (temporary, sizeof temporary, "%s/" SEGMENT_TEMPORARY, dir);
    segment_path (dir, seq, path, sizeof path);
    segment_header_t header = {.seq = seq, .size = size};
    rng_secret (&header.salt, sizeof header.salt);

    dfs_error_t local;
    int fd = io_open (temporary, O_RDWR | O_CREAT | O_TRUNC, 0600, &local);
    if (fd < 0)
        goto failed;
    if (fill (fd, &header, &local) || io_rename (temporary, path, &local)) {
        io_close (fd);
        io_unlink (temporary, NULL);
        goto failed;
    }
    if (io_sync_dir (dir, &local)) {
        io_close (fd);
        io_unlink (path, NULL);
        goto failed;
    }
    return segment_new (fd, &header);

failed:
    fail (err, local.code, "cannot create journal segment %s: %s", path, local.text);
    return NULL;
}

segment_t *segment_open (const char *dir, uint64_t seq, dfs_error_t *err)
{
    char path[PATH_MAX];
    segment_path (dir, seq, path, sizeof path);
    int fd = io_open (path, O_RDWR, 0, err);
    if (fd < 0)
        return NULL;
    uint8_t block[SEGMENT_HEADER];
    segment_header_t header;
    uint64_t size;
    if (io_size (fd, &size, err))
        goto failed;
    if (size < sizeof block) {
        fail (err, DFS_EDAMAGED, "the file is truncated to %" PRIu64 " bytes", size);
        goto failed;
    }
    if (io_pread (fd, block, sizeof block, 0, err) ||
        segment_header_decode (block, &header, err))
        goto failed;
    if (header.seq != seq || header.size != size || size > UINT32_MAX) {
        fail (err, DFS_EDAMAGED,
              "the header does not match the file: it describes segment %016" PRIx64
              " of %" PRIu64 " bytes, and the file has %" PRIu64 " bytes",
              header.seq, header.size, size);
        goto failed;
    }
    return segment_new (fd, &header);

failed:
    wrap (err, "journal segment %s", path);
    io_close (fd);
    return NULL;
}

void segment_duplicate (const segment_t *self, segment_t *out)
{
    *out = (segment_t){.header = self->header,
                       .fd = fcntl (self->fd, F_DUPFD_CLOEXEC, 0)};
}

void segment_close (segment_t **self_p)
{
    segment_t *self = *self_p;
    if (!self)
        return;
    int saved = errno;
    io_close (self->fd);
    free (self);
    *self_p = NULL;
    errno = saved;
}
