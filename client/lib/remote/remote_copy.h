/* SPDX-License-Identifier: MPL-2.0 */
/* Files of one cluster become files of another. What the other has already, by content,
 * is not read. Any thread. */
#ifndef CLIENT_LIB_REMOTE_REMOTE_COPY_H
#define CLIENT_LIB_REMOTE_REMOTE_COPY_H

#include <stdatomic.h>

#include "client/lib/dfs.h"
#include "client/lib/remote/read_window.h"

#define CARRY_FILES 64 /* in one call */

typedef struct carry_item {
    const char *source, *dest; /* borrowed */
    bool unsure; /* DEST is there and may be the same: that is looked at first */
    bool there;  /* DEST is there: extended attributes that SOURCE lacks go */
    uint64_t if_version; /* of DEST, else DFS_ECONFLICT; 0: any */
    bool no_replace;     /* DEST is new, else DFS_EEXIST */
    /* out */
    int code;
    dfs_error_t error;
    uint64_t size;
    bool same; /* nothing was to be done */
} carry_item_t;

typedef struct carry_options {
    bool look; /* nothing is copied: only which are the SAME is told */
    int flags; /* enum dfs_put_flags; 0: create and replace */
    const atomic_bool *cancel; /* becomes true: DFS_ECANCELED, soon; may be NULL */
    /* Called before so many BYTES are asked of the other cluster, and after small files have
     * come with an answer; may wait until *CANCEL. May be NULL. */
    void (*pace) (uint64_t bytes, const atomic_bool *cancel, void *arg);
    void *arg;
    /* Not NULL: the cluster that they come from, read at a moment when both were alike. Of
     * extended attributes only those come that have changed since, and have not at DEST. */
    dfs_t *base;
    window_t *window; /* borrowed; of all that is read there at the same time */
} carry_options_t;

/* N files of FROM, as they are at the moment that it reads, become files of TO with
 * their modes, times and extended attributes; each whole or not at all. Returns 0, or
 * the first failure: the others go on. */
int carry_files (dfs_t *from, dfs_t *to, carry_item_t *items, size_t n,
                 const carry_options_t *options, dfs_error_t *err);

/* DEST of TO, of any type, gets the extended attributes that SOURCE of FROM has, and no
 * others. With BASE, where both had those of WAS: only what has changed at SOURCE since, and
 * has not at DEST. */
int carry_xattrs (dfs_t *from, const char *source, dfs_t *to, const char *dest, dfs_t *base,
                  const char *was, dfs_error_t *err);

#endif
