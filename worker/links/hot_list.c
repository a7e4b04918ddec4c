/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the ring that hot_list.h describes, on the link thread. */
#include "worker/links/hot_list.h"

#include "msgs/check.h"

void hot_list_add (hot_list_t *self, const copykey_t *key)
{
    if (self->n < HOT_LIST_KEYS)
        self->keys[(self->head + self->n++) % HOT_LIST_KEYS] = *key;
}

void hot_list_fill (hot_list_t *self, Dfs__Heartbeat *beat)
{
    if (self->n_page == 0 || self->repeats == HOT_LIST_REPEATS) {
        self->head = (self->head + self->n_page) % HOT_LIST_KEYS;
        self->n -= self->n_page;
        self->n_page = self->n < HOT_LIST_PAGE ? self->n : HOT_LIST_PAGE;
        self->repeats = 0;
    }
    self->repeats++;
    for (size_t i = 0; i < self->n_page; i++) {
        self->pointers[i] = &self->page[i];
        dfs__copy_key__init (&self->page[i]);
        check_put_copykey (&self->keys[(self->head + i) % HOT_LIST_KEYS],
                           &self->page[i]);
    }
    beat->hot = self->pointers;
    beat->n_hot = self->n_page;
}
