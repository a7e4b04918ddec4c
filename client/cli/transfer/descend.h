/* SPDX-License-Identifier: MPL-2.0 */
/* The way of a tree that is copied through the directories of its target in the cluster:
 * never through a symlink, which would lead out of it. Directories come before what is
 * in them. Main thread. */
#ifndef CLIENT_CLI_TRANSFER_DESCEND_H
#define CLIENT_CLI_TRANSFER_DESCEND_H

#include "client/lib/dfs.h"

typedef struct descend {
    char *fresh;   /* nothing was there, nor below it; relative to the top, or NULL */
    char *refused; /* neither it nor anything below it may be made; or NULL */
} descend_t;

enum descent { DESCENT_REFUSED, DESCENT_FRESH, DESCENT_THERE };

/* Whether the directory REL of the tree may go to PATH: where something is that is no
 * directory it may not, with the reason in ERR. The user NAMED the path: then a symlink
 * to a directory is one. */
enum descent descend (descend_t *self, dfs_t *dfs, const char *rel, const char *path,
                      bool named, dfs_error_t *err);
/* Refuses the directory REL after descend has allowed it. */
void descend_refuse (descend_t *self, const char *rel);
/* REL is below a directory that was refused. */
bool descend_skips (const descend_t *self, const char *rel);
void descend_clear (descend_t *self);

#endif
