/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the workers' disks in memory, with their marks and totals. A lost disk is only
 * removed from this list, which makes all its holders dead at once. */
#include <stdlib.h>

#include "broker/namespace/replicas/locations_private.h"
#include "common/memory.h"

typedef struct store_key {
    uint32_t worker;
    uint8_t store[16];
} store_key_t;

/* The table `meta` has this record under the number of each disk. Release 4 ignores it,
 * so it is valid only while the record of the disk equals OF. */
typedef struct digest_record {
    disk_record_t of;
    uint64_t digest;
} digest_record_t;

static store_key_t store_key (uint32_t worker, const uint8_t store[16])
{
    store_key_t key = {.worker = worker};

    memcpy (key.store, store, sizeof key.store);
    return key;
}

static bool is_store (const void *entry, const void *key)
{
    const disk_record_t *disk = &((const disk_t *)entry)->record;
    const store_key_t *wanted = key;

    return disk->worker == wanted->worker &&
           memcmp (disk->store, wanted->store, sizeof disk->store) == 0;
}

void disks_init (locations_t *self)
{
    self->by_number = map_new (0);
    self->by_store = map_new_keyed (is_store);
}

void disks_free (locations_t *self)
{
    map_destroy (&self->by_store, NULL);
    map_destroy (&self->by_number, free);
}

disk_t *disks_seek (const locations_t *self, uint32_t worker, const uint8_t store[16])
{
    const store_key_t key = store_key (worker, store);

    return map_find (self->by_store, map_hash_bytes (&key, sizeof key), &key);
}

disk_t *disks_of (const locations_t *self, const row_holder_t *holder)
{
    disk_t *disk = map_get (self->by_number, holder->disk);

    return disk && holder->epoch >= disk->record.live_epoch ? disk : NULL;
}

disk_t *disks_add (locations_t *self, const disk_record_t *record)
{
    const store_key_t key = store_key (record->worker, record->store);
    disk_t *disk = memory_zalloc (sizeof *disk);

    disk->record = *record;
    disk->dirty = true;
    map_put (self->by_number, record->number, disk);
    map_add (self->by_store, map_hash_bytes (&key, sizeof key), disk);
    return disk;
}

void disks_note_dead (locations_t *self, uint64_t n)
{
    if (n == 0)
        return;
    self->state.dead_holders += n;
    self->state.position.set = false;
    self->state.passed_sum = 0;
}

static int delete_record (locations_t *self, size_t table, const uint8_t number[4],
                          dfs_error_t *err)
{
    mapped_record_t record;
    const int rc = mapped_get (self->db, table, number, 4, &record, err);

    return rc <= 0 ? rc : mapped_delete (self->db, table, number, 4, err);
}

static int remove_disk (locations_t *self, disk_t *disk, dfs_error_t *err)
{
    const store_key_t key = store_key (disk->record.worker, disk->record.store);
    uint8_t number[4];

    put_be32 (number, disk->record.number);
    disks_note_dead (self, disk->record.live.copies);
    map_take (self->by_store, map_hash_bytes (&key, sizeof key), &key);
    free (map_remove (self->by_number, disk->record.number));
    const int rc = delete_record (self, L_DISK, number, err);
    return rc < 0 ? rc : delete_record (self, L_META, number, err);
}

int disks_need (locations_t *self, uint32_t worker, const uint8_t store[16],
                uint64_t incarnation, disk_t **out, dfs_error_t *err)
{
    disk_record_t record = {.worker = worker, .incarnation = incarnation};

    *out = disks_seek (self, worker, store);
    if (*out && (*out)->record.incarnation == incarnation)
        return DFS_OK;
    const int rc = *out ? remove_disk (self, *out, err) : DFS_OK;
    record.number = ++self->state.next_disk;
    memcpy (record.store, store, sizeof record.store);
    *out = disks_add (self, &record);
    return rc;
}

static void add_to (disk_tally_t *tally, const row_holder_t *holder, int sign)
{
    tally->copies += (uint64_t)(int64_t)sign;
    tally->bytes += (uint64_t)((int64_t)holder->stored * sign);
}

/* A worker does not count a damaged replica as live. */
static uint64_t summand (const locations_t *self, const row_holder_t *holder)
{
    copykey_t key = row_key_unpack (self->row.key);

    key.part = holder->part;
    return holder->damaged ? 0 : copykey_summand (&key, holder->birth);
}

void disks_tally (const locations_t *self, disk_t *disk, const row_holder_t *holder,
                  int sign)
{
    const uint64_t change = (uint64_t)(int64_t)sign * summand (self, holder);

    add_to (&disk->record.live, holder, sign);
    disk->digest += change;
    if (holder->epoch == disk->record.epoch) {
        add_to (&disk->record.current, holder, sign);
        disk->listed_digest += change;
    }
    if (bookmark_covers (&self->state.position, self->row.key)) {
        add_to (&disk->passed, holder, sign);
        disk->passed_digest += change;
    }
    disk->dirty = true;
}

/* --- the recount --- */

void disks_begin_recount (locations_t *self)
{
    size_t cursor = 0;

    self->tallying = true;
    for (disk_t *disk; (disk = map_next (self->by_number, &cursor));) {
        disk->passed = (disk_tally_t){0};
        disk->passed_digest = 0;
    }
}

void disks_pass_row (locations_t *self)
{
    for (size_t i = 0; i < self->row.n; i++) {
        const row_holder_t *holder = &self->row.holders[i];
        disk_t *disk = disks_of (self, holder);

        add_to (&disk->passed, holder, 1);
        disk->passed_digest += summand (self, holder);
    }
}

