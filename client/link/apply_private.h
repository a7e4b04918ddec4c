/* SPDX-License-Identifier: MPL-2.0 */
/* The state that the phases of link_apply share (apply*.c). Only the
 * calling thread uses it, except for the atomic members and the window. */
#ifndef CLIENT_LINK_APPLY_PRIVATE_H
#define CLIENT_LINK_APPLY_PRIVATE_H

#include "client/link/apply.h"

#define CALLS_MAX 256 /* metadata calls that are running or queued */

typedef struct apply {
    const link_tree_t *from, *to;
    const link_apply_options_t *options;
    link_progress_t *done;
    atomic_ullong fetched;
    read_window_t window;
    size_t running;
    int code; /* the first failure */
    dfs_error_t error;
    atomic_bool canceled;
    link_paths_t
        /* Directories that could not be made private. Their content is not copied. */
        exposed;
    link_paths_t
        skipped; /* directories that lack their key or ACL, or whose name is taken */
    link_removal_t
        *by_name; /* removals that a bucket has kept from being one operation */
    size_t n_by_name, by_name_cap;
    link_progress_t plan_done; /* the progress before the versions were copied */
    uint64_t reported_at;
} apply_t;

const char *apply_dest_of (const link_change_t *change);
bool apply_is_wanted (const apply_t *self, const link_change_t *change);
void apply_record_failure (apply_t *self, const char *path, const dfs_error_t *err);
/* Reports the progress, and waits until fewer than LIMIT calls are running. */
void apply_wait_for_calls (apply_t *self, size_t limit);
void apply_start (apply_t *self, dfs_call_f *call, void *arg, dfs_done_f *done);
/* Serves as remote_copy_options_t.pace, with an apply_t as its argument. */
void apply_on_fetch (uint64_t bytes, const atomic_bool *cancel, void *arg);
void apply_directory_acls (apply_t *self, const link_plan_t *plan);
void apply_copy_files (apply_t *self, const link_plan_t *plan);

#endif
