/* SPDX-License-Identifier: MPL-2.0 */
/* Wraps the reads and writes of libfuse on the FUSE device. */
#include "client/mount/features.h"

#include <linux/fuse.h>
#include <stddef.h>
#include <sys/uio.h>
#include <unistd.h>

#include "client/mount/early_requests.h"
#include "client/mount/request/statx.h"

#define WANTED (FUSE_HANDLE_KILLPRIV_V2 | FUSE_PARALLEL_DIROPS)

/* The kernel's first message lists its features, and the kernel sends no other message
 * before it has the reply. */
static atomic_uint offered;
static atomic_bool replied;

static ssize_t read_request (int fd, void *buf, size_t size, void *arg)
{
    const size_t min_size =
        sizeof (struct fuse_in_header) + offsetof (struct fuse_init_in, flags2);
    size_t early = early_requests_take (buf);
    ssize_t n = early ? (ssize_t)early : read (fd, buf, size);

    (void)arg;
    if (!replied && n >= (ssize_t)min_size) {
        const struct fuse_in_header *header = buf;
        const struct fuse_init_in *init = (const void *)(header + 1);
        offered = header->opcode == FUSE_INIT ? init->flags & WANTED : 0;
    }
    if (n >= (ssize_t)sizeof (struct fuse_in_header))
        statx_convert_request (buf);
    return n;
}

static ssize_t write_reply (int fd, struct iovec *parts, int n, void *arg)
{
    (void)arg;
    if (!replied && offered && n == 2 &&
        parts[1].iov_len >= FUSE_COMPAT_22_INIT_OUT_SIZE) {
        struct fuse_init_out *init = parts[1].iov_base;
        init->flags |= offered;
    }
    replied = true;
    return statx_write_reply (fd, parts, n);
}

int features_negotiate (struct fuse_session *session)
{
    static const struct fuse_custom_io io = {.read = read_request,
                                             .writev = write_reply};

    return fuse_session_custom_io (session, &io, fuse_session_fd (session));
}
