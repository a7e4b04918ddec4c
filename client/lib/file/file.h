/* SPDX-License-Identifier: MPL-2.0 */
/* The internals of dfs_file_t. An open file has three layers. From the bottom, they are
 * a committed version in the cluster, the changes that are being committed (SENDING),
 * and the newer changes (DIRTY). Reads see all three layers.
 *
 * Any thread may use an open file. At most one commit of a file runs at a time. "The
 * lock" below means the file's lock, which is acquired before the lock of the file
 * table. */
#ifndef CLIENT_LIB_FILE_FILE_H
#define CLIENT_LIB_FILE_FILE_H

#include <pthread.h>
#include <sys/queue.h>

#include "client/lib/file/overlay.h"
#include "client/lib/file/read_ahead.h"
#include "client/lib/put/store.h"
#include "client/lib/session/client.h"
#include "client/lib/util/buffer_cache.h"
#include "client/lib/util/extents.h"
#include "client/lib/writers.h"
#include "common/units.h"
#include "msgs/check.h"

typedef struct file_commit file_commit_t;

#define FILE_BUDGET (128 * MIB)
/* This much dirty data in one file starts a background commit. */
#define FILE_WRITEBACK_BYTES (16 * MIB)

#define FILE_FENCED "the locks on this file were lost, or its changes came too late"

enum { FILE_POLICIES = 16 }; /* slots in the cache of policies */

typedef struct cached_policy {
    uint32_t id;
    uint64_t chunk_size;
    uint64_t expires;
} cached_policy_t;

/* The open files of a handle, and the memory budgets that they share. */
struct file_table {
    pthread_mutex_t lock; /* guards POLICIES, OPEN, and LINK, REFS and KEPT of files */
    cached_policy_t policies[FILE_POLICIES];
    /* The files that were opened by inode. The least recently committed come first. */
    TAILQ_HEAD (, dfs_file) open;
    uint64_t budget;       /* the limit of WRITTEN */
    atomic_ullong written; /* bytes in memory that are not committed */
    atomic_ullong ahead;   /* bytes of read-ahead, in memory or in flight */
    buffer_cache_t *spares;
    /* Commits that await a reply. This list belongs to the I/O thread. */
    TAILQ_HEAD (, pending_change) pending_changes;
};

struct dfs_file {
    /* These members are constant after the open, except for the atomic flags. */
    dfs_t *dfs;
    char *path;     /* the path that was opened; "" if INODE is set */
    uint64_t inode; /* 0 for a file of dfs_file_open, which stays at one version */
    bool writable;
    bool opened;               /* the first version is loaded */
    uint64_t key_id;           /* later replies of a broker cannot change the key */
    uint64_t chunk_size;       /* runs of written data end at multiples of this size */
    atomic_bool locks_lost;    /* the file must be reopened before it can be written */
    atomic_ullong own_version; /* see dfs_file_own_version */
    atomic_bool key_outdated;  /* the last open lacked the newest key generation */
    atomic_bool just_created;  /* this open has created it, and no sync has followed */
    atomic_bool has_draft;     /* the current version may be a draft of this session */
    atomic_bool wrote_draft;   /* this open file has made that draft */
    /* The monotonic time since which its uploads lack workers, or 0. */
    _Atomic uint64_t shortage_since;
    /* The draft DRAFT_VERSION has inherited all its data outside this range. These
     * members belong to the committing thread. */
    uint64_t draft_from, draft_to, draft_version;
    /* The lock of the file table guards these members. */
    TAILQ_ENTRY (dfs_file) link; /* in the file table, if INODE is set */
    unsigned refs;
    atomic_bool kept; /* the file is unlinked, and the session keeps it alive */

    pthread_mutex_t lock;      /* guards the remaining members */
    dfs_attr_t attr;           /* of the newest known version */
    dfs_version_info_t object; /* as of the last load */
    uint8_t handle[256];       /* authorizes reads of that version */
    size_t handle_len;         /* 0 if the handle is missing or outdated */
    extents_t extents;         /* a cache, filled by the reads that missed it */
    read_ahead_t ahead;
    overlay_t dirty;
    overlay_t sending; /* the changes that are being committed */
    fence_t fence;     /* of the changes in both overlays */
    /* While the result of an append is unknown, a reloaded version may already contain
     * the append. This is the size from before that reload, or UINT64_MAX. */
    uint64_t size_before_append;
    bool committing;
    uint64_t commits;   /* that have started */
    uint64_t called_at; /* when the call began whose commit is starting, or 0 */
    /* A commit of SENDING whose result is unknown. It must be resolved before the next
     * commit starts. */
    file_commit_t *unresolved;
    pthread_cond_t io_done;      /* a commit, upload or read-ahead ended */
    bool commit_queued;          /* a background commit is queued */
    bool store_queued;           /* a background upload of full chunks is queued */
    atomic_ullong accounted;     /* the overlays' share of the table's WRITTEN */
    dfs_attr_t set;              /* attributes to send with the next commit */
    int set_fields;              /* the valid fields of SET */
    int sent_fields;             /* the fields that are being committed */
    _Atomic local_user_t writer; /* the last one is the author of the commit */
    int64_t changed_ns;          /* the time of the last local change */

