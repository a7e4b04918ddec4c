/* SPDX-License-Identifier: MPL-2.0 */
/* The state of a listing of deleted entries. One reader thread owns it. */
#ifndef BROKER_NAMESPACE_QUERY_LIST_DELETED_PRIVATE_H
#define BROKER_NAMESPACE_QUERY_LIST_DELETED_PRIVATE_H

#include "broker/namespace/query/list_deleted.h"
#include "broker/namespace/records/history_names.h"
#include "msgs/path.h"

typedef struct dir_cursor {
    history_names_t names;
    uint64_t end; /* the log index of its removal; UINT64_MAX if it exists */
    bool hidden;  /* unreadable: it only leads to readable directories */
    enum { AT_NAME, AHEAD, FINISHED } state; /* AT_NAME: at the name being visited */
} dir_cursor_t;

/* The directories that have had one path, latest first. */
typedef struct path_level {
    size_t first, end; /* their positions in deleted_lister_t.dirs */
    size_t prefix;     /* length of the path, including the final slash */
} path_level_t;

typedef struct removed {
    const lister_t *lister;
    view_t *view;
    arena_t *scratch; /* holds the records of one name at a time */
    arena_t *arena;   /* holds the reply */
    const Dfs__List *asked;
    Dfs__Listing *out;
    path_level_t *levels;
    dir_cursor_t *dirs; /* of all levels */
    size_t n_dirs, max_dirs;
    size_t depth, bytes, scanned, scan_max;
    char path[PATH_MAX_LEN + NAME_MAX_LEN + 2];
    dfs_error_t *err;
} deleted_lister_t;

/* A name that no longer exists. */
typedef struct removal {
    const dir_cursor_t *dir;
    uint64_t until;         /* the log index at which its record ended */
    Dfs__RecDentry *dentry; /* its record */
    uint64_t end;           /* the log index at which its path ended */
    view_t then;            /* the point in time that has it */
    uint64_t snapshot_ns;   /* 0 unless THEN is that of a snapshot */
    Dfs__RecInode *rec;     /* as of THEN */
} removal_t;

/* --- list_removal.c --- */

/* Moves GONE to the next older record of the name. Returns 1, 0 or a negative code. */
int removal_read_older (deleted_lister_t *r, removal_t *gone);
/* Completes GONE. Unless its record is the LATEST of the name, a later entry continues
 * a replaced or restored one. Returns 1, 0 if the entry was moved or cannot be
 * restored, or a negative code. */
int removal_complete (deleted_lister_t *r, removal_t *gone, bool latest);
/* Returns 1 if the user could list the deleted directory of GONE at that point in time.
 * The old modes count there too. */
int removal_was_listable (deleted_lister_t *r, removal_t *gone);
/* Returns 1 if the user may know the name at the iterator of DIR, 0, or a negative
 * code. */
int removal_name_is_known (deleted_lister_t *r, const dir_cursor_t *dir);

#endif
