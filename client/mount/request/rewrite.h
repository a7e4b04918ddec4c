/* SPDX-License-Identifier: MPL-2.0 */
/* Discards a rewrite in which a write has failed, so that the other users of the open
 * file get the committed content back. The handles that took part in it can repeat the
 * write until then, and only return its error afterwards. The FUSE threads call these
 * functions. */
#ifndef CLIENT_MOUNT_REQUEST_REWRITE_H
#define CLIENT_MOUNT_REQUEST_REWRITE_H

#include "client/mount/mount.h"

/* Discards a failed rewrite of FILE if the caller is a new WRITER, or if the old writer
 * has closed a descriptor. Its release may arrive after the next program's requests. */
void rewrite_settle (mount_t *mount, open_file_t *file, bool writer);

/* These two calls enclose each change to the content of FILE, even if the first one
 * returns an error. HANDLE may be NULL. */
int rewrite_begin_change (mount_t *mount, open_file_t *file, const handle_t *handle);
void rewrite_end_change (open_file_t *file, handle_t *handle);

/* Must be called before HANDLE is freed. A failed rewrite ends with its last writer. */
void rewrite_leave (mount_t *mount, handle_t *handle);

#endif
