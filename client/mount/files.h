/* SPDX-License-Identifier: MPL-2.0 */
/* The parts of files.c that other request handlers use. */
#ifndef MOUNT_FILES_H
#define MOUNT_FILES_H

#include "client/mount/mount.h"

/* Commits the file of HANDLE. */
int files_commit (work_t *work, handle_t *handle);
/* Replies to an lseek with SEEK_DATA or SEEK_HOLE in FILE. */
void files_seek (work_t *work, dfs_file_t *file, off_t offset, int whence);

#endif
