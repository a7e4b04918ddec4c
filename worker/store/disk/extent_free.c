/* SPDX-License-Identifier: MPL-2.0 */
/* Returns the space of extents to the file system by punching holes, and overwrites
 * small chunks with zeros. A replaced replica is freed only after its last reader has
 * closed it. Any thread may call these functions while it holds the disk's lock. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/io.h"
#include "worker/store/disk/disk.h"
#include "worker/store/records/scan.h"

/* Returns the bytes that the file system has allocated to the volume. */
static uint64_t allocated_bytes (const volume_t *vol)
{
    struct stat st;
    return fstat (vol->fd, &st) == 0 ? (uint64_t)st.st_blocks * 512 : 0;
}

static bool was_freed (const volume_t *vol, const extent_head_t *head)
{
    uint8_t packed[EXTENT_HEAD_PACKED];
    extent_head_t found;
    return io_pread (vol->fd, packed, sizeof packed, head->offset, NULL) == DFS_OK &&
           extent_head_unpack (packed, sizeof packed, &found) == DFS_OK &&
           found.state == EXTENT_FREED;
}

void volume_free_extent (disk_t *self, volume_t *vol, const extent_head_t *head)
{
    if (disk_writable (self, NULL) < 0 || head->offset >= vol->end)
        return;
    /* The extent may have been freed before a crash. In that case, only the space that
     * the hole actually releases is counted. */
    bool already_freed = was_freed (vol, head);
    uint64_t before = already_freed ? allocated_bytes (vol) : 0;
    extent_head_t freed = *head;
    freed.state = EXTENT_FREED;
    uint8_t packed[EXTENT_HEAD_PACKED];
    extent_head_pack (&freed, packed);
    if (io_pwrite (vol->fd, packed, sizeof packed, head->offset, NULL) < 0)
        return; /* the space stays allocated until the volume is compacted */
    uint64_t len = head->length - EXTENT_DATA;
    if (len && io_punch (vol->fd, head->offset + EXTENT_DATA, len, NULL) == 0) {
        uint64_t after = already_freed ? allocated_bytes (vol) : 0;
        if (already_freed)
            len = before > after && before - after < len ? before - after : 0;
        if (len > vol->end - vol->punched)
            len = vol->end - vol->punched;
        vol->punched += len;
        disk_freed (self, len);
    }
}

bool disk_place_open (const volume_t *vol, uint64_t offset)
{
    for (const store_chunk_t *c = vol->open; c; c = c->next)
        if (c->entry.offset == offset)
            return true;
    return false;
}

/* Makes the last reader of the extent at OFFSET free it. The caller holds the lock. */
static void orphan_readers (const volume_t *vol, uint64_t offset)
{
    for (store_chunk_t *c = vol->open; c; c = c->next)
        c->orphan = c->orphan || c->entry.offset == offset;
}

void disk_extent_head (const disk_t *disk, const copykey_t *key, const entry_t *entry,
                       extent_head_t *head)
{
    *head = (extent_head_t){.volume = entry->volume,
                            .offset = entry->offset,
                            .length = extent_length (entry->stored_len),
                            .key = *key,
                            .stored_len = entry->stored_len,
                            .true_len = entry->true_len,
                            .birth = entry->birth};
    memcpy (head->disk_id, disk->id, 16);
}

void disk_let_go (disk_t *disk, const copykey_t *key, const entry_t *entry)
{
    static const uint8_t zeros[DIGEST_BLOCK];
    volume_t *vol = volume_find (disk, entry->volume);
    if (vol && disk_place_open (vol, entry->offset)) {
        orphan_readers (vol, entry->offset);
        return;
    }
    if (!vol || !volume_use (disk, vol->number, NULL))
        return;
    /* The extent may have been freed before a crash. */
    scan_item_t item;
    extent_head_t head;
    if (!entry->seal_volume) { /* after a failure, the data stays until compaction */
        if (!vol->bad && entry->stored_len <= sizeof zeros &&
            disk_writable (disk, NULL) == 0)
            io_pwrite (vol->fd, zeros, entry->stored_len,
                       entry->offset + entry->head_len, NULL);
    } else if (scan_at (vol->fd, disk->id, vol->number, entry->offset, &item, NULL) ==
                   0 &&
               item.kind == SCAN_EXTENT && item.extent.state == EXTENT_RESERVED &&
               copykey_cmp (&item.extent.key, key) == 0) {
        disk_extent_head (disk, key, entry, &head);
        volume_free_extent (disk, vol, &head);
    }
    volume_done (disk, vol);
}

void disk_let_go_replaced (disk_t *disk)
{
    for (size_t i = 0; i < disk->n_replaced; i++)
        disk_let_go (disk, &disk->replaced[i].key, &disk->replaced[i].entry);
    free (disk->replaced);
    disk->replaced = NULL;
    disk->n_replaced = 0;
}
