/* SPDX-License-Identifier: MPL-2.0 */
/* Records which file each download link serves, and follows that file through renames
 * and the saves of editors. The functions run on the thread that owns the view. */
#ifndef BROKER_NAMESPACE_RECORDS_FILE_LINK_H
#define BROKER_NAMESPACE_RECORDS_FILE_LINK_H

#include "broker/namespace/records/dentry.h"

/* Reads the record of the link whose key is ID. Returns 1, 0 or a negative code. */
int file_link_read (view_t *view, arena_t *arena, uint32_t id, Dfs__RecFileLink **out,
                    dfs_error_t *err);
int file_link_add (op_t *op, uint32_t id, const place_t *file, dfs_error_t *err);
/* Stores the totals of an upload link, whose record has no inode. */
int file_link_write (op_t *op, uint32_t id, const Dfs__RecFileLink *link,
                     dfs_error_t *err);
/* Deletes the record of ID, if there is one. */
int file_link_remove (op_t *op, uint32_t id, dfs_error_t *err);
/* Call this function before the name AT is removed or replaced. */
int file_link_note_leaving (op_t *op, place_t at, dfs_error_t *err);
/* Call this function after the name AT was created, or has REPLACED another. */
int file_link_note_arrival (op_t *op, place_t at, bool replaced, dfs_error_t *err);

#endif
