/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and writes the records of mirrors. Each mirror has a JSON file in /.dfs/trees,
 * which dfs-link and the administrative commands update by compare-and-swap on its
 * version. Records also describe primaries, spread directories and the import of remote
 * users. The functions keep no state, and any thread may call them. */
#ifndef CLIENT_LINK_MIRROR_RECORD_H
#define CLIENT_LINK_MIRROR_RECORD_H

#include "client/lib/dfs.h"
#include "common/units.h"
#include "msgs/health/mirror_summary.h"

#define MIRROR_NO_INODE ((uint64_t)INT64_MAX)

typedef struct mirror_record {
    char *path;    /* the local directory */
    char *cluster; /* the local name of the remote cluster */
    char *source;  /* the path in the remote cluster */
    char *id;      /* the ID of the remote cluster, in hexadecimal */
    /* The only directory with content that dfs-link may overwrite at PATH, or
     * MIRROR_NO_INODE. 0 stands for the directory that dfs-link finds there. */
    uint64_t inode;
    bool is_primary; /* this side has taken over, and accepts changes */
    /* with is_primary: new directories are created in the clusters that CLUSTER
     * lists */
    bool spread;
    /* with is_primary: the old primary does not know of the takeover yet */
    bool must_fence;
    /* The primary took over from this cluster, or from a lost one of the same name. */
    bool demoted, rebuilt;
    /* The protections (protection.h) that the primary's top has had since its takeover.
     * A demoted directory does not copy them. */
    uint64_t closed;
    /* The remote cluster took over while this cluster was unreachable. The directory
     * accepts no changes, and its changes since the takeover have yet to be merged. */
    bool fenced;
    bool kept; /* with fenced: LINK_KEPT has the access at that time */
    /* The last local version that a planned takeover has copied, if its user could
     * still write afterward and fence_check_handover has not ruled that out. Otherwise
     * 0. */
    uint64_t handed_over;
    /* the record has no directory, and imports the users of CLUSTER */
    bool syncs_users;
    bool summarized; /* the file has a current summary for the brokers */
    /* The last remote version that was copied completely, and the time at which the
     * mirror last matched its primary. Both are 0 before the first complete round. */
    uint64_t version, time_ns;
    uint64_t incarnation; /* of the remote cluster at VERSION; 0 if unknown */
    uint64_t max_inode;   /* of the primary's tree at VERSION; 0 if unknown */
    uint64_t version_ns;  /* the remote cluster's time of VERSION; 0 if unknown */
    bool went_back;       /* dfs-link has seen the remote cluster without VERSION */
    /* the local version at which PATH matched VERSION; 0 if unknown */
    uint64_t local_version;
    uint64_t bandwidth;  /* bytes per second; 0: no limit */
    char *hours;         /* when the limit applies, as in "08:00-18:00"; NULL: always */
    uint64_t remove_max; /* names that one round may remove; 0: the default limit */
    /* Rounds have removed this many more names than they added, since that time. The
     * number is negative if the tree has grown. */
    int64_t removed;
    uint64_t removed_ns;
    uint64_t check_ns; /* when a full comparison was requested; 0 if none is pending */
    /* The following members hold the last report of dfs-link. */
    uint64_t seen_ns;     /* the time of that report; 0 if there was none */
    bool copies_versions; /* an older dfs-link drops this flag */
    uint64_t files_left, bytes_left, rate;
    uint64_t omitted;   /* directories of the primary that dfs-link may not read */
    char *error;        /* the reason why the mirror makes no progress, or NULL */
    uint64_t deletions; /* with ERROR: the deletions that wait for "mirror
                           confirm-deletes", or 0 */
    /* The versions that a lock keeps from following the primary. If this is not 0,
     * ERROR describes only them, and the mirror is otherwise up to date. */
    uint64_t locked;
    uint64_t record_version; /* the version of the JSON file; 0 if it does not exist */
} mirror_record_t;

typedef struct mirror_records {
    mirror_record_t *all; /* sorted by path */
    size_t n;
} mirror_records_t;

int mirror_records_load (dfs_t *dfs, mirror_records_t *records, dfs_error_t *err);
void mirror_records_clear (mirror_records_t *records);
/* Returns 1 if a local primary was taken over from a cluster named CLUSTER, other than
 * the one with the ID EXCEPT, which may be "". */
int mirror_records_taken_from (dfs_t *dfs, const char *cluster, const char *except,
                               dfs_error_t *err);

/* Loads the record of PATH. Returns DFS_ENOENT if PATH has none. */
int mirror_record_load (dfs_t *dfs, const char *path, mirror_record_t *record,
                        dfs_error_t *err);
#define MIRROR_RECORD_TRIES 20 /* attempts to update a record under contention */
/* Stores RECORD. Returns DFS_ECONFLICT or DFS_EEXIST if another client has changed or
 * created it since it was loaded. */
int mirror_record_save (dfs_t *dfs, mirror_record_t *record, dfs_error_t *err);
int mirror_record_remove (dfs_t *dfs, const char *path, dfs_error_t *err);
void mirror_record_clear (mirror_record_t *record);
/* Replaces *FIELD, a string member of a record, with a copy of TEXT, which may be
 * NULL. */
void mirror_record_set_text (char **field, const char *text);

/* Loads the record of PATH, calls UPDATE on it, and saves it. Starts again if another
 * client has changed the record meanwhile. UPDATE returns a negative code to abort. */
int mirror_record_update (dfs_t *dfs, const char *path,
                          int (*update) (mirror_record_t *record, void *arg,
                                         dfs_error_t *err),
                          void *arg, dfs_error_t *err);

/* Returns the earlier removals that count toward the limit of the next round. */
int64_t mirror_record_removed (const mirror_record_t *record);
/* Sets *TIME_NS to the time of VERSION in DFS, or to 0 if that is unknown. Returns
 * DFS_EINVAL if DFS has not reached VERSION. */
int mirror_version_time (dfs_t *dfs, uint64_t version, uint64_t *time_ns,
                         dfs_error_t *err);
/* Returns 1 if PRIMARY was restored or rolled back since the version of RECORD. */
int mirror_record_went_back (const mirror_record_t *record, dfs_t *primary,
                             dfs_error_t *err);
/* Clears the members of RECORD that no longer refer to the history of its old PRIMARY,
 * so that a merge does not rely on them. */
int mirror_record_check_base (mirror_record_t *record, dfs_t *primary,
                              dfs_error_t *err);

#define MIRROR_STALE_AFTER (60 * SEC) /* dfs-link counts as absent after this time */
/* Returns true if RECORD needs a dfs-link, but none has reported recently. */
bool mirror_record_is_unattended (const mirror_record_t *record);
/* Returns the state as it appears in JSON, such as "follower", "stuck" or "home". */
const char *mirror_record_state (const mirror_record_t *record);

/* Returns the path of the JSON file for PATH. The caller frees the result. */
char *mirror_record_file (const char *path);

#endif
