/* SPDX-License-Identifier: MPL-2.0 */
/* Workers: who is a member, which state each is in, what it last said of itself. States
 * change by hellos, heartbeats, silence, closed connections and refused probes; a
 * INTERNAL_WORKER tells of each change. */
#ifndef BROKER_CORE_CLUSTER_MEMBERS_H
#define BROKER_CORE_CLUSTER_MEMBERS_H

#include "broker/core/cluster/domains.h"
#include "broker/core/state.h"

/* One disk of a worker, and how far its changes have come. */
typedef struct store_state {
    core_store_t store; /* last_seq: what the worker announced */
    uint64_t goal;      /* last_seq at the hello: until then not all is known */
    uint64_t sent;      /* highest sequence handed to storage on this connection */
    uint64_t mark;      /* applied by storage */
    uint64_t gap_since; /* a hole was met then and asked for; 0 none */
    uint32_t gaps;      /* in a row: nothing was applied in between */
    uint64_t
        progress_at; /* when something of it was applied last, or it was asked for */
    bool inventory;  /* in the middle of a full listing */
    bool listing;    /* its last page has not come */
    bool numbered;   /* the pages of its listing are numbered, and given out */
    uint64_t pages;  /* of its listing that came; 0: none has begun */
    uint64_t stored; /* of those, applied */
    uint64_t page_limit; /* pages of it that may be sent */
    bool broken;         /* nothing more is taken on this connection */
    bool known;          /* storage said how far it is */
} store_state_t;

typedef struct worker {
    core_member_t member; /* host, port, location as last said by a hello */
    domain_path_t path;
    int state; /* enum worker_state; draining counts as up */
    int condition;
    uint64_t condition_since;
    uint64_t conn; /* 0: none */
    bool welcomed;
    uint64_t incarnation; /* of its process */
    uint64_t heard;       /* 0 never */
    uint64_t since;       /* of its state */
    uint64_t
        restart_deadline; /* it stopped in order and is expected until then; 0: no */
    uint64_t timer;       /* when its timer runs out, 0 none is set */
    uint64_t probe;       /* in the air, 0 none */
    uint64_t probe_next;
    uint64_t refused_since;
    uint32_t flaps; /* of late */
    uint64_t flap_at;
    uint64_t damped_until;  /* gets nothing new before */
    event_heartbeat_t beat; /* without stores */
    bool has_beat;
    store_state_t stores[CORE_STORES];
    size_t n_stores;
    bool has_hello;
    bool was_live;       /* it was live since it was dead last, or since the start */
    bool synced_in_term; /* it was synced in this term */
    bool long_dead;      /* it was dead already when this term began */
    bool located;        /* its hello said where it stands */
    bool synced;         /* what it had at its hello has come: its copies are known */
    size_t deferred;     /* things that it said and that wait (changes.c) */
    bool eligible;       /* new chunks: it is one of members_eligible */
    uint64_t last_reply; /* the answer to a Place that names it already */
    bool unswept;        /* its copies are to be looked at (sweep.c) */
    bool drain_scanned;  /* draining: all its chunks were looked at since it began */
    uint64_t leaving;    /* of those, chunks that are to be copied elsewhere */
    bool damped;         /* counted: up, and gets nothing new for a while */

    /* credit: bytes of its ingest window given out */
    uint64_t granted;
    /* reading: bytes ordered since its last heartbeat */
    uint64_t ordered;
    /* copying */
    bool drops_skipped; /* copies that it shall let go of wait for it */
    struct repair_view {
        int state;
        bool synced;
        bool eligible; /* new chunks */
    } repair_view;     /* when it was told of a change last */
    uint64_t read_at;  /* clients were seen to read from it in earnest then, 0 never */
    uint32_t copying_from;
    uint32_t copying_to;
    uint64_t copying_bytes; /* credit of the orders that it is the target of */
    uint64_t stored;        /* bytes of it that were known when balance looked */
    int64_t moving;         /* by so many moves will change that */
    list_t slots;           /* of grants that wait for it */
    struct worker *next_removed;
} worker_t;

extern const core_part_t members_part;

/* --- events --- */

core_event_f members_member, members_hello, members_closed, members_heartbeat,
    members_probe;
