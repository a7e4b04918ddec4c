/* SPDX-License-Identifier: MPL-2.0 */
/* The output of the core: an ordered list of actions for the reactor to carry out.
 * Pointers in an action refer to memory of its actions_t, and are valid until
 * actions_reset. Only one thread at a time may use a list. */
#ifndef BROKER_CORE_ACTIONS_H
#define BROKER_CORE_ACTIONS_H

#include "broker/core/types.h"

enum action_type {
    /* Actions for workers. Each comment starts with the member of action_t's union. */
    ACTION_WELCOME = 1,  /* welcome: reply to the hello on that connection */
    ACTION_CHANGES_ACK,  /* ack */
    ACTION_REPLICATE,    /* replicate */
    ACTION_RECODE,       /* recode */
    ACTION_STORE_ORDER,  /* store */
    ACTION_VERIFY_ORDER, /* verify_order */
    ACTION_DROP_ORDER,   /* drop_order: yields EVENT_ORDER_RESULT for each key */
    ACTION_SEND_ORDER,   /* send */
    ACTION_CANCEL_ORDER, /* cancel */
    ACTION_YIELD_ORDER,  /* yield: return queued pieces in EVENT_YIELDED */
    ACTION_DIRECTORY,    /* directory: send the full list to every worker */
    ACTION_PROBE,        /* probe: test the ingest port; EVENT_PROBE_RESULT */
    ACTION_CLOSE,        /* close: the connection is replaced or rejected */
    /* Actions for all subscribers. */
    ACTION_ANNOUNCE, /* announce: publish now */
    /* Actions for clients. */
    ACTION_PLACED,       /* placed: the reply, or one more part of it */
    ACTION_DURABLE,      /* durable */
    ACTION_FETCHING,     /* fetching: the reply to a Fetch */
    ACTION_VERIFY_REPLY, /* verify_reply: the reply to a Verify */
    /* Actions for the reactor itself. */
    ACTION_PROPOSE, /* propose: append a log entry; yields EVENT_PROPOSED */
    ACTION_CONFIRM, /* confirm: ask the majority; yields EVENT_CONFIRMED */
    ACTION_LOG,     /* log: write a log message */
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

/* The address and state of a worker. */
typedef struct core_address {
    core_member_t member;
    int state; /* enum worker_state */
} core_address_t;

typedef struct action_replicate {
    uint64_t order;
    uint32_t worker; /* the source */
    grant_t grant;   /* the reactor sets key_id before it signs the grant */
    const core_address_t *target;
} action_replicate_t;

/* The members are those of Recode in control.proto. */
typedef struct action_recode {
    uint64_t order;
    uint32_t worker;
    copykey_t key;
    uint64_t length;
    uint32_t k;
    chunk_stripe_t from; /* ID 0: split the worker's replica */
    uint32_t shards;     /* a bit for each index to expect */
    uint64_t new_stripe;
    bool compress, check, keep;
    const grant_t *grants; /* one for each output */
    const core_address_t *targets;
    size_t n;
} action_recode_t;

/* The members are those of StoreOrder in control.proto. */
typedef struct action_store {
    uint32_t worker;
    copykey_t key;
    uint8_t *data;
    size_t length;
    uint64_t birth;
    bool compress;
} action_store_t;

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
    PROPOSE_DROP, /* key, worker, limit; keep if `trim`, which is equal in all rows */
    PROPOSE_DROPPED,   /* key, worker, limit */
    PROPOSE_FORGET,    /* key */
    PROPOSE_HOLD,      /* why */
    PROPOSE_OFFLOADED, /* key; limit is core_chunk_t.carried */
};

typedef struct action_propose {
    uint64_t token;
    int what;                    /* enum core_proposal */
    const core_reclaim_t *items; /* at most CORE_RECLAIM_ROWS */
    size_t n;
    const dfs_error_t *why; /* holds a reason (msgs/reason.h) */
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
    const uint64_t *pieces; /* n = 0: all pieces, because the session has ended */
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
    bool recall; /* keep the connection, and only ask for a new hello */
} action_close_t;

typedef struct action_announce {
    uint64_t number;
    uint64_t directory_version;
    const uint32_t *lost; /* the IDs of the dead workers */
    size_t n_lost;
} action_announce_t;

typedef struct core_placed {
    copykey_t key;
    uint64_t index; /* the log index at the time of the reply */
    bool have;
    int code;        /* < 0: an error; the item has no `have` and no grant */
    grant_t grant;   /* valid if n_targets > 0; the reactor sets key_id */
    uint64_t credit; /* bytes that may be unacknowledged; 0: the entire chunk */
    /* The replicas that the Durable message will promise. With an error, it is not 0
     * if the return of absent workers can remove the cause. */
    uint32_t copies;
    bool compress;   /* the policy asks the client to compress the chunk */
    uint64_t length; /* as stated by the client */
} core_placed_t;

typedef struct action_placed {
    uint64_t session;
    uint64_t seq;
    uint64_t upload;
    const core_placed_t *items;
    size_t n;
    const core_address_t *workers; /* every target that ITEMS names */
    size_t n_workers;
    bool last; /* no further part follows */
} action_placed_t;

typedef struct core_durable {
    uint64_t upload;
    copykey_t key;
    uint32_t copies;
    int code; /* < 0: the client must place the chunk again */
} core_durable_t;

typedef struct action_durable {
    uint64_t session;
    const core_durable_t *items;
    size_t n;
} action_durable_t;

typedef struct core_fetching {
    uint64_t piece;
    uint32_t worker; /* 0: no worker, and CODE says why */
    int code;
    const char *text; /* NULL, the bucket that is the source, or the cause of CODE */
} core_fetching_t;

typedef struct action_fetching {
    uint64_t session;
    uint64_t seq; /* 0: an unsolicited notice that these pieces were rerouted */
    int code;     /* the result of the entire request */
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
    const char *event; /* a static string */
    const char *text;  /* key=value … */
} action_log_t;

typedef struct action {
    enum action_type type;
    union {
        action_drop_order_t drop_order;
        action_propose_t propose;
        uint64_t confirm; /* a log index; it replaces any earlier request */
        action_welcome_t welcome;
        action_ack_t ack;
        action_replicate_t replicate;
        action_recode_t recode;
        action_store_t store;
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
/* Iterate over the actions in order. Pointers are valid until actions_reset. */
size_t actions_count (const actions_t *self);
const action_t *actions_at (const actions_t *self, size_t i);
/* Removes all actions, but keeps the memory for later steps. */
void actions_reset (actions_t *self);

/* These functions are for the core. actions_add appends a zeroed action of TYPE, and
 * its result is valid until the next call. The other two return memory that lives as
 * long as the actions. */
action_t *actions_add (actions_t *self, enum action_type type);
void *actions_alloc (actions_t *self, size_t size);
void *actions_dup (actions_t *self, const void *data, size_t size);

#endif
