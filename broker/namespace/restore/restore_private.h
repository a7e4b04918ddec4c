/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the state that the files of a restore share during one log entry, on the
 * storage thread.
 *
 * Each pass walks the source tree (the state at job->at) and the target tree (the
 * current state) side by side, in name order. The job record holds the position:
 * job->sources and job->made are the stacks of directories, and job->after is the
 * relative path of the last name. */
#ifndef BROKER_NAMESPACE_RESTORE_RESTORE_PRIVATE_H
#define BROKER_NAMESPACE_RESTORE_RESTORE_PRIVATE_H

#include "broker/namespace/records/dentry.h"

typedef struct restore {
    op_t *op;
    view_t then; /* the state at job->at */
    Dfs__RecJob *job;
    Dfs__RecRestore *state;     /* job->restore */
    Dfs__RestoreReport *report; /* state->report; its notes are those of this entry */
    arena_t *arena;             /* reset for each name */
    bool reads_all;             /* the user may read every directory */
    bool preview;        /* the entry is not in the log yet, and must not write */
    bool denied;         /* the preview refuses the entry */
    uint64_t top_parent; /* the deepest existing ancestor of the target */
    unsigned top_flags;  /* enum dir_flags of the target's parent */
    unsigned protected;  /* directories that this entry has made private */
    /* The last two directories between which a file can move without gaining readers.
     */
    uint64_t safe_from, safe_to;
    bool open_above; /* no old mode above the target keeps a reader out */
} restore_t;

/* The flags of one directory on the stack. */
enum dir_flags {
    DIR_TO_REMOVE = 1,  /* the target directory is to be removed */
    DIR_CREATED = 2,    /* this restore has created the target directory */
    DIR_PRIVATE = 4,    /* the source directory or an ancestor is private */
    DIR_TRACKED = 8,    /* the target directory is, or is in, a tracked bucket */
    DIR_VERSIONED = 16, /* that bucket has, or has had, versioning */
};

/* One side of a pair. ID is 0 if that tree lacks the name. */
typedef struct side {
    uint64_t id;
    Dfs__FileType type;
    Dfs__RecInode *rec;
} side_t;

enum decision {
    DECISION_KEEP,    /* the current inode stays and gets the source's content */
    DECISION_REPLACE, /* remove any current inode, and add any source inode */
    DECISION_EXEMPT,  /* a mirror, a remote link or a bucket is left alone */
    DECISION_FAIL,    /* the name cannot be restored */
};

/* One name, as it appears in the source tree (`want`) and the target tree (`have`). */
typedef struct pair {
    uint64_t source_dir, dir; /* the parent in each tree, or 0 if it has none */
    const char *name;
    size_t len;
    bool top;           /* this is the path that the user named */
    bool renamed;       /* NAME is only that of the target */
    bool below_current; /* SOURCE_DIR is in the current tree */
    unsigned flags;     /* enum dir_flags of the parent directories */
    side_t want, have;
    enum decision decision;
    bool private;    /* the source is a private directory */
    bool incomplete; /* the source directory has lost names, but the others come back */
    bool permissions;  /* the outcome depends on OpRestore.permissions */
    bool new_owner;    /* the inode that stays gets the source's owner */
    bool owner_gains;  /* without that option, the owner could read further content */
    bool drops_shares; /* the copy of the directory gets no shares */
    dfs_error_t why;   /* the reason for that, DECISION_EXEMPT or DECISION_FAIL */
} pair_t;

/* The place of the source. The top of a restore may have had another name. */
#define SOURCE_OF(pair)                                                                \
    (&(const place_t){(pair)->source_dir, (pair)->name,                                \
                      (pair)->renamed ? 0 : (pair)->len, (pair)->want.id,              \
                      .type = (pair)->want.type})

/* The argument of an access_heir_f. */
typedef struct heir_visit {
    restore_t *r;
    pair_t *pair;
    dfs_error_t *err;
    uint64_t last; /* the heir that was visited last */
} heir_visit_t;

static inline bool side_is_directory (const side_t *side)
{
    return side->id && side->type == DFS__FILE_TYPE__FILE_DIRECTORY;
}

