/* SPDX-License-Identifier: MPL-2.0 */
/* Entries of a listing that are kept until all are there, to be shown in another order
 * than that of their names. Owned by one thread. */
#ifndef CLIENT_CLI_NAMESPACE_LIST_SORT_H
#define CLIENT_CLI_NAMESPACE_LIST_SORT_H

#include "client/lib/dfs.h"

typedef struct sorted_entry {
    char *path, *name; /* NAME: what a person sees of it */
    dfs_stat_t st;
} sorted_entry_t;

typedef struct sorted {
    enum { SORTED_NAME, SORTED_TIME, SORTED_SIZE } by; /* newest, largest first */
    bool reverse;
    sorted_entry_t *entries;
    size_t n, cap;
} sorted_t;

/* Copies all of it. */
void sorted_add (sorted_t *self, const char *path, const char *name,
                 const dfs_stat_t *st);
/* Calls EACH for all, in order, and forgets them. */
void sorted_each (sorted_t *self, void (*each) (const sorted_entry_t *entry, void *arg),
                  void *arg);

#endif
