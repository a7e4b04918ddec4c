/* SPDX-License-Identifier: MPL-2.0 */
/* The checksums are an array in reserved address space, so that it can grow while other
 * threads read it. Like LMDB's files, the file is not subject to the hook of io.h. */
#include "common/kv_sums.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <isa-l/crc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "common/log.h"
#include "common/memory.h"

#define MAGIC    "dfssums2"
#define ARRAY_AT 512  /* the offset of the checksums in the file */
#define BLOCK    1024 /* checksums that are written together */

typedef struct header {
    char magic[8];
    kv_stamp_t stamp;
    uint64_t end, total, checksum;
} header_t;

struct kv_sums {
    _Atomic uint32_t *array;
    uint8_t *memory; /* of ARRAY */
    atomic_size_t end;
    size_t max_pages;
    pthread_mutex_t lock; /* for all changes */
    uint64_t total;       /* of the terms of all checksums */
    bool *unsaved;        /* for each block */
    header_t saved;       /* all zeros if the file has no usable content */
    char *path;
    int fd;
    bool failing;
};

/* This must not be CRC32C. The records of a worker end with their own CRC32C, so all
 * versions of such a record would give their page the same checksum. */
uint32_t kv_sum (const void *page, size_t number, size_t size, bool in_table)
{
    const uint8_t *bytes = page;
    size_t at;
    const size_t len = db_slack (page, number, size, in_table, &at);
    const uint32_t crc = crc32_gzip_refl (crc32_gzip_refl (0, bytes, at),
                                          bytes + at + len, size - at - len);

    return crc == KV_SUM_UNKNOWN ? 1 : crc;
}

static uint64_t term (size_t page, uint32_t sum)
{
    const uint64_t pair[] = {page, sum};

    return sum == KV_SUM_UNKNOWN ? 0 : XXH3_64bits (pair, sizeof pair);
}

static size_t bytes (size_t n)
{
    return n * sizeof (uint32_t);
}

static void grow (kv_sums_t *self, size_t end)
{
    assert (end <= self->max_pages);
    if (howmany (end, BLOCK) > howmany (self->end, BLOCK) &&
        mprotect (self->memory, bytes (roundup (end, BLOCK)), PROT_READ | PROT_WRITE) <
            0)
        abort ();
    self->end = end;
}

static bool read_file (kv_sums_t *self, int fd, kv_stamp_t *stamp)
{
    header_t *header = &self->saved;

    if (pread (fd, header, sizeof *header, 0) != sizeof *header ||
        memcmp (header->magic, MAGIC, sizeof header->magic) != 0 ||
        header->checksum !=
            crc32_gzip_refl (0, (void *)header, offsetof (header_t, checksum)))
        return false;
    *stamp = header->stamp;
    grow (self, MIN (header->end, self->max_pages));
    if (pread (fd, self->memory, bytes (self->end), ARRAY_AT) < 0)
        return false;
    for (size_t page = 0; page < self->end; page++)
        self->total += term (page, self->array[page]);
    return self->total == header->total;
}

kv_sums_t *kv_sums_load (const char *path, size_t max_pages, kv_stamp_t *stamp)
{
    void *array =
        mmap (NULL, bytes (max_pages), PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (array == MAP_FAILED)
        return NULL;
    kv_sums_t *self = memory_zalloc (sizeof *self);
    self->array = array;
    self->memory = array;
    self->max_pages = max_pages;
    self->unsaved = memory_zalloc (howmany (max_pages, BLOCK));
    self->path = memory_strdup (path);
    self->fd = -1;
    pthread_mutex_init (&self->lock, NULL);
    *stamp = (kv_stamp_t){0};
    const int fd = open (path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return self;
    if (!read_file (self, fd, stamp))
        kv_sums_clear (self);
    close (fd);
    return self;
}

void kv_sums_destroy (kv_sums_t **self_p)
{
    kv_sums_t *self = *self_p;

    if (!self)
        return;
    if (self->fd >= 0)
        close (self->fd);
    munmap (self->memory, bytes (self->max_pages));
    pthread_mutex_destroy (&self->lock);
    free (self->unsaved);
    free (self->path);
    free (self);
    *self_p = NULL;
}

void kv_sums_clear (kv_sums_t *self)
{
    memset (self->memory, 0, bytes (self->end));
    self->end = 0;
    self->total = 0;
    self->saved = (header_t){0};
}

size_t kv_sums_end (const kv_sums_t *self)
{
    return self->end;
}

uint32_t kv_sums_get (const kv_sums_t *self, size_t page)
{
    return page < self->end ? self->array[page] : KV_SUM_UNKNOWN;
}

void kv_sums_set (kv_sums_t *self, size_t page, uint32_t sum)
{
    pthread_mutex_lock (&self->lock);
    if (page >= self->end)
        grow (self, page + 1);
    self->total += term (page, sum) - term (page, self->array[page]);
    self->array[page] = sum;
    self->unsaved[page / BLOCK] = true;
    pthread_mutex_unlock (&self->lock);
}

static bool write_at (const kv_sums_t *self, const void *data, size_t len, size_t at)
{
    errno = ENOSPC; /* for a short write */
    return pwrite (self->fd, data, len, (off_t)at) == (ssize_t)len;
}

static bool write_file (kv_sums_t *self, const header_t *header)
{
    const int flags = O_WRONLY | O_CREAT | O_CLOEXEC | (self->saved.end ? 0 : O_TRUNC);

    if (self->fd < 0)
        self->fd = open (self->path, flags, 0600);
    if (self->fd < 0)
        return false;
    for (size_t at = 0; at < self->end; at += BLOCK) {
        if (self->unsaved[at / BLOCK] &&
            !write_at (self, self->memory + bytes (at),
                       bytes (MIN (BLOCK, self->end - at)), ARRAY_AT + bytes (at)))
            return false;
        self->unsaved[at / BLOCK] = false;
    }
    return write_at (self, header, sizeof *header, 0);
}

void kv_sums_save (kv_sums_t *self, const kv_stamp_t *stamp, bool flush)
{
    pthread_mutex_lock (&self->lock);
    header_t header = {.stamp = *stamp, .end = self->end, .total = self->total};
    memcpy (header.magic, MAGIC, sizeof header.magic);
    header.checksum =
        crc32_gzip_refl (0, (void *)&header, offsetof (header_t, checksum));
    const bool changed = memcmp (&header, &self->saved, sizeof header) != 0;
    const bool failed = changed && !write_file (self, &header);
    if (!failed)
        self->saved = header;
    else if (!self->failing)
        log_warn ("checksums_unsaved", "path=%s err=\"%s\"", self->path,
                  strerror (errno));
    self->failing = failed;
    pthread_mutex_unlock (&self->lock);
    if (flush && changed && !failed)
        sync_file_range (self->fd, 0, 0, SYNC_FILE_RANGE_WRITE);
}
