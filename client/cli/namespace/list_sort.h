/* SPDX-License-Identifier: MPL-2.0 */
/* Buffers the entries of a listing, so that "ls" can print them in an order other than
 * by name. One thread owns a list, and the list owns copies of its entries. */
#ifndef CLIENT_CLI_NAMESPACE_LIST_SORT_H
#define CLIENT_CLI_NAMESPACE_LIST_SORT_H

#include "client/lib/dfs.h"

typedef struct list_sort_entry {
    char *path, *name; /* NAME is the text to display */
    dfs_stat_t st;
} list_sort_entry_t;

typedef struct list_sort {
    /* TIME and SIZE put the newest and the largest entries first. */
    enum { LIST_SORT_NAME, LIST_SORT_TIME, LIST_SORT_SIZE } by;
    bool reverse;
    list_sort_entry_t *entries;
    size_t n, cap;
} list_sort_t;

/* Adds a copy of the entry. */
void list_sort_add (list_sort_t *self, const char *path, const char *name,
                    const dfs_stat_t *st);
/* Calls EACH for all entries in sorted order, and empties the list. */
void list_sort_drain (list_sort_t *self,
                      void (*each) (const list_sort_entry_t *entry, void *arg),
                      void *arg);

#endif
