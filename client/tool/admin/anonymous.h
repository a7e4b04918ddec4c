/* SPDX-License-Identifier: MPL-2.0 */
/* Shows and revokes the access of people without an account, in the same way for the
 * command and the web interface. The functions run on the caller's thread. */
#ifndef CLIENT_TOOL_ADMIN_ANONYMOUS_H
#define CLIENT_TOOL_ADMIN_ANONYMOUS_H

#include "client/lib/dfs_people.h"

/* Appends a grant to the JSON array ARG. */
dfs_anonymous_f anonymous_to_json;

typedef struct anonymous_removal {
    dfs_t *dfs;
    const char *link; /* the only grant to remove, or NULL */
    void (*preview) (const char *path, const char *what); /* replaces the removal */
    size_t n;                                             /* counts the grants */
} anonymous_removal_t;

/* Removes the bucket policy of PATH, if it has one. ARG is an anonymous_removal_t. */
int anonymous_remove_policy (dfs_t *dfs, const char *path, void *arg, dfs_error_t *err);
/* Removes the links and ACLs within SCOPE of PATH. Fails if self->n is 0 afterward. */
int anonymous_remove (anonymous_removal_t *self, const char *path, enum dfs_scope scope,
                      dfs_error_t *err);

/* The names of enum dfs_link_kind, followed by NULL. */
extern const char *const link_kind_names[];

#endif
