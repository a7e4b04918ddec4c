/* SPDX-License-Identifier: MPL-2.0 */
/* After a crash: from the index's checkpoint on, every batch of the volumes is read and
 * brought into the index. A batch that a later one follows was durable before that one
 * was written: what is bad in it is damage and reported. Only the last batch may be
 * torn; then it was never acknowledged and is cut off. Without an index the same walk
 * starts at the first volume. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/io.h"
#include "common/log.h"
#include "worker/store/disk/disk.h"
#include "worker/store/records/scan.h"
#include "worker/store/recovery/last_batch.h"

#define REBUILD_STEP 32768 /* index entries between two checkpoints of a walk */

typedef struct walk {
    disk_t *disk;
    size_t volume; /* index in disk->volumes */
    uint64_t offset;
    uint64_t expect; /* number of the next batch */
    uint64_t least;  /* … or that of the last one: see walk_all */
    bool lost;       /* something that was durable cannot be read */
    bool first;      /* no batch met in this volume yet */
    scan_batch_t batch;
    uint64_t n_batches;
} walk_t;

static void report (walk_t *walk, const char *what, uint32_t volume, uint64_t offset)
{
    walk->lost = true;
    log_error ("volume_damaged", "disk=%s volume=%08x offset=%llu what=%s",
               walk->disk->dir, volume, (unsigned long long)offset, what);
}

/* Next batch from the cursor on that is not older than expected: 1, 0 at the end. */
static int next_in_volume (walk_t *walk, volume_t *vol, scan_item_t *item,
                           dfs_error_t *err)
{
    disk_t *disk = walk->disk;
    while (walk->offset < vol->end) {
        int rc = scan_at (vol->fd, disk->id, vol->number, walk->offset, item, err);
        if (rc == DFS_EIO && scan_reads (vol->fd)) {
            report (walk, "sector", vol->number, walk->offset);
            rc = DFS_OK; /* perhaps the head of a batch */
        }
        if (rc < 0)
            return rc;
        if (item->kind == SCAN_EXTENT) {
            walk->offset = item->next;
            continue;
        }
        if (item->kind == SCAN_BATCH && item->batch.number >= walk->least)
            return 1;
        uint64_t bad = walk->offset;
        rc = scan_find_batch (vol->fd, disk->id, vol->number, bad + VOLUME_ALIGN,
                              walk->least, item, err);
        if (rc <= 0)
            return rc;
        log_warn ("volume_gap", "disk=%s volume=%08x offset=%llu length=%llu",
                  disk->dir, vol->number, (unsigned long long)bad,
                  (unsigned long long)(item->offset - bad));
        walk->offset = item->offset;
        return 1;
    }
    return 0;
}

static int next_batch (walk_t *walk, scan_item_t *item, dfs_error_t *err)
{
    disk_t *disk = walk->disk;
    for (; walk->volume < disk->n_volumes; walk->volume++) {
        volume_t *vol = volume_use (disk, disk->volumes[walk->volume]->number, err);
        if (!vol)
            return err->code;
        int rc = next_in_volume (walk, vol, item, err);
        volume_done (disk, vol);
        if (rc < 0)
            return rc;
        if (rc == 1) {
            if (item->batch.number > walk->expect && walk->first && !disk->rebuilding) {
                /* Only a rebuild accepts the replicas that were moved out of the gap.
                 */
                disk->index_bad = true;
                return fail (err, DFS_EDAMAGED, "the index is older than a compaction");
            }
            /* Compaction takes whole volumes away: numbers may jump between two. */
            if (item->batch.number > walk->expect && !walk->first)
                report (walk, "batches-missing", vol->number, walk->offset);
            walk->first = false;
            return 1;
        }
        walk->offset = VOLUME_HEAD_LEN;
        walk->first = true;
    }
    return 0;
}

/* --- one batch --- */

static int fold_batch (walk_t *walk, const batch_head_t *head, dfs_error_t *err)
{
    disk_t *disk = walk->disk;
    record_t rec;
    uint64_t at;
    walk->batch.at = BATCH_HEAD_PACKED;
    walk->batch.seen = 0;
    walk->batch.lost = 0;
    disk->folding_volume = head->volume;
    disk->folding_offset = head->offset;
    disk_let_go_replaced (disk);
    while (scan_record (&walk->batch, head, &rec, &at) == 1) {
        store_change_t change;
        uint32_t crc0 = rec.n_crcs ? record_crc (&rec, 0) : 0;
        int rc = disk->rebuilding && rec.type == RECORD_SEAL
                     ? last_batch_check_extent (disk, &rec, false, err)
                     : DFS_OK;
        if (rc < 0 && rc != DFS_EDAMAGED)
            return rc;
        /* A freed replica is gone, but its change number still counts. */
        if (rc < 0 || (disk->rebuilding &&
                       record_is_zeroed (&rec, walk->batch.data + at + rec.head_len)))
            rec.type = RECORD_GONE;
        bool fresh =
            disk_fold (disk, &rec, crc0, head->volume, head->offset + at, &change);
        if (fresh)
            index_add_change (disk->index, &change);
    }
    if (walk->batch.lost)
        report (walk, "records", head->volume, head->offset);
    return DFS_OK;
}

