/* SPDX-License-Identifier: MPL-2.0 */
/* The functions of libdfs that the bundled programs use beyond the public API and the
 * engine in tree/.
 *
 * This header is not installed, and libdfs.so does not export these functions, so they
 * may change in any release. Any thread may call them. */
#ifndef CLIENT_LIB_INTERNAL_H
#define CLIENT_LIB_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "client/lib/ask.h"
#include "client/lib/dfs_admin.h"
#include "client/lib/dfs_bucket.h"
#include "client/lib/dfs_encryption.h"
#include "client/lib/dfs_past.h"
#include "client/lib/dfs_people.h"
#include "client/lib/writers.h"
#include "common/arena.h"
#include "msgs/auth/keys.h"
#include "msgs/caller.h"
#include "msgs/control.pb-c.h"
#include "msgs/lifecycle.h"
#include "msgs/xattr_set.h"

/* --- entries and listings --- */

#define ID_NONE UINT32_MAX /* a uid or gid that is missing, or that does not change */

/* One entry of a cluster or of a local file system. */
typedef struct tree_entry {
    enum dfs_type type; /* DFS_NONE: it does not exist, or its type is unknown */
    uint32_t mode;      /* without the set-ID bits for which a file stores no ID */
    uint32_t uid, gid, nlink;
    uint32_t special; /* the S_IFMT bits of a special file */
    uint64_t size, mtime_ns, rdev, device, inode;
    /* Only for an entry in a cluster: */
    uint64_t version, ctime_ns, chunk_size, key_id;
    uint64_t xattrs_hash; /* equal in every cluster; 0: no extended attributes */
    uint8_t digest[32];   /* sha256_tree */
    char owner[64];
    uint32_t policy;
    bool has_digest;
    bool mapped;      /* UID is the one that is mapped to OWNER */
    bool implicit;    /* as in dfs_attr_t */
    bool in_bucket;   /* it is in a bucket with settings */
    bool remote_link; /* the symlink leads to another cluster */
    /* The current settings of a directory. Brokers of release 2 send none. */
    bool is_private;
    bool enforces_modes, modes_apply; /* as in dfs_rights_t */
    bool is_bucket;                   /* it has versioning or rules */
    bool is_mirrored_bucket;          /* it has versioning or lifecycle rules */
    bool denied;                      /* the user may not read the directory */
    uint64_t shares; /* hash of the permissions that are set on it; 0: none */
    uint64_t quota_bytes, quota_files;
    /* Only the engine of tree/tree.h sets these members. */
    int error; /* the errno value if the entry or its contents are unreadable */
    bool excluded, mount_point;
    bool own_key, own_policy; /* its directory has another one */
    bool is_vault, is_public;
    bool exact;    /* this copy must not inherit a default ACL */
    bool obsolete; /* the copy must replace the inode of this file */
    /* These members come last. They are borrowed, except after tree_entry_copy. */
    _Alignas(8) const char *path; /* relative to the top of the listing, which is "" */
    const char *target;           /* of a symlink, otherwise NULL */
    xattr_set_t xattrs;           /* those that the listing has asked for */
    /* In a listing of lost files: the ID of a noncurrent version, or NULL. */
    const char *noncurrent_id;
    const Dfs__Attr *listed; /* the whole message, in the callback of a listing */
} tree_entry_t;

/* A flag for the mode in dfs_mkdir, dfs_setattr and dfs_at_setattr, with which a copy
 * of a tree reproduces an implicit directory. */
#define MODE_IMPLICIT 0x20000000u

#define MODE_MASKED_BITS(mode) ((mode) >> 20 & 0777) /* see DFS_MODE_UMASK */
#define MODE_SET_ID            06000u                /* set-user-ID and set-group-ID */

/* These work like dfs_list and dfs_stat_many, and also fill EXTRA. A lookup sets none
 * of its pointers. */
typedef int (list_with_extra_f) (const char *path, const dfs_stat_t *st,
                                 const tree_entry_t *extra, void *arg);
int list_with_extra (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
                     list_with_extra_f *each, void *arg, dfs_error_t *err);
int stat_with_extra (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                     dfs_stat_t *st, tree_entry_t *extra, int *codes, dfs_error_t *err);

/* Works like list_with_extra, and also lists the extended attribute NAME, or all of
 * them if NAME is "". */
int list_with_xattrs (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
                      const char *name, list_with_extra_f *each, void *arg,
                      dfs_error_t *err);

/* Returns true if the format level in force is at least LEVEL. */
bool client_has_level (dfs_t *dfs, uint32_t level);
/* Works like dfs_set_caller, but can also mark the changes of this thread as copies. */
void client_set_caller (local_user_t user);
/* Works like dfs_events_acknowledge, but a REFUSED event counts as dropped. */
int client_events_finish (dfs_t *dfs, const char *target, uint64_t sequence,
                          bool refused, dfs_error_t *err);
