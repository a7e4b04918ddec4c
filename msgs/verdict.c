/* SPDX-License-Identifier: MPL-2.0 */
/* Unlike the health of the cluster, a verdict warns about a dead worker even after
 * repair. */
#include "msgs/verdict.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

__attribute__ ((format (printf, 3, 4))) static void
add_problem (verdict_t *self, enum verdict_state state, const char *format, ...)
{
    size_t len = strlen (self->problems);
    va_list args;

    va_start (args, format);
    vsnprintf (self->problems + len, sizeof self->problems - len, format, args);
    va_end (args);
    if (state > self->state)
        self->state = state;
}

void verdict_add_broker (verdict_t *self, const char *name, const char *role)
{
    self->has_leader |= strcmp (role, "leader") == 0;
    if (strcmp (role, "down") == 0)
        add_problem (self, VERDICT_WARNING, "; broker %s is down", name);
}

void verdict_add_worker (verdict_t *self, const char *name, const char *state,
                         const char *condition)
{
    if (strcmp (state, "dead") == 0)
        add_problem (self, VERDICT_WARNING, "; worker %s is dead", name);
    else if (strcmp (state, "removed") != 0 && strcmp (condition, "ok") != 0)
        add_problem (self, VERDICT_WARNING, "; the disk of worker %s is %s", name,
                     condition);
}

void verdict_finish (verdict_t *self, const char *cluster, const char *health)
{
    if (!self->has_leader)
        add_problem (self, VERDICT_CRITICAL, "; the brokers have no leader");
    else if (strcmp (health, "critical") == 0)
        add_problem (self, VERDICT_CRITICAL, "; some files are unreadable");
    else if (strcmp (health, "ok") != 0)
        add_problem (self, VERDICT_WARNING, "; the health is %s", health);
    snprintf (self->summary, sizeof self->summary, "DFS %s - cluster %.63s: %s",
              verdict_name (self->state), cluster,
              *self->problems ? self->problems + 2 : "no problems");
}

const char *verdict_name (enum verdict_state state)
{
    static const char *const names[] = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};

    return names[state];
}
