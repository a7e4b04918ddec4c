/* SPDX-License-Identifier: MPL-2.0 */
/* The state and the steps of "dfs-client sync". The command lists both trees, compares
 * the lists to make a plan, and applies the plan. It changes nothing before the plan is
 * complete. The main thread calls all functions, except where noted. See
 * doc/design/clients.md. */
#ifndef CLIENT_CLI_SYNC_SYNC_H
#define CLIENT_CLI_SYNC_SYNC_H

#include "client/cli/sync/filter.h"
#include "client/cli/sync/hard_links.h"
#include "client/cli/sync/spool.h"
#include "client/tool/output.h"
#include "common/map.h"

/* The phases of a plan, in the order in which they are applied. */
enum sync_phase {
    SYNC_RENAME,  /* change the case of local names; TARGET is the old path */
    SYNC_UNLOCK,  /* make local directories writable */
    SYNC_REPLACE, /* delete the entries whose names are needed for another type */
    SYNC_MKDIR,
    SYNC_COPY, /* a step describes the replaced file, but has the new size */
    SYNC_SYMLINK,
    SYNC_SPECIAL,
    /* Each hard link has three records. The step has the type of the replaced entry,
     * and the file's first name as its TARGET. The entries of both trees follow. */
    SYNC_LINK,
    SYNC_WIDEN, /* set the modes that a download does not give to a replaced file */
    SYNC_DELETE,
    SYNC_RMDIR,
    SYNC_ATTRIBUTES, /* set the attributes that differ */
    SYNC_FINISH,     /* set the attributes of changed directories, deepest first */
    SYNC_PHASES,
};

enum sync_action {
    SYNC_COPIED,
    SYNC_CREATED,
    SYNC_UPDATED,
    SYNC_DELETED,
    SYNC_RENAMED,
    SYNC_LINKED,
    SYNC_ACTIONS
};

/* The properties that a sync can keep besides content, permission bits and times. */
enum sync_keep {
    KEEP_OWNER = 1 << 0,
    KEEP_GROUP = 1 << 1,
    KEEP_SET_ID = 1 << 2, /* follows from the owner and the group */
    KEEP_ACLS = 1 << 3,
    KEEP_XATTRS = 1 << 4,
    KEEP_LINKS = 1 << 5,
    KEEP_SPECIALS = 1 << 6,
    KEEP_HOLES = 1 << 7,
    KEEP_ALL = (1 << 8) - 1,
    KEEP_ATTRIBUTES = KEEP_OWNER | KEEP_GROUP | KEEP_ACLS | KEEP_XATTRS,
};
#define SYNC_LOSS_KINDS 7 /* holes are not reported */

typedef struct sync_losses {
    pthread_mutex_t lock;
    uint64_t counts[SYNC_LOSS_KINDS];
    spool_t paths[SYNC_LOSS_KINDS]; /* those that will be printed */
} sync_losses_t;

typedef struct sync_tree {
    bool in_cluster;
    char *top;
    tree_entry_t top_entry; /* owned */
    bool keeps_attributes;  /* TOP is no copy of the source's top */
    bool is_root;          /* TOP is the cluster's root, perhaps through a link */
    spool_t entries;       /* in path_order */
} sync_tree_t;

typedef struct sync {
    /* options */
    bool delete_extra, checksum, dry_run, fsync;
    bool delete_excluded, one_file_system, size_only, ignore_times;
    bool keep_newer, only_new, only_existing;
    bool help;          /* -h, which is the option of rsync if there are operands */
    unsigned requested; /* enum sync_keep */
    unsigned required;  /* a loss of these properties is an error */
    uint64_t delete_max, modify_window_ns, bandwidth;
    filter_t filter;

    dfs_t *dfs;
    sync_tree_t source, dest;
    /* Several SRC operands, sorted by name. They are the entries of an imaginary top.
     */
    sync_tree_t *operands;
    size_t n_operands;
    unsigned kept;        /* the requested properties that DEST can store */
    bool privileged;      /* the user may set any owner in DEST */
    bool stores_security; /* the user may set "security." attributes in DEST */
    bool lists_trusted;   /* the listing of the source has its "trusted." attributes */
    uid_t uid;            /* of this process */
    gid_t gid;
    hard_links_t links;
    char *name; /* the source's top as patterns see it; "": only its contents */
    char *missing_parent; /* the directory to create for the top of DEST, or NULL */
    bool parent_enforces; /* modes are enforced above the top of DEST */
    uint32_t parent_mode; /* of the directory in which the top of DEST is created */
    map_t *renames; /* from the hash of a local path to its new path; may be NULL */
    spool_t plan[SYNC_PHASES];

    /* results */
    int status;
    uint64_t done[SYNC_ACTIONS], bytes, unchanged, skipped;
    sync_losses_t losses;
    out_array_t changes; /* for --json */
} sync_t;

