/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs: files in a dfs cluster, from any program. Calls block, and any number of
 * threads may make them at the same time over one dfs_t, which has one set of
 * connections for all; dfs_start makes any of them without waiting. Functions that are
 * handed over (progress, log, trace) are called in threads that wait for a call, and
 * may call the library. The library has its own ZeroMQ context and threads, installs no
 * signal or atexit handler, and may be in use during exit; a dfs_t used after fork ()
 * in the child answers DFS_EFORK. Paths are absolute, bytes, NUL-terminated. Functions
 * return 0 or a negative DFS_E… code with text in ERR (which may be NULL). */
#ifndef DFS_H
#define DFS_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

#include "dfs_error.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Of this header; dfs_version tells that of the library. A newer library runs programs
 * that were made with an older header. */
#define DFS_VERSION(major, minor, patch) ((major) << 16 | (minor) << 8 | (patch))
#define DFS_VERSION_NUMBER               DFS_VERSION (0, 5, 0)

typedef struct dfs dfs_t;

/* One step of an operation on one node, all its occurrences together. Steps overlap:
 * their sum is not the time that the operation took. */
typedef struct dfs_hop {
    char node[64]; /* "client", or the broker's or worker's name */
    char step[32];
    uint64_t times, ns, longest_ns, bytes;
} dfs_hop_t;
/* OPERATION is the number under which all nodes log it. */
typedef void (dfs_trace_f) (uint64_t operation, uint64_t ns, const dfs_hop_t *hops,
                            size_t n, void *arg);

typedef struct dfs_options {
    const char
        *config;      /* path of cluster.cfg; NULL: $DFS_CONFIG and the usual places */
    const char *user; /* NULL: $DFS_USER, else "admin" */
    uint32_t timeout_ms; /* of one operation without any progress; 0: 30 s */
    void (*log) (int level, const char *line, void *arg); /* NULL: nothing is logged */
    void *log_arg;
    /* Reads do that may be old: any broker answers, also one without a majority. What
     * changes something is refused (DFS_EUNAVAIL). */
    bool stale;
    /* Called at the end of each call that asked a broker something; NULL: nothing is
     * measured. */
    dfs_trace_f *trace;
    void *trace_arg;
} dfs_options_t;

/* Connects (at most timeout_ms; 0: 15 s). Unless that is more than 15 s, it gives up
 * after 3 s when every broker is of this machine and does not run, after 5 s when all
 * hosts of brokers refuse the connection. OPTIONS may be NULL. Returns owned, NULL on
 * failure. */
dfs_t *dfs_open (const dfs_options_t *options, dfs_error_t *err);
/* Ends, when all that was started has ended; no other thread may use it any more. NULL
 * is fine. */
void dfs_close (dfs_t **dfs_p);
const char *dfs_version (void);
/* Ends the call that THREAD is in, if any, with DFS_ECANCELED, soon. A change that was
 * asked for may be done all the same. */
void dfs_interrupt (dfs_t *dfs, pthread_t thread);
/* Of what all calls together read no more than BYTES is on its way at a time, but for a
 * piece of each (0: 64 MiB). For programs with many handles, or little memory. */
void dfs_limit_reads (dfs_t *dfs, uint64_t bytes);

/* --- calls that are started --- */

typedef struct dfs_op dfs_op_t;
/* What is to be done: any calls of the library. Returns the result. */
typedef int (dfs_call_f) (dfs_t *dfs, void *arg, dfs_error_t *err);
typedef void (dfs_done_f) (void *arg, int code, const dfs_error_t *err);
/* Has CALL made in a thread of the library, and returns at once. At most 64 run at the
 * same time, the others in the order in which they were started. DONE not NULL:
 * dfs_poll calls it with the result, and frees the operation. NULL: dfs_wait has the
 * result. ARG stays the program's. Returns NULL on failure. */
dfs_op_t *dfs_start (dfs_t *dfs, dfs_call_f *call, void *arg, dfs_done_f *done,
                     dfs_error_t *err);
