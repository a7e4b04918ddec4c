/* SPDX-License-Identifier: MPL-2.0 */
/* Searches the list of policies. Any thread may call these functions. */
#ifndef CLIENT_LIB_HISTORY_POLICY_LIST_H
#define CLIENT_LIB_HISTORY_POLICY_LIST_H

#include "msgs/control.pb-c.h"

/* Returns the policy with this ID, or NULL. */
const Dfs__Policy *policy_list_find (const Dfs__AdminReply *all, uint32_t id);
/* Likewise, but returns the base of a variant instead of the variant. */
const Dfs__Policy *policy_list_base (const Dfs__AdminReply *all, uint32_t id);

#endif
