/* SPDX-License-Identifier: MPL-2.0 */
/* At the first start, the kernel knows only the root directory. After a restart, any
 * request can arrive. A forget is dropped, which only keeps its node for too long. */
#include "client/mount/early_requests.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/mount/background/shutdown.h"
#include "client/mount/device.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/statx.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"

enum { QUEUE_MAX = 1024, TICK_MS = 200 };

static struct {
    struct fuse_in_header *request;
    uint64_t deadline;
} queue[QUEUE_MAX];
static int queued;          /* belongs to the main thread */
static atomic_int released; /* the number of requests left for the FUSE threads */

static void reply (const mount_t *mount, const struct fuse_in_header *request,
                   int errnum, void *body, size_t size)
{
    if (!device_reply (mount, request, errnum, body, size) && errno != ENOENT)
        fuse_session_exit (mount->session);
}

/* "chmod g+w" would derive the new mode from the provisional one. */
static bool changes_mode (const struct fuse_in_header *request)
{
    const struct fuse_setattr_in *change = (const void *)(request + 1);

    return request->opcode == FUSE_SETATTR && change->valid & FATTR_MODE;
}

bool early_requests_add (const mount_t *mount, const struct fuse_in_header *request)
{
    if (queued == QUEUE_MAX)
        return false;
    queue[queued].request =
        memcpy (memory_zalloc (request->len), request, request->len);
    queue[queued++].deadline = clock_mono () + mount->dfs_options->timeout_ms * MS;
    return true;
}

static void receive (const mount_t *mount, const struct fuse_buf *buf)
{
    const struct fuse_in_header *request = buf->mem;
    const bool top = request->nodeid == FUSE_ROOT_ID;

    if (!device_needs_reply (request))
        return;
    if (request->opcode == FUSE_INIT)
        fuse_session_process_buf (mount->session, buf);
    else if (request->opcode == FUSE_STATFS) {
        struct fuse_statfs_out empty = {
            .st = {.bsize = 4096, .frsize = 4096, .namelen = 255}};
        reply (mount, request, 0, &empty, sizeof empty);
    } else if (top && request->opcode == FUSE_GETATTR && request->uid == getuid ()) {
        /* systemd and umount(8) must not block when they inspect the mount point. Other
         * users wait for the real mode, because it decides on their access. */
        struct fuse_attr_out root = {.attr = {.ino = FUSE_ROOT_ID,
                                              .mode = S_IFDIR | 0700,
                                              .nlink = 1,
                                              .uid = getuid (),
                                              .gid = getgid ()}};
        shared_header ()->root_sent = false;
        reply (mount, request, 0, &root, sizeof root);
    } else if (device_is_release (request) || (top && changes_mode (request)) ||
               !early_requests_add (mount, request))
        reply (mount, request, EIO, NULL, 0);
    else if (statx_is_pending ()) /* it is converted again later */
        queue[queued - 1].request->opcode = OPCODE_STATX;
}

static void reject (const mount_t *mount, int i, int errnum)
{
    reply (mount, queue[i].request, errnum, NULL, 0);
    free (queue[i].request);
    queue[i] = queue[--queued];
}

/* Fails the requests whose deadline is before NOW, or whose caller is being killed. */
static void expire (const mount_t *mount, uint64_t now)
{
    for (int i = queued; i-- > 0;)
        if (queue[i].deadline < now)
            reject (mount, i, EIO);
        else if (caller_is_dying ((pid_t)queue[i].request->pid))
            reject (mount, i, EINTR);
}

/* The kernel ignores attributes that it requested before it got the provisional ones.
 * ESTALE makes it repeat the system call with a new request. */
static void release (const mount_t *mount)
{
    for (int i = queued; i-- > 0 && !shared_header ()->root_sent;)
        if ((queue[i].request->opcode == FUSE_GETATTR ||
             queue[i].request->opcode == OPCODE_STATX) &&
            queue[i].request->nodeid == FUSE_ROOT_ID)
            reject (mount, i, ESTALE);
    released = queued;
}

/* A program that handles SIGTERM would otherwise block until systemd kills it. */
static bool delays_shutdown (void)
{
    static uint64_t next_check;

    if (queued == 0 || clock_mono () < next_check)
        return false;
    if (shutdown_in_progress ())
        return true;
    next_check = clock_mono () + 3 * SEC;
    return false;
}

static void log_failure (const mount_t *mount, const dfs_error_t *err)
{
    char path[512], text[600];
    char *line = memory_printf ("mount_not_connected path=%s err=%s",
                                log_quote (path, sizeof path, mount->source),
                                log_quote (text, sizeof text, err->text));

    mount->dfs_options->log (LOG_WARN, line, mount->dfs_options->log_arg);
    free (line);
}

bool early_requests_serve (const mount_t *mount, connector_t *connector)
{
    struct pollfd device = {.fd = fuse_session_fd (mount->session), .events = POLLIN};
    const int flags = fcntl (device.fd, F_GETFL) & ~O_NONBLOCK;
    struct fuse_buf buf = {0};
    dfs_error_t err;
    int result, logged = 0;

    /* The request of a killed program can vanish between the poll and the read. */
    fcntl (device.fd, F_SETFL, flags | O_NONBLOCK);
    while ((result = connector_wait (connector, 0, &err)) <= 0 &&
           !fuse_session_exited (mount->session)) {
        if (result != logged)
            log_failure (mount, &err);
        logged = result;
        expire (mount, connector_is_refusal (result) || delays_shutdown ()
                           ? UINT64_MAX
                           : clock_mono ());
        if (poll (&device, 1, TICK_MS) > 0 &&
            fuse_session_receive_buf (mount->session, &buf) > 0)
            receive (mount, &buf);
    }
    fcntl (device.fd, F_SETFL, flags);
    free (buf.mem);
    if (result > 0)
        release (mount);
    return result > 0;
}

size_t early_requests_take (void *buf)
{
    int i = released > 0 ? --released : -1;

    if (i < 0)
        return 0;
    size_t size = queue[i].request->len;
    memcpy (buf, queue[i].request, size);
    free (queue[i].request);
    return size;
}
