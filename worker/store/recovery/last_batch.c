/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the data of the last batch to verify it, and rewrites the data before syncing
 * it. */
#include <stdlib.h>

#include "common/io.h"
#include "common/memory.h"
#include "worker/store/recovery/last_batch.h"

#define REWRITE_STEP (1024 * 1024)

int last_batch_check_extent (disk_t *disk, const record_t *rec, bool bytes,
                             dfs_error_t *err)
{
    dfs_error_t cause = {0};
    volume_t *vol = volume_use (disk, rec->place_volume, &cause);
    if (!vol)
        return error_kind (cause.code) == ERROR_DAMAGE
                   ? DFS_EDAMAGED
                   : fail (err, cause.code, "%s", cause.text);
    scan_item_t item;
    int rc = scan_at (vol->fd, disk->id, vol->number, rec->place_offset, &item, err);
    if (rc == 0 && (item.kind != SCAN_EXTENT || item.extent.state != EXTENT_RESERVED ||
                    copykey_cmp (&item.extent.key, &rec->key) != 0 ||
                    item.extent.stored_len != rec->stored_len))
        rc = DFS_EDAMAGED;
    uint8_t *block = bytes ? malloc (DIGEST_BLOCK) : NULL;
    uint64_t left = bytes ? rec->stored_len : 0;
    uint64_t at = rec->place_offset + EXTENT_DATA;
    for (size_t i = 0; rc == 0 && left; i++) {
        size_t n = left < DIGEST_BLOCK ? (size_t)left : DIGEST_BLOCK;
        rc = io_pread (vol->fd, block, n, at, err);
        if (rc == 0 && digest_crc32c (0, block, n) != record_crc (rec, i))
            rc = DFS_EDAMAGED;
        at += n;
        left -= n;
    }
    free (block);
    volume_done (disk, vol);
    /* A bad sector does not indicate a torn write. A later read finds the damage. */
    return error_kind (rc) == ERROR_DEVICE ? DFS_OK : rc;
}

int last_batch_is_intact (disk_t *disk, scan_batch_t *batch, const batch_head_t *head,
                          dfs_error_t *err)
{
    record_t rec;
    uint64_t at;
    uint32_t n = 0;
    while (scan_record (batch, head, &rec, &at) == 1) {
        n++;
        if (record_check_payload (&rec, batch->data + at + rec.head_len) < 0)
            return 0;
        int rc = rec.type == RECORD_SEAL
                     ? last_batch_check_extent (disk, &rec, true, err)
                     : 0;
        if (rc < 0)
            return rc == DFS_EDAMAGED ? 0 : rc;
    }
    return n == head->count && batch->lost == 0;
}

/* After a failed fdatasync, the kernel marks the pages as clean, and a second fdatasync
 * succeeds without writing them. The data must therefore be written again first. */
static int rewrite (const volume_t *vol, uint64_t offset, uint64_t len,
                    dfs_error_t *err)
{
    uint8_t *piece = memory_alloc (REWRITE_STEP);
    int rc = DFS_OK;
    for (uint64_t done = 0; rc == 0 && done < len;) {
        size_t n = len - done < REWRITE_STEP ? (size_t)(len - done) : REWRITE_STEP;
        rc = io_pread (vol->fd, piece, n, offset + done, err);
        if (rc == 0)
            rc = io_pwrite (vol->fd, piece, n, offset + done, err);
        else if (error_kind (rc) == ERROR_DEVICE)
            rc = DFS_OK;
        done += n;
    }
    free (piece);
    return rc;
}

int last_batch_sync (disk_t *disk, scan_batch_t *batch, const volume_t *batch_volume,
                     const batch_head_t *head, dfs_error_t *err)
{
    record_t rec;
    uint64_t at;
    batch->at = BATCH_HEAD_PACKED;
    batch->seen = 0;
    int rc = DFS_OK;
    while (rc == 0 && scan_record (batch, head, &rec, &at) == 1) {
        if (rec.type != RECORD_SEAL)
            continue;
        volume_t *vol = volume_use (disk, rec.place_volume, err);
        if (!vol)
            return err->code;
        rc = rewrite (vol, 0, VOLUME_HEAD_LEN, err);
        if (rc == 0)
            rc = rewrite (vol, rec.place_offset, EXTENT_DATA + rec.stored_len, err);
        if (rc == 0 && vol != batch_volume)
            rc = io_fdatasync (vol->fd, err);
        volume_done (disk, vol);
    }
    /* The first batch of a volume also makes the volume's header durable. */
    if (rc == 0)
        rc = rewrite (batch_volume, 0, VOLUME_HEAD_LEN, err);
    if (rc == 0)
        rc = rewrite (batch_volume, head->offset, head->length, err);
    return rc == 0 ? io_fdatasync (batch_volume->fd, err) : rc;
}
