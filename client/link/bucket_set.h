/* SPDX-License-Identifier: MPL-2.0 */
/* The tracked buckets of a tree, which a comparison learns from the directories that it
 * visits. The files in them are copied as versions (buckets.h), so the comparison
 * leaves them out of its plan. The module does no I/O, and one thread uses a set. */
#ifndef CLIENT_LINK_BUCKET_SET_H
#define CLIENT_LINK_BUCKET_SET_H

#include "client/lib/internal.h"

typedef struct link_paths {
    char **paths; /* relative to the top of the tree */
    size_t n, cap;
} link_paths_t;

/* Appends a copy of PATH to LIST. */
void link_paths_add (link_paths_t *list, const char *path);
/* Returns true if PATH is at or below one of DIRS, which may be NULL. */
bool link_paths_contain (const link_paths_t *dirs, const char *path);
void link_paths_clear (link_paths_t *list);

typedef struct link_bucket {
    char *path;     /* relative to the top of the tree */
    uint64_t inode; /* at the source */
    /* The version of the source whose changes the destination has; 0: compare all. */
    uint64_t version;
    uint8_t settings[32];   /* the digest of the settings that were copied */
    remote_change_t *retry; /* versions that a lock has kept from changing */
    size_t n_retry, retry_cap;
} link_bucket_t;

/* A zeroed set is empty. */
typedef struct link_bucket_set {
    link_bucket_t *all; /* sorted by path */
    size_t n, cap;
} link_bucket_set_t;

/* Records whether the directory INODE at PATH is a bucket. */
void link_bucket_set_note (link_bucket_set_t *self, const char *path, uint64_t inode,
                           bool is_bucket);
void link_bucket_set_clear (link_bucket_set_t *self);
void link_bucket_clear_retry (link_bucket_t *self);

/* The remaining functions accept a NULL set. */

/* Returns the bucket that PATH lies below, or NULL. */
link_bucket_t *link_bucket_set_find (const link_bucket_set_t *self, const char *path);
/* Returns the key of the name PATH, which the caller frees. The result is NULL if PATH
 * is in no bucket, or maps to no key. */
char *link_bucket_set_key (const link_bucket_set_t *self, const char *path);
bool link_bucket_set_has_key (const link_bucket_set_t *self, const char *path);

#endif
