/* SPDX-License-Identifier: MPL-2.0 */
/* Views a client's request as a list of items with a cost each. The items of a Change,
 * a Fetch and a Place are its operations, pieces and chunks, which can be served
 * separately. Any other request is a single item. These functions accept requests that
 * are not validated yet, and run on the reactor thread. */
#ifndef BROKER_LINKS_LIMITS_ITEMS_H
#define BROKER_LINKS_LIMITS_ITEMS_H

#include "broker/links/limits/rates.h"
#include "common/arena.h"
#include "msgs/control.pb-c.h"

#define ITEMS_MAX 256 /* the handlers refuse a request with more */

/* Returns true if ENV is a Change, a Fetch or a Place. */
bool items_separable (const Dfs__Envelope *env);
size_t items_count (const Dfs__Envelope *env);
/* Returns the cost of the N items of ENV from FIRST on. */
rate_cost_t items_cost (const Dfs__Envelope *env, size_t first, size_t n);
/* Returns the cost of the inline content in REPLY. */
rate_cost_t items_reply_cost (const Dfs__Envelope *reply);

/* The remaining functions need a separable request. */

/* Returns true if item I of ENV asks for the same as the first item of FIRST, which is
 * a request of the same type. */
bool items_repeats (const Dfs__Envelope *first, const Dfs__Envelope *env, size_t i);
/* Hides the items from N on. A later call with the previous count shows them again. */
void items_set_count (Dfs__Envelope *env, size_t n);
/* Removes the N items from FIRST on. */
void items_remove (Dfs__Envelope *env, size_t first, size_t n);
/* Returns a reply body in ARENA that refuses the items from FIRST on with DFS_EAGAIN.
 * It borrows from ENV. */
const ProtobufCMessage *items_refusal (arena_t *arena, const Dfs__Envelope *env,
                                       size_t first);

#endif
