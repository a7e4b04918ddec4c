/* SPDX-License-Identifier: MPL-2.0 */
/* Jobs that make their whole plan before they change anything, for example to count the
 * deletions first. The rules of tree.h apply. */
#ifndef CLIENT_LIB_TREE_PLAN_H
#define CLIENT_LIB_TREE_PLAN_H

#include "client/lib/tree/spool.h"

typedef struct tree_job tree_job_t;

/* The job borrows everything to which OPTIONS points. */
tree_job_t *tree_job_new (const tree_options_t *options);
void tree_job_destroy (tree_job_t **self_p);
const tree_result_t *tree_result (const tree_job_t *self);

/* Makes the plan. An error means that the plan must not be used, and has no event. */
int tree_plan (tree_job_t *self, dfs_error_t *err);
/* Compares the content of the unsure files, so that the plan has only real changes. */
int tree_verify (tree_job_t *self, dfs_error_t *err);
/* Returns 1 if the file TO has the content and the attributes of FROM, apart from its
 * time. Their paths may differ. */
int tree_is_copy (const tree_job_t *self, const tree_entry_t *from,
                  const tree_entry_t *to, dfs_error_t *err);
/* Calls EACH for the steps of the phases FIRST to LAST, until it returns an error. */
typedef int (tree_step_f) (const tree_step_t *step, void *arg, dfs_error_t *err);
int tree_steps (const tree_job_t *self, enum tree_phase first, enum tree_phase last,
                tree_step_f *each, void *arg, dfs_error_t *err);
/* Adds a step to the plan, which need not come from tree_plan. */
void tree_add (tree_job_t *self, const tree_step_t *step);

static inline bool tree_step_deletes (const tree_step_t *step)
{
    return step->phase == TREE_REPLACE || step->phase == TREE_DELETE;
}

/* Returns how many of TOTAL entries may be deleted without a confirmation. */
static inline uint64_t tree_deletion_limit (uint64_t total)
{
    return total / 3 > 1000 ? total / 3 : 1000;
}

/* Makes the result's DELETIONS and DEST_ENTRIES exact for a plan that has not listed
 * the whole destination. If IN_BUCKET is not NULL, versions count too, but the
 * directories for which it returns true do not. */
int tree_count_deletions (tree_job_t *self,
                          bool (*in_bucket) (const char *path, void *arg),
                          dfs_error_t *err);
/* Lets tree_apply delete N entries, even if that exceeds the limit. */
void tree_confirm_deletions (tree_job_t *self, uint64_t n);

/* Returns the properties that ENTRY has. */
unsigned tree_properties_of (const tree_entry_t *entry);

/* Applies the phases FIRST to LAST. Nothing is deleted after a failure, because a file
 * that seems deleted may have moved to the place that failed. Returns 0 or the job's
 * first failure, apart from the unreadable directories of a copy between clusters.
 * A plan with too many deletions changes nothing, and returns DFS_ECONFLICT. */
int tree_apply (tree_job_t *self, enum tree_phase first, enum tree_phase last,
                dfs_error_t *err);
/* Returns true if nothing may be stored at the destination's path REL. SELF may be
 * NULL. */
bool tree_is_blocked (const tree_job_t *self, const char *rel);

#endif
