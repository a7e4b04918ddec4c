/* SPDX-License-Identifier: MPL-2.0 */
/* The arguments of FUSE_STATX begin with those of FUSE_GETATTR. */
#include "client/mount/request/statx.h"

#include <linux/fuse.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/units.h"

/* The headers before Linux 6.6 lack the opcode and the reply. */
typedef struct reply {
    struct fuse_out_header header;
    uint64_t valid;
    uint32_t valid_nsec, unused[5];
    struct statx st;
} reply_t;

static _Thread_local uint64_t pending; /* the ID of the request, or 0 */
static _Thread_local uint64_t born_ns;

void statx_convert_request (void *request)
{
    struct fuse_in_header *header = request;

    pending = born_ns = 0;
    if (header->opcode == OPCODE_STATX) {
        header->opcode = FUSE_GETATTR;
        pending = header->unique;
    }
}

bool statx_is_pending (void)
{
    return pending != 0;
}

void statx_set_birth_time (int64_t ns)
{
    born_ns = ns > 0 ? (uint64_t)ns : 0;
}

static struct statx_timestamp timestamp (uint64_t second, uint32_t ns)
{
    return (struct statx_timestamp){.tv_sec = (int64_t)second, .tv_nsec = ns};
}

static struct statx convert (const struct fuse_attr *attr)
{
    return (struct statx){.stx_mask = STATX_BASIC_STATS | (born_ns ? STATX_BTIME : 0),
                          .stx_blksize = attr->blksize,
                          .stx_nlink = attr->nlink,
                          .stx_uid = attr->uid,
                          .stx_gid = attr->gid,
                          .stx_mode = (uint16_t)attr->mode,
                          .stx_ino = attr->ino,
                          .stx_size = attr->size,
                          .stx_blocks = attr->blocks,
                          .stx_atime = timestamp (attr->atime, attr->atimensec),
                          .stx_btime =
                              timestamp (born_ns / SEC, (uint32_t)(born_ns % SEC)),
                          .stx_ctime = timestamp (attr->ctime, attr->ctimensec),
                          .stx_mtime = timestamp (attr->mtime, attr->mtimensec),
                          .stx_rdev_major = major (attr->rdev),
                          .stx_rdev_minor = minor (attr->rdev)};
}

ssize_t statx_write_reply (int fd, const struct iovec *parts, int n)
{
    const struct fuse_out_header *header = parts[0].iov_base;

    if (!pending || header->unique != pending || header->error)
        return writev (fd, parts, n);
    const struct fuse_attr_out *out = parts[1].iov_base;
    const reply_t reply = {.header = {.len = sizeof reply, .unique = pending},
                           .valid = out->attr_valid,
                           .valid_nsec = out->attr_valid_nsec,
                           .st = convert (&out->attr)};
    return write (fd, &reply, sizeof reply);
}
