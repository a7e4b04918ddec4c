/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs: the events that report changes of the objects in a bucket (dfs_events(3)).
 * The rules of dfs.h for threads, errors and ownership also apply here. Events need
 * format level 5.
 *
 * The notification rules of a bucket (dfs_bucket.h) send events to targets. The brokers
 * keep a replicated queue for each target, which only gateways and administrators may
 * use. A watch needs no rule, and its events exist only in the leader's memory. */
#ifndef DFS_EVENTS_H
#define DFS_EVENTS_H

#include "dfs_bucket.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- reading events: dfs_events(3) --- */

/* No string is NULL. A value that does not apply is empty or zero. */
typedef struct dfs_object_event {
    uint64_t sequence; /* grows within a queue or a watch */
    uint64_t time_ns;
    enum dfs_object_event_kind kind;
    const char *bucket; /* the path of its directory */
    const char *key;
    const char *version_id;
    const char *user; /* the access key ID, or else the name of the user or key */
    const char *rule; /* the ID of the first rule that matched */
    /* The remaining members describe a new object. */
    uint64_t size, version, serial; /* these identify its content */
    const char *headers;            /* the extended attribute "user.s3" */
    const char *content;            /* the first field of "content.s3" */
    bool encrypted; /* or unreadable for the user, so CONTENT is withheld */
} dfs_object_event_t;

typedef struct dfs_events {
    dfs_object_event_t **items; /* oldest first */
    size_t n;
    uint64_t next; /* the value of AFTER that continues behind these events */
    bool lost;     /* a watch may have missed events */
} dfs_events_t;

/* Returns the next committed events of the directory BUCKET whose keys the user may
 * list. With AFTER 0, it starts a watch and returns at once. Otherwise, it waits for an
 * event for up to WAIT_MS, but at most two seconds. A watch ends 30 seconds after the
 * last call. Returns NULL on failure. */
dfs_events_t *dfs_events_watch (dfs_t *dfs, const char *bucket, uint64_t after,
                                unsigned wait_ms, dfs_error_t *err);
/* Frees *EVENTS_P, which may be NULL, and sets it to NULL. */
void dfs_events_destroy (dfs_events_t **events_p);

/* --- the queues of targets: dfs_events(3) --- */

/* Creates the queue of TARGET unless it exists, so that rules can name TARGET. From now
 * on, the queue keeps the newest LIMIT events. 0 selects 100,000. */
int dfs_events_register (dfs_t *dfs, const char *target, uint32_t limit,
                         dfs_error_t *err);
/* Returns 0 if rules can name TARGET, and DFS_ENOENT if it has no queue. Every user may
 * call this function. */
int dfs_events_check_target (dfs_t *dfs, const char *target, dfs_error_t *err);
/* Returns up to 1,000 unacknowledged events of TARGET behind the sequence number AFTER,
 * and waits like dfs_events_watch. Each call reserves the queue for this handle for the
 * next LEASE_MS, at most a minute. Meanwhile, other handles get DFS_EINUSE. A target
 * without a queue is DFS_ENOENT. */
dfs_events_t *dfs_events_read (dfs_t *dfs, const char *target, uint64_t after,
                               unsigned wait_ms, unsigned lease_ms, dfs_error_t *err);
/* Deletes the events of TARGET up to and including SEQUENCE. */
int dfs_events_acknowledge (dfs_t *dfs, const char *target, uint64_t sequence,
                            dfs_error_t *err);
/* Deletes the queue of TARGET with its events. Requires an administrator, and returns
 * DFS_EINUSE until the last other handle that has read the queue is closed. */
int dfs_events_remove (dfs_t *dfs, const char *target, dfs_error_t *err);

#ifdef __cplusplus
}
#endif
#endif
