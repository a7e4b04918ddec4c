/* SPDX-License-Identifier: MPL-2.0 */
/* Remembers the inodes that the open write transaction has changed, so that a listing
 * of any other directory can use the last commit (query/list_committed.c). The thread
 * that owns the namespace owns this record too. */
#ifndef BROKER_NAMESPACE_DB_UNCOMMITTED_H
#define BROKER_NAMESPACE_DB_UNCOMMITTED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/map.h"

enum uncommitted_mark {
    MARK_WRITTEN = 1, /* the inode, its entries or its totals have changed */
    MARK_CHILD = 2,   /* an inode in this directory is MARK_WRITTEN */
    MARK_BELOW = 4,   /* an inode at any depth below it is MARK_WRITTEN */
};

/* All zeros means that nothing has changed. */
typedef struct uncommitted {
    bool all;          /* any listing may have changed */
    map_t *marks;      /* by inode */
    uint64_t *written; /* inodes whose directories have not been marked yet */
    size_t n_written, cap_written;
} uncommitted_t;

/* Returns true for the tables that no listing of current names reads. */
bool uncommitted_never_listed (int table);
/* Notes that the record with KEY in TABLE is written or deleted. */
void uncommitted_note (uncommitted_t *self, int table, const void *key);
unsigned uncommitted_marks (const uncommitted_t *self, uint64_t inode);
/* Adds MARKS to INODE, and returns its previous marks. */
unsigned uncommitted_mark (uncommitted_t *self, uint64_t inode, unsigned marks);
void uncommitted_clear (uncommitted_t *self);

#endif
