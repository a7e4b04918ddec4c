/* SPDX-License-Identifier: MPL-2.0 */
/* The location table: the replicas and shards of each chunk as the workers report them,
 * and the groups in which the chunks are filed (doc/design/repair.md).
 * The table is local to a broker and can be rebuilt. One thread owns it.
 *
 * The table does not interpret groups. Its owner calls locations_file after every
 * change to a chunk, and drives the recount (broker/state/groups.h). */
#ifndef BROKER_NAMESPACE_REPLICAS_LOCATIONS_H
#define BROKER_NAMESPACE_REPLICAS_LOCATIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "broker/namespace/reclaim_rows.h"
#include "common/error.h"
#include "msgs/copykey.h"

#define LOCATIONS_MAX            96 /* replicas and shards of one chunk that a lookup returns */
#define LOCATIONS_DESCRIPTOR_MAX 8192

typedef struct locations locations_t;

typedef struct location {
    uint32_t worker; /* member ID */
    uint32_t disk;   /* number of the store within this table */
    uint64_t birth;
    uint64_t length;
    uint64_t stored; /* bytes of this replica or shard */
    chunk_stripe_t stripe;
    uint16_t part;
    bool damaged;
} location_t;

/* A worker's description of a replica or shard. */
typedef struct location_report {
    uint64_t birth;
    uint64_t length; /* the true length of the chunk */
    uint64_t stored; /* 0: LENGTH */
    chunk_stripe_t stripe;
} location_report_t;

typedef struct locations_store {
    uint8_t id[16];
    uint64_t incarnation;
} locations_store_t;

typedef struct locations_held {
    uint32_t worker;
    uint64_t copies;
    uint64_t bytes;
} locations_held_t;

/* --- opening and committing --- */

/* Opens or creates DIR/locations, and reads only a few pages of it. A table of release
 * 3 begins its migration. Any other unusable table is replaced with an empty one. */
locations_t *locations_open (const char *dir, dfs_error_t *err);
/* Opens the table for locations_check, and changes nothing. */
locations_t *locations_open_read_only (const char *dir, dfs_error_t *err);
/* Commits and closes the table. */
void locations_close (locations_t **self_p);
/* Closes the table without a commit, as a crash would. */
void locations_abandon (locations_t **self_p);
/* Returns the error that has made the table unusable, or DFS_OK. */
int locations_failure (const locations_t *self, dfs_error_t *err);
/* Replaces an unusable table: with its last commit if the disk was full, and otherwise
 * with an empty table. If *SELF_P is NULL, it opens the table. After an error, *SELF_P
 * is a table that refuses all lookups, and the call may be repeated. */
int locations_recover (locations_t **self_p, const char *dir, dfs_error_t *err);
/* Commits and syncs all changes. If the disk has no space, they stay in memory. */
int locations_commit (locations_t *self, dfs_error_t *err);
/* Estimates the bytes that the next commit will write. */
uint64_t locations_dirty_bytes (const locations_t *self);

/* --- the workers' reports --- */

/* Returns 1 and the applied sequence number of a store, or 0 if it is unknown. */
int locations_mark (locations_t *self, uint32_t worker, const uint8_t store[16],
                    uint64_t incarnation, uint64_t *seq);
/* Gets the digest of a store at that number. Returns false if it is not known. */
bool locations_digest (const locations_t *self, uint32_t worker,
                       const uint8_t store[16], uint64_t *digest);
/* Declares that WORKER has exactly these N stores. Its replicas in other stores or
 * other incarnations are gone. A removed worker has no stores. */
int locations_keep (locations_t *self, uint32_t worker, const locations_store_t *stores,
                    size_t n, dfs_error_t *err);
/* Applies one change of a KIND from control.proto. Returns DFS_ESTALE and changes
 * nothing unless SEQ follows the store's mark. A new incarnation starts empty. */
int locations_change (locations_t *self, uint32_t worker, const uint8_t store[16],
                      uint64_t incarnation, uint64_t seq, int kind,
                      const copykey_t *key, const location_report_t *report,
                      dfs_error_t *err);
/* An inventory lists all replicas of a store. Each is visible as soon as it is listed.
 * The end removes those that were not listed, and sets the store's mark to SEQ. */
int locations_inventory_begin (locations_t *self, uint32_t worker,
                               const uint8_t store[16], uint64_t incarnation,
                               dfs_error_t *err);
int locations_inventory_copy (locations_t *self, uint32_t worker,
                              const uint8_t store[16], const copykey_t *key,
                              const location_report_t *report, dfs_error_t *err);
int locations_inventory_end (locations_t *self, uint32_t worker,
                             const uint8_t store[16], uint64_t incarnation,
                             uint64_t seq, dfs_error_t *err);
