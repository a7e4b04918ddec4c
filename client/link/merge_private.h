/* SPDX-License-Identifier: MPL-2.0 */
/* The state that a merge (merge.c) shares with its choice of names (conflict_name.c).
 */
#ifndef CLIENT_LINK_MERGE_PRIVATE_H
#define CLIENT_LINK_MERGE_PRIVATE_H

#include "client/link/merge.h"

/* The keys are paths, unless a comment says otherwise. */
enum table {
    MY_DIRECTORIES,
    MY_CHANGES, /* including deletions */
    THEIR_ENTRIES,
    THEIR_CHANGES,
    THEIR_DELETIONS,
    THEY_TOUCHED, /* they have changed or created an entry at or below the path */
    PLACED,       /* my directories, with their destinations */
    DISPLACED,    /* my directories whose namesakes would expose their content */
    VAULTS,       /* of either side */
    ORIGINS, /* by a letter for the side, and the path of a key root or its origin */
    VACATED, /* the plan deletes their entry before it creates any */
    TABLES
};

typedef struct merge {
    link_merge_t *trees;
    tree_job_t *out;
    spool_t tables[TABLES];
    dfs_error_t failure;
    bool keeps;                  /* the merge deletes nothing */
    const tree_step_t *deletion; /* the one of mine that is being merged */
    char *deleted;               /* the last path in it that needs no further step */
} merge_t;

static inline bool lookup (const merge_t *self, enum table table, const char *path,
                           tree_step_t *found)
{
    if (table != THEIR_ENTRIES || !spool_covers (&self->tables[VACATED], path))
        return spool_get (&self->tables[table], path, found);
    if (found)
        tree_step_clear (found);
    return false;
}

static inline bool in_bucket (const merge_t *self, const char *path)
{
    return link_bucket_set_find (self->trees->buckets->set, path) != NULL;
}

/* Returns true if both entries have the same content. */
bool link_same_content (merge_t *self, const tree_entry_t *my,
                        const tree_entry_t *their);
/* Returns the first free conflict name for ENTRY at DEST, or NULL if an earlier merge
 * has already stored the same content. A conflict copy with other content is kept,
 * because a user may have edited it. */
char *link_free_name (merge_t *self, const tree_entry_t *entry, const char *dest);
/* Returns true if their entry at PATH cannot take the content of MY directory. Only an
 * empty directory can get a key. */
bool link_is_in_the_way (const merge_t *self, const tree_step_t *my, const char *path);
/* Returns the first usable conflict name for MY directory at DEST. A directory of that
 * name may be from an earlier merge, and is used again. */
char *link_directory_name (const merge_t *self, const tree_step_t *my,
                           const char *dest);

#endif
