/* SPDX-License-Identifier: MPL-2.0 */
/* How far the kernel reads ahead in files of the mount: 128 KiB unless it is told, and
 * no option of a mount tells it more. Each of its reads is a request. */
#ifndef CLIENT_MOUNT_READAHEAD_H
#define CLIENT_MOUNT_READAHEAD_H

#include <stdatomic.h>

typedef struct readahead {
    unsigned major, minor; /* of the device that the kernel shows for the mount */
    atomic_bool done;
} readahead_t;

/* TARGET was mounted, and no request was served yet. */
void readahead_init (readahead_t *self, const char *target);
/* From the first open on: the kernel must have had its answer about limits. */
void readahead_raise (readahead_t *self);

#endif
