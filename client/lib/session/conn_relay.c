/* SPDX-License-Identifier: MPL-2.0 */
/* Decides when a connection that a follower relays returns to the leader. The interval
 * between the tests never shrinks, because a path can accept connections and still lose
 * their data. Only the I/O thread uses this module. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/session/conn_private.h"
#include "common/units.h"

#define DIRECT_WAIT_MIN (5 * SEC)
#define DIRECT_WAIT_MAX (300 * SEC)

void conn_relay_welcomed (conn_t *self, const Dfs__Welcome *welcome, uint64_t now)
{
    const bool relayed =
        welcome->broker && strcmp (welcome->broker, self->at.name) != 0;

    leader_answered (self->leader);
    snprintf (self->relayed_to, sizeof self->relayed_to, "%s",
              relayed ? welcome->broker : "");
    self->direct_wait = MAX (self->direct_wait, DIRECT_WAIT_MIN);
    self->direct_at = now + self->direct_wait;
}

bool conn_relay_obsolete (conn_t *self, uint64_t now)
{
    if (!self->up || !*self->relayed_to || now < self->direct_at)
        return false;
    self->direct_wait = MIN (2 * self->direct_wait, DIRECT_WAIT_MAX);
    self->direct_at = now + self->direct_wait;
    return leader_reaches (self->leader, self->relayed_to) &&
           leader_hint (self->leader, self->relayed_to);
}

const char *conn_relay (const conn_t *self)
{
    return self->up && *self->relayed_to ? self->at.name : NULL;
}
