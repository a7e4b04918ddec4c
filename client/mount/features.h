/* SPDX-License-Identifier: MPL-2.0 */
/* Enables two kernel features that libfuse 3.14 does not negotiate, by editing its
 * reply to the kernel's first message. With FUSE_HANDLE_KILLPRIV_V2, the mount clears
 * the set-user-ID bit itself (request/setid.h). Without FUSE_PARALLEL_DIROPS, the
 * lookups in one directory wait for each other in the kernel, where no signal can end
 * the wait. The hooks run in the FUSE threads. */
#ifndef CLIENT_MOUNT_FEATURES_H
#define CLIENT_MOUNT_FEATURES_H

#include "client/mount/mount.h"

/* Installs the hooks in SESSION, which must be mounted and must not have served a
 * request yet. Returns 0 or a negative errno. */
int features_negotiate (struct fuse_session *session);

#endif
