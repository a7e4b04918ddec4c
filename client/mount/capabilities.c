/* SPDX-License-Identifier: MPL-2.0 */
/* Each comment in the list states the effect of its flag in fs/fuse of Linux. Read that
 * code before you add a flag. These flags must stay off:
 *
 * - FUSE_ASYNC_DIO sends the pieces of a direct write in parallel, which reorders an
 *   append. No fsync follows an asynchronous write with O_DSYNC.
 * - FUSE_WRITEBACK_CACHE makes the kernel trust its cached size, although other
 *   machines write too. */
#include "client/mount/capabilities.h"

#ifndef FUSE_DIRECT_IO_ALLOW_MMAP /* from Linux 6.6 on */
#define FUSE_DIRECT_IO_ALLOW_MMAP (1ULL << 36)
#endif

static const uint64_t wanted =
    FUSE_INIT_EXT |            /* the kernel reads the upper 32 flags too */
    FUSE_ASYNC_READ |          /* read-ahead requests run in parallel, in any order */
    FUSE_BIG_WRITES |          /* a write request can have more than one page */
    FUSE_MAX_PAGES |           /* a request can have as many pages as max_write needs */
    FUSE_POSIX_LOCKS |         /* fcntl locks reach the mount, instead of being local */
    FUSE_FLOCK_LOCKS |         /* flock locks do so too, and end with the release */
    FUSE_ATOMIC_O_TRUNC |      /* the open carries O_TRUNC, and no setattr follows */
    FUSE_EXPORT_SUPPORT |      /* "." and ".." are looked up, also in forgotten nodes */
    FUSE_POSIX_ACL |           /* the kernel enforces ACLs, and caches them */
    FUSE_DONT_MASK |           /* the brokers apply a default ACL or else the umask */
    FUSE_AUTO_INVAL_DATA |     /* a read checks the mtime, and drops outdated pages */
    FUSE_DO_READDIRPLUS |      /* a listing has attributes, and references its nodes */
    FUSE_READDIRPLUS_AUTO |    /* after its first reply, only if programs use them */
    FUSE_PARALLEL_DIROPS |     /* no lookup waits in the kernel, where signals fail */
    FUSE_HANDLE_KILLPRIV_V2 |  /* the mount clears set-ID bits (request/setid.h) */
    FUSE_DIRECT_IO_ALLOW_MMAP; /* a handle with direct_io allows MAP_SHARED */

uint64_t capabilities_choose (const mount_t *mount, const struct fuse_init_in *offer,
                              struct fuse_init_out *reply)
{
    uint64_t flags = offer->flags;

    if (flags & FUSE_INIT_EXT)
        flags |= (uint64_t)offer->flags2 << 32;
    flags &= wanted;
    /* A backup reads every file, and needs the attributes of every listed name. */
    if (mount->backup)
        flags &= ~(uint64_t)(FUSE_POSIX_ACL | FUSE_READDIRPLUS_AUTO);
    reply->flags = (uint32_t)flags;
    reply->flags2 = (uint32_t)(flags >> 32);
    return flags;
}

void capabilities_record (mount_t *mount, uint64_t flags)
{
    mount->syncs_direct = flags != 0;
    mount->maps_direct = flags & FUSE_DIRECT_IO_ALLOW_MMAP;
}
