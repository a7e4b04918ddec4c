/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and verifies objects.
 *
 * A download copies a range of a chunk into a spool file, and no byte of it is served
 * before the entire range has passed its checks. store_prefetch runs the download in a
 * pool, and store_read runs it on the caller's thread if there is none. A chunk belongs
 * to one thread. It shares its download with the pool by a reference count. */
#include <stdlib.h>
#include <unistd.h>

#include "common/io.h"
#include "common/memory.h"
#include "worker/bucket/bucket_private.h"

enum { HISTORIES_MAX = 1024 };

typedef struct download {
    bucket_t *bucket;
    object_t object;
    uint64_t from, to; /* in the stored form */
    bool reserved;     /* it counts in the spool of downloads */
    atomic_uint references;
    atomic_bool canceled;
    atomic_bool ended; /* the fields below are then constant */
    int fd;
    object_checker_t *checker;
    dfs_error_t result;
} download_t;

typedef struct chunk {
    const store_backend_t *backend;
    bucket_t *bucket;
    row_t row;
    store_info_t info;
    download_t *download; /* the last one, or NULL */
} chunk_t;

static chunk_t *chunk_of (store_chunk_t *chunk)
{
    return (chunk_t *)(void *)chunk;
}

/* --- transfers --- */

static void restart_all (void *checker)
{
    object_checker_restart (checker, false);
}

static void restart_data (void *checker)
{
    object_checker_restart (checker, true);
}

static int feed_checker (void *checker, const uint8_t *data, size_t len,
                         dfs_error_t *err)
{
    return object_checker_feed (checker, data, len, err);
}

/* Reads the range once. Returns DFS_EDAMAGED if the object is missing or wrong. */
static int transfer (download_t *self, dfs_error_t *err)
{
    s3_client_t *s3 = self->bucket->s3;
    uint64_t table = object_table_size (&self->object);
    char name[S3_NAME_MAX];
    int rc;

    object_checker_destroy (&self->checker);
    self->checker = object_checker_new (&self->object, self->from, self->to, self->fd);
    s3_sink_t sink = {.start = restart_all,
                      .write = feed_checker,
                      .arg = self->checker,
                      .cancel = &self->canceled};
    object_name (&self->object, name);
    if (self->from == 0) {
        bool whole = self->to == self->object.stored_len;

        rc = s3_client_get (s3, name, 0, whole ? 0 : table + self->to, &sink, err);
    } else {
        rc = s3_client_get (s3, name, 0, table, &sink, err);
        if (rc == DFS_OK)
            rc = object_checker_has_table (self->checker, err);
        sink.start = restart_data;
        if (rc == DFS_OK)
            rc = s3_client_get (s3, name, table + self->from, self->to - self->from,
                                &sink, err);
    }
    if (rc == DFS_ENOENT)
        return fail (err, DFS_EDAMAGED, "the object is missing");
    return rc < 0 ? rc : object_checker_finish (self->checker, err);
}

/* Reads the range, and records a failure. Damage must show twice, in a bucket whose
 * label is correct. */
static int transfer_and_record (download_t *self, dfs_error_t *err)
{
    bucket_t *bucket = self->bucket;
    int rc = bucket_usable (bucket, ACCESS_READ, err);

    if (rc < 0)
        return rc;
    rc = transfer (self, err);
    if (rc == DFS_EDAMAGED && (rc = bucket_read_label (bucket, err)) == DFS_OK)
        rc = transfer (self, err);
    if (rc == DFS_EDAMAGED ||
        (rc == DFS_OK && self->to - self->from == self->object.stored_len))
        bucket_note_object (bucket, &self->object, DFS_OK, err);
    if (rc == DFS_EDAMAGED) {
        bucket_record_damage (bucket, &self->object, err);
        return wrap (err, "bucket %s", bucket->config.bucket->url);
    }
    if (rc == DFS_OK)
        return rc;
    if (rc != DFS_ECANCELED)
        err->code = DFS_EUNAVAIL;
    return bucket_note_object (bucket, &self->object, err->code, err);
}

