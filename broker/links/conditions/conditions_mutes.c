/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the stored mutes to the list of conditions. A mute ends at a log time, so all
 * brokers agree on its end. */
#include <string.h>

#include "broker/links/conditions/conditions.h"
#include "broker/links/membership/registry.h"

/* Returns true if OBJECT is OWNER or one of its parts, as the disk w1:2 is of w1. */
static bool belongs_to (const char *object, const char *owner)
{
    const size_t len = strlen (owner);

    return strncmp (object, owner, len) == 0 && (!object[len] || object[len] == ':');
}

/* Returns the end of the longest mute for OBJECT, which may be NULL, or 0. */
static uint64_t object_muted_until (const Dfs__ClusterStatusReply *status,
                                    const char *code, const char *object)
{
    uint64_t until = 0;

    for (size_t i = 0; i < status->n_mutes; i++) {
        const Dfs__Mute *mute = status->mutes[i];

        if (mute->until_ns > until && strcmp (mute->code, code) == 0 &&
            (!mute->object || (object && belongs_to (object, mute->object))))
            until = mute->until_ns;
    }
    return until;
}

/* A condition is muted only while all of its objects are. A part stands for the
 * owner that precedes it. */
static uint64_t muted_until (const Dfs__ClusterStatusReply *status,
                             const Dfs__Condition *c)
{
    uint64_t until =
        object_muted_until (status, c->code, c->n_objects ? c->objects[0] : NULL);

    for (size_t i = 1; i < c->n_objects; i++) {
        const uint64_t other = object_muted_until (status, c->code, c->objects[i]);

        if (other < until || (i == 1 && belongs_to (c->objects[1], c->objects[0])))
            until = other;
    }
    return until;
}

void conditions_apply_mutes (links_t *links, const condition_list_t *list,
                             bool show_paths, Dfs__ClusterStatusReply *out)
{
    const mail_directory_t *directory = links->registry->directory;
    const uint64_t now = links_log_time (links);

    for (size_t i = 0; i < directory->seed.n_mutes; i++)
        if (directory->seed.mutes[i]->until_ns > now)
            *links_add (links, out, mutes, links_new_message (links, mute)) =
                *directory->seed.mutes[i];
    for (size_t i = 0; i < list->n; i++)
        list->items[i]->muted_until_ns = muted_until (out, list->items[i]);
    for (size_t i = 0; i < out->n_mutes && !show_paths; i++)
        if (out->mutes[i]->object && strchr (out->mutes[i]->object, '/'))
            out->mutes[i]->object = links_strdup (links, "(hidden)");
}