    /* See writers.h. The atomic members may be read without the lock. */
    LIST_HEAD (, file_writer) writers;
    file_observer_t observer;
    atomic_bool observed;  /* OBSERVER is set */
    atomic_bool rewriting; /* DIRTY.EMPTIED, as of file_account_memory */
    uint64_t rewrites;     /* counts the truncations to zero */
    bool rewriter_closed;  /* file_writer_close has followed the last change */
    bool rewritten;
    int write_error;
    uint64_t failed_end;
    atomic_int commit_error;
};

/* file.c */
dfs_file_t *file_new (dfs_t *dfs, dfs_at_t at);
/* Frees the file and discards its uncommitted changes. */
void file_free (dfs_file_t **self_p);
/* Fetches the newest version, and keeps it unless a newer one has become known
 * meanwhile. With a GENERATION, a file that was replaced or removed yields the last
 * version of that generation. */
int file_load (dfs_file_t *self, const uint64_t *generation, dfs_error_t *err);
/* Loads a new file that no other thread uses yet; see dfs_file_open_read. The values of
 * XATTRS may be set even after a failure. */
int file_load_for_reading (dfs_file_t *self, bool prefetch, dfs_xattr_t *xattrs,
                           size_t n, dfs_error_t *err);
/* Calls file_load with the file's generation, so that its content is never mixed with
 * the content of a replacement. */
int file_reload (dfs_file_t *self, dfs_error_t *err);

/* Ends the opening of the file, by fixing its key to that of the loaded attributes. */
void file_fix_key (dfs_file_t *self);

/* A copy of the state that is needed to read one version. It stays usable while the
 * file changes. */
typedef struct file_version {
    uint8_t handle[256];
    size_t handle_len;             /* 0 if file_reload must be called first */
    uint64_t size, layout, key_id; /* as in dfs_attr_t */
} file_version_t;
/* Returns the size of the committed content under SENDING. The caller holds the
 * lock. */
uint64_t file_base_size (const dfs_file_t *self);
/* Copies the newest known version into VERSION. The caller holds the lock. */
void file_version (const dfs_file_t *self, file_version_t *version);
/* The destination of a read. Exactly one of BUF, FRAMES and TAKE is set. FRAMES
 * receives the frames without a copy, and the caller owns them. */
typedef struct file_sink {
    void *buf;
    struct get_frame **frames;
    dfs_take_f *take; /* receives the data as in dfs_file_pass */
    void *arg;
} file_sink_t;
/* file_read.c: Reads LEN bytes at OFFSET of VERSION, which must contain that range. */
int file_fetch (dfs_file_t *self, const file_version_t *version, file_sink_t to,
                size_t len, uint64_t offset, dfs_error_t *err);
/* Reads LEN bytes at OFFSET of VERSION of the file at PATH. The path is relative to
 * INODE unless that is 0. CACHED may hold extents of the range, and receives the
 * extents that the read used. */
int file_read_range (call_t *call, const char *path, uint64_t inode,
                     const file_version_t *version, extents_t *cached, file_sink_t to,
                     size_t len, uint64_t offset, const dfs_get_options_t *options,
                     dfs_error_t *err);
/* Fills the start of the range from holes, and from extents of CACHED that hold their
 * data. Returns the number of bytes filled. */
size_t file_read_cached (const dfs_file_t *self, const extents_t *cached, uint8_t *buf,
                         size_t len, uint64_t offset);
/* file_copy.c: Adds a page of the extents of VERSION to EXTENTS. The page starts with
 * the extent that contains OFFSET, and must continue EXTENTS unless that is empty. */
int file_fetch_extents (dfs_t *dfs, const file_version_t *version, uint64_t offset,
                        extents_t *extents, dfs_error_t *err);

/* file_open.c */
struct file_table *file_table_new (void);
void file_table_destroy (struct file_table **self_p);
void file_ref (dfs_file_t *self);
void file_unref (dfs_file_t **self_p);
/* Prepares for the removal of the name AT. Fills INODES with the open files that the
 * session must keep if they lose their last name, and returns their number. The list
 * includes the file at AT if that file is open. Returns an error if that is unknown. */
