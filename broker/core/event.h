/* SPDX-License-Identifier: MPL-2.0 */
/* What the core hears. Pointers in an event are borrowed during core_step; tokens are
 * the core's and are echoed. */
#ifndef BROKER_CORE_EVENT_H
#define BROKER_CORE_EVENT_H

#include "broker/core/types.h"

enum event_type {
    EVENT_TICK = 1, /* nothing but the time: core_wake () has come */
    /* from the log (at start all of them, then each change) */
    EVENT_ROLE,   /* role: this broker leads or not, under this epoch */
    EVENT_MEMBER, /* member: a worker was added, changed or removed */
    EVENT_POLICY, /* policy */
    /* of a worker; each also counts as a sign of life */
    EVENT_WORKER_HELLO,  /* hello */
    EVENT_WORKER_CLOSED, /* worker.id, worker.conn: that connection is gone */
    EVENT_WORKER_HEARD,  /* worker.id: any other message of it (at most a few a second
                            need be told) */
    EVENT_HEARTBEAT,     /* heartbeat */
    EVENT_PROBE_RESULT,  /* probe */
    EVENT_CHANGES,       /* changes */
    EVENT_REFUSED,      /* refused: a worker did not take a chunk; the client is told by
                           the reactor only when the core says so (ACTION_DURABLE) */
    EVENT_PROGRESS,     /* progress: a Credit message passed by */
    EVENT_ORDER_RESULT, /* order: of replicate and verify orders */
    EVENT_YIELDED,      /* yielded: pieces a worker gives back */
    /* of clients */
    EVENT_SESSION_OPEN, /* session: new, or resumed */
    EVENT_SESSION_GONE, /* session.id: its connection is gone for good */
    EVENT_PLACE,        /* place */
    EVENT_COMMITTED, /* committed: applied (or refused at apply); its pins may go. After
                        a refusal the client places the missing ones again */
    EVENT_FETCH,     /* fetch */
    EVENT_CANCEL,    /* cancel */
    EVENT_VERIFY,    /* verify */
    /* of storage */
    EVENT_IDLE, /* nobody else needs the tables, or had them for long: one page of a
                   listing is stored (core_waits) */
    EVENT_TABLE_LOST, /* the location table has failed, or has been replaced */
    /* of the log */
    EVENT_EFFECTS,   /* effects: of entries that were applied, before all else */
    EVENT_REGROUPED, /* regrouped: an entry has moved these chunks to other groups */
    EVENT_PROPOSED,  /* proposed: what became of ACTION_PROPOSE */
    EVENT_CONFIRMED, /* confirmed: a majority shares the state after that entry */
    /* of an operator */
    EVENT_REPAIR_RESUME, /* ends a hold of repair */
    EVENT_REBALANCE,     /* begin (or go on) now */
    /* of reads */
    EVENT_HOT, /* hot: a cold chunk is read so often that it should have replicas */
};

typedef struct event_role {
    bool leader;
    uint32_t incarnation;
    uint64_t term;
} event_role_t;

typedef struct event_worker {
    uint32_t id;
    uint64_t conn; /* the reactor's number of the connection, > 0, never used again */
} event_worker_t;

typedef struct event_hello {
    uint32_t worker;
    uint64_t conn;
    uint64_t incarnation;     /* of its process */
    char host[CORE_HOST_MAX]; /* empty: as in the member record */
    uint32_t port;            /* 0: as in the member record */
    uint32_t sealed_port;     /* 0: it takes no sealed frames */
    uint32_t cipher;
    char location[CORE_LOCATION_MAX]; /* empty: as in the member record */
    const core_store_t *stores;
    size_t n_stores; /* at most CORE_STORES */
} event_hello_t;

typedef struct event_disk {
    uint32_t disk_class;
    uint64_t capacity, used;
} event_disk_t;

typedef struct event_heartbeat {
    uint32_t worker;
    uint64_t incarnation; /* of another process than the hello's: ignored */
    int condition;        /* enum worker_condition */
    uint64_t capacity;
    uint64_t used;
    uint64_t chunks;
    uint32_t disk_permille;
    uint64_t stream_queued;
    uint64_t bytes_in;    /* of all the frames that this process has received */
    uint64_t interval_ns; /* 0: the configured one */
    uint64_t away_ns;     /* it stops in order and is back so soon; 0: no */
    uint64_t relayed[COUNTERS_IN (RELAYED)]; /* only for the status */
    uint64_t received_ns;           /* by the wall clock; 0: no heartbeat has arrived */
    char trouble[CORE_TROUBLE_MAX]; /* of a disk, for a person; empty: none */
    tier_usage_t usage;             /* summed over its disks */
    bool has_usage;                 /* false for an older worker */
    event_disk_t disks[CORE_STORES]; /* only for the status */
    size_t n_disks;
    const core_store_t *stores; /* last_seq of each, may be NULL */
    size_t n_stores;
} event_heartbeat_t;

enum probe_outcome {
    PROBE_OPEN,    /* connected: somebody listens */
    PROBE_REFUSED, /* the host answers, the port does not */
    PROBE_SILENT,  /* no answer in time, unreachable, name not found */
};

typedef struct event_probe {
    uint32_t worker;
    uint64_t probe; /* of the action */
    int outcome;    /* enum probe_outcome */
} event_probe_t;