/* Waits for the end of *OP_P, which has no DONE, and frees it. Returns its result. */
int dfs_wait (dfs_op_t **op_p, dfs_error_t *err);
/* Ends OP with DFS_ECANCELED, soon. Only before its end was told. */
void dfs_cancel (dfs_op_t *op);
/* For event loops: readable when dfs_poll has something to tell. */
int dfs_fd (dfs_t *dfs);
/* Calls DONE of all that have ended, in this thread; when there is none yet, waits for
 * one for at most TIMEOUT_MS (-1: for ever, but for a signal). One thread at a time.
 * Returns how many with a DONE are left. */
size_t dfs_poll (dfs_t *dfs, int timeout_ms);

/* --- names --- */

enum dfs_type { DFS_NONE, DFS_FILE, DFS_DIRECTORY, DFS_SYMLINK, DFS_SPECIAL };

typedef struct dfs_stat {
    enum dfs_type type;
    uint32_t mode; /* permission bits */
    uint32_t uid, gid, nlink;
    uint64_t inode, size;
    uint64_t mtime_ns, ctime_ns; /* since 1970; before it: two's complement */
    uint64_t version;            /* log index of the commit that made it */
    uint64_t chunks, chunk_size;
    uint32_t replicas, policy;
    char owner[64];
    uint8_t sha256_tree[32]; /* over the extent list */
    bool has_tree;
    char *target;  /* of a symlink, else NULL */
    uint64_t lost; /* in a listing of lost files: its extents without a live copy */
} dfs_stat_t;

/* FOLLOW: a symlink at the end of PATH. Free the target with dfs_stat_clear. */
int dfs_stat (dfs_t *dfs, const char *path, bool follow, dfs_stat_t *st,
              dfs_error_t *err);
/* Many at once (for `stat` rates): CODES[i] and ST[i] for PATHS[i]. */
int dfs_stat_many (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                   dfs_stat_t *st, int *codes, dfs_error_t *err);
void dfs_stat_clear (dfs_stat_t *st);

typedef struct dfs_list_options {
    bool recursive;
    bool brief;          /* only names and types are needed: faster */
    const char *pattern; /* fnmatch of the name, or NULL */
    bool lost;           /* only files that need a chunk without a live copy */
    /* Not NULL: is told what the files hold, some of it several times: the start of its
     * digest, its length, and whether it lies in the namespace. */
    void (*content) (uint64_t id, uint64_t length, bool inlined, void *arg);
    uint32_t content_bits; /* tells only one of 2^bits contents, always the same */
} dfs_list_options_t;
/* Calls EACH for each entry in name order (recursive: depth first), PATH relative to
 * the directory; borrowed during the call. EACH returns 0 to go on; anything else ends
 * the listing and is returned. All entries are of one moment. */
int dfs_list (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
              int (*each) (const char *path, const dfs_stat_t *st, void *arg),
              void *arg, dfs_error_t *err);

int dfs_mkdir (dfs_t *dfs, const char *path, uint32_t mode, bool parents,
               dfs_error_t *err);
int dfs_rmdir (dfs_t *dfs, const char *path, dfs_error_t *err);
/* RECURSIVE removes a tree at once. */
int dfs_unlink (dfs_t *dfs, const char *path, bool recursive, dfs_error_t *err);
/* Many files at once, many in flight; CODES[i] per path. */
int dfs_unlink_many (dfs_t *dfs, const char *const *paths, size_t n, int *codes,
                     dfs_error_t *err);
int dfs_rename (dfs_t *dfs, const char *from, const char *to, bool no_replace,
                dfs_error_t *err);
/* Copies one file without moving data. */
int dfs_clone (dfs_t *dfs, const char *from, const char *to, bool no_replace,
               dfs_error_t *err);
int dfs_symlink (dfs_t *dfs, const char *target, const char *path, bool replace,
                 dfs_error_t *err);
/* MTIME_NS UINT64_MAX and MODE UINT32_MAX: unchanged. */
int dfs_setattr (dfs_t *dfs, const char *path, uint32_t mode, uint64_t mtime_ns,
                 dfs_error_t *err);

