/* SPDX-License-Identifier: MPL-2.0 */
/* Validates the lifecycle rules of a bucket. The module has no state. */
#ifndef MSGS_LIFECYCLE_H
#define MSGS_LIFECYCLE_H

#include "common/error.h"
#include "common/units.h"
#include "msgs/entry.pb-c.h"

#define LIFECYCLE_DAY_NS (24 * 3600 * SEC)

enum {
    LIFECYCLE_RULES_MAX = 100,
    LIFECYCLE_ID_MAX = 255,
    LIFECYCLE_TAGS_MAX = 10,
    LIFECYCLE_NEWER_MAX = 100,
    LIFECYCLE_BYTES_MAX = 64 * 1024, /* of all rules, packed */
};

/* Returns 0, or DFS_EINVAL with a text that names the rule and the S3 element. */
int lifecycle_check (const Dfs__Lifecycle *lifecycle, dfs_error_t *err);

#endif
