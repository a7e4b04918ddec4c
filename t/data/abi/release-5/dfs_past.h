/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs: history, snapshots and metadata backups. Each change in a cluster has a
 * number, its version. The state after a change stays readable for the retention period
 * of the policy. The rules of dfs.h for threads, errors and ownership also apply
 * here. */
#ifndef DFS_PAST_H
#define DFS_PAST_H

#include "dfs.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- reading an earlier version: dfs_past(3) --- */

typedef struct dfs_moment {
    uint64_t version; /* the last change that is included */
    uint64_t time_ns; /* its time since 1970, accurate to the second; 0: unknown */
    uint64_t reserved[8];
} dfs_moment_t;

/* Resolves the point in time WHEN to a version, in the time zone of the process. A
 * local time that a clock change skipped or repeated returns DFS_EUSAGE, like a
 * malformed one. WHEN has one of these forms:
 * - a version: "81234"
 * - an age: "10m", "2h30m"
 * - the most recent occurrence of a time of day: "14:00"
 * - a recent day: "yesterday", "today 18:00"
 * - a date: "2026-12-24", "2026-12-24 18:00", optionally with "Z" or "+01:00"
 * - "@" and seconds since 1970, or "@GMT-2026.12.24-17.00.00"
 * - the name of a snapshot */
int dfs_moment (dfs_t *dfs, const char *when, dfs_moment_t *moment, dfs_error_t *err);
/* Sets *TIME_NS to the time of the cluster without its recent leaps, which may come
 * from wrong clocks. Use this time to decide whether data is old enough to delete. */
int dfs_confirmed_time (dfs_t *dfs, uint64_t *time_ns, dfs_error_t *err);
/* Makes all later calls on DFS read the cluster as it was at VERSION, or its current
 * state if VERSION is 0. dfs_clone takes its source from that version. Changes always
 * apply to the current state. The cluster retains the version while the handle keeps
 * reading it. The setting affects every thread that uses the handle, so a program needs
 * two handles to read two versions concurrently. */
void dfs_read_at (dfs_t *dfs, uint64_t version);

/* --- listing changes: dfs_past(3) --- */

enum dfs_what {
    DFS_WHAT_WRITTEN = 1,
    DFS_WHAT_CHANGED,    /* the attributes changed */
    DFS_WHAT_MOVED_FROM, /* renamed from PATH */
    DFS_WHAT_MOVED_TO,   /* renamed to PATH */
    DFS_WHAT_REPLACED,   /* by another file */
    DFS_WHAT_REMOVED,
    DFS_WHAT_RESTORED, /* the following events belong to the restored file's source */
    DFS_WHAT_REENCRYPTED, /* the same content, under the newest key generation */
};

/* One change to a path. The library allocates this struct, and may add members at its
 * end. */
typedef struct dfs_event {
    enum dfs_what what;
    uint64_t version; /* the preceding version shows the state before the change */
    uint64_t time_ns; /* 0: unknown */
    uint64_t size;    /* of a file that was written or changed */
    const char *user; /* the user who made the change; "": unknown */
    const char *path; /* the other path of a rename, or NULL */
} dfs_event_t;
/* Calls EACH for the changes to the file at PATH, or to the last file that had this
 * path, newest first. The function follows the file back through its renames, and
 * continues with the files that had the name before. If BY_NAME is true, it reports
 * only the changes under this name. It reports at most MAX events, or 1000 if MAX is 0.
 */
int dfs_history (dfs_t *dfs, const char *path, bool by_name, size_t max,
                 int (*each) (const dfs_event_t *event, void *arg), void *arg,
                 dfs_error_t *err);

/* An entry that was removed from a directory and not created again. The library
 * allocates this struct. */
typedef struct dfs_removed {
    const char *path; /* relative to the directory */
    dfs_stat_t st;    /* the last attributes */
    uint64_t version; /* of the removal */
    uint64_t time_ns;
    const char *user;
} dfs_removed_t;
/* Calls EACH for the removed entries of the directory PATH, in name order. If RECURSIVE
 * is true, the function also searches the subdirectories that still exist. */
int dfs_removed (dfs_t *dfs, const char *path, bool recursive,
                 int (*each) (const dfs_removed_t *removed, void *arg), void *arg,
                 dfs_error_t *err);

/* --- restoring files: dfs_past(3) --- */

/* The outcome of a restore. The counts are of names other than directories. All fields
 * are 0 below format level 3. */
