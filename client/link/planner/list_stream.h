/* SPDX-License-Identifier: MPL-2.0 */
/* Turns a directory listing into a stream that is read entry by entry. A thread of the
 * stream lists a few thousand entries ahead, so that two listings can be walked
 * together without holding either in memory. One thread may read a stream. */
#ifndef CLIENT_LINK_PLANNER_LIST_STREAM_H
#define CLIENT_LINK_PLANNER_LIST_STREAM_H

#include "client/link/planner/tree_entry.h"

typedef struct list_stream list_stream_t;

/* Selects the entries to list: all entries of a directory, and with RECURSIVE those of
 * its subdirectories too. If NAMES is not NULL, only these N names are listed. */
typedef struct list_stream_query {
    bool recursive;
    char *const *names;
    size_t n;
} list_stream_query_t;

/* Calls EACH for the entries of PATH that QUERY selects, in the calling thread. The
 * callback and the result are those of list_with_extra. */
int list_stream_each (dfs_t *dfs, const char *path, const list_stream_query_t *query,
                      list_with_extra_f *each, void *arg, dfs_error_t *err);

/* Opens a stream for the directory PATH, whose path within the tree is TOP and whose
 * attributes are ST and EXTRA. The stream returns the directory itself first, and then
 * the entries that QUERY selects. PATH, TOP and the names of QUERY must stay valid
 * until list_stream_close. */
list_stream_t *list_stream_open (dfs_t *dfs, const char *path, const char *top,
                                 const list_stream_query_t *query, const dfs_stat_t *st,
                                 const list_extra_t *extra);
/* Returns the next entry, which is valid until list_stream_next. Returns NULL at the
 * end and after a failure. */
const tree_entry_t *list_stream_peek (list_stream_t *self);
void list_stream_next (list_stream_t *self);
/* Closes the stream, even before its end. Returns the error of the listing, or 0.
 * *SELF_P may be NULL. */
int list_stream_close (list_stream_t **self_p, dfs_error_t *err);

/* Sets *KEY to the directory key of the parent of the absolute PATH, or to 0 if there
 * is none. If PATH is the top of a tree, the user need not have a permission on its
 * parent. */
int link_parent_key (dfs_t *dfs, const char *path, bool is_top, uint64_t *key,
                     dfs_error_t *err);

/* Joins DIR and NAME with a slash. Either may be "", and DIR may be "/". The caller
 * frees the result. */
char *link_path_join (const char *dir, const char *name);

#endif