int disks_end_recount (locations_t *self, dfs_error_t *err)
{
    size_t cursor = 0;

    if (!self->tallying)
        return DFS_OK;
    for (disk_t *disk; (disk = map_next (self->by_number, &cursor));) {
        if (disk->lacks_digest) {
            disk->digest = disk->passed_digest;
            disk->lacks_digest = false;
            disk->dirty = true;
        }
        if (disk->digest != disk->passed_digest ||
            memcmp (&disk->passed, &disk->record.live, sizeof disk->passed) != 0)
            return mapped_damaged (self->db, "the totals of a disk are wrong", err);
    }
    return DFS_OK;
}

/* --- saving and loading --- */

int disks_flush (locations_t *self, dfs_error_t *err)
{
    size_t cursor = 0;
    int rc = DFS_OK;

    for (disk_t *disk; rc == DFS_OK && (disk = map_next (self->by_number, &cursor));) {
        uint8_t number[4];

        if (!disk->dirty)
            continue;
        put_be32 (number, disk->record.number);
        disk->dirty = false;
        rc = mapped_put (self->db, L_DISK, number, sizeof number, &disk->record,
                         sizeof disk->record, err);
        if (rc == DFS_OK && !disk->lacks_digest)
            rc = mapped_put (self->db, L_META, number, sizeof number,
                             &(digest_record_t){disk->record, disk->digest},
                             sizeof (digest_record_t), err);
    }
    return rc;
}

/* Starts a recount if DISK has no valid digest. */
static int load_digest (locations_t *self, disk_t *disk, dfs_error_t *err)
{
    digest_record_t saved = {0};
    mapped_record_t found;
    uint8_t number[4];

    put_be32 (number, disk->record.number);
    const int rc = mapped_get (self->db, L_META, number, sizeof number, &found, err);
    if (rc > 0 && found.len == sizeof saved)
        memcpy (&saved, found.value, sizeof saved);
    disk->digest = saved.digest;
    disk->lacks_digest = memcmp (&saved.of, &disk->record, sizeof saved.of) != 0;
    if (disk->lacks_digest && !self->read_only)
        locations_doubt (self);
    return rc;
}

int disks_load (locations_t *self, dfs_error_t *err)
{
    uint8_t from[4] = {0};
    mapped_record_t found;
    disk_record_t record;
    int rc;

    while ((rc = mapped_seek (self->db, L_DISK, from, sizeof from, &found, err)) > 0) {
        if (found.len != sizeof record)
            return mapped_damaged (self->db, "the record of a disk is malformed", err);
        memcpy (&record, found.value, sizeof record);
        if (disks_seek (self, record.worker, record.store))
            return mapped_damaged (self->db, "a disk has two records", err);
        disk_t *disk = disks_add (self, &record);

        disk->dirty = false;
        if ((rc = load_digest (self, disk, err)) < 0)
            return rc;
        put_be32 (from, record.number + 1);
    }
    return rc;
}

/* --- the functions of locations.h --- */

int locations_mark (locations_t *self, uint32_t worker, const uint8_t store[16],
                    uint64_t incarnation, uint64_t *seq)
{
    const disk_t *disk = disks_seek (self, worker, store);
    const bool known = disk && disk->record.incarnation == incarnation;

    *seq = known ? disk->record.seq : 0;
    return known;
}

bool locations_digest (const locations_t *self, uint32_t worker,
                       const uint8_t store[16], uint64_t *digest)
{
    const disk_t *disk = disks_seek (self, worker, store);

    *digest = disk ? disk->digest : 0;
    return disk && !disk->lacks_digest;
}

bool locations_on_disk (const locations_t *self, const location_t *copy,
                        const uint8_t store[16])
{
    const disk_t *disk = map_get (self->by_number, copy->disk);

    return disk && memcmp (disk->record.store, store, sizeof disk->record.store) == 0;
}

static bool is_listed (const disk_record_t *disk, const locations_store_t *stores,
                       size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (disk->incarnation == stores[i].incarnation &&
            memcmp (disk->store, stores[i].id, sizeof disk->store) == 0)
            return true;
    return false;
}

int locations_keep (locations_t *self, uint32_t worker, const locations_store_t *stores,
                    size_t n, dfs_error_t *err)
{
    size_t n_disks;
    void **disks = map_all (self->by_number, &n_disks);
    int rc = locations_failure (self, err);

    for (size_t i = 0; rc == DFS_OK && i < n_disks; i++) {
        disk_t *disk = disks[i];

        if (disk->record.worker == worker && !is_listed (&disk->record, stores, n))
            rc = remove_disk (self, disk, err);
    }
    free ((void *)disks);
    return rc;
}

void locations_count (locations_t *self, uint32_t worker, uint64_t *copies,
                      uint64_t *bytes)
{
    size_t cursor = 0;

    *copies = *bytes = 0;
    for (const disk_t *disk; (disk = map_next (self->by_number, &cursor));)
        if (disk->record.worker == worker) {
            *copies += disk->record.live.copies;
            *bytes += disk->record.live.bytes;
        }
}

locations_held_t *locations_held (const locations_t *self, size_t *n)
{
    locations_held_t *out =
        memory_zalloc ((map_count (self->by_number) + 1) * sizeof *out);
    size_t cursor = 0;

    *n = 0;
    for (const disk_t *disk; (disk = map_next (self->by_number, &cursor));)
        out[(*n)++] = (locations_held_t){.worker = disk->record.worker,
                                         .copies = disk->record.live.copies,
                                         .bytes = disk->record.live.bytes};
    return out;
}
