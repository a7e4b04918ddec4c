/* SPDX-License-Identifier: MPL-2.0 */
/* The functions of libdfs that dfs-client and dfs-link use beyond the public API, to
 * mirror trees between clusters. They may include no other private header of the library.
 *
 * This header is not installed, and libdfs.so does not export these functions, so they
 * may change in any release. Any thread may call them. */
#ifndef CLIENT_LIB_INTERNAL_H
#define CLIENT_LIB_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "client/lib/dfs.h"
#include "msgs/auth/keys.h"
#include "msgs/control.pb-c.h"

/* --- listings with extra attributes --- */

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
typedef int (list_with_extra_f) (const char *path, const dfs_stat_t *st,
                             const list_extra_t *extra, void *arg);
int list_with_extra (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
                 list_with_extra_f *each, void *arg, dfs_error_t *err);
int stat_with_extra (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                 dfs_stat_t *st, list_extra_t *extra, int *codes, dfs_error_t *err);

/* --- copying files between clusters --- */

typedef struct window {
    pthread_mutex_t lock; /* of what follows */
    pthread_cond_t room;
    uint64_t size;  /* bytes; two reads are always under way */
    uint64_t asked; /* of reads under way */
    size_t reads;
} read_window_t;

void read_window_init (read_window_t *self);
void read_window_destroy (read_window_t *self);

#define REMOTE_COPY_MAX_FILES 64 /* in one call */

typedef struct remote_copy_item {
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
} remote_copy_item_t;

typedef struct remote_copy_options {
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
    read_window_t *window; /* borrowed; of all that is read there at the same time */
} remote_copy_options_t;

/* N files of FROM, as they are at the moment that it reads, become files of TO with
 * their modes, times and extended attributes; each whole or not at all. Returns 0, or
 * the first failure: the others go on. */
int remote_copy_files (dfs_t *from, dfs_t *to, remote_copy_item_t *items, size_t n,
                 const remote_copy_options_t *options, dfs_error_t *err);

/* DEST of TO, of any type, gets the extended attributes that SOURCE of FROM has, and no
 * others. With BASE, where both had those of WAS: only what has changed at SOURCE since, and
 * has not at DEST. */
int remote_copy_xattrs (dfs_t *from, const char *source, dfs_t *to, const char *dest, dfs_t *base,
                  const char *was, dfs_error_t *err);

/* --- changed directories --- */

/* PARENTS[i] becomes the directory of the file INODES[i], of one with several names that in
 * which it counts; 0: it is gone, or is a directory. Both may be the same list. */
int changed_dirs_find_parents (dfs_t *dfs, const uint64_t *inodes, size_t n, uint64_t *parents,
                 dfs_error_t *err);

typedef struct changed_dirs_query {
    uint64_t inode; /* of the directory */
    bool all;       /* nothing else has changed there but its own attributes */
    char **names;   /* in the order of listings, each once */
    size_t n;
    uint64_t *inodes; /* that these lead to, or led to meanwhile */
    size_t n_inodes;
} changed_dir_t;

/* Fills DIRS, which say only of whom, with what has changed after VERSION, as far as the
 * brokers remember. */
int changed_dirs_query (dfs_t *dfs, changed_dir_t *dirs, size_t n, uint64_t version,
                     dfs_error_t *err);
void changed_dir_clear (changed_dir_t *dir);

/* --- mirrors and remote links --- */

/* Only the user of DFS changes what is in directory PATH from now on, as it comes from
 * HOME, such as "a:/docs"; "": whoever may do so. For administrators. */
int remote_path_set_primary (dfs_t *dfs, const char *path, const char *home, dfs_error_t *err);
/* The new name PATH leads to THERE, such as "b:/plant", in another cluster. */
int remote_path_link (dfs_t *dfs, const char *path, const char *there, dfs_error_t *err);

/* What is here of PATH in the cluster NAME, which is silent: a path, owned, or
 * "OTHER:/PATH" in another cluster that has a copy, or NULL.
 * Tells the user of when it is. */
typedef char *(route_find_mirror_f)(dfs_t *dfs, const char *name, const char *path);
/* Whether PATH is in a tree that comes from another cluster, and is changed there:
 * *TOP, the tree's directory here, is SOURCE in cluster NAME; all are owned. */
typedef bool (route_find_primary_f) (dfs_t *dfs, const char *path, char **top, char **name,
                             char **source);
/* Where the new directory PATH is to be: 1: it has been made, in another cluster; 0:
 * here, or where the way to it leads by now. */
typedef int (route_mkdir_f) (dfs_t *dfs, const char *path, uint32_t mode,
                            dfs_error_t *err);

typedef struct route_set_mirror_hooks {
    route_find_mirror_f *copy;
    route_find_primary_f *home;
    route_mkdir_f *make;
} route_mirror_hooks_t;

/* What DFS does with trees that are in several clusters; each NULL: nothing. */
void route_set_mirror_hooks (dfs_t *dfs, const route_mirror_hooks_t *trees);

/* --- remote users --- */

typedef struct person {
    char name[KEY_USER];
    uint32_t id;     /* of the cluster that tells of them */
    uint32_t origin; /* of a guest: in their own cluster */
    uint8_t (*keys)[32]; /* public ones, that let them in */
    size_t n_keys;
} user_keys_t;

typedef struct persons {
    user_keys_t *all; /* by their names */
    size_t n;
} user_list_t;

/* Everybody who may come into the cluster of DFS: no groups, programs or gateways, and who
 * is disabled has no keys. */
int user_list_fetch (dfs_t *dfs, user_list_t *out, dfs_error_t *err);
void user_list_clear (user_list_t *self);
const user_keys_t *user_list_find (const user_list_t *self, const char *name);

/* GUEST, of which ID does not count, comes in by these keys and no others from now on. For
 * administrators. */
int remote_user_set (dfs_t *dfs, const user_keys_t *guest, dfs_error_t *err);

/* A line with which all people of CLUSTER, as it is called here, make this one known on their
 * machines (guest_join); it is no secret. Returns owned, or NULL. */
char *remote_user_invitation (const dfs_t *dfs, const char *cluster, dfs_error_t *err);

/* CARD is for all people of a cluster: CONFIG becomes the cluster.cfg with which USER of that
 * one, who has PAIR, comes in. *NAME, owned, is how they are called there. */
int join_as_remote_user (const Dfs__Invitation *card, const char *config, const char *user,
                  const keypair_t *pair, char **name, dfs_error_t *err);

#endif