enum dfs_change_kind {
    DFS_CHANGE_MKDIR = 1,
    DFS_CHANGE_RMDIR,
    DFS_CHANGE_UNLINK,
    DFS_CHANGE_RENAME,
    DFS_CHANGE_CLONE,
    DFS_CHANGE_SYMLINK,
    DFS_CHANGE_SETATTR,
    DFS_CHANGE_REMOVE_OBJECT, /* dfs_object_remove */
};
/* What one of the calls above does. */
typedef struct dfs_change {
    enum dfs_change_kind kind;
    bool option;       /* its PARENTS, RECURSIVE, NO_REPLACE or REPLACE */
    const char *path;  /* what is made, removed, changed, moved or copied */
    const char *other; /* its new name; the target of a symlink */
    uint32_t mode;
    uint64_t mtime_ns;
    dfs_error_t err;      /* the result; its code is 0 when it is done */
    uint64_t if_version;  /* of what is removed, else DFS_ECONFLICT; 0: any */
    uint64_t reserved[3]; /* 0 */
} dfs_change_t;
/* Many at once, in any order: none may need another one. Returns the code of the first
 * that failed. */
int dfs_change_many (dfs_t *dfs, dfs_change_t *changes, size_t n, dfs_error_t *err);

/* --- other clusters --- */

/* Some names lead to other clusters, as an administrator said. Calls by path go on there by
 * themselves, where this machine knows that cluster. Those by inode, and those that read the
 * past, are answered with DFS_EELSEWHERE. */

/* Whether PATH is in another cluster: 1, and *CLUSTER, as it is called here, and *THERE, its
 * path there, are owned; 0: it is here, and both are NULL. */
int dfs_where (dfs_t *dfs, const char *path, char **cluster, char **there,
               dfs_error_t *err);
/* No call of DFS goes on to another cluster from now on: for programs that act for others,
 * whom that cluster would take for the one. */
void dfs_confine (dfs_t *dfs);

/* --- by inode --- */

/* What a call is about: a path that begins at the root, or, when INODE is not 0, at
 * that: then it has no slash in front, and "" is the inode itself. One that is gone is
 * DFS_ESTALE. Clusters that were not upgraded since release 1 answer DFS_EVERSION. */
typedef struct dfs_at {
    uint64_t inode;
    const char *path;
} dfs_at_t;

typedef struct dfs_attr {
    uint64_t inode, size;
    uint64_t version; /* log index of the last change of its content */
    uint32_t mode;    /* as of stat(2), with the type */
    uint32_t nlink;
    uint32_t uid, gid;                    /* UINT32_MAX: nobody has set it */
    uint64_t rdev;                        /* of a device */
    int64_t mtime_ns, atime_ns, ctime_ns; /* since 1970 */
    uint64_t chunk_size;
    uint32_t policy, replicas; /* how many copies that asks for */
    uint64_t below_bytes; /* of a directory: what dfs_usage tells; 0 also: not known */
    uint64_t below_files;
    uint64_t generation;  /* log index of its last whole-file replacement; 0: none */
    uint64_t layout;      /* log index that gave it its extents: version, or a merge */
    uint64_t hole_bytes;  /* at least so many bytes of it are holes */
    uint64_t implicit;    /* 1: a directory that exists only for its objects */
    uint64_t key_id;      /* its directory key (dfs_encryption.h); 0: not encrypted */
    uint64_t written_ns;  /* last change of content or name; a directory's creation */
} dfs_attr_t;

/* Fields of a dfs_attr_t that are to be set. */
enum dfs_attr_fields {
    DFS_ATTR_MODE = 1,
    DFS_ATTR_UID = 2,
    DFS_ATTR_GID = 4,
    DFS_ATTR_MTIME = 8,
    DFS_ATTR_ATIME = 16,
    DFS_ATTR_SIZE = 32,
};

/* AFTER, which may be NULL, gets the attributes that the call leaves behind. */
int dfs_at_stat (dfs_t *dfs, dfs_at_t at, bool follow, dfs_attr_t *attr,
                 dfs_error_t *err);
int dfs_at_setattr (dfs_t *dfs, dfs_at_t at, const dfs_attr_t *attr, int fields,
                    dfs_attr_t *after, dfs_error_t *err);
/* Makes a name that is free: a file, directory, device … as ATTR's mode says, with its
 * uid, gid and rdev; a symlink to TARGET. */
int dfs_at_make (dfs_t *dfs, dfs_at_t at, const dfs_attr_t *attr, const char *target,
                 dfs_attr_t *after, dfs_error_t *err);
/* Removes a name; a DIRECTORY that is empty. A file that this handle has open stays
 * until it is closed. */
