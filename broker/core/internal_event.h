/* SPDX-License-Identifier: MPL-2.0 */
/* Internal events, by which a module of the core notifies the modules above it. Calls
 * only go down the layers, so a module queues an event instead, and core.c delivers it
 * later in the same step, on the storage thread. */
#ifndef BROKER_CORE_INTERNAL_EVENT_H
#define BROKER_CORE_INTERNAL_EVENT_H

#include "broker/core/state.h"

struct worker;

enum internal_event_kind {
    INTERNAL_CHANGE, /* WORKER reported a CHANGE of KEY, which is now applied */
    INTERNAL_CHUNK,  /* the replicas of KEY must be counted again */
    INTERNAL_STUCK,  /* no further replica of KEY can be created for now */
    /* WORKER left the state BEFORE, gained or lost its eligibility for new chunks,
     * became synced, or began or ceased to be awaited. */
    INTERNAL_WORKER,
};

typedef struct internal_event {
    enum internal_event_kind kind;
    copykey_t key;
    int change;            /* enum core_change_kind */
    bool synced;           /* WORKER was already synced, so the change is current */
    struct worker *worker; /* valid until the step ends */
    int before;
} internal_event_t;

static inline void internal_event_add (core_t *core, internal_event_t internal)
{
    ARRAY_GROW (core->notes, core->cap_notes, core->n_notes);
    core->notes[core->n_notes++] = internal;
}

#endif
