/* SPDX-License-Identifier: MPL-2.0 */
/* Serves FUSE_STATX, which Linux 6.6 and later send when a program asks for the birth
 * time. The supported versions of libfuse lack this request, so it is passed to them as
 * a getattr, and its reply is converted. The thread that reads the request must reply.
 */
#ifndef CLIENT_MOUNT_REQUEST_STATX_H
#define CLIENT_MOUNT_REQUEST_STATX_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/uio.h>

enum { OPCODE_STATX = 52 };

/* Receives each REQUEST from the kernel, and may change its opcode. */
void statx_convert_request (void *request);
/* Returns true if the calling thread's getattr stands for a statx. */
bool statx_is_pending (void);
/* Adds a birth time to the calling thread's reply, if NS is positive. */
void statx_set_birth_time (int64_t ns);
/* Works like writev(2) for any message to the kernel. */
ssize_t statx_write_reply (int fd, const struct iovec *parts, int n);

#endif
