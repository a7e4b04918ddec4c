/* SPDX-License-Identifier: MPL-2.0 */
/* The part of the setattr handler that other handlers use, in the FUSE threads. */
#ifndef CLIENT_MOUNT_HANDLERS_ATTR_H
#define CLIENT_MOUNT_HANDLERS_ATTR_H

#include "client/mount/request/request.h"

/* Works like chmod(2) on the request's node, whose open file is OPEN or NULL. The
 * caller invalidates the caches. */
int attr_set_mode (request_t *request, open_file_t *open, uint32_t mode);

#endif