int bucket_read_back (bucket_t *self, const object_t *object, dfs_error_t *err)
{
    download_t all = {
        .bucket = self, .object = *object, .to = object->stored_len, .fd = -1};
    int rc = transfer (&all, err);

    object_checker_destroy (&all.checker);
    return rc;
}

int bucket_verify_object (bucket_t *self, const object_t *object, dfs_error_t *err)
{
    download_t all = {
        .bucket = self, .object = *object, .to = object->stored_len, .fd = -1};
    int rc = transfer_and_record (&all, &all.result);

    object_checker_destroy (&all.checker);
    return rc < 0 ? fail (err, rc, "%s", all.result.text)
                  : bucket_record_verified (self, object, err);
}

int bucket_probe_object (bucket_t *self, const object_t *object)
{
    download_t table = {.bucket = self, .object = *object, .fd = -1};
    int rc = transfer_and_record (&table, &table.result);

    object_checker_destroy (&table.checker);
    return rc;
}

/* --- downloads --- */

static download_t *download_new (const chunk_t *chunk, uint64_t offset, uint64_t len)
{
    download_t *self = memory_zalloc (sizeof *self);

    self->bucket = chunk->bucket;
    self->object = chunk->row.object;
    self->from = offset;
    self->to = offset + len;
    self->references = 1;
    self->fd = -1;
    return self;
}

static void download_release (download_t **self_p)
{
    download_t *self = *self_p;

    *self_p = NULL;
    if (!self)
        return;
    self->canceled = true; /* the download has ended, or has lost its reader */
    if (--self->references > 0)
        return;
    if (self->fd >= 0)
        close (self->fd);
    if (self->reserved)
        bucket_spool_release (self->bucket, &self->bucket->downloads,
                              self->to - self->from);
    object_checker_destroy (&self->checker);
    free (self);
}

static void download_run (download_t *self)
{
    self->fd = bucket_spool_open (self->bucket, &self->result);
    int rc = self->fd < 0
                 ? bucket_note (self->bucket, ACCESS_READ, self->fd, &self->result)
                 : transfer_and_record (self, &self->result);
    self->result.code = rc;
    self->ended = true;
}

void bucket_download_task (void *task, void *arg)
{
    download_t *download = task;

    (void)arg;
    download_run (download);
    download_release (&download);
}

static bool covers (const download_t *self, uint64_t offset, uint64_t len)
{
    return self && offset >= self->from && offset + len <= self->to;
}

static bool range_is_valid (const chunk_t *chunk, uint64_t offset, uint64_t len)
{
    uint64_t size = chunk->info.stored_len;

    return offset <= size && len <= size - offset && offset % DIGEST_BLOCK == 0 &&
           (len % DIGEST_BLOCK == 0 || offset + len == size);
}

/* --- store.h --- */

static int find_live (bucket_t *self, const copykey_t *key, row_t *row,
                      dfs_error_t *err)
{
    int rc = ledger_find (self->ledger, key, row, err);

    return rc == 0 ? fail (err, DFS_ENOENT, "no such chunk") : rc;
}

store_chunk_t *bucket_open_chunk (store_t *store, const copykey_t *key,
                                  dfs_error_t *err)
{
    bucket_t *self = bucket_of (store);
    row_t row;

    if (find_live (self, key, &row, err) < 0 ||
        bucket_usable (self, ACCESS_READ, err) < 0)
        return NULL;
    chunk_t *chunk = memory_zalloc (sizeof *chunk);
    *chunk = (chunk_t){.backend = self->backend, .bucket = self, .row = row};
    bucket_fill_info (&row, &chunk->info);
    return (store_chunk_t *)(void *)chunk;
}

void bucket_close_chunk (store_chunk_t **chunk_p)
{
    download_release (&chunk_of (*chunk_p)->download);
    free (*chunk_p);
    *chunk_p = NULL;
}

const store_info_t *bucket_chunk_info (const store_chunk_t *chunk)
{
    return &((const chunk_t *)(const void *)chunk)->info;
}

