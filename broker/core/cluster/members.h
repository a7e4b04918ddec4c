/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the workers: their membership, their state and their latest reports. Hellos,
 * heartbeats, timeouts, closed connections and refused probes change a worker's state,
 * and each change raises an INTERNAL_WORKER event. A worker is synced once the location
 * table has applied all changes that the worker had at its hello. The module runs on
 * the storage thread, and its table outlasts a change of term. */
#ifndef BROKER_CORE_CLUSTER_MEMBERS_H
#define BROKER_CORE_CLUSTER_MEMBERS_H

#include "broker/core/cluster/domains.h"
#include "broker/core/state.h"
#include "msgs/frames/tolerance.h"

#define WORKER_GATHERS 16 /* gathers that one worker runs at a time */

/* One disk of a worker, and the progress of its change reports. */
typedef struct store_state {
    core_store_t store;   /* last_seq is the highest that the worker announced */
    uint64_t goal;        /* MARK must reach this for the worker to be synced */
    uint64_t sent;        /* highest sequence number accepted on this connection */
    uint64_t mark;        /* highest sequence number applied to the table */
    uint64_t gap_since;   /* when a resend was requested for a gap; 0: no gap */
    uint32_t gaps;        /* consecutive gaps without an applied report */
    uint64_t progress_at; /* the time of the last applied report, or of the hello */
    bool inventory;       /* an inventory is not yet completely applied */
    bool blank;           /* the location table had nothing of it, and is catching up */
    bool listing;         /* the last page of an inventory has not arrived */
    bool numbered;        /* the inventory has numbered pages and flow control */
    uint64_t pages;       /* inventory pages received; 0: none has begun */
    uint64_t stored;      /* inventory pages applied */
    uint64_t page_limit;  /* inventory pages that the worker may send in total */
    bool broken;          /* further reports on this connection are ignored */
    bool known;           /* MARK has been read from the table */
    /* The comparison of the table with the disk (changes.c). */
    bool claimed; /* the table must have CLAIM when MARK reaches CLAIM_SEQ */
    uint64_t claim;
    uint64_t claim_seq;   /* no digest of an earlier number can be compared */
    bool refuted;         /* they differ, and only an inventory can correct that */
    bool corrected;       /* no comparison has followed that inventory yet */
    uint64_t claim_error; /* the worker's digest differs from its inventory by this */
} store_state_t;

typedef struct worker {
    core_member_t member;     /* host, port and location are from the last hello */
    domain_path_t configured; /* the path of MEMBER's location */
    uint64_t host_hash;
    const char *location; /* its own, or that of another worker on its host */
    domain_path_t path;
    tolerance_site_t site;
    int state; /* enum worker_state; draining counts as up */
    int condition;
    uint64_t condition_since;
    uint64_t conn; /* 0: none */
    bool welcomed;
    uint64_t incarnation;      /* identifies the worker's process */
    uint64_t heard;            /* the time of its last message; 0: never */
    uint64_t since;            /* the time at which it entered STATE */
    uint64_t restart_deadline; /* after a clean stop: when it is due back; else 0 */
    bool awaited;              /* it is dead, but repair waits for its return */
    uint64_t timer;            /* when its timer expires; 0: not set */
    uint64_t probe;            /* the ID of the probe in flight; 0: none */
    uint64_t probe_next;
    uint64_t refused_since;
    uint32_t flaps; /* how often it recently became suspect */
    uint64_t flap_at;
    uint64_t damped_until;  /* it gets no new chunks before this time */
    event_heartbeat_t beat; /* the last heartbeat, without stores */
    bool has_beat;
    store_state_t stores[CORE_STORES];
    size_t n_stores;
    bool has_hello;
    bool was_live;       /* it has been live since its last death, or since startup */
    bool synced_in_term; /* it has been synced in this term */
    bool long_dead;      /* it was already dead when this term began */
    bool located;        /* its hello included a location */
    bool synced;         /* the changes up to its hello are applied */
    size_t deferred;     /* the number of its deferred reports (changes.c) */
    bool eligible;       /* it is in members_eligible and gets new chunks */
    uint64_t last_reply; /* the last Placed reply that includes its address */
    bool damped;         /* it is up but damped, and counted in n_damped */

    uint64_t recall_at;  /* when to ask for its hello again; 0: none is awaited */
    copykey_t doubted;   /* a chunk that it may lack, although the table lists it */
    uint64_t doubted_at; /* 0: there is none */
    uint64_t refuted_at; /* when such a chunk last caused an inventory; 0: never */

    /* The bytes of its ingest window that are issued as credit. */
    uint64_t granted;
    uint64_t inflow; /* the part of GRANTED that waits for no earlier target */
    uint32_t refusals; /* of valid grants, since it last stored a granted chunk */
    uint64_t refused_at;
    uint64_t prompt_bytes; /* see inflow_end */
    /* The bytes of reads ordered from it since its last heartbeat. */
    uint64_t ordered;
    /* The credit of the repair orders to it that have ended since then. */
    uint64_t copied;
    /* The state of repair, rebalancing and reclaim. */
    bool drops_skipped;   /* drop orders wait for this worker to return */
    bool reclaim_skipped; /* so do chunks that are marked for deletion */
    uint64_t deleted_at;  /* when it last reported a deletion; 0: never */
    struct repair_view {
        int state;
        bool synced;
        bool eligible;
    } repair_view;         /* the worker as repair last saw it */
    uint64_t read_at;      /* when clients last read heavily from it; 0: never */
    struct worker_gather { /* see gather_load.h */
        uint64_t order, bytes;
        uint64_t process; /* the worker's incarnation */
        uint64_t until;
        bool for_read;
    } gathers[WORKER_GATHERS];
    uint64_t read_waits_until;
    uint32_t copying_from;
    uint32_t copying_to;
    uint64_t copying_bytes; /* credit of the repair orders that target it */
    uint64_t window_growth; /* COPYING_BYTES may exceed the least window by this */
    uint64_t stored;        /* its replica bytes at the last balance_measure */
    int64_t moving;         /* the change to STORED from the moves in flight */
    bool moved;             /* a move began since the pace was last adjusted */
    list_t slots;           /* the grant slots that target it */
    struct worker *next_removed;
} worker_t;

