/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the round robin. A frame may overdraw the deficit of its user, who then
 * skips turns until the debt is paid. */
#include "worker/flow/stream_turns.h"

#include <stdlib.h>

#include "common/map.h"
#include "common/memory.h"
#include "msgs/rate_limit.h"

enum {
    QUANTUM = 64 * 1024, /* bytes per turn and unit of weight */
    FRAME_COST_MIN = 4096,
};

typedef struct stream_user {
    list_t node; /* in the ring while it has active streams */
    uint32_t id;
    uint32_t weight;
    int64_t deficit;
    list_t turns;
    size_t n_turns, n_active;
} stream_user_t;

struct stream_turns {
    map_t *users;
    list_t ring;
};

stream_turns_t *stream_turns_new (void)
{
    stream_turns_t *self = memory_zalloc (sizeof *self);

    self->users = map_new (0);
    return self;
}

void stream_turns_destroy (stream_turns_t **self_p)
{
    stream_turns_t *self = *self_p;

    if (!self)
        return;
    map_destroy (&self->users, free);
    free (self);
    *self_p = NULL;
}

void stream_turns_leave (stream_turns_t *self, stream_turn_t *turn)
{
    stream_user_t *user = turn->user;

    if (!user)
        return;
    list_remove (&turn->node);
    turn->user = NULL;
    if (--user->n_turns > 0)
        return;
    list_remove (&user->node);
    free (map_remove (self->users, user->id));
}

void stream_turns_join (stream_turns_t *self, stream_turn_t *turn, uint32_t user,
                        uint32_t weight)
{
    stream_user_t *to = map_get (self->users, user);

    if (!to) {
        to = memory_zalloc (sizeof *to);
        to->id = user;
        map_put (self->users, user, to);
    }
    to->weight = weight_or_normal (weight);
    if (turn->user == to)
        return;
    stream_turns_leave (self, turn);
    list_push (&to->turns, &turn->node);
    to->n_turns++;
    turn->user = to;
}

/* Puts exactly the users with active streams in the ring. Returns their number, and
 * sets *WEIGHT to the sum of their weights. */
static size_t find_active (stream_turns_t *self, uint64_t *weight)
{
    stream_user_t *user;
    size_t cursor = 0, n = 0;

    *weight = 0;
    while ((user = map_next (self->users, &cursor))) {
        user->n_active = 0;
        LIST_EACH (const stream_turn_t, turn, &user->turns, node)
            user->n_active += turn->active;
        if (user->n_active == 0) {
            list_remove (&user->node);
            continue;
        }
        if (list_empty (&user->node))
            list_push (&self->ring, &user->node);
        *weight += user->weight;
        n++;
    }
    return n;
}

static void move_to_end (list_t *list, list_t *node)
{
    list_remove (node);
    list_push (list, node);
}

/* Sends one frame of the next stream of USER that can send, and charges it. */
static bool send_frame (stream_user_t *user, uint64_t weight, stream_send_f *send,
                        void *arg)
{
    const size_t divisor = weight_divisor (user->n_active, user->weight, weight);

    for (size_t i = 0; i < user->n_turns; i++) {
        stream_turn_t *turn = LIST_OF (user->turns.next, stream_turn_t, node);
        size_t bytes = 0;

        move_to_end (&user->turns, &turn->node);
        if (turn->active && send (turn, divisor, &bytes, arg)) {
            user->deficit -= bytes > FRAME_COST_MIN ? (int64_t)bytes : FRAME_COST_MIN;
            return true;
        }
    }
    return false;
}

bool stream_turns_run (stream_turns_t *self, size_t max_frames, stream_send_f *send,
                       void *arg)
{
    uint64_t weight;
    const size_t users = find_active (self, &weight);
    size_t frames = 0, blocked = 0;

    while (frames < max_frames && blocked < users) {
        stream_user_t *user = LIST_OF (self->ring.next, stream_user_t, node);

        if (user->deficit <= 0)
            user->deficit += (int64_t)QUANTUM * user->weight;
        if (user->deficit <= 0)
            blocked = 0; /* it has not been tried */
        else if (send_frame (user, weight, send, arg)) {
            blocked = 0;
            frames++;
        } else {
            blocked++;
            user->deficit = 0;
        }
        if (user->deficit <= 0)
            move_to_end (&self->ring, &user->node);
    }
    return frames == max_frames;
}