/* Returns true if the broker reports the settings of directories in tree_entry_t. */
bool client_lists_settings (dfs_t *dfs);
/* Returns the limit of compliance locks that the broker has reported, in ns. */
uint64_t client_compliance_max (dfs_t *dfs);
/* Returns the last entry of DIR as the broker has sent it. */
const Dfs__Attr *dir_wire_attr (const dfs_dir_t *dir);
/* Returns the name under which DFS authenticates. */
const char *client_user (const dfs_t *dfs);
/* Limits the uploads and downloads of DFS to an average of RATE bytes per second. Call
 * this function before the first request. A RATE of 0 means no limit. */
void client_limit_bandwidth (dfs_t *dfs, uint64_t rate);
/* Lets another thread see that the brokers do not reply. A request sets *SINCE to the
 * monotonic time if it is 0. A reply renews it, or resets it to 0 if no other request
 * is pending. The notice of a rate limit also renews it, but a timeout does not. Call
 * this function before the first request. SINCE must outlive the handle. */
void client_watch_replies (dfs_t *dfs, atomic_ullong *since);
/* Reads the numbers of hourly to yearly snapshots of POLICY. Any user may call it. */
int client_policy_schedule (dfs_t *dfs, uint32_t policy, uint32_t counts[5],
                            dfs_error_t *err);
/* Works like dfs_policy_assign for the INODE that was found at PATH, even if the path
 * now leads elsewhere. Format level 1 can only use the path. */
int client_policy_assign (dfs_t *dfs, const char *path, uint64_t inode, uint32_t policy,
                          dfs_error_t *err);

/* --- searching --- */

typedef struct search_result {
    dfs_entry_t entry;          /* its path is relative */
    dfs_removed_t removed;      /* only of a deleted entry */
    const Dfs__ListEntry *wire; /* has the remaining facts */
} search_result_t;

typedef struct search_step {
    const char *path;
    const char *text;  /* as in common/name_search.h; "" matches all names */
    const char *after; /* the NEXT of the previous step, or "" */
    bool deleted;      /* finds the restorable entries instead of the current ones */
    int (*each) (void *arg, const search_result_t *result);
    bool (*has_ended) (void *arg); /* called after each page, which may be empty */
    void *arg;
    bool shallow; /* set by search_run: the broker has omitted the subdirectories */
    dfs_error_t omission; /* likewise: it has omitted overlong paths */
} search_step_t;

/* Runs a part of a search below a directory. An older broker does not filter, so EACH
 * must match the names again. *NEXT stays unchanged at the end of the search. Otherwise
 * the caller frees it. */
int search_run (dfs_t *dfs, search_step_t *step, char **next, dfs_error_t *err);

/* --- copies with owners and extended attributes --- */

typedef struct archive_attributes {
    uint32_t mode; /* UINT32_MAX: unchanged */
    uint32_t uid, gid;
    uint64_t mtime_ns;  /* UINT64_MAX: unchanged */
    xattr_set_t xattrs; /* in a change: the new values and the removals */
} archive_attributes_t;

typedef struct archive_support {
    uint32_t level; /* the format level in force */
    bool owners;    /* the user may store owners and privileged attributes */
} archive_support_t;

/* The functions of this section follow remote links. This one examines the cluster that
 * stores PATH, which need not exist. */
int archive_support (dfs_t *dfs, const char *path, archive_support_t *out,
                     dfs_error_t *err);
/* Reads all extended attributes of PATH into a set that the caller clears. */
int archive_read_xattrs (dfs_t *dfs, const char *path, bool follow, xattr_set_t *out,
                         dfs_error_t *err);
/* Applies CHANGE to PATH atomically. */
int archive_set (dfs_t *dfs, const char *path, const archive_attributes_t *change,
                 dfs_error_t *err);
/* Creates a special file. MODE includes its type. */
int archive_make_special (dfs_t *dfs, const char *path, uint32_t mode, uint64_t rdev,
                          dfs_error_t *err);
/* Gives the file FROM the further name TO. */
int archive_link (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err);

typedef struct archive_put_hooks {
    /* Fills the zeroed *CHANGE, except for its time, for item I, which is open as FD.
     * The library commits it with the content, and frees it. The function runs in a
     * thread of the library each time the file is opened. */
    int (*describe) (size_t i, int fd, archive_attributes_t *change, void *arg,
                     dfs_error_t *err);
    void *arg;
    bool small_holes; /* also keep holes that are smaller than a chunk */
    bool exact_modes; /* also replace a mode that a tree with enforced modes would keep
                       */
} archive_put_hooks_t;
/* Works like dfs_put. */
int archive_put (dfs_t *dfs, dfs_put_item_t *items, size_t n,
                 const dfs_put_options_t *options, const archive_put_hooks_t *hooks,
                 dfs_error_t *err);

