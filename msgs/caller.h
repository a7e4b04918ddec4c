/* SPDX-License-Identifier: MPL-2.0 */
/* Describes the local user for whom a mount acts. */
#ifndef MSGS_CALLER_H
#define MSGS_CALLER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CALLER_GIDS_MAX 1024 /* a request omits further groups */

typedef struct local_user {
    uint32_t uid;
    bool author_only, copies; /* as in Request */
} local_user_t;

/* The groups of that user. They are valid only during a rename or a hard link. */
typedef struct local_groups {
    const uint32_t *gids;
    size_t n;
} local_groups_t;

/* The bits of Attr.caller_access. They equal the DFS_CALLER_ constants of libdfs. */
enum {
    CALLER_STAT = 1,
    CALLER_READ = 2,
    CALLER_CHANGE = 4,
    CALLER_NAMES = 8,
    CALLER_BOUNDARY = 16,
};

#endif
