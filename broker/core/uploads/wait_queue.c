/* SPDX-License-Identifier: MPL-2.0 */
/* Queues the pins that wait for credit or for workers, and divides the credit among the
 * uploading users by weight. Each session has one queue for each credit class. The
 * users are served round-robin, and so are the sessions of each user. This file runs on
 * the storage thread. */
#include "broker/core/uploads/uploads.h"

#include <stdlib.h>

#include "msgs/rate_limit.h"

#define RETRY_FAILURES 8   /* consecutive sessions or users without success */
#define RETRY_MAX      512 /* successful turns per round */
#define RETRY_DELAY    (5 * MS)

/* --- uploading users --- */

static void join (core_t *core, core_session_t *session)
{
    core_place_t *self = core->place;
    core_uploader_t *uploader = map_get (self->uploaders, session->user);

    if (!uploader) {
        uploader = memory_zalloc (sizeof *uploader);
        uploader->id = session->user;
        uploader->weight = session->weight;
        self->weight += uploader->weight;
        map_put (self->uploaders, uploader->id, uploader);
    }
    uploader->sessions++;
    uploader->load += session->load;
    session->uploader = uploader;
    core->uploading++;
}

/* Removes SESSION from the sessions that take turns. */
static void stop_waiting (core_session_t *session)
{
    list_remove (&session->ring);
    if (list_empty (&session->uploader->waiting))
        list_remove (&session->uploader->ring);
}

void wait_queue_leave (core_t *core, core_session_t *session)
{
    core_uploader_t *uploader = session->uploader;

    if (!uploader)
        return;
    stop_waiting (session);
    session->uploader = NULL;
    core->uploading--;
    uploader->load -= session->load;
    if (--uploader->sessions > 0)
        return;
    core->place->weight -= uploader->weight;
    free (map_remove (core->place->uploaders, uploader->id));
}

void place_update_active (core_t *core, core_session_t *session)
{
    if (session->n_waiting == 0 && session->n_grants == 0) {
        wait_queue_leave (core, session);
        return;
    }
    if (!session->uploader)
        join (core, session);
    if (session->n_waiting == 0)
        stop_waiting (session);
    else if (list_empty (&session->ring)) {
        if (list_empty (&session->uploader->waiting))
            list_push (&core->place->ring, &session->uploader->ring);
        list_push (&session->uploader->waiting, &session->ring);
    }
}

void wait_queue_set_user (core_t *core, core_session_t *session, uint32_t user,
                          uint32_t weight)
{
    if (session->user != user)
        wait_queue_leave (core, session);
    session->user = user;
    session->weight = weight_or_normal (weight);
    place_update_active (core, session);
    core_uploader_t *uploader = map_get (core->place->uploaders, user);
    if (uploader) {
        core->place->weight = core->place->weight - uploader->weight + session->weight;
        uploader->weight = session->weight;
    }
}

size_t wait_queue_divisor (const core_t *core, const core_session_t *session)
{
    const core_place_t *self = core->place;
    const core_uploader_t *uploader = map_get (self->uploaders, session->user);

    if (!uploader)
        return weight_divisor (1, session->weight, self->weight + session->weight);
    return weight_divisor (uploader->sessions + (session->uploader ? 0 : 1),
                           uploader->weight, self->weight);
}

/* A user who is alone is limited only by the windows of the workers, and each user may
 * have one grant in any case. */
bool wait_queue_user_fits (const core_t *core, const core_session_t *session,
                           uint64_t load)
{
    const core_place_t *self = core->place;
    const core_uploader_t *uploader = map_get (self->uploaders, session->user);

    return !uploader || uploader->load == 0 || uploader->weight == self->weight ||
           uploader->load + load <=
               credit_capacity (core) * uploader->weight / self->weight;
}

/* --- waiting pins --- */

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
    session->n_waiting++;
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

/* Returns the length of LIST, or RETRY_FAILURES + 1 if it is longer than that. */
static size_t count_some (const list_t *list)
{
    size_t n = 0;

    for (const list_t *node = list_next (list); node != list && n <= RETRY_FAILURES;
         node = node->next)
        n++;
    return n;
}

/* Moves the first node of LIST to its end, and returns it. */
static list_t *rotate (list_t *list)
{
    list_t *node = list->next;

    list_remove (node);
    list_push (list, node);
    return node;
}

/* Tries the sessions of UPLOADER in turn until one gets a reply, which may free
 * UPLOADER. Sets *UNTRIED if it gave up before every session had failed. */
static bool try_uploader (core_t *core, core_uploader_t *uploader, bool *untried)
{
    const size_t sessions = count_some (&uploader->waiting);

    for (size_t i = 0; i < sessions && i < RETRY_FAILURES; i++)
        if (try_session (core,
                         LIST_OF (rotate (&uploader->waiting), core_session_t, ring)))
            return true;
    *untried |= sessions > RETRY_FAILURES;
    return false;
}

void place_retry (core_t *core)
{
    core_place_t *self = core->place;
    size_t failures = 0, replies = 0;
    bool untried = false;

    if (!core_rang (core, TIMER_PLACE))
        return;
    const size_t users = count_some (&self->ring);
    while (!list_empty (&self->ring)) {
        if (try_uploader (core, LIST_OF (rotate (&self->ring), core_uploader_t, ring),
                          &untried)) {
            failures = 0;
            untried = false;
            replies++;
        } else {
            failures++;
        }
        /* Every session has failed once. The next release of credit triggers a
         * retry. */
        if (failures >= users && !untried)
            return;
        if (failures >= users || failures >= RETRY_FAILURES || replies >= RETRY_MAX) {
            core_alarm (core, TIMER_PLACE,
                        core->now + (replies >= RETRY_MAX ? 1 : RETRY_DELAY));
            return;
        }
    }
}
