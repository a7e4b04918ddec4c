/* SPDX-License-Identifier: MPL-2.0 */
/* The names of events, and the reader of a NotificationConfiguration. The module has no
 * state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_NOTIFICATION_H
#define CLIENT_GATEWAY_S3_PROTOCOL_NOTIFICATION_H

#include "client/gateway/s3/protocol/failure.h"
#include "client/lib/dfs_bucket.h"

enum {
    NOTIFICATION_RULES_MAX = 100,
    /* These bits are stored, so that a client reads back the names that it has sent. */
    NOTIFICATION_ANY_CREATED = 64,
    NOTIFICATION_ANY_REMOVED = 128,
    NOTIFICATION_ACCESSED = 256, /* mc asks for it by default, but it never occurs */
};

/* Returns the bits of the event NAME, or 0 if dfs does not implement it. */
uint32_t notification_kinds (const char *name);
/* Removes the bits of one event from *KINDS, and returns its name or NULL. */
const char *notification_next_name (uint32_t *kinds);
/* Returns the literal text of a prefix or suffix, which the caller frees. As in MinIO,
 * its open end may have a star. Returns NULL if it has another star. */
char *notification_filter (const char *text, bool is_prefix);
/* Works like the readers in bucket_documents.h. The brokers check the targets. The
 * caller frees the rules with dfs_bucket_clear, also after a failure. */
const failure_t *notification_read (const char *text, size_t len, dfs_bucket_t *out,
                                    dfs_error_t *err);

#endif
