/* SPDX-License-Identifier: MPL-2.0 */
/* The engine that copies trees (doc/design/copies.md). A cursor yields the entries of
 * the source, the planner turns them into steps, and the applier runs batches of steps
 * against the destination. At least one side is in a cluster.
 *
 * One thread uses a job, and all callbacks run in that thread. Other threads may use
 * the handles meanwhile. dfs_interrupt ends a job. This header is not installed. */
#ifndef CLIENT_LIB_TREE_TREE_H
#define CLIENT_LIB_TREE_TREE_H

#include "client/lib/internal.h"
#include "client/lib/tree/property_table.h"

/* --- properties --- */

#define TREE_ROW(name, ...) TREE_ROW_##name,
enum { TREE_PROPERTIES (TREE_ROW) TREE_ROWS };

#define TREE_BIT(name, ...)                       KEEP_##name = 1 << TREE_ROW_##name,
#define TREE_WIDENS(name, key, text, widens, ...) | ((widens) ? KEEP_##name : 0)
enum tree_keep {
    TREE_PROPERTIES (TREE_BIT) KEEP_NOTHING = 0,
    KEEP_ALL = (1 << TREE_ROWS) - 1,
    KEEP_IDS = KEEP_OWNER | KEEP_GROUP,
    KEEP_ACLS = KEEP_ACL | KEEP_DEFAULT_ACL,
    KEEP_KEYS = KEEP_KEY | KEEP_VAULT,
    KEEP_ATTRIBUTES = KEEP_IDS | KEEP_ACLS | KEEP_XATTRS,
    KEEP_PROTECTION = (0 TREE_PROPERTIES (TREE_WIDENS)) & ~(KEEP_MODE | KEEP_ACLS),
    /* The sets of the commands. Every copy keeps modes and times. */
    KEEP_FOR_TRANSFER = KEEP_MODE | KEEP_TIME,
    KEEP_FOR_ARCHIVE =
        KEEP_ATTRIBUTES | KEEP_SET_ID | KEEP_LINKS | KEEP_SPECIALS | KEEP_HOLES,
    KEEP_FOR_COPY = KEEP_ACLS | KEEP_XATTRS | KEEP_SPECIALS | KEEP_PROTECTION,
    KEEP_FOR_MIRROR = KEEP_FOR_ARCHIVE | KEEP_PROTECTION,
};

typedef struct tree_property {
    const char *key, *text;
    bool widens; /* its loss widens access */
} tree_property_t;

extern const tree_property_t tree_properties[TREE_ROWS];

/* --- trees and their entries --- */

typedef struct tree_root {
    dfs_t *dfs;       /* NULL: the local file system */
    const char *path; /* of the top, which may be of any type */
} tree_root_t;

/* Joins DIR and NAME, either of which may be "". The caller frees the result. */
char *tree_join (const char *dir, const char *name);
/* Returns the directory of PATH, or "" if it has no slash. The caller frees it. */
char *tree_parent (const char *path);
/* Returns a deep copy, which tree_entry_clear frees. */
tree_entry_t tree_entry_copy (const tree_entry_t *entry);
void tree_entry_clear (tree_entry_t *entry);

enum tree_stat_flags { TREE_FOLLOW = 1, TREE_XATTRS = 2 };

/* Fills *ENTRY, which the caller clears, for REL in TREE. If it does not exist, its
 * type is DFS_NONE and the result is 0. */
int tree_stat (const tree_root_t *tree, const char *rel, int flags, tree_entry_t *entry,
               dfs_error_t *err);
/* Fails if the symlink LINK leads to the file TO, whose only name it would replace.
 * Both are in one cluster. */
int tree_check_symlink (const tree_root_t *link, const tree_root_t *to,
                        dfs_error_t *err);
/* Calls EACH for REL and everything below it, in path_order for a cluster. A nonzero
 * result of EACH ends the walk, and is returned. */
int tree_each (const tree_root_t *tree, const char *rel,
               int (*each) (const tree_entry_t *entry, void *arg), void *arg,
               dfs_error_t *err);

/* --- steps and events --- */

/* The phases of a plan, in the order in which they are applied. */
enum tree_phase {
    TREE_RENAME,    /* change the case of a local name */
    TREE_UNLOCK,    /* make a local directory writable */
    TREE_REPLACE,   /* delete an entry whose name is needed for another type */
    TREE_DIRECTORY, /* create a directory if it is missing, and protect it */
    TREE_FILE,
    TREE_NODE, /* create a symlink or a special file */
    TREE_LINK,
    TREE_WIDEN,    /* set a mode that a download does not give to a replaced file */
    TREE_SETTINGS, /* set the properties that do not protect the content */
    TREE_DELETE,
    TREE_ATTRIBUTES, /* set the attributes that differ */
    TREE_FINISH,     /* set the attributes of a directory whose entries have changed */
    TREE_PHASES,
};

typedef struct tree_step {
    enum tree_phase phase;
    unsigned set; /* the properties that differ */
    bool unsure;  /* TO may have the content of FROM, which listings cannot show */
    /* TO always has a path. Its type is DFS_NONE if it is missing or was not listed. */
    tree_entry_t from, to;
    const char *first; /* the name to link to or to rename, or NULL */
} tree_step_t;

enum tree_event_kind {
    TREE_DONE,       /* the step has succeeded, or this is a dry run */
    TREE_FAILED,     /* the entry is omitted, with everything below it */
    TREE_UNREADABLE, /* the entry or the contents of a directory are omitted */
    TREE_VANISHED,   /* the source was deleted meanwhile, which is no failure */
    TREE_LOST,       /* the copy lacks a property */
    TREE_NEW_VAULT,  /* the copy of a vault has a new key */
};