typedef struct archive_get_hooks {
    /* Receives the complete file FD before it gets the name PATH, in a thread of the
     * library. With SETS_ATTRIBUTES, only its owner has access so far, and STORED
     * describes the version that was read. Otherwise, STORED is NULL. */
    int (*finish) (int fd, const char *path, const archive_attributes_t *stored,
                   void *arg, dfs_error_t *err);
    void *arg;
    bool sets_attributes;
} archive_get_hooks_t;
/* Works like dfs_get. HOOKS may be NULL. */
int archive_get (dfs_t *dfs, dfs_get_item_t *items, size_t n,
                 const dfs_get_options_t *options, const archive_get_hooks_t *hooks,
                 dfs_error_t *err);

/* --- absent workers --- */

/* Sets whether the commits of this thread wait for absent workers, and returns the old
 * setting, which is initially true. Without the wait, they fail with DFS_ENOREPLICAS,
 * also if the commit of another thread is waiting. The changes stay buffered, so the
 * last close of a file must wait. */
bool file_wait_for_workers (bool wait);

/* --- locks --- */

/* Shows that a session has held its locks without interruption. */
typedef struct lock_proof {
    uint64_t session, token; /* TOKEN is 0 below format level 6 */
} lock_proof_t;

typedef struct lock_grant {
    dfs_attr_t attr; /* as in dfs_lock_stat */
    lock_proof_t proof;
    uint64_t released; /* as in OpResult; UINT64_MAX if it is unknown */
} lock_grant_t;

/* Works like dfs_lock without waiting. With FORMER, it instead takes over the locks
 * that the owner of LOCK has in that session, and LOCK must cover the file. */
int lock_take (dfs_t *dfs, uint64_t inode, dfs_lock_t *lock, const lock_proof_t *former,
               lock_grant_t *grant, dfs_error_t *err);
/* Returns true if the owner of LOCK holds any lock on INODE. */
bool lock_is_held (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock);
/* Returns true if that owner holds any byte outside the range of LOCK. */
bool lock_holds_outside (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock);
/* Releases the locks of OWNER on INODE in the background. */
void lock_release_later (dfs_t *dfs, uint64_t inode, uint64_t owner, bool flock);

enum { STAT_NAMES_MAX = 128 };

/* Looks up N names in one request, without following a symlink at the end. Sets
 * CODES[i], and ATTRS[i] if that code is 0. */
int client_stat_names (dfs_t *dfs, const dfs_at_t *names, size_t n, dfs_attr_t *attrs,
                       int *codes, dfs_error_t *err);
/* Sets *GID to the group of AT, even after dfs_hide_mapped_ids, or to 0 for none. */
int at_group (dfs_t *dfs, dfs_at_t at, uint32_t *gid, dfs_error_t *err);

/* --- continuing the work of a process that has ended --- */

/* The state of a session, in memory that outlives its process. */
typedef struct session_state {
    atomic_ullong cluster, session;
    atomic_ullong request; /* the last number that a change has used */
    /* The last early reply while a change is unsettled, or 0. It is a log index if
     * EPOCH_TAG is set, and otherwise a request number. */
    atomic_ullong tentative;
    atomic_bool lost;      /* as in early_t */
    atomic_uint epoch_tag; /* in the shared memory of release 5, this is padding */
} session_state_t;

/* Works like dfs_open, but continues the session of STATE unless that is 0. The handle
 * keeps STATE current. */
dfs_t *client_open_session (const dfs_options_t *options, session_state_t *state,
                            dfs_error_t *err);
/* Ends the session of a dead process: settles its early replies, stops its changes in
 * flight, and releases its locks, drafts and unlinked files among the N INODES. */
int client_end_session (const dfs_options_t *options, session_state_t *state,
                        uint64_t *inodes, size_t n, dfs_error_t *err);
/* Works like dfs_file_open_last for the inode, generation and key of ATTR. */
int file_reopen (dfs_t *dfs, const dfs_attr_t *attr, dfs_file_t **file_p,
                 dfs_error_t *err);
/* Returns true if FILE has attributes that wait for a commit. */
bool file_has_saved_attributes (dfs_file_t *file);

/* --- diagnosing a cluster --- */

/* Works like dfs_open, but the handle uses only BROKER. */
dfs_t *client_open_broker (const dfs_options_t *options, const char *broker,
                           dfs_error_t *err);
