/* SPDX-License-Identifier: MPL-2.0 */
/* An inode, its directory entries and its locks share one slot. */
#include "broker/namespace/db/tentative.h"

#include "broker/namespace/db/state.h"
#include "common/bytes.h"

static void depend_on (tentative_t *self, uint64_t index)
{
    if (index <= self->needs || index <= self->settled)
        return;
    if (self->session && self->owners[index % TENTATIVE_ENTRIES] == self->session)
        self->saw_own = true;
    else
        self->needs = index;
}

uint64_t tentative_committed (const tentative_t *self, uint64_t applied)
{
    const uint64_t settled = self->settled;

    if (settled >= self->last)
        return applied;
    return settled < self->first ? self->first - 1 : settled;
}

void tentative_begin_lookup (tentative_t *self, uint64_t session)
{
    self->session = session;
    self->needs = 0;
    self->saw_own = false;
    depend_on (self, self->global);
}

void tentative_begin_entry (tentative_t *self, uint64_t session, uint64_t index)
{
    tentative_begin_lookup (self, session);
    if (index > self->last + 1)
        self->first = index;
    self->last = index;
    self->owners[index % TENTATIVE_ENTRIES] = session;
}

/* An entry that depends on another session's entry would reveal it indirectly. */
void tentative_end_entry (tentative_t *self, bool early)
{
    if (early && !self->needs)
        return;
    self->owners[self->last % TENTATIVE_ENTRIES] = 0;
    self->needs = self->last;
}

static bool is_keyed_by_inode (int table)
{
    return table == T_INODE || table == T_DENTRY || table == T_LOCK;
}

static uint64_t *slot_of (tentative_t *self, const void *key)
{
    return &self->written[map_hash (get_be64 (key)) % TENTATIVE_SLOTS];
}

void tentative_read (tentative_t *self, int table, const void *key, size_t len)
{
    if (!is_keyed_by_inode (table))
        return;
    if (len < sizeof (uint64_t))
        tentative_read_all (self);
    else
        depend_on (self, *slot_of (self, key));
}

/* A write replaces the index in its slot, so it must inherit that dependency. Content
 * and history are reached only through an inode, and the totals are exempt. */
void tentative_write (tentative_t *self, int table, const void *key, size_t len)
{
    tentative_read (self, table, key, len);
    if (is_keyed_by_inode (table))
        *slot_of (self, key) = self->last;
    else if (table != T_DIRSTAT && !uncommitted_never_listed (table))
        tentative_write_all (self);
}

void tentative_read_all (tentative_t *self)
{
    for (uint64_t i = self->last;
         i >= self->first && i > self->needs && i > self->settled; i--)
        depend_on (self, i);
}

void tentative_write_all (tentative_t *self)
{
    self->global = self->last;
}
