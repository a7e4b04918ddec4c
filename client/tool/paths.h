/* SPDX-License-Identifier: MPL-2.0 */
/* Operands that name files, and where a copy goes: the rules of cp. Plain functions;
 * what they return is owned. */
#ifndef CLIENT_TOOL_PATHS_H
#define CLIENT_TOOL_PATHS_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/dfs.h"
#include "msgs/path.h"

/* Returns the length of the text before /PATH in ":/PATH" and "dfs:///PATH", or 0. */
size_t path_prefix_length (const char *operand);
/* Returns OPERAND without that prefix. If the cluster has a directory "/:" or "/dfs:",
 * the operand is a relative path below it, and is returned unchanged. Connects to the
 * cluster to find that out, and exits if it cannot. Call it on the main thread. */
const char *path_without_colon (const char *operand);
/* Path in the cluster from an operand: one that does not begin with '/' starts at the
 * root, repeated and trailing slashes go. Ends the program with a message when it is no
 * path (exit 2). */
char *path_remote (const char *operand);
/* Of N operands; path_free frees them all. */
char **path_remotes (char *const *operands, int n);
void path_free (char **paths, int n);
/* The same for what is copied from the cluster: "DIR/." is the content of DIR, which
 * goes where DIR would. *NAME is what it is called there, borrowed from the path: ""
 * for a content. */
char *path_source (const char *operand, const char **name);
/* The operand says that it means a directory: it ends in '/'. */
bool path_means_directory (const char *operand);
/* DFS_ENOTDIR when OPERAND, which is PATH in the cluster, means a directory and there
 * is something else. FOLLOW: a symlink to one will do. */
int path_check (dfs_t *dfs, const char *operand, const char *path, bool follow,
                dfs_error_t *err);
/* DIR + "/" + NAME; NAME "" gives DIR. */
char *path_join (const char *dir, const char *name);
/* Last component, "" for the root. Borrowed, part of PATH. */
const char *path_last (const char *path);
/* The directory that PATH is in; that of the root is the root. Returns owned. */
char *path_above (const char *path);
/* mkdir -p: the directory PATH with MODE, and what is missing above it with what the
 * umask leaves. */
int path_make (dfs_t *dfs, const char *path, uint32_t mode, dfs_error_t *err);
/* Creates only the missing directories above PATH. */
int path_make_parents (dfs_t *dfs, const char *path, dfs_error_t *err);
/* Last component of a local operand: "" for "/", "." and "..", whose content is meant.
 */
char *path_local_name (const char *operand);

/* The local PATH without symlinks on its way and, if FOLLOW, at its end: one spelling
 * for one place. What is there last need not exist. */
char *path_real (const char *path, bool follow);
/* Compares two paths by their last components, for qsort. */
int path_by_name (const void *a, const void *b);

/* Where things go that are copied to OPERAND: its path, and whether it is a directory
 * that takes each under its name. MANY: there are several of them. */
typedef struct target {
    char *path;
    bool exists; /* as anything */
    bool into;
} target_t;
int target_remote (dfs_t *dfs, const char *operand, bool many, target_t *target,
                   dfs_error_t *err);
int target_local (const char *operand, bool many, target_t *target, dfs_error_t *err);
/* The path for a thing called NAME. */
char *target_for (const target_t *target, const char *name);
void target_clear (target_t *target);

#endif