bool bucket_prefetch (store_chunk_t *handle, uint64_t offset, uint64_t len)
{
    chunk_t *chunk = chunk_of (handle);
    bucket_t *self = chunk->bucket;

    if (len == 0 || !range_is_valid (chunk, offset, len))
        return true;
    if (covers (chunk->download, offset, len))
        return chunk->download->ended;
    download_release (&chunk->download);
    if (!bucket_spool_reserve (self, &self->downloads, len))
        return false;
    chunk->download = download_new (chunk, offset, len);
    chunk->download->reserved = true;
    chunk->download->references++;
    thread_pool_submit (self->downloader, chunk->download);
    return false;
}

/* The limit keeps space for the ranges that readers are waiting for. */
void bucket_read_ahead (store_chunk_t *handle, uint64_t offset, uint64_t len)
{
    if (bucket_spool_has_spare (chunk_of (handle)->bucket, len))
        bucket_prefetch (handle, offset, len);
}

/* The spool file is checked again, because the local disk may be faulty as well. */
static int read_spool (const download_t *download, uint64_t offset, uint8_t *buf,
                       size_t len, uint32_t *crcs, dfs_error_t *err)
{
    dfs_error_t why;

    if (io_pread (download->fd, buf, len, offset, &why) < 0)
        return fail (err, DFS_EUNAVAIL, "cannot read the spool file: %s", why.text);
    for (size_t at = 0; at < len; at += DIGEST_BLOCK) {
        size_t part = len - at < DIGEST_BLOCK ? len - at : DIGEST_BLOCK;
        uint32_t crc =
            object_checker_crc (download->checker, (offset + at) / DIGEST_BLOCK);

        if (digest_crc32c (0, buf + at, part) != crc)
            return fail (err, DFS_EUNAVAIL, "the local disk has damaged a spool file");
        if (crcs)
            crcs[at / DIGEST_BLOCK] = crc;
    }
    return DFS_OK;
}

int bucket_read (store_chunk_t *handle, uint64_t offset, void *buf, size_t len,
                 uint32_t *crcs, bool check, dfs_error_t *err)
{
    chunk_t *chunk = chunk_of (handle);

    (void)check; /* bytes from a bucket are always checked */
    if (!range_is_valid (chunk, offset, len))
        return fail (err, DFS_EINVAL, "the requested range is outside the chunk");
    if (len == 0)
        return DFS_OK;
    if (!covers (chunk->download, offset, len) || !chunk->download->ended) {
        download_release (&chunk->download);
        chunk->download = download_new (chunk, offset, len);
        download_run (chunk->download);
    }
    const dfs_error_t *result = &chunk->download->result;
    int rc = result->code < 0
                 ? fail (err, result->code, "%s", result->text)
                 : read_spool (chunk->download, offset, buf, len, crcs, err);
    if (rc < 0)
        download_release (&chunk->download);
    return rc;
}

int bucket_verify (store_t *store, const copykey_t *key, uint64_t *bytes,
                   dfs_error_t *err)
{
    bucket_t *self = bucket_of (store);
    row_t row;
    int rc = find_live (self, key, &row, err);

    if (rc == 1)
        rc = bucket_verify_object (self, &row.object, err);
    if (bytes)
        *bytes = rc == DFS_OK ? row.object.stored_len : 0;
    return rc;
}

/* --- read histories --- */

void bucket_history_task (void *task, void *arg)
{
    bucket_t *self = arg;
    row_t *read = task, row;

    ledger_begin (self->ledger);
    if (ledger_get (self->ledger, &read->object, &row)) {
        row.history = read_history_merge (row.history, read->history);
        ledger_put (self->ledger, &row);
    }
    ledger_commit (self->ledger, NULL); /* the history is only a hint */
    self->histories--;
    free (read);
}

bool bucket_mark_read (store_chunk_t *handle)
{
    chunk_t *chunk = chunk_of (handle);
    bucket_t *self = chunk->bucket;

    if (self->histories >= HISTORIES_MAX ||
        !read_history_add (&chunk->row.history, bucket_today (self)))
        return false;
    row_t *read = memory_zalloc (sizeof *read);
    *read = chunk->row;
    self->histories++;
    thread_pool_submit (self->historian, read);
    return read_history_is_hot (chunk->row.history, bucket_today (self));
}
