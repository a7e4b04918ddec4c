/* SPDX-License-Identifier: MPL-2.0 */
/* What a new cluster, and a new node, needs on disk: keys, marked data directories,
 * text of cluster.cfg. Main thread. */
#ifndef CLUSTER_SEED_H
#define CLUSTER_SEED_H

#include <stdbool.h>
#include <stdio.h>

#include "msgs/config/cluster.h"

/* Text of one node below `brokers` or `workers`; NULL leaves a key out. */
void seed_node_text (FILE *file, const char *name, const char *host, unsigned port,
                     const char *data, const char *location);
/* Returns the address on which a new node at HOST listens. */
const char *seed_bind (const char *host);
/* Returns the default of cluster/service-directory for the absolute path DIR. */
const char *seed_service_directory (const char *dir, bool has_local_nodes);
/* Keys of NODE in the cluster's directory; existing ones are an error (DFS_EEXIST). */
int seed_keys (const cluster_t *cluster, const char *role, const char *name,
               dfs_error_t *err);
/* Makes and marks every data directory of NODE that never had a mark: one that had and
 * has none now is an unmounted disk, an error, unless AGAIN says that its content is
 * lost; then it has to be empty, and becomes a new disk. */
int seed_marks (const cluster_t *cluster, const char *role, const cluster_node_t *node,
                bool again, dfs_error_t *err);
/* Returns 1 if data directory I of NODE has its label, 0 if it is empty or missing, or
 * an error. */
int seed_has_mark (const cluster_t *cluster, const char *role,
                   const cluster_node_t *node, size_t i, dfs_error_t *err);
/* Returns true if data directory I has I/O errors, and NODE can run with another. */
bool seed_is_dead (const cluster_t *cluster, const char *role,
                   const cluster_node_t *node, size_t i);
/* Returns true if data directory I of NODE has had a label on this host. */
bool seed_was_marked (const cluster_t *cluster, const cluster_node_t *node, size_t i);
/* Loads TEXT as if it were PATH, without leaving anything. Errors name the line of
 * SOURCE, where TEXT comes from; when that is NULL the text is ours, and a bad value came
 * from an option. Returns owned. */
cluster_t *seed_try (const char *path, const char *text, const char *source,
                     dfs_error_t *err);
/* Writes TEXT to PATH in one step; unless REPLACE, DFS_EEXIST when it is there. */
int seed_commit (const char *path, const char *text, bool replace, dfs_error_t *err);

/* Fails if the keys directory or a local disk of the new CLUSTER belongs to another,
 * or if a disk is not mounted. */
int seed_check_unused (const cluster_t *cluster, dfs_error_t *err);
/* Takes the TEXT of a new cluster.cfg, and returns it with KEY_SEED_NOTE if MASTER_KEY
 * is true, or else without. */
char *seed_note_encryption (char *text, bool master_key);
/* With MASTER_KEY, creates the master key unless its source already has one, and prints
 * a new recovery key. ENCRYPT_ROOT gives the root directory a managed key. */
int seed_encryption_keys (const cluster_t *cluster, bool master_key, bool encrypt_root,
                          dfs_error_t *err);

#endif
