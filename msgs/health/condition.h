/* SPDX-License-Identifier: MPL-2.0 */
/* Builds lists of health conditions, and derives the overall state of a cluster from
 * such a list. The module has no shared state. */
#ifndef MSGS_HEALTH_CONDITION_H
#define MSGS_HEALTH_CONDITION_H

#include <stdbool.h>

#include "common/arena.h"
#include "msgs/control.pb-c.h"

#define CONDITION_TEXT_MAX 1000 /* a longer text or object is cut */

enum condition_code {
#define X(code, ...) COND_##code,
#include "msgs/health/condition_table.h"
#undef X
    COND_CODES
};

/* The values are the exit codes of monitoring plugins. */
enum severity { SEVERITY_OK, SEVERITY_WARNING, SEVERITY_CRITICAL, SEVERITY_UNKNOWN };

enum condition_effect {
    EFFECT_NONE,     /* the data is safe, so the health stays "ok" */
    EFFECT_DEGRADES, /* the health is not "ok" */
    EFFECT_BLOCKS,   /* likewise, and it is not safe to stop a node */
};

typedef struct condition_kind {
    const char *code;
    enum severity severity;
    enum condition_effect effect;
    unsigned delay_seconds;
    const char *meaning, *remedy;
} condition_kind_t;

extern const condition_kind_t condition_kinds[COND_CODES];

/* Returns the declaration of CODE, which may be in any case, or NULL. */
const condition_kind_t *condition_find (const char *code);
/* Returns "OK", "WARNING", "CRITICAL" or "UNKNOWN". */
const char *severity_state (uint32_t severity);
/* Returns the same word in lower case. */
const char *severity_name (uint32_t severity);

/* To start a list, set only the arena, which then owns all of its memory. */
typedef struct condition_list {
    arena_t *arena;
    Dfs__Condition **items;
    size_t n;
} condition_list_t;

/* Adds a condition that affects OBJECT, or the whole cluster if that is NULL. The code
 * and the objects identify a condition, while its text may change. Texts and objects
 * may have any bytes, so a program must escape them for display. */
Dfs__Condition *condition_add (condition_list_t *list, enum condition_code code,
                               const char *object, const char *format, ...)
    __attribute__ ((format (printf, 4, 5)));
void condition_add_object (condition_list_t *list, Dfs__Condition *condition,
                           const char *object);
/* Adds a copy of CONDITION, whose code this program need not know. */
Dfs__Condition *condition_copy (condition_list_t *list,
                                const Dfs__Condition *condition);
/* Returns a hash of the code and the objects. */
uint64_t condition_id (const Dfs__Condition *condition);

/* Returns "ok", "degraded" or "critical". Muted conditions count. */
const char *condition_health (const condition_list_t *list);
/* Stores LIST in OUT with the most severe conditions first, and sets the health, the
 * state and the summary. */
void condition_publish (const condition_list_t *list, Dfs__ClusterStatusReply *out);

#endif
