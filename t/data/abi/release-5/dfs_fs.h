/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs: calls for programs that present a cluster as a file system. The rules of
 * dfs.h for threads, errors and ownership also apply here. */
#ifndef DFS_FS_H
#define DFS_FS_H

#include "dfs.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- names and attributes: dfs_fs(3) --- */

/* A field for dfs_at_setattr and dfs_file_setattr. Unless the mode is set too, the
 * brokers clear the set-ID bits as an unprivileged write(2) does. For an open file,
 * this happens with its next commit. The field has no effect below format level 4. */
#define DFS_ATTR_CLEAR_SETID 64

/* Returns true if the brokers also clear these bits when the owner or the group of a
 * regular file is set. The function sends no request. */
bool dfs_chown_clears_setid (dfs_t *dfs);

/* Applies UMASK to MODE, for a call that creates a file or directory. If the parent has
 * a default ACL, that ACL limits MODE instead of the umask. */
#define DFS_MODE_UMASK(mode, umask)                                                    \
    (((uint32_t)(mode) & ~(uint32_t)(umask)) | ((uint32_t)(mode) & (umask)&0777) << 20)

/* Sets the UID for which the calling thread acts, on every handle. The user with this
 * UID becomes the author of later changes, and the owner of new files. The brokers
 * ignore a UID that is 0 or not mapped, and the UIDs from a key that may not store
 * owners. From format level 5 on, a change in a tree with enforced modes also needs the
 * permission of that UID, and dfs_statfs applies its quota. Reads have the permissions
 * of the key. */
void dfs_set_caller (uint32_t uid);
/* Works like dfs_set_caller, but changes need only the permission of the key. A
 * buffered write keeps this setting until its commit. */
void dfs_set_author (uint32_t uid);
/* Names the N groups of the thread's caller, until the next call of this function. With
 * any groups, a rename or a hard link that gives an entry further readers needs a mode
 * that lets the caller read it. GIDS must stay valid during such calls. Only the first
 * 1024 groups count. */
void dfs_set_caller_groups (const uint32_t *gids, size_t n);

typedef struct dfs_caller {
    uint32_t uid;         /* UINT32_MAX: any unmapped UID */
    bool top;             /* the path is the top of the file system */
    const uint32_t *gids; /* with any groups, modes are checked too */
    size_t n_gids;
    uint64_t reserved[4];
} dfs_caller_t;

enum dfs_caller_bits {
    DFS_CALLER_STAT = 1,
    DFS_CALLER_READ = 2,   /* read a file, or list part of a directory */
    DFS_CALLER_CHANGE = 4, /* only of a file */
    DFS_CALLER_NAMES = 8,  /* look up every name in a directory */
    /* Some caller can reach the directory, but lacks DFS_CALLER_NAMES. */
    DFS_CALLER_BOUNDARY = 16,
};

/* Returns the access of CALLER to AT through this handle, as a set of those bits.
 * *ACCESS_CLASS receives the current class of a directory. The function needs format
 * level 5. */
int dfs_caller_access (dfs_t *dfs, dfs_at_t at, const dfs_caller_t *caller,
                       int64_t *access_class, dfs_error_t *err);
/* Returns the access class of the directory DIR, or 0 if callers have the permissions
 * of the key there. A result of dfs_caller_access with DFS_CALLER_NAMES holds for all
 * directories of its class. No class equals an inode number. After
 * dfs_xattr_cache_enable, the last attributes of DIR usually save the request. */
int64_t dfs_access_class (dfs_t *dfs, uint64_t dir, dfs_error_t *err);

/* Makes the handle report no UID and GID for the files of users with a mapped UID. This
 * suits a personal computer, on which those numbers mean nothing. */
void dfs_hide_mapped_ids (dfs_t *dfs);

/* Makes lookups and listings also fetch small extended attributes, for
 * dfs_xattr_cached. The handle keeps up to 32 MiB of them. */
