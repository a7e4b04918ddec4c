/* SPDX-License-Identifier: MPL-2.0 */
/* Moves files and trees, also where the brokers cannot rename them in one step. Any
 * thread may call these functions, and the callbacks run on that thread.
 *
 * A move that would lose a setting is refused before anything changes. The state of a
 * move is in the cluster, so the same call continues it from any machine. */
#ifndef CLIENT_LIB_TREE_MOVE_H
#define CLIENT_LIB_TREE_MOVE_H

#include "client/lib/dfs_tree.h"
#include "client/lib/tree/tree.h"

enum { MOVE_PAUSED = 1 };

/* Each callback may be NULL. */
typedef struct move_options {
    bool no_replace;
    bool allow_plaintext; /* else REASON_MOVE_WEAKENS_KEY or REASON_MOVE_DROPS_KEY */
    bool inherit_policy;  /* a copy need not keep the policies of the source */
    /* Receives each entry that has not moved. The call then returns the first error. */
    void (*failed) (const char *path, const dfs_error_t *err, void *arg);
    /* Receives a TREE_LOST event, without a step, for each copy that lacks its UID, its
     * GID or its set-ID bits. The brokers refuse the move if they enforce access with
     * these. */
    void (*lost) (const tree_event_t *event, void *arg);
    /* Receives the source if its empty directories stay to protect old versions.
     * Without this callback, such a move is refused. */
    void (*stays) (const char *path, void *arg);
    /* If this returns true, a call that has made progress ends with MOVE_PAUSED. */
    bool (*pause) (void *arg);
    /* Reports that the directory with the inode NEW has taken the place of OLD. */
    void (*replaced) (uint64_t old, uint64_t new, void *arg);
    dfs_progress_f *progress; /* of a copy */
    void *arg;
} move_options_t;

/* Gives FROM the path TO. Returns 0, MOVE_PAUSED or a negative code. */
int move_path (dfs_t *dfs, const char *from, const char *to,
               const move_options_t *options, dfs_error_t *err);
/* Works like move_path after a rename whose result is in *ERR. */
int move_after_rename (dfs_t *dfs, const char *from, const char *to,
                       const move_options_t *options, dfs_error_t *err);
/* Works like move_after_rename, but never copies. After REASON_MOVE_UNFINISHED_ABOVE,
 * TO must be the directory of the refused destination. */
int move_by_names (dfs_t *dfs, dfs_at_t from, dfs_at_t to,
                   const move_options_t *options, dfs_error_t *err);
/* Tells the brokers that a copy will move FROM to TO, so that the permissions of the
 * copy protect the history of FROM. */
int move_announce_copy (dfs_t *dfs, dfs_at_t from, dfs_at_t to, dfs_error_t *err);

#endif