typedef struct tree_event {
    enum tree_event_kind kind;
    const tree_step_t *step;   /* its phase is TREE_PHASES during the planning */
    const char *source, *dest; /* the full paths */
    const char *path;          /* the one of them that the event concerns */
    const dfs_error_t *error;  /* of TREE_FAILED and TREE_UNREADABLE */
    unsigned properties;       /* those that are lost, or that caused the failure */
    uint64_t size;             /* of a copied file */
    bool cloned;
    const dfs_put_item_t *put; /* the result of an upload, or NULL */
    const dfs_get_item_t *get; /* the result of a download, or NULL */
    const char *token;         /* of TREE_NEW_VAULT */
} tree_event_t;

/* --- jobs --- */

/* A directory in which something has changed. */
typedef struct tree_scope {
    char *path;
    char **names; /* the N changed names in path_order, or NULL for all */
    size_t n;
} tree_scope_t;

enum { TREE_SKIP = 1, TREE_RETRY, TREE_DESCEND, TREE_RENEW }; /* results of callbacks */

/* Only FROM and TO need a value. */
typedef struct tree_options {
    tree_root_t from, to;
    bool follow_from, follow_to; /* follow a symlink at that top */
    bool same_cluster; /* the handles differ, but clones are possible between them */
    /* If not NULL, these paths replace the entries of the source's top. They are sorted
     * by their last components, which differ. */
    char *const *sources;
    size_t n_sources;
    /* The job keeps the REQUESTED properties where it can, and reports all others that
     * the source has. If it cannot keep a requested or REQUIRED protection, it omits
     * the directory. The loss of another required property fails the job at its end. */
    unsigned requested, required;
    bool exact;       /* the default ACLs of a destination in a cluster do not apply */
    bool mirror;      /* also replace a directory that has the wrong key */
    bool top_private; /* the source's top counts as private */
    /* For a mirror or a merge: the top of that tree in the destination. */
    const char *key_tree;
    unsigned top_ignored; /* the settings of that top that are not copied */
    bool no_replace;      /* an existing file fails with DFS_EEXIST */
    bool guarded;         /* a file replaces only the version in its step */
    bool dry_run, one_file_system;

    /* COMPARE lists the destination too, and skips the entries that are equal. The
     * other members of this group need it, and work like the options of sync. */
    bool compare, delete_extra, delete_excluded;
    bool checksum, size_only, ignore_times, keep_newer, only_new, only_existing;
    uint64_t modify_window_ns;
    /* If not NULL, only these directories are compared, in path_order, together with
     * their subdirectories that are new or for which VISIT returns TREE_DESCEND. */
    const tree_scope_t *scopes;
    size_t n_scopes;
    /* The common ancestor of both trees, as in remote_copy_options_t. */
    const tree_root_t *base;

    /* For a source in a cluster, without COMPARE: tree_copy continues behind AFTER, and
     * ends early if PAUSE returns true between two batches. */
    const char *after;
    bool (*pause) (void *arg);

    dfs_put_options_t put; /* only the chunk size and the replicas are used */
    uint32_t (*policy) (const char *dest, void *arg); /* of an upload */
    bool fsync;                                       /* for downloads */

    /* Returns true for an entry that is neither copied nor deleted, nor listed
     * below. */
    bool (*exclude) (const tree_entry_t *entry, void *arg);
    /* Receives each entry that is about to be planned. It may return TREE_SKIP to omit
     * the subtree, TREE_RENEW to replace a directory below the top or the inode of a
     * file in another cluster, or an error to end the job. */
    int (*visit) (const tree_entry_t *from, const tree_entry_t *to, void *arg,
                  dfs_error_t *err);
    /* Returns true to leave STEP out of the plan. */
    bool (*drop) (const tree_step_t *step, void *arg);
    /* BEFORE precedes a step, and may return an error or TREE_SKIP. RECOVER follows the
     * failure ERR, and returns the step's result or TREE_RETRY. */
    int (*before) (const tree_step_t *step, void *arg, dfs_error_t *err);
    int (*recover) (const tree_step_t *step, void *arg, dfs_error_t *err);
    /* A nonzero result of these two cancels the job. */
    int (*event) (const tree_event_t *event, void *arg);
    dfs_progress_f *progress;
    /* As in remote_copy_options_t. Only this callback runs in other threads. */
    void (*pace) (uint64_t bytes, const atomic_bool *cancel, void *arg);
    void *arg;
} tree_options_t;

typedef struct tree_result {
    dfs_progress_t progress;
    uint64_t changes, unchanged, skipped, failed, unreadable;
    uint64_t dest_entries; /* those that the comparison has seen */
    uint64_t deletions;    /* those of them that the plan deletes */
    unsigned lost;         /* the properties of all TREE_LOST events */
    bool stopped;          /* the job was canceled, or could not continue */
    bool again;            /* compare the whole trees again */
    char *next;            /* after a pause: the next AFTER, which the caller frees */
} tree_result_t;

/* Makes TO a copy of FROM, and applies the steps while it plans. A directory merges
 * into an existing one. The failure of an entry does not stop the others. Returns 0 or
 * the first failure, which has had its event unless it is DFS_ECANCELED. RESULT may be
 * NULL. */
int tree_copy (const tree_options_t *options, tree_result_t *result, dfs_error_t *err);

#endif
