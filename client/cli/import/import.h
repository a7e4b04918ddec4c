/* SPDX-License-Identifier: MPL-2.0 */
/* The state of "dfs-client import", which copies buckets from an S3 server.
 *
 * The main thread imports one bucket at a time. It lists the source, and hands each key
 * to a pool thread, which imports the versions of that key from the oldest to the
 * newest. The import compares each version with the cluster, and
 * each version is committed atomically with its metadata and lock. A record on each
 * bucket and version tells imported settings from those made in the cluster. */
#ifndef CLIENT_CLI_IMPORT_IMPORT_H
#define CLIENT_CLI_IMPORT_IMPORT_H

#include <pthread.h>
#include <stdatomic.h>

#include "client/cli/import/command.h"
#include "client/cli/import/replies.h"
#include "client/lib/dfs_people.h"
#include "client/tool/output.h"
#include "common/thread/thread_pool.h"
#include "msgs/s3/s3_client.h"
#include "msgs/xattr_set.h"

#define IMPORT_PLAINTEXT_HINT                                                          \
    "first create the bucket with 'dfs-client mkdir --encrypt managed', or use "       \
    "--allow-plaintext"

enum import_action {
    IMPORT_COPIED,
    IMPORT_UPDATED, /* the tags or the lock of a version */
    IMPORT_DELETED,
    IMPORT_SETTING,
    IMPORT_KEPT,  /* a setting, tags or a lock that differ from the source */
    IMPORT_EXTRA, /* a version or a bucket that only the cluster has */
    IMPORT_FAILED,
    IMPORT_ACTIONS
};

enum import_field {
    FIELD_SOURCE,
    FIELD_PAUSED, /* has a bit for each field that an import has removed temporarily */
    FIELD_VERSIONING,
    FIELD_OBJECT_LOCK,
    FIELD_RULES,
    FIELD_POLICY,
    FIELD_CORS,
    FIELD_TAGS,
    FIELD_RETENTION,
    FIELD_HOLD,
    FIELD_UNRECORDED, /* 1 while versions from release 0.4.0 may lack their records */
    FIELD_EVENTS,
    FIELD_QUOTA,
    FIELD_HEADERS,
    FIELD_LOSSES, /* has a bit for each header that the copy lacks */
    FIELD_SERVER,
    IMPORT_FIELDS
};

/* A fingerprint of each value that was last imported, or 0 if there was none. */
typedef struct import_record {
    uint64_t of[IMPORT_FIELDS];
} import_record_t;

#define IMPORT_UNKNOWN UINT64_MAX /* release 0.4.0 may have imported a value */
enum { IMPORT_RECORD_TEXT = 32 * IMPORT_FIELDS };

typedef struct import_checkpoint import_checkpoint_t;

