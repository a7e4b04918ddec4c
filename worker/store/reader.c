/* SPDX-License-Identifier: MPL-2.0 */
/* Reading chunks: a chunk that is open pins its volume, so neither reclaim nor
 * compaction takes the bytes away under a reader. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/io.h"
#include "common/log.h"
#include "worker/store/disk/store_private.h"
#include "worker/store/records/content.h"

#define VERIFY_STEP (1024 * 1024)
#define SAME_PLACE  (1024 * 1024)

void store_fill_info (const disk_t *disk, const copykey_t *key, const entry_t *entry,
                      store_info_t *info)
{
    *info = (store_info_t){.key = *key,
                           .true_len = entry->true_len,
                           .stored_len = entry->stored_len,
                           .birth = entry->birth,
                           .stripe = entry->stripe,
                           .verified_at = entry->verified,
                           .encoding = entry->encoding,
                           .disk = disk->number,
                           .seq = entry->seq,
                           .read_day = entry->history.bits ? entry->history.day : 0,
                           .read_days = entry->history.bits};
}

void disk_damaged (disk_t *disk, const copykey_t *key, const entry_t *entry)
{
    entry_t now;
    if (disk_find (disk, key, &now, NULL) != 1 || now.seq != entry->seq ||
        now.offset != entry->offset)
        return;
    char text[COPYKEY_TEXT];
    log_error ("chunk_damaged", "disk=%s chunk=%s volume=%08x offset=%llu", disk->dir,
               copykey_text (key, text), entry->volume,
               (unsigned long long)entry->offset);
    /* One bad sector or one changed volume can damage many replicas. */
    const position_t place = {.volume = entry->volume,
                              .offset = entry->offset / SAME_PLACE};
    if (!index_upkeep (disk->index)->audit_urgent &&
        (place.volume != disk->damaged_place.volume ||
         place.offset != disk->damaged_place.offset))
        disk->damage_found = true;
    disk->damaged_place = place;
    commit_note (disk, RECORD_DAMAGED, key, &now, now.birth, 0, NULL, NULL);
}

static int damaged (store_chunk_t *chunk, int code, dfs_error_t *err, const char *what)
{
    pthread_mutex_lock (&chunk->disk->lock);
    disk_damaged (chunk->disk, &chunk->info.key, &chunk->entry);
    pthread_mutex_unlock (&chunk->disk->lock);
    char text[COPYKEY_TEXT];
    return fail (err, code, "chunk %s: %s", copykey_text (&chunk->info.key, text),
                 what);
}

/* Bytes in VOL (NULL: it could not be opened) could not be had, for CODE. What is wrong
 * or missing is damage, and so are bad sectors; to be out of descriptors or memory, or
 * without the disk, says nothing about the chunk. */
static int not_read (store_chunk_t *chunk, const volume_t *vol, int code,
                     dfs_error_t *err, const char *what)
{
    bool bad = error_kind (code) == ERROR_DAMAGE ||
               (code == DFS_EIO && vol && volume_check_readable (chunk->disk, vol));
    char text[COPYKEY_TEXT];
    if (bad)
        return damaged (chunk, code == DFS_EIO ? code : DFS_EDAMAGED, err, what);
    return fail (err, code, "chunk %s: %s", copykey_text (&chunk->info.key, text),
                 what);
}

/* The block CRCs of a large chunk stand in its seal. */
static int read_seal (store_chunk_t *chunk, dfs_error_t *err)
{
    disk_t *disk = chunk->disk;
    const entry_t *entry = &chunk->entry;
    dfs_error_t mine = {0};
    pthread_mutex_lock (&disk->lock);
    volume_t *vol = volume_use (disk, entry->seal_volume, &mine);
    pthread_mutex_unlock (&disk->lock);
    if (!vol)
        return not_read (chunk, NULL, mine.code, err, mine.text);
    uint8_t *head = malloc (entry->head_len);
    assert (head);
    record_t rec = {0};
    int rc = io_pread (vol->fd, head, entry->head_len, entry->seal_offset, &mine);
    if (rc < 0)
        rc = not_read (chunk, vol, rc, err, mine.text);
    bool read = rc == 0;
    pthread_mutex_lock (&disk->lock);
    volume_done (disk, vol);
    pthread_mutex_unlock (&disk->lock);
    if (rc == 0)
        rc = record_unpack (head, entry->head_len, record_seed (disk->id), &rec);
    if (rc == 0 &&
        (copykey_cmp (&rec.key, &chunk->info.key) != 0 || rec.type != RECORD_SEAL ||
         rec.stored_len != entry->stored_len || rec.place_offset != entry->offset))
        rc = DFS_EDAMAGED;
    if (rc == 0) {
        chunk->crcs = malloc ((rec.n_crcs + 1) * sizeof *chunk->crcs);
        assert (chunk->crcs);
        for (size_t i = 0; i < rec.n_crcs; i++)
            chunk->crcs[i] = record_crc (&rec, i);
    }
    free (head);
    return read && rc < 0 ? damaged (chunk, DFS_EDAMAGED, err,
                                     "the record that holds its checksums is damaged")
                          : rc;
}