static void set_durable (disk_t *disk)
{
    disk->durable = (position_t){.volume = disk->mark_volume,
                                 .offset = disk->mark_end,
                                 .batch = disk->next_batch,
                                 .next_seq = disk->next_seq};
}

/* Bounds the memory of a long walk. A rebuild saves no position, so that it starts over
 * after a crash. Nor may the position pass a loss before the incarnation is renewed. */
static int save_progress (walk_t *walk, dfs_error_t *err)
{
    disk_t *disk = walk->disk;
    if (index_pending (disk->index) <= REBUILD_STEP)
        return DFS_OK;
    if (disk->rebuilding)
        return disk_checkpoint (disk, err);
    if (walk->lost)
        return DFS_OK;
    set_durable (disk);
    int rc = disk_checkpoint (disk, err);
    return error_full (rc) ? DFS_OK : rc;
}

/* 1 applied, 0 torn, negative. */
static int apply (walk_t *walk, const batch_head_t *head, bool proven, dfs_error_t *err)
{
    disk_t *disk = walk->disk;
    volume_t *vol = volume_use (disk, head->volume, err);
    if (!vol)
        return err->code;
    int rc = scan_load (&walk->batch, vol->fd, head, err);
    int good = proven ? 1 : 0;
    if (rc == 0 && !proven) /* bad sectors say nothing about what was acknowledged */
        good = walk->batch.unread
                   ? 1
                   : last_batch_is_intact (disk, &walk->batch, head, err);
    if (rc == 0 && good == 1 && !proven)
        rc = last_batch_sync (disk, &walk->batch, vol, head, err);
    volume_done (disk, vol);
    if (rc == 0 && good == 1)
        rc = fold_batch (walk, head, err);
    if (rc < 0 || good <= 0)
        return rc < 0 ? rc : good;
    vol->last_batch = head->offset;
    disk->mark_volume = head->volume;
    disk->mark_end = head->offset + volume_align (head->length);
    disk->next_batch = head->number + 1;
    disk->next_seq = head->next_seq;
    walk->n_batches++;
    rc = save_progress (walk, err);
    return rc < 0 ? rc : 1;
}

/* Of two batches with one number the first could not be written whole, for want of
 * space; nothing in it was acknowledged, and the other took its number. */
static int walk_all (walk_t *walk, dfs_error_t *err)
{
    scan_item_t item;
    batch_head_t last;
    bool have = false;
    int rc;
    while ((rc = next_batch (walk, &item, err)) == 1) {
        if (__atomic_load_n (&walk->disk->config->closing, __ATOMIC_RELAXED))
            return fail (err, DFS_ECANCELED, "the worker is stopping");
        bool again = have && item.batch.number == last.number;
        if (have && !again && (rc = apply (walk, &last, true, err)) < 0)
            return rc;
        last = item.batch;
        have = true;
        walk->least = last.number;
        walk->expect = last.number + 1;
        walk->offset = item.next;
    }
    if (rc == 0 && have)
        rc = apply (walk, &last, false, err);
    if (rc == 0 && have)
        log_warn ("torn_tail", "disk=%s volume=%08x offset=%llu", walk->disk->dir,
                  last.volume, (unsigned long long)last.offset);
    return rc < 0 ? rc : DFS_OK;
}

/* --- the end of the volumes --- */

static int cut (disk_t *disk, volume_t *vol, uint64_t end, dfs_error_t *err)
{
    if (!volume_use (disk, vol->number, err))
        return err->code;
    uint64_t size = 0;
    int rc = io_size (vol->fd, &size, err);
    if (rc == 0 && size > end) {
        log_warn ("tail_cut", "disk=%s volume=%08x offset=%llu length=%llu", disk->dir,
                  vol->number, (unsigned long long)end,
                  (unsigned long long)(size - end));
        /* Durable with the next batch; forgotten before that, it is done again. */
        rc = io_ftruncate (vol->fd, end, err);
    }
    struct stat st;
    if (rc == 0 && fstat (vol->fd, &st) == 0) {
        disk->used -= vol->end - vol->punched;
        uint64_t held = (uint64_t)st.st_blocks * 512;
        vol->end = end;
        vol->size = (uint64_t)st.st_size;
        vol->punched = held < end ? (end - held) & ~(uint64_t)4095 : 0;
        disk->used += vol->end - vol->punched;
    }
    volume_done (disk, vol);
    return rc;
}

