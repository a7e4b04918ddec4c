/* SPDX-License-Identifier: MPL-2.0 */
/* The parts of other commands that concern encrypted directories. They run on the main
 * thread. */
#ifndef CLIENT_CLI_ACCESS_ENCRYPTION_H
#define CLIENT_CLI_ACCESS_ENCRYPTION_H

#include "client/lib/dfs_encryption.h"

/* Returns "none", "managed" or "end-to-end". */
const char *encryption_kind_name (enum dfs_key_kind kind);
/* Parses the argument of --encrypt, or exits with a usage error. */
uint64_t encryption_parse_kind (const char *option, const char *text);
/* Creates an encrypted directory, and prints the token of a vault. Returns the exit
 * status. */
int encryption_mkdir (dfs_t *dfs, const char *path,
                      const dfs_encrypt_options_t *options);

/* Prints the TOKEN of the vault PATH, which has just been created. */
void encryption_print_new_vault (const char *path, const char *token);

#endif
