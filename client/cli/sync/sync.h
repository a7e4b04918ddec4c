/* SPDX-License-Identifier: MPL-2.0 */
/* The state and the steps of "dfs-client sync". The command lists both trees, compares
 * the lists to make a plan, and applies the plan. It changes nothing before the plan is
 * complete. The main thread calls all functions. See doc/design/clients.md. */
#ifndef CLIENT_CLI_SYNC_SYNC_H
#define CLIENT_CLI_SYNC_SYNC_H

#include "client/cli/sync/filter.h"
#include "client/cli/sync/spool.h"
#include "client/tool/output.h"
#include "common/map.h"

/* The phases of a plan, in the order in which they are applied. */
enum sync_phase {
    SYNC_RENAME,  /* change the case of local names; TARGET is the old path */
    SYNC_UNLOCK,  /* make local directories writable */
    SYNC_REPLACE, /* delete the entries whose names are needed for another type */
    SYNC_MKDIR,
    SYNC_COPY,
    SYNC_SYMLINK,
    SYNC_WIDEN, /* set the modes that a download does not give to a replaced file */
    SYNC_DELETE,
    SYNC_RMDIR,
    SYNC_ATTRIBUTES, /* set the modes and times that differ */
    SYNC_FINISH, /* set the attributes of symlinks, and of directories, deepest first */
    SYNC_PHASES,
};

enum sync_action {
    SYNC_COPIED,
    SYNC_CREATED,
    SYNC_UPDATED,
    SYNC_DELETED,
    SYNC_RENAMED,
    SYNC_ACTIONS
};

typedef struct sync_tree {
    bool in_cluster;
    char *top;
    sync_entry_t top_entry;
    char top_target[PATH_MAX_LEN + 1];
    bool keeps_attributes; /* TOP is the cluster's root, or a link that was followed */
    bool is_root;          /* TOP is the cluster's root, perhaps through a link */
    spool_t entries;       /* in path_order */
} sync_tree_t;

typedef struct sync {
    /* options */
    bool delete_extra, checksum, dry_run, fsync, archive;
    bool help; /* -h, which prints the help only if there are no operands */
    uint64_t delete_max, modify_window_ns, bandwidth;
    filter_t filter;

    dfs_t *dfs;
    sync_tree_t source, dest;
    char *name; /* the source's top as patterns see it; "": only its contents */
    char *missing_parent; /* the directory to create for the top of DEST, or NULL */
    uint32_t parent_mode; /* of the directory in which the top of DEST is created */
    map_t *renames; /* from the hash of a local path to its new path; may be NULL */
    spool_t plan[SYNC_PHASES];

    /* results */
    int status;
    uint64_t done[SYNC_ACTIONS], bytes, unchanged, skipped;
    out_array_t changes; /* for --json */
} sync_t;

/* scan.c: sets the top of TREE to PATH and examines it. If PATH is missing, the type of
 * the top is DFS_NONE and the result is 0. */
int sync_set_top (sync_t *self, sync_tree_t *tree, const char *path, bool follow,
                  dfs_error_t *err);
/* Lists both trees. Unreadable entries are reported, and only set the status. */
int sync_scan (sync_t *self, dfs_error_t *err);
/* Returns true, with a warning, if the entry PATH of the source no longer exists while
 * the source itself does. ARG is the sync_t. */
bool sync_skip_vanished (const char *path, void *arg);

/* renames.c: finds the local entries whose names differ only in case from those of the
 * source, if the file system ignores case. Returns true if there are new ones. The
 * local tree must then be listed again, under the new names. */
bool sync_find_renames (sync_t *self);
/* Returns the path that the local entry REL will have. */
const char *sync_renamed (const sync_t *self, const char *rel);
/* Returns true if a lookup of REL in the local destination finds an entry. */
bool sync_dest_resolves (const sync_t *self, const char *rel);
int sync_rename (const sync_t *self, const sync_entry_t *step, dfs_error_t *err);

/* operands.c: connects to the cluster, and finds the tops of both trees. */
int sync_open (sync_t *self, const char *source, const char *dest, dfs_error_t *err);

/* content.c: returns 1 if the file STORED in the cluster has the content of its local
 * counterpart, which has the same size, and 0 if not. */
int sync_same_content (const sync_t *self, const sync_entry_t *stored,
                       dfs_error_t *err);

/* plan.c and apply.c: both report their errors, and set the status. */
void sync_plan (sync_t *self);
void sync_apply (sync_t *self);

/* report.c */
void sync_report_error (sync_t *self, const sync_tree_t *tree, const char *rel,
                        const char *text);
void sync_report_begin (void);
void sync_report_change (sync_t *self, enum sync_action action, const char *path,
                         uint64_t bytes);
void sync_report_end (sync_t *self);

#endif
