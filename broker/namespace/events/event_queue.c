/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the tables `event_queue` and `event`, and OpEventQueue. */
#include "broker/namespace/events/event_queue.h"

#include <string.h>
#include <sys/param.h>

#include "broker/namespace/db/tables.h"
#include "common/log.h"
#include "msgs/transport/envelope.h"

enum {
    QUEUES_MAX = 64,
    DEFAULT_LIMIT = 100000,
    EVENT_BYTES = 2048, /* the average that a full queue may use */
    SPARE_BYTES = 1 << 20,
    DROPS_MAX = 1024,   /* for one new event, after the limit was lowered */
    DELETES_MAX = 4096, /* by one OpEventQueue */
};

int event_queue_read (view_t *view, arena_t *arena, const char *target,
                      Dfs__EventQueue **out, dfs_error_t *err)
{
    const size_t len = strlen (target);

    return len == 0 || len > TARGET_NAME_MAX
               ? 0
               : table_read (view, T_EVENT_QUEUE, target, len,
                             &dfs__event_queue__descriptor, arena, out, err);
}

int event_queue_next (view_t *view, arena_t *arena, const char *after,
                      Dfs__EventQueue **out, dfs_error_t *err)
{
    MDB_val k, v;
    const int rc =
        table_seek (view, T_EVENT_QUEUE, after, strlen (after) + 1, &k, &v, err);

    return rc <= 0 ? rc
                   : table_read (view, T_EVENT_QUEUE, k.mv_data, k.mv_size,
                                 &dfs__event_queue__descriptor, arena, out, err);
}

int event_queue_get (view_t *view, arena_t *arena, const Dfs__EventQueue *queue,
                     uint64_t sequence, Dfs__ObjectEvent **out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const int rc = table_read (view, T_EVENT, key, key_pair (key, queue->id, sequence),
                               &dfs__object_event__descriptor, arena, out, err);

    return rc == 0 ? broken (view, err, DFS_EDAMAGED, "an event is missing", sequence)
                   : MIN (rc, 0);
}

static int write_queue (op_t *op, const Dfs__EventQueue *queue, dfs_error_t *err)
{
    return table_write (op, T_EVENT_QUEUE, queue->target, strlen (queue->target),
                        &queue->base, PUT_ANY, err);
}

static int delete_first (op_t *op, Dfs__EventQueue *queue, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const size_t n = key_pair (key, queue->id, queue->first++);
    const void *value;
    size_t len = 0;
    const int rc = table_fetch (op->view, T_EVENT, key, n, &value, &len, err);

    queue->bytes -= len;
    return rc < 0 ? rc : table_del (op, T_EVENT, key, n, err);
}

static bool is_overfull (const Dfs__EventQueue *queue)
{
    return queue->next - queue->first > queue->limit ||
           queue->bytes > (uint64_t)queue->limit * EVENT_BYTES + SPARE_BYTES;
}

static int append (op_t *op, Dfs__EventQueue *queue, Dfs__ObjectEvent *event,
                   dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    if (queue->first == queue->next)
        queue->progress_ns = op->time;
    event->sequence = queue->next++;
    queue->bytes += dfs__object_event__get_packed_size (event);
    int rc = table_write (op, T_EVENT, key, key_pair (key, queue->id, event->sequence),
                          &event->base, PUT_NEW, err);
    for (int i = 0; rc == 0 && i < DROPS_MAX && is_overfull (queue); i++) {
        rc = delete_first (op, queue, err);
        queue->dropped++;
        if (queue->overflow++ == 0)
            log_warn ("events_overflow", "name=%s", queue->target);
    }
    return rc < 0 ? rc : write_queue (op, queue, err);
}

static bool matches (const Dfs__NotificationRule *rule, const Dfs__ObjectEvent *event)
{
    const size_t len = strlen (event->key), suffix = strlen (rule->suffix);

    return rule->kinds & event->kind && suffix <= len &&
           strncmp (event->key, rule->prefix, strlen (rule->prefix)) == 0 &&
           strcmp (event->key + len - suffix, rule->suffix) == 0;
}

