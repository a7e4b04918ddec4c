/* SPDX-License-Identifier: MPL-2.0 */
/* Changes the mode or the owner of the entries of a tree, on the main thread. An entry
 * that already has the wanted mode or dfs owner is left unchanged. */
#ifndef CLIENT_CLI_OWNERS_ATTRIBUTES_H
#define CLIENT_CLI_OWNERS_ATTRIBUTES_H

#include "client/lib/dfs.h"

typedef struct attribute_change {
    bool recursive;
    bool dry_run;      /* only count the entries */
    bool list;         /* print each entry */
    const char *from;  /* change only this user's entries, also by UID; NULL: all */
    bool spares_uids;  /* replace no UID other than those of FROM */
    const char *mode;  /* as for mode_apply, or NULL */
    const char *owner; /* a dfs user, or NULL */
    int fields;        /* DFS_ATTR_UID and DFS_ATTR_GID, which select from IDS */
    dfs_attr_t ids;
    /* results */
    uint64_t changed;
    int status;
} attribute_change_t;

/* Reports its errors, and sets the status. */
void attributes_change (dfs_t *dfs, attribute_change_t *change, const char *path);
/* Exits with a message unless NAME is a user. A removed user counts if REMOVED is set.
 * NAME receives the stored spelling. */
void attributes_need_user (dfs_t *dfs, char *name, bool removed);

#endif
