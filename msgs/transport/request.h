/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the columns of request_table.h that depend only on the message. The module has
 * no state, and any thread may call it. */
#ifndef MSGS_TRANSPORT_REQUEST_H
#define MSGS_TRANSPORT_REQUEST_H

#include <stdbool.h>

#include "msgs/control.pb-c.h"
#include "msgs/request_table.h"

/* The broker checks the sender before the handler runs. The handler or the namespace
 * then checks the permission for the path, handle or key that the request names. */
enum request_sender {
    FROM_ANYONE = 1,   /* also before a Hello */
    FROM_USER = 2,     /* any user, program key or gateway */
    FROM_ADMIN = 4,    /* an administrator */
    FROM_WEB = 8,      /* a user who has logged in at a gateway */
    FROM_NODE = 16,    /* the key of a broker or a worker */
    FROM_INVITED = 32, /* the key in an invitation */
    FROM_OWN_KEY = 64, /* excludes a gateway that acts for one of the others */
};

enum request_thread {
    ON_REACTOR,       /* the handler needs no lookup */
    ON_STORAGE,       /* in order with the log entries */
    ON_STORAGE_FIRST, /* also between the steps of longer work */
    ON_READER,        /* the work may take long */
    ON_BACKUP,
};

/* Without any of these, only the leader replies, and the reply waits for the commit of
 * the tentative entries of all other sessions. */
enum request_property {
    READ_STALE = 1,     /* any healthy broker replies in a stale session */
    READ_UNHEALTHY = 2, /* so does a broker whose metadata is not healthy */
    READ_FOLLOWER = 4,  /* a follower replies after it has applied a read index */
    READ_OFFER = 8,     /* a busy leader names such a follower in its reply */
    /* Without a point in time, the reply can show a tentative entry only through the
     * inodes that the lookup reads, or through totals. */
    READ_OBSERVED = 16,
    READ_COMMITTED = 32, /* the reply also waits for the session's own entries */
    READ_PAST = 64,      /* the reader may reply for a committed point in time */
    READ_OBJECTS = 128,  /* a versioned bucket refuses an older gateway */
    READ_LOOKUP = READ_STALE | READ_FOLLOWER | READ_OFFER | READ_OBJECTS,
    READ_NAMES = READ_STALE | READ_OBSERVED | READ_OBJECTS,
};

enum request_cost {
    COST_FREE,  /* the request never waits */
    COST_ONE,   /* one operation */
    COST_PATHS, /* one operation for each path */
    /* The items of these requests can be served separately. */
    COST_CHANGES,
    COST_PIECES,
    COST_CHUNKS,
};

#define REQUEST_ID(name, ...) REQUEST_##name,
enum request_id { REQUEST_TABLE (REQUEST_ID) N_REQUESTS };

typedef struct request_row {
    enum request_id id;
    Dfs__Envelope__BodyCase reply; /* without a reply: DFS__ENVELOPE__BODY__NOT_SET */
    unsigned senders;              /* enum request_sender */
    enum request_thread thread;
    unsigned properties; /* enum request_property */
    enum request_cost cost;
} request_row_t;

/* Returns the row of ENV, or NULL if ENV is no request of a client. */
const request_row_t *request_row (const Dfs__Envelope *env);

/* What a request names. The values are borrowed from it, and are not validated. */
typedef struct request_subject {
    const ProtobufCBinaryData *paths;
    size_t n_paths;
    size_t max_paths; /* 0: this type of request has no path */
    const uint64_t *bases;
    size_t n_bases;
    uint64_t at; /* a log index, or 0 for the present */
} request_subject_t;

/* ENV must have a row. */
request_subject_t request_subject (const Dfs__Envelope *env);

#endif
