/* SPDX-License-Identifier: MPL-2.0 */
/* The kernel itself copies the start of a request into shared memory, so no crash can
 * leave a request that is neither in the kernel's queue nor in a record. */
#include "client/mount/device.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/uio.h>

#include "client/mount/capabilities.h"
#include "client/mount/early_requests.h"
#include "client/mount/request/lock_recovery.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/statx.h"
#include "client/mount/request_gate.h"

#define SAVED_SIZE    (offsetof (saved_request_t, repeated) - sizeof (shared_record_t))
#define INTERRUPT_BIT 1 /* of the ID of a request */
/* libfuse cancels its threads while they read. AddressSanitizer would leave the guards
 * of such a frame on the stack, and report them when the thread ends. */
#define CANCELABLE __attribute__ ((no_sanitize_address))

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static map_t *unanswered; /* saved_request_t by the ID of the request */

static void track (saved_request_t *saved)
{
    pthread_mutex_lock (&lock);
    map_put (unanswered, saved->header.unique, saved);
    pthread_mutex_unlock (&lock);
}

/* The kernel refuses the reply if it has received one from a previous server. */
static ssize_t reply_to_init (mount_t *mount, saved_request_t *init, int fd,
                              struct iovec *parts, int n)
{
    const uint64_t flags =
        n == 2 ? capabilities_choose (mount, (void *)init->body, parts[1].iov_base) : 0;
    const ssize_t written = writev (fd, parts, n);

    if (written >= 0)
        init->header.nodeid = flags;
    capabilities_record (mount, init->header.nodeid);
    return written;
}

static ssize_t write_reply (int fd, struct iovec *parts, int n, void *mount)
{
    const struct fuse_out_header *header = parts[0].iov_base;

    pthread_mutex_lock (&lock);
    saved_request_t *saved = map_remove (unanswered, header->unique);
    pthread_mutex_unlock (&lock);
    if (saved && saved->header.opcode == FUSE_INIT)
        return reply_to_init (mount, saved, fd, parts, n);
    const ssize_t written = statx_write_reply (fd, parts, n);
    if (saved) {
        /* In this order, no recorded release can name a handle that was reused. */
        void *handle =
            device_is_release (&saved->header) ? handles_get (saved->body[0]) : NULL;
        shared_free (saved);
        shared_free (handle);
    }
    return written;
}

bool device_reply (const mount_t *mount, const struct fuse_in_header *request,
                   int errnum, void *body, size_t size)
{
    struct fuse_out_header header = {.len = (uint32_t)(sizeof header + size),
                                     .error = -errnum,
                                     .unique = request->unique};
    struct iovec parts[] = {{&header, sizeof header}, {body, size}};

    return write_reply (fuse_session_fd (mount->session), parts, 2, NULL) >= 0;
}

static bool uses_lost_handle (const struct fuse_in_header *request)
{
    const union {
        uint64_t fh;
        struct fuse_getattr_in getattr;
        struct fuse_setattr_in setattr;
        struct fuse_copy_file_range_in copy;
    } *body = (const void *)(request + 1);

    switch (request->opcode) {
    case FUSE_GETATTR:
        return body->getattr.getattr_flags & FUSE_GETATTR_FH &&
               handles_get (body->getattr.fh)->lost;
    case FUSE_SETATTR:
        return body->setattr.valid & FATTR_FH && handles_get (body->setattr.fh)->lost;
    case 53: /* FUSE_COPY_FILE_RANGE_64, from Linux 6.18 on */
    case FUSE_COPY_FILE_RANGE:
        return handles_get (body->copy.fh_in)->lost ||
               handles_get (body->copy.fh_out)->lost;
    case FUSE_READ:
    case FUSE_FLUSH:
    case FUSE_FSYNC:
    case FUSE_RELEASE:
    case FUSE_GETLK:
    case FUSE_SETLK:
    case FUSE_SETLKW:
    case FUSE_FALLOCATE:
    case FUSE_LSEEK:
    case FUSE_READDIR:
    case FUSE_READDIRPLUS:
    case FUSE_RELEASEDIR:
        return handles_get (body->fh)->lost;
    default: /* the handler of a write has its own check */
        return false;
    }
}

