/* SPDX-License-Identifier: MPL-2.0 */
/* Queues the pins that wait for credit or for workers. Each session has one queue for
 * each credit class, and the sessions are served round-robin. This file runs on the
 * storage thread. */
#include "broker/core/uploads/uploads.h"

#define RETRY_FAILURES 8   /* consecutive sessions without success end a round */
#define RETRY_MAX      512 /* successful turns per round */
#define RETRY_DELAY    (5 * MS)

void place_update_active (core_t *core, core_session_t *session)
{
    bool busy = session->n_waiting > 0 || session->n_grants > 0;

    if (busy != session->busy)
        core->uploading += busy ? 1 : (size_t)-1;
    session->busy = busy;
}

void wait_queue_remove (core_t *core, pin_t *pin)
{
    core_session_t *session = sessions_find (core, pin->upload->session);

    if (pin->state != PIN_WAITING)
        return;
    list_remove (&pin->queue);
    pin->state = PIN_NEW;
    core->place->waiting--;
    if (session) {
        session->n_waiting--;
        if (session->n_waiting == 0)
            list_remove (&session->ring);
        place_update_active (core, session);
    }
}

void wait_queue_add (core_t *core, pin_t *pin, core_session_t *session)
{
    enum credit_class class = credit_class_of (pin->length);

    if (pin->state == PIN_WAITING)
        return;
    pin->state = PIN_WAITING;
    list_push (&session->waiting[class], &pin->queue);
    core->place->waiting++;
    if (session->n_waiting++ == 0)
        list_push (&core->place->ring, &session->ring);
    place_update_active (core, session);
}

/* --- rounds over waiting pins --- */

/* Retries the first pin of each class of SESSION. Returns whether any got a reply. */
static bool try_session (core_t *core, core_session_t *session)
{
    bool any = false;

    for (int class = CLASS_SMALL; class <= CLASS_LARGE; class ++) {
        list_t *waiting = &session->waiting[class];

        if (!list_empty (waiting) &&
            place_try (core, LIST_OF (waiting->next, pin_t, queue), session))
            any = true;
    }
    return any;
}

void place_retry (core_t *core)
{
    core_place_t *self = core->place;
    size_t failures = 0, replies = 0, sessions = 0;

    if (!core_rang (core, TIMER_PLACE))
        return;
    LIST_EACH (const core_session_t, session, &self->ring, ring)
        if (++sessions > RETRY_FAILURES)
            break;
    while (!list_empty (&self->ring)) {
        core_session_t *session = LIST_OF (self->ring.next, core_session_t, ring);

        list_remove (&session->ring);
        list_push (&self->ring, &session->ring);
        if (try_session (core, session)) {
            failures = 0;
            replies++;
        } else {
            failures++;
        }
        /* Every session has failed once. The next release of credit triggers a
         * retry. */
        if (failures >= sessions)
            return;
        if (failures >= RETRY_FAILURES || replies >= RETRY_MAX) {
            core_alarm (core, TIMER_PLACE,
                        core->now + (replies >= RETRY_MAX ? 1 : RETRY_DELAY));
            return;
        }
    }
}
