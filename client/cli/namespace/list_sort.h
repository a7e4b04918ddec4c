/* SPDX-License-Identifier: MPL-2.0 */
/* Entries of a listing that are kept until all are there, to be shown in another order
 * than that of their names. Owned by one thread. */
#ifndef CLIENT_CLI_NAMESPACE_LIST_SORT_H
#define CLIENT_CLI_NAMESPACE_LIST_SORT_H

#include "client/lib/dfs.h"

typedef struct list_sort_entry {
    char *path, *name; /* NAME: what a person sees of it */
    dfs_stat_t st;
} list_sort_entry_t;

typedef struct sorted {
    enum { LIST_SORT_NAME, LIST_SORT_TIME, LIST_SORT_SIZE } by; /* newest, largest first */
    bool reverse;
    list_sort_entry_t *entries;
    size_t n, cap;
} list_sort_t;

/* Copies all of it. */
void list_sort_add (list_sort_t *self, const char *path, const char *name,
                 const dfs_stat_t *st);
/* Calls EACH for all, in order, and forgets them. */
void list_sort_drain (list_sort_t *self, void (*each) (const list_sort_entry_t *entry, void *arg),
                  void *arg);

#endif
