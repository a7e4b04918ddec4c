/* SPDX-License-Identifier: MPL-2.0 */
/* A tree that is copied again goes inside its first copy, as with cp(1). Who types a
 * command again that was stopped means to go on, and is told how. Main thread. */
#ifndef CLIENT_CLI_TRANSFER_RESUME_HINT_H
#define CLIENT_CLI_TRANSFER_RESUME_HINT_H

#include "client/lib/dfs.h"

typedef struct resume_hint_location {
    dfs_t *dfs; /* NULL: a local path */
    const char *path;
} resume_hint_location_t;

/* Says so when DIR, which is there and takes the tree SOURCE under its name, looks like
 * an earlier copy: it holds nothing but what SOURCE has, or nothing and has its name.
 * VERB is for the command that goes on with that one. */
void resume_hint_if_repeated (const char *verb, const resume_hint_location_t *source,
                 const resume_hint_location_t *dir);
/* The first copy of SOURCE to DEST was stopped: says how to go on. */
void resume_hint_after_stop (const char *verb, const char *source, const char *dest);

#endif
