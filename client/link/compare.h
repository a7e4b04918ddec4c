/* SPDX-License-Identifier: MPL-2.0 */
/* What must happen to a tree so that it becomes like one of another cluster. Both are
 * listed and gone down like a zip; each is of one moment. Only what differs is kept. One
 * thread. */
#ifndef CLIENT_LINK_COMPARE_H
#define CLIENT_LINK_COMPARE_H

#include "client/lib/dfs.h"
#include "client/lib/internal.h"

enum link_action {
    LINK_MAKE,      /* a directory, symlink or special file */
    LINK_FILE,      /* content and attributes */
    LINK_ATTRIBUTES /* only these; of directories after all that is done in them */
};

typedef struct link_change {
    enum link_action act;
    enum dfs_type type;
    bool there;  /* there is a file or symlink with this name */
    bool unsure; /* which may be the same: its contents must be looked at */
    bool after;  /* of a file that is replaced by the same plan */
    uint32_t mode, uid, gid;
    uint64_t mtime_ns, size;
    int set;     /* enum dfs_attr_fields: which of these differ */
    bool xattrs; /* these do; those of files come with their contents */
    char *path;   /* below the top, "" is that itself */
    char *target; /* of a symlink, else NULL */
    char *as;     /* where it goes instead of PATH; NULL: there */
    uint8_t tree[32]; /* of a file, as dfs_stat_t has it */
    bool has_tree;
} link_change_t;

typedef struct link_gone {
    char *path;
    bool directory;
    bool replaced; /* something of another type comes in its place */
} link_removal_t;

typedef struct link_paths {
    char **paths; /* below the top */
    size_t n, cap;
} link_paths_t;

typedef struct link_plan {
    link_change_t *changes; /* directories before what is in them */
    size_t n_changes;
    link_removal_t *gone; /* trees and files that only the copy has */
    size_t n_gone;
    link_paths_t privates; /* directories that are private only at the source */
    link_paths_t omitted;  /* directories that cannot be read at the source; the copy
                              keeps its content */
    uint64_t there;   /* names that the copy has */
    uint64_t removed; /* of those, that go */
    bool more; /* it is not all: to be compared again when this is done */
} link_plan_t;

typedef struct link_tree {
    dfs_t *dfs;
    const char *path; /* a directory */
} link_tree_t;

/* Fills PLAN. TO need not exist. */
int link_compare (const link_tree_t *from, const link_tree_t *to, link_plan_t *plan,
                  dfs_error_t *err);

/* A directory in which something has changed. */
typedef struct link_dir {
    char *path; /* below the tops */
    /* Not NULL: only these N names in it, by path_order, and its attributes. */
    char **names;
    size_t n;
} link_dir_t;
void link_dirs_free (link_dir_t *dirs, size_t n);

/* What is compared. */
typedef struct link_scope {
    /* Not NULL: only these N directories, by path_order: what is said of them,
     * and all that is in those which the copy lacks. PLAN counts of the copy what was looked
     * at: a tree that goes is one name. */
    const link_dir_t *dirs;
    size_t n;
    size_t most; /* changes in a plan, without those that are unsure; 0: all */
    bool same; /* both are one cluster at two moments, in which a version is a content */
    /* Not NULL: is told of the directories of FROM, and returns whether that INODE was at
     * PATH before. One that was not is compared with all below it. */
    bool (*directory) (const char *path, uint64_t inode, void *arg);
    /* Not NULL: gets the settings of each directory of FROM. It returns 0 or a negative
     * code. */
    int (*settings) (const char *path, const list_extra_t *extra, void *arg);
    void *arg;
    uint64_t *newest; /* not NULL: is raised to the highest inode of FROM that was met */
} link_scope_t;
int link_compare_in (const link_tree_t *from, const link_tree_t *to,
                     const link_scope_t *scope, link_plan_t *plan, dfs_error_t *err);
/* Adds a copy of PATH. */
void link_paths_add (link_paths_t *list, const char *path);
void link_paths_clear (link_paths_t *list);
void link_change_clear (link_change_t *change);
void link_plan_clear (link_plan_t *plan);
/* Takes the changes for which DROP is true out of PLAN. */
void link_plan_drop (link_plan_t *plan, bool (*drop) (const link_change_t *change, void *arg),
                     void *arg);

#endif