typedef struct import {
    const import_args_t *args;
    dfs_t *dfs;
    s3_client_t *source;
    thread_pool_t *pool;
    atomic_bool stopped;
    import_checkpoint_t *checkpoint;
    atomic_uint_least64_t resumed; /* the versions that were found in the checkpoint */
    /* Only the main thread uses the next two members. */
    bool has_listed;     /* the listing of a bucket was complete */
    bool interrupted;    /* by an outage, or by the end of the access key */
    atomic_bool reached; /* the source has replied like an S3 server */
    atomic_uint_least64_t quiet_until; /* delays the next message about waiting */
    atomic_uint_least64_t down_since;  /* monotonic clock; 0 while the source works */
    atomic_uint outages; /* consecutive failures that would affect any object */
    atomic_uint_least64_t done[IMPORT_ACTIONS], bytes, received;
    atomic_uint_least64_t unchanged, unverified;
    atomic_int_least64_t growth; /* the bytes that a dry run would have added */
    json_t *named; /* the set of keys from --keys for each remaining bucket */
    bool met_minio;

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
    char *existing;     /* PATH, or else the deepest existing directory above it */
    const char *prefix; /* limits the source's listing; may be NULL */
    bool is_minio;
    uint64_t quota; /* at the source */
    bool quota_pending, quota_replaced;
    int64_t growth_max; /* the value of the import's GROWTH that exhausts a quota */
    atomic_uint_least64_t skipped; /* the versions that need an encrypted directory */
    dfs_bucket_t source, dest;     /* the settings of both sides */
    bool rules_known;              /* SOURCE has the source's lifecycle rules */
    bool has_acls;                 /* the source supports ACLs */
    bool encrypted;                /* the destination has a directory key */
    bool has_effects;              /* the destination had lifecycle rules or grants */
    bool may_have_links;           /* the destination may contain a symlink */
    bool unrecorded;               /* FIELD_UNRECORDED, for the pool threads */
    atomic_bool incomplete;        /* a version or a lock could not be copied */
    atomic_bool has_others;        /* it may have versions that the source lacks */
    atomic_bool recoded;           /* reads will encode some of the copied metadata */
    dfs_public_t policy;           /* the source's grants */
    bool policy_pending;           /* they are to be set after the objects */
    pthread_mutex_t lock;          /* guards the next two members while tasks run */
    import_record_t record;
    bool rules_checked; /* import_rules_pause has nothing left to do */
    bool rules_removed; /* it has removed them, or would have; guarded too */
    uint64_t *seen;     /* see extras.c; only the main thread changes it */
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
    bool is_directory; /* the cluster lists a directory as this key */
    bool null_copied;  /* this run has replaced the null version */
} import_key_t;

/* The properties of a version that can change. */
typedef struct import_marks {
    char *tags; /* in the stored form; NULL if they are unknown */
    dfs_object_lock_t lock;
    bool altered; /* the cluster has changed the headers, the ACL or the time */
} import_marks_t;

/* --- report.c; any thread --- */

void import_report_begin (import_t *self);
/* KEY and ID may be NULL. Without an ID, KEY is the name of a setting. */
void import_report (import_bucket_t *bucket, enum import_action action, const char *key,
                    const char *id, uint64_t bytes);
/* Reports that WHAT was not carried over because of ERR. KEY and ID may be NULL. Stops
 * the import if one side seems to be unusable. */
void import_report_failure (import_bucket_t *bucket, const char *key, const char *id,
                            const char *what, const dfs_error_t *err);
/* Reports ERR as the failure of WHAT in the bucket if RC is negative. */
bool import_succeeded (import_bucket_t *bucket, int rc, const char *what,
                       const dfs_error_t *err);
/* Returns the number of failures that this thread has met. */
uint64_t import_thread_failures (void);
/* Prints a warning about NAME, which may be NULL. */
void import_report_note (import_t *self, const char *name, const char *text);
/* Prints the lines that concern all versions of a bucket. */
void import_report_bucket (import_bucket_t *bucket);
/* Draws the progress bar, and notices signals. The caller holds the lock. */
void import_report_progress (import_t *self);
/* Prints the summary, and returns the exit status. */
int import_report_end (import_t *self);

/* --- source.c; any thread --- */

typedef struct import_document {
    char *text; /* owned, and terminated by a NUL; NULL if the source has none */
    size_t len;
} import_document_t;

/* Works like s3_client_read, but waits for the end of an outage until the timeout. The
 * result is then DFS_EUNAVAIL. It is DFS_ENOENT for S3_NO_OBJECT, DFS_ENOATTR for
 * S3_NOT_SET, DFS_EPERM for a denial, and DFS_EPROTO for any other error.
 * The sink may advance the offset in READ, which restarts the timeout. If the entire
 * source is still down at the timeout, the import stops. */
int import_source_read (import_t *self, const s3_read_t *read, const s3_sink_t *sink,
                        s3_reply_t *reply, dfs_error_t *err);
/* Replaces PAGE by the page that follows it. BUCKET is NULL for the list of buckets. */
int import_source_page (import_t *self, const import_bucket_t *bucket, listing_t *page,
                        dfs_error_t *err);
/* Reads the subresource NAME of the version ID of KEY, or of the bucket if both are
 * NULL. Succeeds without a text if the source has no such setting. */
