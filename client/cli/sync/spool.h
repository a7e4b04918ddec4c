/* SPDX-License-Identifier: MPL-2.0 */
/* A list of directory entries in an unnamed temporary file, so that memory does not
 * grow with the size of a tree. One thread at a time writes a spool and then reads it.
 * An I/O error ends the program, because a truncated list would look like deleted
 * files. */
#ifndef CLIENT_CLI_SYNC_SPOOL_H
#define CLIENT_CLI_SYNC_SPOOL_H

#include <stdio.h>

#include "client/link/planner/tree_entry.h"
#include "msgs/path.h"

/* A zeroed spool is empty. */
typedef struct spool {
    FILE *file;
    uint64_t count, bytes; /* the number of entries, and the sum of their sizes */
    uint64_t unread;
    tree_entry_t entry;
    char *path, *target; /* buffers for ENTRY */
    size_t path_cap, target_cap;
} spool_t;

void spool_add (spool_t *self, const tree_entry_t *entry);
/* These return the first and the next entry, or NULL at the end. The entry is valid
 * until the next call. */
const tree_entry_t *spool_first (spool_t *self);
const tree_entry_t *spool_next (spool_t *self);
void spool_clear (spool_t *self);

/* Creates an unnamed temporary file. */
FILE *spool_create_file (void);
/* Reports that a temporary file has failed with errno, and ends the program. */
void spool_exit_failed (void) __attribute__ ((noreturn));

#endif
