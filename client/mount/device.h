/* SPDX-License-Identifier: MPL-2.0 */
/* Wraps the reads and writes of libfuse on the FUSE device. The wrappers keep each
 * unanswered request in shared memory, and refuse the requests for lost handles. They
 * also negotiate the capabilities, of which libfuse 3.14 does not know all. */
#ifndef CLIENT_MOUNT_DEVICE_H
#define CLIENT_MOUNT_DEVICE_H

#include <linux/fuse.h>

#include "client/mount/mount.h"

/* The start of a request. The record of INIT is never freed, and its unused node ID
 * holds the capabilities that the kernel has accepted. */
typedef struct saved_request {
    shared_record_t record;
    struct fuse_in_header header; /* zeroed until a request arrives */
    uint64_t body[34]; /* holds a name; in the records of dfs 0.5.0, it has 8 words */
    bool repeated;     /* after a crash */
} saved_request_t;

/* Makes SESSION use the device FD. Returns 0 or a negative errno. */
int device_attach (struct fuse_session *session, int fd);
/* Repeats the kernel's INIT request, which a previous server has received. */
void device_resume (mount_t *mount);
/* Repeats the requests that were waiting during an upgrade, in their order. */
void device_repeat_requests (mount_t *mount);
/* Takes over the requests of a dead server. It queues those that are safe to repeat for
 * early_requests_serve, and answers the others with EIO. */
void device_recover_requests (const mount_t *mount);
/* Replies to REQUEST without libfuse. Returns false with errno set on failure. */
bool device_reply (const mount_t *mount, const struct fuse_in_header *request,
                   int errnum, void *body, size_t size);

static inline bool device_is_release (const struct fuse_in_header *request)
{
    return request->opcode == FUSE_RELEASE || request->opcode == FUSE_RELEASEDIR;
}

static inline bool device_needs_reply (const struct fuse_in_header *request)
{
    return request->opcode != FUSE_FORGET && request->opcode != FUSE_BATCH_FORGET &&
           request->opcode != FUSE_INTERRUPT;
}

#endif