int dfs_at_remove (dfs_t *dfs, dfs_at_t at, bool directory, dfs_error_t *err);
int dfs_at_rename (dfs_t *dfs, dfs_at_t from, dfs_at_t to, bool no_replace,
                   dfs_error_t *err);
/* One more name for a file. */
int dfs_at_link (dfs_t *dfs, dfs_at_t from, dfs_at_t to, dfs_attr_t *after,
                 dfs_error_t *err);
/* What a symlink names, cut at SIZE and without a 0 behind it. Returns its whole
 * length. */
ssize_t dfs_at_readlink (dfs_t *dfs, dfs_at_t at, char *buf, size_t size,
                         dfs_error_t *err);

/* Extended attributes. Values and lists of names (each with a 0 behind it) are cut at
 * SIZE; their whole length is returned. One that is not there is DFS_ENOATTR. */
ssize_t dfs_xattr_get (dfs_t *dfs, dfs_at_t at, const char *name, void *value,
                       size_t size, dfs_error_t *err);
/* One of several. */
typedef struct dfs_xattr {
    const char *name;
    char *value; /* out: owned, with a 0 behind it; NULL: there is none */
    size_t size;
} dfs_xattr_t;
/* N of them, and the other attributes (ATTR may be NULL), all of one moment. */
int dfs_xattr_many (dfs_t *dfs, dfs_at_t at, dfs_xattr_t *xattrs, size_t n,
                    dfs_attr_t *attr, dfs_error_t *err);
ssize_t dfs_xattr_list (dfs_t *dfs, dfs_at_t at, char *names, size_t size,
                        dfs_error_t *err);
/* FLAGS: XATTR_CREATE or XATTR_REPLACE of setxattr(2). VALUE NULL removes it. */
int dfs_xattr_set (dfs_t *dfs, dfs_at_t at, const char *name, const void *value,
                   size_t size, int flags, dfs_error_t *err);

/* What is in a directory, one by one. One thread at a time. */
typedef struct dfs_dir dfs_dir_t;
typedef struct dfs_dir_options {
    const char *after; /* begins behind this name, there or not; NULL: with the first */
    const char *prefix; /* only names that begin so, and what is below them */
    bool recursive;     /* all below it, by paths from there */
    /* In the order of whole paths, where a directory's ends in a slash: "a-b" stands
     * before "a/". */
    bool keys;
    bool xattrs;       /* for dfs_dir_xattr */
    uint64_t page;     /* entries that are asked for at once; 0: 4096, the most */
    const char *xattr; /* with xattrs: no other one is wanted; NULL: all are */
    /* Of the attributes no more than inode, type and permissions, size, version, mtime
     * and ctime is wanted: that is faster. The others may be missing. */
    bool basic;
    /* The first page is asked for at once, and comes while the thread does other
     * things. That thread must be the one that reads the first entry, or closes it
     * before. */
    bool ahead;
    uint64_t reserved[5]; /* 0 */
} dfs_dir_options_t;
/* Made by the library; later ones may have more at their end. */
typedef struct dfs_entry {
    const char *path;
    const char *target; /* of a symlink, else NULL */
    dfs_attr_t attr;
} dfs_entry_t;
/* OPTIONS may be NULL. */
dfs_dir_t *dfs_dir_open (dfs_t *dfs, dfs_at_t at, const dfs_dir_options_t *options,
                         dfs_error_t *err);
/* Returns 1 and the next entry, borrowed until the next call; 0 at the end. What is
 * there from the first call to the last is told once, whatever else comes and goes. */
int dfs_dir_read (dfs_dir_t *dir, const dfs_entry_t **entry, dfs_error_t *err);
/* Value of an extended attribute of the last entry, borrowed as that is, and its length
 * in *SIZE; NULL: there is none. */
const void *dfs_dir_xattr (const dfs_dir_t *dir, const char *name, size_t *size);
/* The directory's own attributes, with its first entries: DIR is read by it if it was
 * not yet. */
int dfs_dir_stat (dfs_dir_t *dir, dfs_attr_t *attr, dfs_error_t *err);
void dfs_dir_close (dfs_dir_t **dir_p);

/* --- objects --- */

