/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the S3 headers, the tags and the ETag of a file true to its content, whichever
 * interface changes it. The functions change records only in memory. */
#ifndef BROKER_NAMESPACE_RECORDS_OBJECT_HEADERS_H
#define BROKER_NAMESPACE_RECORDS_OBJECT_HEADERS_H

#include "broker/namespace/records/xattrs.h"

/* Removes the description of the old content from REC, which gets new content and then
 * the attributes SET (or NULL). APPENDS means that no old byte changes. */
int object_headers_renew (op_t *op, const Dfs__OpSetattr *set, bool appends,
                          Dfs__RecInode *rec, dfs_error_t *err);
/* Returns the serial of inode ID. Files with equal versions and serials have equal
 * content, so gateways derive an ETag from the two. */
uint64_t object_headers_serial (uint64_t id, const Dfs__RecInode *rec);
/* Stores that serial in REC. A restore calls it before it sets `restored`. */
void object_headers_restore (const op_t *op, uint64_t id, Dfs__RecInode *rec);

#endif
