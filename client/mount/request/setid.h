/* SPDX-License-Identifier: MPL-2.0 */
/* Clears the set-user-ID and set-group-ID bits of a file that is written, truncated or
 * given to another owner. The kernel could do this, but it would then query the file's
 * capabilities before each write, which costs a second request. The mount therefore
 * takes over the job (features.h). Any thread may call these functions. */
#ifndef CLIENT_MOUNT_REQUEST_SETID_H
#define CLIENT_MOUNT_REQUEST_SETID_H

#include "client/mount/request/request.h"

/* Returns the mode of ATTR without the bits that such a change by REQ clears. */
uint32_t setid_strip (fuse_req_t req, const dfs_attr_t *attr);
/* Returns true if the caller of REQ may change a file's content without clearing the
 * bits. */
bool setid_may_keep (fuse_req_t req);
/* Clears the bits of FILE, whose content the caller is about to change, unless the
 * caller may keep them. */
int setid_clear (request_t *request, const open_file_t *file);

#endif
