/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the state and the functions that the files of a listing share. A lister_t
 * builds one page of a listing from one view, on the thread that owns the view.
 * The entries, the bytes and the visited records of a page are all bounded. */
#ifndef BROKER_NAMESPACE_QUERY_LIST_PRIVATE_H
#define BROKER_NAMESPACE_QUERY_LIST_PRIVATE_H

#include "broker/namespace/db/readers.h"
#include "broker/namespace/db/state.h"
#include "broker/namespace/records/history_names.h"
#include "common/name_search.h"
#include "msgs/path.h"

enum {
    LIST_DEFAULT = 1000,
    LIST_MAX = 10000,
    LIST_SMALL = 1024, /* the names that the storage thread lists itself */
    LIST_BYTES = 900 * 1024,
    LIST_VISITED = 50000,
    LIST_HIDDEN = 10 * LIST_VISITED, /* the limit while no name can be the cursor */
    /* A name in a search counts as this many visited records. Its pages are then short,
     * because other requests wait for the reader thread. */
    LIST_SEARCH_COST = 10,
    LIST_EXTENTS = 512,
    LIST_ENTRY = 16 * 1024, /* exceeds the size of any entry */
    CONTENT_BYTES = 13,     /* the largest packed size of one reported content */
    LIST_DEPTH = PATH_MAX_LEN / 2 + 2,
    LIST_FULL = 2, /* result: the page ended before the next name was found */
};

typedef struct level {
    uint64_t dir;
    size_t prefix; /* length of the directory's path, including the final slash */
    bool hidden;   /* unreadable: show only subdirectories that lead to readable ones */
    size_t versions; /* depth in a version tree, counted from 1; 0: outside of it */
} level_t;

typedef struct lister {
    bool restricted;        /* the user may not read the whole namespace */
    bool modes;             /* enforced modes restrict the user */
    bool link;              /* the user is a folder link */
    uint64_t *visible_dirs; /* if restricted: directories that lead to readable ones */
    size_t n_visible_dirs;
    const namespace_reader_t *reader; /* NULL on the storage thread */
    uint32_t asker;
    view_t *view;
    arena_t *scratch; /* holds one record at a time */
    arena_t *arena;   /* holds the reply */
    const Dfs__List *asked;
    name_search_t search; /* zeroed without List.search */
    kv_cursor_t *cursor;
    history_names_t then; /* at a point in time: the name found last */
    level_t *levels;
    size_t depth; /* levels in use */
    /* The relative path of the current name. In key order, the path of a directory ends
     * in a slash. */
    char path[PATH_MAX_LEN + NAME_MAX_LEN + 2];
    size_t len;
    char last[PATH_MAX_LEN + 1]; /* the path visited last; the next cursor */
    size_t last_len;
    Dfs__Listing *out;
    size_t rows_capacity;   /* allocated size of out->rows, in bytes */
    size_t n_listed, limit; /* both count entries or rows */
    size_t bytes;
    size_t visited;
    size_t hidden; /* skipped names that the user may not see */
    uint64_t part; /* extents of the next file that earlier pages have scanned */
    uint64_t part_lost;
    dfs_error_t *err;
} lister_t;

/* Returns true if the user may read directory DIR. A failure marks the view as broken
 * (list.c). */
bool list_may_read (lister_t *l, uint64_t dir);
/* Returns true if the user may read DIR, or a directory below it. */
bool list_may_enter (lister_t *l, uint64_t dir);
/* A page cannot end at a name that the user may not see, because its cursor would
 * reveal that name. Returns 0 if the page may go on after N names, or an error. */
int list_check_hidden (size_t n, dfs_error_t *err);
/* Reports that the directory DIR has a name whose path is too long for a listing. */
int list_note_overlong (const lister_t *l, const char *dir, size_t len);
/* Adds a row for l->path with ATTR. Returns 0, 1 if the page is full, or a negative
 * code (list.c). */
int list_add_row (lister_t *l, const Dfs__Attr *attr);
/* Works like list_add_row for Listing.entries. ATTR must come from l->arena. */
int list_add_entry (lister_t *l, Dfs__Attr *attr, uint64_t lost);
/* Fills the page with the object keys below DIR (list_objects.c). */
int list_objects (lister_t *l, uint64_t dir);

/* --- list_order.c: these functions find the next name. Each returns 1 with the name's
 * dentry in K and V, 0 at the end, LIST_FULL, or a negative code. --- */

/* Finds the first name of the page, which follows the request's cursor. */
int list_begin (lister_t *l, MDB_val *k, MDB_val *v);
/* Enters directory DIR, whose path is l->path, and finds its first name. */
int list_descend (lister_t *l, uint64_t dir, MDB_val *k, MDB_val *v);
/* Finds the name that follows l->path in the same directory. */
int list_next (lister_t *l, MDB_val *k, MDB_val *v);
/* Leaves the finished directory, and finds the next name in the nearest ancestor that
 * has more names. */
int list_ascend (lister_t *l, MDB_val *k, MDB_val *v);

/* --- list_history.c: these functions find names at the view's point in time. They
 * return the same results, but ignore the requested prefix. --- */

/* Finds the first name after the dentry key KEY. With INCLUSIVE, KEY itself qualifies
 * too. */
int list_history_seek (lister_t *l, const void *key, size_t len, bool inclusive,
                       MDB_val *k, MDB_val *v);
/* Finds the name after the name that was found last. */
int list_history_next (lister_t *l, MDB_val *k, MDB_val *v);

/* --- list_lost_versions.c: a listing of lost files visits the noncurrent versions
 * below a directory before its names. In l->path and in the cursor, they lie in a
 * subdirectory whose name is one zero byte. --- */

/* Finds the hidden directory that the current level has as that subdirectory. Returns
 * 1, 0 or a negative code. */
int list_versions_find (lister_t *l, uint64_t *dir);
/* Works like list_may_read for the keys below the hidden directory DIR. */
bool list_versions_may_read (lister_t *l, uint64_t dir);
/* Turns the PATH of a hidden file into the path of its key. */
void list_versions_shorten (ProtobufCBinaryData *path);

/* --- list_content.c --- */

/* Counts into *LOST the extents of file INODE whose chunks are lost, and adds the
 * file's contents to the page if the request asks for them. Sets *ENDED if the page
 * ends before the scan is complete. */
int list_scan_content (lister_t *l, uint64_t inode, uint64_t *lost, bool *ended);

#endif
