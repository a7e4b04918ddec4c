/* SPDX-License-Identifier: MPL-2.0 */
/* A queue of chunks for another worker. Only the forwarding thread uses it. */
#ifndef WORKER_FLOW_FORWARD_ITEMS_H
#define WORKER_FLOW_FORWARD_ITEMS_H

#include "worker/flow/forward.h"

typedef struct items {
    forward_item_t *head;
    forward_item_t **tail;
    size_t n;
} items_t;

static inline void items_init (items_t *list)
{
    *list = (items_t){.tail = &list->head};
}

static inline void items_add (items_t *list, forward_item_t *item)
{
    item->next = NULL;
    *list->tail = item;
    list->tail = &item->next;
    list->n++;
}

static inline forward_item_t *items_take (items_t *list, forward_item_t **at)
{
    forward_item_t *item = *at;
    *at = item->next;
    if (list->tail == &item->next)
        list->tail = at;
    list->n--;
    item->next = NULL;
    return item;
}

#endif
