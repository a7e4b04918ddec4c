/* SPDX-License-Identifier: MPL-2.0 */
/* Divides a file into windows. The end of one window releases the window before it. */
#include "common/page_cache.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/uio.h>

#include "common/io.h"
#include "common/units.h"

#define WINDOW (2 * MIB)
#define STRIDE (64 * KIB)
#define WRITE_AND_WAIT                                                                 \
    (SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER)

static void release (int fd, uint64_t window)
{
    posix_fadvise (fd, (off_t)(window * WINDOW), WINDOW, POSIX_FADV_DONTNEED);
}

int page_cache_written (int fd, uint64_t from, uint64_t to, dfs_error_t *err)
{
    for (uint64_t window = from / WINDOW; window < to / WINDOW; window++) {
        io_writeback (fd, window * WINDOW, WINDOW);
        if (window == 0)
            continue;
        const off_t previous = (off_t)((window - 1) * WINDOW);
        /* Pipes and some sandboxes lack the call. */
        if (sync_file_range (fd, previous, WINDOW, WRITE_AND_WAIT) < 0 &&
            errno != ESPIPE && errno != EINVAL && errno != ENOSYS && errno != EPERM)
            return fail_errno (err, "write");
        release (fd, window - 1);
    }
    return DFS_OK;
}

void page_cache_read (int fd, uint64_t from, uint64_t to)
{
    for (uint64_t window = from / WINDOW; window < to / WINDOW; window++)
        if (window > 0)
            release (fd, window - 1);
}

/* mincore would be exact, but the system call filter of the services forbids it. */
bool page_cache_lacks (int fd, uint64_t from, uint64_t to)
{
    char byte;
    const struct iovec sample = {&byte, 1};

    for (uint64_t back = 1; back <= to - from; back += STRIDE)
        if (preadv2 (fd, &sample, 1, (off_t)(to - back), RWF_NOWAIT) < 0)
            return errno == EAGAIN;
    return false;
}