/* Returns the keys with which DFS authenticates. */
const struct sock_identity *client_identity (const dfs_t *dfs);
/* Requests the status, as client_ask does. */
int client_status_reply (dfs_t *dfs, Dfs__ClusterStatusReply **reply, dfs_error_t *err);
/* Records EVENT for the scheduled backup NAME, which is overdue after MAX_AGE_NS
 * without a success. If that is 0, the backup must be scheduled already, or the result
 * is DFS_ENOENT. ERROR explains a failure. The texts may have any bytes, and are cut to
 * 512. With DIRECTORY, the job is a directory synchronization. Requires an
 * administrator and format level 5. */
int client_report_backup (dfs_t *dfs, const char *name, bool directory,
                          Dfs__BackupEvent event, uint64_t max_age_ns,
                          const char *error, dfs_error_t *err);
/* Starts or stops watching the mount NAME, which is HOST:MOUNTPOINT. Requires an
 * administrator and format level 5. */
int client_watch_file_server (dfs_t *dfs, const char *name, bool watch,
                              dfs_error_t *err);
/* Returns true if half of the running workers, and enough for a write, accept a
 * connection. It probes a sample of them, which may take seconds. */
bool client_reaches_workers (dfs_t *dfs);

typedef struct test_chunk_times {
    uint64_t write_ns, read_ns; /* 0: the step has not succeeded */
} test_chunk_times_t;

/* Stores SIZE random bytes durably on WORKER, and reads them back. */
int test_chunk_transfer (dfs_t *dfs, uint32_t worker, size_t size,
                         test_chunk_times_t *times, dfs_error_t *err);

/* Works like dfs_layout for the version ID of PATH. If ID is NULL, it is dfs_layout. */
int locate_version (dfs_t *dfs, const char *path, const char *id, bool verify,
                    dfs_layout_f *each, void *arg, dfs_error_t *err);

/* Sends the REPORT of a gateway or a dfs-link, unless the leader is too old for it. */
int node_report_send (dfs_t *dfs, Dfs__NodeReport *report, dfs_error_t *err);

/* --- shutting down --- */

/* Sends Flush with NUMBER. The caller frees *REPLY. To use the key of a node, open DFS
 * as the user FLUSH_NODE_USER. */
int flush_request (dfs_t *dfs, uint32_t number, Dfs__FlushReply **reply,
                   dfs_error_t *err);

/* --- versions by ordinary paths --- */

/* A path in the bucket that contains it. */
typedef struct bucket_path {
    char *bucket; /* the directory that has the settings */
    char *key;    /* empty for the bucket itself */
    char *object; /* the object path of KEY */
    dfs_bucket_t settings;
    dfs_usage_t usage; /* of the bucket; zeroed if the user may not see it */
} bucket_path_t;

/* Finds the bucket of PATH, which need not exist. Returns 1 and fills
 * OUT, or 0 if no bucket with settings contains PATH. */
int bucket_find (dfs_t *dfs, const char *path, bucket_path_t *out, dfs_error_t *err);
/* Works like bucket_find, but returns 0 for success, and DFS_EINVAL if the bucket never
 * had versioning. */
int bucket_find_versioned (dfs_t *dfs, const char *path, bucket_path_t *out,
                           dfs_error_t *err);
void bucket_path_clear (bucket_path_t *self);

typedef dfs_listed_version_t bucket_version_t;
typedef int (bucket_version_f) (const bucket_version_t *version, void *arg);

/* Calls EACH for the versions of the key of AT, newest first. With RECURSIVE, those of
 * all keys below it follow. A nonzero result of EACH ends the listing, and is returned.
 */
int bucket_versions (dfs_t *dfs, const bucket_path_t *at, bool recursive,
                     bucket_version_f *each, void *arg, dfs_error_t *err);

/* Returns the name of the version ID of PATH for messages, which is PATH if ID is NULL.
 * The caller frees it. */
char *bucket_version_name (const char *path, const char *id);

/* Returns the path of the file of KEY, with SEPARATOR behind the bucket. The caller
 * frees it. */
char *bucket_key_path (const char *bucket, const char *separator, const char *key);

/* --- previewing lifecycle rules --- */

/* Returns the rules of FROM as a message in ARENA, which borrows their texts. */
Dfs__Lifecycle *bucket_describe_rules (const dfs_bucket_t *from, arena_t *arena);

/* Receives a version that expires. ID is NULL without versioning. */
typedef void (bucket_fate_f) (const char *key, const char *id, uint64_t size,
                              enum rules_fate fate, void *arg);
/* Calls EACH for the versions in the directory BUCKET that would expire at NOW_NS under
 * the rules and the versioning of SETTINGS. Returns the number of versions that it has
 * examined, without markers, or a negative code. */
int64_t bucket_forecast (dfs_t *dfs, const char *bucket, const dfs_bucket_t *settings,
                         uint64_t now_ns, bucket_fate_f *each, void *arg,
                         dfs_error_t *err);

