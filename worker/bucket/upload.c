/* SPDX-License-Identifier: MPL-2.0 */
/* Stores chunks as objects.
 *
 * The caller's thread writes an arriving chunk into a spool file. A thread of the
 * upload pool then verifies that file, sends it, reads the object back, verifies it
 * again, and only then records and reports it. The object of a failed upload is put on
 * standby, or retired if it is wrong. A crash may leave an object behind, which the
 * next listing finds. */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/features.h"
#include "worker/bucket/bucket_private.h"

typedef struct append {
    const store_backend_t *backend;
    bucket_t *bucket;
    object_t object;
    uint64_t upload;
    uint64_t cookie;
    int fd;          /* the spool file, which has the layout of the object */
    uint8_t table[]; /* the CRCs of the blocks that have arrived */
} append_t;

static append_t *append_of (store_append_t *append)
{
    return (append_t *)(void *)append;
}

static void append_destroy (append_t *self)
{
    if (self->fd >= 0)
        close (self->fd);
    bucket_spool_release (self->bucket, &self->bucket->uploads,
                          self->object.stored_len);
    free (self);
}

static int check_new (bucket_t *self, const store_new_t *what, dfs_error_t *err)
{
    uint64_t capacity = self->config.capacity ? self->config.capacity[0] : 0;
    row_t row;

    if (self->config.level (self->config.arg) < FEATURE_BUCKETS)
        return fail (err, DFS_EVERSION,
                     "a bucket worker stores chunks only from format level 3 on: run "
                     "'dfs-client admin upgrade'");
    if (what->key.part != 0)
        return fail (err, DFS_EINVAL, "a bucket worker does not store shards");
    if (!object_form_is_valid (what->encoding, what->true_len, what->stored_len))
        return fail (err, DFS_EINVAL, "the chunk has an invalid length or encoding");
    int rc = ledger_find (self->ledger, &what->key, &row, err);
    if (rc < 0)
        return rc;
    if (rc == 1 && row.object.birth >= what->birth)
        return fail (err, DFS_EEXIST, "the worker already stores this chunk");
    if (capacity && ledger_summary (self->ledger).bytes + what->stored_len > capacity)
        return fail (err, DFS_ENOSPC, "the bucket has reached its configured capacity");
    return bucket_usable (self, ACCESS_WRITE, err);
}

/* Returns NULL with the code in *RC. */
static append_t *append_new (bucket_t *self, const store_new_t *what, uint64_t cookie,
                             int *rc, dfs_error_t *err)
{
    if ((*rc = check_new (self, what, err)) < 0)
        return NULL;
    if (!bucket_spool_reserve (self, &self->uploads, what->stored_len)) {
        *rc = fail (err, DFS_EUNAVAIL, "too many chunks are waiting for the bucket");
        return NULL;
    }
    object_t object = {.key = what->key,
                       .id = rng_secret_u64 (),
                       .birth = what->birth,
                       .true_len = (uint32_t)what->true_len,
                       .stored_len = (uint32_t)what->stored_len,
                       .encoding = what->encoding};
    append_t *append = memory_zalloc (sizeof *append + object_table_size (&object));
    append->backend = self->backend;
    append->bucket = self;
    append->object = object;
    append->upload = what->upload;
    append->cookie = cookie;
    if ((*rc = append->fd = bucket_spool_open (self, err)) >= 0)
        return append;
    append_destroy (append);
    return NULL;
}

store_append_t *bucket_begin (store_t *store, const store_new_t *what, uint64_t cookie,
                              dfs_error_t *err)
{
    int rc;

    return (void *)append_new (bucket_of (store), what, cookie, &rc, err);
}

int bucket_write (store_append_t *handle, uint64_t offset, const void *data, size_t len,
                  const uint32_t *crcs, dfs_error_t *err)
{
    append_t *append = append_of (handle);
    uint64_t size = append->object.stored_len;
    dfs_error_t why;

    if (offset > size || len > size - offset || offset % DIGEST_BLOCK != 0 ||
        (len % DIGEST_BLOCK != 0 && offset + len != size))
        return fail (err, DFS_EINVAL, "the written range is outside the chunk");
    for (size_t at = 0; at < len; at += DIGEST_BLOCK) {
        size_t part = len - at < DIGEST_BLOCK ? len - at : DIGEST_BLOCK;
        uint32_t crc = digest_crc32c (0, (const uint8_t *)data + at, part);

        if (crc != crcs[at / DIGEST_BLOCK])
            return fail (err, DFS_EDAMAGED,
                         "the block at offset %" PRIu64 " has a wrong CRC",
                         offset + at);
        put_le32 (append->table + 4 * ((offset + at) / DIGEST_BLOCK), crc);
    }
    if (io_pwrite (append->fd, data, len, object_table_size (&append->object) + offset,
                   &why) == DFS_OK)
        return DFS_OK;
    fail (&why, DFS_EUNAVAIL, "cannot write a spool file in %s: %s",
          append->bucket->config.dirs[0], dfs_error_text (why.code));
    bucket_note (append->bucket, ACCESS_WRITE, why.code, &why);
    return fail (err, why.code, "%s", why.text);
}

