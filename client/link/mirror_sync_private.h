/* SPDX-License-Identifier: MPL-2.0 */
/* The state that the thread of a mirror (mirror_sync.c) shares with its rounds
 * (mirror_sync_round.c). */
#ifndef CLIENT_LINK_MIRROR_SYNC_PRIVATE_H
#define CLIENT_LINK_MIRROR_SYNC_PRIVATE_H

#include <pthread.h>
#include <stdatomic.h>

#include "client/link/buckets/bucket_steps.h"
#include "client/link/change_tracker.h"
#include "client/link/mirror_record.h"
#include "client/link/mirror_sync.h"
#include "client/link/renames.h"
#include "client/link/settings.h"
#include "client/link/throttle.h"
#include "common/units.h"

#define REPORT_INTERVAL (10 * SEC) /* the interval between progress reports */

struct mirror_sync {
    const char *config, *user;
    char *path;
    char quoted_path[300]; /* PATH, quoted for the log */
    pthread_t thread;
    atomic_bool stop, ended;
    atomic_bool active;          /* this daemon holds the lock of the mirror */
    atomic_ullong waiting_since; /* for the primary; see client_watch_replies */
    atomic_ullong
        requested; /* the bytes that the round has requested from the primary */
    throttle_t throttle;
    /* Only the mirror's thread uses the following members. */
    dfs_t *local, *remote;
    char *cluster;             /* the name of the cluster that REMOTE is connected to */
    change_tracker_t *tracker; /* the changes at the primary */
    link_settings_t *settings;
    uint64_t principals_version, principals_due; /* of their last and next update */
    bool demotion_known;                         /* fence_find_demotion has succeeded */
    json_t *holders; /* of the takeover that has demoted this directory, or NULL */
    json_t *copies, *places; /* see protection.h; COPIES needs HOLDERS */
    uint64_t taken_version;  /* of the primary, when it last matched as a mirror */
    bool places_changed;
    bool withdrawn; /* the access that this directory had adopted */
    link_bucket_set_t buckets;
    bool copies_versions; /* both clusters have the format level for them */
    uint64_t level_checked_at;
    uint64_t locked;       /* versions that a lock has kept from changing */
    dfs_error_t refusal;   /* describes them */
    uint64_t incarnation;  /* of the primary when the round began */
    uint64_t version_ns;   /* the primary's time of the round's version */
    uint64_t source_inode; /* the inode that the source path led to */
    bool source_encrypted;
    bool source_private;         /* the source lies in a private directory */
    unsigned source_protections; /* as link_protections_of returns them */
    json_t *stored, *noted; /* LINK_PROTECTED as stored, and after this comparison */
    spool_t opened;         /* the directories whose protection has ended */
    dfs_error_t opened_failure;
    bool over_quota;          /* a quota has stopped the last round */
    uint64_t full_compare_at; /* monotonic end of the last full comparison; 0 if none */
    uint64_t served_check;    /* check_ns when the last full comparison began */
    bool partial;             /* the last plan was incomplete */
    uint64_t inode;           /* the mirror's directory, which carries that lock */
    int checked_phase;  /* of the running plan, whose path was checked last; or -1 */
    uint64_t locked_at; /* when the lock was last renewed */
    mirror_record_t record;        /* as last loaded */
    uint64_t reported_at, fetched; /* the last report, and the bytes fetched by then */
    uint64_t as_of; /* wall-clock time at which the mirror last matched its primary */
    uint64_t local_version; /* the local version at which it matched */
    uint64_t
        earlier; /* the previous version; a late event may concern a change since */
    uint64_t local_earlier;        /* the local version that matched it */
    uint64_t earlier_ns;           /* the primary's time of EARLIER */
    link_renames_t *renames;       /* of the running comparison */
    uint64_t compare_ns;           /* the duration of the last comparison */
    bool obsolete;        /* the record was removed, or no longer needs this thread */
    uint64_t deletions;   /* those that stopped the last round, or 0 */
    int64_t removed;      /* for the record, if the round completes */
    char last_error[400]; /* the error that was logged last */
};

typedef struct sync_report {
    mirror_sync_t *self;
    const dfs_progress_t *done; /* the progress of a running round, or NULL */
    uint64_t rate, version;     /* version 0 keeps the recorded version */
    const char *error;
} sync_report_t;

/* These two functions write the mirror's state to its record. */
void mirror_sync_report (mirror_sync_t *self, const sync_report_t *report);
void mirror_sync_report_error (mirror_sync_t *self, const dfs_error_t *err);
/* Takes or renews the lock of the mirror. Returns DFS_EINUSE if another dfs-link has
 * it. */
int mirror_sync_lock (mirror_sync_t *self, dfs_error_t *err);
/* Records that the primary has gone back in time, if it has. */
int mirror_sync_check_history (mirror_sync_t *self, dfs_error_t *err);
/* Records the primary's principals if that is due. VERSION is the one that the mirror
 * has just reached, or 0 while it lags. */
int mirror_sync_principals (mirror_sync_t *self, uint64_t version, dfs_error_t *err);
/* Runs one step of the thread. Returns the delay until the next step. */
uint64_t mirror_sync_step (mirror_sync_t *self);
/* Copies one version of the primary. Returns 1 if the primary had changed. */
int mirror_sync_round (mirror_sync_t *self, dfs_error_t *err);
/* Logs those LOST properties (enum tree_keep) that a mirror normally keeps. */
void mirror_sync_log_losses (const mirror_sync_t *self, unsigned lost);

/* --- mirror_sync_directory.c --- */

/* The change feed reveals neither changes above the source nor that its path now leads
 * to another directory. These two functions force a full comparison after them. */
int mirror_sync_check_parents (mirror_sync_t *self, dfs_error_t *err);
int mirror_sync_check_source (mirror_sync_t *self, dfs_error_t *err);
/* Returns the protections of the source's top that they have found. */
uint64_t mirror_sync_top (const mirror_sync_t *self);
/* Refuses the directory INODE at the mirror's path, or its absence if INODE is 0. Only
 * a new mirror takes another directory, which must be empty. Any other mirror would
 * lose its local protections and its key. */
int mirror_sync_check_top (const mirror_sync_t *self, uint64_t inode, dfs_error_t *err);
/* Returns DFS_ENOTDIR if the mirror's path no longer leads to the locked directory. */
int mirror_sync_check_path (const mirror_sync_t *self, dfs_error_t *err);
/* Loads the COPIES of a demoted directory. ADOPTED is the primary's LINK_ADOPTED. */
int mirror_sync_load_pairs (mirror_sync_t *self, const json_t *adopted,
                            dfs_error_t *err);
/* A comparison passes each pair of directories between the other two calls. KNOWN
 * says that the last comparison has seen FROM at its path. */
int mirror_sync_begin_notes (mirror_sync_t *self, bool full, dfs_error_t *err);
int mirror_sync_note_directory (mirror_sync_t *self, const tree_entry_t *from,
                                const tree_entry_t *to, bool known, dfs_error_t *err);
int mirror_sync_save_notes (mirror_sync_t *self, dfs_error_t *err);
/* Saves the notes of the protections that a pass of RENAMES is about to add. The next
 * plan would otherwise take them for the mirror's own. */
int mirror_sync_note_pass (const link_renames_t *renames, dfs_error_t *err);
/* Ends the protections that an earlier comparison has added to OPENED. */
int mirror_sync_open (mirror_sync_t *self, const spool_t *opened, dfs_error_t *err);

#endif
