/* SPDX-License-Identifier: MPL-2.0 */
/* Writes, truncates, copies and reopens files at random, and compares them with plain
 * arrays. A seed always produces the same operations. The model works with a fake or a
 * real cluster, and aborts the program at the first difference. */
#ifndef T_UNIT_CLIENT_LIB_LIB_MODEL_H
#define T_UNIT_CLIENT_LIB_LIB_MODEL_H

#include "client/lib/dfs.h"

typedef struct model {
    dfs_t *dfs;
    const char *prefix;                          /* of the files' paths */
    void (*before) (void *arg, uint64_t choice); /* optional per-step hook */
    void *arg;
} model_t;

void model_run (const model_t *model, uint64_t seed, int steps);

#endif
