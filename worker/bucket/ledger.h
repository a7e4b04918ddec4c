/* SPDX-License-Identifier: MPL-2.0 */
/* The local index of a bucket: one row for each known object, the change sequence, and
 * a summary, in LMDB.
 *
 * Any thread may read without waiting for a writer. Writers take turns, and never hold
 * an update open during a request to the bucket. An update is atomic, and is synced
 * before its changes are reported. A chunk has at most one live row. No function
 * returns DFS_EDAMAGED or DFS_ENOENT for a fault of the index, because those codes
 * describe chunks. */
#ifndef WORKER_BUCKET_LEDGER_H
#define WORKER_BUCKET_LEDGER_H

#include "worker/bucket/object.h"
#include "worker/store/index/read_history.h"
#include "worker/store/store.h"

enum row_state {
    ROW_LIVE = 1, /* reported to the brokers */
    ROW_STANDBY,  /* damaged, missing, unverified or a duplicate; kept until a drop */
    ROW_DROPPED,  /* in quarantine, from which it can be restored */
    ROW_RETIRED,  /* in quarantine after it was replaced, or dropped from standby */
    ROW_DELETING, /* its grace period is over, and the object may be gone */
};

typedef struct row {
    object_t object;
    uint8_t state;
    read_history_t history;
    uint32_t listing;     /* the number of the last listing that had the object */
    uint64_t seq;         /* of the change that made it live */
    uint64_t verified_at; /* wall clock in ns, or 0 */
    uint64_t since;       /* the start of its quarantine, wall clock in ns */
} row_t;

/* The `listed_day` of an index that is known to lack objects. */
enum { LEDGER_OUTDATED = 0 };

/* This struct is stored as it is, up to DIGEST. Another layout causes a rebuild. */
typedef struct ledger_summary {
    uint8_t disk_id[16];
    uint64_t incarnation;
    uint64_t first_seq, next_seq;
    uint64_t bytes;   /* of all objects */
    uint64_t standby; /* the number of such rows */
    form_usage_t usage[FORMS];
    int64_t sample_bytes; /* that scrub still has to read; negative if it is ahead */
    copykey_t sample_key; /* the last chunk that it has read */
    uint32_t listing;     /* the number of the last listing that was started */
    uint16_t listed_day;  /* of the last complete listing */
    bool complete;        /* false until the first listing has ended */
    bool labeled;         /* the bucket is known to have had the label */
    uint64_t digest;      /* of the live rows; see copykey_summand */
} ledger_summary_t;

typedef struct ledger ledger_t;

/* Opens the index in the data directory of CONFIG, which it borrows. It starts empty,
 * with a new incarnation, if WIPE is set or it is damaged or of another disk. */
ledger_t *ledger_open (const store_config_t *config, const uint8_t disk_id[16],
                       bool wipe, dfs_error_t *err);
/* Deletes a damaged index, so that the next start rebuilds it. */
void ledger_close (ledger_t **self_p);
/* Fails if the index is damaged, which includes a deleted or replaced file. */
int ledger_check (ledger_t *self, dfs_error_t *err);
/* Returns true if any call has found damage. It does no I/O. */
bool ledger_damaged (const ledger_t *self);

/* --- reading the committed state --- */

ledger_summary_t ledger_summary (ledger_t *self);
/* Reads the row after AFTER in the order of key and ID, or the first row if AFTER is
 * NULL. AFTER may point into ROW. Returns 1, 0 at the end, or an error. */
int ledger_next (ledger_t *self, const object_t *after, row_t *row, dfs_error_t *err);
/* Works like ledger_next for the standby rows, without reading the others. It may miss
 * a row that release 0.3.0 wrote, until ledger_put writes that row again. */
int ledger_next_standby (ledger_t *self, const object_t *after, row_t *row,
                         dfs_error_t *err);
/* Reads the live row of KEY. Returns 1, 0 or an error. */
int ledger_find (ledger_t *self, const copykey_t *key, row_t *row, dfs_error_t *err);
/* Reads the row whose quarantine began first. Returns 1, 0 or an error. */
int ledger_oldest (ledger_t *self, row_t *row, dfs_error_t *err);
/* Works like store_changes. */
int ledger_changes (ledger_t *self, uint64_t first, store_change_t *out, size_t max,
                    dfs_error_t *err);

/* --- updating --- */

/* Starts an update, and returns its summary for the caller to change. After a failure,
 * the functions below do nothing, and ledger_commit returns that failure. */
ledger_summary_t *ledger_begin (ledger_t *self);
int ledger_commit (ledger_t *self, dfs_error_t *err);
/* Reads the row of OBJECT. */
bool ledger_get (ledger_t *self, const object_t *object, row_t *row);
/* Steps through the rows of KEY. The state of ROW must be 0 before the first call. */
bool ledger_each (ledger_t *self, const copykey_t *key, row_t *row);
void ledger_put (ledger_t *self, const row_t *row);
void ledger_remove (ledger_t *self, const row_t *row);
/* Adds a change for OBJECT, and returns its sequence number. */
uint64_t ledger_report (ledger_t *self, int kind, const object_t *object,
                        uint64_t upload);

#endif