/* --- the buckets of mirrors --- */

/* Returns true if the format level of the cluster has versions. */
bool remote_buckets_supported (dfs_t *dfs);

/* Names a version by its key and its number (entry.proto). */
typedef struct remote_change {
    char *key;
    uint64_t number;
} remote_change_t;

/* The current settings of a directory, which need not be a tracked bucket. */
typedef struct remote_bucket {
    const char *path; /* borrowed; set by the caller */
    int code;
    uint64_t inode;
    bool tracked, versioned, object_lock;
    Dfs__BucketSettings *settings;
    uint64_t day_ns;    /* the length of a day of the lifecycle rules */
    uint8_t digest[32]; /* of the settings; equal in every cluster */
    uint64_t versions;  /* including the current ones and the markers */
    bool complete;      /* CHANGES has every version that has changed */
    remote_change_t *changes;
    size_t n_changes;
} remote_bucket_t;

/* Fills N zeroed BUCKETS. If AFTER is not 0, it also asks for the versions that have
 * changed since that version of the cluster. */
int remote_buckets_query (dfs_t *dfs, remote_bucket_t *buckets, size_t n,
                          uint64_t after, dfs_error_t *err);
void remote_bucket_clear (remote_bucket_t *self);
/* Gives PATH the FIELDS (enum dfs_bucket_fields) of the settings of LIKE. */
int remote_bucket_configure (dfs_t *dfs, const char *path, const remote_bucket_t *like,
                             int fields, dfs_error_t *err);
/* Creates a directory at the object path PATH, but no version. Files that have its name
 * or that of a parent move into their directories. */
int remote_bucket_make_directory (dfs_t *dfs, const char *path, dfs_error_t *err);

/* A version or a delete marker. */
typedef struct remote_object {
    char *key;
    char *tags; /* NULL unless the listing asks for them; owned by the page */
    uint64_t number;
    char alias[DFS_VERSION_ID_MAX + 1];
    bool marker, latest, has_digest;
    dfs_object_lock_t lock;
    uint64_t inode, size, written_ns, mtime_ns;
    uint64_t xattrs, key_id; /* as in tree_entry_t */
    uint32_t mode, uid, gid;
    uint8_t digest[32];
} remote_object_t;

typedef struct remote_listing {
    const char *bucket, *prefix;
    bool exact;     /* only the key PREFIX */
    bool tags;      /* also return the tags */
    uint64_t below; /* with EXACT: only lower numbers; 0: all */
    uint32_t limit;
} remote_listing_t;

/* A zeroed page precedes the first one. */
typedef struct remote_page {
    remote_object_t *objects;
    size_t n;
    ProtobufCBinaryData cursor; /* its data is NULL on the last page */
} remote_page_t;

/* Replaces PAGE by the next page of LISTING, which may be empty. */
int remote_page_next (dfs_t *dfs, const remote_listing_t *listing, remote_page_t *page,
                      dfs_error_t *err);
void remote_page_clear (remote_page_t *self);
/* Stores MARKER, which comes from another cluster, at the object path PATH. */
int remote_marker_import (dfs_t *dfs, const char *path, const remote_object_t *marker,
                          dfs_error_t *err);

/* --- copying files between clusters --- */

typedef struct read_window {
    pthread_mutex_t lock; /* guards the other members */
    pthread_cond_t released;
    uint64_t size;      /* limit in bytes; two reads are allowed in any case */
    uint64_t in_flight; /* bytes of the reads in flight */
    size_t reads;
} read_window_t;

void read_window_init (read_window_t *self);
void read_window_destroy (read_window_t *self);

#define REMOTE_COPY_MAX_FILES 64 /* per call */

typedef struct remote_copy_item {
    const char *source, *dest; /* borrowed */
    bool maybe_same; /* DEST exists and may equal SOURCE, so compare them first */
    bool exists;     /* DEST exists; remove the extended attributes that SOURCE lacks */
    uint64_t if_version; /* required version of DEST, else DFS_ECONFLICT; 0: any */
    bool no_replace;     /* fail with DFS_EEXIST if DEST exists */
    bool new_inode;      /* as in OpCommit */
    bool inherit_acls;   /* the ACLs of the destination apply, as to a clone */
    uint32_t denied;     /* the bits of the mode that the copy must not have */
    /* If not NULL, this version of the key SOURCE is imported. With DEST_OBJECT and
     * MAYBE_SAME, only its attributes are copied to that version. The result is then
     * DFS_ECONFLICT if the content differs, or with COMPARE_ONLY if anything does. */
    const remote_object_t *object, *dest_object;
    /* The call sets the remaining members. */
    int code;
    dfs_error_t error;
    uint64_t size;
    bool same; /* DEST already equaled SOURCE, or needed only new attributes */
    bool same_content, same_xattrs; /* the details of a comparison */
} remote_copy_item_t;

