/* SPDX-License-Identifier: MPL-2.0 */
/* Numbers the names that an open directory has returned so far, from 0 in listing
 * order. The kernel can resume a listing at any earlier number, whereas the cluster
 * resumes it after a name. The names of a large directory overflow into a temporary
 * file, so that memory stays bounded. One thread at a time may use an index. */
#ifndef CLIENT_MOUNT_STATE_READDIR_INDEX_H
#define CLIENT_MOUNT_STATE_READDIR_INDEX_H

#include <stdint.h>

typedef struct readdir_index readdir_index_t;

readdir_index_t *readdir_index_new (void);
void readdir_index_destroy (readdir_index_t **self_p);

uint64_t readdir_index_count (const readdir_index_t *self);
void readdir_index_add (readdir_index_t *self, const char *name);
/* Returns the name with NUMBER, valid until the next call, or NULL if the temporary
 * file cannot be read. NUMBER is less than readdir_index_count. */
const char *readdir_index_get (readdir_index_t *self, uint64_t number);

#endif
