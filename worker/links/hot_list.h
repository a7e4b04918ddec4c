/* SPDX-License-Identifier: MPL-2.0 */
/* The shards that have become hot, until heartbeats have named them. Heartbeats may be
 * lost, so each key is named in three of them. A key that finds the list full is
 * dropped; the store reports it again on the next day with a read. A zeroed list is
 * empty. The list belongs to the link thread. */
#ifndef WORKER_LINKS_HOT_LIST_H
#define WORKER_LINKS_HOT_LIST_H

#include <stddef.h>

#include "msgs/control.pb-c.h"
#include "msgs/copykey.h"

enum { HOT_LIST_KEYS = 1024, HOT_LIST_PAGE = 16, HOT_LIST_REPEATS = 3 };

typedef struct hot_list {
    copykey_t keys[HOT_LIST_KEYS]; /* a ring */
    size_t head, n;
    size_t n_page;    /* the first keys, which heartbeats are naming */
    unsigned repeats; /* of that page so far */
    Dfs__CopyKey page[HOT_LIST_PAGE];
    Dfs__CopyKey *pointers[HOT_LIST_PAGE];
} hot_list_t;

void hot_list_add (hot_list_t *self, const copykey_t *key);
/* Fills the field `hot` of BEAT, which borrows from SELF until the next call. */
void hot_list_fill (hot_list_t *self, Dfs__Heartbeat *beat);

#endif
