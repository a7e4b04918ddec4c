/* SPDX-License-Identifier: MPL-2.0 */
/* What the modules of the reactor share: its sockets, the moment, its part in the log,
 * and each other. Private to broker/links; each module owns its part and is reached by
 * its functions. Everything here belongs to the reactor thread. */
#ifndef BROKER_LINKS_CONTEXT_H
#define BROKER_LINKS_CONTEXT_H

#include <pthread.h>

#include "broker/links/health/timekeeper.h"
#include "broker/links/links.h"
#include "broker/links/transport/session.h"
#include "common/log.h"
#include "common/map.h"
#include "common/units.h"

#define DRAIN_MAX    64 /* messages of one socket in one wake */
#define GRANT_KEY_ID 1  /* the one HMAC key there is */

typedef struct mail_reload {
    mail_t head;
    cluster_t *cluster;
} mail_reload_t;

struct links {
    links_config_t config;
    cluster_t *reloaded; /* owned: replaces the one of config */
    uint16_t ports[5];
    link_t front;    /* clients */
    link_t back;     /* workers */
    link_t pulse;    /* their heartbeats; nobody says hello there... */
    link_t announce; /* ...nor here, where the broker publishes */
    journal_t *journal;
    storage_t *storage;
    uint64_t core_wake;         /* when the core wants to hear the time */
    const mail_actions_t *acts; /* that are being carried out; NULL: none are */
    clients_t *clients;
    size_t n_asked;   /* jobs that are at storage */
    size_t n_listing; /* listings, which take long: not among them */
    arena_t *scratch; /* for messages that are built and sent at once */

    pthread_t thread;
    bool running;
    int stop_fd; /* eventfd: links_stop was called */
    bool stopping;
    uint64_t stop_by; /* monotonic */
    int serving_fd;   /* eventfd: links_is_serving has become true */
    bool served;      /* it said so to serving_fd */
    bool blocked;     /* some peer's queue is full: try again soon */

    uint64_t now;     /* monotonic, of this wake */
    uint64_t awake;   /* monotonic: this broker stood still until then */
    uint64_t started; /* monotonic */
    uint64_t tick_at; /* monotonic: once a second */
    timekeeper_t time;
    uint64_t log_time;    /* never goes back */
    uint64_t log_time_at; /* when it was that, by the machine's clock */
    uint64_t log_index;   /* applied */
    bounds_t bounds;      /* of the namespace, now */
    uint32_t incarnation;
    uint32_t level; /* in force, as of the last directory */
    uint64_t term;
    enum journal_role role;
    char leader[64];
    uint64_t
        role_at;     /* monotonic: role, term and leader are what they are since then */
    uint32_t voters; /* of the journal */
    bool several;    /* the configuration of the start named other brokers */

    /* What keeps this broker from its part. */
    bool leads;     /* the core knows it, and the directory is one of this term */
    bool unfit;     /* its namespace is not that of the others (state_check.h) */
    bool was_unfit; /* when its part was last looked at */
    bool altered;   /* records are not what was written */
    bool hangs;     /* the disk of the namespace does not answer (stall.h)... */
    bool full;      /* ...or has no room */

    map_t *workers;          /* member id → conn_t of its newest connection */
    uint64_t names_kept;     /* when a worker last had all names, but for the newest */
    map_t *programs;         /* what they run, by member id (upgrade.c) */
    Dfs__Worker **directory; /* the workers, as the core last told */
    size_t n_directory;
    arena_t *directory_arena;

    uint64_t log_tokens; /* lines about bad peers that may still be written */
    uint64_t log_filled; /* when tokens were last added */
    uint64_t log_muted;

    struct prober *prober;
    struct pending *pending;
    struct reads *reads;
    struct roster *roster;
    struct keyring *keyring;
    struct lost *lost_files;
    struct state_check *check;
    struct stall *stall;
    struct feed *feed;
    list_t errands; /* of operators, with brokers (frontend_brokers.c) */
};

enum link_access {
    LINK_PUBLIC, /* before the hello */
    LINK_AUTHENTICATED,   /* who has said it */
    LINK_ADMINS,
};

/* What becomes of a kind of message; tables of these are indexed by it. What a handler
 * fails with is the answer: JOB->err has the text. */
typedef int (link_handler_f) (links_t *self, conn_t *conn, job_t *job);
typedef struct link_handler_entry {
    link_handler_f *handler; /* NULL: nobody sends that there */
    enum link_access right;
    bool stale; /* who does not lead answers it, too, where that will do */
} link_handler_entry_t;

/* The thread (reactor.c); ARG is the links_t. */
void *links_run (void *arg);
/* It is NOW, a wake later. */
void links_wake (links_t *self, uint64_t now);
/* How long somebody was silent who was heard at SINCE: what came while this broker
 * stood still waits to be read. */
uint64_t links_time_since (const links_t *self, uint64_t since);
/* Log time now: the wall clock, but never before an entry. */
uint64_t links_log_time (links_t *self);
/* The log is at TIME at least. */
void links_advance_log_time (links_t *self, uint64_t time);
/* What may not be taken back (pruning, expiring, condemning) must wait. */
bool links_expiry_suspended (const links_t *self);
/* The broker cannot go on, because of TEXT: it ends. */
void links_fatal (links_t *self, const char *text);
/* The core hears EVENT (its times are set here); what it wants comes by mail. */
void links_step (links_t *self, event_t *event);
/* A line about a peer's message that was dropped, unless there were too many of them.
 */
void links_log_dropped (links_t *self, const char *link, const envelope_from_t *from,
                 const char *why);
/* This broker leads, and its namespace has its seed and all that was committed under
 * leaders before it, and goes on. */
bool links_is_serving (const links_t *self);
/* The cluster has other brokers. */
bool links_is_replicated (const links_t *self);
/* Another voter is there and has no trouble. */
bool links_other_voter_healthy (const links_t *self);
/* Name of the broker that leads, as far as this one knows; NULL: not known. */
const char *links_leader (const links_t *self);

/* Zeroed memory of the scratch arena: messages that are built and sent at once. It is
 * emptied before the next message, mail or action is taken. */
void *links_alloc (links_t *self, size_t size);
char *links_strdup (links_t *self, const char *text);
char *links_printf (const links_t *self, const char *fmt, ...)
    __attribute__ ((format (printf, 2, 3)));
/* An empty message of KIND (store_mark, …) there; one more in the LIST of MESSAGE. */
#define links_new_message(self, kind) message_new ((self)->scratch, kind)
#define links_add(self, message, list, element)                                        \
    message_add ((self)->scratch, message, list, element)
/* Things as messages show them, likewise. */
Dfs__Worker *links_worker (links_t *self, const core_address_t *address);
Dfs__CopyKey *links_key (links_t *self, const copykey_t *key);
Dfs__Epoch *links_epoch (links_t *self);
/* GRANT, sealed. */
ProtobufCBinaryData links_grant (links_t *self, const grant_t *grant);

#endif
