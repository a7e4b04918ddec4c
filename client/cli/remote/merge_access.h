/* SPDX-License-Identifier: MPL-2.0 */
/* Merges the protections of an old and a new primary, on the main thread. The merge of
 * the content works by name, so this module pairs the entries that either side has
 * renamed. If no history pairs an entry, it and its possible counterparts are closed.
 */
#ifndef CLIENT_CLI_REMOTE_MERGE_ACCESS_H
#define CLIENT_CLI_REMOTE_MERGE_ACCESS_H

#include "client/link/settings.h"

typedef struct merge_access {
    tree_root_t mine, theirs; /* the old and the new primary */
    dfs_t *planned;           /* their cluster, at the version of the merge's plan */
    bool dry_run;
    /* The other members start zeroed. */
    const mirror_record_t *primary;
    json_t *adopted;       /* their LINK_ADOPTED */
    link_settings_t *base; /* both are NULL unless they have taken over my tree */
    json_t *holders;
    bool forgot, blind;  /* my history, or theirs, lacks the former place of an entry */
    bool lost_directory; /* I may have closed a directory that has no pair */
    bool denied;         /* the tables are incomplete, so absence proves nothing */
    bool unplaced;       /* one of my entries arrives private */
    uint64_t survivors;  /* as in link_merge_t */
    uint64_t box;        /* the number in the name of the directories for such files */
    spool_t opened_boxes; /* such names that their side has made accessible */
    spool_t granted;      /* their directories that have grants of keys */
    spool_t closed, gone; /* the results for link_merge_t */
    /* By the former path, the deletions of their entries that have only moved with a
     * directory. They do not apply to their PINNED paths. */
    spool_t carried, pinned;
    /* By "/INODE", the entry at the takeover. By its path at that time, my table has a
     * directory's settings, and theirs has the current and the former entry. */
    spool_t my_paths, their_paths;
    /* By the current path: the current and the former entry, and the pair as FIRST. */
    spool_t my_directories, their_directories;
    spool_t strays;          /* my paths that arrive private */
    spool_t guarded, sealed; /* my private directories, and the newly private ones */
    spool_t
        exposed; /* the protections that their entries need, by path or by content */
    spool_t settled,
        hidden; /* their paths that are deleted, or closed without a pair */
    dfs_error_t err;
} merge_access_t;

/* Repeats my revocations since the takeover that their record PRIMARY describes, and
 * fills the tables for the plan. */
int merge_access_prepare (merge_access_t *self, const mirror_record_t *primary,
                          dfs_error_t *err);
/* If PLAN DELETES, adds my deletions in the directories that they have renamed. Then
 * closes their entries that remain in a more open place than my counterparts. */
int merge_access_finish (merge_access_t *self, tree_job_t *plan, bool deletes,
                         dfs_error_t *err);
/* If STEP copies a directory that I have renamed, creates the copy with the settings of
 * their directory. */
int merge_access_carry (const merge_access_t *self, const tree_step_t *step,
                        dfs_error_t *err);
void merge_access_clear (merge_access_t *self);

#endif
