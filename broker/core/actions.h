/* SPDX-License-Identifier: MPL-2.0 */
/* What the core wants done, in order. Pointers in an action point into its actions_t
 * and are valid until actions_reset. One thread. */
#ifndef BROKER_CORE_ACTIONS_H
#define BROKER_CORE_ACTIONS_H

#include "broker/core/types.h"

enum action_type {
    /* to workers */
    ACTION_WELCOME = 1,  /* welcome: answer the hello on that connection */
    ACTION_CHANGES_ACK,  /* ack */
    ACTION_REPLICATE,    /* replicate */
    ACTION_VERIFY_ORDER, /* verify_order */
    ACTION_DROP_ORDER,   /* drop_order: answered by EVENT_ORDER_RESULT, key by key */
    ACTION_SEND_ORDER,   /* send */
    ACTION_CANCEL_ORDER, /* cancel */
    ACTION_YIELD_ORDER,  /* yield: give back pieces that wait -> EVENT_YIELDED */
    ACTION_DIRECTORY,    /* directory: whole, to every worker */
    ACTION_PROBE,        /* probe: connect to its ingest, answer EVENT_PROBE_RESULT */
    ACTION_CLOSE,        /* close: this connection was replaced or may not stay */
    /* to all */
    ACTION_ANNOUNCE, /* announce: publish now */
    /* to clients */
    ACTION_PLACED,       /* placed: answer, or a further part of it */
    ACTION_DURABLE,      /* durable */
    ACTION_FETCHING,     /* fetching: answer */
    ACTION_VERIFY_REPLY, /* verify_reply: answer */
    /* to the reactor itself */
    ACTION_PROPOSE, /* propose: an entry of the broker's own -> EVENT_PROPOSED */
    ACTION_LOG,     /* log: a line for the log */
};

typedef struct action_welcome {
    uint32_t worker;
    uint64_t conn;
    const core_mark_t *marks;
    size_t n;
} action_welcome_t;

typedef struct action_ack {
    uint32_t worker;
    uint64_t conn;
    core_mark_t mark;
} action_ack_t;

/* Where a worker is to be found. */
typedef struct core_address {
    core_member_t member;
    int state; /* enum worker_state */
} core_address_t;

typedef struct action_replicate {
    uint64_t order;
    uint32_t worker; /* the source */
    grant_t grant;   /* key_id is the reactor's to set before it is sealed */
    const core_address_t *target;
} action_replicate_t;

typedef struct action_verify_order {
    uint64_t order;
    uint32_t worker;
    const copykey_t *keys;
    size_t n;
    bool peek;
} action_verify_order_t;

typedef struct action_drop_order {
    uint64_t order;
    uint32_t worker;
    const core_reclaim_t *items; /* key and limit; at most CORE_DROP_ITEMS */
    size_t n;
} action_drop_order_t;

enum core_proposal {
    PROPOSE_CONDEMN, /* key, length */
    PROPOSE_DROP, /* key, worker, limit; all with the same `trim`, a trim with keep */
    PROPOSE_DROPPED, /* key, worker, limit */
    PROPOSE_FORGET,  /* key */
    PROPOSE_HOLD,    /* why */
};

typedef struct action_propose {
    uint64_t token;
    int what;                    /* enum core_proposal */
    const core_reclaim_t *items; /* at most CORE_RECLAIM_ROWS */
    size_t n;
    const char *why;
} action_propose_t;

typedef struct action_send {
    uint32_t worker;
    uint64_t session;
    uint8_t client_key[32];
    const core_send_piece_t *pieces;
    size_t n;
} action_send_t;

typedef struct action_cancel {
    uint32_t worker;
    uint64_t session;
    const uint64_t *pieces; /* n = 0: all, the session is gone */
    size_t n;
} action_cancel_t;

typedef struct action_yield {
    uint32_t worker;
    uint64_t bytes;
} action_yield_t;

typedef struct action_directory {
    uint64_t version;
    const core_address_t *workers;
    size_t n;
} action_directory_t;

typedef struct action_probe {
    uint32_t worker;
    uint64_t probe;
    const char *host;
    uint32_t port;
    uint64_t timeout_ns;
} action_probe_t;

typedef struct action_close {
    uint32_t worker;
    uint64_t conn;
} action_close_t;

typedef struct action_announce {
    uint64_t number;
    uint64_t directory_version;
    const uint32_t *lost; /* workers that are dead */
    size_t n_lost;
} action_announce_t;

typedef struct core_placed {
    copykey_t key;
    uint64_t index; /* log index of the answer */
    bool have;
    int code;        /* < 0: neither have nor send */
    grant_t grant;   /* send: n_targets > 0; key_id is the reactor's to set */
    uint64_t credit; /* bytes that may be unacknowledged; 0: all of it */
    uint32_t copies; /* that a Durable will promise */
} core_placed_t;

typedef struct action_placed {
    uint64_t session;
    uint64_t seq;
    uint64_t upload;
    const core_placed_t *items;
    size_t n;
    const core_address_t *workers; /* each target named in items */
    size_t n_workers;
    bool last; /* no further part follows */
} action_placed_t;

typedef struct core_durable {
    uint64_t upload;
    copykey_t key;
    uint32_t copies;
    int code; /* < 0: must be placed again */
} core_durable_t;

typedef struct action_durable {
    uint64_t session;
    const core_durable_t *items;
    size_t n;
} action_durable_t;

typedef struct core_fetching {
    uint64_t piece;
    uint32_t worker; /* 0: none, see code */
    int code;
} core_fetching_t;

typedef struct action_fetching {
    uint64_t session;
    uint64_t seq; /* 0: not asked for, others send these pieces now */
    int code;     /* of the whole request */
    const core_fetching_t *pieces;
    size_t n;
} action_fetching_t;

typedef struct action_verify_reply {
    uint64_t session;
    uint64_t seq;
    int code;
    const core_verified_t *replicas;
    size_t n;
    uint32_t chunks;
} action_verify_reply_t;

typedef struct action_log {
    int level;         /* enum log_level */
    const char *event; /* static */
    const char *text;  /* key=value … */
} action_log_t;

typedef struct action {
    enum action_type type;
    union {
        action_drop_order_t drop_order;
        action_propose_t propose;
        action_welcome_t welcome;
        action_ack_t ack;
        action_replicate_t replicate;
        action_verify_order_t verify_order;
        action_send_t send;
        action_cancel_t cancel;
        action_yield_t yield;
        action_directory_t directory;
        action_probe_t probe;
        action_close_t close;
        action_announce_t announce;
        action_placed_t placed;
        action_durable_t durable;
        action_fetching_t fetching;
        action_verify_reply_t verify_reply;
        action_log_t log;
    } u;
} action_t;

typedef struct actions actions_t;

actions_t *actions_new (void);
void actions_destroy (actions_t **self_p);
/* In order; pointers are valid until actions_reset. */
size_t actions_count (const actions_t *self);
const action_t *actions_at (const actions_t *self, size_t i);
/* Forgets all; memory is kept for the next steps. */
void actions_reset (actions_t *self);

/* For the core: a zeroed action of TYPE at the end (valid until the next one is added),
 * and memory that lives as long as the actions. */
action_t *actions_add (actions_t *self, enum action_type type);
void *actions_alloc (actions_t *self, size_t size);
void *actions_dup (actions_t *self, const void *data, size_t size);

#endif
