/* SPDX-License-Identifier: MPL-2.0 */
/* Scrubs one volume in the order of its offsets. A record has the chunk ID and the CRCs
 * of its data, so intact data needs no lookup, and dead records are verified like live
 * ones. The index is consulted only about data that fails. If records are unreadable,
 * the volume becomes suspect, and the audit finds their replicas through the index.
 * scrub.h has the rules for threads. */
#include <stdlib.h>

#include "common/memory.h"
#include "worker/store/maintenance/scrub.h"
#include "worker/store/records/content.h"
#include "worker/store/records/scan.h"

enum { READ_STEP = 16 * DIGEST_BLOCK };

typedef struct step {
    disk_t *disk;
    volume_t *vol;
    uint64_t budget, spent;
    uint64_t chunks, bytes; /* that were intact */
    bool suspect;
    scan_batch_t batch;
    uint8_t *buffer; /* READ_STEP bytes */
} step_t;

int scrub_replica (disk_t *disk, const copykey_t *key, uint64_t *spent,
                   dfs_error_t *err)
{
    uint64_t bytes = 0;
    entry_t entry;
    int rc = disk_verify (disk, key, &bytes, err);

    *spent += bytes + VOLUME_ALIGN;
    if (rc == DFS_ENOENT)
        return DFS_OK;
    pthread_mutex_lock (&disk->lock);
    /* A bad sector has taken the replica out of service, unlike other I/O errors. */
    if (rc == DFS_EIO) {
        int found = disk_find (disk, key, &entry, NULL);
        rc = found == 0 || found == DFS_EDAMAGED ? DFS_EDAMAGED : rc;
    }
    if (rc == DFS_OK || rc == DFS_EDAMAGED) {
        disk->scrub.chunks++;
        disk->scrub.bytes += bytes;
        disk->scrub.damaged += rc < 0;
    }
    pthread_mutex_unlock (&disk->lock);
    return rc == DFS_EDAMAGED ? DFS_OK : rc;
}

/* Verifies the replica of REC, which is at OFFSET, unless it is dead. */
static void recheck (step_t *step, const record_t *rec, uint64_t offset)
{
    disk_t *disk = step->disk;
    const uint32_t number = step->vol->number;
    entry_t entry;

    index_prefetch_get (disk->index, &rec->key);
    pthread_mutex_lock (&disk->lock);
    int found = disk_find (disk, &rec->key, &entry, NULL);
    pthread_mutex_unlock (&disk->lock);
    if (found != 1) {
        step->suspect |= found < 0 && found != DFS_EDAMAGED;
        return;
    }
    if (entry.seal_volume ? entry.seal_volume == number && entry.seal_offset == offset
                          : entry.volume == number && entry.offset == offset)
        step->suspect |= scrub_replica (disk, &rec->key, &step->spent, NULL) < 0;
}

static bool packed_is_intact (const record_t *rec, const uint8_t *payload)
{
    content_check_t check;

    if (record_check_payload (rec, payload) < 0)
        return false;
    content_check_begin (&check, &rec->key, rec->encoding, rec->true_len,
                         rec->stored_len);
    content_check_add (&check, payload, rec->stored_len);
    return content_check_end (&check, NULL) == DFS_OK;
}

static bool data_is_intact (step_t *step, const volume_t *home, const record_t *rec)
{
    const uint64_t start = rec->place_offset + EXTENT_DATA;
    content_check_t check;
    bool intact = true;

    if (!step->buffer)
        step->buffer = memory_zalloc (READ_STEP);
    content_check_begin (&check, &rec->key, rec->encoding, rec->true_len,
                         rec->stored_len);
    for (uint64_t done = 0; intact && done < rec->stored_len; done += READ_STEP) {
        const uint64_t left = rec->stored_len - done;
        const size_t len = left < READ_STEP ? (size_t)left : READ_STEP;
        uint32_t crcs[READ_STEP / DIGEST_BLOCK];

        intact = io_pread (home->fd, step->buffer, len, start + done, NULL) == DFS_OK;
        step->spent += len;
        digest_blocks (step->buffer, len, crcs);
        for (size_t i = 0; intact && i < chunk_blocks (len); i++)
            intact = crcs[i] == record_crc (rec, (size_t)(done / DIGEST_BLOCK) + i);
        if (intact)
            content_check_add (&check, step->buffer, len);
    }
    return content_check_end (&check, NULL) == DFS_OK && intact;
}

