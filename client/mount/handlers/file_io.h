/* SPDX-License-Identifier: MPL-2.0 */
/* The functions of file_io.c that other request handlers use. Any thread may call
 * them. */
#ifndef CLIENT_MOUNT_HANDLERS_FILE_IO_H
#define CLIENT_MOUNT_HANDLERS_FILE_IO_H

#include "client/mount/request/request.h"

/* Commits the file of HANDLE. */
int file_io_commit (request_t *request, handle_t *handle);
/* Replies to an lseek with SEEK_DATA or SEEK_HOLE in FILE. */
void file_io_seek (request_t *request, dfs_file_t *file, off_t offset, int whence);

#endif
