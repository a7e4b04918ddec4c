/* SPDX-License-Identifier: MPL-2.0 */
/* The modes of copies that do not get the owner of their source. The main thread calls
 * the functions that print. */
#ifndef CLIENT_CLI_TRANSFER_MODES_H
#define CLIENT_CLI_TRANSFER_MODES_H

#include <stdint.h>

#include "msgs/xattr_set.h"

/* A directory gets the permissions of SOURCE, and keeps the set-ID bits of CURRENT. */
uint32_t modes_for_directory (uint32_t source, uint32_t current);
/* Returns WANTED for an entry that has an ACL and the mode CURRENT. The result keeps
 * the mask, and gives other users no further permission. */
uint32_t modes_under_acl (uint32_t wanted, uint32_t current);
/* Returns WANTED for the local PATH, which has the mode CURRENT. If PATH has an ACL,
 * modes_under_acl applies. */
uint32_t modes_keep_acl (const char *path, uint32_t wanted, uint32_t current);
/* Returns MODE for a copy of PATH that lacks the ACL in XATTRS. The first ACL that the
 * command drops causes a warning. */
uint32_t modes_drop_acl (const char *path, const xattr_set_t *xattrs, uint32_t mode);
/* Works like modes_drop_acl for the local PATH. */
uint32_t modes_drop_local_acl (const char *path, uint32_t mode);
/* Warns that the option -LETTER preserves less than it does in other programs. */
void modes_warn_owners (int letter);

#endif