/* A program that closes or unlocks a lost handle is done with its locks. */
static void release_locks (mount_t *mount, const struct fuse_in_header *request)
{
    const struct fuse_flush_in *flush = (const void *)(request + 1);
    const struct fuse_lk_in *set = (const void *)(request + 1);

    if (request->opcode == FUSE_RELEASE)
        lock_recovery_release (mount, request->nodeid, flush->fh, NULL);
    else if (request->opcode == FUSE_FLUSH)
        lock_recovery_release (mount, request->nodeid, 0, &flush->lock_owner);
    else if ((request->opcode == FUSE_SETLK || request->opcode == FUSE_SETLKW) &&
             set->lk.type == F_UNLCK && set->lk.start == 0 && set->lk.end == INT64_MAX)
        lock_recovery_release (mount, request->nodeid, 0, &set->owner);
}

static void refuse (mount_t *mount, const struct fuse_in_header *request)
{
    const uint64_t *fh = (const void *)(request + 1);
    /* nfs-ganesha closes its cached descriptors, and tells no client about an error. */
    const bool reports = request->opcode == FUSE_FSYNC ||
                         (request->opcode == FUSE_FLUSH && !mount->ganesha);

    if (reports && handles_get (*fh)->writable && mount->incomplete)
        incomplete_files_note_reported (mount->incomplete,
                                        node_of (mount, request->nodeid)->inode);
    release_locks (mount, request);
    mount->counters.failures += !device_is_release (request);
    device_reply (mount, request, EIO, NULL, 0);
}

CANCELABLE static ssize_t read_device (int fd, char *buf, size_t size)
{
    saved_request_t *saved = shared_alloc (sizeof *saved);
    char *start = (char *)saved + sizeof saved->record;
    const struct iovec parts[] = {{start, SAVED_SIZE},
                                  {buf + SAVED_SIZE, size - SAVED_SIZE}};

    shared_publish (saved, SHARED_REQUEST);
    const ssize_t n = readv (fd, parts, 2);
    memcpy (buf, start, SAVED_SIZE);
    if (n > 0 && device_needs_reply (&saved->header))
        track (saved);
    else
        shared_free (saved);
    return n;
}

CANCELABLE static ssize_t read_request (int fd, void *buf, size_t size, void *mount)
{
    const struct fuse_in_header *request = buf;

    request_gate_enter ();
    const size_t early = early_requests_take (buf);
    const ssize_t n = early ? (ssize_t)early : read_device (fd, buf, size);
    request_gate_leave ();
    if (n < (ssize_t)sizeof *request)
        return n;
    handles_request = request->unique;
    statx_convert_request (buf);
    if (!uses_lost_handle (request))
        return n;
    refuse (mount, request);
    errno = EINTR; /* libfuse reads the next request */
    return -1;
}

int device_attach (struct fuse_session *session, int fd)
{
    static const struct fuse_custom_io io = {.read = read_request,
                                             .writev = write_reply};

    unanswered = map_new (0);
    return fuse_session_custom_io (session, &io, fd);
}

/* The kernel ignores the reply, unless it still waits for it. */
void device_resume (mount_t *mount)
{
    saved_request_t **all = shared_list (SHARED_REQUEST);

    for (size_t i = 0; all[i]; i++)
        if (all[i]->header.opcode == FUSE_INIT) {
            track (all[i]);
            fuse_session_process_buf (
                mount->session,
                &(struct fuse_buf){.mem = &all[i]->header, .size = all[i]->header.len});
        }
    free (all);
}

static int compare_requests (const void *a, const void *b)
{
    const saved_request_t *const *x = a, *const *y = b;

    return (*x)->header.unique < (*y)->header.unique ? -1 : 1;
}

