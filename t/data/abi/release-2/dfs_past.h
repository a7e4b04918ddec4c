/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs: what was. Each change of the cluster has a number, its version; the state
 * after it can be read for as long as the history of its policy lasts. */
#ifndef DFS_PAST_H
#define DFS_PAST_H

#include "dfs.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct dfs_moment {
    uint64_t version; /* everything up to this change */
    uint64_t time_ns; /* when it was made, since 1970, to the second; 0: not known */
    uint64_t reserved[8];
} dfs_moment_t;

/* What WHEN means, in the time zone of the process: a version ("81234"), a time ago
 * ("10m", "2h30m"), the last time it was "14:00", "yesterday", "today 18:00", a date
 * ("2026-12-24", "2026-12-24 18:00", with "Z" or "+01:00" in another zone), "@" and
 * seconds since 1970, "@GMT-2026.12.24-17.00.00", or the name of a snapshot. */
int dfs_moment (dfs_t *dfs, const char *when, dfs_moment_t *moment, dfs_error_t *err);
/* Calls that begin from now on read names and files as they were at VERSION (0: as they
 * are), and dfs_clone copies files of then. What they change is changed now. */
void dfs_read_at (dfs_t *dfs, uint64_t version);

enum dfs_what {
    DFS_WHAT_WRITTEN = 1,
    DFS_WHAT_CHANGED,    /* its attributes */
    DFS_WHAT_MOVED_FROM, /* PATH */
    DFS_WHAT_MOVED_TO,   /* PATH */
    DFS_WHAT_REPLACED,   /* by another file */
    DFS_WHAT_REMOVED,
    DFS_WHAT_RESTORED, /* what follows happened to the one that it was */
};

/* Something that happened to a path. Made by the library, which may add to its end. */
typedef struct dfs_event {
    enum dfs_what what;
    uint64_t version; /* of the change; the one before shows how it was until then */
    uint64_t time_ns; /* 0: not known */
    uint64_t size;    /* of a file that was written or changed */
    const char *user; /* who did it, "" when that is not known */
    const char *path; /* or NULL */
} dfs_event_t;
/* Calls EACH for what happened to the file at PATH, or to the last one that was there,
 * also under the names that it had before, and to those that were there before it; the
 * newest first, at most MAX (0: 1000). BY_NAME: only what happened under this name.
 * EACH returns 0 to go on. */
int dfs_history (dfs_t *dfs, const char *path, bool by_name, size_t max,
                 int (*each) (const dfs_event_t *event, void *arg), void *arg,
                 dfs_error_t *err);

/* What was removed from a directory and has no successor. Made by the library. */
typedef struct dfs_removed {
    const char *path; /* relative to the directory */
    dfs_stat_t st;    /* as it was last */
    uint64_t version; /* that removed it */
    uint64_t time_ns;
    const char *user;
} dfs_removed_t;
/* In name order. RECURSIVE: in the directories below that are still there, too. */
int dfs_removed (dfs_t *dfs, const char *path, bool recursive,
                 int (*each) (const dfs_removed_t *removed, void *arg), void *arg,
                 dfs_error_t *err);

typedef struct dfs_restore_options {
    uint64_t at; /* version of which it is taken; 0: as it was before it was removed */
    const char *to;  /* where it goes; NULL: where it was */
    bool no_replace; /* DFS_EEXIST when something is there */
    uint64_t reserved[8];
} dfs_restore_options_t;
/* Brings back what was at PATH, a file or a tree, whole or not at all. What is in its
 * place goes to the past. *VERSION, if not NULL, is that of the change. */
int dfs_restore (dfs_t *dfs, const char *path, const dfs_restore_options_t *options,
                 uint64_t *version, dfs_error_t *err);

/* What was replaced or removed at PATH and below it, up to change UP_TO (0: all), goes
 * before its time, out of snapshots, too, but for what is locked. What is there stays.
 * It is done when the call returns, or soon after. For administrators. */
int dfs_erase (dfs_t *dfs, const char *path, uint64_t up_to, dfs_error_t *err);

/* What files hold, and what only their past does: as files have it, each copy and equal
 * content once for each file. */
typedef struct dfs_past_space {
    uint64_t files, history, snapshots;
    uint64_t reserved[8];
} dfs_past_space_t;
int dfs_past_space (dfs_t *dfs, dfs_past_space_t *space, dfs_error_t *err);

/* --- how long a policy's past stays: for administrators --- */

typedef struct dfs_policy_past {
    uint64_t history_ns; /* of time in which the cluster runs */
    uint64_t lock_ns;    /* history does not get shorter than that, whoever asks */
    uint32_t hourly, daily, weekly,
        monthly; /* so many of these moments are kept, in UTC */
    bool keep;   /* dfs_policy_past_set: changes these four */
    uint64_t history_max_ns; /* longer than history: while there is room */
    uint64_t reserved[7];
} dfs_policy_past_t;
int dfs_policy_past (dfs_t *dfs, uint32_t policy, dfs_policy_past_t *past,
                     dfs_error_t *err);
/* What is UINT64_MAX does not change. A lock can grow at once, and get shorter when it
 * has passed. */
int dfs_policy_past_set (dfs_t *dfs, uint32_t policy, const dfs_policy_past_t *past,
                         dfs_error_t *err);

/* --- snapshots: for administrators, but for the list --- */

/* A moment that is kept. Made by the library, which may add to its end. */
typedef struct dfs_snapshot {
    const char *name;
    uint64_t version, time_ns;
    const uint32_t *policies; /* whose files it has; none: all */
    size_t n_policies;
    uint64_t left_ns;   /* until it goes by itself; UINT64_MAX: it does not */
    uint64_t locked_ns; /* so long nobody can remove it */
    const char *user;
} dfs_snapshot_t;

typedef struct dfs_snapshot_options {
    uint64_t at;              /* version; 0: now */
    uint32_t policy;          /* only what is under it; 0: everything */
    uint64_t for_ns, lock_ns; /* of time in which the cluster runs; 0: for ever, not */
    uint64_t reserved[8];
} dfs_snapshot_options_t;
int dfs_snapshot_create (dfs_t *dfs, const char *name,
                         const dfs_snapshot_options_t *options, uint64_t *version,
                         dfs_error_t *err);
int dfs_snapshot_remove (dfs_t *dfs, const char *name, dfs_error_t *err);
/* Calls EACH for every snapshot, the oldest moment first. EACH returns 0 to go on. */
int dfs_snapshots (dfs_t *dfs, int (*each) (const dfs_snapshot_t *snapshot, void *arg),
                   void *arg, dfs_error_t *err);

/* --- backups of all names: for administrators --- */

typedef struct dfs_backup_options {
    bool add; /* FD, open for reading, too, holds one: what came since goes behind it */
    /* Called when all that there was is written and synced: 0 goes on with what comes
     * next, anything else ends it. NULL: that is the end. */
    int (*each) (uint64_t version, uint64_t bytes, void *arg);
    void *arg;
    uint64_t reserved[8];
} dfs_backup_options_t;
/* Writes the names of the cluster and which chunks they have, not the chunks, to the
 * file or pipe FD, for dfs-broker --restore. *VERSION, if not NULL, is the last that it
 * holds. DFS_EPRUNED: the brokers do not keep what is to be added any more. */
int dfs_backup (dfs_t *dfs, int fd, const dfs_backup_options_t *options,
                uint64_t *version, dfs_error_t *err);

#ifdef __cplusplus
}
#endif
#endif
