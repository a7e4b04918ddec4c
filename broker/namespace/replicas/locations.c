/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the workers' reports to the rows of chunks, and looks up replicas. */
#include "broker/namespace/replicas/locations_private.h"
#include "msgs/control.pb-c.h"

/* --- reports --- */

/* Returns the position in ROW at which the holder of PART on DISK is or belongs. */
static size_t position_of (const row_t *row, uint16_t part, uint32_t disk)
{
    size_t at = 0;

    while (at < row->n &&
           (row->holders[at].part != part ? row->holders[at].part < part
                                          : row->holders[at].disk < disk))
        at++;
    return at;
}

/* Returns the holder that a report of KIND leaves. OLD is the known one, or NULL. */
static row_holder_t next_holder (const row_holder_t *old, int kind,
                                 const location_report_t *report)
{
    row_holder_t holder = {
        .birth = report->birth,
        .length = report->length,
        .stripe = report->stripe,
        .stored = (uint32_t)(report->stored ? report->stored : report->length)};

    if (old && kind == DFS__LOCATION_KIND__LOCATION_DAMAGED) {
        holder = *old;
        holder.damaged = true;
    } else if (old && kind == DFS__LOCATION_KIND__LOCATION_RENEWED &&
               (report->stripe.id == 0 || report->stripe.id == old->stripe.id)) {
        holder = *old;
        holder.birth = report->birth;
    }
    return holder;
}

static int apply_report (locations_t *self, disk_t *disk, int kind,
                         const copykey_t *key, const location_report_t *report,
                         dfs_error_t *err)
{
    row_t *row = &self->row;
    const int rc = row_load (self, key, err);

    if (rc < 0)
        return rc;
    const size_t at = position_of (row, key->part, disk->record.number);
    row_holder_t *slot = row->holders + at;
    const bool known =
        at < row->n && slot->part == key->part && slot->disk == disk->record.number;
    const bool gone = kind == DFS__LOCATION_KIND__LOCATION_GONE;

    if (!known &&
        (gone || kind == DFS__LOCATION_KIND__LOCATION_DAMAGED || row->n == ROW_HOLDERS))
        return DFS_OK;
    if (known)
        disks_tally (self, disk, slot, -1);
    if (gone) {
        memmove (slot, slot + 1, (--row->n - at) * sizeof *slot);
        return row_store (self, err);
    }
    if (!known)
        memmove (slot + 1, slot, (row->n++ - at) * sizeof *slot);
    *slot = next_holder (known ? slot : NULL, kind, report);
    slot->part = key->part;
    slot->disk = disk->record.number;
    slot->epoch = disk->record.epoch;
    disks_tally (self, disk, slot, 1);
    return row_store (self, err);
}

int locations_change (locations_t *self, uint32_t worker, const uint8_t store[16],
                      uint64_t incarnation, uint64_t seq, int kind,
                      const copykey_t *key, const location_report_t *report,
                      dfs_error_t *err)
{
    disk_t *disk;
    uint64_t mark;

    locations_mark (self, worker, store, incarnation, &mark);
    if (seq != mark + 1)
        return fail (err, DFS_ESTALE,
                     "received location change %llu, but expected change %llu",
                     (unsigned long long)seq, (unsigned long long)mark + 1);
    if (kind < DFS__LOCATION_KIND__LOCATION_STORED ||
        kind > DFS__LOCATION_KIND__LOCATION_RENEWED)
        return fail (err, DFS_EPROTO, "a location change has the unknown type %d",
                     kind);
    int rc = disks_need (self, worker, store, incarnation, &disk, err);
    if (rc == DFS_OK)
        rc = apply_report (self, disk, kind, key, report, err);
    if (rc < 0)
        return rc;
    disk->record.seq = seq;
    disk->dirty = true;
    return DFS_OK;
}

/* --- inventories --- */

int locations_inventory_begin (locations_t *self, uint32_t worker,
                               const uint8_t store[16], uint64_t incarnation,
                               dfs_error_t *err)
{
    disk_t *disk;
    const int rc = disks_need (self, worker, store, incarnation, &disk, err);

    if (rc < 0)
        return rc;
    if (disk->record.current.copies > 0) {
        disk->record.epoch++;
        disk->record.current = (disk_tally_t){0};
    }
    disk->listed_digest = 0;
    disk->listing = disk->dirty = true;
    return DFS_OK;
}

