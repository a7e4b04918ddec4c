/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the table `heir`, which keeps the protection of old versions when the
 * history records that it came from are deleted. doc/format/history.md defines the
 * rows. Changes run on the storage thread, and lookups on the thread of the view. */
#ifndef BROKER_NAMESPACE_HISTORY_HEIR_TABLE_H
#define BROKER_NAMESPACE_HISTORY_HEIR_TABLE_H

#include "broker/namespace/db/state.h"
#include "common/hash/digest.h"
#include "msgs/path.h"

/* These values are stored. The kinds up to HEIR_LOST protect the owner of the row. */
enum heir_kind {
    HEIR_NAME = 1, /* the files that have had NAME in the directory ID after AFTER */
    HEIR_INODE,    /* the inode ID */
    HEIR_GUARD,    /* the place and permissions of an heir that has no record left */
    HEIR_LOST,     /* an unknown heir */
    HEIR_OF,       /* the reverse of HEIR_INODE */
    HEIR_RECORD,   /* the last record of the owner, without its content */
    HEIR_MOVED,    /* a snapshot retains a name that the owner left at log index ID */
    HEIR_GAP,      /* the directory has lost a name: ID is GAP_ERASED or GAP_OF */
    HEIR_WAITER,   /* the reverse of HEIR_NAME; ID is the waiting inode */
};
enum heir_flags {
    HEIR_OWN = 1,       /* the deletion of the waiting inode has added the name */
    HEIR_RELAYS = 2,    /* that inode is an heir of all earlier waiters for the name */
    HEIR_DIRECTORY = 4, /* it is a directory, and waits for directories */
    HEIR_BACKUP = 8,    /* a backup name, which protects only the waiting inode */
    HEIR_COPY = 16,     /* the destination of a move by a copy, which may be running */
};
enum { HEIR_ROWS_MAX = 32 }; /* that protect one inode, and likewise of HEIR_OF */

#define GAP_ERASED 0
/* Not all waiters for this name have learned of an heir. */
#define GAP_OF(name, len) (1ULL + digest_crc32c (0, name, len))

/* A deleted directory waits for this name in its successor. */
#define HEIR_SUCCESSOR "/"

typedef struct heir_row {
    uint64_t owner, id, after;
    uint8_t kind, flags;
    size_t len;
    char name[NAME_MAX_LEN];
    MDB_val record; /* a packed RecInode, which is borrowed until the next change */
} heir_row_t;

#define HEIR_ROW(inode, ...) (&(heir_row_t){.owner = (inode), __VA_ARGS__})

/* Returns a row of the kind HEIR_NAME. */
heir_row_t heir_table_name (uint64_t owner, uint64_t dir, const void *name, size_t len,
                            uint64_t after, unsigned flags);

/* These functions return 1 with the row in *ROW, 0 or a negative code. */

/* Finds the row that has the key of ROW. */
int heir_table_get (view_t *view, heir_row_t *row, dfs_error_t *err);
/* Finds the next row of the same owner, up to the kind LAST. */
int heir_table_next (view_t *view, heir_row_t *row, enum heir_kind last,
                     dfs_error_t *err);
/* Finds the waiter for the same name before ROW, in the order of AFTER and ID. */
int heir_table_previous (view_t *view, heir_row_t *row, dfs_error_t *err);
/* Reads the HEIR_RECORD of inode ID. Its `since` is the log index of the deletion. */
int heir_table_record (view_t *view, arena_t *arena, uint64_t id, Dfs__RecInode **out,
                       dfs_error_t *err);
/* Unpacks row->record. Returns 1 or a negative code. */
int heir_table_unpack (view_t *view, arena_t *arena, const heir_row_t *row,
                       Dfs__RecInode **out, dfs_error_t *err);

/* These functions also change the reverse row, and return 0 or a negative code. */

int heir_table_put (op_t *op, const heir_row_t *row, dfs_error_t *err);
int heir_table_delete (op_t *op, const heir_row_t *row, dfs_error_t *err);
/* Adds the protection ROW to its owner. Beyond the limits, it adds HEIR_LOST. */
int heir_table_protect (op_t *op, heir_row_t row, dfs_error_t *err);

#endif
