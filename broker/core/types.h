/* SPDX-License-Identifier: MPL-2.0 */
/* The data types that the core's events, table queries and actions share. They are
 * plain structs that do not depend on protobuf, sockets or clocks, so any thread may
 * use them. Times are in nanoseconds. A worker ID is the member ID from the metadata
 * log, and is greater than 0. */
#ifndef BROKER_CORE_TYPES_H
#define BROKER_CORE_TYPES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "broker/namespace/reclaim_rows.h"
#include "msgs/auth/grant.h"
#include "msgs/copykey.h"
#include "msgs/counters.h"
#include "msgs/frames/stripe.h"
#include "msgs/node.h"
#include "msgs/usage.h"

#define CORE_NAME_MAX      64  /* node name, with its NUL */
#define CORE_HOST_MAX      256 /* advertised host, with its NUL */
#define CORE_LOCATION_MAX  256 /* "dc1/rack1/host1", with its NUL */
#define CORE_TROUBLE_MAX   208
#define CORE_STORES        16 /* disks per worker */
#define CORE_REPLICAS      32 /* replicas of one chunk that the core considers */
#define CORE_SHARDS        48 /* shards of one chunk, of all stripes together */
#define CORE_PLACE_ITEMS   256
#define CORE_FETCH_PIECES  256
#define CORE_COMMIT_KEYS   512
#define CORE_VERIFY_KEYS   64
#define CORE_RECLAIM_ROWS  512   /* rows per proposal */
#define CORE_DROP_ITEMS    256   /* items per drop order */
#define CORE_DOMAIN_LEVELS 8     /* significant components of a location */
#define CORE_AVOID         16    /* workers to avoid per item; more are ignored */
#define CORE_REQUESTS      16384 /* limit on pending Place, and Verify, requests */

typedef struct core_member {
    uint32_t id;
    char name[CORE_NAME_MAX];
    char host[CORE_HOST_MAX];
    char location[CORE_LOCATION_MAX];
    uint32_t port;        /* the ingest port */
    uint32_t sealed_port; /* the ingest port for encrypted frames; 0: unknown */
    uint32_t cipher;      /* the worker's best cipher for those frames */
    uint8_t key[32];
    bool removed;
    bool draining;
    bool bucket; /* it stores its chunks in an S3 bucket, and is never eligible */
    uint64_t maintenance_until; /* the log time until which repair waits for it */
} core_member_t;

typedef struct core_policy {
    uint32_t id;
    uint32_t replicas;
    uint32_t min_replicas;
    bool compress;
    chunk_code_t code;
} core_policy_t;

typedef struct core_store {
    uint8_t id[16];
    uint64_t incarnation;
    uint64_t last_seq;
    uint64_t capacity;
    uint64_t used;
    uint64_t chunks;
    uint64_t digest; /* of its live copies at LAST_SEQ; see copykey_summand */
    bool has_digest; /* false for a worker of release 4 */
} core_store_t;

/* The sequence number up to which the location table has applied a store's changes. */
typedef struct core_mark {
    uint8_t id[16];
    uint64_t incarnation;
    uint64_t seq;
    uint64_t pages; /* inventory pages that the worker may send; 0: not specified */
} core_mark_t;

/* The values match LocationKind in control.proto. */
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
    uint64_t stored; /* bytes of this replica or shard; 0: LENGTH */
    chunk_stripe_t stripe;
} core_change_t;

/* One replica in the location table. */
typedef struct core_replica {
    uint32_t worker;
    uint64_t birth;
    bool damaged;
    uint32_t stored; /* the length of its stored form; 0: the chunk's length */
} core_replica_t;

/* One shard in the location table. */
typedef struct core_shard {
    uint32_t worker;
    uint16_t part;
    bool damaged;
    uint64_t birth;
    chunk_stripe_t stripe;
} core_shard_t;

/* The state of a chunk according to the namespace and the location table. */
typedef struct core_chunk {
    copykey_t key;
    uint64_t refs;      /* 0: no record */
    uint64_t length;    /* of the replicas, else from the record; 0: unknown */
    uint32_t replicas;  /* required by the strictest referring policy; 0: none */
    uint64_t condemned; /* log index of the mark for deletion; 0: not marked */
    bool recorded;      /* the namespace has a record of the chunk */
    uint64_t carried;   /* the log index from which the brokers store it; 0: they do not */
    uint32_t carried_replicas; /* the replicas for which they stand in */
    uint32_t n_copies;
    /* The number of further entries in COPIES, after the first N_COPIES. These replicas
     * count as deleted, but their workers have not confirmed the deletion. */
    uint32_t n_dropped;
    core_replica_t copies[CORE_REPLICAS];
    chunk_code_t code; /* allowed by all referring policies */
    uint32_t n_shards;
    uint32_t n_shards_dropped; /* further entries in SHARDS, as for N_DROPPED */
    core_shard_t shards[CORE_SHARDS];
} core_chunk_t;

/* One row of a proposed log entry or of a drop order. */
typedef struct core_reclaim {
    copykey_t key;
    uint64_t length; /* needed to mark a chunk that has no record */
    uint32_t worker;
    uint64_t limit; /* applies only to replicas born before this log index */
    bool trim;      /* a surplus replica; else the chunk is marked for deletion */
    uint32_t n_keep;
    uint32_t keep[CORE_REPLICAS]; /* the workers whose replicas a trim relies on */
    /* > 0: the trim relies on a stripe with so many data shards instead, and KEEP has
     * the holder of each shard by index. */
    uint32_t keep_k;
} core_reclaim_t;

typedef struct core_verified {
    copykey_t key;
    /* DFS_OK, DFS_ENOENT, DFS_EDAMAGED, DFS_EIO, DFS_ETIMEOUT or DFS_EUNAVAIL. */
    int code;
    uint32_t worker; /* set in actions; ignored in events */
    uint64_t bytes;
    uint64_t verified_at; /* by the worker's wall clock; 0: never or unknown */
    uint32_t wanted;      /* the required number of replicas; set by the core */
    uint32_t read_day;    /* of a peek: the UTC day of the last read; 0: none */
    uint32_t read_days;   /* bit i means a read on READ_DAY - i */
} core_verified_t;

typedef struct core_send_piece {
    uint64_t piece;
    copykey_t key;
    uint64_t offset;
    uint64_t length;
    bool keep;     /* in actions: the worker must not yield this piece */
    bool gathered; /* the chunk comes from a Recode or a StoreOrder */
} core_send_piece_t;

#endif
