/* SPDX-License-Identifier: MPL-2.0 */
/* Allocates zeroed memory that core dumps omit, for the keys of vaults. Each block
 * takes whole pages. The functions abort when memory runs out. Any thread may call
 * them. */
#ifndef CLIENT_LIB_KEYS_SECRET_MEMORY_H
#define CLIENT_LIB_KEYS_SECRET_MEMORY_H

#include <stddef.h>

void *secret_memory_alloc (size_t size);
/* Clears and frees BLOCK, which has SIZE bytes or is NULL. */
void secret_memory_free (void *block, size_t size);

#endif