/* The callbacks of one pass. They return 0 or a negative code. */
typedef struct pass {
    /* Handles one name. The inode records and the decision of PAIR are not set yet. */
    int (*visit) (restore_t *r, pair_t *pair, dfs_error_t *err);
    /* Runs after the walk has left the target directory DIR. May be NULL. */
    int (*leave) (restore_t *r, uint64_t dir, unsigned flags, dfs_error_t *err);
} pass_t;

extern const pass_t restore_find_pass, restore_check_pass, restore_remove_pass,
    restore_add_pass;

/* --- restore_source.c --- */

/* Sets the source and the restore point of a new job. */
int restore_find_source (restore_t *r, const Dfs__OpRestore *request, dfs_error_t *err);
/* Makes log index AT the restore point. */
int restore_set_point (restore_t *r, uint64_t at, dfs_error_t *err);

/* --- restore_access.c --- */

/* Returns DFS_EPERM if the decision for PAIR would give other permissions to content
 * that the user may not read. */
int restore_check_access (restore_t *r, const pair_t *pair, dfs_error_t *err);
/* Does the same for the preview of a complete restore at format level 2. */
int restore_check_level2_access (restore_t *r, dfs_error_t *err);
/* In a preview: returns true if the failure of PAIR refuses even a partial restore. */
bool restore_preview_refuses (restore_t *r, const pair_t *pair);

/* --- restore_transfer.c --- */

/* Returns DFS_EPERM if the decision for PAIR would give away access. */
int restore_check_transfer (restore_t *r, pair_t *pair, dfs_error_t *err);
/* Makes the later passes skip PAIR, which has failed, and leave its source in place. */
int restore_skip (restore_t *r, pair_t *pair, dfs_error_t *err);
/* Returns the nearest directory above the current name that the restore keeps. */
uint64_t restore_destination (const restore_t *r);
/* Returns 1 if the source directory of PAIR comes back itself, and 0 if it is copied.
 */
int restore_returns (restore_t *r, const pair_t *pair, dfs_error_t *err);
/* Returns 1 if the user may not give the shares of that directory to its copy, or
 * DFS_EPERM if the copy would need them. */
int restore_drops_shares (restore_t *r, const pair_t *pair, dfs_error_t *err);

/* --- restore_readers.c --- */

/* Returns the directory to which the source of PAIR returns. */
uint64_t restore_new_parent (const pair_t *pair);
/* Returns 1 if a restore in place would undo the protection that the inode *BY gives
 * to the source of PAIR. */
int restore_is_protected (restore_t *r, pair_t *pair, uint64_t *by, dfs_error_t *err);
/* Looks for a subject who gains that source for another reason. Returns 0, 1 plus the
 * argument of REASON_RESTORE_NEW_READER, or a negative code. */
int restore_find_new_reader (restore_t *r, const pair_t *pair, dfs_error_t *err);
/* Returns DFS_EPERM if the source gains readers because its parents do not return, but
 * are created again in DIR. */
int restore_check_new_parents (restore_t *r, uint64_t dir, dfs_error_t *err);

/* --- restore_permissions.c --- */

/* Gives pair->want.rec the permissions of the result. KEEP says that the target stays.
 */
int restore_choose_permissions (restore_t *r, pair_t *pair, bool keep,
                                dfs_error_t *err);
/* Returns 1 if the file at the target of PAIR, which is not its source, would get
 * another owner under enforced modes. That owner could then read the history of this
 * file. */
int restore_needs_own_inode (restore_t *r, const pair_t *pair, dfs_error_t *err);
/* Returns 1 if the source file of PAIR, which was deleted at the log index END, may
 * return under its own number. Otherwise it is copied, because its heirs also protect
 * the files that it has replaced, but only for as long as it is deleted. */
int restore_may_revive (restore_t *r, pair_t *pair, uint64_t end, dfs_error_t *err);
/* Copies the owning user, but not the stored UID and GID. */
void restore_copy_owner (Dfs__RecInode *to, const Dfs__RecInode *from);

/* --- restore_walk.c --- */

