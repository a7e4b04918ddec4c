/* SPDX-License-Identifier: MPL-2.0 */
/* Checks an erasure before the leader proposes it, on the reader thread. Below
 * FEATURE_ERASE_MOVED, the job would also erase files that were moved away from the
 * path and deleted elsewhere, so the leader refuses the request if there is such a
 * file. */
#ifndef BROKER_NAMESPACE_QUERY_ERASE_CHECK_H
#define BROKER_NAMESPACE_QUERY_ERASE_CHECK_H

#include "broker/namespace/namespace.h"
#include "msgs/path.h"

typedef struct erase_level {
    uint64_t dir;
    uint64_t
        until; /* the name's dentries that ended up to here remain; 0: it is done */
    uint16_t offset, len; /* of the visited name in NAMES */
} erase_level_t;

typedef struct erase_check {
    where_t where;
    uint32_t user;
    uint64_t up_to; /* UINT64_MAX: no limit */
    dfs_error_t err;
    /* The position of the walk, which is zero at the start. */
    size_t depth;
    erase_level_t levels[PATH_MAX_LEN / 2 + 1];
    char names[PATH_MAX_LEN + NAME_MAX_LEN];
} erase_check_t;

/* Examines at most MAX records. Returns 1 if the caller must call again, 0 if the
 * erasure may be proposed, or the code of CHECK->err. */
int erase_check_step (namespace_reader_t *reader, erase_check_t *check, size_t max);

#endif
