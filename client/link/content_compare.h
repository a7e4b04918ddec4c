/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the content of files whose listings cannot show whether they are equal. The
 * comparison only reads, and runs in the calling thread. */
#ifndef CLIENT_LINK_CONTENT_COMPARE_H
#define CLIENT_LINK_CONTENT_COMPARE_H

#include "client/link/compare.h"

/* Removes from PLAN, which makes TO match FROM, the maybe_same files whose content is
 * equal. Their bytes are only chunked or stored differently. */
int link_compare_content (const link_tree_t *from, const link_tree_t *to,
                          link_plan_t *plan, dfs_error_t *err);
/* MY_PLAN and THEIR_PLAN are the changes of two trees since a common state. Where both
 * have given a file the same content under different keys, this function gives their
 * change the digest of mine, so that the merge sees no conflict. */
int link_match_content (const link_tree_t *mine, link_plan_t *my_plan,
                        const link_tree_t *theirs, link_plan_t *their_plan,
                        dfs_error_t *err);

#endif
