/* SPDX-License-Identifier: MPL-2.0 */
/* A tree that is copied again goes inside its first copy, as with cp(1). Who types a
 * command again that was stopped means to go on, and is told how. Main thread. */
#ifndef CLIENT_CLI_TRANSFER_RESUME_HINT_H
#define CLIENT_CLI_TRANSFER_RESUME_HINT_H

#include "client/lib/dfs.h"

typedef struct again_place {
    dfs_t *dfs; /* NULL: a local path */
    const char *path;
} again_place_t;

/* Says so when DIR, which is there and takes the tree SOURCE under its name, looks like
 * an earlier copy: it holds nothing but what SOURCE has, or nothing and has its name.
 * VERB is for the command that goes on with that one. */
void again_warn (const char *verb, const again_place_t *source,
                 const again_place_t *dir);
/* The first copy of SOURCE to DEST was stopped: says how to go on. */
void again_stopped (const char *verb, const char *source, const char *dest);

#endif
