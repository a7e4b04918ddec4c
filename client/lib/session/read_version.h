/* SPDX-License-Identifier: MPL-2.0 */
/* Adds the version that a handle reads (dfs_read_at) to its requests, and checks that
 * the broker has honored it. A broker without history would ignore the version, and
 * reply with the current state. These are plain functions. */
#ifndef CLIENT_LIB_SESSION_READ_VERSION_H
#define CLIENT_LIB_SESSION_READ_VERSION_H

#include "common/error.h"
#include "msgs/control.pb-c.h"

/* ENV asks of version AT, if it is a question that has such a thing: returns AT, else
 * 0. */
uint64_t read_version_apply (Dfs__Envelope *env, uint64_t at);
/* DFS_EVERSION when ENV, which answers a question of version AT, is about now. */
int read_version_check (const Dfs__Envelope *env, uint64_t at, dfs_error_t *err);

#endif
