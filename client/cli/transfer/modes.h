/* SPDX-License-Identifier: MPL-2.0 */
/* The modes of copies that do not get the owner of their source. The main thread calls
 * the functions that print. */
#ifndef CLIENT_CLI_TRANSFER_MODES_H
#define CLIENT_CLI_TRANSFER_MODES_H

#include <stdint.h>

/* A directory gets the permissions of SOURCE, and keeps the set-ID bits of CURRENT. */
uint32_t modes_for_directory (uint32_t source, uint32_t current);
/* Returns WANTED for the local PATH, which has the mode CURRENT. If PATH has an ACL,
 * the result keeps its mask, and gives other users no further permission. */
uint32_t modes_keep_acl (const char *path, uint32_t wanted, uint32_t current);
/* Warns that the option -LETTER preserves less than it does in other programs. */
void modes_warn_owners (int letter);

#endif
