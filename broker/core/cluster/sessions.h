/* SPDX-License-Identifier: MPL-2.0 */
/* The connected client sessions, with their uploads, their credit and the workers that
 * serve their reads. All sessions end with the leader's term. The module runs on the
 * storage thread. */
#ifndef BROKER_CORE_CLUSTER_SESSIONS_H
#define BROKER_CORE_CLUSTER_SESSIONS_H

#include "broker/core/cluster/domains.h"
#include "broker/core/state.h"

/* The sessions of one user that have grants or waiting pins. They share one part of the
 * credit, in proportion to the user's weight (wait_queue.c). */
typedef struct core_uploader {
    uint32_t id;
    uint32_t weight;
    size_t sessions;
    uint64_t load;  /* the sum over its sessions */
    list_t waiting; /* its sessions with waiting pins, in the order of their turns */
    list_t ring;    /* node in the ring of users with waiting pins */
} core_uploader_t;

#define SESSION_SAMPLES 8

/* The time from a grant until its chunk was durable. */
typedef struct latency_sample {
    uint64_t latency;
    uint64_t load; /* of the session's grants at that time */
} latency_sample_t;

typedef struct core_session {
    uint64_t id;
    uint64_t host; /* a hash of the client's address, which no worker ID equals */
    uint8_t client_key[32];
    domain_path_t path;
    /* The state of its uploads (place.c, grants.c). */
    list_t uploads;
    list_t requests;   /* pending Place requests */
    list_t waiting[2]; /* waiting pins, by enum credit_class */
    list_t ring;       /* node in its uploader's list of waiting sessions */
    size_t n_waiting;
    size_t n_grants;
    uint64_t outstanding;      /* bytes of credit in use */
    uint32_t timeout_factor;   /* multiplies the timeouts of its grants; 1 to 64 */
    uint64_t load;             /* of its grants (credit_load) */
    uint32_t user, weight;     /* as in its last Place request */
    uint64_t notice_at;        /* it gets no empty Placed before this time */
    core_uploader_t *uploader; /* set while it is counted in core->uploading */
    uint64_t in_flight[2];     /* the size of its grants, by enum credit_class */
    uint64_t recent;           /* the size of its chunks that became durable lately */
    uint64_t recent_at;        /* RECENT has faded until this time */
    latency_sample_t samples[SESSION_SAMPLES]; /* a ring of the latest ones */
    size_t n_samples;                          /* how many were ever added */
    /* The results for its chunks, to be sent at the end of this step (grants.c). */
    core_durable_t *durables;
    size_t n_durables;
    size_t cap_durables;
    list_t notify;
    /* The workers that have received read orders for it (route.c). */
    uint32_t *readers;
    size_t n_readers;
    size_t cap_readers;
} core_session_t;

extern const core_part_t sessions_part; /* core_session_t by id */
core_event_f sessions_open;
/* Returns session ID, or NULL. The pointer is borrowed and valid until the session
 * ends. */
core_session_t *sessions_find (const core_t *core, uint64_t id);

/* The window of a session limits its grants to what it can deliver soon, so that each
 * chunk is placed with current knowledge of the workers. Small chunks have their own
 * window, and never wait for large ones. */
bool sessions_window_is_open (const core_t *core, core_session_t *session,
                              uint64_t length);
void sessions_granted (core_session_t *session, uint64_t length);
void sessions_grant_ended (core_session_t *session, uint64_t length);
void sessions_delivered (const core_t *core, core_session_t *session, uint64_t length);

void sessions_add_sample (core_session_t *session, latency_sample_t sample);
/* Returns the time that a chunk of SESSION usually takes to become durable, while the
 * session's grants have LOAD. */
uint64_t sessions_usual_latency (const core_session_t *session, uint64_t load);

#endif
