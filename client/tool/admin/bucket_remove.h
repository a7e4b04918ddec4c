/* SPDX-License-Identifier: MPL-2.0 */
/* Deletes trees and versions in buckets with settings, where the brokers have no single
 * operation for that. The work is done in batches of bounded size, and can be repeated
 * after an interruption. Any thread may call these functions. */
#ifndef CLIENT_TOOL_ADMIN_BUCKET_REMOVE_H
#define CLIENT_TOOL_ADMIN_BUCKET_REMOVE_H

#include "client/tool/admin/buckets.h"

typedef struct remover {
    dfs_t *dfs;
    /* remover_tree also deletes the versions. A current file then is newer than the
     * removal, and stays. */
    bool purge;
    bool bypass; /* as in dfs_removal_t */
    /* Receives each failure, after which the work continues. */
    void (*failed) (const char *path, const dfs_error_t *err, void *arg);
    void *arg;
    uint64_t deleted, failures; /* counts the deleted versions, and the failures */
} remover_t;

/* Returns true if ERR refuses a recursive removal because of a bucket. */
bool remover_is_needed (const dfs_error_t *err);
/* Deletes PATH and everything below it, name by name. */
void remover_tree (remover_t *self, const char *path);
/* Permanently deletes the versions that bucket_versions lists. A key that keeps a
 * version also keeps its newest delete marker, so that it stays deleted. */
void remover_versions (remover_t *self, const bucket_path_t *at, bool recursive);
/* Calls remover_versions if PATH is in a bucket with versioning. */
void remover_purge (remover_t *self, const char *path, bool recursive);

#endif
