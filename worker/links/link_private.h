/* SPDX-License-Identifier: MPL-2.0 */
/* State of the link thread, shared by the files that make it up: broker_link (loop),
 * link_peer (sockets, hello), link_handlers (messages in), link_orders (orders from
 * brokers), link_send (messages out), link_changes (change sequences). */
#ifndef WORKER_LINKS_LINK_PRIVATE_H
#define WORKER_LINKS_LINK_PRIVATE_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>
#include <stdatomic.h>

#include "common/arena.h"
#include "common/thread/mailbox.h"
#include "common/thread/thread_pool.h"
#include "msgs/health/heartbeat.h"
#include "msgs/transport/envelope.h"
#include "worker/links/actor.h"
#include "worker/links/broker_link.h"
#include "worker/links/hot_list.h"
#include "worker/links/metadata_backup.h"
#include "worker/links/peer_check.h"
#include "worker/links/pulse.h"
#include "worker/links/sequence.h"

#define LINK_DISKS CLUSTER_DISKS

/* Of a broker, in the order of its ports. */
enum link_socket { LINK_DEALER, LINK_PULSE, LINK_LISTEN, LINK_SOCKETS };

/* One broker. */
typedef struct peer {
    int index;
    const cluster_node_t *node;
    uint8_t key[32];
    bool has_key;
    char address[64];             /* numeric, as connected to; empty: not yet */
    uint16_t ports[LINK_SOCKETS]; /* back, pulse, announce */
    void *dealer;
    void *pulse;
    void *listen;
    void *monitors[LINK_SOCKETS];
    bool drained[LINK_SOCKETS];      /* see sock_input_item */
    uint64_t again_at[LINK_SOCKETS]; /* refused: connect then; 0: not due */
    bool connected;
    bool welcomed;
    bool retired;      /* cluster.cfg no longer lists it, and the slot is free */
    bool dialing;      /* its address is being looked up */
    unsigned refusals; /* of our key, in a row */
    bool backups;      /* its program gives names away */
    bool stale;        /* it speaks for an epoch that is over */
    uint64_t ping_at;  /* let it be heard (again) then */
    uint64_t dial_at;  /* look it up (again) then */
    uint64_t warn_at;  /* log then that it is unreachable; 0: not set */
    uint64_t hello_at; /* say hello (again) then; 0: not due */
    uint64_t session;
    uint32_t incarnation; /* epoch, as last heard from it */
    uint64_t term;
    position_t positions[LINK_DISKS];
    uint64_t backup_reported; /* the position of the metadata backup that it knows */
} peer_t;

/* The state of link_backup.c. */
typedef struct backup_route {
    peer_t *source;     /* of the current copy, until the leader has continued it */
    peer_t *asked;      /* received the last request */
    bool wants_copy;    /* that request is for the copy */
    uint64_t reply_due; /* 0: the request was answered */
    uint64_t report_at;
    uint64_t connected_by; /* when the wait for the followers ends */
} backup_route_t;

struct broker_link {
    link_config_t config;
    uint64_t incarnation; /* of this process */
    uint64_t
        reports_due; /* when changes_feed must send the changes that it held back */
    peer_t peers[LINK_BROKERS];
    size_t n;
    struct broker_set *sets; /* the reloaded configurations that peers have used */
    struct broker_set *_Atomic next_set; /* handed over by the main thread */
    char leader[64]; /* name; empty: not known */
    arena_t *arena;
    hot_list_t hot;
    pulse_t *pulse;
    peer_list_t *peer_list;
    peer_check_t *peer_check;
    metadata_backup_t *names;
    backup_route_t backup;
    thread_pool_t *dial;    /* looks names up */
    thread_pool_t *history; /* reads changes and inventories */
    mailbox_t *results; /* of both: result_t */
    actor_t *actor;
    uint64_t now;

    store_disk_t disks[LINK_DISKS]; /* as last looked at */
    size_t n_disks;
    recent_t *recent[LINK_DISKS];
    int condition;
    uint64_t beat_at; /* next heartbeat */
    uint64_t beat;    /* its number */
    uint64_t away_ns; /* this one is the last: back so soon; 0: it is not */
    uint64_t access_at;
    uint64_t scrub_passed;           /* passes that had ended at the last heartbeat */
    uint64_t scrub_told[LINK_DISKS]; /* change that a broker has when it knows all that
                                        they found */
    atomic_size_t welcomed;
    uint32_t level; /* of the format, in force */
    bool refused;   /* that no broker lets us in is told in run/ */
    uint64_t admissions;
};

enum refusal { REFUSAL_NONE, REFUSAL_KEY, REFUSAL_REMOVED };

