/* SPDX-License-Identifier: MPL-2.0 */
/* Copies that other clusters have of what a silent one has. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_FALLBACK_H
#define CLIENT_CLI_REMOTE_MIRROR_FALLBACK_H

#include "client/link/mirror_record.h"

/* Of those that clusters known here have of PATH in the cluster ID (hexadecimal digits), the
 * youngest, or in *CLUSTER alone when that is not NULL; NULL: none. Sets *CLUSTER. All is
 * borrowed. Any thread; they are asked once. */
const mirror_record_t *mirror_fallback_find (const char *id, const char *path, const char **cluster);
/* Where the copy TREE has PATH, which is of its home. Returns owned. */
char *mirror_fallback_path (const mirror_record_t *tree, const char *path);

/* As tool_info_t wants it: this cluster is silent, and what VERB reads is in one of these
 * copies. Tells the user of when it is. */
bool mirror_fallback_redirect (const char *verb, char **operands, int n, const dfs_error_t *err);

#endif