/* As S3 has them: `a`, `a/b` and `a/` can all be there. "DIRECTORY//KEY" is the path of
 * one: DIRECTORY must be there, KEY may have slashes. What else it takes is made, and
 * removed, by the same step. DFS_PUT_OBJECT stores one; dfs_object(3) says where its
 * file is. */
/* IF_VERSION: DFS_ECONFLICT unless FROM has it; 0: any. */
int dfs_object_clone (dfs_t *dfs, dfs_at_t from, uint64_t if_version, const char *path,
                      dfs_attr_t *after, dfs_error_t *err);
/* PATH may end in a slash: that object is a directory. What is in it stays. */
int dfs_object_remove (dfs_t *dfs, const char *path, dfs_error_t *err);
/* Makes PATH as one of these; it may be there. */
int dfs_object_folder (dfs_t *dfs, const char *path, dfs_error_t *err);

/* --- how much is where --- */

/* What is below a directory, as the brokers keep it: one look-up, however much it is. A
 * file with several names counts once. */
typedef struct dfs_usage {
    uint64_t bytes;  /* of files, as their sizes say */
    uint64_t chunks; /* of them */
    uint64_t files, directories;
    uint64_t others;      /* symlinks, devices, sockets, pipes */
    uint64_t quota_bytes; /* that may be there; 0: no limit */
    uint64_t quota_files; /* files, directories and others */
    /* Noncurrent versions and delete markers. Only a quota includes them above. */
    uint64_t versions, version_bytes, markers;
    uint64_t reserved[5];
} dfs_usage_t;
/* DFS_EVERSION, DFS_EAGAIN: the brokers do not keep it, or not yet; a listing tells. */
int dfs_usage (dfs_t *dfs, dfs_at_t at, dfs_usage_t *usage, dfs_error_t *err);
/* Below the directory AT there may be so much from now on. 0: no limit; UINT64_MAX: as
 * it is. What is there stays. For administrators. */
int dfs_quota_set (dfs_t *dfs, dfs_at_t at, uint64_t bytes, uint64_t files,
                   dfs_error_t *err);
/* Made by the library; later ones may have more at their end. */
typedef struct dfs_quota {
    const char *path; /* of its directory; NULL: not known, as AT has an inode */
    uint64_t inode;   /* 0: of what belongs to the user of DFS, wherever it is */
    dfs_usage_t usage;
} dfs_quota_t;
/* Calls EACH for the quotas that hold at AT, its own and those above, the nearest
 * first, and that of the user. EACH returns 0 to go on; anything else ends it and is
 * returned. */
int dfs_quotas (dfs_t *dfs, dfs_at_t at,
                int (*each) (const dfs_quota_t *quota, void *arg), void *arg,
                dfs_error_t *err);
/* Whether there are quotas anywhere, as far as DFS has heard: asks nobody. */
bool dfs_has_quotas (dfs_t *dfs);
/* DFS_EQUOTA: they leave no room for a file of SIZE bytes at PATH, in place of what is
 * there. ABOVE: those of directories alone, not that of the user. Asks nobody where
 * there are none; the brokers decide again when the file comes. */
int dfs_quota_fits (dfs_t *dfs, const char *path, uint64_t size, bool above,
                    dfs_error_t *err);

/* Room for files like those at AT: in bytes that they may have, with all their copies,
 * and under the nearest quota. */
typedef struct dfs_space {
    uint64_t bytes, bytes_free;
    uint64_t files;      /* that there are */
    uint64_t files_free; /* that there may be more; UINT64_MAX: no limit */
    uint64_t reserved[7];
} dfs_space_t;
int dfs_statfs (dfs_t *dfs, dfs_at_t at, dfs_space_t *space, dfs_error_t *err);

/* --- locks, between all programs of the cluster --- */

enum dfs_lock_type { DFS_LOCK_READ = 1, DFS_LOCK_WRITE, DFS_LOCK_NONE };

typedef struct dfs_lock {
    enum dfs_lock_type type;
    uint64_t owner; /* a number of the program's choice; its own locks do not meet */
    uint64_t offset, length; /* length 0: to the end, wherever that will be */
    bool flock;              /* of flock(2): does not meet those of fcntl(2) */
    uint32_t pid;            /* told to who asks */
    uint64_t reserved[8];    /* 0 */
} dfs_lock_t;

