/* SPDX-License-Identifier: MPL-2.0 */
/* What listings share. */
#ifndef CLIENT_LIB_NAMESPACE_LIST_H
#define CLIENT_LIB_NAMESPACE_LIST_H

#include "client/lib/dfs.h"
#include "common/arena.h"
#include "common/units.h"

#define MESSAGE_ARENA (16 * MIB)

/* For the one that takes an answer, as the last thing that it does with it: what the
 * answer holds would be gone when the next message comes, and goes to ARENA instead,
 * whose budget is MESSAGE_ARENA. */
void listing_keep (dfs_t *dfs, arena_t *arena);

/* The attributes that dfs_stat_t lacks. */
typedef struct list_extra {
    uint64_t xattrs; /* a hash of the extended attributes, the same in every cluster; 0:
                        none */
    bool implicit;   /* as in dfs_attr_t */
    /* The current settings of a directory. Brokers of release 2 send none. */
    bool is_private;
    bool denied;     /* the user may not read it */
    uint64_t shares; /* a hash of its own permissions; 0: none */
    uint64_t quota_bytes, quota_files;
} list_extra_t;

/* A flag for the mode in dfs_mkdir, dfs_setattr and dfs_at_setattr, with which a copy
 * of a tree reproduces an implicit directory. */
#define MODE_IMPLICIT 0x20000000u

static inline uint32_t list_copy_mode (const dfs_stat_t *st, const list_extra_t *extra)
{
    return st->mode | (extra->implicit ? MODE_IMPLICIT : 0);
}

/* As dfs_list and dfs_stat_many, with the EXTRA attributes. */
typedef int (list_hashed_f) (const char *path, const dfs_stat_t *st,
                             const list_extra_t *extra, void *arg);
int list_hashed (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
                 list_hashed_f *each, void *arg, dfs_error_t *err);
int stat_hashed (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                 dfs_stat_t *st, list_extra_t *extra, int *codes, dfs_error_t *err);

#endif
