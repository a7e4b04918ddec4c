/* SPDX-License-Identifier: MPL-2.0 */
/* What the files of listings share: one page at a time, made by one thread. */
#ifndef BROKER_NAMESPACE_QUERY_LIST_PRIVATE_H
#define BROKER_NAMESPACE_QUERY_LIST_PRIVATE_H

#include "broker/namespace/db/readers.h"
#include "broker/namespace/db/state.h"
#include "broker/namespace/records/history_names.h"
#include "msgs/path.h"

enum {
    LIST_DEFAULT = 1000,
    LIST_MAX = 10000,
    LIST_BYTES = 900 * 1024,
    LIST_VISITED = 50000,
    LIST_EXTENTS = 512,
    LIST_ENTRY = 16 * 1024, /* more than any entry needs */
    CONTENT_BYTES = 13,     /* packed, at most */
    LIST_DEPTH = PATH_MAX_LEN / 2 + 2,
    LIST_FULL = 2, /* the page ends before the next name is found */
};

typedef struct level {
    uint64_t dir;
    size_t prefix; /* length of the path to it, with the slash behind */
    bool hidden;   /* who asks may see what leads to something of theirs, and no more */
} level_t;

typedef struct lister {
    bool restricted;        /* who asks may not see everything: */
    uint64_t *visible_dirs; /* directories that lead to something that they may read */
    size_t n_visible_dirs;
    const namespace_reader_t *reader;
    uint32_t asker;
    view_t *view;
    arena_t *scratch; /* of a record at a time */
    arena_t *arena;   /* of the answer */
    const Dfs__List *asked;
    MDB_cursor *cursor;
    history_names_t then; /* at a moment: the name found last */
    level_t *levels;
    size_t depth; /* levels in use */
    /* At hand, relative; by keys a directory's ends in a slash. */
    char path[PATH_MAX_LEN + NAME_MAX_LEN + 2];
    size_t len;
    char last[PATH_MAX_LEN + 1]; /* looked at last: the cursor */
    size_t last_len;
    Dfs__Listing *out;
    size_t rows_capacity;   /* bytes that its rows may take before they must move */
    size_t n_listed, limit; /* entries or rows */
    size_t bytes;
    size_t visited;
    uint64_t part; /* of the file looked at next: extents that need no look any more */
    uint64_t part_lost;
    dfs_error_t *err;
} lister_t;

/* list.c: whether who asks may read directory DIR. A failure breaks the view. */
bool list_may_read (lister_t *l, uint64_t dir);

/* --- list_order.c: which name comes next. Each returns 1 with the record of the name,
 * 0 at the end, LIST_FULL, or a negative code. --- */

/* The first of the page: behind the cursor that was sent. */
int list_begin (lister_t *l, MDB_val *k, MDB_val *v);
/* Goes down into directory DIR, whose path is at hand: its first name. */
int list_descend (lister_t *l, uint64_t dir, MDB_val *k, MDB_val *v);
/* Behind the path at hand, in the same directory. */
int list_next (lister_t *l, MDB_val *k, MDB_val *v);
/* Behind the directory that is done, or those above it. */
int list_ascend (lister_t *l, MDB_val *k, MDB_val *v);

/* --- list_history.c: the same of the names at the view's moment, whatever they begin
 * with.
 * --- */

/* From KEY of dentry on; !INCLUSIVE: behind it. */
int list_history_seek (lister_t *l, const void *key, size_t len, bool inclusive,
                       MDB_val *k, MDB_val *v);
/* Behind the one found last. */
int list_history_next (lister_t *l, MDB_val *k, MDB_val *v);

/* --- list_content.c --- */

/* Counts extents of the file INODE whose chunk is lost, or says what they hold; *ENDED
 * when the page ends in the middle of it. */
int list_scan_content (lister_t *l, uint64_t inode, uint64_t *lost, bool *ended);

#endif