store_chunk_t *disk_open_chunk (disk_t *disk, const copykey_t *key, int *code,
                                dfs_error_t *err)
{
    store_chunk_t *chunk = calloc (1, sizeof *chunk);
    assert (chunk);
    chunk->disk = disk;
    chunk->direct = -1;
    if (!disk_try (disk)) {
        free (chunk);
        *code = fail (err, DFS_ETIMEOUT, "disk %s is not responding", disk->dir);
        return NULL;
    }
    chunks_close_late (disk);
    int rc = disk_find (disk, key, &chunk->entry, err);
    if (rc == 1) {
        store_fill_info (disk, key, &chunk->entry, &chunk->info);
        dfs_error_t mine = {0};
        chunk->volume = volume_use (disk, chunk->entry.volume, &mine);
        if (!chunk->volume) {
            rc = fail (err, mine.code, "%s", mine.text);
            if (error_kind (rc) == ERROR_DAMAGE) {
                disk_damaged (disk, key, &chunk->entry);
                rc = DFS_EDAMAGED;
            }
        } else {
            disk->handles++;
            chunk->next = chunk->volume->open;
            chunk->volume->open = chunk;
            if (chunk->entry.seal_volume)
                chunk->direct = volume_direct (disk, chunk->volume);
        }
    }
    pthread_mutex_unlock (&disk->lock);
    *code = rc == 0 ? DFS_ENOENT : rc;
    if (rc == 1)
        *code = chunk->entry.seal_volume ? read_seal (chunk, err) : DFS_OK;
    chunk->crc0 = chunk->entry.crc;
    if (*code < 0)
        store_close_chunk (&chunk);
    return chunk;
}

static store_chunk_t *open_on_any_disk (store_t *self, const copykey_t *key,
                                        dfs_error_t *err)
{
    int worst = DFS_ENOENT;
    dfs_error_t why = {0};
    for (size_t i = 0; i < self->n; i++) {
        int code;
        dfs_error_t mine = {0};
        if (!disk_listed (self->disks[i]))
            continue;
        store_chunk_t *chunk = disk_open_chunk (self->disks[i], key, &code, &mine);
        if (chunk)
            return chunk;
        if (code != DFS_ENOENT && worst == DFS_ENOENT) {
            worst = code;
            why = mine;
        }
    }
    char text[COPYKEY_TEXT];
    if (worst == DFS_ENOENT)
        fail (err, worst, "chunk %s is not stored on this worker",
              copykey_text (key, text));
    else
        fail (err, worst, "%s", why.text);
    return NULL;
}

store_chunk_t *disks_open_chunk (store_t *self, const copykey_t *key, dfs_error_t *err)
{
    uint64_t releases = atomic_load (&self->releases);
    store_chunk_t *chunk = open_on_any_disk (self, key, err);
    if (!chunk && atomic_load (&self->releases) != releases)
        chunk = open_on_any_disk (self, key, err);
    return chunk;
}

static void free_chunk (store_chunk_t *chunk)
{
    free (chunk->crcs);
    free (chunk);
}

/* Locked. */
static void close_chunk (store_chunk_t *chunk)
{
    store_chunk_t **p = &chunk->volume->open;
    while (*p != chunk)
        p = &(*p)->next;
    *p = chunk->next;
    if (chunk->orphan)
        disk_let_go (chunk->disk, &chunk->info.key, &chunk->entry);
    volume_done (chunk->disk, chunk->volume);
    chunk->disk->handles--;
    free_chunk (chunk);
}

