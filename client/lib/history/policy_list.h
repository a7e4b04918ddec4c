/* SPDX-License-Identifier: MPL-2.0 */
/* Searches the list of policies that a broker has sent. This is a plain function. */
#ifndef CLIENT_LIB_HISTORY_POLICY_LIST_H
#define CLIENT_LIB_HISTORY_POLICY_LIST_H

#include "msgs/control.pb-c.h"

/* Returns the policy with this ID, or NULL. */
const Dfs__Policy *policy_list_find (const Dfs__AdminReply *all, uint32_t id);

#endif
