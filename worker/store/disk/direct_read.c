/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses between direct and cached I/O for each large read. Direct I/O is the default,
 * because filling the page cache takes ten times as much CPU time. Reads use the cache
 * only if that is clearly faster, as on a rotating disk that gains from read-ahead and
 * cached pages. Any thread may read, and the timing statistics need no lock. */
#include <fcntl.h>

#include "common/io.h"
#include "common/units.h"
#include "worker/store/disk/disk.h"

#define LARGE          (256 * KIB)
#define RUN            4 /* consecutive reads in one mode, so that read-ahead can work */
#define LEARNING_READS 32 /* initial reads, whose runs alternate between the modes */
#define PROBE_EVERY    32 /* later, one run in this many uses the other mode */
#define REGION         MIB /* a hard disk reads this much in about the time of a seek */
#define NEAR           2   /* in regions */

/* Files that were written together lie together, and are often read together. Reads
 * that are scattered over a disk are hardly ever near each other, and pay nothing. */
void disk_read_ahead (disk_t *self, int fd, uint64_t offset, uint64_t len)
{
    const size_t n = sizeof self->regions / sizeof *self->regions;
    const uint64_t region = ((uint64_t)fd + 1) << 32 | offset / REGION;
    bool near = false, known = false;

    if (len >= LARGE || self->disk_class != DISK_HDD)
        return;
    for (size_t i = 0; i < n; i++) {
        const uint64_t recent = atomic_load (&self->regions[i]);

        near |= recent + NEAR >= region && recent <= region + NEAR;
        known |= recent == region;
    }
    if (!known)
        atomic_store (&self->regions[atomic_fetch_add (&self->n_regions, 1) % n],
                      region);
    if (near)
        posix_fadvise (fd, (off_t)(offset / REGION * REGION), REGION,
                       POSIX_FADV_WILLNEED);
}

static bool choose_direct (disk_t *self)
{
    uint64_t direct = atomic_load (&self->read_ns[READ_DIRECT]);
    uint64_t cached = atomic_load (&self->read_ns[READ_CACHED]);
    unsigned n = atomic_fetch_add (&self->reads, 1);

    if (n < LEARNING_READS)
        return n / RUN % 2 == 0;
    bool probe = n / RUN % PROBE_EVERY == PROBE_EVERY - 1;
    return (direct < cached + cached / 4) != probe;
}

/* Tracks the median time per MiB, because single reads on a busy machine can take
 * arbitrarily long. */
static void record_time (disk_t *self, enum read_way mode, uint64_t ns, size_t len)
{
    uint64_t now = ns * MIB / len, was = atomic_load (&self->read_ns[mode]);
    uint64_t step = was / 8;

    atomic_store (&self->read_ns[mode], was == 0    ? now + 1
                                        : now > was ? was + step
                                                    : was - step);
}

/* Reads whole pages directly, and a final partial page through the cache. */
static ssize_t read_direct (const read_fds_t *fds, uint8_t *buf, size_t len,
                            uint64_t offset, dfs_error_t *err)
{
    size_t aligned = len / VOLUME_ALIGN * VOLUME_ALIGN;
    ssize_t n = io_pread_some (fds->direct, buf, aligned, offset, err);

    if (n != (ssize_t)aligned || aligned == len)
        return n;
    ssize_t more = io_pread_some (fds->cached, buf + aligned, len - aligned,
                                  offset + aligned, err);
    return more < 0 ? more : n + more;
}

ssize_t disk_read (disk_t *self, const read_fds_t *fds, void *buf, size_t len,
                   uint64_t offset, uint64_t rest, dfs_error_t *err)
{
    bool can_direct = fds->direct >= 0 && (uintptr_t)buf % VOLUME_ALIGN == 0;
    uint64_t began = clock_mono ();

    if (len < LARGE)
        return io_pread_some (fds->cached, buf, len, offset, err);
    if (can_direct && choose_direct (self)) {
        ssize_t n = read_direct (fds, buf, len, offset, err);
        record_time (self, READ_DIRECT, clock_mono () - began, len);
        /* DFS_ESYS means that the file system needs another alignment, or that the file
         * ends within a page. The read is then repeated through the cache. */
        if (n != DFS_ESYS)
            return n;
    }
    if (rest) /* prefetch the next part of a sequential read */
        posix_fadvise (fds->cached, (off_t)(offset + len),
                       (off_t)(rest < len ? rest : len), POSIX_FADV_WILLNEED);
    ssize_t n = io_pread_some (fds->cached, buf, len, offset, err);
    if (can_direct)
        record_time (self, READ_CACHED, clock_mono () - began, len);
    return n;
}
