/* SPDX-License-Identifier: MPL-2.0 */
/* Inside of dfs_file_t: a version of a file that the cluster has, and over it what was
 * written here and is not committed. Any thread. */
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
#include "common/units.h"
#include "msgs/check.h"

typedef struct file_commit file_commit_t;

#define FILE_WRITEBACK_BYTES                                                                     \
    (16 * MIB) /* of one file in memory: a thread of the library commits them */

/* The open files of a handle, and the memory budgets that they share. */
struct file_table {
    pthread_mutex_t lock; /* guards OPEN, and link, refs and held of each file */
    /* The files that were opened by inode. The least recently committed come first. */
    TAILQ_HEAD (, dfs_file) open;
    atomic_ullong written; /* bytes in memory that are not committed */
    atomic_ullong ahead;   /* bytes of read-ahead, in memory or in flight */
    buffer_cache_t *spares;
    TAILQ_HEAD (, pending_change) pending_changes; /* unanswered commits; belongs to the I/O thread */
};

struct dfs_file {
    /* fixed */
    dfs_t *dfs;
    char *path;     /* as it was opened; "" with an inode */
    uint64_t inode; /* 0: of dfs_file_open, at one version */
    bool writable;
    uint64_t chunk_size; /* runs of writes are cut at multiples of it */
    atomic_bool locks_lost;    /* so are its locks: it must be opened anew */
    /* under the lock of the file table */
    TAILQ_ENTRY (dfs_file) link; /* in the file table, when it has an inode */
    unsigned refs;
    bool kept; /* the session keeps it, as it has no name any more */

    pthread_mutex_t lock; /* of what follows */
    dfs_attr_t attr;      /* of the last version that is known */
    uint8_t handle[256];  /* to read it */
    size_t handle_len;    /* 0: there is none yet, or it is of a version before */
    extents_t extents;    /* as the last read that missed them found them */
    read_ahead_t ahead;
    overlay_t dirty;
    overlay_t sending; /* below it: what is being committed */
    /* As long as nobody knows whether an append is done, the file may have it already:
     * it had so many bytes before. UINT64_MAX: that is no question. */
    uint64_t size_before_append;
    bool committing;
    file_commit_t *unresolved;     /* SENDING may have been committed: that is asked first */
    pthread_cond_t io_done;   /* no more */
    bool commit_queued;           /* a thread of the library will commit it */
    bool store_queued;     /* … will bring its chunks to workers */
    atomic_ullong accounted; /* memory of both, as it is in the file table */
    dfs_attr_t set;        /* attributes that go with the next commit … */
    int set_fields;        /* … those */
    int sent_fields;       /* … and those that are being committed */
    int64_t changed_ns;    /* when any of it was written or set */
};

/* file.c */
dfs_file_t *file_new (dfs_t *dfs, dfs_at_t at);
/* What was written is forgotten. */
void file_free (dfs_file_t **self_p);
/* Fetches the newest version, and keeps it unless a newer one is known by then. With a
 * GENERATION, a file that was replaced or removed yields its last version before that.
 */
int file_load (dfs_file_t *self, const uint64_t *generation, dfs_error_t *err);
/* file_load within the file's generation: the content is never mixed with another's. */
int file_reload (dfs_file_t *self, dfs_error_t *err);

/* The version that is known, which can be read on whatever comes. */
typedef struct file_version {
    uint8_t handle[256];
    size_t handle_len; /* 0: file_reload must be called first */
    uint64_t size, layout; /* number: dfs_attr_t.layout */
} file_version_t;
/* With the lock: how many bytes lie below SENDING. */
uint64_t file_base_size (const dfs_file_t *self);
/* With the lock. */
void file_version (const dfs_file_t *self, file_version_t *version);
/* Where bytes are wanted: in BUF; or where they came, without a copy, then FRAMES gets
 * them, owned, and BUF is NULL. */
typedef struct file_sink {
    void *buf;
    struct get_frame **frames;
    dfs_take_f *take; /* not NULL: this function gets them, as in dfs_file_pass */
    void *arg;
} file_sink_t;
/* file_read.c: LEN bytes of it at OFFSET, which it has. */
int file_fetch (dfs_file_t *self, const file_version_t *version, file_sink_t to,
                size_t len, uint64_t offset, dfs_error_t *err);
/* LEN bytes at OFFSET of VERSION of the file that is at PATH, from INODE on if that is
 * not 0. KNOWN may have extents of them, and has those that were used afterwards. */
int file_read_range (call_t *call, const char *path, uint64_t inode,
                const file_version_t *version, extents_t *cached, file_sink_t to,
                size_t len, uint64_t offset, const dfs_get_options_t *options,
                dfs_error_t *err);
/* file_copy.c: a page of its extents into EXTENTS: behind those that it has, or
 * beginning with the one that has the byte at OFFSET. */
int file_fetch_extents (dfs_t *dfs, const file_version_t *version, uint64_t offset,
                  extents_t *extents, dfs_error_t *err);

/* file_open.c */
struct file_table *file_table_new (void);
void file_table_destroy (struct file_table **self_p);
void file_ref (dfs_file_t *self);
void file_unref (dfs_file_t **self_p);
/* AT is about to lose its name. What the session is to keep if it was the last one:
 * files that this handle has open, AT among them if it is. Returns how many. */
size_t file_inodes_to_keep (dfs_t *dfs, dfs_at_t at, uint64_t inodes[CHECK_KEEP_MAX]);
/* Tells the brokers that the session needs neither INODE nor its locks any more. */
void file_release (dfs_t *dfs, uint64_t inode);
/* The session keeps INODE since then; 0: any of them, as the answer never came. */
void file_mark_kept (dfs_t *dfs, uint64_t inode);

/* file_append_check.c: 1 when the newest version has the N extents WANTED, one behind the
 * other, anywhere behind offset FROM; else 0. */
int file_has_appended (dfs_file_t *self, uint64_t from, Dfs__Extent *const *wanted,
                       size_t n, dfs_error_t *err);

/* file_holes.c. With the lock: a lower bound for the bytes in holes, including
 * uncommitted changes, which give the file SIZE bytes. */
uint64_t file_hole_bytes (const dfs_file_t *self, uint64_t size);

/* file_write.c. With the lock: its memory has changed. */
void file_account_memory (dfs_file_t *self);

/* file_store.c */
/* With the lock: a whole chunk was written. It is brought to workers while others are
 * written; the commit finds it there. */
void file_store_early (dfs_file_t *self);
/* Brings the bytes of all runs of SENDING to where they will stay. */
int file_store (dfs_file_t *self, const put_placement_t *placement, dfs_error_t *err);

/* file_commit.c: commits what was written before the call. LATER: only about FILE_WRITEBACK_BYTES
 * of it, and nothing that may yet grow. */
int file_commit (dfs_file_t *self, bool background, dfs_error_t *err);
/* With the lock, which is let go meanwhile: commits SENDING. When that fails, it is to
 * be committed yet, or INSTEAD, which is taken then, if that is not NULL. IF_VERSION
 * not 0: these are bytes that this version has, and replace only those. */
int file_commit_sending (dfs_file_t *self, overlay_t *fallback, uint64_t if_version,
               dfs_error_t *err);
/* With the lock, which is let go meanwhile: waits until nothing is being committed, and
 * finds out about what may have been. */
int file_resolve_commit (dfs_file_t *self, dfs_error_t *err);
/* With the lock, which is let go meanwhile: gives up all that is not committed. */
void file_discard_changes (dfs_file_t *self);

#endif
