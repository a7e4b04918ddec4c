/* SPDX-License-Identifier: MPL-2.0 */
/* The extended attributes of an encrypted file as a program sees them, which means with
 * the values of the "content." attributes in plaintext (content_xattrs.h). Only
 * plain_xattrs_load_key blocks. */
#ifndef CLIENT_LIB_KEYS_PLAIN_XATTRS_H
#define CLIENT_LIB_KEYS_PLAIN_XATTRS_H

#include "client/lib/keys/dirkeys.h"
#include "client/lib/session/client.h"
#include "common/arena.h"

/* A zeroed set is empty. It owns the values, and borrows the names. */
typedef struct plain_xattrs {
    Dfs__Xattr **list;
    size_t n, cap;
    bool lacks_key; /* an attribute was omitted because its key is unknown */
} plain_xattrs_t;

/* Adds the attribute STORED of a file with the key KEY_ID, unless it cannot be
 * decrypted. */
void plain_xattrs_add (plain_xattrs_t *self, dirkeys_t *keys, uint64_t key_id,
                       const Dfs__Xattr *stored);
void plain_xattrs_clear (plain_xattrs_t *self);

/* Makes the handle learn the key of the file ATTR, which may be in the history. Returns
 * DFS_ENOKEY if that key is not available to this user. */
int plain_xattrs_load_key (dfs_t *dfs, const dfs_attr_t *attr, dfs_error_t *err);

/* Returns PLAIN as it must be sent for a file with KEY. The result borrows from PLAIN
 * and from ARENA. */
Dfs__OpSetattr *plain_xattrs_encrypt (Dfs__OpSetattr *plain, const write_key_t *key,
                                      arena_t *arena);

#endif
