/* SPDX-License-Identifier: MPL-2.0 */
/* The state of a bucket store, and the functions that its files share.
 *
 * Requests run in two pools (uploads and downloads), on the monitor thread, on the
 * keeper thread, and on the callers of store_verify and store_read. The mutex `lock` is
 * never held during I/O, so a hanging bucket cannot delay a heartbeat. */
#ifndef WORKER_BUCKET_BUCKET_PRIVATE_H
#define WORKER_BUCKET_BUCKET_PRIVATE_H

#include "common/thread/thread_pool.h"
#include "worker/bucket/bucket.h"
#include "worker/bucket/ledger.h"
#include "msgs/s3/s3_xml.h"
#include "worker/store/backend.h"

#define BUCKET_LABEL "dfs-label"
#define BUCKET_OWNER "dfs-owner"

/* Each kind of access has its own error, which only its own success clears. */
enum bucket_access {
    ACCESS_READ,
    ACCESS_OBJECT, /* a read of a chunk, whereas the label tests ACCESS_READ */
    ACCESS_OWN,
    ACCESS_WRITE,
    ACCESS_SCRUB,
    ACCESS_DELETE,
    ACCESSES
};

enum { BUCKET_UNREADABLE_MAX = 256 };

/* The temporary files of uploads or of downloads. */
typedef struct spool {
    unsigned files;
    uint64_t bytes;
} spool_t;

/* The content of the file bucket-claim. */
typedef struct bucket_claim {
    uint64_t place; /* identifies the data directory for which the claim was made */
    uint64_t token; /* the last one that was read back from the bucket, or 0 */
    uint64_t next_token;  /* one that may have reached the bucket since, or 0 */
    uint64_t url;         /* a hash of the URL that the index describes */
    uint32_t incarnation; /* of the cluster; 0 until it is known */
    bool inherited;       /* the directory used the folder before folders had owners */
} bucket_claim_t;

typedef struct bucket {
    const store_backend_t *backend;
    store_config_t config;
    int lock_fd;
    char label[160]; /* the content of the label object */
    s3_client_t *s3;
    ledger_t *ledger;
    thread_pool_t *uploader, *downloader;
    thread_pool_t *historian;  /* writes read histories */
    atomic_uint histories;     /* that are queued */
    atomic_uint spool_number;  /* makes the names of spool files distinct */
    pthread_t monitor, keeper; /* valid if `running` is set */
    bool running;
    pthread_mutex_t tending; /* keeps a page of a listing and a deletion apart */
    copykey_t scrub_key;     /* where store_scrub continues, if `scrub_started` */
    bool scrub_started;
    uint64_t refused_at;  /* the `since` of the last failed deletion; under `tending` */
    atomic_bool outdated; /* the keeper is to mark the index as outdated */
    atomic_bool displaced; /* another token has replaced that of the claim */
    uint64_t place;        /* identifies this data directory */

    pthread_rwlock_t owning; /* guards the next two fields, also during requests */
    bucket_claim_t claim;
    uint64_t token_expires; /* monotonic clock */

    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t wake;
    bool closing;
    bool down;    /* the last probe failed, so requests fail without being sent */
    bool suspect; /* a reader gave up on a request, so the monitor should probe */
    char trouble[ACCESSES][256];
    object_t unreadable[BUCKET_UNREADABLE_MAX]; /* their last read has failed */
    size_t n_unreadable;
    uint64_t probing_since; /* monotonic clock; 0 unless a probe awaits its reply */
    spool_t uploads, downloads;
    uint64_t scrub_rate;
    uint64_t passes_requested;
    store_scrub_t scrub;
} bucket_t;

static inline bucket_t *bucket_of (store_t *store)
{
    return (bucket_t *)(void *)store;
}

#define BUCKET_FUNCTION(name) __typeof__ (store_##name) bucket_##name

/* --- bucket.c --- */

/* Opens the store without starting its threads. With REBUILD, it replaces the index. */
bucket_t *bucket_load (const store_config_t *config, bool rebuild, dfs_error_t *err);
BUCKET_FUNCTION (close);

/* --- rows.c: the transitions of rows; each call is one update --- */

uint16_t bucket_today (const bucket_t *self);
void bucket_fill_info (const row_t *row, store_info_t *info);
/* Reads the first live row with a key above AFTER, which may be NULL or point into
 * ROW. Returns 1, 0 or an error. */
int bucket_next_live (bucket_t *self, const copykey_t *after, row_t *row,
                      dfs_error_t *err);
/* Makes a verified OBJECT live. Returns DFS_EEXIST if a live one is as new. */
int bucket_record_upload (bucket_t *self, const object_t *object, uint64_t upload,
                          dfs_error_t *err);
/* Records a new OBJECT whose upload has failed, and which was never reported. */
void bucket_record_rejected (bucket_t *self, const object_t *object,
                             enum row_state state);
/* Records that OBJECT was read and is correct. A standby object becomes live if the
 * chunk has no live one. */
int bucket_record_verified (bucket_t *self, const object_t *object, dfs_error_t *err);
/* Records that OBJECT is missing or wrong, for the reason WHY. */
void bucket_record_damage (bucket_t *self, const object_t *object,
                           const dfs_error_t *why);
