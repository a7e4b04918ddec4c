/* SPDX-License-Identifier: MPL-2.0 */
/* Names in directories. */
#ifndef BROKER_NAMESPACE_RECORDS_DENTRY_H
#define BROKER_NAMESPACE_RECORDS_DENTRY_H

#include "broker/namespace/db/state.h"

typedef struct place {
    uint64_t parent; /* directory of the name; 0 where there is no name */
    const char *name;
    size_t name_len; /* 0: the inode itself, as "/" and a base without a path are */
    uint64_t inode;  /* 0: there is no such name */
    Dfs__FileType type;
    const char *rest; /* WALK_PARENTS: components behind a missing directory */
    size_t rest_len;
    Dfs__RecInode *dir; /* record of PARENT where it was read already, else NULL */
    uint64_t in_way;    /* WALK_LIFT: a file that has the name of a directory */
    bool passing;       /* directories are made for an object (msgs/path.h) */
} place_t;

/* The path of MSG, an operation or a question. */
#define WHERE(msg) (&(where_t){(msg)->path_base, (msg)->path.data, (msg)->path.len})
#define WHERE_FROM(msg)                                                                \
    (&(where_t){(msg)->from_base, (msg)->from.data, (msg)->from.len})
#define WHERE_TO(msg) (&(where_t){(msg)->to_base, (msg)->to.data, (msg)->to.len})

/* 1 and *OUT, 0, negative; honours view->at. */
int dentry_read (view_t *view, arena_t *arena, uint64_t parent, const void *name,
                 size_t len, Dfs__RecDentry **out, dfs_error_t *err);
/* As dentry_read, by a key of the table. VALUE is *OUT packed, borrowed. */
int dentry_find (view_t *view, arena_t *arena, const void *key, size_t n,
                 const void **value, size_t *len, Dfs__RecDentry **out,
                 dfs_error_t *err);
/* DIR has no names: 1 or 0. */
int dentry_none (view_t *view, uint64_t dir, dfs_error_t *err);
/* Returns 1 if NAME is the only name in DIR, else 0 or a negative code. */
int dentry_only (view_t *view, uint64_t dir, const char *name, dfs_error_t *err);

int dentry_add (op_t *op, uint64_t parent, const void *name, size_t len, uint64_t inode,
                Dfs__FileType type, dfs_error_t *err);
/* The record goes to the past. */
int dentry_remove (op_t *op, uint64_t parent, const void *name, size_t len,
                   dfs_error_t *err);
/* As dentry_remove, but the history shows the name as replaced. */
int dentry_displace (op_t *op, uint64_t parent, const void *name, size_t len,
                     dfs_error_t *err);
/* Moves the record to the past and puts another inode in its place. */
int dentry_replace (op_t *op, uint64_t parent, const void *name, size_t len,
                    uint64_t inode, Dfs__FileType type, dfs_error_t *err);

#endif
