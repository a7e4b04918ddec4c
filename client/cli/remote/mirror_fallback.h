/* SPDX-License-Identifier: MPL-2.0 */
/* Finds mirrors in other clusters, so that commands can read from a mirror while its
 * primary is unreachable. The known clusters are queried once, and the results are kept
 * until the program exits. mirror_fallback_redirect runs on the main thread, and any
 * thread may call the other functions. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_FALLBACK_H
#define CLIENT_CLI_REMOTE_MIRROR_FALLBACK_H

#include "client/link/mirror_record.h"

/* Returns the most up-to-date mirror that contains PATH of the cluster with the
 * hexadecimal ID, or NULL. If *CLUSTER is not NULL, only that cluster is searched. Sets
 * *CLUSTER to the name of the mirror's cluster. Both results are borrowed. */
const mirror_record_t *mirror_fallback_find (const char *id, const char *path,
                                             const char **cluster);
/* Calls EACH with "CLUSTER:/PATH" for every mirror of PATH or of a directory below it.
 */
void mirror_fallback_each (const char *id, const char *path,
                           void (*each) (const char *mirror, void *arg), void *arg);
/* Translates PATH of the primary to its path in the mirror TREE. The caller frees the
 * result. */
char *mirror_fallback_path (const mirror_record_t *tree, const char *path);

/* Implements the INSTEAD hook of tool_info_t. If the read-only command VERB can run on
 * a mirror, the function rewrites its operands and the common options, prints the
 * mirror's point in time, and returns true. */
bool mirror_fallback_redirect (const char *verb, char **operands, int n,
                               const dfs_error_t *err);
/* After such a redirection, lets DFS read the mirrors with the user's vault keys for
 * the unreachable cluster. */
void mirror_fallback_lend_vaults (dfs_t *dfs);

#endif
