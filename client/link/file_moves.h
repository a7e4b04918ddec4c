/* SPDX-License-Identifier: MPL-2.0 */
/* Repeats the renames of files in a mirror. A file thus keeps its history, so that an
 * erasure of its last path also covers its former paths, as in the primary. The module
 * runs in the thread of the mirror. */
#ifndef CLIENT_LINK_FILE_MOVES_H
#define CLIENT_LINK_FILE_MOVES_H

#include "client/link/renames.h"

/* The caller sets RENAMES, and zeroes the other members. */
typedef struct link_file_moves {
    link_renames_t *renames;
    const tree_job_t *plan;
    spool_t former;  /* by its new path: each file, with its former path in TO */
    spool_t vacated; /* those former paths */
    bool vacates;    /* the plan may have such a path */
} link_file_moves_t;

/* Finds the files that PLAN would copy although the mirror has them elsewhere. */
int link_file_moves_find (link_file_moves_t *self, const tree_job_t *plan,
                          dfs_error_t *err);
/* Renames those files. Their new directories must exist and be protected. A file that
 * cannot be renamed is left to the next plan, which copies it. */
int link_file_moves_apply (link_file_moves_t *self, dfs_error_t *err);
void link_file_moves_clear (link_file_moves_t *self);

#endif