/* Takes *LOCK on INODE, or lets go (DFS_LOCK_NONE). WAIT: until it can be had, or the
 * call is interrupted. TEST: only asks. DFS_EINUSE: *LOCK is what is in the way. A
 * program whose handle is not heard for 30 s loses its locks. */
int dfs_lock (dfs_t *dfs, uint64_t inode, dfs_lock_t *lock, bool wait, bool test,
              dfs_error_t *err);

/* --- what others change --- */

/* N inodes that other programs have changed: their content, attributes or locks, of a
 * directory its names. N 0: anything may have changed. LIVE: what changes from now on
 * will be told; false while no broker is there. Returns 0 to go on. */
typedef int (dfs_changed_f) (const uint64_t *inodes, size_t n, bool live, void *arg);
/* Calls CHANGED, first as soon as it is LIVE, until that returns something else, which
 * is returned, or dfs_interrupt ends it. */
int dfs_watch (dfs_t *dfs, dfs_changed_f *changed, void *arg, dfs_error_t *err);
/* Works like dfs_watch, but may omit the inodes that the handle has not looked up,
 * listed or tried to lock since the last call of CHANGED with N 0. */
int dfs_watch_seen (dfs_t *dfs, dfs_changed_f *changed, void *arg, dfs_error_t *err);

/* --- content --- */

typedef struct dfs_progress {
    uint64_t bytes, bytes_total; /* total 0: not known (a pipe) */
    uint64_t files, files_total;
    uint64_t
        bytes_sent; /* put: what went over the network; the rest was there already */
} dfs_progress_t;
/* Called from the thread that called dfs_put or dfs_get, about ten times a second.
 * Returning anything but 0 cancels (DFS_ECANCELED). */
typedef int (dfs_progress_f) (const dfs_progress_t *progress, void *arg);

enum dfs_put_flags {
    DFS_PUT_CREATE = 1,  /* may make the file */
    DFS_PUT_REPLACE = 2, /* may replace it */
    DFS_PUT_APPEND = 4,  /* atomic append */
    DFS_PUT_PARENTS = 8, /* make missing directories */
    DFS_PUT_OBJECT = 16, /* dest is the path of an object */
};

/* A flag for the mode of a dfs_put_item_t: a file that exists keeps its own mode. */
#define DFS_MODE_IF_NEW 0x40000000u

/* One file to store: from PATH of the local file system, or FD when path is NULL. */
typedef struct dfs_put_item {
    const char *source;
    int fd;
    const char *dest;
    /* The permission bits. UINT32_MAX: those of the source. For an append or a source
     * without a mode, an existing file keeps its own and a new one follows the umask.
     */
    uint32_t mode;
    uint64_t mtime_ns;   /* UINT64_MAX: the source's, or now */
    uint64_t if_version; /* 0: any */
    /* out */
    int code;
    /* text when code < 0; DFS_ECHANGED with code 0: the source changed while it was
     * read, and is stored as it was before */
    dfs_error_t error;
    uint64_t version;
    uint64_t size;
    uint32_t copies; /* fewest of any chunk: below WANTED when workers are dead */
    uint32_t wanted; /* copies that its policy asks for; 0: not known */
} dfs_put_item_t;

/* Initializes an item that keeps the mode and the time of SOURCE. */
#define DFS_PUT_ITEM_INIT(source, dest)                                                \
    {                                                                                  \
        (source), -1, (dest), UINT32_MAX, UINT64_MAX, 0, 0, {0, ""}, 0, 0, 0, 0        \
    }

typedef struct dfs_put_options {
    int flags;           /* enum dfs_put_flags; 0: create and replace */
    uint64_t chunk_size; /* 0: the policy's */
    uint32_t policy;     /* of new files; 0: the directory's */
    uint32_t replicas;   /* that POLICY asks for; 0: not known */
    dfs_progress_f *progress;
    void *progress_arg;
} dfs_put_options_t;

/* Stores N files, many in flight; each appears whole or not at all. Returns 0 when
 * every item's code is 0, else the first failure (the others go on). What is there
 * already, by content, is not sent again. */
int dfs_put (dfs_t *dfs, dfs_put_item_t *items, size_t n,
             const dfs_put_options_t *options, dfs_error_t *err);

