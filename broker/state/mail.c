/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/state/mail.h"

#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

/* Answers and the core's questions are bounded by their makers, far below this. */
#define OUT_ARENA (64 * 1024 * 1024)

void *mail_new (enum mail_kind kind, size_t size)
{
    mail_t *mail = memory_zalloc (size);

    mail->kind = kind;
    return mail;
}

static void free_lost (namespace_lost_t *lost)
{
    if (!lost)
        return;
    free (lost->keys);
    free (lost->suspects);
    free (lost);
}

void mail_free (void *item)
{
    mail_t *mail = item;

    if (!mail)
        return;
    switch (mail->kind) {
    case MAIL_JOB:
        arena_destroy (&((job_t *)mail)->arena);
        arena_destroy (&((job_t *)mail)->out);
        dfs__session_token__free_unpacked (((job_t *)mail)->token, NULL);
        free_lost (((job_t *)mail)->lost);
        break;
    case MAIL_ACTIONS:
        actions_destroy (&((mail_actions_t *)mail)->actions);
        break;
    case MAIL_TOTALS:
        free (((mail_totals_t *)mail)->disks);
        free (((mail_totals_t *)mail)->workers);
        if (((mail_totals_t *)mail)->job)
            mail_free (&((mail_totals_t *)mail)->job->head);
        break;
    case MAIL_APPLIED:
        arena_destroy (&((mail_applied_t *)mail)->arena);
        free (((mail_applied_t *)mail)->rows);
        free (((mail_applied_t *)mail)->touched);
        break;
    case MAIL_CHANGE:
        arena_destroy (&((mail_change_t *)mail)->arena);
        break;
    case MAIL_DIRECTORY:
        arena_destroy (&((mail_directory_t *)mail)->arena);
        break;
    default: /* it owns nothing, or what its receiver takes */
        break;
    }
    free (mail);
}

mail_checked_t *mail_checked_new (bool altered, bool replaced)
{
    mail_checked_t *mail = mail_new (MAIL_CHECKED, sizeof *mail);

    mail->altered = altered;
    mail->replaced = replaced;
    return mail;
}

mail_entries_t *mail_entries_new (const journal_entry_t *entries, size_t n)
{
    size_t bytes = 0;

    for (size_t i = 0; i < n; i++)
        bytes += entries[i].len;
    mail_entries_t *mail = malloc (sizeof *mail + n * sizeof mail->rows[0] + bytes);
    assert (mail);
    mail->head.kind = MAIL_ENTRIES;
    list_init (&mail->node);
    mail->n = n;
    uint8_t *at = (uint8_t *)&mail->rows[n];
    for (size_t i = 0; i < n; i++) {
        mail->rows[i] = entries[i];
        mail->rows[i].data = at;
        if (entries[i].len)
            memcpy (at, entries[i].data, entries[i].len);
        at += entries[i].len;
    }
    return mail;
}

mail_dropped_t *mail_dropped_new (const uint64_t *cookies, size_t n, int code)
{
    mail_dropped_t *mail = mail_new (MAIL_DROPPED, sizeof *mail + n * sizeof *cookies);

    mail->code = code;
    mail->n = n;
    memcpy (mail->cookies, cookies, n * sizeof *cookies);
    return mail;
}

mail_journal_t *mail_journal_new (mail_journal_t news, const char *text)
{
    mail_journal_t *mail = mail_new (news.head.kind, sizeof *mail);

    *mail = news;
    if (text)
        strncpy (mail->text, text, sizeof mail->text - 1);
    return mail;
}

/* --- events --- */

/* Arrays that events point to, and where their numbers are. */
#define ARRAY(type, of, items, n)                                                      \
    {                                                                                  \
        type, offsetof (event_t, u.of.items), offsetof (event_t, u.of.n),              \
            sizeof *((event_t *)0)->u.of.items                                         \
    }
static const struct event_array {
    enum event_type type;
    size_t items, n, size;
} event_arrays[] = {
    ARRAY (EVENT_WORKER_HELLO, hello, stores, n_stores),
    ARRAY (EVENT_HEARTBEAT, heartbeat, stores, n_stores),
    ARRAY (EVENT_CHANGES, changes, items, n),
    ARRAY (EVENT_ORDER_RESULT, order, verified, n),
    ARRAY (EVENT_YIELDED, yielded, pieces, n),
    ARRAY (EVENT_PLACE, place, items, n),
    ARRAY (EVENT_COMMITTED, committed, keys, n),
    ARRAY (EVENT_FETCH, fetch, pieces, n),
    ARRAY (EVENT_CANCEL, cancel, pieces, n),
    ARRAY (EVENT_VERIFY, verify, keys, n),
};

/* Room behind a mail; while BASE is NULL it is only counted. */
typedef struct room {
    uint8_t *base;
    size_t used;
} room_t;

/* Copies what EVENT points to into ROOM, and lets it point there. */
static void copy_event (room_t *room, event_t *event)
{
    for (size_t i = 0; i < sizeof event_arrays / sizeof event_arrays[0]; i++) {
        const struct event_array *array = &event_arrays[i];
        const void *data;
        size_t n;

        memcpy (&data, (uint8_t *)event + array->items, sizeof data);
        if (array->type != event->type || !data)
            continue;
        memcpy (&n, (uint8_t *)event + array->n, sizeof n);
        if (room->base) {
            data = memcpy (room->base + room->used, data, n * array->size);
            memcpy ((uint8_t *)event + array->items, &data, sizeof data);
        }
        room->used += (n * array->size + 15) & ~(size_t)15;
    }
}

mail_event_t *mail_event_new (const event_t *event)
{
    event_t counted = *event;
    room_t room = {0};
    mail_event_t *mail;

    copy_event (&room, &counted);
    mail = malloc (sizeof *mail + room.used);
    assert (mail);
    mail->head.kind = MAIL_EVENT;
    mail->event = *event;
    room = (room_t){.base = (uint8_t *)(mail + 1)};
    copy_event (&room, &mail->event);
    return mail;
}

mail_change_t *mail_change_new (void)
{
    mail_change_t *mail = mail_new (MAIL_CHANGE, sizeof *mail);

    mail->arena = arena_new (OUT_ARENA);
    return mail;
}

job_t *job_new (void)
{
    job_t *job = mail_new (MAIL_JOB, sizeof *job);

    job->arena = arena_new (ENVELOPE_ARENA);
    job->out = arena_new (OUT_ARENA);
    job->refs = 1;
    return job;
}

void job_release (job_t *job)
{
    if (job && --job->refs == 0)
        mail_free (job);
}

void jobs_release (list_t *jobs)
{
    LIST_EACH (job_t, job, jobs, node) {
        list_remove (&job->node);
        job_release (job);
    }
}

void job_refuse (job_t *job, int code, const char *text)
{
    Dfs__Status *status = message_new (job->out, status);

    status->code = code;
    if (text)
        status->text = arena_dup (job->out, text, strlen (text));
    job->answer.body_case = DFS__ENVELOPE__BODY__NOT_SET;
    job->answer.status = status;
}
