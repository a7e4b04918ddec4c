/* SPDX-License-Identifier: MPL-2.0 */
/* Reads a broker's log for a recovery, without changing it. The function runs on the
 * calling thread. It may fail if a running broker writes to the log meanwhile. */
#ifndef BROKER_JOURNAL_ENGINE_OFFLINE_H
#define BROKER_JOURNAL_ENGINE_OFFLINE_H

#include "broker/journal/journal.h"

typedef struct journal_tail {
    uint64_t index, term;                        /* of the last entry */
    char voters[JOURNAL_MEMBERS * JOURNAL_NAME]; /* each name follows a comma */
} journal_tail_t;

typedef int journal_visit_f (const journal_entry_t *entry, void *arg, dfs_error_t *err);

/* Describes the log in the data directory DIR, whose namespace is at the index APPLIED.
 * Calls VISIT, unless it is NULL, for every later entry, whether committed or not. */
int journal_read_tail (const char *dir, uint64_t applied, journal_visit_f *visit,
                       void *arg, journal_tail_t *out, dfs_error_t *err);

#endif
