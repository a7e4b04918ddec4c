/* SPDX-License-Identifier: MPL-2.0 */
/* An intrusive, circular, doubly linked list. A node belongs to the struct that
 * contains it. Zeroed memory is valid both as an empty list and as a node that is in no
 * list. The caller provides any locking. */
#ifndef COMMON_LIST_H
#define COMMON_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct list {
    struct list *next;
    struct list *prev;
} list_t;

#define LIST_OF(node, type, field)                                                     \
    ((type *)(void *)((char *)(node)-offsetof (type, field)))

/* Returns the successor of NODE, or NODE itself if it is zeroed. */
static inline list_t *list_next (const list_t *node)
{
    return node->next ? node->next : (list_t *)(uintptr_t)node;
}

/* Iterates over the structs of TYPE that FIELD links into the list HEAD. The loop body
 * may remove and free ITEM. */
#define LIST_EACH(type, item, head, field)                                             \
    for (type *item = LIST_OF (list_next (head), type, field),                         \
              *item##_next = LIST_OF (list_next (&item->field), type, field);          \
         &item->field != (head); item = item##_next,                                   \
              item##_next = LIST_OF (list_next (&item->field), type, field))

/* Resets a list head or a node without updating its neighbors. */
static inline void list_init (list_t *head)
{
    head->next = head->prev = NULL;
}

static inline bool list_empty (const list_t *head)
{
    return list_next (head) == head;
}

static inline void list_remove (list_t *node)
{
    if (node->next) {
        node->prev->next = node->next;
        node->next->prev = node->prev;
    }
    list_init (node);
}

/* Appends NODE, which must not be in a list. */
static inline void list_push (list_t *head, list_t *node)
{
    if (!head->next)
        head->next = head->prev = head;
    node->prev = head->prev;
    node->next = head;
    head->prev->next = node;
    head->prev = node;
}

/* Moves all nodes of FROM to the end of TO. */
static inline void list_move_all (list_t *to, list_t *from)
{
    if (list_empty (from))
        return;
    if (!to->next)
        to->next = to->prev = to;
    from->next->prev = to->prev;
    to->prev->next = from->next;
    from->prev->next = to;
    to->prev = from->prev;
    list_init (from);
}

#endif
