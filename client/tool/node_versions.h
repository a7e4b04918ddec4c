/* SPDX-License-Identifier: MPL-2.0 */
/* Which version of dfs each node runs, and the level of the cluster's format, for the
 * verbs that show them. Main thread. */
#ifndef CLIENT_TOOL_NODE_VERSIONS_H
#define CLIENT_TOOL_NODE_VERSIONS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "client/lib/dfs.h"

typedef struct program {
    char node[64];
    char version[24]; /* "": not heard yet */
    uint32_t level;
    bool broker;
    char cipher[24]; /* workers: as in dfs_program_t */
    uint64_t bytes_sealed;
} program_t;

typedef struct programs {
    dfs_level_t level;
    program_t *all;
    size_t n;
} programs_t;

/* Asks the brokers. */
int programs_ask (dfs_t *dfs, programs_t *self, dfs_error_t *err);
/* Likewise, and gives nodes that have just been started some seconds to be heard. */
int programs_hear (dfs_t *dfs, programs_t *self, dfs_error_t *err);
void programs_clear (programs_t *self);
/* The version of the most nodes: NULL when none was heard. */
const char *programs_usual (const programs_t *self);
/* By which cipher chunk bytes travel between programs of today; "mixed" when workers
 * differ. */
const char *programs_cipher (const programs_t *self);
/* Prints the level, who runs what, and how chunk bytes travel. */
void programs_print (const programs_t *self);
/* Puts the same into STATUS, the object of status --json. */
void programs_put (const programs_t *self, json_t *status);

#endif