/* The extent may be in an earlier volume. A freed one fails without being read. */
static bool extent_is_intact (step_t *step, const record_t *rec)
{
    disk_t *disk = step->disk;
    const uint64_t len = extent_length (rec->stored_len);
    scan_item_t item;

    pthread_mutex_lock (&disk->lock);
    volume_t *home = volume_use (disk, rec->place_volume, NULL);
    pthread_mutex_unlock (&disk->lock);
    if (!home)
        return false;
    volume_forget_pages (home, rec->place_offset, len);
    const bool intact = scan_at (home->fd, disk->id, home->number, rec->place_offset,
                                 &item, NULL) == DFS_OK &&
                        item.kind == SCAN_EXTENT &&
                        item.extent.state == EXTENT_RESERVED &&
                        data_is_intact (step, home, rec);
    volume_forget_pages (home, rec->place_offset, len);
    pthread_mutex_lock (&disk->lock);
    volume_done (disk, home);
    pthread_mutex_unlock (&disk->lock);
    return intact;
}

/* Returns 1 at the end of the batch, 0 if the budget ends within it, or an error. */
static int verify_batch (step_t *step, const batch_head_t *head, dfs_error_t *err)
{
    uint32_t *verified = &step->disk->round.records;
    scan_batch_t *batch = &step->batch;
    int rc = scan_load (batch, step->vol->fd, head, err);
    record_t rec;
    uint64_t at;

    if (rc < 0)
        return rc;
    if (*verified == 0)
        step->spent += head->length;
    while (scan_record (batch, head, &rec, &at) == 1) {
        if (batch->seen <= *verified ||
            (rec.type != RECORD_CHUNK && rec.type != RECORD_SEAL))
            continue;
        if (rec.type == RECORD_SEAL
                ? extent_is_intact (step, &rec)
                : packed_is_intact (&rec, batch->data + at + rec.head_len)) {
            step->chunks++;
            step->bytes += rec.stored_len;
        } else {
            recheck (step, &rec, head->offset + at);
        }
        if (rec.type == RECORD_SEAL && step->spent >= step->budget &&
            batch->seen < head->count) {
            *verified = batch->seen;
            return 0;
        }
    }
    *verified = 0;
    step->suspect |= batch->lost > 0 || batch->zeroed > 0;
    return 1;
}

/* Verifies the item at *OFFSET, and advances *OFFSET if the item is complete. */
static int verify_item (step_t *step, uint64_t *offset, dfs_error_t *err)
{
    scan_item_t item;
    int rc = scan_step (step->vol->fd, step->disk->id, step->vol->number, *offset,
                        &item, err);

    step->spent += VOLUME_ALIGN;
    if (rc < 0)
        return rc;
    step->suspect |= item.kind == SCAN_BAD;
    rc = item.kind == SCAN_BATCH ? verify_batch (step, &item.batch, err) : 1;
    if (rc == 1)
        *offset = item.next;
    return rc < 0 ? rc : DFS_OK;
}

static void save (step_t *step, uint64_t offset)
{
    disk_t *disk = step->disk;

    pthread_mutex_lock (&disk->lock);
    step->vol->scrub.end = offset;
    if (step->suspect) {
        step->vol->scrub.suspect = true;
        index_upkeep (disk->index)->audit_state = AUDIT_WANTED;
    }
    disk->scrub.chunks += step->chunks;
    disk->scrub.bytes += step->bytes;
    disk->progress_unsaved = true;
    pthread_mutex_unlock (&disk->lock);
}

int scrub_volume (disk_t *disk, volume_t *vol, uint64_t limit, uint64_t budget,
                  uint64_t *spent, dfs_error_t *err)
{
    step_t step = {.disk = disk, .vol = vol, .budget = budget, .spent = *spent};
    const uint64_t start = vol->scrub.end;
    uint64_t offset = start;
    int rc = disk_check_present (disk, vol, err);

    if (rc < 0)
        return rc;
    /* The items of a volume from another disk are all unreadable, as they should be. */
    volume_check_header (disk, vol, NULL);
    volume_forget_pages (vol, start, limit - start);
    while (rc == DFS_OK && offset < limit && step.spent < budget)
        rc = verify_item (&step, &offset, err);
    if (rc == DFS_EIO)
        volume_check_readable (disk, vol);
    if (offset > start)
        volume_forget_pages (vol, start, offset - start);
    /* A damaged replica must be on record before its volume counts as verified. */
    commit_drain (disk);
    save (&step, offset);
    scan_free (&step.batch);
    free (step.buffer);
    *spent = step.spent;
    return rc < 0 ? rc : offset >= limit;
}
