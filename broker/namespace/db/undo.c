/* SPDX-License-Identifier: MPL-2.0 */
/* Appends the old value of each changed record to one reused buffer. A nested LMDB
 * transaction would instead copy every page that the operation changes. */
#include "broker/namespace/db/undo.h"

#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "common/memory.h"
#include "common/units.h"

#define BUFFER_KEPT (4 * MIB)

/* This follows the key and the value, because the buffer is read backwards. */
typedef struct trailer {
    uint32_t len;
    uint16_t key_len;
    uint8_t table;
    bool existed;
} trailer_t;

void undo_begin (namespace_t *ns)
{
    undo_t *self = &ns->undo;

    if (self->cap > BUFFER_KEPT) {
        free (self->data);
        *self = (undo_t){0};
    }
    self->len = 0;
    memcpy (self->counters, ns->counters, sizeof self->counters);
}

void undo_note (namespace_t *ns, enum table table, const void *key, size_t key_len,
                const void *old, size_t len)
{
    const trailer_t trailer = {(uint32_t)len, (uint16_t)key_len, (uint8_t)table,
                               old != NULL};
    undo_t *self = &ns->undo;
    const size_t end = self->len + key_len + len + sizeof trailer;

    if (end > self->cap) {
        self->cap = 2 * end;
        self->data = memory_realloc (self->data, self->cap);
    }
    memcpy (self->data + self->len, key, key_len);
    if (old)
        memcpy (self->data + self->len + key_len, old, len);
    memcpy (self->data + end - sizeof trailer, &trailer, sizeof trailer);
    self->len = end;
}

int undo_apply (op_t *op, dfs_error_t *err)
{
    namespace_t *ns = op->ns;
    const undo_t log = ns->undo;
    const unsigned lock_effects = ns->lock_effects;
    trailer_t row;
    int rc = 0;

    ns->undo = (undo_t){0}; /* the writes below are noted too */
    for (size_t at = log.len; rc == 0 && at > 0;) {
        memcpy (&row, log.data + at - sizeof row, sizeof row);
        at -= row.key_len + row.len + sizeof row;
        const uint8_t *key = log.data + at;
        rc = row.existed ? table_store (op, row.table, key, row.key_len,
                                        key + row.key_len, row.len, PUT_ANY, err)
                         : table_del (op, row.table, key, row.key_len, err);
    }
    free (log.data);
    memcpy (ns->counters, log.counters, sizeof ns->counters);
    memset (ns->called, 0, sizeof ns->called);
    ns->view.ways_epoch++;
    ns->lock_effects = lock_effects;
    ns->n_effects = 0;
    ns->rolled_back = op->index;
    dfs__op_result__init (op->result);
    if (rc == 0)
        rc = state_load_seed (ns, err);
    view_follow (&ns->view, namespace_level (ns), ns->counters, C_COUNT);
    return rc < 0
               ? rc
               : catalog_load (&ns->catalog, &ns->view, ns->counters[C_CATALOG], err);
}
