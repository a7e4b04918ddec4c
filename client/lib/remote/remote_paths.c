/* SPDX-License-Identifier: MPL-2.0 */
/* Marks a directory as the mirror of a primary, and creates remote links. Any thread
 * may call these functions. */
#include "client/lib/internal.h"

#include "client/lib/session/at.h"

int remote_path_set_primary (dfs_t *dfs, const char *path, const char *primary,
                             dfs_error_t *err)
{
    return client_change (
        dfs, OP (share, .path = BYTES (path), .home = message_text (primary)), err);
}

int remote_path_link (dfs_t *dfs, const char *path, const char *remote_path,
                      dfs_error_t *err)
{
    return at_change (dfs,
                      OP (make, .path = BYTES (path),
                          .type = DFS__FILE_TYPE__FILE_SYMLINK, WITH (exclusive, true),
                          WITH (target, BYTES (remote_path)), WITH (elsewhere, true)),
                      err);
}
