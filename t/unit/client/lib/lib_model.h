/* SPDX-License-Identifier: MPL-2.0 */
/* Files that are written, cut, copied and opened again at random, against plain arrays:
 * what a seed does is the same each time. For any cluster; ends the program when they
 * differ. */
#ifndef T_UNIT_CLIENT_LIB_LIB_MODEL_H
#define T_UNIT_CLIENT_LIB_LIB_MODEL_H

#include "client/lib/dfs.h"

typedef struct model {
    dfs_t *dfs;
    const char *prefix;                          /* of their paths */
    void (*before) (void *arg, uint64_t choice); /* each step; may be NULL */
    void *arg;
} model_t;

void model_run (const model_t *model, uint64_t seed, int steps);

#endif