int import_source_setting (import_bucket_t *bucket, const char *key, const char *id,
                           const char *name, import_document_t *out, dfs_error_t *err);
/* Reads JSON from MinIO's administration API. Returns DFS_ENOATTR after a refusal. */
int import_source_admin (import_t *self, const s3_read_t *read, import_document_t *out,
                         dfs_error_t *err);
/* Returns the value of the parameter versionId for ID, which may be NULL. */
const char *import_source_id (const import_bucket_t *bucket, const char *id);
/* Reports the ACL of a version or of the bucket, unless it is private. */
void import_source_check_acl (import_bucket_t *bucket, const char *key, const char *id);

/* --- checkpoint.c --- */

void import_checkpoint_open (import_t *import);
/* Reports the omitted comparisons. Keeps the checkpoint only after an interruption. */
void import_checkpoint_close (import_t *import);
/* Records that VERSION was imported without a failure, and has MARKS at the source. */
void import_checkpoint_add (const import_key_t *key, const listed_t *version,
                            const import_marks_t *marks);
/* Returns true if an interrupted run has recorded VERSION with these MARKS. */
bool import_checkpoint_has (const import_key_t *key, const listed_t *version,
                            const import_marks_t *marks);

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

/* --- record.c; the thread that owns the record --- */

enum import_verdict { VERDICT_EQUAL, VERDICT_REPLACE, VERDICT_KEEP };

/* Returns the fingerprint of a formatted text, which is 0 if the text is empty. */
uint64_t import_fingerprint (const char *format, ...)
    __attribute__ ((format (printf, 1, 2)));
/* TEXT is the value of IMPORT_XATTR, or NULL. */
import_record_t import_record_parse (const char *text);
void import_record_format (const import_record_t *self, char text[IMPORT_RECORD_TEXT]);
/* Compares the fingerprints of FIELD on both sides. Returns an import_verdict, or
 * DFS_ECONFLICT if both sides have changed. */
int import_record_judge (const import_t *import, const import_record_t *self,
                         enum import_field field, uint64_t source, uint64_t dest,
                         dfs_error_t *err);
/* Stores RECORD on the bucket, unless it is unchanged. */
int import_record_save (import_bucket_t *bucket, import_record_t record,
                        dfs_error_t *err);
/* Must precede the temporary removal of a setting. */
int import_record_pause (import_bucket_t *bucket, enum import_field field,
                         dfs_error_t *err);
/* Reports and records that VERDICT was carried out for a setting of the bucket. */
int import_record_settle (import_bucket_t *bucket, enum import_field field, int verdict,
                          uint64_t source, dfs_error_t *err);

/* --- destination.c; the main thread --- */

/* Checks that the import may use the directory, and reads its settings and record. */
int import_dest_open (import_bucket_t *bucket, dfs_error_t *err);
/* Creates the directory, and records its source. */
int import_dest_claim (import_bucket_t *bucket, dfs_error_t *err);
/* Reports the imported buckets whose names are not in the set LISTED. */
int import_dest_report_others (import_t *import, const json_t *listed,
                               dfs_error_t *err);
/* A dry run does not create the bucket, so this function turns its DFS_ENOENT into 0.
 */
int import_unless_missing (const import_bucket_t *bucket, int rc);

/* --- rules.c and policy.c; the main thread, except for import_rules_pause --- */

void import_rules_begin (import_bucket_t *bucket);
/* Must precede each change of an object. Removes the imported lifecycle rules, which
 * would otherwise act on a key whose newer versions or locks are still missing. */
int import_rules_pause (import_bucket_t *bucket, dfs_error_t *err);
void import_rules_end (import_bucket_t *bucket);
/* Withdraws the grants that the source no longer has. Returns false, after a report, if
 * new objects could become public although they are private at the source. */
bool import_policy_begin (import_bucket_t *bucket);
void import_policy_end (import_bucket_t *bucket);

/* --- settings.c; the main thread --- */

/* Creates the bucket with the settings that its versions need. Returns false after it
 * has reported a failure. */