typedef struct dfs_restore_report {
    uint64_t at, at_ns;           /* the version that was restored, and its time */
    uint64_t files;               /* in the restored tree */
    uint64_t back, changed, gone; /* files that it brings back, reverts and removes */
    uint64_t failed;              /* files and directories that cannot be restored */
    uint64_t permissions; /* entries for which DFS_RESTORE_PERMISSIONS matters */
    uint64_t reserved[7];
} dfs_restore_report_t;

enum dfs_restore_note {
    DFS_RESTORE_FAILED = 1, /* the path cannot be restored */
    DFS_RESTORE_EXEMPT,     /* the path is unchanged, because another cluster owns it */
    DFS_RESTORE_PROTECTED,  /* the path is restored; the note is about its access */
};
/* Receives a path that needs attention. PATH is relative to the restored path. REASON
 * is a message for a person. */
typedef void (dfs_restore_note_f) (enum dfs_restore_note kind, const char *path,
                                   const char *reason, void *arg);

enum {
    DFS_RESTORE_PARTIAL = 1, /* skip the paths that cannot be restored */
    DFS_RESTORE_DRY_RUN = 2, /* only check and report */
    /* Also roll back enforced modes, ACLs, owners and groups, and undo moves to places
     * with fewer readers. This flag needs format level 5; lower levels always do so. */
    DFS_RESTORE_PERMISSIONS = 4,
};

typedef struct dfs_restore_options {
    uint64_t at; /* the version to restore; 0: the last one before its deletion began */
    const char *to;               /* the destination; NULL: restore in place */
    bool no_replace;              /* fail with DFS_EEXIST if the destination exists */
    uint64_t flags;               /* DFS_RESTORE_…; they need format level 3 */
    dfs_restore_report_t *report; /* may be NULL; it is filled in even on failure */
    dfs_restore_note_f *note;     /* may be NULL */
    void *arg;
    uint64_t reserved[4];
} dfs_restore_options_t;
/* Restores the file or tree at PATH, atomically and without transferring file data. At
 * format level 3 and above, permissions, quotas and policies keep their current values.
 * The replaced state moves to the history. *VERSION, if not NULL, receives the version
 * of the restore. Without a version in OPTIONS, the function returns DFS_EEXIST if
 * nothing was deleted at PATH. */
int dfs_restore (dfs_t *dfs, const char *path, const dfs_restore_options_t *options,
                 uint64_t *version, dfs_error_t *err);

/* --- erasing history: dfs_past(3) --- */

/* Deletes the old versions of PATH and of the tree below it before their retention
 * ends, also from snapshots. This covers the versions that were replaced or removed up
 * to version UP_TO, or all if UP_TO is 0. Current files and locked versions remain. The
 * call only starts the erasure. Requires an administrator. */
int dfs_erase (dfs_t *dfs, const char *path, uint64_t up_to, dfs_error_t *err);

enum dfs_erase_state {
    DFS_ERASE_NOT_STARTED, /* the request failed */
    DFS_ERASE_STARTED,     /* the erasure may still be running */
    DFS_ERASE_ENDED,       /* the erasure has ended, and its outcome is unknown */
    DFS_ERASE_REPORTED,    /* the erasure has ended, and the other fields are valid */
};

typedef struct dfs_erase_report {
    enum dfs_erase_state state;
    uint32_t policy;                    /* that has the longest lock; 0: a snapshot */
    uint64_t erased;                    /* the number of deleted history records */
    uint64_t kept_versions, kept_names; /* the numbers of locked ones */
    uint64_t locked_ns;                 /* the time until the longest lock ends */
    char lock_name[72];                 /* of that policy or snapshot */
    char kept_path[4104];               /* the first path whose history was kept */
    uint64_t reserved[8];
} dfs_erase_report_t;
/* Works like dfs_erase, and waits for the end. It returns 0 only if nothing was kept,
 * DFS_EPERM if a lock kept something, and DFS_EVERSION if the outcome is unknown
 * because the cluster is below format level 4. REPORT may be NULL, and is filled in
 * even on failure. An interrupt or a timeout does not stop the erasure. */
int dfs_erase_and_wait (dfs_t *dfs, const char *path, uint64_t up_to,
                        dfs_erase_report_t *report, dfs_error_t *err);

/* The bytes in current files, in the history, and only in snapshots. These are logical
 * sizes, which count the content of each file once, regardless of replication and
 * deduplication. */
typedef struct dfs_past_space {
    uint64_t files, history, snapshots;
    /* The number of versions that are held for long reads. SNAPSHOTS has their bytes.
     */
    uint64_t reader_holds;
    uint64_t reserved[7];
} dfs_past_space_t;
/* Fills *SPACE for the whole cluster. */
int dfs_past_space (dfs_t *dfs, dfs_past_space_t *space, dfs_error_t *err);

