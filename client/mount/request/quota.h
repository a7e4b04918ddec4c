/* SPDX-License-Identifier: MPL-2.0 */
/* Refuses a write that exceeds a quota before it is buffered, because many programs
 * ignore the error of close. A write is accepted on the basis of a recent reply, but
 * refused only on the basis of a new one. The brokers decide again at the commit. The
 * functions run in the FUSE threads. */
#ifndef CLIENT_MOUNT_REQUEST_QUOTA_H
#define CLIENT_MOUNT_REQUEST_QUOTA_H

#include "client/mount/request/request.h"

#define QUOTA_APPEND UINT64_MAX /* the offset of a write at the end of the file */

/* Returns DFS_EQUOTA if FILE could not be committed after a write of SIZE bytes at
 * OFFSET. Returns 0 if it could, or if the brokers do not reply. */
int quota_check_write (request_t *request, open_file_t *file, uint64_t offset,
                       size_t size);
/* Discards the cached replies for FILE, because a commit has proved them wrong. */
void quota_forget (const request_t *request, open_file_t *file);

#endif
