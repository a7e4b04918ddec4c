/* SPDX-License-Identifier: MPL-2.0 */
/* A preloaded library that simulates a failing disk for the files whose path contains
 * $BADDISK. While the file $BADDISK_SAYS exists, its two words select the fault:
 *
 * - "sync hang": syncs do not return.
 * - "omit syncs": fdatasync reports success, but does nothing.
 * - "write hang": writes do not begin.
 * - "sync EAGAIN": syncs take 1.5 seconds.
 * - "sync EBUSY": syncs take 200 ms.
 * - "read ERROR", such as EIO: reads fail, except through a memory mapping.
 * - "read hang": reads after the start of a file wait, and create $BADDISK_WAITING.
 * - "list ERROR": reading a directory fails, after $BADDISK_ENTRIES successful reads.
 * - "grow ERROR", such as EDQUOT: no file can allocate more space.
 * - "write ERROR": all writes fail, as on a full copy-on-write file system.
 * - "flush ERROR": syncs fail. With "dirflush", only those of directories do.
 * - "close ERROR": closing a file reports an error, as after a late failure on NFS.
 * - "any ERROR": reads, writes and syncs fail.
 *
 * A third word limits the fault to the paths that contain it too. io_uring bypasses
 * this library, so $BADDISK_NO_URING makes it unavailable. $BADDISK_NO_FALLOCATE
 * imitates a file system that can neither preallocate nor punch holes. */
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static int look (const char *what, const char *path)
{
    const char *part = getenv ("BADDISK"), *file = getenv ("BADDISK_SAYS");
    char text[192] = "", does[16], how[32], name[128] = "";

    if (!part || !file || !strstr (path, part))
        return 0;
    int fd = (int)syscall (SYS_openat, AT_FDCWD, file, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    long n = syscall (SYS_read, fd, text, sizeof text - 1);
    syscall (SYS_close, fd);
    if (n <= 0 || sscanf (text, "%15s %31s %127s", does, how, name) < 2 ||
        !strstr (what, does) || !strstr (path, name))
        return 0;
    for (int e = 1; e < 134; e++)
        if (strerrorname_np (e) && strcmp (strerrorname_np (e), how) == 0)
            return e;
    return -1;
}

/* Returns the fault for one of the words in WHAT on PATH: 0 for none, -1 for a hang, or
 * an errno. It preserves errno, by which the caller of readdir () tells the end of a
 * directory from an error. */
static int said (const char *what, const char *path)
{
    int was = errno, says = look (what, path);

    errno = was;
    return says;
}

static int said_of (const char *what, int fd)
{
    char link[64], path[4200];
    const char *file = getenv ("BADDISK_SAYS");
    int was = errno;
    const bool active = file && access (file, F_OK) == 0;

    errno = was;
    if (!active)
        return 0;
    snprintf (link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t n = readlink (link, path, sizeof path - 1);
    errno = was;
    if (n < 0)
        return 0;
    path[n] = 0;
    while (strstr (what, "write") && said ("write", path) < 0)
        usleep (20000);
    return said (what, path);
}

static bool fails (int error)
{
    if (error > 0)
        errno = error;
    return error > 0;
}

static void wait_for (int fd)
{
    const int fault = said_of ("sync", fd);

    if (fault > 0)
        usleep (fault == EBUSY ? 200000 : 1500000);
    while (said_of ("sync", fd) < 0)
        usleep (20000);
}

static bool sync_fails (int fd)
{
    struct stat st;
    const bool directory = fstat (fd, &st) == 0 && S_ISDIR (st.st_mode);

    return fails (said_of (directory ? "any flush dirflush" : "any flush", fd));
}

int fdatasync (int fd)
{
    if (said_of ("omit", fd))
        return 0;
    wait_for (fd);
    return sync_fails (fd) ? -1 : (int)syscall (SYS_fdatasync, fd);
}

int fsync (int fd)
{
    wait_for (fd);
    return sync_fails (fd) ? -1 : (int)syscall (SYS_fsync, fd);
}

int close (int fd)
{
    const int error = said_of ("close", fd), rc = (int)syscall (SYS_close, fd);

    return fails (error) ? -1 : rc;
}

ssize_t pread (int fd, void *buf, size_t len, off_t offset)
{
    const char *waiting = getenv ("BADDISK_WAITING");

    while (waiting && offset > 0 && said_of ("read", fd) < 0) {
        mknod (waiting, S_IFREG | 0600, 0);
        usleep (20000);
    }
    return fails (said_of ("read any", fd))
               ? -1
               : syscall (SYS_pread64, fd, buf, len, offset);
}

ssize_t read (int fd, void *buf, size_t len)
{
    return fails (said_of ("any", fd)) ? -1 : syscall (SYS_read, fd, buf, len);
}

int io_uring_queue_init (unsigned entries, void *ring, unsigned flags);
int io_uring_queue_init (unsigned entries, void *ring, unsigned flags)
{
    int (*real) (unsigned, void *, unsigned);

    *(void **)&real = dlsym (RTLD_NEXT, "io_uring_queue_init");
    return getenv ("BADDISK_NO_URING") ? -ENOSYS : real (entries, ring, flags);
}

struct dirent *readdir (DIR *dir)
{
    static struct dirent *(*real) (DIR *);
    static _Atomic long reads;
    const char *entries = getenv ("BADDISK_ENTRIES");
    const int error = said_of ("list", dirfd (dir));

    if (!real)
        *(void **)&real = dlsym (RTLD_NEXT, "readdir");
    if (error && entries && reads++ < strtol (entries, NULL, 10))
        return real (dir);
    return fails (error) ? NULL : real (dir);
}

/* With "grow", a write within the space that the file has allocated succeeds. */
static bool no_room (int fd, off_t end)
{
    struct stat st;

    if (fails (said_of ("write any", fd)))
        return true;
    return fstat (fd, &st) == 0 && st.st_blocks * 512 < end &&
           fails (said_of ("grow", fd));
}

ssize_t write (int fd, const void *buf, size_t len)
{
    const off_t offset = lseek (fd, 0, SEEK_CUR);

    return offset >= 0 && no_room (fd, offset + (off_t)len)
               ? -1
               : syscall (SYS_write, fd, buf, len);
}

ssize_t pwrite (int fd, const void *buf, size_t len, off_t offset)
{
    return no_room (fd, offset + (off_t)len)
               ? -1
               : syscall (SYS_pwrite64, fd, buf, len, offset);
}

ssize_t pwritev (int fd, const struct iovec *iov, int n, off_t offset)
{
    off_t end = offset;

    for (int i = 0; i < n; i++)
        end += (off_t)iov[i].iov_len;
    return no_room (fd, end) ? -1 : syscall (SYS_pwritev, fd, iov, n, offset, 0);
}

ssize_t writev (int fd, const struct iovec *iov, int n)
{
    return fails (said_of ("write any", fd)) ? -1 : syscall (SYS_writev, fd, iov, n);
}

int fallocate (int fd, int mode, off_t offset, off_t len)
{
    if (getenv ("BADDISK_NO_FALLOCATE")) {
        errno = EOPNOTSUPP;
        return -1;
    }
    if (!(mode & 2 /* punch */) && no_room (fd, offset + len))
        return -1;
    return (int)syscall (SYS_fallocate, fd, mode, offset, len);
}
