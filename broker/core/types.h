/* SPDX-License-Identifier: MPL-2.0 */
/* What events, facts and actions of the core are made of: plain structs without
 * protobuf, sockets or clocks. Times are nanoseconds; worker ids are member ids of the
 * log (> 0). */
#ifndef BROKER_CORE_TYPES_H
#define BROKER_CORE_TYPES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "broker/namespace/reclaim_rows.h"
#include "msgs/auth/grant.h"
#include "msgs/copykey.h"
#include "msgs/counters.h"
#include "msgs/node.h"

#define CORE_NAME_MAX      64  /* node name, with its NUL */
#define CORE_HOST_MAX      256 /* advertised host, with its NUL */
#define CORE_LOCATION_MAX  256 /* "dc1/rack1/host1", with its NUL */
#define CORE_TROUBLE_MAX   208
#define CORE_STORES        16 /* disks of one worker */
#define CORE_METRICS       32 /* of one heartbeat */
#define CORE_REPLICAS      32 /* copies of one chunk that are looked at */
#define CORE_PLACE_ITEMS   256
#define CORE_FETCH_PIECES  256
#define CORE_COMMIT_KEYS   512
#define CORE_VERIFY_KEYS   64
#define CORE_RECLAIM_ROWS  512   /* of one proposal */
#define CORE_DROP_ITEMS    256   /* of one order */
#define CORE_DOMAIN_LEVELS 8     /* components of a location that are looked at */
#define CORE_AVOID         16    /* workers an item asks to avoid; more are ignored */
#define CORE_REQUESTS      16384 /* Place, and Verify, at once */

typedef struct core_member {
    uint32_t id;
    char name[CORE_NAME_MAX];
    char host[CORE_HOST_MAX];
    char location[CORE_LOCATION_MAX];
    uint32_t port;        /* ingest */
    uint32_t sealed_port; /* ingest for sealed frames; 0: none is known */
    uint32_t cipher;      /* its best for them */
    uint8_t key[32];
    bool removed;
    bool draining;
} core_member_t;

typedef struct core_policy {
    uint32_t id;
    uint32_t replicas;
    uint32_t min_replicas;
} core_policy_t;

typedef struct core_store {
    uint8_t id[16];
    uint64_t incarnation;
    uint64_t last_seq;
    uint64_t capacity;
    uint64_t used;
    uint64_t chunks;
} core_store_t;

/* How far locations are applied. */
typedef struct core_mark {
    uint8_t id[16];
    uint64_t incarnation;
    uint64_t seq;
    uint64_t pages; /* of a listing: so many may be sent; 0: not said */
} core_mark_t;

/* KIND has the numbers of LocationKind in control.proto. */
enum core_change_kind {
    CHANGE_STORED = 1,
    CHANGE_GONE = 2,
    CHANGE_DAMAGED = 3,
    CHANGE_RENEWED = 4,
};

typedef struct core_change {
    int kind;
    copykey_t key;
    uint64_t birth;
    uint64_t length;
    uint64_t upload;
} core_change_t;

/* One copy as the location table knows it. */
typedef struct core_replica {
    uint32_t worker;
    uint64_t birth;
    bool damaged;
} core_replica_t;

/* A chunk as namespace and locations know it. */
typedef struct core_chunk {
    copykey_t key;
    uint64_t refs; /* 0: no record */
    uint64_t
        length; /* of the copies; as the record says when there are none; 0 unknown */
    uint32_t replicas;  /* strictest policy that refers to it; 0 when there is none */
    uint64_t condemned; /* log index, 0: not */
    bool recorded;      /* the namespace has a record of it */
    uint32_t n_copies;
    uint32_t n_dropped; /* behind those: they count as gone, and their workers have not
                           confirmed it */
    core_replica_t copies[CORE_REPLICAS];
} core_chunk_t;

/* An item of an entry that the core wants, or of an order to drop. */
typedef struct core_reclaim {
    copykey_t key;
    uint64_t length; /* condemning what has no record */
    uint32_t worker;
    uint64_t limit; /* births before that */
    bool trim;      /* other copies are enough; else the chunk is condemned */
    uint32_t n_keep;
    uint32_t keep[CORE_REPLICAS]; /* a trim counts on these */
} core_reclaim_t;

typedef struct core_verified {
    copykey_t key;
    int code; /* DFS_OK, DFS_ENOENT, DFS_EDAMAGED, DFS_EIO, DFS_ETIMEOUT, DFS_EUNAVAIL
               */
    uint32_t worker; /* in actions; ignored in events */
    uint64_t bytes;
    uint64_t verified_at; /* the worker's wall clock, 0 never or not known */
    uint32_t wanted;      /* of the core: copies that the chunk shall have */
} core_verified_t;

typedef struct core_send_piece {
    uint64_t piece;
    copykey_t key;
    uint64_t offset;
    uint64_t length;
    bool keep; /* actions: the worker shall not give it back */
} core_send_piece_t;

#endif