void chunks_close_late (disk_t *disk)
{
    if (!atomic_load (&disk->unclosed))
        return;
    store_chunk_t *chunk = atomic_exchange (&disk->unclosed, NULL);
    while (chunk) {
        store_chunk_t *next = chunk->late;
        close_chunk (chunk);
        chunk = next;
    }
}

void disks_close_chunk (store_chunk_t **chunk_p)
{
    store_chunk_t *chunk = *chunk_p;
    *chunk_p = NULL;
    if (!chunk)
        return;
    disk_t *disk = chunk->disk;
    if (!chunk->volume) {
        free_chunk (chunk);
    } else if (disk_try (disk)) {
        close_chunk (chunk);
        pthread_mutex_unlock (&disk->lock);
    } else { /* by who gets the lock next */
        chunk->late = atomic_load (&disk->unclosed);
        while (!atomic_compare_exchange_weak (&disk->unclosed, &chunk->late, chunk))
            continue;
    }
}

const uint32_t *chunk_crcs (const store_chunk_t *chunk)
{
    return chunk->crcs;
}

const store_info_t *disks_chunk_info (const store_chunk_t *chunk)
{
    return &chunk->info;
}

static uint64_t data_at (const entry_t *entry)
{
    return entry->offset + (entry->seal_volume ? EXTENT_DATA : entry->head_len);
}

static int check_range (const store_chunk_t *chunk, uint64_t offset, size_t len,
                        dfs_error_t *err)
{
    uint64_t total = chunk->entry.stored_len;
    if (offset % DIGEST_BLOCK || offset > total || len > total - offset ||
        (len % DIGEST_BLOCK && offset + len != total))
        return fail (
            err, DFS_EINVAL,
            "invalid read range (offset %llu, length %zu) in a chunk of %llu bytes",
            (unsigned long long)offset, len, (unsigned long long)total);
    return DFS_OK;
}

static const uint32_t *crcs_at (const store_chunk_t *chunk, uint64_t offset)
{
    return chunk->crcs ? chunk->crcs + offset / DIGEST_BLOCK : &chunk->crc0;
}

int disk_read_chunk (store_chunk_t *chunk, uint64_t offset, void *buf, size_t len,
                     uint32_t *crcs, bool check, dfs_error_t *err)
{
    uint64_t total = chunk->entry.stored_len;
    int rc = check_range (chunk, offset, len, err);
    if (rc < 0)
        return rc;
    dfs_error_t mine = {0};
    uint64_t at = data_at (&chunk->entry) + offset;
    const read_fds_t fds = {.cached = chunk->volume->fd, .direct = chunk->direct};
    disk_read_ahead (chunk->disk, fds.cached, at, total);
    ssize_t n =
        disk_read (chunk->disk, &fds, buf, len, at, total - offset - len, &mine);
    if (n < 0)
        return not_read (chunk, chunk->volume, (int)n, err, mine.text);
    if ((size_t)n < len)
        return damaged (chunk, DFS_EDAMAGED, err,
                        "the volume file ends before the end of the chunk");
    const uint32_t *stored = crcs_at (chunk, offset);
    size_t blocks = chunk_blocks (len);
    if (crcs && blocks)
        memcpy (crcs, stored, blocks * sizeof *crcs);
    for (size_t i = 0; check && i < blocks; i++) {
        size_t from = i * DIGEST_BLOCK;
        size_t part = len - from < DIGEST_BLOCK ? len - from : DIGEST_BLOCK;
        if (digest_crc32c (0, (const uint8_t *)buf + from, part) != stored[i])
            return damaged (chunk, DFS_EDAMAGED, err, "CRC mismatch in a data block");
    }
    return DFS_OK;
}

int disks_read (store_chunk_t *chunk, uint64_t offset, void *buf, size_t len,
                uint32_t *crcs, bool check, dfs_error_t *err)
{
    disk_t *disk = chunk->disk;
    uint64_t seq = chunk->entry.seq;
    int rc = check_range (chunk, offset, len, err);
    if (rc < 0)
        return rc;
    if (!disk->usable) /* a slow reader must not delay the reopening */
        return fail (err, DFS_EUNAVAIL, "disk %s is not in use", disk->dir);
    if (!check)
        return disk_read_chunk (chunk, offset, buf, len, crcs, check, err);
    if (cache_get (disk->cache, disk->cache_id, seq, offset, buf, len)) {
        if (crcs)
            memcpy (crcs, crcs_at (chunk, offset), chunk_blocks (len) * sizeof *crcs);
        return DFS_OK;
    }
    rc = disk_read_chunk (chunk, offset, buf, len, crcs, check, err);
    if (rc == DFS_OK)
        cache_put (disk->cache, disk->cache_id, seq, offset, buf, len);
    return rc;
}

