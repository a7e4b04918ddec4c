/* SPDX-License-Identifier: MPL-2.0 */
/* The state and the functions that the parts of the engine share. */
#ifndef CLIENT_LIB_TREE_JOB_H
#define CLIENT_LIB_TREE_JOB_H

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/lib/tree/name_case.h"
#include "client/lib/tree/plan.h"
#include "common/memory.h"
#include "msgs/path.h"
#include "msgs/posix_acl.h"

#define TREE_BATCH 4096 /* steps that are in memory at a time */
/* The properties of the phase TREE_SETTINGS. */
#define KEEP_LATE (KEEP_PERMISSIONS | KEEP_PUBLIC | KEEP_QUOTA | KEEP_USER)

#define TREE_INCOMPLETE "not replaced, because parts of the trees are unreadable"
#define TREE_IS_SYMLINK "is a symlink; a recursive copy does not write through symlinks"

/* Returns true if each further request would probably time out too. */
static inline bool tree_is_outage (int code)
{
    return code < 0 && dfs_error_status (code) == dfs_error_status (DFS_EUNAVAIL);
}

/* A directory on the path to the current entry of the source. */
typedef struct tree_dir {
    /* For a new directory, TO has the type DFS_NONE and the settings that it will
     * get. */
    tree_entry_t from, to;
    bool modified;     /* the plan adds, replaces or removes one of its entries */
    bool keeps_extra;  /* the plan removes none of its entries */
    bool unenforced;   /* only the source enforces modes */
    bool governed;     /* the destination has a default ACL of its own here */
    bool same_default; /* its default ACL comes from the source */
    bool resumed;      /* an earlier job has created it */
} tree_dir_t;

typedef struct tree_cursor tree_cursor_t;

struct tree_job {
    tree_options_t options;
    tree_result_t result;
    dfs_error_t failure; /* the first one of an entry */
    dfs_error_t fatal;   /* ends the job */
    atomic_bool cancel;
    atomic_ullong sent;
    dfs_t *interruptible; /* in tree_copy: the handle that receives dfs_interrupt */
    read_window_t window;
    bool counted;       /* by tree_count_deletions */
    uint64_t confirmed; /* deletions */

    /* The abilities of the destination. They are constant while steps run. */
    bool between;         /* both trees are in clusters */
    unsigned kept;        /* the requested properties that it can store */
    bool examined;        /* the next three members are valid */
    bool privileged;      /* the user may set any owner */
    bool stores_security; /* the user may set "security." attributes */
    bool lists_trusted;   /* the listing of the source has its "trusted." attributes */
    bool enforces;        /* modes are enforced at its top */
    bool inherits;        /* its default ACLs limit the copies from a cluster */
    bool keeps_top;       /* its top does not get the attributes of the source's top */
    uid_t uid;            /* of this process */
    gid_t gid;

    /* The state of the planner. DIRS starts with the directories above both tops. */
    tree_dir_t *dirs;
    size_t depth, cap;
    tree_cursor_t *source;
    tree_cursor_t *dest; /* NULL without COMPARE */
    bool shallow;        /* subdirectories are not listed */
    bool at_root;        /* one top is the root of a cluster */
    uint64_t dest_inode;
    name_case_t new_names;
    size_t pending; /* the steps in PLAN, where a large one counts as several */
    spool_t plan[TREE_PHASES];
    spool_t links;    /* the files with several names, by side and inode */
    spool_t operands; /* the directories that the caller has named as sources */
    spool_t blocked;  /* the paths at and below which nothing may be stored */
    spool_t deferred; /* the directories that a shallow comparison must descend into */
};

static inline bool job_inherits (const tree_job_t *self, const tree_entry_t *from)
{
    return self->inherits && !from->exact;
}

/* Returns true if the job must not replace an entry that was saved after the plan. */
static inline bool job_spares_changes (const tree_job_t *self)
{
    return !self->between && (self->options.keep_newer || self->options.only_new);
}

/* A step that is being applied. */
typedef struct tree_item {
    tree_step_t step;
    tree_event_t event;
    char *source, *dest, *token;
    dfs_error_t error;
    unsigned lost;
    bool same;    /* the destination needed no copy */
    bool removed; /* the directory had the wrong key, and was removed */
    size_t wave;  /* it runs after the items with lower numbers */
} tree_item_t;

/* --- job.c --- */

/* Returns the full path of the source's entry REL, which the caller frees. */
char *job_source_path (const tree_job_t *self, const char *rel);
/* Counts EVENT, completes its paths, and passes it on. */
void job_emit (tree_job_t *self, tree_event_t event);
/* These two report on an entry during the planning. job_refuse returns false. */
bool job_refuse (tree_job_t *self, const tree_entry_t *from, unsigned cause, int code,
                 const char *text);
void job_lose (tree_job_t *self, const tree_entry_t *from, unsigned lost);
/* Reports that ENTRY cannot be read. If ERR is NULL, the entry has the reason. */
void job_unreadable (tree_job_t *self, const tree_entry_t *entry, bool in_source,
                     const dfs_error_t *err);
/* Returns true, after an event, if FROM no longer exists while the source itself
 * does. */
bool job_vanished (tree_job_t *self, const tree_entry_t *from);
/* Fails if the job spares changes, and the destination's entry SEEN has been saved
 * since the plan. Any thread may call this function. */
int job_check_replaced (const tree_job_t *self, const tree_entry_t *seen,
                        dfs_error_t *err);
bool job_stopped (const tree_job_t *self);
/* Reports the progress, plus that of a RUNNING transfer. Serves as a dfs_progress_f. */
int job_progress (const dfs_progress_t *running, void *self);

