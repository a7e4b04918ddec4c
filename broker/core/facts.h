/* SPDX-License-Identifier: MPL-2.0 */
/* The interface through which the core queries the namespace and the location table.
 * The creator of a core supplies the implementation. The core calls it synchronously
 * during a step, on the storage thread, and a result stays true until the step ends.
 * The core also updates the location table through this interface. While that table
 * fails, `chunk`, `extents`, `keep` and `apply` give DFS_EAGAIN, and EVENT_TABLE_LOST
 * follows. */
#ifndef BROKER_CORE_FACTS_H
#define BROKER_CORE_FACTS_H

#include "broker/core/event.h"

typedef struct event_extent {
    /* The result that is passed on for the piece: DFS_OK; DFS_ESTALE if the version no
     * longer exists; or DFS_EINVAL if there is no such extent or the range exceeds the
     * chunk. */
    int code;
    core_chunk_t chunk;
} event_extent_t;

/* All chunks that have the same policies and the same shape (shape.h). */
typedef struct core_group {
    uint32_t id;     /* greater than 0; valid while the group has chunks */
    uint64_t chunks; /* at least 1 */
    uint64_t bytes;  /* the sum of their lengths */
    uint64_t newest; /* none of them has a replica or shard with a later birth */
    /* A chunk with that shape and those policies. Its key and births mean nothing. */
    core_chunk_t sample;
} core_group_t;

typedef struct core_facts {
    void *arg;
    /* Looks up the record, the replicas and the shards of KEY, whose part is 0.
     * Returns DFS_OK or an error. */
    int (*chunk) (void *arg, const copykey_t *key, core_chunk_t *out);
    /* Looks up the chunks that hold N pieces of files. Each result has its own code. */
    void (*extents) (void *arg, const event_piece_t *pieces, size_t n,
                     event_extent_t *out);
    /* Reads up to MAX rows of LIST in order, starting after AFTER, or at the beginning
     * if that is NULL. GROUP applies to LIST_GROUP. Returns the number of rows or an
     * error. */
    int (*rows) (void *arg, enum chunk_list list, uint32_t group,
                 const reclaim_row_t *after, reclaim_row_t *out, size_t max);
    /* Copies the LENGTH bytes of the carried chunk KEY to OUT, or returns false. */
    bool (*carried) (void *arg, const copykey_t *key, void *out, size_t length);
    /* Returns the total size of the carried chunks. NULL: there never are any. */
    uint64_t (*carried_bytes) (void *arg);
    /* Reads the group with the lowest ID that is at least FROM. Returns 1, 0 if there
     * is none, or an error. */
    int (*group) (void *arg, uint32_t from, core_group_t *out);
    /* Returns whether every chunk is in the right group. That is not so during a
     * recount, such as after the loss of a disk. */
    bool (*exact) (void *arg);
    /* Returns whether a log entry has suspended reclaim. *INDEX is the index of the
     * last entry that suspended or resumed it. */
    bool (*held) (void *arg, uint64_t *index);
    /* Returns the total size of the known replicas on WORKER. */
    uint64_t (*bytes) (void *arg, uint32_t worker);
    /* Returns the last log index at the log time TIME_NS, or 0 if that is unknown. */
    uint64_t (*index_at) (void *arg, uint64_t time_ns);
    /* Gets the digest of the intact copies in a STORE of WORKER. Returns false if it is
     * not known. */
    bool (*digest) (void *arg, uint32_t worker, const uint8_t store[16],
                    uint64_t *digest);
    /* Declares that WORKER has exactly these N stores, and removes its replicas in
     * other stores or other incarnations. MARKS receives the applied sequence number of
     * each store, which is 0 for an unknown store. Returns DFS_OK or an error. */
    int (*keep) (void *arg, uint32_t worker, const core_store_t *stores, size_t n,
                 core_mark_t *marks);
    /* Applies REPORT to the location table. Returns DFS_OK, DFS_ESTALE for a gap in the
     * sequence (nothing changes), or a disk error. *MARK receives the store's applied
     * sequence number, which is 0 while an inventory is incomplete. */
    int (*apply) (void *arg, const event_changes_t *report, uint64_t *mark);
} core_facts_t;

#endif
