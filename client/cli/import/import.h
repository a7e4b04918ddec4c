/* SPDX-License-Identifier: MPL-2.0 */
/* The state of "dfs-client import", which copies buckets from an S3 server.
 *
 * The main thread imports one bucket at a time. It lists the source, and hands each key
 * to a pool thread, which imports the versions of that key from the oldest to the
 * newest. The import keeps no state between runs: it compares each version with the
 * cluster, and each version is committed atomically with its metadata and lock. */
#ifndef CLIENT_CLI_IMPORT_IMPORT_H
#define CLIENT_CLI_IMPORT_IMPORT_H

#include <pthread.h>
#include <stdatomic.h>

#include "client/cli/import/command.h"
#include "client/cli/import/replies.h"
#include "client/tool/output.h"
#include "common/thread/thread_pool.h"
#include "msgs/s3/s3_client.h"

enum import_action {
    IMPORT_COPIED,
    IMPORT_UPDATED, /* the tags or the lock of a version */
    IMPORT_DELETED,
    IMPORT_SETTING,
    IMPORT_FAILED,
    IMPORT_ACTIONS
};

typedef struct import {
    const import_args_t *args;
    dfs_t *dfs;
    s3_client_t *source;
    thread_pool_t *pool;
    atomic_bool stopped;
    atomic_uint outages; /* consecutive failures that would affect any object */
    atomic_uint_least64_t done[IMPORT_ACTIONS], bytes, received;
    atomic_uint_least64_t unchanged, unverified, extra;

    pthread_mutex_t lock; /* guards the output and the following members */
    pthread_cond_t idle;  /* signals the end of a task */
    size_t tasks;         /* queued or running */
    out_array_t changes;
    char label[64]; /* of the progress bar */
} import_t;

typedef struct import_bucket {
    import_t *import;
    const char *name;
    char *path;
    dfs_bucket_t source, dest; /* the settings of both sides */
    bool rules_known;          /* SOURCE has the source's lifecycle rules */
    bool has_acls;             /* the source supports ACLs */
    bool encrypted;            /* the destination has a directory key */
    atomic_bool incomplete;    /* a version or a lock could not be copied */
    pthread_mutex_t lock;      /* guards RULES_PAUSED while tasks run */
    bool rules_paused;
    uint64_t *seen; /* see extras.c; only the main thread uses it */
    size_t n_seen;
} import_bucket_t;

/* One key of a bucket. It belongs to one thread at a time. */
typedef struct import_key {
    import_bucket_t *bucket;
    char *key;  /* at the source */
    char *name; /* the key that the gateway derives from it (key_escape.h) */
    char *path; /* the object path of its file */
    void (*run) (struct import_key *self);
    /* The versions, newest first. The first SPILLED ones are in a temporary file. */
    listed_t *versions;
    size_t n, cap;
    int fd;
    uint64_t spilled;
} import_key_t;

/* The properties of a version that can change. */
typedef struct import_marks {
    char *tags; /* in the stored form; NULL if they are unknown */
    dfs_object_lock_t lock;
    int lock_fields; /* the known fields of LOCK */
} import_marks_t;

/* --- report.c; any thread --- */

void import_report_begin (import_t *self);
/* KEY and ID may be NULL. For IMPORT_SETTING, KEY is the name of the setting. */
void import_report (import_bucket_t *bucket, enum import_action action, const char *key,
                    const char *id, uint64_t bytes);
/* Reports that WHAT was not carried over because of ERR. KEY and ID may be NULL. Stops
 * the import if one side seems to be unusable. */
void import_report_failure (import_bucket_t *bucket, const char *key, const char *id,
                            const char *what, const dfs_error_t *err);
/* Draws the progress bar, and notices signals. The caller holds the lock. */
void import_report_progress (import_t *self);
/* Prints the summary, and returns the exit status. */
int import_report_end (import_t *self);

/* --- source.c; any thread --- */

typedef struct import_document {
    char *text; /* owned, and terminated by a NUL; NULL if the source has none */
    size_t len;
} import_document_t;

/* Works like s3_client_read. The result is DFS_EUNAVAIL if the server did not reply,
 * DFS_ENOENT if it lacks the resource, DFS_ENOATTR if it does not implement the
 * request, and DFS_EPROTO for any other error. */
int import_source_read (import_t *self, const s3_read_t *read, const s3_sink_t *sink,
                        s3_reply_t *reply, dfs_error_t *err);
/* Reads a document of at most MAX bytes. */
int import_source_document (import_t *self, const s3_read_t *read, size_t max,
                            import_document_t *out, dfs_error_t *err);
/* Reads the subresource NAME of the version ID of KEY, or of the bucket if both are
 * NULL. Succeeds without a text if the source has no such setting. */
int import_source_setting (import_bucket_t *bucket, const char *key, const char *id,
                           const char *name, import_document_t *out, dfs_error_t *err);
/* Returns the value of the parameter versionId for ID, which may be NULL. */
const char *import_source_id (const import_bucket_t *bucket, const char *id);
/* Reports the ACL of a version or of the bucket, unless it is private. */
void import_source_check_acl (import_bucket_t *bucket, const char *key, const char *id);

/* --- keys.c; the main thread, except for import_key_version --- */

/* The key starts without versions. */
import_key_t *import_key_new (import_bucket_t *bucket, const char *key,
                              void (*run) (import_key_t *self));
void import_key_destroy (import_key_t **self_p);
/* Appends an older version. */
int import_key_add (import_key_t *self, const listed_t *version, dfs_error_t *err);
/* Reads the version at INDEX, where 0 is the newest. */
int import_key_version (const import_key_t *self, uint64_t index, listed_t *out,
                        dfs_error_t *err);
/* Takes the key, and runs it in the pool. Waits while the queue is full. */
void import_key_submit (import_key_t **self_p);
/* Waits until at most MAX tasks are left. */
void import_wait (import_t *self, size_t max);
thread_task_f import_key_task;

/* --- settings.c --- */

/* Creates the bucket with the settings that its versions need. Returns false after it
 * has reported a failure. */
bool import_settings_begin (import_bucket_t *bucket);
/* Must precede each change of an object, on any thread. Removes the lifecycle rules,
 * which would otherwise act on a key whose newer versions are still missing. */
int import_settings_pause (import_bucket_t *bucket, dfs_error_t *err);
/* Copies the other settings. */
void import_settings_end (import_bucket_t *bucket);

/* --- copy.c and versions.c; a pool thread --- */

/* Downloads, verifies and commits VERSION. */
int import_copy (import_key_t *key, const listed_t *version,
                 const import_marks_t *marks, dfs_error_t *err);
/* Imports all versions of KEY. */
void import_versions (import_key_t *key);

/* --- extras.c --- */

/* Notes that the source has listed the version ID of KEY. */
void import_extras_note (import_key_t *key, const char *id);
/* Counts or deletes the versions that only the cluster has. The source's listing must
 * have been complete. */
void import_extras_find (import_bucket_t *bucket);
/* Deletes the version ID of KEY if the source confirms that it lacks it. Returns true
 * if it was deleted. Any thread may call this function. */
bool import_extras_remove (import_key_t *key, const char *id);

#endif
