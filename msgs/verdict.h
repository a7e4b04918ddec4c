/* SPDX-License-Identifier: MPL-2.0 */
/* Condenses the status of a cluster into a monitoring state and one line of text, so
 * that "status --check" and the alarm command agree. The module has no shared state. */
#ifndef MSGS_VERDICT_H
#define MSGS_VERDICT_H

#include <stdbool.h>
#include <stdint.h>

/* These are the exit codes of monitoring plugins. */
enum verdict_state { VERDICT_OK, VERDICT_WARNING, VERDICT_CRITICAL, VERDICT_UNKNOWN };

/* Start with a zeroed verdict, add every node, and then finish it. */
typedef struct verdict {
    enum verdict_state state;
    bool has_leader;
    char problems[400]; /* each starts with "; ", and has no counter that changes */
    char summary[512];  /* "DFS WARNING - cluster home: worker w2 is dead" */
} verdict_t;

void verdict_add_broker (verdict_t *self, const char *name, const char *role);
void verdict_add_worker (verdict_t *self, const char *name, const char *state,
                         const char *condition);
void verdict_finish (verdict_t *self, const char *cluster, const char *health);
/* Returns "OK", "WARNING", "CRITICAL" or "UNKNOWN". */
const char *verdict_name (enum verdict_state state);

#endif
