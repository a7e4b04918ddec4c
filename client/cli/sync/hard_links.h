/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the files with several names during a sync. The first name of a source file is
 * copied, and its other names become links to that copy. The table is in a temporary
 * file, because a tree of backups can have millions of such files. The main thread
 * calls all functions. */
#ifndef CLIENT_CLI_SYNC_HARD_LINKS_H
#define CLIENT_CLI_SYNC_HARD_LINKS_H

#include "client/cli/sync/spool.h"

/* The caller zeroes the struct, and sets NAMES before the first call. */
typedef struct hard_links {
    uint64_t names; /* the entries of both trees whose files have several names */
    FILE *file;
    uint64_t path_bytes;
} hard_links_t;

/* Records FROM as the first name of its file. KEPT is the destination's file that stays
 * under this name, or NULL if the plan copies FROM. */
void hard_links_add (hard_links_t *self, const tree_entry_t *from,
                     const tree_entry_t *kept);
/* Returns the first name of the file FROM, which the caller frees, or NULL. *LINKED
 * says whether TO, which may be NULL, is the file that stays under that name. */
char *hard_links_first (hard_links_t *self, const tree_entry_t *from,
                        const tree_entry_t *to, bool *linked);
/* Reserves the destination's file TO for one source file. Returns false if another one
 * has reserved it. */
bool hard_links_reserve (hard_links_t *self, const tree_entry_t *to);
/* Notes that the copy of PATH has succeeded. */
void hard_links_copied (hard_links_t *self, const char *path);
/* Returns true if the first name PATH has the content of its source. */
bool hard_links_is_current (hard_links_t *self, const char *path);
void hard_links_clear (hard_links_t *self);

#endif
