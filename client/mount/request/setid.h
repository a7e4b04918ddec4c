/* SPDX-License-Identifier: MPL-2.0 */
/* What is written, cut or given away must not run as its owner, or group, any more. The
 * kernel sees to that, but asks before each write whether the file has capabilities,
 * too: a second request for each. So the mount does it (features.h). */
#ifndef CLIENT_MOUNT_REQUEST_SETID_H
#define CLIENT_MOUNT_REQUEST_SETID_H

#include "client/mount/mount.h"

/* MODE without the bits that go. */
uint32_t setid_strip (uint32_t mode);
/* Returns true if the caller of REQ may change a file's content without losing them. */
bool setid_may_keep (fuse_req_t req);
/* The caller of REQ has changed the content of FILE. */
void setid_clear (fuse_req_t req, const open_file_t *file);

#endif
