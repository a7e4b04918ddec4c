/* SPDX-License-Identifier: MPL-2.0 */
/* The planner of "dfs-client sync", of the copy between clusters, and of mirrors. It
 * merges the listings of a source and a destination, which are both in path_order and
 * begin with their top. It decides whether each entry is new, present, replaced or
 * extra, and which directories that modifies. The rules of its caller turn these
 * findings into steps. Its memory grows only with the depth of the tree. One thread
 * uses a planner. */
#ifndef CLIENT_LINK_PLANNER_PLANNER_H
#define CLIENT_LINK_PLANNER_PLANNER_H

#include "client/link/planner/tree_entry.h"

/* A directory on the path to the current entry of the source. */
typedef struct planner_dir {
    tree_entry_t from, to; /* the type of TO is DFS_NONE for a new directory */
    bool modified;         /* the plan adds, replaces or removes one of its entries */
    bool keeps_extra;      /* the plan removes none of its entries */
} planner_dir_t;

/* FROM is an entry of the source. TO is the destination's entry with that path, or
 * NULL.
 */
typedef struct planner_rules {
    /* Returns the destination's next entry, or NULL at the end. NEXT consumes it. */
    const tree_entry_t *(*peek) (void *arg);
    void (*next) (void *arg);
    /* Optional. Returns false to omit both entries with everything below them. */
    bool (*accept) (const tree_entry_t *from, const tree_entry_t *to, void *arg);
    /* Consumes the destination's next entry with everything below it, and returns true
     * if the plan removes it. BY is the entry of another type that needs its name, or
     * NULL. */
    bool (*remove) (const tree_entry_t *by, void *arg);
    /* Plans an entry that is no directory. Returns true if that modifies its parent. */
    bool (*leaf) (const tree_entry_t *from, const tree_entry_t *to, void *arg);
    /* These run before and after the entries of DIR. If ENTER returns false, the
     * directory is omitted. */
    bool (*enter) (planner_dir_t *dir, void *arg);
    void (*leave) (const planner_dir_t *dir, void *arg);
} planner_rules_t;

/* The caller sets RULES and ARG, and zeroes the other members. */
typedef struct planner {
    const planner_rules_t *rules;
    void *arg;
    planner_dir_t *dirs;
    size_t depth, cap;
    char *omitted; /* the last omitted entry of the source, or NULL */
} planner_t;

/* Plans FROM, the next entry of the source, and the extra entries that precede it. */
void planner_visit (planner_t *self, const tree_entry_t *from);
/* Plans the remaining extra entries, and leaves all directories. Call it only if the
 * listing of the source is complete. */
void planner_finish (planner_t *self);
/* Frees the planner's memory. It can then compare another pair of trees. */
void planner_clear (planner_t *self);

/* For the rules: returns the directory of the current entry, or NULL for the top. */
planner_dir_t *planner_parent (const planner_t *self);
/* For the rules: consumes the destination's next entry with everything below it, and
 * returns the number of these entries. */
uint64_t planner_skip_dest (const planner_t *self);

#endif
