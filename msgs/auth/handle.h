/* SPDX-License-Identifier: MPL-2.0 */
/* Read handle: a token that any broker can check, so that readers leave nothing in the
 * log. Plain functions. */
#ifndef MSGS_AUTH_HANDLE_H
#define MSGS_AUTH_HANDLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

#define HANDLE_LEN 56

typedef struct handle {
    uint32_t user;
    uint64_t inode;
    uint64_t version;
    uint64_t expiry_ns; /* log time */
    uint64_t since;     /* log index at which it was opened */
    uint16_t term;      /* 0, or the handle_term of the only term that accepts it */
} handle_t;

/* If tentative entries are lost, the next leader uses their inode numbers and versions
 * for other files. A handle that may name them is therefore bound to its term. */
static inline uint16_t handle_term (uint64_t term)
{
    return (uint16_t)(term % UINT16_MAX + 1);
}

static inline bool handle_expired (const handle_t *handle, uint64_t log_time,
                                   uint64_t term)
{
    return handle->expiry_ns < log_time ||
           (handle->term && handle->term != handle_term (term));
}

void handle_pack (const handle_t *handle, const uint8_t hmac_key[32],
                  uint8_t out[HANDLE_LEN]);
int handle_unpack (const void *data, size_t len, const uint8_t hmac_key[32],
                   handle_t *handle, dfs_error_t *err);

#endif
