/* SPDX-License-Identifier: MPL-2.0 */
/* Converts between reasons and their stored form. A record that holds a reason has two
 * fields for it: format levels 1 to 3 store the frozen text, and later levels store the
 * reason itself. Plain functions, any thread. */
#ifndef BROKER_NAMESPACE_DB_STORED_REASON_H
#define BROKER_NAMESPACE_DB_STORED_REASON_H

#include "common/arena.h"
#include "msgs/reason.h"

/* Sets *TEXT or *REASON, whichever LEVEL stores, to the reason of WHY in ARENA. From
 * level 4, an error without a reason sets neither, and only its code is stored. */
void stored_reason_set (uint32_t level, arena_t *arena, const dfs_error_t *why,
                        char **text, Dfs__Reason **reason);

/* Writes the current wording of the stored TEXT or REASON into OUT. Returns the number
 * of the reason, or 0 if it is unknown. */
uint32_t stored_reason_show (enum reason_group group, const char *text,
                             const Dfs__Reason *reason, char out[REASON_TEXT_SIZE]);

/* Prepares RESULT and its notes for a client, which gets the current wording and the
 * number of each reason at every level. Both are allocated from ARENA. */
void stored_reason_show_result (arena_t *arena, Dfs__OpResult *result);

#endif
