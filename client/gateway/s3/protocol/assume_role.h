/* SPDX-License-Identifier: MPL-2.0 */
/* Converts the parameters of AssumeRole to a session token. The module has no state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_ASSUME_ROLE_H
#define CLIENT_GATEWAY_S3_PROTOCOL_ASSUME_ROLE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

typedef struct assume_role {
    char *access;     /* the ID of the parent key */
    uint32_t key;     /* its number */
    const char *root; /* the directory of the buckets */
    uint64_t now;     /* seconds since 1970 */
    bool rules;       /* as in iam_policy_t */
    /* The results. The caller frees TOKEN, also after an error. */
    uint64_t expires;
    char *token;
} assume_role_t;

/* Reads the URL-encoded FORM. Returns NULL, or an error code of STS and its message. */
const char *assume_role_read (assume_role_t *self, const char *form, dfs_error_t *err);

#endif