static disk_t *listing_disk (locations_t *self, uint32_t worker,
                             const uint8_t store[16], dfs_error_t *err)
{
    disk_t *disk = disks_seek (self, worker, store);

    if (disk && disk->listing)
        return disk;
    fail (err, DFS_ESTALE, "no inventory of that store is in progress");
    return NULL;
}

int locations_inventory_copy (locations_t *self, uint32_t worker,
                              const uint8_t store[16], const copykey_t *key,
                              const location_report_t *report, dfs_error_t *err)
{
    disk_t *disk = listing_disk (self, worker, store, err);

    if (!disk)
        return DFS_ESTALE;
    return apply_report (self, disk, DFS__LOCATION_KIND__LOCATION_STORED, key, report,
                         err);
}

int locations_inventory_end (locations_t *self, uint32_t worker,
                             const uint8_t store[16], uint64_t incarnation,
                             uint64_t seq, dfs_error_t *err)
{
    disk_t *disk = listing_disk (self, worker, store, err);

    if (!disk)
        return DFS_ESTALE;
    disk_record_t *record = &disk->record;
    if (record->incarnation != incarnation)
        return fail (err, DFS_ESTALE,
                     "the inventory belongs to another incarnation of the store");
    disks_note_dead (self, record->live.copies - record->current.copies);
    record->live = record->current;
    record->live_epoch = record->epoch;
    record->seq = seq;
    disk->digest = disk->listed_digest;
    disk->lacks_digest = false;
    disk->listing = false;
    disk->dirty = true;
    return DFS_OK;
}

void locations_inventory_abort (locations_t *self, uint32_t worker,
                                const uint8_t store[16])
{
    disk_t *disk = disks_seek (self, worker, store);

    if (disk)
        disk->listing = false;
}

/* --- lookups --- */

int locations_find (locations_t *self, const copykey_t *key,
                    location_t out[LOCATIONS_MAX], dfs_error_t *err)
{
    const int rc = row_load (self, key, err);
    size_t n = 0;

    if (rc < 0)
        return rc;
    for (; n < self->row.n && n < LOCATIONS_MAX; n++) {
        const row_holder_t *holder = &self->row.holders[n];

        out[n] = (location_t){.worker = disks_of (self, holder)->record.worker,
                              .disk = holder->disk,
                              .birth = holder->birth,
                              .length = holder->length,
                              .stored = holder->stored,
                              .stripe = holder->stripe,
                              .part = holder->part,
                              .damaged = holder->damaged};
    }
    return (int)n;
}

int locations_next (locations_t *self, const copykey_t *after, copykey_t *out,
                    dfs_error_t *err)
{
    bookmark_t mark = {.set = after != NULL};
    uint8_t key[ROW_KEY], unmoved[ROW_KEY];
    int older = 0;

    if (after)
        row_key_pack (after, mark.key);
    const int rc = row_key_after (self->db, L_CHUNK, &mark, key, err);
    if (rc < 0)
        return rc;
    if (self->state.migrating) {
        const bookmark_t *moved = &self->state.moved;
        const bool behind = !mark.set || bookmark_covers (moved, mark.key);

        older =
            previous_key_after (self->previous, behind ? moved : &mark, unmoved, err);
    }
    if (older < 0 || rc + older == 0)
        return older;
    const bool first = older && (rc == 0 || memcmp (unmoved, key, ROW_KEY) < 0);
    *out = row_key_unpack (first ? unmoved : key);
    return 1;
}

/* Subtracts 1 from DIGEST. Returns false if it was 0. */
static bool decrement (uint8_t digest[32])
{
    for (size_t i = 32; i-- > 0;)
        if (digest[i]-- > 0)
            return true;
    return false;
}

int locations_between (locations_t *self, const uint8_t from[32], const uint8_t to[32],
                       copykey_t *out, size_t max, dfs_error_t *err)
{
    copykey_t before = {0};
    size_t n = 0;

    memcpy (before.digest, from, sizeof before.digest);
    for (const copykey_t *after = decrement (before.digest) ? &before : NULL; n < max;
         after = &out[n++]) {
        const int rc = locations_next (self, after, &out[n], err);

        if (rc < 0)
            return rc;
        if (rc == 0 || out[n].domain != 0 || memcmp (out[n].digest, to, 32) > 0)
            break;
    }
    return (int)n;
}
