/* SPDX-License-Identifier: MPL-2.0 */
/* Defines the rules for the mode, owner, group and links of a file that is created or
 * replaced. All operations use these functions, so every interface follows the same
 * rules. The functions run on the storage thread and change records only in memory.
 * Below format level 3, only OpMake inherits the group, and no rule for replacement
 * applies.
 *
 * - A new inode belongs to the user who creates it. In a set-group-ID directory it gets
 *   that directory's group, and a new directory gets the bit as well.
 * - A new inode gets the default ACL of its directory, unless it brings its own ACL.
 * - A replaced file keeps its owner, group and ACL. It keeps its mode unless the
 * request sets one, but it loses the set-user-ID and set-group-ID bits.
 * - A set-ID bit in an upload or a copy never applies to an inherited owner or group.
 * - A replacement changes one name. The other hard links keep the old content. */
#ifndef BROKER_NAMESPACE_OPS_INHERIT_H
#define BROKER_NAMESPACE_OPS_INHERIT_H

#include "broker/namespace/records/dentry.h"

enum { DEFAULT_UMASK = 022 }; /* of a request without a mode */

/* Sets the mode of REC in memory. For a directory, SETUID says that the bit 04000 is
 * the set-user-ID bit and not the marker DIR_IMPLICIT. */
void inherit_set_mode (Dfs__RecInode *rec, uint32_t mode, bool setuid);
/* Sets the group of REC in memory, for a user who may not store owners. */
void inherit_set_group (Dfs__RecInode *rec, uint32_t gid);
/* Gives the new record REC the group of DIR, if DIR has the set-group-ID bit. */
void inherit_group (const op_t *op, const Dfs__RecInode *dir, Dfs__RecInode *rec);
/* Applies the default ACL of DIR to the new record REC. MASKED_BITS is as in OpMake. */
int inherit_acl (op_t *op, const Dfs__RecInode *dir, uint32_t masked_bits,
                 Dfs__RecInode *rec, dfs_error_t *err);
/* Applies the rules to the new record REC, which gets the name AT. */
int inherit_from_directory (op_t *op, place_t *at, uint32_t masked_bits,
                            Dfs__RecInode *rec, dfs_error_t *err);
/* Gives REC, which takes the place of the regular file OLD, that file's owner and
 * group, and with KEEP_MODE its mode. REC may be OLD. */
int inherit_from_replaced (op_t *op, const Dfs__RecInode *old, bool keep_mode,
                           Dfs__RecInode *rec, dfs_error_t *err);
/* Returns true if a replacement of OLD through the name AT needs a new inode. */
bool inherit_breaks_link (const op_t *op, const place_t *at, const Dfs__RecInode *old);
/* Returns 1 if enforced modes make the replaced file OLD keep its mode instead of
 * getting MODE, 0 or a negative code. */
int inherit_keeps_mode (op_t *op, const Dfs__RecInode *old, uint32_t mode,
                        dfs_error_t *err);
/* An editor saves by putting the new file REC at the name AT, and copies the mode. An
 * ordinary user cannot copy the group, so under enforced modes REC gets the group of
 * the file that has, or has just left, that name. REC is new unless RENAMED. */
int inherit_group_of_name (op_t *op, const place_t *at, bool renamed,
                           Dfs__RecInode *rec, dfs_error_t *err);
/* Returns 1 if modes are enforced, and the directory REC at AT may admit fewer users
 * than a new one would. Otherwise returns 0 or a negative code. at->dir must be set. */
int inherit_is_narrower (op_t *op, const place_t *at, const Dfs__RecInode *rec,
                         dfs_error_t *err);

#endif