/* Sets *POLICY to the policy that dfs_put with OPTIONS (may be NULL) would give a file at
 * DEST. */
int dfs_put_policy (dfs_t *dfs, const char *dest, const dfs_put_options_t *options,
                    uint32_t *policy, dfs_error_t *err);

/* Stores LEN bytes of memory as ITEM says, whose source and fd are not used. */
int dfs_put_memory (dfs_t *dfs, dfs_put_item_t *item, const void *data, size_t len,
                    const dfs_put_options_t *options, dfs_error_t *err);

/* A file that comes in pieces, and appears whole or not at all. One thread at a time.
 */
typedef struct dfs_upload dfs_upload_t;
/* ITEM says what becomes of it; its source and fd are not used, nor is
 * OPTIONS->progress. */
dfs_upload_t *dfs_upload_start (dfs_t *dfs, const dfs_put_item_t *item,
                                const dfs_put_options_t *options, dfs_error_t *err);
/* Waits while the cluster is slower than the program. */
int dfs_upload_write (dfs_upload_t *upload, const void *data, size_t len,
                      dfs_error_t *err);
/* Gives the file an extended attribute, which appears with it. VALUE NULL: one that is
 * there goes. */
int dfs_upload_xattr (dfs_upload_t *upload, const char *name, const void *value,
                      size_t size, dfs_error_t *err);
/* Puts N whole files, one behind the other, into UPLOAD without moving their bytes.
 * Nothing can be written to it then; the files may go before it is committed. */
int dfs_compose (dfs_upload_t *upload, const dfs_at_t *parts, size_t n,
                 dfs_error_t *err);
/* What was written so far is the file: it is there when this returns 0. Ends the upload
 * either way. RESULT (may be NULL) gets the item with its version, size and copies. */
int dfs_upload_commit (dfs_upload_t **upload_p, dfs_put_item_t *result,
                       dfs_error_t *err);
/* Nothing is left of it. NULL is fine. */
void dfs_upload_discard (dfs_upload_t **upload_p);

/* One file to fetch: to PATH (written as a temporary file beside it, verified, renamed)
 * or to FD, in order, when path is NULL. */
typedef struct dfs_get_item {
    const char *source;
    const char *dest;
    int fd;
    uint64_t offset;      /* with length: only this range */
    uint64_t length;      /* UINT64_MAX: to the end */
    bool keep_attributes; /* mode and mtime */
    /* out */
    int code;
    dfs_error_t error;
    uint64_t size; /* bytes written */
    uint64_t version;
} dfs_get_item_t;

/* Initializes an item that reads all of SOURCE. */
#define DFS_GET_ITEM_INIT(source, dest)                                                \
    {                                                                                  \
        (source), (dest), -1, 0, UINT64_MAX, false, 0, {0, ""}, 0, 0                   \
    }

typedef struct dfs_get_options {
    bool sync; /* fsync each file before its rename */
    dfs_progress_f *progress;
    void *progress_arg;
} dfs_get_options_t;

int dfs_get (dfs_t *dfs, dfs_get_item_t *items, size_t n,
             const dfs_get_options_t *options, dfs_error_t *err);

/* Fetches what ITEM says, whose dest and fd are not used, into memory: *DATA is owned,
 * to be freed, and ends in a 0 that is not counted. More than MAX bytes are
 * DFS_ETOOBIG. */
int dfs_get_memory (dfs_t *dfs, dfs_get_item_t *item, size_t max, void **data,
                    dfs_error_t *err);

/* Random access to an open file at one version. */
typedef struct dfs_file dfs_file_t;
dfs_file_t *dfs_file_open (dfs_t *dfs, const char *path, dfs_error_t *err);
/* Returns bytes read (0 at the end), or negative. */
ssize_t dfs_file_read (dfs_file_t *file, void *buf, size_t len, uint64_t offset,
                       dfs_error_t *err);
/* The same without a copy, when the bytes are in memory already: USE is called once, in
 * this thread, with N parts that together are what was read, and may not be changed or
 * used later. It is not called when this fails. */
typedef void (dfs_lend_f) (const struct iovec *parts, int n, void *arg);
ssize_t dfs_file_lend (dfs_file_t *file, size_t len, uint64_t offset, dfs_lend_f *use,
                       void *arg, dfs_error_t *err);
