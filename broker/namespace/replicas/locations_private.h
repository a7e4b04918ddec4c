/* SPDX-License-Identifier: MPL-2.0 */
/* Declares what the files of the location table share. doc/format/namespace.md
 * describes the records. */
#ifndef BROKER_NAMESPACE_REPLICAS_LOCATIONS_PRIVATE_H
#define BROKER_NAMESPACE_REPLICAS_LOCATIONS_PRIVATE_H

#include <string.h>

#include "broker/namespace/replicas/locations.h"
#include "broker/namespace/replicas/mapped.h"
#include "common/bytes.h"
#include "common/map.h"

#define ROW_KEY     COPYKEY_CHUNK_LEN
#define ROW_HOLDERS 1024 /* further replicas and shards of one chunk are ignored */
#define MEMBER_KEY  (4 + 8 + ROW_KEY)

enum { L_META, L_DISK, L_CHUNK, L_GROUP, L_MEMBER, L_COUNT };

typedef struct disk_tally {
    uint64_t copies;
    uint64_t bytes;
} disk_tally_t;

/* The stored form of a disk, without padding. */
typedef struct disk_record {
    uint32_t worker;
    uint32_t number; /* never reused */
    uint8_t store[16];
    uint64_t incarnation;
    uint64_t seq;
    uint32_t epoch;      /* each inventory begins a new one */
    uint32_t live_epoch; /* the holders of earlier epochs are dead */
    disk_tally_t live;
    disk_tally_t current; /* the part of LIVE that has EPOCH */
} disk_record_t;

typedef struct disk {
    disk_record_t record;
    uint64_t digest;        /* of its intact holders; see copykey_summand */
    uint64_t listed_digest; /* of those that the running inventory has listed */
    bool lacks_digest;      /* DIGEST is unknown until a recount or an inventory ends */
    disk_tally_t passed;    /* the holders in the rows that the recount has passed */
    uint64_t passed_digest;
    bool listing; /* an inventory is in progress */
    bool dirty;   /* RECORD differs from the transaction */
} disk_t;

/* One replica or shard. It is dead if its disk is gone, or if a complete inventory did
 * not list it. Lookups skip dead holders, and the next write to a row removes them. */
typedef struct holder {
    uint32_t disk;
    uint32_t epoch;
    uint64_t birth;
    uint64_t length;
    chunk_stripe_t stripe;
    uint32_t stored;
    uint16_t part;
    bool damaged;
} row_holder_t;

typedef struct chunk_holders {
    uint8_t key[ROW_KEY];
    uint32_t group;        /* 0: the chunk is not filed */
    uint64_t oldest;       /* the birth under which it is filed */
    uint64_t length;       /* its share of the group's bytes */
    bool exists;           /* the table has this row... */
    uint64_t hash;         /* ...with this hash */
    bool imported;         /* the holders come from the table of release 3... */
    uint64_t imported_sum; /* ...where their records have this sum */
    size_t n_dead;         /* holders that the stored row has in addition */
    size_t n;
    row_holder_t holders[ROW_HOLDERS]; /* ordered by part and disk */
} row_t;

/* Separates the keys up to KEY from the later ones. */
typedef struct bookmark {
    uint32_t set; /* 0: it lies before all keys */
    uint8_t key[ROW_KEY];
} bookmark_t;

/* The stored state of the table, without padding. */
typedef struct table_state {
    uint64_t applied, highest; /* see locations_applied */
    uint64_t dead_holders;
    uint64_t sum;         /* of the hashes of all rows */
    uint64_t passed_sum;  /* the part of SUM that POSITION covers */
    uint64_t unmoved_sum; /* of the records of release 3 that are still to be moved */
    uint32_t next_disk;
    uint16_t doubted; /* a complete recount is needed */
    uint16_t migrating;
    bookmark_t position; /* of the recount */
    bookmark_t moved;    /* the rows that it covers are all in this table */
} table_state_t;

typedef struct previous previous_t;

struct locations {
    char *path;
    mapped_t *db;
    bool read_only;
    bool tallying; /* the recount has tallied the disks since its first row */
    table_state_t state;
    table_state_t saved; /* STATE as the transaction has it */
    map_t *by_number;    /* owns the disks */
    map_t *by_store;
    previous_t *previous; /* the table of release 3, until its migration is committed */
    row_t row;            /* the row that the running call works on */
    uint8_t packed[MAPPED_VALUE_MAX];
};

static inline bool bookmark_covers (const bookmark_t *mark, const uint8_t key[ROW_KEY])
{
    return mark->set && memcmp (key, mark->key, ROW_KEY) <= 0;
}

/* locations_disks.c */
void disks_init (locations_t *self);
void disks_free (locations_t *self);
int disks_load (locations_t *self, dfs_error_t *err);
int disks_flush (locations_t *self, dfs_error_t *err);
disk_t *disks_add (locations_t *self, const disk_record_t *record);
disk_t *disks_seek (const locations_t *self, uint32_t worker, const uint8_t store[16]);
/* Returns the disk of HOLDER, or NULL if the holder is dead. */
disk_t *disks_of (const locations_t *self, const row_holder_t *holder);
/* Finds a store. If it is unknown or has another incarnation, it starts empty. */
int disks_need (locations_t *self, uint32_t worker, const uint8_t store[16],
                uint64_t incarnation, disk_t **out, dfs_error_t *err);
/* Adds HOLDER of self->row to the totals of DISK, or subtracts it if SIGN is -1. */
void disks_tally (const locations_t *self, disk_t *disk, const row_holder_t *holder,
                  int sign);
/* The recount tallies the disks from the rows. It calls the second function for each
 * self->row. The last one fails if the results differ from the stored totals. */
void disks_begin_recount (locations_t *self);
void disks_pass_row (locations_t *self);
int disks_end_recount (locations_t *self, dfs_error_t *err);
/* Notes that N holders have died, which the recount must find. */
void disks_note_dead (locations_t *self, uint64_t n);

/* locations_rows.c */
void row_key_pack (const copykey_t *key, uint8_t out[ROW_KEY]);
copykey_t row_key_unpack (const uint8_t key[ROW_KEY]);
/* Reads the live holders of KEY into self->row, which is empty for an unknown chunk. */
int row_load (locations_t *self, const copykey_t *key, dfs_error_t *err);
/* Writes self->row, or deletes it if it is empty. */
int row_store (locations_t *self, dfs_error_t *err);
/* Finds the first key in TABLE of DB whose chunk follows AFTER. Returns 1, 0 or a
 * negative code. */
int row_key_after (mapped_t *db, size_t table, const bookmark_t *after,
                   uint8_t out[ROW_KEY], dfs_error_t *err);

/* locations_groups.c */
void member_key_pack (uint32_t group, uint64_t birth, const uint8_t key[ROW_KEY],
                      uint8_t out[MEMBER_KEY]);

/* locations_previous.c reads the table of release 3. */
/* Opens the table in DIR. Returns NULL if it is damaged or has another format. */
previous_t *previous_open (const char *dir, dfs_error_t *err);
void previous_close (previous_t **self_p);
int previous_failure (const previous_t *self, dfs_error_t *err);
/* Copies the disks into TO, which is empty, and starts its migration. */
void previous_import_disks (const previous_t *self, locations_t *to);
/* Fills ROW, which has its key and no holders. */
int previous_import_row (previous_t *self, row_t *row, dfs_error_t *err);
int previous_key_after (previous_t *self, const bookmark_t *after, uint8_t out[ROW_KEY],
                        dfs_error_t *err);

#endif
