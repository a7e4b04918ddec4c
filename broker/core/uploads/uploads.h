/* SPDX-License-Identifier: MPL-2.0 */
/* Uploads, and the chunks that they pin. A pin represents one chunk of one upload from
 * the Place request to the commit, and protects the chunk from reclaim. A pin has a
 * grant while its client sends the chunk. A pin can outlive the client's connection
 * until the upload times out, but it ends with the leader's term. The module runs on
 * the storage thread. */
#ifndef BROKER_CORE_UPLOADS_UPLOADS_H
#define BROKER_CORE_UPLOADS_UPLOADS_H

#include "broker/core/chunks/chunks.h"
#include "broker/core/cluster/placement.h"
#include "broker/core/cluster/policies.h"
#include "broker/core/cluster/sessions.h"
#include "broker/core/uploads/proofs.h"

typedef struct upload {
    uint64_t session;
    uint64_t id;
    uint32_t policy;
    uint64_t touched; /* the time of the client's last activity */
    list_t pins;
    list_t owned; /* node in its session's list, while that is connected */
    list_t lru;
    bool held; /* keep the upload even if it has no pins */
} upload_t;

enum pin_state {
    PIN_NEW,
    PIN_WAITING,     /* waits for credit or workers */
    PIN_SENT,        /* the client has a grant */
    PIN_REPLICATING, /* some replicas are durable, and repair creates the rest */
    PIN_DURABLE,
};

typedef struct pin {
    upload_t *upload;
    chunk_t *chunk;
    list_t in_upload;
    list_t in_chunk;
    list_t queue; /* node in the session's wait queue, or in the durable list */
    enum pin_state state;
    uint64_t length;               /* as stated by the client */
    struct place_request *request; /* the Place that awaits a reply, or NULL */
    struct active_grant *grant;    /* set in PIN_SENT */
    uint32_t promise;              /* replicas needed to be durable */
    uint64_t since;                /* the time of the Place request */
    bool nowhere;                  /* the last lookup found no record or replica */
    bool query_only;               /* the client only asks whether the chunk exists */
    bool unsendable;               /* the client no longer has the data */
    bool prove;  /* the client must send the chunk even if it exists */
    bool proved; /* a worker has verified the data from this upload */
    uint32_t avoid[CORE_AVOID];
    uint32_t n_avoid;
    uint32_t test_worker; /* the only target of a test chunk, or 0 */
} pin_t;

/* The state that the files in this directory share. */
typedef struct core_place {
    size_t pins;
    list_t lru;              /* uploads, least recently touched first */
    list_t durable;          /* durable pins, oldest first */
    size_t requests;         /* pending Place requests */
    list_t dirty;            /* the requests that have something to send */
    list_t ring;             /* uploaders with waiting pins */
    map_t *uploaders;        /* core_uploader_t by user */
    uint64_t weight;         /* the sum of their weights */
    size_t waiting;
    list_t notify; /* sessions that get a Durable message in this step */
} core_place_t;

/* --- uploads.c: uploads and pins --- */

extern const core_part_t uploads_part; /* upload_t by session and ID */

/* Returns the upload, which is created if necessary, and restarts its timeout. */
upload_t *uploads_get (core_t *core, core_session_t *session, uint64_t id,
                       uint32_t policy);
upload_t *uploads_find (const core_t *core, uint64_t session, uint64_t id);
/* Frees UPLOAD if it has no pins and is not held. */
void uploads_release (core_t *core, upload_t *upload);
pin_t *uploads_find_pin (const core_t *core, const upload_t *upload,
                         const copykey_t *key);
/* Creates a pin. Returns NULL if max_pins is reached and no pin can be evicted. */
pin_t *uploads_pin_new (core_t *core, upload_t *upload, const copykey_t *key,
                        uint64_t length);
/* Ends the grant of PIN, removes the pin from all queues, and frees it. */
void uploads_unpin (core_t *core, pin_t *pin);
/* Marks PIN as durable. The chunk stays pinned until the commit. A test chunk has no
 * commit, so its pin is freed. */
void uploads_pin_durable (core_t *core, pin_t *pin);
/* Returns the policy of PIN's upload, or the default policy if that no longer
 * exists. */
const core_policy_t *uploads_policy (const core_t *core, const pin_t *pin);
/* Recomputes the claim of CHUNK from its pins. Returns whether clients now wait for
 * more replicas than before. */