/* Passes LEN bytes at OFFSET to TAKE, piece by piece and in order. TAKE may block. It
 * runs in the calling thread for a short range, and otherwise in a thread of the
 * library. Buffered writes are committed first. All bytes come from one version, and
 * DFS_ESTALE means that this version is gone. Returns the number of bytes, or
 * DFS_ECANCELED if TAKE did not return 0. */
typedef int (dfs_take_f) (const void *data, size_t len, void *arg);
int64_t dfs_file_pass (dfs_file_t *file, uint64_t len, uint64_t offset,
                       dfs_take_f *take, void *arg, dfs_error_t *err);
uint64_t dfs_file_size (const dfs_file_t *file);
/* Commits first what was written; when that fails it is gone. dfs_file_finish tells. */
void dfs_file_close (dfs_file_t **file_p);

/* Opens a file to read and write it. FLAGS are those of open(2): O_RDONLY, O_WRONLY,
 * O_RDWR, O_CREAT, O_EXCL, O_TRUNC. A file that is made gets ATTR's mode, uid and gid
 * (NULL: 0644). It is read as it is now, with all that was written to it here. */
dfs_file_t *dfs_file_open_at (dfs_t *dfs, dfs_at_t at, int flags,
                              const dfs_attr_t *attr, dfs_error_t *err);
/* As it is with what was written. */
int dfs_file_stat (dfs_file_t *file, dfs_attr_t *attr, dfs_error_t *err);
/* Those of a file that has something to commit are committed with it. */
int dfs_file_setattr (dfs_file_t *file, const dfs_attr_t *attr, int fields,
                      dfs_error_t *err);
/* Goes on with a newer version, even one that replaced the whole file. Returns 1 when
 * there was one, 0 when not. Without this call, a file that was replaced or removed
 * keeps its old content, and writes at an offset fail with DFS_ESTALE. */
int dfs_file_refresh (dfs_file_t *file, dfs_error_t *err);

/* What is written stays in memory (128 MiB for all files of a handle) until it is
 * committed: by dfs_file_sync, by dfs_file_close, or before, to make room. Others see
 * it then. These wait for room; they fail when what has to make it cannot be committed.
 */
int dfs_file_write (dfs_file_t *file, const void *buf, size_t len, uint64_t offset,
                    dfs_error_t *err);
/* At the end, wherever that is when it is committed: nobody else's bytes are lost. */
int dfs_file_append (dfs_file_t *file, const void *buf, size_t len, dfs_error_t *err);
int dfs_file_truncate (dfs_file_t *file, uint64_t size, dfs_error_t *err);
/* Zeros that take no space; the size stays. */
int dfs_file_punch (dfs_file_t *file, uint64_t offset, uint64_t length,
                    dfs_error_t *err);
/* Puts LENGTH bytes of FROM into TO without moving them; committed when it returns.
 * Returns how many: fewer at the end of FROM, or when somebody has written to it since,
 * as all are of one version. */
int64_t dfs_file_copy (dfs_file_t *from, uint64_t from_offset, dfs_file_t *to,
                       uint64_t to_offset, uint64_t length, dfs_error_t *err);
/* Puts small pieces that lie one behind the other together, as many overwrites leave
 * them: the file is read faster then. Its bytes stay; from format level 3 on, so do its
 * version, times and extended attributes.
 * Returns how many stretches became one; DFS_ECONFLICT: somebody is writing. */
int64_t dfs_file_merge (dfs_file_t *file, dfs_error_t *err);
/* 0: all that was written before the call is on as many disks as promised. Else it is
 * still in memory, and the next call tries again. ATTR may be NULL. */
int dfs_file_sync (dfs_file_t *file, dfs_attr_t *attr, dfs_error_t *err);
/* dfs_file_sync, and the file is closed. When that fails it stays open with all that
 * was written: call again, or dfs_file_close to give up. */
int dfs_file_finish (dfs_file_t **file_p, dfs_error_t *err);
/* Forgets what was written and is not committed. */
void dfs_file_discard (dfs_file_t *file);

#ifdef __cplusplus
}
#endif

/* Programs may take from it what they need without including it. */
#include "dfs_admin.h"
#include "dfs_fs.h"
#include "dfs_past.h"
#include "dfs_people.h"
#endif
