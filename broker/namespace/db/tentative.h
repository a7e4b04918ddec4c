/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the tentative entries on which a lookup or an operation depends. Its reply must
 * wait until they are settled, unless they are early entries of its own session
 * (doc/design/early-replies.md). The table layer reports every read and write, so no
 * operation needs code of its own. A wrong guess only makes a reply wait.
 *
 * The storage thread owns the record. Other threads may raise `settled`. */
#ifndef BROKER_NAMESPACE_DB_TENTATIVE_H
#define BROKER_NAMESPACE_DB_TENTATIVE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { TENTATIVE_ENTRIES = 4096, TENTATIVE_SLOTS = 8192 };

/* All zeros means that no entry was ever tentative. Unless noted, the members are log
 * indexes. */
typedef struct tentative {
    uint64_t first, last;         /* the latest unbroken run of tentative entries */
    atomic_uint_fast64_t settled; /* the last tentative entry that has settled */
    uint64_t session;             /* the session whose work is being observed */
    uint64_t needs;               /* the last entry on which that work depends */
    bool saw_own;                 /* it has read an early entry of its session */
    uint64_t global;              /* the last write that may affect any inode */
    uint64_t written[TENTATIVE_SLOTS];  /* the last write, by the hash of an inode */
    uint64_t owners[TENTATIVE_ENTRIES]; /* the session that may see each entry, or 0 */
} tentative_t;

/* Returns true if the namespace contains an unsettled entry. SELF may be NULL. */
static inline bool tentative_any (const tentative_t *self)
{
    return self && self->last > self->settled;
}

/* Returns the last entry that cannot be lost, if the namespace has reached APPLIED. */
uint64_t tentative_committed (const tentative_t *self, uint64_t applied);

/* Starts to observe a lookup of SESSION. */
void tentative_begin_lookup (tentative_t *self, uint64_t session);
/* Enclose the operation of the entry INDEX. Only an EARLY one is visible to SESSION. */
void tentative_begin_entry (tentative_t *self, uint64_t session, uint64_t index);
void tentative_end_entry (tentative_t *self, bool early);

void tentative_read (tentative_t *self, int table, const void *key, size_t len);
void tentative_write (tentative_t *self, int table, const void *key, size_t len);
/* These report a read that may have seen any entry, and a write that any read may see.
 */
void tentative_read_all (tentative_t *self);
void tentative_write_all (tentative_t *self);

#endif