/* --- cursor.c --- */

/* Opens the entries of one side of JOB, in path_order: TOP, and then its contents, or
 * those that SCOPE selects. A failure is fatal for the job. */
tree_cursor_t *cursor_open (tree_job_t *job, bool is_source, const tree_entry_t *top,
                            const tree_scope_t *scope);
/* Returns the next entry, or NULL at the end. It is valid until it has been
 * consumed. */
tree_entry_t *cursor_peek (tree_cursor_t *self);
/* Consumes that entry, and with PRUNE everything below it. */
void cursor_next (tree_cursor_t *self, bool prune);
/* Reads a page in advance if the listing would otherwise expire. SELF may be NULL. */
void cursor_keep_alive (tree_cursor_t *self);
void cursor_close (tree_cursor_t **self_p);

/* --- entry.c --- */

const char *tree_name (const char *path);
enum dfs_type local_type (mode_t mode);
/* Fills ENTRY, except for its path, from NAME in the directory DIR, or from the file
 * DIR if NAME is "". PATH is its full path, or NULL for that file. Without VALUES,
 * it uses local_xattrs_list. Returns an errno value. */
int local_stat (int dir, const char *name, const char *path, bool values,
                tree_entry_t *entry);

/* --- plan_entry.c, plan_leaf.c and plan_directory.c --- */

/* Adds the step of PHASE for FROM and TO. */
void plan_add (tree_job_t *self, enum tree_phase phase, const tree_entry_t *from,
               const tree_entry_t *to, unsigned set);
/* Plans FROM, the next entry of the source, and the extra entries that precede it.
 * Returns false if its contents are omitted. TOP is the destination's entry, or
 * NULL. */
bool plan_entry (tree_job_t *self, tree_entry_t *from, const tree_entry_t *top);
/* Plans the extra entries before PATH, and leaves the directories that do not contain
 * it. NULL stands for the end. Returns the destination's listed entry at PATH, or
 * NULL. */
const tree_entry_t *plan_advance (tree_job_t *self, const char *path);
/* Plans an entry that is no directory. Returns true if that modifies its parent. */
bool plan_leaf (tree_job_t *self, const tree_entry_t *from, const tree_entry_t *to);
/* Plans it without regard to its other names. Returns 1 if the content of TO stays, 0
 * if it is copied, and a negative code after a reported error. */
int plan_file (tree_job_t *self, const tree_entry_t *from, const tree_entry_t *to);
/* Returns false, after an event, if the copy of FROM would lack the protection of the
 * directories above it. */
bool plan_is_protected (tree_job_t *self, const tree_entry_t *from,
                        const tree_entry_t *to);
/* These run before and after the entries of a directory. False omits it. */
bool plan_enter (tree_job_t *self, const tree_entry_t *from, const tree_entry_t *to);
void plan_leave (tree_job_t *self);
/* Makes a local directory writable. Returns false if that is not necessary. */
bool plan_unlock (tree_job_t *self, const tree_entry_t *dir);

/* --- attributes.c --- */

/* Finds out what the destination can store, once. Returns PRIVILEGED. */
bool job_examine (tree_job_t *self);

typedef struct tree_change {
    archive_attributes_t set; /* the caller clears its extended attributes */
    unsigned differs, lost;   /* properties */
} tree_change_t;

/* Decides which attributes TO gets from FROM. REPLACED says that TO gets new content.
 * Any thread may call this function. */
tree_change_t tree_attributes (const tree_job_t *self, const tree_entry_t *from,
                               const tree_entry_t *to, bool replaced);
/* Returns the mode with which the directory of STEP is created. */
uint32_t tree_initial_mode (const tree_job_t *self, const tree_step_t *step);
bool tree_same_time (const tree_job_t *self, const tree_entry_t *a,
                     const tree_entry_t *b);
/* Returns true if the entries of two files in clusters prove equal content. */
bool tree_same_extents (const tree_job_t *self, const tree_entry_t *a,
                        const tree_entry_t *b);
/* Returns true if an upload omits the extended attributes of the replaced file TO. */
bool tree_relies_on_replaced (const tree_job_t *self, const tree_entry_t *to);

/* --- content.c --- */

/* Returns 1 if two files of the same size have the same content, and 0 if not. */
int tree_same_content (const tree_job_t *self, const tree_entry_t *from,
                       const tree_entry_t *to, dfs_error_t *err);

/* --- properties.c and keys.c; any thread may call these functions --- */

/* Gives the destination of ITEM those of the properties WHICH that have a function. */
int tree_set_properties (const tree_job_t *self, tree_item_t *item, unsigned which);
int tree_set_key (const tree_job_t *self, tree_item_t *item, dfs_error_t *err);

/* --- apply.c and the sinks --- */

/* Reports the result of ITEM. */
void tree_complete (tree_job_t *self, tree_item_t *item);
/* These apply and complete N independent items of one phase. */
void sink_cluster (tree_job_t *self, tree_item_t **items, size_t n);
void sink_upload (tree_job_t *self, tree_item_t **items, size_t n);
void sink_download (tree_job_t *self, tree_item_t **items, size_t n);
/* These apply one item that is not of the phase TREE_FILE. */
int sink_cluster_step (const tree_job_t *self, tree_item_t *item);
int sink_local_step (const tree_job_t *self, tree_item_t *item);
/* Gives the downloaded file FD of ITEM the attributes of the version STORED. */
int sink_local_finish (const tree_job_t *self, tree_item_t *item, int fd,
                       const archive_attributes_t *stored, dfs_error_t *err);

#endif
