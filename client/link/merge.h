/* SPDX-License-Identifier: MPL-2.0 */
/* Merges the changes that an old primary accepted after a takeover into the new
 * primary. The three-way merge only computes a plan. In this module, "mine" is the old
 * primary, "theirs" is the new primary, and the "base" is their common ancestor. */
#ifndef CLIENT_LINK_MERGE_H
#define CLIENT_LINK_MERGE_H

#include "client/link/buckets/buckets.h"

typedef struct link_merge {
    /* The base's handle is NULL if there is none. The merge sets it to NULL if the
     * history lacks the base. Without a base, nothing is deleted or replaced. */
    tree_root_t base, mine, theirs;
    const char *name; /* of my cluster */
    link_buckets_t
        *buckets;     /* its set, if any, receives those whose versions are united */
    size_t conflicts; /* the result: the entries that get another name */
    /* My deletions if they exceed the limit, so that none is merged. Otherwise 0. */
    uint64_t withheld;
    /* By my paths: the protections SET that a copy needs, the bits TO.MODE that it must
     * lack, and for a file either their path TO.PATH that keeps it protected, or a path
     * FIRST in a directory that I lack, which is created as a private one. The
     * directory FROM.PATH must stay apart from their directory of that name. */
    const spool_t *closed;
    const spool_t *gone; /* my paths of unchanged entries that they have deleted */
    uint64_t version;    /* of the base, where a later file replaces an erased one */
    uint64_t removed;    /* my deletions shortly before the base, which count as well */
    uint64_t
        survivors; /* at least this many entries of the base are still in my tree */
} link_merge_t;

/* Returns the number of deletions among my CHANGES if it exceeds the limit, or else 0.
 * The former paths of renamed entries do not count if their content stays. */
static inline uint64_t link_merge_excess (const link_merge_t *merge,
                                          const tree_result_t *changes)
{
    const uint64_t missing =
                       changes->dest_entries - merge->survivors, /* huge if negative */
        n = missing < changes->deletions ? missing : changes->deletions;

    return n + merge->removed >
                   tree_deletion_limit (changes->dest_entries + merge->removed)
               ? n
               : 0;
}

/* Returns the protections of MY directory that THEIR entry lacks, apart from keys.
 * Settings have no history, so each directory gets those of both sides. */
static inline unsigned link_guards (const tree_entry_t *my, const tree_entry_t *their)
{
    const bool inherits = !*my->path && my->modes_apply && !their->modes_apply;

    return (tree_properties_of (my) | (inherits ? KEEP_ENFORCED_MODES : 0)) &
           ~tree_properties_of (their) & KEEP_PROTECTION & ~KEEP_KEYS;
}

/* Adds the changes for the new primary to the job OUT. No file that either side has
 * created or modified is lost. If both sides have changed a file differently, their
 * version keeps the name, and my version is stored next to it under a name that
 * mentions my cluster. Attributes are merged one by one; if both sides have changed the
 * same attribute, a mode or an ACL is intersected, and otherwise their value wins. */
int link_merge (link_merge_t *merge, tree_job_t *out, dfs_error_t *err);

/* Returns the name of ENTRY's conflict copy at PATH. "a/report.odt" becomes "a/report
 * (from b, 2026-12-24 14.05).odt". The time is the file's mtime, so a repeated merge
 * chooses the same name. A NUMBER above 1 gives "a/report 2 (from …". */
char *link_conflict_name (const char *cluster, const char *path,
                          const tree_entry_t *entry, int number);

#endif
