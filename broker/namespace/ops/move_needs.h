/* SPDX-License-Identifier: MPL-2.0 */
/* What a move requires of its client, and the refusals that tell the client so. */
#ifndef BROKER_NAMESPACE_OPS_MOVE_NEEDS_H
#define BROKER_NAMESPACE_OPS_MOVE_NEEDS_H

#include <stdbool.h>

#include "common/error.h"

enum { SHOWN_SIZE = 120 };

/* The order is that of the alternatives in REASON_MOVE_LOSES. */
enum loss {
    LOSS_PRIVATE,
    LOSS_MODES,
    LOSS_OWNER,
    LOSS_GROUP,
    LOSS_SHARES,
    LOSS_PUBLIC,
    LOSS_QUOTA,
    LOSS_KEY,
    LOSS_LOCK,
    LOSS_BUCKET,
    LOSS_PROGRAM_KEY,
    LOSS_REMOTE,
    LOSS_UNKNOWN,
};

/* A client that meets one need also meets those before it. */
enum need {
    NEED_NOTHING,
    NEED_SPLIT,
    NEED_RENAMES,
    NEED_CLIENT,
    NEED_POLICY,
    NEED_GUARD
};

/* The highest need so far, and the first inode that has it. */
typedef struct unmet {
    enum need need;
    enum loss loss;
    char name[SHOWN_SIZE];
} unmet_t;

/* Returns the refusal that names FOUND, or 0 if any program may copy the tree. BY_NAMES
 * says that the client has asked to move name by name, and DROPS_KEY that the source is
 * a key root. */
int move_needs_refuse (const unmet_t *found, bool by_names, bool drops_key,
                       dfs_error_t *err);

#endif
