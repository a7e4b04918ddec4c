/* SPDX-License-Identifier: MPL-2.0 */
/* Files with several names that a restore has made: the next name of one leads to the
 * same file. The rows stay until the restore has ended. */
#ifndef BROKER_NAMESPACE_RESTORE_RESTORE_LINKS_H
#define BROKER_NAMESPACE_RESTORE_RESTORE_LINKS_H

#include "broker/namespace/db/state.h"

/* REC has several names, or had them: `nlink` of the past is that of its end. */
bool restore_links_possible (const Dfs__RecInode *rec);
/* The restore of tree ROOT has made *ID of inode SOURCE: 1, 0, negative. */
int restore_links_find (op_t *op, uint64_t root, uint64_t source, uint64_t *id,
                        dfs_error_t *err);
int restore_links_add (op_t *op, uint64_t root, uint64_t source, uint64_t id,
                       dfs_error_t *err);
/* Nobody goes on with tree ROOT: its rows go, by a job. */
int restore_links_release (op_t *op, uint64_t root, dfs_error_t *err);
/* 1: that is all. */
int restore_links_step (op_t *op, const Dfs__RecJob *job, dfs_error_t *err);

#endif