typedef struct remote_copy_options {
    bool compare_only;         /* copy nothing, and only set SAME in the items */
    bool allow_plaintext;      /* store encrypted files in unencrypted directories */
    int flags;                 /* enum dfs_put_flags; 0: create and replace */
    const atomic_bool *cancel; /* stops the copy with DFS_ECANCELED; may be NULL */
    /* Limits the bandwidth, and may be NULL. The function is called before BYTES are
     * requested from the source cluster, and after small files have arrived inline in a
     * reply. It may block, but must return when *CANCEL becomes true. */
    void (*pace) (uint64_t bytes, const atomic_bool *cancel, void *arg);
    void *arg;
    /* If not NULL, a handle that reads the source cluster at a point in time when both
     * sides were equal. An extended attribute is then copied only if it has changed at
     * SOURCE since that time, and has not changed at DEST. */
    dfs_t *base;
    read_window_t *window; /* borrowed; shared by all concurrent reads of the source */
} remote_copy_options_t;

/* Copies N files from FROM to TO, with their modes, times and extended attributes. The
 * files are read at the version that FROM reads, and each file is committed atomically.
 * A failure of one file does not stop the others. Returns 0, or the first failure.
 *
 * If both sides have the same directory key, the ciphertext is copied, and the handles
 * need no key. Otherwise the data is decrypted and encrypted as each side requires.
 * FROM and TO may be the same handle. */
int remote_copy_files (dfs_t *from, dfs_t *to, remote_copy_item_t *items, size_t n,
                       const remote_copy_options_t *options, dfs_error_t *err);

#define MOVE_XATTR "dfs.move" /* marks the destination of an unfinished move */

typedef struct remote_xattrs_options {
    /* If not NULL, BASE_PATH in BASE has the attributes that both sides once shared, as
     * in remote_copy_options_t. BASE_PATH without BASE merges two unrelated sets. */
    dfs_t *base;
    const char *base_path;
    bool follow;       /* SOURCE may be a symlink to the entry */
    bool same_cluster; /* MOVE_XATTR stays as it is */
    /* DEST loses no attribute, gets no setting, and its inherited ACL limits new ones.
     */
    bool inherit;
    bool no_default_acl, no_limit;
} remote_xattrs_options_t;

/* Makes the extended attributes of DEST in TO equal to those of SOURCE in FROM. DEST
 * may be of any type. */
int remote_copy_xattrs (dfs_t *from, const char *source, dfs_t *to, const char *dest,
                        const remote_xattrs_options_t *options, dfs_error_t *err);

/* --- importing versions --- */

/* Makes the commit of UPLOAD store the version that INFO describes, with its ID and its
 * lock, and with the time WRITTEN_NS. No default retention applies. If INFO is a delete
 * marker, the upload must be empty. An empty ID imports only the time. The commit
 * returns DFS_EEXIST if the key already has a version with this ID. */
void upload_import_version (dfs_upload_t *upload, const dfs_version_info_t *info,
                            uint64_t written_ns);

/* --- directory keys --- */

/* Sets the kind, the ID and COMPRESS of the key of the directory PATH, at the version
 * that DFS reads. AVAILABLE is not set. */
int remote_key_describe (dfs_t *dfs, const char *path, dfs_key_info_t *info,
                         dfs_error_t *err);
/* Sets *ORIGIN to that of the key of the directory PATH, or to 0 if it has none or is
 * shredded. The origin of an original is its own ID. */
int remote_key_origin (dfs_t *dfs, const char *path, uint64_t *origin,
                       dfs_error_t *err);
/* Creates the directory PATH, with a new managed key that has the ORIGIN. */
int remote_key_create_copy (dfs_t *dfs, const char *path, uint64_t origin,
                            uint32_t mode, dfs_error_t *err);
/* Gives the directory DEST in TO the end-to-end key of the directory SOURCE in FROM,
 * with all its generations. DEST must have that key already, or be empty or missing.
 * Only the record is copied, which has no secret. A change needs an administrator. */
int remote_key_import (dfs_t *from, const char *source, dfs_t *to, const char *dest,
                       dfs_error_t *err);
/* Lets DFS read the mirror PATH of the directory SOURCE with the vault keys that USER
 * (may be NULL) has for the cluster with the configuration file CONFIG (may be NULL).
 */
int remote_key_borrow_vaults (dfs_t *dfs, const char *path, const char *config,
                              const char *user, const char *source, dfs_error_t *err);

/* --- the key files of vaults --- */

#define VAULT_TOKEN_PREFIX "dfsvault1_"