core_timer_f members_timer;
/* A sign of life of worker ID. */
void members_seen (core_t *core, uint32_t id);
/* Asks the reactor to close a connection: its worker says hello again. */
void members_close (core_t *core, uint32_t id, uint64_t conn);
/* This step comes LATE ns after the time that was asked for: the broker was away. */
void members_compensate_delay (core_t *core, uint64_t late);
/* This broker leads now, or does not any more: it is announced at once. */
void members_role (core_t *core);
/* Grants and orders are forgotten. */
void members_reset_work (core_t *core);
/* Sends what this step changed of the directory. */
void members_flush (core_t *core);

/* --- questions --- */

/* Returns borrowed, valid until the worker is removed; NULL when not a member. */
worker_t *members_find (const core_t *core, uint32_t id);
/* The store of WORKER that has this id and incarnation, or NULL. */
store_state_t *worker_store (worker_t *worker, const uint8_t id[16],
                             uint64_t incarnation);
/* Serves reads and counts as a live copy. */
bool worker_live (const worker_t *worker);
/* Not heard enough of, may be back at any moment. */
bool worker_uncertain (const worker_t *worker);
/* Bytes that clients were promised from it and do not have yet, as far as is known. */
uint64_t worker_read_backlog (const worker_t *worker);
/* Clients read from it in earnest: copying leaves them room. */
bool worker_serving_reads (const worker_t *worker);
/* It is to be emptied: it is drained, or its disks fail. */
bool worker_evacuating (const worker_t *worker);
/* What it had when it said hello is applied: its copies are known. */
bool worker_caught_up (const worker_t *worker);
/* Every member is synced, in this term: what is not known is not there. */
bool members_all_synced (const core_t *core);
/* A term begins: who is away has to tell anew. */
void members_term (core_t *core);
/* Tells the others when WORKER has just said all that it had at its hello, or when the
 * term began or it came back in it. */
void worker_check_synced (core_t *core, worker_t *worker);
/* It does not get there: what it tells cannot be used again and again, or nothing comes
 * any more. Nobody waits for it. */
bool worker_behind (const core_t *core, const worker_t *worker);
/* Every worker that is neither dead nor behind is synced: what is not known
 * now is not there, or no better than that. */
bool members_caught_up (const core_t *core);
uint64_t worker_free_space (const worker_t *worker);
/* Refused a chunk for its own sake: nothing new until its next heartbeat. */
void members_set_condition (core_t *core, worker_t *worker, int condition);
/* All that are not removed. */
worker_t *const *members_all (const core_t *core, size_t *n);
/* Those that take new chunks: those of one domain are next to each other. */
worker_t *const *members_eligible (const core_t *core, size_t *n);
/* The first of those among them that stand in the same domain of LEVEL as PATH, which
 * is deeper than that; *N of them. */
size_t members_eligible_range (const core_t *core, const domain_path_t *path,
                               uint32_t level, size_t *n);
size_t members_in_state (const core_t *core, enum worker_state state);
size_t members_uncertain (const core_t *core);
/* One counts as dead for its silence alone: its connection stands. */
bool members_dead_but_connected (const core_t *core);
/* Those that got nothing new for a while, as they came and went, take new chunks again;
 * false: there are none. */
bool members_end_damping (core_t *core);
/* When one that is there and gets nothing new, as its disk is slow, is to be looked at
 * again; 0: none is. */
uint64_t members_slow_disk_deadline (const core_t *core);
/* Workers that are there and take nothing new for want of room. */
uint32_t members_full (const core_t *core);
/* Until then dead workers that stopped in order are waited for; 0: for none. */
uint64_t members_restart_deadline (const core_t *core);
/* Members that are to be emptied. */
size_t members_draining (const core_t *core);
/* Domains of LEVEL (0: the first component) that members which stay stand in, whether
 * they are there now or not. */
uint32_t members_domains (core_t *core, uint32_t level);
/* Those in which somebody takes new chunks. */
uint32_t members_eligible_domains (const core_t *core, uint32_t level);
/* Failure domains that lost all their workers since SINCE, and all there are. */
void members_failed_domains (const core_t *core, uint64_t since, size_t *gone,
                             size_t *all);

#endif
