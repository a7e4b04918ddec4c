/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs: copies and moves of trees. The rules of dfs.h for threads, errors and
 * ownership also apply here. */
#ifndef DFS_TREE_H
#define DFS_TREE_H

#include "dfs.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- copies and moves: dfs_tree(3) --- */

enum dfs_tree_event_kind {
    DFS_TREE_FOUND,   /* an entry below the top of a copy; the result 1 skips it */
    DFS_TREE_COPIED,  /* the content of a file has been copied */
    DFS_TREE_FAILED,  /* the entry or its contents are omitted */
    DFS_TREE_WARNING, /* for example, the copy lacks a property */
};
/* Later releases may add kinds, and members at the end. */
typedef struct dfs_tree_event {
    enum dfs_tree_event_kind kind;
    int code;         /* of a failure */
    const char *path; /* of the source */
    const char *text; /* the message, the target of a found symlink, or NULL */
    uint64_t size;    /* of a copied file */
} dfs_tree_event_t;

enum dfs_tree_flags {
    DFS_TREE_NO_REPLACE = 1, /* an existing file fails with DFS_EEXIST */
    DFS_TREE_PLAINTEXT = 2,  /* a copy may leave a vault, and a move any encryption */
    DFS_TREE_UPLOAD = 4,     /* the source of a copy is local */
    DFS_TREE_DOWNLOAD = 8,   /* the destination of a copy is local */
    DFS_TREE_FOLLOW = 16,    /* a copy follows a symlink at its top */
    DFS_TREE_PRIVATE = 32,   /* a download closes its top to other users */
};
typedef struct dfs_tree_options {
    uint64_t flags;
    /* Runs on the calling thread, and may be NULL. A negative result cancels a copy. */
    int (*event) (const dfs_tree_event_t *event, void *arg);
    void *arg;
    uint64_t reserved[8];
} dfs_tree_options_t;

/* Makes TO a copy of the file or tree FROM. A directory merges into an existing one,
 * and is omitted if its copy cannot be protected. The call continues after the failure
 * of an entry, and returns the first failure. OPTIONS may be NULL. */
int dfs_tree_copy (dfs_t *dfs, const char *from, const char *to,
                   const dfs_tree_options_t *options, dfs_error_t *err);
/* Works like dfs_rename, but also between encryption keys and in buckets, where it is
 * not atomic. The same call continues an interrupted move. OPTIONS may be NULL. */
int dfs_tree_move (dfs_t *dfs, const char *from, const char *to,
                   const dfs_tree_options_t *options, dfs_error_t *err);
/* Returns 1 if the move of FROM to TO is unfinished, else 0 or a negative code. */
int dfs_tree_is_moving (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err);

#ifdef __cplusplus
}
#endif

#endif
