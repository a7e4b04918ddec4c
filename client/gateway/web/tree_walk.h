/* SPDX-License-Identifier: MPL-2.0 */
/* Visits the entries below a folder in steps, so that no request takes long and the
 * gateway keeps no state. The query parameter "after" continues at the "next" of the
 * previous reply. The reply also lists the "problems" of the step. The functions run on
 * the request's thread. */
#ifndef CLIENT_GATEWAY_WEB_TREE_WALK_H
#define CLIENT_GATEWAY_WEB_TREE_WALK_H

#include "client/gateway/web/api.h"

enum {
    TREE_WALK_SKIP = 1, /* do not enter this folder */
    TREE_WALK_PAUSE,    /* end the step after this entry */
};

/* Receives ENTRY with its absolute PATH. Returns 0, one of the values above, or a
 * negative code with the error in the call. */
typedef int (tree_walk_f) (const char *path, const dfs_entry_t *entry, void *arg);

/* Runs one step below TOP. A folder that the user may not read becomes a problem. */
int tree_walk (api_call_t *call, const char *top, tree_walk_f *visit, void *arg);
/* Reports in the reply that PATH was left out, or not handled completely. */
void tree_walk_problem (api_call_t *call, const char *path, const char *text);

#endif
