/* SPDX-License-Identifier: MPL-2.0 */
/* Raises the kernel's read-ahead for the mount, because each read of the kernel costs
 * one request. The default is 128 KiB, and no mount option can raise it. Any thread may
 * call readahead_raise. */
#ifndef CLIENT_MOUNT_READAHEAD_H
#define CLIENT_MOUNT_READAHEAD_H

#include <stdatomic.h>

typedef struct readahead {
    unsigned major, minor; /* the device number of the mount */
    atomic_bool done;
} readahead_t;

/* Records the device number of TARGET, which must be mounted and must not have served a
 * request yet. */
void readahead_init (readahead_t *self, const char *target);
/* Raises the read-ahead on the first call. The kernel must have received the reply to
 * FUSE_INIT by then, so the open handler calls this function. */
void readahead_raise (readahead_t *self);

#endif
