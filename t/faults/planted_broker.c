/* SPDX-License-Identifier: MPL-2.0 */
/* Plants the fault that $PLANTED names in a dfs-broker, with the linker option --wrap.
 * The search with power cuts must find each of them, except for late-hellos, which the
 * brokers must tolerate. */
#include <stdlib.h>
#include <string.h>

#include "broker/journal/engine/journal_private.h"
#include "broker/journal/raft/raft_private.h"
#include "broker/state/storage_private.h"

/* NOLINTBEGIN(*-reserved-identifier) */
__typeof__ (brokers_hello) __real_brokers_hello, __wrap_brokers_hello;
__typeof__ (driver_held) __real_driver_held, __wrap_driver_held;
__typeof__ (tentative_read) __real_tentative_read, __wrap_tentative_read;
lookup_f __real_lookup_settle, __wrap_lookup_settle;

static bool is_planted (const char *fault)
{
    const char *planted = getenv ("PLANTED");

    return planted && strcmp (planted, fault) == 0;
}

/* The hellos carry the clocks. They are lost until this broker has known a leader for
 * two seconds. */
void __wrap_brokers_hello (journal_t *self, const note_t *note, uint64_t now)
{
    static uint64_t from;

    if (!from && self->role_leader)
        from = now + 2000;
    if (!is_planted ("late-hellos") || (from && now >= from))
        __real_brokers_hello (self, note, now);
}

/* With three voters, the leader and any follower are a quorum. */
uint64_t __wrap_driver_held (raft_driver_t *self)
{
    uint64_t held = __real_driver_held (self);

    for (size_t i = 0; is_planted ("plain-quorum") && i < self->n_peers; i++)
        if (self->peers[i].received > held)
            held = self->peers[i].received;
    return held;
}

void __wrap_tentative_read (tentative_t *self, int table, const void *key, size_t len)
{
    if (!is_planted ("early-reads"))
        __real_tentative_read (self, table, key, len);
}

int __wrap_lookup_settle (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    const int rc = __real_lookup_settle (tables, job, out, err);
    Dfs__Settle *reply = out;

    if (is_planted ("early-fsync"))
        tables->tentative->needs = 0;
    if (is_planted ("hidden-loss"))
        reply->has_committed = reply->committed = true;
    return rc;
}
/* NOLINTEND(*-reserved-identifier) */
