/* SPDX-License-Identifier: MPL-2.0 */
/* Encloses the changes to the content of an open file, and updates the state of the
 * mount and the kernel when libdfs discards such changes (client/lib/writers.h).
 * The FUSE threads call these functions. */
#ifndef CLIENT_MOUNT_REQUEST_CONTENT_H
#define CLIENT_MOUNT_REQUEST_CONTENT_H

#include "client/mount/request/request.h"

/* The second call must follow even if the first one returns an error, which is that of
 * HANDLE. HANDLE may be NULL. */
int content_begin_change (const request_t *request, open_file_t *file,
                          handle_t *handle);
void content_end_change (open_file_t *file);
/* A mapping can outlive its descriptor, so the next fsync must report a lost page. */
void content_note_lost_page (const request_t *request);

#endif