/* Refuses the rest of an inventory. The replicas that it has listed stay. */
void locations_inventory_abort (locations_t *self, uint32_t worker,
                                const uint8_t store[16]);

/* --- lookups --- */

/* Finds all replicas and shards of the chunk of KEY, including damaged ones, in the
 * order of their parts. Returns their number. */
int locations_find (locations_t *self, const copykey_t *key,
                    location_t out[LOCATIONS_MAX], dfs_error_t *err);
/* Returns whether COPY is on the disk with the ID STORE. */
bool locations_on_disk (const locations_t *self, const location_t *copy,
                        const uint8_t store[16]);
/* Finds the first chunk after AFTER, or the first of all if that is NULL. It need not
 * have replicas. Returns 1, 0 if there is none, or a negative code. */
int locations_next (locations_t *self, const copykey_t *after, copykey_t *out,
                    dfs_error_t *err);
/* Lists up to MAX chunks of domain 0 whose digests lie between FROM and TO, inclusive.
 * They need not have replicas. Returns their number. */
int locations_between (locations_t *self, const uint8_t from[32], const uint8_t to[32],
                       copykey_t *out, size_t max, dfs_error_t *err);
/* Gets the number and the stored bytes of the replicas and shards on WORKER. */
void locations_count (locations_t *self, uint32_t worker, uint64_t *copies,
                      uint64_t *bytes);
/* Returns those totals for each of the *N disks. The caller frees the array. */
locations_held_t *locations_held (const locations_t *self, size_t *n);

/* --- groups --- */

/* Where a chunk belongs. Chunks with equal descriptors share a group. */
typedef struct locations_filing {
    uint64_t oldest, newest; /* births of its replicas and shards */
    uint64_t length;
    size_t len; /* of the descriptor; 0: the chunk belongs to no group */
    uint8_t descriptor[LOCATIONS_DESCRIPTOR_MAX];
} locations_filing_t;

typedef struct locations_group {
    uint32_t id;
    uint64_t chunks;
    uint64_t bytes;
    uint64_t newest; /* the latest birth since the group was created */
    size_t len;
    uint8_t descriptor[LOCATIONS_DESCRIPTOR_MAX];
} locations_group_t;

/* Files the chunk KEY as FILING says, and removes its replicas on lost disks. Returns 1
 * if the chunk was filed differently before, 0 if not, or a negative code. */
int locations_file (locations_t *self, const copykey_t *key,
                    const locations_filing_t *filing, dfs_error_t *err);
/* Returns 1 if the chunk KEY is filed as FILING says, 0 if not, or a negative code. */
int locations_is_filed (locations_t *self, const copykey_t *key,
                        const locations_filing_t *filing, dfs_error_t *err);
/* Reads the group with the lowest ID that is at least FROM. Returns 1, 0 if there is
 * none, or a negative code. */
int locations_group (locations_t *self, uint32_t from, locations_group_t *out,
                     dfs_error_t *err);
/* Lists up to MAX chunks of GROUP after AFTER, which may be NULL, by their oldest birth
 * and key. The birth is the index of a row. Returns their number. */
int locations_members (locations_t *self, uint32_t group, const reclaim_row_t *after,
                       reclaim_row_t *out, size_t max, dfs_error_t *err);

/* --- the recount --- */

/* Returns the log index up to which the groups follow the namespace. *HIGHEST receives
 * the highest index that they have ever followed, which is larger while the namespace
 * applies entries again after a crash. */
uint64_t locations_applied (const locations_t *self, uint64_t *highest);
void locations_set_applied (locations_t *self, uint64_t index);
/* Returns whether every chunk is known to be in the right group. */
bool locations_exact (const locations_t *self);
/* Declares that any chunk may be in the wrong group, and restarts the recount. */
void locations_doubt (locations_t *self);
/* Returns the number of chunks, which is too low during a migration. */
uint64_t locations_chunks (locations_t *self);
/* Gets the last chunk that the recount has passed. Returns false at its beginning. */
bool locations_position (const locations_t *self, copykey_t *out);
/* Advances the recount past KEY, which the caller has just filed. The recount must pass
 * every chunk that locations_next finds. */
int locations_pass (locations_t *self, const copykey_t *key, dfs_error_t *err);
/* Completes the recount, and returns to the beginning. Fails if rows have changed on
 * the disk. */
int locations_pass_end (locations_t *self, dfs_error_t *err);

/* Reads the entire table, and compares its groups and totals with its rows. Calls FAULT
 * for each difference. Returns their number, or a negative code. */
int locations_check (locations_t *self, void (*fault) (const char *text, void *arg),
                     void *arg, dfs_error_t *err);

#endif