void dfs_xattr_cache_enable (dfs_t *dfs);
/* Works like dfs_xattr_get for INODE or, if NAME is NULL, like dfs_xattr_list. Without
 * REFRESH, the result may come from the cache, and is then as recent as the last
 * attributes of INODE that the handle has received. The attributes whose names begin
 * with "content." are omitted. Below format level 4, so are file capabilities. */
ssize_t dfs_xattr_cached (dfs_t *dfs, uint64_t inode, bool refresh, const char *name,
                          void *value, size_t size, dfs_error_t *err);
/* Returns the time at which INODE was created, in nanoseconds since 1970, or 0 if the
 * brokers do not know it. The function needs dfs_xattr_cache_enable, and usually sends
 * no request after a lookup or listing of INODE. */
int64_t dfs_birth_time (dfs_t *dfs, uint64_t inode, dfs_error_t *err);

/* Works like dfs_at_stat for AT. The same request resolves OTHER, without following a
 * final symlink. *OTHER_INODE receives its inode, or 0 if that lookup failed. A cache
 * can use it to check that a directory has not been moved. */
int dfs_at_stat_two (dfs_t *dfs, dfs_at_t at, dfs_attr_t *attr, dfs_at_t other,
                     uint64_t *other_inode, dfs_error_t *err);

/* Returns a number that differs between clusters, and changes when the metadata is
 * restored from a backup. An inode number identifies a file only together with it. The
 * function sends no request. */
uint64_t dfs_inode_epoch (dfs_t *dfs);
/* Works like dfs_at_stat for INODE, but returns DFS_ESTALE unless INODE has a name
 * below the directory TOP. *PARENT receives its directory, or one of them if it has
 * hard links. Returns DFS_EVERSION if the broker is older than dfs 0.4.0. */
int dfs_inode_stat (dfs_t *dfs, uint64_t top, uint64_t inode, dfs_attr_t *attr,
                    uint64_t *parent, dfs_error_t *err);

/* Swaps the files or directories A and B atomically. Both must exist. Returns
 * DFS_EVERSION below format level 4. */
int dfs_at_exchange (dfs_t *dfs, dfs_at_t a, dfs_at_t b, dfs_error_t *err);

/* Removes the file AT if it still has VERSION. Otherwise returns DFS_ECONFLICT. */
int dfs_at_remove_version (dfs_t *dfs, dfs_at_t at, uint64_t version, dfs_error_t *err);

typedef struct dfs_objects_options {
    const char *prefix;    /* only keys that begin with this text */
    const char *delimiter; /* groups the keys that contain it after the prefix */
    const char *after;     /* only results after this key or common prefix */
    const char *xattrs;    /* returns the extended attributes with this prefix */
    uint64_t page;         /* results in one request; 0: 4096 */
    uint64_t reserved[6];
} dfs_objects_options_t;

/* Lists the keys of the objects in the directory BUCKET in byte order, as S3 does. Each
 * string in OPTIONS may be NULL. dfs_dir_read returns a key with its basic attributes
 * and written_ns, or a common prefix with the inode 0. It fails with DFS_ENOENT if the
 * directory that the prefix names is missing, and with DFS_EVERSION if the broker is
 * older than dfs 0.4.0. */
dfs_dir_t *dfs_objects_open (dfs_t *dfs, const char *bucket,
                             const dfs_objects_options_t *options, dfs_error_t *err);

/* --- open files: dfs_fs(3) --- */

/* Opens INODE for reading and writing. If it was removed, opens its last version. */
dfs_file_t *dfs_file_open_last (dfs_t *dfs, uint64_t inode, dfs_error_t *err);
/* Opens AT for reading, and follows symlinks. The same request returns the N XATTRS as
 * dfs_xattr_many does, and the caller frees their values. With PREFETCH, it also tries
 * to fetch and verify the content of a file of up to 64 KiB, so that reads need no
 * further request. */
dfs_file_t *dfs_file_open_read (dfs_t *dfs, dfs_at_t at, bool prefetch,
                                dfs_xattr_t *xattrs, size_t n, dfs_error_t *err);
