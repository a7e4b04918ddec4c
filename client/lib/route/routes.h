/* SPDX-License-Identifier: MPL-2.0 */
/* Routes calls to other clusters. If a call by path fails with DFS_EELSEWHERE, the path
 * contains a remote link, and the call is repeated in the cluster that the link leads
 * to. The first handle owns the handles of the other clusters. For the next minute,
 * calls below the same link go to the other cluster directly. Any thread may call these
 * functions. */
#ifndef CLIENT_LIB_ROUTE_ROUTES_H
#define CLIENT_LIB_ROUTE_ROUTES_H

#include "client/lib/dfs.h"
#include "client/lib/internal.h"

typedef struct routes routes_t;

typedef dfs_t *(route_open_f)(const dfs_options_t *options, dfs_error_t *err);
typedef void (route_close_f) (dfs_t **dfs_p);

/* OPEN and CLOSE create and destroy the handles of other clusters. */
routes_t *routes_new (route_open_f *open, route_close_f *close);
/* Closes the handles of other clusters. */
void routes_destroy (routes_t **self_p);
/* Passes dfs_interrupt on to the calls that have continued in other clusters. */
void routes_interrupt (routes_t *self, pthread_t thread);

/* Returns the bits to flip in the inode numbers that DFS reports, so that those of
 * another cluster differ from the local ones. It is 0 for the program's own handle. */
uint64_t route_inode_tag (const dfs_t *dfs);

/* --- calls with one path --- */

typedef struct route_call {
    dfs_t *origin;    /* the application's handle */
    dfs_t *dfs;       /* the handle for the next attempt */
    const char *path; /* the path for the next attempt */
    char *owned_path; /* PATH, or NULL if the application owns PATH */
    char *name;       /* ORIGIN's name for the cluster of DFS, or NULL */
    bool reads;       /* the call may fall back to a mirror */
    unsigned steps;
} route_call_t;

/* Prefixes the text of ERR with the name of the cluster, if DFS is the handle of
 * another cluster. */
void route_prefix_error (const dfs_t *dfs, dfs_error_t *err);
void route_begin (route_call_t *self, dfs_t *dfs, const char *path, bool reads);
/* Takes the result *RC of an attempt. Returns true if the caller must repeat the call
 * with the handle and the path in SELF. Otherwise SELF has ended, and *RC and ERR hold
 * the final result. */
bool route_retry (route_call_t *self, int *rc, dfs_error_t *err);
/* Ends SELF without a retry. Use this function instead of route_retry if the
 * application has already seen a part of the result. A second call is harmless. */
void route_end (route_call_t *self);

/* Evaluates CALL until it has reached the right cluster, and stores its value in RC.
 * CALL is an expression that uses the variables HANDLE and WHERE, which the macro
 * changes, and that fills ERR. */
#define ROUTE(handle, where, reading, rc, err, call)                                   \
    do {                                                                               \
        route_call_t route_;                                                           \
        route_begin (&route_, handle, where, reading);                                 \
        do {                                                                           \
            (handle) = route_.dfs;                                                     \
            (where) = route_.path;                                                     \
            (rc) = (call);                                                             \
        } while (route_retry (&route_, &(rc), err));                                   \
    } while (0)

/* --- calls with several paths --- */

/* Resolves two paths that must lead to the same other cluster. Sets *THERE to its
 * handle, and FOUND to the paths in it, which the caller frees. Returns DFS_EELSEWHERE
 * if the paths lead to different clusters. */
int route_pair (dfs_t *dfs, const char *const paths[2], dfs_t **there, char *found[2],
                dfs_error_t *err);

/* The items of a batch call, some of which belong to other clusters. */
typedef struct route_items {
    size_t n;
    /* Returns the path of item I if the item belongs to another cluster, or else
     * NULL. */
    const char *(*path) (size_t i, void *arg);
    /* Reports that the cluster of item I cannot be reached. */
    void (*failed) (size_t i, const dfs_error_t *err, void *arg);
    /* Runs the N items whose indexes are in WHICH on DFS. PATHS are their paths in that
     * cluster. */
    void (*run) (dfs_t *dfs, const size_t *which, const char *const *paths, size_t n,
                 void *arg);
    void *arg;
    bool reads;
} route_items_t;

/* Runs the items that belong to other clusters, grouped by cluster, and tries each item
 * once. Returns the number of such items. */
size_t route_items (dfs_t *dfs, const route_items_t *items);

/* --- mirrors --- */

int route_mkdir (dfs_t *dfs, const char *path, uint32_t mode, dfs_error_t *err);

/* Returns true if a write to PATH that failed with CODE must be repeated in another
 * cluster. */
bool route_redirects_write (dfs_t *dfs, int code, const char *path);
/* Works like route_redirects_write, for a change of the namespace. DFS_ENOENT in a
 * mirror also counts, because the name may already exist in the primary. */
bool route_redirects_change (dfs_t *dfs, int code, const char *path);

#endif
