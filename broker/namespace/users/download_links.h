/* SPDX-License-Identifier: MPL-2.0 */
/* Creates, limits, lists and revokes download links, on the storage thread. A link is a
 * read-only access key for one file. An older link knows only the file's directory. */
#ifndef BROKER_NAMESPACE_USERS_DOWNLOAD_LINKS_H
#define BROKER_NAMESPACE_USERS_DOWNLOAD_LINKS_H

#include "broker/namespace/db/state.h"

bool download_link_is_key (const Dfs__User *key);
/* Returns the path of the file or directory of any KEY. Resets ns->scratch. */
int download_link_path (namespace_t *ns, arena_t *arena, const Dfs__User *key,
                        ProtobufCBinaryData *out, dfs_error_t *err);
/* Fills ROW for the link KEY. */
int download_link_describe (namespace_t *ns, const Dfs__User *key, arena_t *arena,
                            Dfs__OutsideGrant *row, dfs_error_t *err);
int download_links_limit (op_t *op, const Dfs__OpLimitSet *request, dfs_error_t *err);

#endif