/* --- retention: dfs_past(3) --- */

typedef struct dfs_policy_past {
    uint64_t history_ns; /* the retention period, in time that the cluster runs */
    uint64_t lock_ns;    /* a lower bound for history_ns that binds every user */
    /* The numbers of automatic snapshots to keep. They are taken at the start of each
     * hour, day, Monday and month, in UTC. */
    uint32_t hourly, daily, weekly, monthly;
    bool keep; /* dfs_policy_past_set changes these counts and YEARLY only if true */
    uint64_t history_max_ns; /* a longer retention while there is free space */
    uint64_t variant_of; /* from dfs_policy_past: the base policy of a variant, or 0 */
    uint64_t yearly;     /* like MONTHLY; it needs format level 3 */
    /* From dfs_policy_past: the longer lock that stays in force while a shortening is
     * pending, and the time until LOCK_NS takes effect. Otherwise both are 0. */
    uint64_t former_lock_ns, lock_delay_ns;
    uint64_t reserved[3];
} dfs_policy_past_t;
/* Reads the retention settings of POLICY. A variant has those of its base. Requires an
 * administrator. */
int dfs_policy_past (dfs_t *dfs, uint32_t policy, dfs_policy_past_t *past,
                     dfs_error_t *err);
/* Changes the retention settings. A duration of UINT64_MAX stays unchanged, and 0 is
 * taken literally. A longer lock takes effect at once, and a shorter one after the
 * period of the old lock. A variant returns DFS_EINVAL. Requires an administrator. */
int dfs_policy_past_set (dfs_t *dfs, uint32_t policy, const dfs_policy_past_t *past,
                         dfs_error_t *err);

/* --- snapshots: dfs_past(3) --- */

/* A named version that outlasts the retention period. The library allocates this
 * struct, and may add members at its end. */
typedef struct dfs_snapshot {
    const char *name;
    uint64_t version, time_ns;
    const uint32_t *policies; /* the policies that it covers; none: all */
    size_t n_policies;
    uint64_t left_ns;   /* remaining lifetime; UINT64_MAX: unlimited */
    uint64_t locked_ns; /* remaining time in which no user can remove it */
    const char *user;   /* its creator; "": unknown */
} dfs_snapshot_t;

typedef struct dfs_snapshot_options {
    uint64_t at;     /* the version to keep; 0: the current one */
    uint32_t policy; /* keep only the files of this policy; 0: all files */
    /* lifetime and lock, in time that the cluster runs; 0: no expiry, no lock */
    uint64_t for_ns, lock_ns;
    uint64_t reserved[8];
} dfs_snapshot_options_t;
/* Creates a snapshot. NAME begins with a letter, and consists of up to 64 letters,
 * digits, hyphens, underscores, periods and colons. The names "today" and "yesterday"
 * are reserved. *VERSION, if not NULL, receives the version that the snapshot
 * preserves. Requires an administrator. */
int dfs_snapshot_create (dfs_t *dfs, const char *name,
                         const dfs_snapshot_options_t *options, uint64_t *version,
                         dfs_error_t *err);
/* Removes a snapshot. Requires an administrator. */
int dfs_snapshot_remove (dfs_t *dfs, const char *name, dfs_error_t *err);
/* Calls EACH for every snapshot, oldest version first. */
int dfs_snapshots (dfs_t *dfs, int (*each) (const dfs_snapshot_t *snapshot, void *arg),
                   void *arg, dfs_error_t *err);

/* --- metadata backups: dfs_past(3) --- */

typedef struct dfs_backup_options {
    bool add; /* append to the backup in FD, which must also be readable */
    /* Called whenever the backup is up to date and synced, with the last version and
     * the bytes written. A result of 0 continues with later changes, and any other
     * result ends the backup successfully. If EACH is NULL, the backup ends as soon as
     * it is up to date. */
    int (*each) (uint64_t version, uint64_t bytes, void *arg);
    void *arg;
    uint64_t reserved[8];
} dfs_backup_options_t;
/* Writes a backup of the metadata to the file or pipe FD, for dfs-broker --restore. The
 * backup lists the chunks of each file, but does not contain them. *VERSION, if not
 * NULL, receives the last version in the backup. Returns DFS_EPRUNED if the brokers no
 * longer have the changes to append, so that a new full backup is needed. Requires an
 * administrator. */
int dfs_backup (dfs_t *dfs, int fd, const dfs_backup_options_t *options,
                uint64_t *version, dfs_error_t *err);

#ifdef __cplusplus
}
#endif
#endif
