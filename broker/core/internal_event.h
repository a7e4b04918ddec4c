/* SPDX-License-Identifier: MPL-2.0 */
/* What happened in a step. Calls go down, news goes up: a module leaves a note for
 * those above it, and core.c hands the notes out when the event has been dealt with. */
#ifndef BROKER_CORE_INTERNAL_EVENT_H
#define BROKER_CORE_INTERNAL_EVENT_H

#include "broker/core/state.h"

struct worker;

enum internal_event_kind {
    INTERNAL_CHANGE, /* WORKER reported a CHANGE of KEY, and the tables know it */
    INTERNAL_CHUNK,  /* the copies of KEY count otherwise now */
    INTERNAL_STUCK,  /* no further copy of KEY can be made for now */
    INTERNAL_WORKER, /* WORKER was in state BEFORE, or has begun to take chunks, or
                    ceased to,  or is synced */
};

typedef struct internal_event {
    enum internal_event_kind kind;
    copykey_t key;
    int change;            /* enum core_change_kind */
    bool synced;           /* WORKER was synced before: this is the present */
    struct worker *worker; /* valid until the step ends */
    int before;
} internal_event_t;

static inline void internal_event_add (core_t *core, internal_event_t internal)
{
    ARRAY_ROOM (core->notes, core->cap_notes, core->n_notes);
    core->notes[core->n_notes++] = internal;
}

#endif
