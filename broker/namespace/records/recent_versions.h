/* SPDX-License-Identifier: MPL-2.0 */
/* Remembers the object versions that recent log entries have changed, so that a mirror
 * need not list a bucket again. It uses a second record of recent_changes.h, in which a
 * row has the bucket, the key and the number of a version. The storage thread owns it.
 */
#ifndef BROKER_NAMESPACE_RECORDS_RECENT_VERSIONS_H
#define BROKER_NAMESPACE_RECORDS_RECENT_VERSIONS_H

#include "broker/namespace/records/recent_changes.h"

/* The number in a row which says that any version of the bucket may have changed. */
#define RECENT_VERSION_ANY UINT64_MAX

/* Records that OP adds, changes or removes REC, if that is a file in a tracked bucket.
 */
void recent_versions_note (op_t *op, const Dfs__RecInode *rec);
/* Records that any version of BUCKET may have changed. */
void recent_versions_note_all (op_t *op, uint64_t bucket);

#endif
