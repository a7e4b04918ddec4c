/* SPDX-License-Identifier: MPL-2.0 */
/* The files that are open on this mount: one for each node, shared by all descriptors,
 * so that every program on this machine sees each write at once. Any thread. */
#ifndef CLIENT_MOUNT_STATE_OPEN_FILES_H
#define CLIENT_MOUNT_STATE_OPEN_FILES_H

#include <stdatomic.h>

#include "client/lib/dfs.h"
#include "client/mount/state/lock_owners.h"
#include "client/mount/state/name_cache.h"
#include "client/mount/state/node_table.h"

typedef struct open_files open_files_t;

typedef struct open_file {
    node_t *node;
    dfs_file_t *file;
    unsigned refs;
    atomic_ullong validated_at; /* monotonic: it was as new as the cluster's then */
    atomic_bool written; /* through this mount, since it was opened first */
    /* Monotonic: something was written then, or later, and not synced since; 0: no. */
    atomic_ullong dirty_since;
    /* It was truncated to be rewritten. Only its writer may publish the new content. */
    atomic_bool rewriting;
    lock_owners_t owners;
    pthread_mutex_t releasing; /* held while abandoned locks are released */
} open_file_t;

/* One open(2), which dup and fork share. */
typedef struct handle {
    open_file_t *file;
    bool writable;
    atomic_bool wrote; /* since it last committed */
    uint64_t version;  /* the kernel had no older page once the open had returned */
} handle_t;

static inline handle_t *handle_of (uint64_t fh)
{
    return (handle_t *)(uintptr_t)fh;
}

/* Returns true if closing or unlocking HANDLE is to commit its file. */
static inline bool handle_commits (const handle_t *self)
{
    return self->wrote || (self->writable && !self->file->rewriting);
}

open_files_t *open_files_new (dfs_t *dfs, node_table_t *nodes, name_cache_t *name_cache);
/* Nobody asks any more. What programs have still open is committed as it is. */
void open_files_destroy (open_files_t **self_p);

/* Returns the open file of NODE with a reference, or NULL if it is not open. */
open_file_t *open_files_find (open_files_t *self, const node_t *node);
/* Takes OPENED, which was requested at ASKED (monotonic), as the open file of NODE. If
 * another thread was faster, it closes OPENED and returns that thread's file. */
open_file_t *open_files_add (open_files_t *self, node_t *node, dfs_file_t *opened,
                        uint64_t validated_at);
void open_files_ref (open_files_t *self, open_file_t *file);
void open_files_put (open_files_t *self, open_file_t *file);

/* Picks up the commits of other clients, unless that was done less than AGE ns ago. */
int open_files_refresh (open_files_t *self, open_file_t *file, uint64_t age, dfs_error_t *err);
/* Picks them up if ATTR, which the cluster has reported, is newer than FILE. */
int open_files_catch_up (open_file_t *file, const dfs_attr_t *attr, dfs_error_t *err);
/* A name of a file has gone, or is new: of each the links are asked for again. */
void open_files_links_changed (open_files_t *self);

/* FILE was changed just now, through HANDLE unless that is NULL. */
void open_files_mark_dirty (open_file_t *file, handle_t *handle);
/* Commits the changes. */
int open_files_commit (open_file_t *file, dfs_error_t *err);
/* With file->releasing held: releases the abandoned locks. It commits first if one of
 * them is a write lock, or with COMMIT. If that fails the locks stay abandoned, because
 * their next holder would read outdated data. */
int open_files_release_locks (open_files_t *self, open_file_t *file, bool commit,
                         dfs_error_t *err);
/* Returns, with a reference, a file whose changes or abandoned locks have been waiting
 * for more than AGE ns, or NULL. */
open_file_t *open_files_find_dirty (open_files_t *self, uint64_t age);

#endif