/* This flag makes dfs_file_open_at prefetch a small file in the same way. */
#define DFS_O_PREFETCH (1 << 30)
/* Returns the version of FILE, or 0 if any change that it has seen since the open may
 * not be its own, or was discarded. It sends no request, and takes no lock. */
uint64_t dfs_file_own_version (const dfs_file_t *file);
/* Works like dfs_file_merge between the offsets FROM and TO. Elsewhere, it rewrites
 * only ranges of which small writes make up a quarter. */
int64_t dfs_file_merge_dense (dfs_file_t *file, uint64_t from, uint64_t to,
                              dfs_error_t *err);
/* Picks up the appends and in-place writes of other clients. Unlike dfs_file_refresh,
 * it stays with the old content of a file that was replaced or removed; nlink is 0
 * then. */
int dfs_file_revalidate (dfs_file_t *file, dfs_error_t *err);
/* Works like dfs_lock without waiting. *ATTR receives the attributes that INODE had
 * when the lock was granted. Its inode is 0 if the reply does not include them. */
int dfs_lock_stat (dfs_t *dfs, uint64_t inode, dfs_lock_t *lock, dfs_attr_t *attr,
                   dfs_error_t *err);
/* Opens the unencrypted regular file that has ATTR, for reading and writing, without a
 * lookup. The first read checks the permission, and finds the current version. */
dfs_file_t *dfs_file_open_known (dfs_t *dfs, const dfs_attr_t *attr, dfs_error_t *err);
/* Returns true if the session has lost locks on FILE, which can no longer be written.
 */
bool dfs_file_lost_locks (const dfs_file_t *file);

/* Returns the first offset from OFFSET on that is in a hole if HOLE is true, or else in
 * data, as lseek(2) does. The end of the file counts as a hole, and buffered writes are
 * taken into account. Returns DFS_ENOENT if OFFSET is at or beyond the end, or if no
 * data follows it. */
int64_t dfs_file_seek (dfs_file_t *file, uint64_t offset, bool hole, dfs_error_t *err);
/* Extends FILE with a hole to at least SIZE bytes. Unlike dfs_file_truncate, it never
 * cuts off bytes that another client has written meanwhile. */
int dfs_file_extend (dfs_file_t *file, uint64_t size, dfs_error_t *err);
/* Asks the brokers for the quotas of FILE. *MAX_SIZE receives the largest size that
 * they allow its next commit to store, and *LEFT the free bytes of the tightest quota.
 * Both are UINT64_MAX without a quota. The quota of the file's owner counts only for
 * that user and for keys that may store owners, and needs brokers of dfs 0.5.0. */
int dfs_file_quota (dfs_file_t *file, uint64_t *max_size, uint64_t *left,
                    dfs_error_t *err);
/* Works like dfs_file_end_version, but only if the version has data and its bucket has
 * a default retention. A program that keeps a file open can call it periodically. */
int dfs_file_start_retention (dfs_file_t *file, dfs_error_t *err);
/* Closes a file of dfs_file_open_at without a commit. It logs the loss of the buffered
 * changes, with PATH (may be NULL) and the error REASON. */
void dfs_file_abandon (dfs_file_t **file_p, const char *path,
                       const dfs_error_t *reason);

/* Lets lock requests return before their commit, once a quorum plus one of the brokers
 * holds them in memory. With FILES, that also applies to changes of files and
 * directories. If several brokers then fail together and lose such a change, all later
 * requests of the handle fail with DFS_EIO. */
void dfs_accept_early_replies (dfs_t *dfs, bool files);
/* Makes the library call REPORT for the path of each change that such a failure may
 * have lost, or that is not confirmed at dfs_close. REPORT runs in a thread of the
 * library, and must not use the handle. Call this function before the first change. */
void dfs_report_unconfirmed (dfs_t *dfs, void (*report) (dfs_at_t at, void *arg),
                             void *arg);
/* Waits until all changes of files and directories that have returned are durable. */
int dfs_settle (dfs_t *dfs, dfs_error_t *err);

#ifdef __cplusplus
}
#endif
#endif
