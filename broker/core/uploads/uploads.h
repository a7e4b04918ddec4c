/* SPDX-License-Identifier: MPL-2.0 */
/* Uploads and the chunks they pin. A pin is one chunk of one upload on its way from
 * Place to the commit; it outlives the session's connection, until the upload times
 * out. While its client sends it has a grant. */
#ifndef BROKER_CORE_UPLOADS_UPLOADS_H
#define BROKER_CORE_UPLOADS_UPLOADS_H

#include "broker/core/chunks/chunks.h"
#include "broker/core/cluster/placement.h"
#include "broker/core/cluster/policies.h"
#include "broker/core/cluster/sessions.h"

typedef struct upload {
    uint64_t session;
    uint64_t id;
    uint32_t policy;
    uint64_t touched; /* last sign of the client */
    list_t pins;
    list_t owned; /* in its session's list, while that is connected */
    list_t lru;
    bool held; /* it stays though nothing is pinned */
} upload_t;

enum pin_state {
    PIN_NEW,
    PIN_WAITING,     /* waits for credit or workers */
    PIN_SENT,        /* the client has a grant */
    PIN_REPLICATING, /* some copies are durable, the others are made from them */
    PIN_DURABLE,
};

typedef struct pin {
    upload_t *upload;
    chunk_t *chunk;
    list_t in_upload;
    list_t in_chunk;
    list_t queue; /* WAITING: of the session's class; DURABLE: oldest first */
    enum pin_state state;
    uint64_t length;               /* as its client says */
    struct place_request *request; /* Place that waits for its answer, NULL none */
    struct active_grant *grant;    /* PIN_SENT */
    uint32_t promise;              /* copies that make it durable */
    uint64_t since;                /* when it was asked for */
    bool nowhere;                  /* no copy of it was known at the last look */
    bool query_only; /* its client wants to know whether it is there, and no grant */
    bool prove;      /* what others have stored is no answer for its client... */
    bool proved;     /* ...a worker has hashed what came from there */
    uint32_t avoid[CORE_AVOID];
    uint32_t n_avoid;
} pin_t;

/* What the files here share. */
typedef struct core_place {
    size_t pins;
    list_t lru;      /* uploads, longest untouched first */
    list_t durable;  /* pins, oldest first */
    size_t requests; /* Place */
    list_t dirty;    /* of those, with something to send */
    list_t ring;     /* sessions with waiting pins */
    size_t waiting;
    list_t notify; /* sessions that hear of chunks by the end of this step */
} core_place_t;

/* --- uploads.c: uploads and pins --- */

extern const core_part_t uploads_part; /* upload_t by session and id */

/* The upload, made if need be; marks it as touched. */
upload_t *uploads_get (core_t *core, core_session_t *session, uint64_t id,
                       uint32_t policy);
upload_t *uploads_find (const core_t *core, uint64_t session, uint64_t id);
/* Frees it when nothing is pinned. */
void uploads_release (core_t *core, upload_t *upload);
pin_t *uploads_find_pin (const core_t *core, const upload_t *upload,
                         const copykey_t *key);
/* A new pin; NULL when there are too many that cannot be forgotten. */
pin_t *uploads_pin_new (core_t *core, upload_t *upload, const copykey_t *key,
                        uint64_t length);
/* Ends its grant, takes it out of every queue, frees it. */
void uploads_unpin (core_t *core, pin_t *pin);
/* Everything durable: pinned until the commit. */
void uploads_pin_durable (core_t *core, pin_t *pin);
/* Policy of a pin's upload; the default's when it has gone. */
const core_policy_t *uploads_policy (const core_t *core, const pin_t *pin);
/* What the pins of CHUNK want of it; true when that is more than before. */
bool uploads_update_claim (core_t *core, chunk_t *chunk);
/* SESSION itself has sent the chunk, and not committed it yet. */
bool uploads_sent (const core_t *core, uint64_t session, const copykey_t *key);

core_event_f uploads_committed;
/* Workers have stored, or had, what came for these uploads. */
core_event_f uploads_proved;
void uploads_session_gone (core_t *core, core_session_t *session);
/* Ends those whose time is over. */
void uploads_expire (core_t *core);
/* The copies of CHUNK count otherwise: looks at each of its pins. */
void uploads_chunk_changed (core_t *core, chunk_t *chunk);
/* CHUNK was condemned: what is sent under a grant of before does not count. */
void uploads_condemned (core_t *core, chunk_t *chunk);
/* There is no place for a further copy of CHUNK: fewer copies may have to do. */
void uploads_repair_stuck (core_t *core, chunk_t *chunk);

/* --- grants.c: which workers were to get a chunk, what of their credit is taken, when
 * it counts as lost; and what follows: durable, mended worker to worker, or to be
 * placed again --- */

extern const core_part_t grants_part; /* those that are out, by id */

/* Gives PIN a grant for the chosen targets and fills the answer. */
void grants_issue (core_t *core, pin_t *pin, core_session_t *session,
                   const placement_t *chosen, core_placed_t *reply);
/* Takes back what PIN has (if it has): credit returns. */
void grants_end (core_t *core, pin_t *pin);
/* The copies of PIN's chunk count otherwise, by what FOUND says of it. May free it. */
void grants_check (core_t *core, pin_t *pin, const core_chunk_t *found);
/* The client has to place PIN's chunk again; frees the pin. */
void grants_fail (core_t *core, pin_t *pin, int code);

core_event_f grants_refused, grants_progress;
core_timer_f grants_timer;
/* Looks at what WORKER was to get. It is synced, and may have had it at its hello; or
 * it is not live any more, and what it has not stored is LOST. */
void grants_check_worker (core_t *core, worker_t *worker, bool lost);
/* Sends the Durables of this step, one message per session. */
void grants_flush (core_t *core);

/* --- place.c: for each chunk of an upload, "have it" or "send it to these". Items wait
 * (bounded, fairly between sessions) while credit is out or workers may be back at any
 * moment --- */

extern const core_part_t place_part;

core_event_f place_event;
void place_session_gone (core_t *core, core_session_t *session);
/* PIN will not be answered any more (it goes away). */
void place_forget (core_t *core, pin_t *pin);
/* Answers PIN if that is possible now: true; else it is waiting: false. */
bool place_try (core_t *core, pin_t *pin, core_session_t *session);
/* Sends the answers of this step. */
void place_flush (core_t *core);

/* --- wait_queue.c --- */

void wait_queue_add (core_t *core, pin_t *pin, core_session_t *session);
/* Does nothing when it is not waiting. */
void wait_queue_remove (core_t *core, pin_t *pin);
/* Tries waiting items if credit came back or a worker changed. */
void place_retry (core_t *core);
/* The session uploads or has stopped: keeps the number of active ones. */
void place_update_active (core_t *core, core_session_t *session);

#endif
