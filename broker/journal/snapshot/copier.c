/* SPDX-License-Identifier: MPL-2.0 */
/* Runs the thread that makes a copy, and hands its result to the owner by mail. The
 * checksums are taken before the copy is verified, so no damage can fall in between. */
#include "broker/journal/snapshot/copier.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/page_cache.h"
#include "common/rng.h"
#include "common/thread/mailbox.h"
#include "common/units.h"

#define KEEP_NS (60 * SEC)
#define BLOCK   (64 * KIB) /* each block has a checksum */

typedef struct result {
    copy_info_t info;
    int fd;
    dfs_error_t err;
} result_t;

struct copier {
    copier_config_t config;
    char *path;
    mailbox_t *results;
    pthread_t thread;
    bool busy;
    uint64_t asked_at; /* when copier_get last found no finished copy */
    copy_info_t info;
    int fd;                     /* of the finished copy, or -1 */
    atomic_uint_fast64_t bytes; /* read from all copies */
    atomic_bool stopping;
    uint32_t *crcs; /* of the file up to each block; the thread has them while BUSY */
};

static int read_piece (copier_t *self, int fd, void *out, size_t len, uint64_t offset,
                       dfs_error_t *err)
{
    const int rc = io_pread (fd, out, len, offset, err);

    page_cache_read (fd, offset, offset + len);
    atomic_fetch_add (&self->bytes, len);
    return rc;
}

static int checksum (copier_t *self, result_t *result)
{
    uint8_t *block = memory_zalloc (BLOCK);
    copy_info_t *info = &result->info;
    int rc = DFS_OK;

    self->crcs = memory_zalloc ((info->size / BLOCK + 2) * sizeof *self->crcs);
    for (uint64_t at = 0; rc == DFS_OK && at < info->size; at += BLOCK) {
        const size_t len = MIN (BLOCK, info->size - at);

        rc = atomic_load (&self->stopping)
                 ? fail (&result->err, DFS_ECANCELED, "this broker is stopping")
                 : read_piece (self, result->fd, block, len, at, &result->err);
        info->crc = digest_crc32c (info->crc, block, len);
        self->crcs[at / BLOCK + 1] = info->crc;
    }
    free (block);
    return rc;
}

static bool note_progress (size_t bytes, void *arg)
{
    copier_t *self = arg;

    atomic_fetch_add (&self->bytes, bytes);
    return !atomic_load (&self->stopping);
}

static void *make_copy (void *arg)
{
    copier_t *self = arg;
    result_t *result = memory_zalloc (sizeof *result);
    dfs_error_t *err = &result->err;
    int rc = self->config.make (self->path, &result->info.index, self->config.arg, err);

    result->fd = rc < 0 ? rc : io_open (self->path, O_RDONLY, 0, err);
    rc = result->fd < 0 ? result->fd : io_size (result->fd, &result->info.size, err);
    if (rc == DFS_OK)
        rc = checksum (self, result);
    const journal_copy_t copy = {self->path, result->info.index, true, note_progress,
                                 self};
    if (rc == DFS_OK && self->config.check)
        rc = self->config.check (&copy, self->config.arg, err);
    err->code = rc;
    mailbox_push (self->results, result);
    return NULL;
}

/* Waits up to WAIT_MS for the thread, and takes its result. */
static int collect (copier_t *self, int wait_ms, dfs_error_t *err)
{
    result_t *result = mailbox_wait (self->results, wait_ms);

    if (!result)
        return fail (err, DFS_EAGAIN, "the broker is still copying its metadata");
    pthread_join (self->thread, NULL);
    self->busy = false;
    self->fd = result->fd;
    const int rc = result->err.code;
    if (rc < 0) {
        fail_from (err, rc, &result->err);
        copier_discard (self);
    } else {
        self->info = result->info;
        self->info.token = rng_secret_u64 () | 1;
        self->info.used_at = clock_mono ();
        log_info (self->config.event, "index=%llu bytes=%llu",
                  (unsigned long long)self->info.index,
                  (unsigned long long)self->info.size);
    }
    free (result);
    return rc;
}

int copier_get (copier_t *self, int wait_ms, dfs_error_t *err)
{
    if (self->info.token)
        return DFS_OK;
    if (!self->busy && (errno = pthread_create (&self->thread, NULL, make_copy, self)))
        return fail_errno (err, "cannot start a thread to copy the metadata");
    self->busy = true;
    self->asked_at = clock_mono ();
    return collect (self, wait_ms, err);
}

int copier_read (copier_t *self, void *out, size_t len, uint64_t offset,
                 dfs_error_t *err)
{
    const uint64_t first = offset / BLOCK, end = howmany (offset + len, BLOCK);
    const size_t n = MIN (end * BLOCK, self->info.size) - first * BLOCK;
    uint8_t *blocks = memory_realloc (NULL, n + 1);
    int rc = read_piece (self, self->fd, blocks, n, first * BLOCK, err);

    self->info.used_at = clock_mono ();
    if (rc == DFS_OK && digest_crc32c (self->crcs[first], blocks, n) != self->crcs[end])
        rc = fail (err, DFS_EDAMAGED, "%s was altered on the disk", self->path);
    if (rc == DFS_OK)
        memcpy (out, blocks + offset % BLOCK, len);
    else {
        log_warn ("copy_discarded", "err=\"%s\"", err->text);
        copier_discard (self);
    }
    free (blocks);
    return rc;
}

void copier_discard (copier_t *self)
{
    if (self->busy)
        return;
    if (self->fd >= 0)
        io_close (self->fd);
    io_unlink (self->path, NULL);
    self->fd = -1;
    self->info = (copy_info_t){0};
    free (self->crcs);
    self->crcs = NULL;
}

/* An error stays in the mailbox for as long as a receiver may come to collect it. */
void copier_expire (copier_t *self)
{
    if (self->busy && clock_mono () > self->asked_at + KEEP_NS)
        collect (self, 0, NULL);
    if (self->info.token && clock_mono () > self->info.used_at + KEEP_NS)
        copier_discard (self);
}

const copy_info_t *copier_info (const copier_t *self)
{
    return &self->info;
}

bool copier_busy (const copier_t *self)
{
    return self->busy;
}

uint64_t copier_progress (const copier_t *self)
{
    struct stat st;
    const uint64_t written =
        self->busy && stat (self->path, &st) == 0 ? (uint64_t)st.st_size : 0;

    return written + atomic_load (&self->bytes);
}

copier_t *copier_new (const copier_config_t *config)
{
    copier_t *self = memory_zalloc (sizeof *self);

    self->config = *config;
    self->path = memory_strdup (config->path);
    self->results = mailbox_new ();
    self->fd = -1;
    copier_discard (self);
    return self;
}

void copier_destroy (copier_t **self_p)
{
    copier_t *self = *self_p;

    if (!self)
        return;
    atomic_store (&self->stopping, true);
    while (self->busy)
        collect (self, -1, NULL);
    copier_discard (self);
    mailbox_destroy (&self->results, free);
    free (self->path);
    free (self);
    *self_p = NULL;
}
