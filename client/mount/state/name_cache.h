/* SPDX-License-Identifier: MPL-2.0 */
/* Names that were asked for, with their attributes. As long as the cluster tells what
 * others change, they are as good as a new answer; without that nothing is known. What
 * this mount changes is forgotten by who does it. Any thread. */
#ifndef CLIENT_MOUNT_STATE_NAME_CACHE_H
#define CLIENT_MOUNT_STATE_NAME_CACHE_H

#include "client/lib/dfs.h"

typedef struct known known_t;

/* When a question was asked: its answer does not know what was changed since. */
typedef struct asked {
    uint64_t at;      /* monotonic */
    uint64_t changes; /* so many were known of */
} asked_t;

/* Nothing is told that is older than KEEP ns. */
known_t *known_new (uint64_t keep);
void known_destroy (known_t **self_p);

/* Other clients have changed N INODES. The arguments are those of a dfs_changed_f. */
void known_changed (known_t *self, const uint64_t *inodes, size_t n, bool live);
/* How old *ATTR, of the name AT, is in ns; UINT64_MAX: not known. */
uint64_t known_find (known_t *self, dfs_at_t at, dfs_attr_t *attr);
asked_t known_ask (known_t *self);
/* An answer about INODE, or names in PARENT, is as good as when it was ASKED for: to be
 * used while the cluster goes on answering. */
bool known_unchanged (known_t *self, const asked_t *asked, uint64_t parent,
                      uint64_t inode);
/* The cluster has answered what was ASKED; ATTR NULL: there is no such name. */
void known_add (known_t *self, const asked_t *asked, dfs_at_t at,
                const dfs_attr_t *attr);
/* It is, or was, changed here: the attributes of INODE; what the name AT means. */
void known_forget (known_t *self, uint64_t inode);
void known_forget_name (known_t *self, dfs_at_t at);

#endif
