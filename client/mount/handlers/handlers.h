/* SPDX-License-Identifier: MPL-2.0 */
/* Each function installs the FUSE handlers of one source file in OPS. The main thread
 * calls them before it creates the session. */
#ifndef CLIENT_MOUNT_HANDLERS_HANDLERS_H
#define CLIENT_MOUNT_HANDLERS_HANDLERS_H

#include "client/mount/request/request.h"

void lookup_register (struct fuse_lowlevel_ops *ops);
void attr_register (struct fuse_lowlevel_ops *ops);
void namespace_register (struct fuse_lowlevel_ops *ops);
void readdir_register (struct fuse_lowlevel_ops *ops);
void open_register (struct fuse_lowlevel_ops *ops);
void read_register (struct fuse_lowlevel_ops *ops);
void file_io_register (struct fuse_lowlevel_ops *ops);
void locks_register (struct fuse_lowlevel_ops *ops);
void xattr_register (struct fuse_lowlevel_ops *ops);
/* Adds the .at directories. OPS must already hold the handlers of the live tree, which
 * this function wraps. */
void history_register (struct fuse_lowlevel_ops *ops);
/* Wraps the lookup handler, and must be called last. */
void export_register (struct fuse_lowlevel_ops *ops);

/* These functions set *OBJECT for a handle of the request's node. They do not check the
 * caller, so a restart can use them for the handles that exist. */
int readdir_open_handle (request_t *request, bool resumed, void **object);
int history_open_handle (request_t *request, void **object);

#endif
