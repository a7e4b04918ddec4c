/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the tables `event_queue` and `event` of a stopped broker. */
#include "broker/namespace/db/tables.h"
#include "broker/namespace/fsck/fsck_checks.h"

static void check_queue (fsck_t *f, const uint8_t *name, size_t len, void *rec)
{
    const Dfs__EventQueue *queue = rec;
    uint64_t sequence = queue->first, bytes = 0;
    uint8_t key[KEY_MAX];
    Dfs__ObjectEvent *event;

    for (; sequence < queue->next; sequence++, f->counted_events++) {
        arena_reset (f->scratch);
        if (table_read (&f->view, T_EVENT, key, key_pair (key, queue->id, sequence),
                        &dfs__object_event__descriptor, f->scratch, &event, NULL) <= 0)
            break;
        bytes += dfs__object_event__get_packed_size (event);
    }
    if (sequence != queue->next || bytes != queue->bytes)
        fsck_fault (f, "event_queue %.*s: it does not match its events", (int)len,
                    name);
}

int fsck_events (fsck_t *f)
{
    const int rc =
        fsck_each (f, T_EVENT_QUEUE, &dfs__event_queue__descriptor, check_queue);

    if (rc == 0 && f->counted_events != table_size (&f->view, T_EVENT))
        fsck_fault (f, "event: some events belong to no queue");
    return rc;
}