/* Enters the objects of PAGE. Unknown objects become live if the index is new or
 * outdated, and are put on standby otherwise. */
int bucket_record_page (bucket_t *self, const s3_page_t *page, dfs_error_t *err);
BUCKET_FUNCTION (drop);
BUCKET_FUNCTION (restore);

/* --- health.c --- */

/* Records the result RC of an access. For a failure, it also puts the bucket's URL into
 * ERR, which must not be NULL. Returns RC. */
int bucket_note (bucket_t *self, enum bucket_access access, int rc, dfs_error_t *err);
/* Works like bucket_note for a read of OBJECT. The error stays until each object that
 * has failed was noted with DFS_OK. */
int bucket_note_object (bucket_t *self, const object_t *object, int rc,
                        dfs_error_t *err);
/* Sets the condition, the fault and the trouble of OUT if the bucket has a problem. */
void bucket_describe_trouble (bucket_t *self, store_disk_t *out);
/* Returns DFS_EUNAVAIL if ACCESS is known to fail at present. */
int bucket_usable (bucket_t *self, enum bucket_access access, dfs_error_t *err);
/* Reads the small object NAME as a string. VERSION is that of s3_sink_t. */
int bucket_get_text (bucket_t *self, const char *name, char *text, size_t size,
                     char *version, dfs_error_t *err);
int bucket_put_text (bucket_t *self, const char *name, const char *text,
                     dfs_error_t *err);
/* Returns DFS_EUNAVAIL unless the bucket has the correct label. */
int bucket_read_label (bucket_t *self, dfs_error_t *err);
int bucket_write_label (bucket_t *self, dfs_error_t *err);
/* Requests at most MAX names that follow the page that PAGE holds. */
int bucket_list_page (bucket_t *self, s3_page_t *page, unsigned max, dfs_error_t *err);
/* Waits for NS nanoseconds. Returns false if the store is closing. */
bool bucket_pause (bucket_t *self, uint64_t ns);
void *bucket_monitor_main (void *arg);

/* --- owner.c; ERR must not be NULL --- */

/* Reads or creates the claim. This must precede the creation of an index. */
int bucket_load_claim (bucket_t *self, const uint8_t disk_id[16], dfs_error_t *err);
/* Marks the index as outdated if the URL has changed. No thread may be running yet. */
int bucket_record_url (bucket_t *self, dfs_error_t *err);
uint32_t bucket_incarnation (const bucket_t *self);
/* Asks the bucket whether this worker owns the folder, and records the result. Returns
 * DFS_EROFS if it does not, and another error if that is unknown. A call with WRITING
 * must precede each change of the folder, and claims an unused one. */
int bucket_check_owner (bucket_t *self, bool writing, dfs_error_t *err);
int bucket_describe_owner (bucket_t *self, FILE *out, dfs_error_t *err);
int bucket_become_owner (bucket_t *self, dfs_error_t *err);

/* --- spool.c --- */

/* Reserves one file of BYTES in SPOOL. Returns false if the spool is full. */
bool bucket_spool_reserve (bucket_t *self, spool_t *spool, uint64_t bytes);
/* Returns whether a download of BYTES would leave most of the spool free. */
bool bucket_spool_has_spare (bucket_t *self, uint64_t bytes);
void bucket_spool_release (bucket_t *self, spool_t *spool, uint64_t bytes);
/* Returns an empty file without a name, or DFS_EUNAVAIL. */
int bucket_spool_open (bucket_t *self, dfs_error_t *err);

/* --- download.c --- */

/* Reads all of OBJECT once, and checks it. Returns DFS_EDAMAGED if it is missing or
 * wrong, and records nothing. */
int bucket_read_back (bucket_t *self, const object_t *object, dfs_error_t *err);
/* Reads and checks all of OBJECT, and records the result. */
int bucket_verify_object (bucket_t *self, const object_t *object, dfs_error_t *err);
/* Reads only the CRC table of OBJECT, and records a failure. */
int bucket_probe_object (bucket_t *self, const object_t *object);
thread_task_f bucket_download_task, bucket_history_task;
BUCKET_FUNCTION (open_chunk);
BUCKET_FUNCTION (close_chunk);
BUCKET_FUNCTION (chunk_info);
BUCKET_FUNCTION (mark_read);
BUCKET_FUNCTION (prefetch);
BUCKET_FUNCTION (read_ahead);
BUCKET_FUNCTION (read);
BUCKET_FUNCTION (verify);

/* --- upload.c --- */

thread_task_f bucket_upload_task;
BUCKET_FUNCTION (begin);
BUCKET_FUNCTION (write);
BUCKET_FUNCTION (seal);
BUCKET_FUNCTION (abort);
BUCKET_FUNCTION (put);

/* --- keeper.c --- */

/* Lists the whole bucket, and enters each page. */
int bucket_list (bucket_t *self, dfs_error_t *err);
void *bucket_keeper_main (void *arg);
BUCKET_FUNCTION (reclaim);
BUCKET_FUNCTION (scrub);

#endif