/* Nothing behind the last good batch was ever acknowledged. */
static int cut_tail (disk_t *disk, dfs_error_t *err)
{
    int rc = DFS_OK;
    for (size_t i = 0; rc == 0 && i < disk->n_volumes; i++) {
        volume_t *vol = disk->volumes[i];
        if (vol->number > disk->mark_volume &&
            vol->bad) { /* its making was cut short */
            rc = volume_remove (disk, vol, err);
            i--;
            continue;
        }
        if (vol->number == disk->mark_volume)
            rc = cut (disk, vol, disk->mark_end, err);
        else if (vol->number > disk->mark_volume)
            rc = cut (disk, vol, VOLUME_HEAD_LEN, err);
        disk->active = vol;
    }
    return rc;
}

/* --- starting points --- */

/* Makes the keeper find the replicas that a volume has lost, while the others are
 * served. */
static void suspect_volume (disk_t *disk, uint32_t number, const char *what)
{
    volume_t *vol = volume_use (disk, number, NULL);

    if (vol) {
        vol->scrub.suspect = true;
        /* A partial page would raise the same suspicion at every start. */
        if (vol->size < vol->end && io_ftruncate (vol->fd, vol->end, NULL) == 0)
            vol->size = vol->end;
        volume_done (disk, vol);
    }
    index_upkeep (disk->index)->audit_state = AUDIT_WANTED;
    index_upkeep (disk->index)->audit_urgent = true;
    index_touch (disk->index);
    disk->damage_found = true;
    log_error ("volume_missing", "disk=%s volume=%08x what=%s", disk->dir, number,
               what);
}

/* Looks for the batch that ends at the checkpoint POS. An older copy of the volume may
 * be long enough, but has only allocated space there. */
static int find_checkpoint (walk_t *walk, const position_t *pos, dfs_error_t *err)
{
    disk_t *disk = walk->disk;
    volume_t *vol = volume_use (disk, pos->volume, err);
    scan_item_t item = {.kind = SCAN_BAD, .offset = pos->offset};
    int rc = DFS_OK;

    if (!vol)
        return err->code;
    while (rc == 0 && item.kind == SCAN_BAD && item.offset > VOLUME_HEAD_LEN &&
           pos->offset - item.offset < BATCH_MAX)
        rc = scan_step (vol->fd, disk->id, vol->number, item.offset - VOLUME_ALIGN,
                        &item, err);
    volume_done (disk, vol);
    if (item.kind == SCAN_BATCH && item.next == pos->offset) {
        vol->last_batch = item.offset;
    } else if (rc == 0) {
        suspect_volume (disk, vol->number, "last-batch");
        walk->lost = true;
        disk->push = true; /* the next start must find a batch */
    }
    return rc;
}

/* A volume before that of the checkpoint no longer changes its size. */
static void load_stats (disk_t *disk, uint32_t checkpoint_volume)
{
    size_t n;
    const volume_stat_t *stats = index_volumes (disk->index, &n);
    for (size_t i = 0; i < n; i++) {
        volume_t *vol = volume_find (disk, stats[i].number);
        if (vol) {
            vol->live_bytes = stats[i].live_bytes;
            vol->live_count = stats[i].live_count;
            vol->scrub = stats[i].scrub;
        }
        if (stats[i].live_count == 0)
            continue;
        if (!vol || vol->size < stats[i].end)
            suspect_volume (disk, stats[i].number, vol ? "cut-short" : "file");
        else if (vol->number < checkpoint_volume && vol->end > stats[i].end)
            suspect_volume (disk, vol->number, "size");
    }
}

/* Checks the volumes that recovery reads, and those that the index does not know. */
static int check_headers (disk_t *disk, uint32_t first_read, dfs_error_t *err)
{
    size_t n, known = 0;
    const volume_stat_t *stats = index_volumes (disk->index, &n);
    int rc = DFS_OK;
    for (size_t i = 0; rc == 0 && i < disk->n_volumes; i++) {
        volume_t *vol = disk->volumes[i];
        while (known < n && stats[known].number < vol->number)
            known++;
        if (vol->number >= first_read || known == n ||
            stats[known].number != vol->number)
            rc = volume_check_header (disk, vol, err);
    }
    return rc;
}

