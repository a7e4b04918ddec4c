/* SPDX-License-Identifier: MPL-2.0 */
/* Turns on two kernel features that libfuse 3.14 does not negotiate, by editing its
 * reply to the kernel's first message. With FUSE_HANDLE_KILLPRIV_V2 the mount clears
 * the set-user-ID bit itself (setid.h). Without FUSE_PARALLEL_DIROPS the lookups
 * in one directory wait for each other in the kernel, where no signal can end the wait.
 */
#ifndef CLIENT_MOUNT_FEATURES_H
#define CLIENT_MOUNT_FEATURES_H

#include "client/mount/mount.h"

/* SESSION is mounted, and serves no request yet. Returns 0 or a negative errno. */
int features_negotiate (struct fuse_session *session);

#endif