extern const core_part_t members_part;

/* --- events --- */

core_event_f members_member, members_hello, members_closed, members_heartbeat,
    members_probe;
/* Stops waiting for the workers that were stopped cleanly. Maintenance continues. */
core_event_f members_end_restart_waits;
core_timer_f members_timer;
/* Records that a message from worker ID has arrived. */
void members_seen (core_t *core, uint32_t id);
/* Asks the reactor to close a connection. The worker will then send a new hello. */
void members_close (core_t *core, uint32_t id, uint64_t conn);
/* Stops relying on the reports of WORKER, and asks it for a new hello. The worker stays
 * connected and live. */
void members_recall (core_t *core, worker_t *worker);
/* Makes the replicas of all workers unknown until they have reported them again. */
core_event_f members_table_lost;
/* Extends the workers' timeouts when this step runs LATE ns after its scheduled
 * time. */
void members_compensate_delay (core_t *core, uint64_t late);
/* Handles the gain or loss of leadership, and announces it immediately. */
void members_role (core_t *core);
/* Clears each worker's accounting of grants and orders. */
void members_reset_work (core_t *core);
/* Sends the directory and the announcement if they are due in this step. */
void members_flush (core_t *core);

/* --- queries --- */

/* Returns worker ID, or NULL if it is not a member. The pointer is borrowed, and is
 * valid until the worker is removed. */
worker_t *members_find (const core_t *core, uint32_t id);
/* Returns the store of WORKER that has this ID and incarnation, or NULL. */
store_state_t *worker_store (worker_t *worker, const uint8_t id[16],
                             uint64_t incarnation);
/* Returns whether WORKER is up or draining. It then serves reads, and its replicas are
 * live. */
bool worker_live (const worker_t *worker);
/* Returns whether WORKER is suspect or joining, and so may become live at any
 * moment. */
bool worker_uncertain (const worker_t *worker);
/* Estimates the bytes that WORKER still has to send to clients. */
uint64_t worker_read_backlog (const worker_t *worker);
/* Returns whether clients read heavily from WORKER, so that repair must yield to
 * them. */
bool worker_serving_reads (const worker_t *worker);
/* Returns whether WORKER must be emptied, because it is draining or its disks fail. */
bool worker_evacuating (const worker_t *worker);
/* Returns whether the changes that WORKER had at its hello are applied, so that its
 * replicas are known. */
bool worker_caught_up (const worker_t *worker);
/* Returns whether every member has synced in this term. A replica that is not in the
 * location table then does not exist. */
bool members_all_synced (const core_t *core);
/* Does the same for the members that are not dead. Each replica that counts for any
 * purpose is then known, but a dead worker may have more than the table lists. */
bool members_living_synced (const core_t *core);
/* Starts a term. Workers that are not live must sync again. */
void members_term (core_t *core);
/* Marks WORKER as synced and raises an event, once all changes are applied that it had
 * at its hello, at the start of the term, or at its return in this term. */
