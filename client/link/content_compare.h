/* SPDX-License-Identifier: MPL-2.0 */
/* Files that may be the same, by their contents. Plain functions. */
#ifndef CLIENT_LINK_CONTENT_COMPARE_H
#define CLIENT_LINK_CONTENT_COMPARE_H

#include "client/link/compare.h"

/* PLAN, which makes TO like FROM, loses the files that are unsure and the same: their bytes
 * are only cut or kept in another way. */
int link_compare_content (const link_tree_t *from, const link_tree_t *to, link_plan_t *plan,
                 dfs_error_t *err);

#endif
