/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the XML documents for versioning, object lock and lifecycle rules. The module
 * has no state.
 *
 * Each reader returns NULL, or the kind of failure. ERR then names the element, and the
 * output must not be used. A reader sets only the members that its document describes,
 * and expects them to be zero. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_BUCKET_DOCUMENTS_H
#define CLIENT_GATEWAY_S3_PROTOCOL_BUCKET_DOCUMENTS_H

#include "client/gateway/s3/protocol/failure.h"
#include "client/lib/dfs_bucket.h"

/* A VersioningConfiguration without a Status leaves DFS_VERSIONING_OFF. */
const failure_t *documents_read_versioning (const char *text, size_t len,
                                            dfs_bucket_t *out, dfs_error_t *err);
const failure_t *documents_read_object_lock (const char *text, size_t len,
                                             dfs_bucket_t *out, dfs_error_t *err);
/* Gives each rule an ID. The brokers check whether the values of a rule fit together.
 * The caller frees the rules with dfs_bucket_clear, also after a failure. */
const failure_t *documents_read_lifecycle (const char *text, size_t len,
                                           dfs_bucket_t *out, dfs_error_t *err);
/* An empty Retention leaves DFS_RETENTION_NONE. */
const failure_t *documents_read_retention (const char *text, size_t len,
                                           dfs_object_lock_t *out, dfs_error_t *err);
const failure_t *documents_read_legal_hold (const char *text, size_t len,
                                            dfs_object_lock_t *out, dfs_error_t *err);

/* Returns "GOVERNANCE" or "COMPLIANCE". */
const char *documents_mode_name (enum dfs_retention_mode mode);
/* Returns DFS_RETENTION_NONE for any other NAME. */
enum dfs_retention_mode documents_mode (const char *name);
/* Parses the end of a retention. It keeps only the milliseconds that replies show, so
 * that a client does not shorten a retention by sending its date back. */
bool documents_retain_until (const char *text, uint64_t *ns);

#endif