typedef struct vault_file {
    const char *path;
    uint64_t id;
    uint32_t generation;
    bool released; /* the key decrypts data, but does not protect PATH */
} vault_file_t;

/* Calls EACH for every key file of the user of DFS. If CLUSTER is not NULL, the files
 * are those for that known cluster, which is not contacted. A damaged file is reported
 * as an error after the others. */
int vault_files_list (dfs_t *dfs, const char *cluster,
                      void (*each) (const vault_file_t *file, void *arg), void *arg,
                      dfs_error_t *err);

enum vault_change { VAULT_PROTECT, VAULT_RELEASE, VAULT_DELETE };
/* Changes the files of the key ID (0: of all keys) that are stored for PATH. */
int vault_files_change (dfs_t *dfs, const char *path, uint64_t id,
                        enum vault_change change, dfs_error_t *err);
/* Fails if a key file claims PATH for a vault, and ID is not the key of that vault. */
int vault_files_check (dfs_t *dfs, const char *path, uint64_t id, dfs_error_t *err);

/* --- erasing and shredding --- */

/* The two halves of dfs_erase_and_wait, so that several erasures can run at once. */
int erase_start (dfs_t *dfs, const char *path, uint64_t up_to, uint64_t *job,
                 dfs_error_t *err);
int erase_await (dfs_t *dfs, const char *path, uint64_t job, dfs_erase_report_t *report,
                 dfs_error_t *err);

typedef struct shred_plan {
    enum dfs_key_kind kind; /* DFS_KEY_NONE: the key is already destroyed */
    uint64_t key_id, inode, version;
    uint64_t origin; /* of the key, or else its ID */
    bool exists;     /* otherwise only the history has the directory */
    bool reused;     /* the history of the path may include another directory or file */
    uint64_t files, bytes;
} shred_plan_t;

/* Receives a directory outside the shredded one that has its key (SHARED), or one
 * inside it that has another key. */
typedef void (shred_note_f) (const char *path, bool shared, void *arg);
/* The two halves of dfs_shred. shred_examine changes nothing, and returns DFS_ECONFLICT
 * if the key is shared. It selects the directory that had PATH at version AT, or the
 * last one if AT is 0. A PREVIEW also makes the checks for mirrors that are otherwise
 * left to the brokers. NOTE may be NULL.
 *
 * shred_execute updates PLAN->reused, and erases nothing if that is true. Once the
 * erasure has started, which REPORT shows, it has the result of dfs_erase_and_wait. */
int shred_examine (dfs_t *dfs, const char *path, uint64_t at, bool preview,
                   shred_plan_t *plan, shred_note_f *note, void *arg, dfs_error_t *err);
int shred_execute (dfs_t *dfs, const char *path, shred_plan_t *plan,
                   dfs_erase_report_t *report, dfs_error_t *err);

/* --- changed directories --- */

/* Sets PARENTS[i] to the directory of the file INODES[i]. For a file with several
 * names, this is the directory in which the file is counted. The result is 0 if the
 * inode was removed or is a directory. INODES and PARENTS may be the same array. */
int changed_dirs_find_parents (dfs_t *dfs, const uint64_t *inodes, size_t n,
                               uint64_t *parents, dfs_error_t *err);

typedef struct changed_dir {
    uint64_t inode; /* the directory; set by the caller */
    /* NAMES lists every change, apart from the directory's own attributes */
    bool complete;
    char **names; /* the changed names, in listing order and without duplicates */
    size_t n;
    /* the inodes that these names refer to, or referred to meanwhile */
    uint64_t *inodes;
    size_t n_inodes;
} changed_dir_t;

/* Fills each of DIRS with the names that have changed after VERSION, as far as the
 * brokers remember them. The caller sets INODE and zeroes the other members. */
int changed_dirs_query (dfs_t *dfs, changed_dir_t *dirs, size_t n, uint64_t version,
                        dfs_error_t *err);
void changed_dir_clear (changed_dir_t *dir);

/* --- mirrors and remote links --- */

/* These bits of an inode number identify the cluster behind a remote link. No cluster
 * has enough inodes to need them. */
#define INODE_TAG_MASK 0xffffff0000000000ULL

/* Makes the directory PATH a mirror of PRIMARY, such as "a:/docs". From then on, only
 * the user of DFS can change its content. An empty PRIMARY restores the normal
 * permissions. The user must be an administrator. */
int remote_path_set_primary (dfs_t *dfs, const char *path, const char *primary,
                             dfs_error_t *err);
/* Creates the remote link PATH, which leads to TARGET in another cluster, such as
 * "b:/plant". */
int remote_path_link (dfs_t *dfs, const char *path, const char *target,
                      dfs_error_t *err);

