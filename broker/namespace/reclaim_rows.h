/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the rows of the chunk lists, and the effects that a log entry has on
 * reclaim. The namespace produces both on the storage thread, and the core consumes
 * them. They are plain structs without pointers, so the core can use them without
 * access to the tables. */
#ifndef BROKER_NAMESPACE_RECLAIM_ROWS_H
#define BROKER_NAMESPACE_RECLAIM_ROWS_H

#include <stdbool.h>
#include <stdint.h>

#include "msgs/copykey.h"

#define BUCKET_WORTH 2 /* an object in a bucket counts as so many replicas */

/* The forms of cold data that a policy, or all policies of a chunk together, allow. */
typedef struct chunk_code {
    uint32_t k; /* data shards; 0: the chunk may not be erasure-coded */
    uint32_t m; /* parity shards */
    /* A stripe must tolerate the same failures as so many replicas. Policies for which
     * an administrator has accepted less do not count. */
    uint32_t match_replicas;
    bool accepted; /* that is less than the chunk's replica count; only for reports */
    uint64_t after_ns;
    bool compress;
    bool bucket; /* the chunk may move to a bucket */
    uint64_t bucket_after_ns;
} chunk_code_t;

/* Identifies one encoding of a chunk into shards. */
typedef struct chunk_stripe {
    uint64_t id;       /* only shards with the same ID may be combined; 0: none */
    uint32_t encoding; /* of the chunk's stored form */
    uint32_t length;   /* of that form */
} chunk_stripe_t;

/* The lists of chunks that can be read in pages. The first three belong to reclaim. */
enum chunk_list {
    LIST_FREE,      /* unreferenced chunks, oldest first */
    LIST_CONDEMNED, /* chunks marked for deletion, oldest mark first */
    LIST_DROPS,     /* replica deletions that no worker has confirmed yet */
    LIST_CHUNKS,    /* chunks that files refer to, by key; the rows have only a key */
    /* The chunks of one group (core/facts.h), oldest first. The index of a row is the
     * birth of the chunk's oldest replica or shard. */
    LIST_GROUP,
    LIST_CARRIED, /* chunks whose bytes the brokers store; as LIST_CHUNKS */
};

typedef struct reclaim_row {
    copykey_t key;
    uint64_t index;   /* log index at which the row was added */
    uint64_t time_ns; /* log time of that index; 0 in LIST_DROPS */
    uint32_t worker;  /* LIST_DROPS: the worker that has the replica */
    uint64_t limit;   /* LIST_DROPS: applies to replicas born before this index */
    /* LIST_DROPS: true for a surplus replica, false if the chunk is marked for
     * deletion */
    bool trim;
} reclaim_row_t;

enum reclaim_effect_kind {
    EFFECT_CONDEMNED, /* the entry marked the chunk `key` for deletion */
    EFFECT_LIFTED,    /* the chunk `key` is no longer marked for deletion */
    EFFECT_DROP,      /* a replica counts as deleted; sets worker, limit, trim */
    EFFECT_DROPPED,   /* `worker` has confirmed the deletion of its replica */
    EFFECT_FORGOTTEN, /* the record of the chunk `key` was removed */
    EFFECT_HOLD,      /* reclaim was paused or resumed */
};

typedef struct reclaim_effect {
    int kind;
    copykey_t key;
    uint64_t index; /* log index of the entry */
    uint32_t worker;
    uint64_t limit;
    bool trim;
} reclaim_effect_t;

#endif
