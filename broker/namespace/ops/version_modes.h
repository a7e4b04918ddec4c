/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the directories whose enforced modes protect noncurrent versions. A version has
 * the modes of the existing directories of its key, so such a directory must stay. The
 * functions run on the storage thread, and return 1, 0 or a negative code. They return
 * 0 below FEATURE_VERSION_MODES. */
#ifndef BROKER_NAMESPACE_OPS_VERSION_MODES_H
#define BROKER_NAMESPACE_OPS_VERSION_MODES_H

#include "broker/namespace/records/dentry.h"

/* Returns the user whom enforced modes treat as the owner of REC. */
uint32_t version_modes_owner (const catalog_t *catalog, const Dfs__RecInode *rec);
/* Does the mode of the directory AT keep out a user who may enter its parent? */
int version_modes_exclude (op_t *op, arena_t *arena, const place_t *at,
                           dfs_error_t *err);
/* Does it keep out the owner of a version below it? If there are too many versions to
 * check, any user counts as an owner. */
int version_modes_protect (op_t *op, const place_t *at, dfs_error_t *err);

#endif