void disks_tune (store_t *self, uint64_t scrub_rate, uint64_t cache_size)
{
    __atomic_store_n (&self->config.scrub_rate, scrub_rate, __ATOMIC_RELAXED);
    cache_resize (self->cache, cache_size);
}

void disks_cache_counts (store_t *self, uint64_t *hits, uint64_t *misses)
{
    cache_counts (self->cache, hits, misses);
}

static int hash_chunk (store_chunk_t *chunk, uint64_t *bytes, dfs_error_t *err)
{
    uint64_t total = chunk->entry.stored_len;
    uint64_t at = data_at (&chunk->entry);
    /* From the disk, not from what the cache remembers of it. */
    volume_forget_pages (chunk->volume, at, total);
    size_t step = total < VERIFY_STEP ? (size_t)total + 1 : VERIFY_STEP;
    uint8_t *buf = malloc (step);
    assert (buf);
    content_check_t check;
    content_check_begin (&check, &chunk->info.key, chunk->entry.encoding,
                         chunk->entry.true_len, total);
    int rc = DFS_OK;
    for (uint64_t done = 0; rc == 0 && done < total;) {
        size_t n = total - done < VERIFY_STEP ? (size_t)(total - done) : VERIFY_STEP;
        rc = disk_read_chunk (chunk, done, buf, n, NULL, true, err);
        if (rc == 0)
            content_check_add (&check, buf, n);
        done += n;
        *bytes += n;
    }
    free (buf);
    volume_forget_pages (chunk->volume, at, total);
    dfs_error_t why;
    if (content_check_end (&check, &why) < 0 && rc == 0)
        rc = damaged (chunk, DFS_EDAMAGED, err, why.text);
    return rc;
}

int disk_verify (disk_t *disk, const copykey_t *key, uint64_t *bytes, dfs_error_t *err)
{
    int rc;
    store_chunk_t *chunk = disk_open_chunk (disk, key, &rc, err);
    if (!chunk)
        return rc;
    dfs_error_t gone;
    rc = disk_check_present (disk, chunk->volume, &gone) < 0
             ? fail (err, DFS_EUNAVAIL, "%s", gone.text)
             : hash_chunk (chunk, bytes, err);
    entry_t now;
    pthread_mutex_lock (&disk->lock);
    if (rc == 0 && index_get (disk->index, key, &now, NULL) == 1 &&
        now.seq == chunk->entry.seq && now.state == ENTRY_LIVE) {
        entry_t old = now;
        now.verified = clock_wall ();
        index_put (disk->index, key, &old, &now);
    }
    pthread_mutex_unlock (&disk->lock);
    store_close_chunk (&chunk);
    return rc;
}

static int verify_on_any_disk (store_t *self, const copykey_t *key, uint64_t *bytes,
                               dfs_error_t *err)
{
    int result = DFS_ENOENT;
    uint64_t count = 0;
    dfs_error_t why = {0};
    for (size_t i = 0; i < self->n && result != DFS_OK; i++) {
        dfs_error_t mine = {0};
        if (!disk_listed (self->disks[i]))
            continue;
        int rc = disk_verify (self->disks[i], key, &count, &mine);
        if (rc == DFS_OK || (rc != DFS_ENOENT && result == DFS_ENOENT)) {
            result = rc;
            why = mine;
        }
    }
    if (bytes)
        *bytes = count;
    if (result == DFS_ENOENT)
        return fail (err, result, "no such chunk");
    return result < 0 ? fail (err, result, "%s", why.text) : DFS_OK;
}

int disks_verify (store_t *self, const copykey_t *key, uint64_t *bytes,
                  dfs_error_t *err)
{
    uint64_t releases = atomic_load (&self->releases);
    int rc = verify_on_any_disk (self, key, bytes, err);
    if (rc == DFS_ENOENT && atomic_load (&self->releases) != releases)
        rc = verify_on_any_disk (self, key, bytes, err);
    return rc;
}
