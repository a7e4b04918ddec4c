/* SPDX-License-Identifier: MPL-2.0 */
/* Adds the version that a handle reads (dfs_read_at) to its requests, and checks that
 * the broker has honored it. A broker without history would ignore the version, and
 * reply with the current state. These are plain functions. */
#ifndef CLIENT_LIB_SESSION_READ_VERSION_H
#define CLIENT_LIB_SESSION_READ_VERSION_H

#include "common/error.h"
#include "msgs/control.pb-c.h"

/* Makes the request ENV read version AT. Returns AT, or 0 if this type of request
 * cannot name a version. */
uint64_t read_version_apply (Dfs__Envelope *env, uint64_t at);
/* Returns DFS_EVERSION if ENV, the reply to a request for version AT, describes another
 * version. */
int read_version_check (const Dfs__Envelope *env, uint64_t at, dfs_error_t *err);

#endif