int file_inodes_to_keep (dfs_t *dfs, dfs_at_t at, uint64_t inodes[CHECK_KEEP_MAX],
                         dfs_error_t *err);
/* Tells the brokers that the session no longer needs INODE or its locks. */
void file_release (dfs_t *dfs, uint64_t inode);
/* Records that the session now keeps INODE. If the reply was lost, INODE is 0, which
 * marks all open files. */
void file_mark_kept (dfs_t *dfs, uint64_t inode);

/* file_version.c */
/* Returns true if a change should ask for a draft. The caller does not hold the lock.
 */
bool file_wants_draft (dfs_file_t *self);
/* Records that a change has made a draft. */
void file_note_draft (dfs_file_t *self);
/* Records that the first N of RUNS are part of the draft, which now has ATTR. */
void file_note_draft_runs (dfs_file_t *self, const dfs_attr_t *attr,
                           const overlay_t *runs, size_t n);
/* Starts the retention of a draft with ATTR if committing RUNS would destroy data that
 * it wrote, and the format level is too low for the brokers to prevent that. */
int file_protect_draft (dfs_file_t *self, const dfs_attr_t *attr, const overlay_t *runs,
                        dfs_error_t *err);

/* file_append_check.c: Returns 1 if the newest version contains the N extents WANTED in
 * sequence, anywhere after offset FROM. Otherwise it returns 0 or an error. */
int file_has_appended (dfs_file_t *self, uint64_t from, Dfs__Extent *const *wanted,
                       size_t n, dfs_error_t *err);

/* file_holes.c: Returns a lower bound for the bytes in holes, including uncommitted
 * changes, which give the file SIZE bytes. The caller holds the lock. */
uint64_t file_hole_bytes (const dfs_file_t *self, uint64_t size);

/* file_write.c: Updates the file's share of the write budget, and its fence, after an
 * overlay has changed. The caller holds the lock. */
void file_account_memory (dfs_file_t *self);
/* Works like dfs_file_truncate. Without ACCEPT, a failed write still counts afterward.
 */
int file_set_size (dfs_file_t *self, uint64_t size, bool accept, dfs_error_t *err);

/* writers.c: Returns the error of a refused rewrite, or 0. The callers of this function
 * and the next two hold the lock. */
int file_check_rewrite (const dfs_file_t *self, dfs_error_t *err);
/* Returns the error of this thread's writer, or 0. */
int file_check_writer (dfs_error_t *err);
/* Records that this thread's writer is changing the file. */
void file_add_writer (dfs_file_t *self);

/* file_store.c */
/* Returns the chunk size of the policy of a file that is being opened. The size may
 * come from a lookup of the last second. */
uint64_t file_policy_chunk_size (dfs_file_t *self);
/* Fills PLACEMENT with the policy of ATTR and the key for new data. Unless FRESH is
 * set, the key may come from a cache. The caller does not hold the lock. */
int file_find_placement (dfs_file_t *self, const dfs_attr_t *attr, bool fresh,
                         put_placement_t *placement, dfs_error_t *err);
/* Starts to upload the file's full chunks in the background, so that the commit finds
 * them already stored. The caller holds the lock. */
void file_store_early (dfs_file_t *self);
/* Stores the data runs of SENDING on workers. Inline and carried runs stay unstored,
 * and get only the kind of their extent. The caller is the committing thread, and does
 * not hold the lock. */
int file_store (dfs_file_t *self, const put_placement_t *placement, dfs_error_t *err);

/* file_commit.c: Commits the changes that were made before the call. A BACKGROUND
 * commit covers about FILE_WRITEBACK_BYTES and any stored runs that follow, and omits a
 * last run that may still grow. If another commit is running, a BACKGROUND call only
 * waits for that one. */
int file_commit (dfs_file_t *self, bool background, dfs_error_t *err);
/* Commits SENDING. The caller holds the lock, which is released during the commit.
 * After a failure, the rest of SENDING becomes dirty again. If FALLBACK is not NULL,
 * its content is moved there instead. If IF_VERSION is not 0, SENDING rewrites bytes of
 * that version unchanged, and the commit applies only to that version. */
int file_commit_sending (dfs_file_t *self, overlay_t *fallback, uint64_t if_version,
                         dfs_error_t *err);
/* Waits until no commit runs, and then finishes a commit whose result is unknown. The
 * caller holds the lock, which is released meanwhile. */
int file_resolve_commit (dfs_file_t *self, dfs_error_t *err);
/* Discards all uncommitted changes. The caller holds the lock, which is released
 * meanwhile. */
void file_discard_changes (dfs_file_t *self);

#endif
