/* SPDX-License-Identifier: MPL-2.0 */
/* Reads a broker's log for a recovery, without changing it. The function runs on the
 * calling thread. It may fail if a running broker writes to the log meanwhile. */
#ifndef BROKER_JOURNAL_ENGINE_OFFLINE_H
#define BROKER_JOURNAL_ENGINE_OFFLINE_H

#include "broker/journal/journal.h"

typedef struct journal_tail {
    uint64_t index, term;                        /* of the last entry */
    char voters[JOURNAL_MEMBERS * JOURNAL_NAME]; /* each name follows a comma */
    /* The broker's own ID if it has lost entries. VOTERS then omits it, so that a
     * recovery does not count it toward a quorum. */
    uint64_t incomplete;
} journal_tail_t;

typedef int journal_visit_f (const journal_entry_t *entry, void *arg, dfs_error_t *err);

/* Describes the log in the data directory DIR, whose namespace is at the index APPLIED.
 * Calls VISIT, unless it is NULL, for every later entry, whether committed or not. A
 * damaged log ends at the last entry that a repair would keep. */
int journal_read_tail (const char *dir, uint64_t applied, journal_visit_f *visit,
                       void *arg, journal_tail_t *out, dfs_error_t *err);

/* Checks the journal in DIR against a namespace at the entry APPLIED of TERM, and also
 * the ARCHIVED segments if requested. Returns 1 and describes the damage in ERR if the
 * broker can repair it, or an error if the broker could not start. */
int journal_verify (const char *dir, uint64_t applied, uint64_t term, bool archived,
                    dfs_error_t *err);

/* Returns true if the last committed membership in DIR has only this broker. Returns
 * false if it cannot be read. */
bool journal_is_sole_member (const char *dir);

#endif
