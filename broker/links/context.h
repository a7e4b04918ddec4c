/* SPDX-License-Identifier: MPL-2.0 */
/* The state and the helpers that all modules of the reactor share: the sockets, the
 * current time, this broker's role, and pointers to the state of each module. This
 * header is private to broker/links.
 *
 * All this state belongs to the reactor thread. A *wakeup* is one iteration of the
 * reactor's loop. Each module owns its part of the state, and other modules reach that
 * part through the module's functions. */
#ifndef BROKER_LINKS_CONTEXT_H
#define BROKER_LINKS_CONTEXT_H

#include <pthread.h>

#include "broker/links/health/timekeeper.h"
#include "broker/links/links.h"
#include "broker/links/transport/session.h"
#include "common/log.h"
#include "common/map.h"
#include "common/units.h"

#define DRAIN_MAX    64 /* messages read from one socket in one wakeup */
#define GRANT_KEY_ID 1  /* ID of the only HMAC key */

#define BROKER_DOWN_NS (2 * SEC) /* a broker is down after this silence */

typedef struct mail_reload {
    mail_t head;
    cluster_t *cluster;
} mail_reload_t;

struct links {
    links_config_t config;
    cluster_t *reloaded; /* owned; replaces config.cluster after a reload */
    uint16_t ports[5];
    link_t front;      /* ROUTER for clients */
    link_t back;       /* ROUTER for workers */
    link_t heartbeats; /* SUB for worker heartbeats; has no Hello */
    link_t announce;   /* PUB for announcements; has no Hello */
    journal_t *journal;
    storage_t *storage;
    uint64_t core_wake;                    /* when the core needs its next tick */
    const mail_actions_t *running_actions; /* NULL outside act_run */
    clients_t *clients;
    size_t n_lookups; /* lookups in flight */
    /* listings in flight, which are slow and are counted separately */
    size_t n_listing;
    arena_t *scratch; /* for messages that are built and sent immediately */

    pthread_t thread;
    bool running;
    int stop_fd; /* eventfd: links_stop was called */
    bool stopping;
    uint64_t stop_by; /* monotonic deadline of the shutdown */
    int serving_fd;   /* eventfd: this broker has begun to serve */
    bool served;      /* serving_fd has been signaled */
    bool blocked;     /* a peer's send queue is full, so retry soon */

    uint64_t now;        /* monotonic time of this wakeup */
    uint64_t resumed_at; /* monotonic: end of the last suspension of this process */
    uint64_t started;    /* monotonic */
    uint64_t tick_at;    /* monotonic: next tick of the one-second timer */
    timekeeper_t time;
    uint64_t log_index; /* last applied entry that is not tentative */
    uint64_t tentative; /* last entry that was applied before its commit */
    uint64_t settled;   /* last tentative entry that has settled */
    mail_t **parked;    /* mail that needs a later one, in order of arrival */
    size_t n_parked, cap_parked;
    bool directory_due; /* the registry lacks changes of applied entries */
    bounds_t bounds;    /* current limits of the namespace */
    _Atomic uint32_t incarnation;
    uint32_t level; /* format level, from the last directory */
    uint64_t term;
    enum journal_role role;
    char leader[64];
    uint64_t role_at;     /* monotonic: last change of role, term or leader */
    uint64_t followed_at; /* monotonic: the start, or when it last followed a leader */
    uint32_t voters;      /* number of Raft voters */
    uint64_t voter_hosts[JOURNAL_MEMBERS]; /* from core_host_hash; 0: unknown */
    bool replicated; /* cluster.cfg listed other brokers at startup */

    /* Conditions that decide whether this broker serves requests. */
    bool leads;       /* the core acts as leader, and the directory is of this term */
    bool unfit;       /* the namespace is corrupt or has diverged (state_check.h) */
    bool was_unfit;   /* `unfit` when the role was last evaluated */
    bool suspect;     /* it differs from the leader's, and no majority has decided */
    bool corrupt;     /* namespace records are corrupt on disk */
    bool stalled;     /* the metadata disk is not responding (stall.h) */
    bool slow;        /* it is stalled, or too slow for the reads of a follower */
    bool disk_full;   /* the metadata disk is full or nearly full */
    uint8_t key_word; /* the state of the master keys (key_check.h) */
    uint64_t key_handover_at; /* monotonic: earliest time of the next handover */

    map_t *workers; /* member ID → conn_t of the newest connection */
    /* when a worker last had a nearly current metadata backup */
    uint64_t backup_confirmed_at;
    uint64_t backup_confirmed_index; /* the end of that backup */
    uint64_t backup_due_index;       /* the next confirmation must reach this entry */
    map_t *backup_positions;         /* member ID → uint64_t (backend_backup.c) */
    map_t *worker_versions;          /* member ID → software version (upgrade.c) */
    Dfs__Worker **directory;         /* the workers, as last reported by the core */
    size_t n_directory;
    arena_t *directory_arena;
    Dfs__BrokerList *broker_list; /* for clients; may be NULL */
    arena_t *broker_list_arena;

