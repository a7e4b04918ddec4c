/* SPDX-License-Identifier: MPL-2.0 */
/* Edits the text of cluster.cfg, and keeps its comments and its other lines. */
#ifndef CLIENT_CLUSTER_CONFIG_EDIT_H
#define CLIENT_CLUSTER_CONFIG_EDIT_H

#include "common/error.h"

/* Replaces the entry that the NULL-terminated KEYS lead to with LINES, or adds LINES to
 * its parent. Takes TEXT, and returns the new text. Both are NULL after a failure. */
char *config_edit (char *text, const char *const *keys, const char *lines,
                   dfs_error_t *err);

#endif
