/* SPDX-License-Identifier: MPL-2.0 */
/* Encrypts and decrypts the values of the "content." extended attributes of encrypted
 * files. These hold digests of the plaintext, which would identify known
 * content. The functions never block, so the I/O thread may call them.
 *
 * A stored value consists of the key generation (4 bytes, little-endian), the salt (32
 * bytes), and a chunk whose plaintext is the attribute's name followed by its value.
 * Equal attributes have equal stored values under one generation. */
#ifndef CLIENT_LIB_KEYS_CONTENT_XATTRS_H
#define CLIENT_LIB_KEYS_CONTENT_XATTRS_H

#include "client/lib/keys/dirkeys.h"

/* Returns the value to store for the attribute PLAIN of a file with KEY. It is a copy
 * if the attribute needs no encryption. The caller frees its data. */
ProtobufCBinaryData content_xattr_encrypt (const write_key_t *key,
                                           const Dfs__Xattr *plain);
/* Sets *OUT to the value of the attribute STORED of a file with the key KEY_ID (may be
 * 0), followed by a zero byte. The caller frees its data. Returns DFS_ENOKEY if KEYS
 * has not accepted the generation yet, and DFS_EDAMAGED for an altered value. */
int content_xattr_decrypt (dirkeys_t *keys, uint64_t key_id, const Dfs__Xattr *stored,
                           ProtobufCBinaryData *out, dfs_error_t *err);

#endif
