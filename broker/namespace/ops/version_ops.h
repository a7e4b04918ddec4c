/* SPDX-License-Identifier: MPL-2.0 */
/* The operations on tracked buckets and object versions. They run on the storage
 * thread, and return like those of ops.h. */
#ifndef BROKER_NAMESPACE_OPS_VERSION_OPS_H
#define BROKER_NAMESPACE_OPS_VERSION_OPS_H

#include "broker/namespace/versions/version_save.h"

int op_bucket (op_t *op, const Dfs__OpBucket *request, dfs_error_t *err);
int op_version_delete (op_t *op, const Dfs__OpVersionDelete *request, dfs_error_t *err);
int op_object_lock (op_t *op, const Dfs__OpObjectLock *request, dfs_error_t *err);
int op_expire (op_t *op, const Dfs__OpExpire *request, dfs_error_t *err);

/* The following functions check no permission, and one entry may call them repeatedly.
 * A refusal has changed nothing. */

/* Deletes VERSION of KEY unless it is locked, and promotes the next version. */
int version_delete (op_t *op, const version_key_t *key, const version_t *version,
                    bool bypass, dfs_error_t *err);
/* Deletes KEY as an S3 request without a version ID does, with its implicit
 * directories. A versioned bucket gets a marker. */
int version_unlink (op_t *op, const version_key_t *key, dfs_error_t *err);

#endif