/* scan.c: sets the top of TREE to PATH and examines it. If PATH is missing, the type of
 * the top is DFS_NONE and the result is 0. */
int sync_set_top (const sync_t *self, sync_tree_t *tree, const char *path, bool follow,
                  dfs_error_t *err);
void sync_tree_clear (sync_tree_t *tree);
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
int sync_rename (const sync_t *self, const tree_entry_t *step, dfs_error_t *err);

/* operands.c: connects to the cluster, and finds the tops of both trees. It removes
 * the cluster names from the N OPERANDS. */
int sync_open (sync_t *self, const char **operands, size_t n, dfs_error_t *err);
/* Returns the one of several SRC operands that contains REL, or NULL. */
const sync_tree_t *sync_operand_of (const sync_t *self, const char *rel);
/* Returns the full path of the entry REL of TREE. The caller frees it. */
char *sync_path (const sync_t *self, const sync_tree_t *tree, const char *rel);

/* attributes.c: finds out what the destination can store. */
int sync_examine_dest (sync_t *self, dfs_error_t *err);

typedef struct sync_change {
    /* The source's entry with the mode of the copy, and with the IDs and the extended
     * attributes that must change. The caller clears step.xattrs. */
    tree_entry_t step;
    bool differs;
    unsigned lost; /* enum sync_keep */
} sync_change_t;
/* Compares the attributes of FROM and TO, whose type is DFS_NONE if it does not exist.
 * REPLACED says that TO gets new content. Any thread may call this function. */
sync_change_t sync_attributes (const sync_t *self, const tree_entry_t *from,
                               const tree_entry_t *to, bool replaced);
/* Returns true if an upload omits the extended attributes that the replaced file TO
 * has. */
bool sync_relies_on_replaced (const sync_t *self, const tree_entry_t *to);
/* Returns true if modes are enforced at the destination. */
bool sync_dest_enforces (const sync_t *self);
/* Returns the name of the extended attribute that a listing needs, or "" for all. */
const char *sync_listed_xattr (const sync_t *self);

/* local.c: fills ENTRY, except for its path, from NAME in the directory DIR, or from
 * the file DIR if NAME is "". PATH is its full path, or NULL for that file. The caller
 * frees ENTRY with tree_entry_clear. Returns 0 or an errno value. Any thread may call
 * it. */
int sync_local_stat (const sync_t *self, int dir, const char *name, const char *path,
                     tree_entry_t *entry);
/* Applies STEP of PHASE to the local destination. */
int sync_local_change (sync_t *self, enum sync_phase phase, const tree_entry_t *step,
                       dfs_error_t *err);
/* Serves as archive_get_hooks_t.finish, with the sync_t as its argument. */
int sync_local_finish (int fd, const char *path, const archive_attributes_t *stored,
                       void *arg, dfs_error_t *err);
/* Returns the part of PATH below the top of the destination. */
const char *sync_dest_relative (const sync_t *self, const char *path);

/* losses.c: notes that the copy of REL lacks the properties LOST. Any thread may call
 * this function. */
void sync_note_loss (sync_t *self, const char *rel, unsigned lost);
/* Prints the losses, and sets the status. */
void sync_report_losses (sync_t *self);
json_t *sync_losses_json (const sync_t *self);

/* content.c: returns 1 if the file STORED in the cluster has the content of its local
 * counterpart, which has the same size, and 0 if not. */
int sync_same_content (const sync_t *self, const tree_entry_t *stored,
                       dfs_error_t *err);

/* plan.c and apply.c: both report their errors, and set the status. */
void sync_plan (sync_t *self);
/* Plans a separate copy of FROM after its hard link has failed. TO is as in
 * sync_attributes. */
void sync_plan_unlinked (sync_t *self, const tree_entry_t *from,
                         const tree_entry_t *to);
void sync_apply (sync_t *self);

/* report.c */
void sync_report_error (sync_t *self, const sync_tree_t *tree, const char *rel,
                        const char *text);
void sync_report_begin (void);
void sync_report_change (sync_t *self, enum sync_action action, const char *path,
                         uint64_t bytes);
void sync_report_end (sync_t *self);

#endif
