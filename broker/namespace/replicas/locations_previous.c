/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the location table of release 3, which has one record for each replica or
 * shard. That release never synced the table, so it may be torn. Each of its disks has
 * a sum of the hashes of its records, against which the migration is verified. */
#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "broker/namespace/replicas/locations_private.h"
#include "common/memory.h"

#define COPY_KEY  (COPYKEY_LEN + 4) /* the copy key and the number of the disk */
#define FORMAT    3
#define STAMP_LEN 40 /* the format, and zeros for a boot ID */

enum { P_META, P_DISK, P_COPY, P_COUNT };

/* Release 3 stored these two structs as they are in memory. */
typedef struct previous_disk {
    uint32_t worker;
    uint32_t number;
    uint8_t store[16];
    uint64_t incarnation;
    uint64_t seq;
    disk_tally_t tally;
    uint64_t sum;
    uint64_t inventory[6]; /* of an inventory in progress, which is ignored */
} previous_disk_t;

typedef struct previous_copy {
    uint64_t birth;
    uint64_t length;
    chunk_stripe_t stripe;
    uint32_t stored;
    uint32_t damaged;
} previous_copy_t;

struct previous {
    mapped_t *db;
    map_t *disks; /* previous_disk_t by number; records of other numbers are dead */
};

static int check_stamp (previous_t *self, dfs_error_t *err)
{
    uint8_t stamp[STAMP_LEN] = {0};
    mapped_record_t record;
    const int rc = mapped_get (self->db, P_META, "stamp", 5, &record, err);

    put_be32 (stamp, FORMAT);
    if (rc > 0 && record.len == STAMP_LEN &&
        memcmp (record.value, stamp, STAMP_LEN) == 0)
        return DFS_OK;
    return rc < 0 ? rc
                  : fail (err, DFS_EVERSION, "the location table has another format");
}

static int read_disks (previous_t *self, dfs_error_t *err)
{
    uint8_t from[4 + 16 + 1] = {0}; /* a key, and a byte to get past it */
    mapped_record_t record;
    int rc;

    while ((rc = mapped_seek (self->db, P_DISK, from, sizeof from, &record, err)) > 0) {
        previous_disk_t disk = {0};

        if (record.len == sizeof disk && record.key_len == sizeof from - 1)
            memcpy (&disk, record.value, sizeof disk);
        if (disk.number == 0 || disk.number > INT32_MAX ||
            map_get (self->disks, disk.number) ||
            disk.worker != get_be32 (record.key) ||
            memcmp (disk.store, record.key + 4, sizeof disk.store) != 0)
            return mapped_damaged (self->db, "the record of a disk is malformed", err);
        memcpy (from, record.key, record.key_len);
        map_put (self->disks, disk.number,
                 memcpy (memory_zalloc (sizeof disk), &disk, sizeof disk));
    }
    return rc;
}

previous_t *previous_open (const char *dir, dfs_error_t *err)
{
    static const char *const tables[P_COUNT] = {"meta", "disk", "copy"};
    previous_t *self = memory_zalloc (sizeof *self);

    self->disks = map_new (0);
    self->db = mapped_open (dir, tables, P_COUNT, MAPPED_READ_PLAIN, err);
    if (!self->db || check_stamp (self, err) < 0 || read_disks (self, err) < 0)
        previous_close (&self);
    return self;
}

void previous_close (previous_t **self_p)
{
    previous_t *self = *self_p;

    if (!self)
        return;
    mapped_close (&self->db);
    map_destroy (&self->disks, free);
    free (self);
    *self_p = NULL;
}

int previous_failure (const previous_t *self, dfs_error_t *err)
{
    return mapped_failure (self->db, err);
}

void previous_import_disks (const previous_t *self, locations_t *to)
{
    size_t cursor = 0;

    for (const previous_disk_t *disk; (disk = map_next (self->disks, &cursor));) {
        disk_record_t record = {.worker = disk->worker,
                                .number = disk->number,
                                .incarnation = disk->incarnation,
                                .seq = disk->seq,
                                .live = disk->tally,
                                .current = disk->tally};

        memcpy (record.store, disk->store, sizeof record.store);
        disks_add (to, &record)->lacks_digest = true;
        if (disk->number > to->state.next_disk)
            to->state.next_disk = disk->number;
        to->state.unmoved_sum += disk->sum;
    }
    to->state.migrating = true;
}

static void import_copy (const mapped_record_t *record, uint32_t disk, row_t *row)
{
    previous_copy_t copy;

    memcpy (&copy, record->value, sizeof copy);
    row->imported = true;
    row->imported_sum +=
        XXH3_64bits_withSeed (record->key, COPY_KEY, XXH3_64bits (&copy, sizeof copy));
    row->holders[row->n++] = (row_holder_t){.disk = disk,
                                            .birth = copy.birth,
                                            .length = copy.length,
                                            .stripe = copy.stripe,
                                            .stored = copy.stored,
                                            .part = get_be16 (record->key + ROW_KEY),
                                            .damaged = copy.damaged != 0};
}

int previous_import_row (previous_t *self, row_t *row, dfs_error_t *err)
{
    uint8_t from[COPY_KEY + 1] = {0}; /* a key, and a byte to get past it */
    size_t len = ROW_KEY;
    mapped_record_t record;
    int rc;

    memcpy (from, row->key, ROW_KEY);
    while ((rc = mapped_seek (self->db, P_COPY, from, len, &record, err)) > 0) {
        if (record.key_len != COPY_KEY || record.len != sizeof (previous_copy_t))
            return mapped_damaged (self->db, "the record of a replica is malformed",
                                   err);
        if (memcmp (record.key, row->key, ROW_KEY) != 0 || row->n == ROW_HOLDERS)
            break;
        const uint32_t disk = get_be32 (record.key + COPYKEY_LEN);
        if (map_get (self->disks, disk))
            import_copy (&record, disk, row);
        memcpy (from, record.key, COPY_KEY);
        len = sizeof from;
    }
    return rc < 0 ? rc : DFS_OK;
}

int previous_key_after (previous_t *self, const bookmark_t *after, uint8_t out[ROW_KEY],
                        dfs_error_t *err)
{
    return row_key_after (self->db, P_COPY, after, out, err);
}