/* Returns true if rule I is the first one that sends EVENT to its target. */
static bool is_selected (const Dfs__Notifications *rules, size_t i,
                         const Dfs__ObjectEvent *event)
{
    bool selects = matches (rules->rules[i], event);

    for (size_t k = 0; selects && k < i; k++)
        selects = strcmp (rules->rules[k]->target, rules->rules[i]->target) != 0 ||
                  !matches (rules->rules[k], event);
    return selects;
}

int event_queue_append (op_t *op, arena_t *arena, const Dfs__Notifications *rules,
                        Dfs__ObjectEvent *event, dfs_error_t *err)
{
    Dfs__EventQueue *queue;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < rules->n_rules; i++) {
        if (!is_selected (rules, i, event))
            continue;
        event->rule = rules->rules[i]->id;
        rc = event_queue_read (op->view, arena, rules->rules[i]->target, &queue, err);
        if (rc > 0)
            rc = append (op, queue, event, err);
    }
    return rc;
}

int event_queue_check_rules (op_t *op, const Dfs__Notifications *old,
                             const Dfs__Notifications *rules, dfs_error_t *err)
{
    for (size_t i = 0; i < rules->n_rules; i++) {
        const char *target = rules->rules[i]->target;
        Dfs__EventQueue *queue;
        int rc = event_queue_read (op->view, op->scratch, target, &queue, err);

        for (size_t k = 0; rc == 0 && old && k < old->n_rules; k++)
            rc = strcmp (old->rules[k]->target, target) == 0;
        if (rc <= 0)
            return rc < 0 ? rc
                          : fail_reason (err, DFS_EINVAL, REASON_NO_TARGET, target);
    }
    return 0;
}

/* QUEUE is NULL if the target is new. */
static int register_target (op_t *op, const Dfs__OpEventQueue *request,
                            Dfs__EventQueue *queue, dfs_error_t *err)
{
    if (!queue) {
        if (table_size (op->view, T_EVENT_QUEUE) >= QUEUES_MAX)
            return fail_reason (err, DFS_ETOOBIG, REASON_TARGET_LIMIT, QUEUES_MAX);
        queue = message_new (op->scratch, event_queue);
        queue->target = request->target;
        queue->id = op->index;
        queue->first = queue->next = event_sequence_at (op->index);
    }
    queue->limit = request->limit ? request->limit : DEFAULT_LIMIT;
    return write_queue (op, queue, err);
}

int op_event_queue (op_t *op, const Dfs__OpEventQueue *request, dfs_error_t *err)
{
    Dfs__EventQueue *queue;

    if (notification_check_queue (request, NULL) < 0)
        return refuse (err, DFS_EINVAL);
    int rc = event_queue_read (op->view, op->scratch, request->target, &queue, err);
    if (rc < 0 || (request->has_limit && !request->remove))
        return rc < 0 ? rc : register_target (op, request, rc ? queue : NULL, err);
    if (rc == 0)
        return fail_reason (err, DFS_ENOENT, REASON_NO_TARGET, request->target);
    if (request->acknowledged >= queue->next)
        return refuse (err, DFS_EINVAL);
    const uint64_t end = request->remove ? queue->next : request->acknowledged + 1;
    for (int i = 0; i < DELETES_MAX && queue->first < end; i++) {
        if ((rc = delete_first (op, queue, err)) < 0)
            return rc;
        queue->dropped += request->refused && queue->first == end;
    }
    set_field (op->result, size, end - MIN (end, queue->first));
    if (request->remove && queue->first == end)
        return table_del (op, T_EVENT_QUEUE, queue->target, strlen (queue->target),
                          err);
    if (queue->next - queue->first <= queue->limit / 2)
        queue->overflow = 0;
    queue->progress_ns = op->time;
    queue->reader = op->session;
    return write_queue (op, queue, err);
}
