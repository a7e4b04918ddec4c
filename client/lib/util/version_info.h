/* SPDX-License-Identifier: MPL-2.0 */
/* Converts versions and locks between the protocol messages and the public structs. The
 * functions keep no state, so any thread may call them. */
#ifndef CLIENT_LIB_UTIL_VERSION_INFO_H
#define CLIENT_LIB_UTIL_VERSION_INFO_H

#include "client/lib/dfs_bucket.h"
#include "msgs/entry.pb-c.h"

void version_info_of_attr (const Dfs__Attr *attr, dfs_version_info_t *out);
/* Describes the version that an operation has created or deleted. The lock and the
 * expiry are known only if RESULT has the attributes of that version. */
void version_info_of_result (const Dfs__OpResult *result, dfs_version_info_t *out);
void version_lock_describe (const dfs_object_lock_t *lock, Dfs__ObjectLock *out);

#endif