/* What a worker says of one store; the table of locations gets it, too. */
typedef struct event_changes {
    uint32_t worker;
    uint64_t conn;
    uint8_t store[16];
    uint64_t incarnation; /* of the store */
    uint64_t first_seq;
    uint64_t last_seq; /* of the store now, 0 unknown */
    bool inventory;
    bool inventory_begin; /* for the table: the first page, start from nothing */
    bool inventory_end;
    bool counted;    /* a listing's pages are numbered, all of them */
    uint64_t page;   /* its number then; without items and not the last: a question */
    bool unreadable; /* only the store is known of what came */
    const core_change_t *items;
    size_t n;
} event_changes_t;

typedef struct event_refused {
    uint32_t worker;
    uint64_t session; /* 0: a worker was the sender */
    uint64_t upload;  /* 0 not known */
    copykey_t key;
    int code;
} event_refused_t;

typedef struct event_progress {
    uint32_t worker;
    uint64_t session;
    uint64_t upload;
    copykey_t key;
    uint64_t consumed;
} event_progress_t;

typedef struct event_order {
    uint32_t worker;
    uint64_t order;
    int code;
    const core_verified_t *verified; /* may come in parts: the order ends when all keys
                                        have come, or with code != DFS_OK */
    size_t n;
} event_order_t;

typedef struct event_yielded {
    uint32_t worker;
    uint64_t session;
    const core_send_piece_t *pieces; /* at most CORE_FETCH_PIECES */
    size_t n;
} event_yielded_t;

typedef struct event_session {
    uint64_t id;
    uint8_t client_key[32];           /* zeros without security */
    uint8_t address[16];              /* of the client, in the form of IPv6 */
    char location[CORE_LOCATION_MAX]; /* of the client; empty: not known */
} event_session_t;

typedef struct event_place_item {
    copykey_t key;
    uint64_t length;
    uint32_t avoid[CORE_AVOID];
    uint32_t n_avoid;
    bool unsendable;
} event_place_item_t;

typedef struct event_place {
    uint64_t session;
    uint64_t seq; /* of the request, echoed */
    uint64_t upload;
    uint32_t policy; /* 0: the default, 1 */
    const event_place_item_t *items;
    size_t n;
    bool prove; /* its client may not hear what is there: it sends all, and shows it */
    bool look;  /* its client has no bytes yet: what is nowhere gets no grant */
    uint32_t user;   /* sessions with the same number share one part of the credit */
    uint32_t weight; /* of that part (msgs/rate_limit.h); 0: normal */
    uint32_t test_worker; /* not 0: the items are test chunks for this worker */
} event_place_t;

typedef struct event_committed {
    uint64_t session;
    const copykey_t *keys;
    size_t n;
    uint64_t upload; /* that ended with it, committed whole or dropped; 0: none */
} event_committed_t;

typedef struct event_piece {
    uint64_t piece; /* the client's number */
    uint64_t inode;
    uint64_t version;
    uint64_t extent_offset; /* in the file */
    uint64_t offset;        /* in the chunk */
    uint64_t length;
    uint32_t avoid[CORE_AVOID];
    uint32_t n_avoid;
    bool second; /* somebody else sends it already, but slowly */
    bool test;   /* the piece is of the test chunk with DIGEST, and not of a file */
    uint8_t digest[32];
} event_piece_t;

typedef struct event_fetch {
    uint64_t session;
    uint64_t seq;
    const event_piece_t *pieces;
    size_t n;
    bool stored;      /* the client accepts stored forms, and thus data shards */
    bool all_or_none; /* if any piece has no worker, refuse with DFS_ENOTLEADER */
    /* Only for a prefetch, which has no reply and reads only replicas. The step stores
     * the worker of each piece here, and leaves 0 if there is none. */
    uint32_t *senders;
} event_fetch_t;

typedef struct event_cancel {
    uint64_t session;
    const uint64_t *pieces; /* n = 0: everything of the session */
    size_t n;
} event_cancel_t;

typedef struct event_verify {
    uint64_t session;
    uint64_t seq;
    const copykey_t *keys; /* of a page of the file; at most CORE_VERIFY_KEYS */
    size_t n;
    bool peek; /* hash nothing: are they there, when were they verified */
} event_verify_t;

typedef struct event_effects {
    const reclaim_effect_t *items;
    size_t n;
} event_effects_t;

typedef struct event_regrouped {
    const copykey_t *keys;
    size_t n;
} event_regrouped_t;

typedef struct event_proposed {
    uint64_t token;
    int code;
} event_proposed_t;

typedef struct event {
    enum event_type type;
    uint64_t now;       /* monotonic */
    uint64_t log_time;  /* log time now */
    uint64_t log_index; /* applied and committed */
    bool tentative;     /* the facts include later entries, which may be lost */
    bool clock_off;     /* log time is in doubt */
    union {
        event_role_t role;
        core_member_t member;
        core_policy_t policy;
        event_worker_t worker;
        event_hello_t hello;
        event_heartbeat_t heartbeat;
        event_probe_t probe;
        event_changes_t changes;
        event_refused_t refused;
        event_progress_t progress;
        event_order_t order;
        event_yielded_t yielded;
        event_session_t session;
        event_place_t place;
        event_committed_t committed;
        event_fetch_t fetch;
        event_cancel_t cancel;
        event_verify_t verify;
        event_effects_t effects;
        event_regrouped_t regrouped;
        event_proposed_t proposed;
        uint64_t confirmed; /* a log index */
        copykey_t hot;      /* of the chunk or one of its shards */
    } u;
} event_t;

#endif
