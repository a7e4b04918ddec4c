/* SPDX-License-Identifier: MPL-2.0 */
/* A listing that is read name by name: a thread has it made, a few thousand names ahead, so
 * that two can be gone down together and neither is in memory. One thread. */
#ifndef CLIENT_LINK_LIST_STREAM_H
#define CLIENT_LINK_LIST_STREAM_H

#include "client/lib/internal.h"

typedef struct pull list_stream_t;

/* A name of the tree. */
typedef struct pulled {
    char *path, *target;
    enum dfs_type type;
    uint32_t mode, uid, gid;
    uint64_t mtime_ns, size, inode, version;
    uint64_t xattrs; /* as client/lib/namespace/list.h has it */
    uint8_t tree[32];
    bool has_tree, is_private;
} list_stream_entry_t;

/* What is listed: all that is in a directory, with RECURSIVE below it as well; or, where
 * NAMES is not NULL, only these N. */
typedef struct pull_what {
    bool recursive;
    char *const *names;
    size_t n;
} list_stream_query_t;

/* As list_hashed. */
int list_stream_each (dfs_t *dfs, const char *path, const list_stream_query_t *what,
               list_hashed_f *each, void *arg, dfs_error_t *err);

/* Directory PATH of DFS, which is called TOP in the tree and has the attributes ST and
 * EXTRA: first itself, then WHAT is in it. What is borrowed must stay until list_stream_close.
 */
list_stream_t *list_stream_open (dfs_t *dfs, const char *path, const char *top,
                  const list_stream_query_t *what, const dfs_stat_t *st,
                  const list_extra_t *extra);
/* The next one, borrowed until list_stream_next; NULL at the end, and after a failure. */
const list_stream_entry_t *list_stream_peek (list_stream_t *self);
void list_stream_next (list_stream_t *self);
/* Ends it, also before its end. Returns what was wrong with the listing, or 0. NULL is
 * fine. */
int list_stream_close (list_stream_t **self_p, dfs_error_t *err);

/* DIR + "/" + NAME; one of them may be "", and DIR "/". Returns owned. */
char *link_path_join (const char *dir, const char *name);

#endif
