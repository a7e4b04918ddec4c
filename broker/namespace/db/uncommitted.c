/* SPDX-License-Identifier: MPL-2.0 */
/* Classifies writes by their table. A write to a table that is not named here counts as
 * a change of every directory. */
#include "broker/namespace/db/uncommitted.h"

#include <stdlib.h>

#include "broker/namespace/db/state.h"
#include "common/bytes.h"
#include "common/memory.h"

#define INODES_MAX 65536

/* The marks are stored as offsets into this array, because a map holds pointers. */
static char mark_values[2 * MARK_BELOW];

unsigned uncommitted_marks (const uncommitted_t *self, uint64_t inode)
{
    const char *value = self->marks ? map_get (self->marks, inode) : NULL;

    return value ? (unsigned)(value - mark_values) : 0;
}

unsigned uncommitted_mark (uncommitted_t *self, uint64_t inode, unsigned marks)
{
    const unsigned old = uncommitted_marks (self, inode);

    if ((old | marks) == old)
        return old;
    if (!self->marks)
        self->marks = map_new (0);
    map_put (self->marks, inode, &mark_values[old | marks]);
    self->all |= map_count (self->marks) >= INODES_MAX;
    return old;
}

bool uncommitted_never_listed (int table)
{
    static const bool never[T_COUNT] = {
        [T_PAGE] = true,     [T_PAGE_REFS] = true,  [T_REAP] = true,
        [T_CHUNK] = true,    [T_INLINE] = true,     [T_INLINE_DATA] = true,
        [T_UPLOAD] = true,   [T_STAGED] = true,     [T_SESSION] = true,
        [T_REQUEST] = true,  [T_PAST_INODE] = true, [T_PAST_DENTRY] = true,
        [T_PAST_LOG] = true, [T_FREE] = true,       [T_CONDEMNED] = true,
        [T_DROP] = true,     [T_HELD] = true,       [T_LOCK] = true,
        [T_MOMENT] = true,   [T_DUE] = true,        [T_KEPT] = true,
        [T_AUDIT] = true,    [T_USAGE] = true,      [T_POLICY_BELOW] = true,
        [T_CARRIED] = true,  [T_EVENT] = true,      [T_EVENT_QUEUE] = true,
        [T_TERM] = true,     [T_HEIR] = true,
    };

    return never[table];
}

void uncommitted_note (uncommitted_t *self, int table, const void *key)
{
    if (self->all || uncommitted_never_listed (table))
        return;
    if (table != T_INODE && table != T_DENTRY && table != T_DIRSTAT) {
        self->all = true;
        return;
    }
    const uint64_t inode = get_be64 (key);
    if (uncommitted_mark (self, inode, MARK_WRITTEN) & MARK_WRITTEN)
        return;
    ARRAY_GROW (self->written, self->cap_written, self->n_written);
    self->written[self->n_written++] = inode;
}

void uncommitted_clear (uncommitted_t *self)
{
    map_destroy (&self->marks, NULL);
    free (self->written);
    *self = (uncommitted_t){0};
}
