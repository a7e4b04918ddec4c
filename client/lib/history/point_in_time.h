/* SPDX-License-Identifier: MPL-2.0 */
/* The moment that a handle reads at: goes with each question, and comes back with the
 * answer of a broker that knows what that means. */
#ifndef CLIENT_LIB_HISTORY_POINT_IN_TIME_H
#define CLIENT_LIB_HISTORY_POINT_IN_TIME_H

#include "client/lib/dfs.h"
#include "common/error.h"
#include "msgs/control.pb-c.h"

/* ENV asks of version AT, if it is a question that has such a thing: returns AT, else
 * 0. */
uint64_t past_ask (Dfs__Envelope *env, uint64_t at);
/* DFS_EVERSION when ENV, which answers a question of version AT, is about now. */
int past_check (const Dfs__Envelope *env, uint64_t at, dfs_error_t *err);

/* Asks ENV and waits. *REPLY is a copy, to be freed by dfs__envelope__free_unpacked. */
int past_question (dfs_t *dfs, Dfs__Envelope *env, Dfs__Envelope **reply,
                   dfs_error_t *err);
/* Returns the policy ID of a broker's list, or NULL. */
const Dfs__Policy *past_find_policy (const Dfs__AdminReply *all, uint32_t id);

#endif
