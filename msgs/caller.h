/* SPDX-License-Identifier: MPL-2.0 */
/* Describes the local user for whom a mount acts. */
#ifndef MSGS_CALLER_H
#define MSGS_CALLER_H

#include <stdbool.h>
#include <stdint.h>

typedef struct local_user {
    uint32_t uid;
    bool author_only; /* as in Request */
} local_user_t;

/* The bits of Attr.caller_access. They equal the DFS_CALLER_ constants of libdfs. */
enum {
    CALLER_STAT = 1,
    CALLER_READ = 2,
    CALLER_CHANGE = 4,
    CALLER_NAMES = 8,
    CALLER_BOUNDARY = 16,
};

#endif