    map_t *faults;        /* the state of conditions.c */
    char alarm_error[96]; /* of the last run of the alarm command, or empty */
    map_t *node_reports;  /* the state of node_reports.c */

    /* The last distinct sessions with a lookup, newest first (frontend_follower.c). */
    uint64_t readers[3];
    uint64_t flush_round; /* the latest round of frontend_flush.c, or 0 */

    uint64_t log_tokens; /* remaining log lines about dropped messages */
    uint64_t log_filled; /* when log_tokens was last refilled */
    uint64_t log_muted;

    struct prober *prober;
    struct pending *pending;
    struct reads *reads;
    struct throttle *throttle;
    struct registry *registry;
    struct keyring *keyring;
    struct lost_files *lost_files;
    struct mirror_scan *mirror_scan;
    struct event_reads *event_reads;
    job_t *queue_scan, *queues_found; /* of conditions_events.c; may be NULL */
    struct state_check *check;
    struct stall *stall;
    struct feed *feed;
    struct alarm *alarm;
    struct network *network;
    struct relays *relays;
    list_t broker_ops; /* leadership transfers and replacements (frontend_brokers.c) */
};

/* Handles one type of message. If a handler returns an error code, the dispatcher sends
 * that code as the reply, with the text in JOB->err. */
typedef int (link_handler_f) (links_t *self, conn_t *conn, job_t *job);

/* Runs the reactor thread (reactor.c). ARG is the links_t. */
void *links_run (void *arg);
/* Starts a wakeup at the monotonic time NOW, and detects whether the process was
 * suspended. */
void links_wake (links_t *self, uint64_t now);
/* Returns how long a peer has been silent since SINCE. Time before the end of this
 * process's last suspension does not count, because messages from that period may still
 * be unread. */
uint64_t links_time_since (const links_t *self, uint64_t since);
/* Returns the current log time, which goes back after a correction of the clocks. */
uint64_t links_log_time (links_t *self);
/* Notes the clocks of the log after the last applied entry. */
void links_clock_applied (links_t *self, const log_clock_t *clock);
/* Returns true while irreversible work must wait, because the clock or the namespace is
 * not trusted. That work is pruning, expiry, and marking chunks for deletion. */
bool links_expiry_suspended (const links_t *self);
/* Logs TEXT as a fatal error and asks the broker to exit. */
void links_fatal (links_t *self, const char *text);
/* Sets the time fields of EVENT and sends a copy to the core on the storage thread. The
 * resulting actions arrive later by mail. */
void links_step (links_t *self, event_t *event);
/* Removes SESSION and reports its end to the core. */
void links_end_session (links_t *self, session_t *session);
/* Logs that a peer's message was dropped. These log lines are rate-limited. */
void links_log_dropped (links_t *self, const char *link, const envelope_from_t *from,
                        const char *why);
/* Returns true if this broker is the leader and can serve: its namespace is initialized
 * and includes all commits of earlier leaders, and the broker is neither stalled nor
 * stopping. */
bool links_is_serving (const links_t *self);
/* Returns true if the cluster has more than one broker. */
bool links_is_replicated (const links_t *self);
/* Returns the most replicas that a chunk in the metadata log can stand for, or 0 if
 * this cluster carries no chunks. */
uint32_t links_carry_replicas (const links_t *self);
/* Returns true if another voter is reachable and reports no fault. */
bool links_other_voter_healthy (const links_t *self);
/* Returns the name of the leader, or NULL if this broker knows no leader. A stalled
 * broker does not name itself if another one could lead. */
const char *links_leader (const links_t *self);

/* These functions allocate from the scratch arena, and links_alloc zeroes the memory.
 * The arena is reset before the next message, mail or action is handled. */
void *links_alloc (links_t *self, size_t size);
char *links_strdup (links_t *self, const char *text);
char *links_printf (const links_t *self, const char *fmt, ...)
    __attribute__ ((format (printf, 2, 3)));
/* links_new_message creates an empty message of KIND (such as store_mark) in the
 * scratch arena. links_add appends ELEMENT to the repeated field LIST of MESSAGE. */
#define links_new_message(self, kind) message_new ((self)->scratch, kind)
#define links_add(self, message, list, element)                                        \
    message_add ((self)->scratch, message, list, element)
/* These functions convert a value to its protocol message in the scratch arena. */
Dfs__Worker *links_worker (links_t *self, const core_address_t *address);
Dfs__CopyKey *links_key (links_t *self, const copykey_t *key);
Dfs__Epoch *links_epoch (links_t *self);
/* Returns GRANT, packed and signed, in the scratch arena. */
ProtobufCBinaryData links_grant (links_t *self, const grant_t *grant);

#endif
