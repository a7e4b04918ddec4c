/* SPDX-License-Identifier: MPL-2.0 */
/* Requests and searches the list of policies. Any thread may call these functions. */
#ifndef CLIENT_LIB_HISTORY_POLICY_LIST_H
#define CLIENT_LIB_HISTORY_POLICY_LIST_H

#include "client/lib/dfs.h"
#include "msgs/control.pb-c.h"

/* Requests all policies. The caller frees *REPLY if it is set, also after a failure. */
int policy_list_query (dfs_t *dfs, Dfs__Envelope **reply, dfs_error_t *err);
/* Returns the policy with this ID, or NULL. */
const Dfs__Policy *policy_list_find (const Dfs__AdminReply *all, uint32_t id);

#endif
