/* SPDX-License-Identifier: MPL-2.0 */
/* Remembers the names behind recent directory offsets. An NFS server continues a
 * listing with a new descriptor, and its client may have removed the last name
 * meanwhile. The cache has a fixed size. Any thread may call these functions. */
#ifndef CLIENT_MOUNT_STATE_OFFSET_NAMES_H
#define CLIENT_MOUNT_STATE_OFFSET_NAMES_H

#include "client/lib/handover.h"

typedef struct offset_names offset_names_t;

offset_names_t *offset_names_new (void);
void offset_names_destroy (offset_names_t **self_p);

/* Returns the tag of NAME, a hash that is the same on every machine and is never 0. */
uint32_t offset_names_tag (const char *name);
/* Remembers NAME of the directory DIR, and returns its tag. */
uint32_t offset_names_add (offset_names_t *self, uint64_t dir, const char *name);
/* Returns an owned copy of the name with TAG in DIR, or NULL. */
char *offset_names_find (offset_names_t *self, uint64_t dir, uint32_t tag);
/* No other thread may use the cache during this call. */
void offset_names_handover (offset_names_t *self, handover_t *state);

#endif
