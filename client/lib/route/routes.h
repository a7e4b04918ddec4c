/* SPDX-License-Identifier: MPL-2.0 */
/* Names that lead to other clusters. A call by path that is answered with
 * DFS_EELSEWHERE is made once more where the path leads, by a handle for that cluster
 * which the first one keeps; for a minute such paths are asked for there at once. Any
 * thread. */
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
/* dfs_interrupt, for calls that went on to other clusters. */
void routes_interrupt (routes_t *self, pthread_t thread);

/* Returns the bits to flip in the inode numbers that DFS reports, so that those of
 * another cluster differ from the local ones. It is 0 for the program's own handle. */
uint64_t route_inode_tag (const dfs_t *dfs);

/* --- a call with one path --- */

typedef struct detour {
    dfs_t *home;      /* the program's handle */
    dfs_t *dfs;       /* the call is made by this one … */
    const char *path; /* … with this path */
    char *own;        /* PATH, unless it is the program's */
    char *name;       /* of DFS's cluster, as HOME calls it; NULL: it does not */
    bool reads;       /* where that one is silent a copy will do */
    unsigned steps;
} route_call_t;

/* ERR came of a call to DFS, another cluster: it says so. */
void route_prefix_error (const dfs_t *dfs, dfs_error_t *err);
void route_begin (route_call_t *self, dfs_t *dfs, const char *path, bool reads);
/* *RC is what came of the call. True: it is to be made again, as SELF says now. False:
 * SELF has ended, and *RC and ERR are the result. */
bool route_retry (route_call_t *self, int *rc, dfs_error_t *err);
/* Instead, when the program has seen a part of the result. Twice does no harm. */
void route_end (route_call_t *self);

/* Makes CALL until it has found its cluster: an expression with the variables HANDLE
 * and WHERE in it, whose value becomes RC, and which fills ERR. */
#define ROUTE(handle, where, reading, rc, err, call)                                   \
    do {                                                                               \
        route_call_t route_;                                                               \
        route_begin (&route_, handle, where, reading);                                 \
        do {                                                                           \
            (handle) = route_.dfs;                                                     \
            (where) = route_.path;                                                     \
            (rc) = (call);                                                             \
        } while (route_retry (&route_, &(rc), err));                                      \
    } while (0)

/* --- calls with several --- */

/* Both paths are in the same other cluster: *THERE, and what they are called there,
 * owned. DFS_EELSEWHERE when they are not in the same. */
int route_pair (dfs_t *dfs, const char *const paths[2], dfs_t **there, char *found[2],
                dfs_error_t *err);

/* Items of a call, some of which are elsewhere. */
typedef struct route_items {
    size_t n;
    /* The path of item I when that is elsewhere, else NULL. */
    const char *(*path) (size_t i, void *arg);
    /* It cannot be reached. */
    void (*failed) (size_t i, const dfs_error_t *err, void *arg);
    /* Does the N items whose numbers are in WHICH by DFS, where PATHS are theirs. */
    void (*run) (dfs_t *dfs, const size_t *which, const char *const *paths, size_t n,
                 void *arg);
    void *arg;
    bool reads;
} route_items_t;

/* Each item is tried once. Returns how many there were. */
size_t route_items (dfs_t *dfs, const route_items_t *items);

/* --- trees that follow their homes in other clusters --- */

int route_mkdir (dfs_t *dfs, const char *path, uint32_t mode, dfs_error_t *err);

/* CODE, which came of a change of PATH, means that it is to be made in another cluster.
 */
bool route_redirects_write (dfs_t *dfs, int code, const char *path);
/* Likewise of names: what is not here yet may be there. */
bool route_redirects_change (dfs_t *dfs, int code, const char *path);

#endif