static int start_over (disk_t *disk, dfs_error_t *err)
{
    index_close (&disk->index);
    int rc = index_wipe (disk->place.dir, err);
    if (rc < 0)
        return rc;
    spare_give (disk); /* there may be none for another one */
    disk->index = index_open (disk->place.dir, disk->id, err);
    disk->rebuilding = true;
    return disk->index ? DFS_OK : err->code;
}

/* Does the index know more than the volumes hold? Then it is not theirs. */
static bool ahead (disk_t *disk, const position_t *pos)
{
    if (pos->volume == 0)
        return false;
    volume_t *vol = volume_find (disk, pos->volume);
    return !vol || vol->end < pos->offset;
}

static int drop_ghosts (disk_t *disk, dfs_error_t *err)
{
    enum { PAGE = 256 };
    copykey_t *keys = malloc (PAGE * sizeof *keys);
    entry_t *entries = malloc (PAGE * sizeof *entries);
    assert (keys && entries);
    copykey_t after;
    int n;
    bool more = false;
    while ((n = index_walk (disk->index, more ? &after : NULL, keys, entries, PAGE,
                            err)) > 0) {
        for (int i = 0; i < n; i++)
            if (entries[i].state == ENTRY_GHOST)
                disk_forget (disk, &keys[i], &entries[i]);
        after = keys[n - 1];
        more = true;
    }
    free (keys);
    free (entries);
    return n;
}

/* A rebuilt index cannot know what is missing: a new incarnation makes brokers ask for
 * an inventory. */
static int finish (walk_t *walk, bool rebuilt, dfs_error_t *err)
{
    disk_t *disk = walk->disk;
    int rc = DFS_OK;
    if (walk->lost || rebuilt)
        rc = disk_renew (disk, err);
    if (rc == 0 && rebuilt) {
        rc = disk_checkpoint (disk, err); /* entries are in LMDB, not yet complete */
        if (rc == 0)
            rc = drop_ghosts (disk, err);
    }
    disk->rebuilding = false;
    set_durable (disk);
    if (rebuilt || disk->n_volumes == 0) /* every entry has just been checked */
        index_upkeep (disk->index)->audit_began = clock_wall ();
    if (rc == 0)
        rc = disk_checkpoint (disk, err);
    if (error_full (rc) && !rebuilt)
        rc = DFS_OK; /* it stays in memory until there is room */
    if (rc == 0 && rebuilt)
        rc = index_close_gaps (disk->index, err);
    else if (rc == 0 && walk->lost)
        index_trim (disk->index, disk->next_seq - 1);
    return rc;
}

int disk_recover (disk_t *disk, const disk_t *before, dfs_error_t *err)
{
    position_t pos = index_position (disk->index);
    bool fresh = pos.batch == 0 && disk->n_volumes == 0;
    int rc = DFS_OK;
    if ((pos.batch == 0 && !fresh) || ahead (disk, &pos)) {
        log_warn ("index_rebuild", "disk=%s why=%s", disk->dir,
                  pos.batch ? "ahead-of-volumes" : "absent-or-incomplete");
        if (pos.batch)
            disk->damage_found = true; /* the newest volume is missing or truncated */
        rc = start_over (disk, err);
        pos = (position_t){.next_seq = 1};
    }
    bool rebuilt = disk->rebuilding;
    if (rc == 0 && !rebuilt)
        load_stats (disk, pos.volume);
    if (rc == 0)
        rc = check_headers (disk, pos.volume, err);
    if (rc < 0)
        return rc;
    walk_t walk = {.disk = disk, .offset = VOLUME_HEAD_LEN, .first = true};
    disk->next_batch = walk.expect = walk.least = pos.batch ? pos.batch : 1;
    disk->next_seq = pos.next_seq;
    disk->mark_volume = pos.volume;
    disk->mark_end = pos.offset;
    if (pos.volume) {
        while (disk->volumes[walk.volume]->number != pos.volume)
            walk.volume++;
        walk.offset = pos.offset;
        walk.first = false;
        rc = find_checkpoint (&walk, &pos, err);
    }
    if (rc == 0)
        rc = walk_all (&walk, err);
    scan_free (&walk.batch);
    if (rc == 0)
        rc = cut_tail (disk, err);
    if (rc == 0 && before && before->changed_volume)
        suspect_volume (disk, before->changed_volume, "changed");
    /* A change number that was reported must not get another meaning. */
    walk.lost |= before && disk->next_seq < before->durable.next_seq;
    if (rc == 0)
        rc = finish (&walk, rebuilt, err);
    if (rc == 0 && walk.n_batches)
        log_info ("store_recovered", "disk=%s batches=%llu chunks=%llu", disk->dir,
                  (unsigned long long)walk.n_batches,
                  (unsigned long long)index_chunks (disk->index));
    return rc;
}
