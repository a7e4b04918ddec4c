/* SPDX-License-Identifier: MPL-2.0 */
/* Large reads go past the kernel's cache unless the disk is clearly quicker through it.
 * To put a GiB into the cache, page by page, takes ten times the processor; a disk that
 * turns has more to win by what the kernel read ahead or remembers. */
#include <fcntl.h>

#include "common/io.h"
#include "common/units.h"
#include "worker/store/disk/disk.h"

#define LARGE      (256 * KIB)
#define RUN        4  /* reads that go by one way: the kernel is told of the next */
#define LEARN      32 /* reads at first go by both ways in turns */
#define LOOK_EVERY 32 /* later one run of so many goes by the other one */

static bool goes_direct (disk_t *self)
{
    uint64_t direct = atomic_load (&self->read_ns[READ_DIRECT]);
    uint64_t cached = atomic_load (&self->read_ns[READ_CACHED]);
    unsigned n = atomic_fetch_add (&self->reads, 1);

    if (n < LEARN)
        return n / RUN % 2 == 0;
    bool look = n / RUN % LOOK_EVERY == LOOK_EVERY - 1;
    return (direct < cached + cached / 4) != look;
}

/* Follows the median: on a machine with much to do single reads take any time. */
static void note_time (disk_t *self, enum read_way way, uint64_t ns, size_t len)
{
    uint64_t now = ns * MIB / len, was = atomic_load (&self->read_ns[way]);
    uint64_t step = was / 8;

    atomic_store (&self->read_ns[way], was == 0    ? now + 1
                                       : now > was ? was + step
                                                   : was - step);
}

/* The last bytes of a file that are no whole page come by the cache. */
static ssize_t read_direct (const read_fds_t *fds, uint8_t *buf, size_t len,
                            uint64_t offset, dfs_error_t *err)
{
    size_t whole = len / VOLUME_ALIGN * VOLUME_ALIGN;
    ssize_t n = io_pread_some (fds->direct, buf, whole, offset, err);

    if (n != (ssize_t)whole || whole == len)
        return n;
    ssize_t more =
        io_pread_some (fds->cached, buf + whole, len - whole, offset + whole, err);
    return more < 0 ? more : n + more;
}

ssize_t disk_read (disk_t *self, const read_fds_t *fds, void *buf, size_t len,
                   uint64_t offset, uint64_t rest, dfs_error_t *err)
{
    bool able = fds->direct >= 0 && (uintptr_t)buf % VOLUME_ALIGN == 0;
    uint64_t began = clock_mono ();

    if (len < LARGE)
        return io_pread_some (fds->cached, buf, len, offset, err);
    if (able && goes_direct (self)) {
        ssize_t n = read_direct (fds, buf, len, offset, err);
        note_time (self, READ_DIRECT, clock_mono () - began, len);
        /* Else the file system wants it otherwise, or the file ends within a page. */
        if (n != DFS_ESYS)
            return n;
    }
    if (rest) /* a stream: the next piece comes meanwhile */
        posix_fadvise (fds->cached, (off_t)(offset + len),
                       (off_t)(rest < len ? rest : len), POSIX_FADV_WILLNEED);
    ssize_t n = io_pread_some (fds->cached, buf, len, offset, err);
    if (able)
        note_time (self, READ_CACHED, clock_mono () - began, len);
    return n;
}
