/* SPDX-License-Identifier: MPL-2.0 */
/* Collects the properties that a copy could not keep, and prints them at its end. The
 * main thread calls these functions. */
#ifndef CLIENT_CLI_UTIL_LOSSES_H
#define CLIENT_CLI_UTIL_LOSSES_H

#include <jansson.h>

#include "client/lib/tree/tree.h"

/* The caller sets the first three members, and zeroes the others. */
typedef struct losses {
    unsigned requested, required; /* as in tree_options_t */
    bool local;                   /* the destination is a local file system */
    uint64_t counts[TREE_ROWS];
    char *first[TREE_ROWS]; /* a path that has not been printed */
} losses_t;

/* Records an event of the kind TREE_LOST. */
void losses_note (losses_t *self, const tree_event_t *event);
/* Prints one line for each lost property, sets *STATUS, and frees the paths. */
void losses_finish (losses_t *self, int *status);
json_t *losses_json (const losses_t *self);

#endif
