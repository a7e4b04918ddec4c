/* SPDX-License-Identifier: MPL-2.0 */
/* Caches the extended attributes of inodes. Every reply about an inode carries a hash
 * of them, so the cache needs no other invalidation. Any thread may call these
 * functions. */
#ifndef CLIENT_LIB_UTIL_XATTR_CACHE_H
#define CLIENT_LIB_UTIL_XATTR_CACHE_H

#include <stdbool.h>

#include "msgs/entry.pb-c.h"

typedef struct xattr_cache xattr_cache_t;

xattr_cache_t *xattr_cache_new (void);
void xattr_cache_destroy (xattr_cache_t **self_p);

/* Records ATTR, which a broker has sent for the point in time AT. COMPLETE is true if
 * it has all of its extended attributes. */
void xattr_cache_note (xattr_cache_t *self, uint64_t at, const Dfs__Attr *attr,
                       bool complete);
/* Returns an Attr that has only the extended attributes of INODE, or NULL on a miss.
 * The caller frees it with dfs__attr__free_unpacked. */
Dfs__Attr *xattr_cache_find (xattr_cache_t *self, uint64_t at, uint64_t inode);
/* Returns the birth time of INODE, which arrives in the same replies, or -1 on a miss.
 */
int64_t xattr_cache_birth_time (xattr_cache_t *self, uint64_t at, uint64_t inode);
/* Stores the last Attr.access_class of INODE in *OUT. Returns false on a miss. */
bool xattr_cache_class (xattr_cache_t *self, uint64_t at, uint64_t inode,
                        uint64_t *out);

#endif