bool uploads_update_claim (core_t *core, chunk_t *chunk);
/* Returns whether SESSION has itself sent the chunk KEY and not yet committed it. */
bool uploads_sent (const core_t *core, uint64_t session, const copykey_t *key);

core_event_f uploads_committed;
/* Marks pins as proved when a worker reports that it received their upload's data. */
core_event_f uploads_proved;
void uploads_session_gone (core_t *core, core_session_t *session);
/* Ends the uploads that have timed out. */
void uploads_expire (core_t *core);
/* Checks each pin of CHUNK after a change of its replicas. */
void uploads_chunk_changed (core_t *core, chunk_t *chunk);
/* Fails the unfinished pins of CHUNK, which was just marked for deletion. Replicas from
 * earlier grants no longer count. */
void uploads_condemned (core_t *core, chunk_t *chunk);
/* Handles the lack of a target for another replica of CHUNK. Its pins settle for fewer
 * replicas if their policy allows that. */
void uploads_repair_stuck (core_t *core, chunk_t *chunk);

/* --- grants.c: the targets, credit and timeout of each grant. A grant ends with a
 * durable chunk, with repair from worker to worker, or with a new placement. --- */

extern const core_part_t grants_part; /* the active grants, by ID */

/* Issues a grant to PIN for the CHOSEN targets, and fills in REPLY. */
void grants_issue (core_t *core, pin_t *pin, core_session_t *session,
                   const placement_t *chosen, core_placed_t *reply);
/* Ends the grant of PIN, if it has one, and releases the credit. */
void grants_end (core_t *core, pin_t *pin);
/* Tells the grant of PIN, if it has one, that its client could not reach N WORKERS. */
void grants_avoided (core_t *core, const pin_t *pin, const uint32_t *workers, size_t n);
/* Advances PIN according to the replicas in FOUND. This may free the pin. */
void grants_check (core_t *core, pin_t *pin, const core_chunk_t *found);
/* Sends CODE to the client, which must place the chunk again, and frees PIN. */
void grants_fail (core_t *core, pin_t *pin, int code);

core_event_f grants_refused, grants_progress;
core_timer_f grants_timer;
/* Checks the grants that target WORKER. Without LOST, the worker has become synced and
 * may already have the chunks. With LOST, it is no longer live, and its waiting slots
 * fail. */
void grants_check_worker (core_t *core, worker_t *worker, bool lost);
/* Sends the Durable results of this step, in one message for each session. */
void grants_flush (core_t *core);

/* --- place.c: decides for each chunk whether and where the client must send it. Pins
 * wait in a bounded, fair queue while credit is exhausted or workers may return. --- */

extern const core_part_t place_part;

core_event_f place_event;
void place_session_gone (core_t *core, core_session_t *session);
/* Detaches PIN from its request and from the wait queue, without a reply. */
void place_forget (core_t *core, pin_t *pin);
/* Replies for PIN and returns true if that is possible now. Otherwise it queues the pin
 * and returns false. */
bool place_try (core_t *core, pin_t *pin, core_session_t *session);
/* Sends the replies of this step. */
void place_flush (core_t *core);

/* --- wait_queue.c --- */

void wait_queue_add (core_t *core, pin_t *pin, core_session_t *session);
/* Removes PIN from its wait queue, if it is in one. */
void wait_queue_remove (core_t *core, pin_t *pin);
/* Retries the waiting pins if credit was released or a worker changed. */
void place_retry (core_t *core);
/* Updates the uploading sessions and users after SESSION's grants or waiting pins
 * changed. */
void place_update_active (core_t *core, core_session_t *session);
/* Removes SESSION from the uploading sessions, although it may have grants. */
void wait_queue_leave (core_t *core, core_session_t *session);
/* Makes SESSION one of the sessions of USER, who has WEIGHT from now on. */
void wait_queue_set_user (core_t *core, core_session_t *session, uint32_t user,
                          uint32_t weight);
/* Returns N such that SESSION gets 1/N of the credit while it uploads. */
size_t wait_queue_divisor (const core_t *core, const core_session_t *session);
/* Returns true if SESSION's user may have another grant with LOAD (credit_load). */
bool wait_queue_user_fits (const core_t *core, const core_session_t *session,
                           uint64_t load);

#endif