bool import_settings_begin (import_bucket_t *bucket);
/* Copies the other settings. */
void import_settings_end (import_bucket_t *bucket);
void import_events_end (import_bucket_t *bucket);

/* --- quota.c and key_file.c; the main thread --- */

void import_quota_begin (import_bucket_t *bucket);
void import_quota_end (import_bucket_t *bucket);
/* Sets NAMED, also after an error. */
int import_key_file_read (import_t *self, dfs_error_t *err);

/* --- admission.c; any thread --- */

/* Checks that the path of KEY does not lead through a symlink. */
int import_admit_path (const import_key_t *key, dfs_error_t *err);
/* Returns the owned value of HEADERS_XATTR for a version with the headers in REPLY, and
 * describes them in RECORD. Returns NULL if the version must not be copied. */
char *import_admit (const import_key_t *key, const s3_reply_t *reply,
                    import_record_t *record, dfs_error_t *err);
/* Returns the value of FIELD_HEADERS, which is not 0 even if HEADERS is NULL. */
uint64_t import_headers_fingerprint (const char *headers);
/* Reports the headers that the copy of the version ID lacks. */
void import_report_losses (import_key_t *key, const char *id,
                           const import_record_t *record);
bool import_is_retained (const dfs_object_lock_t *lock);
int import_admit_retention (const import_t *import, const dfs_object_lock_t *old,
                            const dfs_object_lock_t *next, dfs_error_t *err);
/* Checks that a version with LOCK can be deleted or overwritten. */
int import_admit_removal (const dfs_object_lock_t *lock, dfs_error_t *err);
/* Checks that the bucket can get the source's versioning or object lock. */
int import_admit_setting (const import_bucket_t *bucket, enum import_field field,
                          dfs_error_t *err);
/* Stands for import_copy in a dry run. VERSION overwrites REPLACED bytes. */
int import_rehearse_copy (import_key_t *key, const listed_t *version,
                          import_record_t *record, uint64_t replaced, dfs_error_t *err);

/* --- marks.c, copy.c and versions.c; the thread that owns the key --- */

/* Reads the marks of the version ID at the source. The caller frees the tags. */
int import_marks_read (import_key_t *key, const char *id, import_marks_t *marks,
                       dfs_error_t *err);
import_record_t import_marks_record (const import_marks_t *marks);
/* Updates a version that has the marks DEST and the record OLD, and reports the result.
 */
void import_marks_update (import_key_t *key, const char *id,
                          const import_marks_t *source, const import_marks_t *dest,
                          const import_record_t *old);
/* Returns 1 if the cluster has VERSION with its original time, 0 if not, or an error.
 */
int import_has_copy (const import_key_t *key, const listed_t *version,
                     dfs_error_t *err);
/* Downloads and verifies VERSION, completes its RECORD, and commits both. */
int import_copy (import_key_t *key, const listed_t *version,
                 const import_marks_t *marks, import_record_t *record,
                 dfs_error_t *err);
/* Imports all versions of KEY. */
void import_versions (import_key_t *key);

/* --- extras.c --- */

/* Notes that the source has listed the version ID of KEY. */
void import_extras_note (import_key_t *key, const char *id);
/* Returns true if that has been noted. */
bool import_extras_has (import_key_t *key, const char *id);
/* Reads the headers of the version ID, and only its first byte if it HAS_DATA. */
int import_probe (import_key_t *key, const char *id, bool has_data, s3_reply_t *reply,
                  dfs_error_t *err);
/* Reports or deletes the versions that only the cluster has. The source's listing must
 * have been complete. */
void import_extras_find (import_bucket_t *bucket);
/* Returns 1 if the source lacks the version, 0 if it has it, or an error. After 1, ERR
 * has the reply. Any thread may call this function. */
int import_is_missing (import_key_t *key, const char *id, dfs_error_t *err);
/* Deletes the version ID of KEY in the cluster, on any thread. */
int import_delete (import_key_t *key, const char *id, dfs_error_t *err);

#endif