void device_repeat_requests (mount_t *mount)
{
    saved_request_t **all = shared_list (SHARED_REQUEST);
    size_t n = 0;

    while (all[n])
        n++;
    qsort (all, n, sizeof (saved_request_t *), compare_requests);
    for (size_t i = 0; i < n; i++) {
        saved_request_t copy = {0}; /* the reply frees the record */
        memcpy (&copy, all[i],
                MIN (sizeof copy, all[i]->record.words * sizeof (uint64_t)));
        if (copy.header.opcode == FUSE_INIT)
            continue;
        track (all[i]);
        if (copy.header.opcode == FUSE_SETLKW || copy.header.opcode == FUSE_IOCTL)
            fuse_session_process_buf (
                mount->session,
                &(struct fuse_buf){.mem = &copy.header, .size = copy.header.len});
        else /* it has waited for the first connection until now */
            device_reply (mount, &copy.header, EIO, NULL, 0);
    }
    dfs_set_caller (0);
    free (all);
}

static bool is_repeatable (const saved_request_t *saved)
{
    struct fuse_open_in open;

    switch (saved->header.opcode) {
    case FUSE_OPEN:
        memcpy (&open, saved->body, sizeof open);
        return !(open.flags & O_TRUNC);
    case FUSE_FLUSH: /* the handle is lost if it had changes to commit */
    case FUSE_FSYNC:
    case FUSE_FSYNCDIR:
    case FUSE_LOOKUP:
    case FUSE_GETATTR:
    case OPCODE_STATX:
    case FUSE_STATFS:
    case FUSE_READLINK:
    case FUSE_GETXATTR:
    case FUSE_LISTXATTR:
    case FUSE_READ:
    case FUSE_LSEEK:
    case FUSE_GETLK:
    case FUSE_OPENDIR:
    case FUSE_READDIR:
    case FUSE_READDIRPLUS:
        return true;
    default:
        return false;
    }
}

/* Returns true if the kernel still waits for REQUEST, and so has kept its node and its
 * handle. The reply to an interrupt has no effect, but fails for an unknown request. */
static bool is_awaited (const mount_t *mount, const struct fuse_in_header *request)
{
    const struct fuse_out_header reply = {.len = sizeof reply,
                                          .unique = request->unique | INTERRUPT_BIT};

    return write (fuse_session_fd (mount->session), &reply, sizeof reply) >= 0;
}

/* A request is repeated only once, because it may have caused the crash. */
static bool repeat (const mount_t *mount, saved_request_t *saved)
{
    if (!is_repeatable (saved) || saved->header.len > SAVED_SIZE || saved->repeated ||
        !is_awaited (mount, &saved->header))
        return false;
    saved->repeated = true;
    return early_requests_add (mount, &saved->header);
}

void device_recover_requests (const mount_t *mount)
{
    saved_request_t **all = shared_list (SHARED_REQUEST);
    saved_file_t **files = shared_list (SHARED_FILE);
    saved_handle_t **handles = shared_list (SHARED_HANDLE);

    for (size_t i = 0; all[i]; i++) {
        const struct fuse_in_header request = all[i]->header;
        if (request.opcode == FUSE_INIT)
            continue;
        if (!request.unique || !device_needs_reply (&request)) {
            shared_free (all[i]);
            continue;
        }
        /* The kernel keeps a refused page of a mapping, and considers it clean. */
        for (size_t k = 0; request.opcode == FUSE_WRITE && files[k]; k++)
            files[k]->changes += files[k]->node == request.nodeid;
        track (all[i]);
        const bool waited =
            repeat (mount, all[i]) || device_reply (mount, &request, EIO, NULL, 0);
        for (size_t k = 0; waited && handles[k]; k++)
            if (handles[k]->request == request.unique)
                shared_free (handles[k]);
    }
    free (handles);
    free (files);
    free (all);
}