/* Finds a mirror of PATH in the unreachable cluster NAME, and tells the user how old
 * the mirror is. Returns a path in this cluster, "OTHER:/PATH" for a mirror in a third
 * cluster, or NULL. The caller frees the result. */
typedef char *(route_find_mirror_f)(dfs_t *dfs, const char *name, const char *path);
/* Returns true if PATH is in a mirror, so that changes must go to its primary. *TOP is
 * then the mirror's directory in this cluster, and its primary is the directory *SOURCE
 * in the cluster *NAME. The caller frees all three. */
typedef bool (route_find_primary_f) (dfs_t *dfs, const char *path, char **top,
                                     char **name, char **source);
/* Chooses the cluster of the new directory PATH. Returns 1 if the function has created
 * the directory in another cluster, or a negative code. Returns 0 if libdfs must create
 * it, either here or behind a remote link that now exists on the path. */
typedef int (route_mkdir_f) (dfs_t *dfs, const char *path, uint32_t mode,
                             dfs_error_t *err);

typedef struct route_mirror_hooks {
    route_find_mirror_f *find_mirror;
    route_find_primary_f *find_primary;
    route_mkdir_f *place_dir;
} route_mirror_hooks_t;

/* Sets the callbacks with which DFS handles trees that span several clusters. Each
 * callback may be NULL. */
void route_set_mirror_hooks (dfs_t *dfs, const route_mirror_hooks_t *hooks);

/* --- cluster-hmac --- */

/* Makes the key with this ID the valid one, and ends all web sessions. Fails with
 * DFS_ECONFLICT if the leader has another key. */
int users_commit_hmac (dfs_t *dfs, uint64_t id, dfs_error_t *err);

/* --- credentials and remote groups, for administrators at format level 5 --- */

typedef int (users_page_f) (const Dfs__UsersReply *page, void *arg);
/* Calls ON_PAGE for each page of the listing that BODY requests. */
int users_request_pages (dfs_t *dfs, Dfs__Users body, users_page_f *on_page, void *arg,
                         dfs_error_t *err);
/* Applies BODY. *RECEIPT, if not NULL, receives the value for Users.receipt. */
int credentials_submit (dfs_t *dfs, Dfs__OpCredentials *body, uint64_t *receipt,
                        dfs_error_t *err);
/* Gives the remote group NAME, whose ID in its own cluster is ORIGIN, exactly these
 * members. Creates the group if necessary. */
int remote_group_set (dfs_t *dfs, const char *name, uint32_t origin,
                      const char *const *members, size_t n, dfs_error_t *err);
/* Returns the ID of the holder of a GRANT from dfs_rights, for any user. It is 0 for
 * everyone, and from older brokers. */
uint32_t grant_holder_id (const dfs_grant_t *grant);

/* --- remote users --- */

/* Creates or updates the remote user NAME, whose ID in its own cluster is ORIGIN, and
 * who then has exactly these public keys. The user of DFS must be an administrator. */
int remote_user_set (dfs_t *dfs, const char *name, uint32_t origin,
                     ProtobufCBinaryData *keys, size_t n, dfs_error_t *err);
/* Returns DFS_EINVAL if another cluster manages the user NAME. */
int user_names_check_local (dfs_t *dfs, const char *name, dfs_error_t *err);
/* Returns DFS_EEXIST if no user or group has NAME, but one has it in another case. */
int user_names_check_new (dfs_t *dfs, const char *name, dfs_error_t *err);
enum {
    MATCH_EXTERNAL = 0, /* the caller, or for an administrator any external account */
    MATCH_ANY = 1,      /* any user or group */
    MATCH_REMOVED_FIRST = 2 /* none, if a removed user has exactly this name */
};
/* If no user or group has NAME, but one that fits MATCH has it in another case, changes
 * NAME to that spelling. It then equals the names in replies. */
int user_names_respell (dfs_t *dfs, char *name, int match, dfs_error_t *err);

/* Returns a cluster invitation, with which all users of CLUSTER can configure the
 * cluster of DFS on their machines (see join_as_remote_user). CLUSTER is the name that
 * this cluster uses for theirs. The invitation is not a secret. The caller frees the
 * result, which is NULL on failure. */
char *remote_user_invitation (const dfs_t *dfs, const char *cluster, dfs_error_t *err);

/* Accepts the cluster invitation CARD for USER, who belongs to the invited cluster and
 * has the key PAIR. Writes the configuration to CONFIG, a path that ends in
 * "/cluster.cfg", and checks that the connection works. Sets *NAME to the user's name
 * in the inviting cluster, which the caller frees. */
int join_as_remote_user (const Dfs__Invitation *card, const char *config,
                         const char *user, const keypair_t *pair, char **name,
                         dfs_error_t *err);

#endif