/* Grows the arrays of the new or unpacked job to their full capacity. */
int restore_reserve (restore_t *r, dfs_error_t *err);
/* Starts PASS with the top name. */
int restore_start (restore_t *r, const pass_t *pass, dfs_error_t *err);
/* Continues PASS until the entry is full. Returns 1 at its end, 0 or a negative code.
 */
int restore_walk (restore_t *r, const pass_t *pass, dfs_error_t *err);
/* Makes the walk enter the directories SOURCE and TARGET of PAIR; either may be 0. */
int restore_descend (restore_t *r, const pair_t *pair, uint64_t source, uint64_t target,
                     unsigned flags, dfs_error_t *err);
/* Fills in the place of the name that the walk has handled or left last. */
void restore_position (const restore_t *r, pair_t *out);

/* --- restore_decide.c --- */

/* Reads the inode records of PAIR, and sets pair->decision. */
int restore_decide (restore_t *r, pair_t *pair, dfs_error_t *err);
/* For DECISION_KEEP: these return true if the target's content, or its attributes, need
 * no change. */
bool restore_same_content (const restore_t *r, const pair_t *pair);
bool restore_same_attributes (const pair_t *pair);
/* For DECISION_KEEP: returns 1 if the target directory has to become private. */
int restore_must_protect (restore_t *r, const pair_t *pair, dfs_error_t *err);
/* Returns 1 if inode ID did not exist at the restore point. */
int restore_is_newer (restore_t *r, uint64_t id, dfs_error_t *err);

/* --- restore_versions.c --- */

/* Sets r->top_flags for the directory DIR. */
int restore_find_bucket (restore_t *r, uint64_t dir, dfs_error_t *err);
/* Finds DIR_TRACKED and DIR_VERSIONED for the target directory DIR of PAIR. */
int restore_bucket_flags (restore_t *r, const pair_t *pair, uint64_t dir,
                          unsigned *flags, dfs_error_t *err);
/* Overrules pair->decision if it would break the rules of a tracked bucket. */
int restore_decide_versions (restore_t *r, pair_t *pair, dfs_error_t *err);
/* Saves the file OLD (0: none) at the name of PAIR as a version, and makes REC, in
 * memory, the new version with the inode ID. If REC is NULL, it adds a delete marker.
 */
int restore_new_version (restore_t *r, const pair_t *pair, uint64_t old, uint64_t id,
                         Dfs__RecInode *rec, dfs_error_t *err);

/* --- the passes --- */

/* Returns the restore point that the find pass has determined, or 0. */
uint64_t restore_find_result (const restore_t *r);
/* After the check pass: checks the quotas above TO, and those of the owners. Adds the
 * note about permissions. */
int restore_check_totals (restore_t *r, const place_t *to, dfs_error_t *err);
/* Creates the missing parents of TO. If the source PATH is also the target, the parents
 * come back from the history with their settings. */
int restore_parents (restore_t *r, const where_t *path, place_t *to, dfs_error_t *err);
/* Returns the directory that restore_parents will bring back as the first missing
 * parent of TO, or 0. */
uint64_t restore_first_parent (restore_t *r, const where_t *path, const place_t *to);
/* Checks that the user may add names to each missing parent that would come back. */
int restore_check_parents (restore_t *r, const where_t *path, const place_t *to,
                           dfs_error_t *err);

/* restore_keys.c: Checks that restoring PAIR keeps the rules of records/dirkey.h. */
int restore_check_pair_keys (restore_t *r, const pair_t *pair, dfs_error_t *err);
/* Checks that the source may get the name TO. PATH is the path of the source. */
int restore_check_target_key (restore_t *r, const where_t *path, const place_t *to,
                              dfs_error_t *err);

/* --- restore_modes.c --- */

/* Returns true if A and B have the same mode, ACLs, UID and GID. */
bool restore_same_access (const view_t *view, const Dfs__RecInode *a,
                          const Dfs__RecInode *b);
/* Returns DFS_EPERM if enforced modes forbid the decision for PAIR. */
int restore_check_modes (restore_t *r, const pair_t *pair, dfs_error_t *err);
/* Makes the directory TARGET enforce modes if they are enforced in SOURCE. */
int restore_keep_enforcing (restore_t *r, uint64_t source, uint64_t target,
                            dfs_error_t *err);

#endif
