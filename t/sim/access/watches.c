/* SPDX-License-Identifier: MPL-2.0 */
/* Watches the root during each step, and compares the events that each subject gets
 * with the model's permission to list their directories. */
#include "broker/namespace/events/event_watch.h"
#include "t/sim/access/world.h"

static int ask (world_t *w, unsigned subject, bool watch, uint64_t after,
                Dfs__EventsReply *reply)
{
    Dfs__Events request = {.has_path = watch, .after = after};

    ns_text (&request.path, "/");
    namespace_ask_as (w->fx.ns, subject);
    const int rc = namespace_events (w->fx.ns, &request, w->fx.time, w->fx.arena, reply,
                                     &(dfs_error_t){0});
    namespace_ask_as (w->fx.ns, 0);
    return rc;
}

uint64_t watch_begin (world_t *w)
{
    Dfs__EventsReply reply;

    assert_ok (ask (w, LEADER, true, 0, &reply));
    return reply.next;
}

/* SEEN is the EVENT as SUBJECT has got it, or NULL. */
static void check_event (world_t *w, unsigned subject, const Dfs__ObjectEvent *event,
                         const Dfs__ObjectEvent *seen)
{
    const state_t *s = w->now;

    for (const name_t *name = s->names + 1; name < s->names + s->n_names; name++) {
        const node_t *dir = &s->nodes[name->dir];
        /* No policy of draw_grants.c lets a key list the root. */
        const bool lists =
            dir->may[READ] & BIT (subject) && !s->principals[subject].grants->s3;

        if (strcmp (name->path + 1, event->key) != 0 || event->kind != OBJECT_PUT ||
            s->nodes[name->inode].kind != REGULAR)
            continue;
        w->tally->events[lists]++;
        if (dir->enclosed || lists != (seen != NULL))
            world_fail (w, "%s %s the event of %s", world_name (w, subject),
                        seen ? "gets" : "misses", name->path);
        if (seen && !seen->withheld && !(name->may[READ] & BIT (subject)))
            world_fail (w, "%s gets the headers of %s", world_name (w, subject),
                        name->path);
    }
}

void watch_check (world_t *w, uint64_t after)
{
    Dfs__EventsReply all, own;

    assert_ok (ask (w, LEADER, true, after, &all));
    EACH (subject,
          all.n_events ? w->now->active & w->now->subjects & -BIT (ADMIN) : 0) {
        if ((ask (w, subject, false, 0, &own) == 0) != (subject == ADMIN))
            world_fail (w, "%s has the wrong access to the queues",
                        world_name (w, subject));
        if (ask (w, subject, true, after, &own) < 0)
            continue;
        for (size_t i = 0, k = 0; i < all.n_events; i++) {
            const bool seen =
                k < own.n_events && own.events[k]->sequence == all.events[i]->sequence;

            check_event (w, subject, all.events[i], seen ? own.events[k++] : NULL);
        }
    }
    event_watch_destroy (w->fx.ns); /* the probes undo their entries */
}