/* Answer of a helper thread. */
enum result_kind { RESULT_ADDRESS, RESULT_REFUSED, RESULT_LEVEL, RESULT_PAGE };
typedef struct result {
    enum result_kind kind;
    int code;
    int peer;
    /* ADDRESS */
    char address[64];
    uint16_t ports[3];
    const cluster_node_t *node;
    /* REFUSED: by NODE; or it is over */
    enum refusal refused;
    /* LEVEL */
    uint32_t level;
    /* PAGE */
    size_t disk;
    uint32_t asked_as;
    bool listing;
    uint64_t first; /* FOLLOWING: of changes[0]; LISTING: the sequence (first page) */
    copykey_t after;
    bool from_start;
    bool end; /* LISTING: nothing follows */
    size_t n;
    store_change_t changes[SEQUENCE_PAGE];
    broker_link_t *link;
} result_t;

/* --- link_brokers.c --- */
int brokers_start (broker_link_t *self, dfs_error_t *err);
/* Applies the configuration from broker_link_reload, if there is one. */
void brokers_update (broker_link_t *self);
void brokers_clear (broker_link_t *self);

/* --- link_peer.c --- */
/* Looks the broker up when that is due; says hello when that is due. */
void peer_tick (broker_link_t *self, peer_t *peer);
/* Reads connection events. */
void peer_events (broker_link_t *self, peer_t *peer);
void peer_address (broker_link_t *self, peer_t *peer, const result_t *result);
void peer_close (broker_link_t *self, peer_t *peer);
/* A broker has let us in: who was told otherwise is told. */
void peer_admitted (broker_link_t *self);
/* PEER reports that this worker was removed from the cluster. */
void peer_removed (broker_link_t *self, const peer_t *peer);
/* A broker told the level in force: the disks are marked with it. */
void peer_level (broker_link_t *self, uint32_t level);
/* Jobs of the dial thread. */
void dial_work (void *job, void *arg);

/* --- link_handlers.c --- */
void peer_receive (broker_link_t *self, peer_t *peer);
void peer_listen (broker_link_t *self, peer_t *peer);

/* --- link_orders.c --- */
int link_order_send (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                     dfs_error_t *err);
int link_order_cancel (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                       dfs_error_t *err);
int link_order_yield (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                      dfs_error_t *err);
int link_order_replicate (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                          dfs_error_t *err);
int link_order_recode (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                       dfs_error_t *err);
int link_order_store (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                      dfs_error_t *err);
int link_order_verify (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                       dfs_error_t *err);
int link_order_drop (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                     dfs_error_t *err);
int link_order_scrub (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                      dfs_error_t *err);

/* --- link_send.c --- */
int peer_send (broker_link_t *self, peer_t *peer, Dfs__Envelope *env);
int send_hello (broker_link_t *self, peer_t *peer);
/* A broker that has forgotten the connection answers so, and is told hello again. */
void send_ping (broker_link_t *self, peer_t *peer);
/* Sends a note to whom it is for. Changes go through link_changes. */
void send_note (broker_link_t *self, const note_t *note);
/* Sets the report and the trouble of BEAT. It resets and uses the arena of SELF. */
void link_report_conditions (broker_link_t *self, Dfs__Heartbeat *beat);
/* Returns REPORT, or another one in the arena if a recovery has superseded PEER. */
Dfs__NodeReport *link_report_for (broker_link_t *self, const peer_t *peer,
                                  Dfs__NodeReport *report);
/* To the leader always; to those that follow only now and then, unless to ALL. */
void send_heartbeat (broker_link_t *self, bool all);
uint64_t beat_interval (const broker_link_t *self);
/* It leads, or nobody is known to. */
bool peer_leads (const broker_link_t *self, const peer_t *peer);

/* --- link_changes.c --- */
void link_add_change (broker_link_t *self, const note_t *note);
void changes_again (broker_link_t *self, const note_t *note);
/* The broker told how far it is. */
void changes_welcome (broker_link_t *self, peer_t *peer, Dfs__StoreMark *const *marks,
                      size_t n);
void changes_acked (broker_link_t *self, peer_t *peer, Dfs__StoreMark *const *marks,
                    size_t n);
void changes_page (broker_link_t *self, const result_t *page);
/* Sends what is due to everybody. */
void changes_feed (broker_link_t *self);
void changes_stop (peer_t *peer);
/* Returns true if the broker is connected, and knows all but the latest replicas. */
bool changes_current (const broker_link_t *self, const peer_t *peer);
/* Every broker that is there has applied the changes of DISK up to SEQ. */
bool changes_known (const broker_link_t *self, size_t disk, uint64_t seq);
void history_work (void *job, void *arg);

/* link_backup.c */
/* Sends the requests of the metadata backup that are due. */
void backup_link_tick (broker_link_t *self);
void backup_link_reply (broker_link_t *self, peer_t *peer, const Dfs__BackupReply *reply);

#endif
