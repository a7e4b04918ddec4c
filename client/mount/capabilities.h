/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses the FUSE capabilities of the mount. The defaults of libfuse play no part,
 * because they differ between its versions, and each capability changes the requests
 * that the handlers must expect. The kernel accepts the choice only once, so an upgrade
 * does not change it. */
#ifndef CLIENT_MOUNT_CAPABILITIES_H
#define CLIENT_MOUNT_CAPABILITIES_H

#include <linux/fuse.h>

#include "client/mount/mount.h"

/* Replaces the flags of REPLY, which answers the kernel's OFFER, and returns them. */
uint64_t capabilities_choose (const mount_t *mount, const struct fuse_init_in *offer,
                              struct fuse_init_out *reply);
/* Records that the kernel has accepted FLAGS. They are 0 if they are unknown, as on a
 * mount that dfs 0.5.0 has started. */
void capabilities_record (mount_t *mount, uint64_t flags);

#endif