void bucket_seal (store_append_t **append_p)
{
    append_t *append = append_of (*append_p);

    *append_p = NULL;
    thread_pool_submit (append->bucket->uploader, append);
}

void bucket_abort (store_append_t **append_p)
{
    append_destroy (append_of (*append_p));
    *append_p = NULL;
}

int bucket_put (store_t *store, const store_new_t *what, const void *data,
                const uint32_t *crcs, uint64_t cookie, dfs_error_t *err)
{
    int rc;
    store_append_t *append =
        (void *)append_new (bucket_of (store), what, cookie, &rc, err);

    if (!append)
        return rc;
    rc = bucket_write (append, 0, data, what->stored_len, crcs, err);
    if (rc < 0)
        bucket_abort (&append);
    else
        bucket_seal (&append);
    return rc;
}

/* --- on a thread of the pool --- */

/* Completes and verifies the spool file, and computes its SHA-256 for the signature.
 * Chunks from other workers have not been hashed on arrival. */
static int complete_spool (append_t *self, uint8_t sum[DIGEST_LEN], dfs_error_t *err)
{
    size_t table_size = object_table_size (&self->object);
    uint64_t size = object_size (&self->object);
    uint8_t *block = memory_zalloc ((size_t)DIGEST_BLOCK);
    digest_t *digest = digest_new ();

    self->object.table_crc = digest_crc32c (0, self->table, table_size);
    object_checker_t *checker =
        object_checker_new (&self->object, 0, self->object.stored_len, -1);
    digest_start (digest);
    int rc = io_pwrite (self->fd, self->table, table_size, 0, err);
    for (uint64_t at = 0; rc == DFS_OK && at < size; at += (size_t)DIGEST_BLOCK) {
        size_t len = size - at < DIGEST_BLOCK ? size - at : DIGEST_BLOCK;

        rc = io_pread (self->fd, block, len, at, err);
        digest_update (digest, block, len);
        if (rc == DFS_OK)
            rc = object_checker_feed (checker, block, len, err);
    }
    if (rc == DFS_OK)
        rc = object_checker_finish (checker, err);
    digest_finish (digest, sum);
    digest_destroy (&digest);
    object_checker_destroy (&checker);
    free (block);
    return rc;
}

static int send_object (append_t *self, const uint8_t sum[DIGEST_LEN], dfs_error_t *err)
{
    bucket_t *bucket = self->bucket;
    char name[S3_NAME_MAX];
    int rc = s3_client_put (bucket->s3, object_name (&self->object, name), self->fd,
                            object_size (&self->object), sum, err);

    if (rc == DFS_OK &&
        (rc = bucket_read_back (bucket, &self->object, err)) == DFS_EDAMAGED)
        wrap (err, "the server returns wrong bytes for a new object");
    /* After a takeover during the upload, the object belongs to the new owner. */
    if (rc == DFS_OK)
        rc = bucket_check_owner (bucket, false, err);
    /* The leader repeats the move, and even a failed PUT may have left an object.
     * Another data directory can list and report it, so a correct one must stay. */
    if (rc < 0 && rc != DFS_EROFS)
        bucket_record_rejected (bucket, &self->object,
                                rc == DFS_EDAMAGED ? ROW_RETIRED : ROW_STANDBY);
    return rc;
}

static int send_and_record (append_t *self, dfs_error_t *err)
{
    bucket_t *bucket = self->bucket;
    uint8_t sum[DIGEST_LEN];
    int rc = bucket_usable (bucket, ACCESS_WRITE, err);

    if (rc < 0 || (rc = complete_spool (self, sum, err)) == DFS_EDAMAGED)
        return rc;
    if (rc == DFS_OK)
        rc = ledger_summary (bucket->ledger).labeled
                 ? bucket_check_owner (bucket, true, err)
                 : bucket_write_label (bucket, err);
    if (rc == DFS_OK)
        rc = send_object (self, sum, err);
    if (rc == DFS_OK)
        rc = bucket_record_upload (bucket, &self->object, self->upload, err);
    if (rc == DFS_OK || rc == DFS_EEXIST)
        return rc;
    /* With DFS_EDAMAGED the leader would blame the sender, and with DFS_EIO it would
     * empty this worker. */
    bucket_note (bucket, ACCESS_WRITE, rc, err);
    return DFS_EUNAVAIL;
}

void bucket_upload_task (void *task, void *arg)
{
    bucket_t *self = arg;
    append_t *append = task;
    uint64_t cookie = append->cookie;
    char chunk[COPYKEY_TEXT], text[600];
    dfs_error_t err = {0};
    int rc = send_and_record (append, &err);

    if (rc < 0 && rc != DFS_EEXIST)
        log_warn ("object_not_stored", "chunk=%s err=%d text=%s",
                  copykey_text (&append->object.key, chunk), rc,
                  log_quote (text, sizeof text, err.text));
    append_destroy (append);
    self->config.done (cookie, rc, self->config.arg);
}
