/* SPDX-License-Identifier: MPL-2.0 */
/* Guards the mode bits that lend the privileges of a stored uid or gid to other users
 * of a mount: the set-ID bits of a file, and the access of the group and others to a
 * device. Only a principal who may store owners can grant these bits. The functions
 * change records only in memory, and only from FEATURE_SETID_RULES on. They run on the
 * thread that owns the view. */
#ifndef BROKER_NAMESPACE_RECORDS_SETID_H
#define BROKER_NAMESPACE_RECORDS_SETID_H

#include "broker/namespace/db/state.h"

/* Clears the guarded bits of REC. */
void setid_revoke (const op_t *op, Dfs__RecInode *rec);
/* Clears the guarded bits of REC, which OP changes, unless its user may grant them. */
void setid_restrict (const op_t *op, Dfs__RecInode *rec);
/* Returns DFS_EPERM if MODE adds a bit to REC that the user of OP may not grant. */
int setid_check_mode (const op_t *op, const Dfs__RecInode *rec, uint32_t mode,
                      dfs_error_t *err);
/* Clears the bits that chown(2) and an unprivileged write(2) clear. */
void setid_clear_executable (const op_t *op, Dfs__RecInode *rec);
/* Returns the mode of REC for a reply. The lower format levels store every bit, so the
 * reply omits those that the author of REC may not grant. */
uint32_t setid_visible_mode (const view_t *view, const Dfs__RecInode *rec);

#endif