void worker_check_synced (core_t *core, worker_t *worker);
/* Returns whether WORKER fails to catch up, because its reports repeatedly cannot be
 * applied or have stopped. The core does not wait for such a worker. */
bool worker_behind (const core_t *core, const worker_t *worker);
/* Returns whether every worker that is neither dead nor behind has caught up. A replica
 * that is not in the location table is then absent or unusable. */
bool members_caught_up (const core_t *core);
/* Returns whether the location table may be wrong about any replica of the reachable
 * WORKER, because an inventory is outstanding. */
bool worker_unlisted (const worker_t *worker);
/* Returns whether that is so for a worker that is not behind. A shortage of replicas in
 * the table then proves nothing, and any decision that rests on one must wait. */
bool members_unlisted (const core_t *core);
/* Returns whether any member may have replicas that the location table lacks. */
bool members_unreported (const core_t *core);
/* Sets the condition of WORKER until its next heartbeat, for example after it refused a
 * chunk because of its disk. */
void members_set_condition (core_t *core, worker_t *worker, int condition);
/* Returns all workers that are not removed. */
worker_t *const *members_all (const core_t *core, size_t *n);
/* Returns the workers that accept new chunks. The workers of a domain are adjacent. */
worker_t *const *members_eligible (const core_t *core, size_t *n);
/* Finds the eligible workers that share PATH's domain on LEVEL. Returns the index of
 * the first one in members_eligible, and their number in *N. PATH must have more than
 * LEVEL components. */
size_t members_eligible_range (const core_t *core, const domain_path_t *path,
                               uint32_t level, size_t *n);
bool members_on_several_hosts (const core_t *core);
size_t members_in_state (const core_t *core, enum worker_state state);
size_t members_uncertain (const core_t *core);
/* Returns whether a worker is dead only by timeout, while its connection is still
 * open. */
bool members_dead_but_connected (const core_t *core);
/* Ends the damping of all flapping workers. Returns whether any worker became
 * eligible. */
bool members_end_damping (core_t *core);
/* A worker that is up and has only recently become read-only may just have a slow disk.
 * Returns the earliest time at which that assumption expires, or 0 if there is no such
 * worker. */
uint64_t members_slow_disk_deadline (const core_t *core);
/* Returns the number of workers that are up but too full for new chunks. */
uint32_t members_full (const core_t *core);
/* Returns the number of domains on LEVEL (0 is the first component) that have a member
 * which is not draining, whether that member is live or not. */
uint32_t members_domains (core_t *core, uint32_t level);
/* Returns the stripe with CODE on HOLDERS, which may be NULL, for a comparison with
 * replicas on those members. It is valid until the members change. */
tolerance_stripe_t members_stripe (const core_t *core, const chunk_code_t *code,
                                   worker_t *const *holders);
/* Returns whether those members can hold CODE without a loss of fault tolerance. */
bool members_keep_tolerance (const core_t *core, const chunk_code_t *code);
/* Returns the number of domains on LEVEL that have an eligible worker. */
uint32_t members_eligible_domains (const core_t *core, uint32_t level);
/* Counts the failure domains that have lost all their workers since SINCE in *GONE, and
 * all failure domains in *ALL. */
void members_failed_domains (const core_t *core, uint64_t since, size_t *gone,
                             size_t *all);

/* --- expected absences (absence.c) --- */

/* Returns the number of dead workers that repair waits for. */
size_t members_awaited (const core_t *core);
/* Returns the time for which repair would still wait for WORKER if it were dead. */
uint64_t worker_wait_left (const core_t *core, const worker_t *worker);
uint64_t worker_maintenance_left (const core_t *core, const worker_t *worker);

/* --- free space (space.c) --- */

/* Returns the bytes that uploads may add to WORKER. */
uint64_t worker_free_space (const worker_t *worker);
/* Returns the bytes that the replicas and shards of WORKER occupy. Unlike its used
 * space, they exclude the quarantine, and are current between two heartbeats. */
uint64_t worker_stored (const core_t *core, const worker_t *worker);
/* Returns whether WORKER can take BYTES without becoming more than PERCENT full. */
bool worker_fits_below (const core_t *core, const worker_t *worker, uint64_t bytes,
                        uint32_t percent);
/* Returns the bytes that repair and other background work may add to WORKER. */
uint64_t worker_repair_space (const core_t *core, const worker_t *worker);
/* Returns the number of workers that cannot take LENGTH bytes now, but can as soon as
 * they have emptied their quarantine. */
uint32_t members_freeing (const core_t *core, uint64_t length);

#endif
