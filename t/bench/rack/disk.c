/* SPDX-License-Identifier: MPL-2.0 */
/* A model of a 7,200 rpm hard disk with a volatile write cache, served as one FUSE file
 * for a loop device.
 *
 * usage: disk hdd|fast GIB FILE     FILE is an existing empty file, which becomes the
 * mount point.
 *
 * "fast" has the cache but no delays. The data is kept in memory. Setting the extended
 * attribute user.power to "off" loses a random part of the unflushed blocks and fails
 * all requests, until it is set to "on".
 */
#define FUSE_USE_VERSION 31
#include <errno.h>
#include <fuse.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

enum { BLOCK = 4096, CACHE_BLOCKS = 8192, STREAMS = 8 };
static const double BYTES_PER_S = 160e6, READ_SEEK_S = 0.008, WRITE_SEEK_S = 0.003,
                    FLUSH_S = 0.008, CACHE_S = 0.2;

static char *platter;
static off_t size, head, stream_end[STREAMS];
static bool timed, powered = true;
static double busy_until;

/* The previous contents of the blocks that were written since the last flush, as a
 * ring. */
static struct {
    off_t offset;
    char data[BLOCK];
} undo[CACHE_BLOCKS];
static size_t unflushed;

static double now (void)
{
    struct timespec t;
    clock_gettime (CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* Queues work for the head, and waits until at most `backlog` seconds of work remain.
 */
static void occupy (double seconds, double backlog)
{
    double t = now ();
    busy_until = (busy_until > t ? busy_until : t) + seconds;
    if (timed && busy_until - backlog > t)
        usleep ((useconds_t)((busy_until - backlog - t) * 1e6));
}

static double seek_time (off_t from, off_t to, double full)
{
    double passing = (double)(to - from) / BYTES_PER_S;
    return to >= from && passing < full ? passing : full;
}

static int disk_read (const char *path, char *buf, size_t n, off_t offset,
                      struct fuse_file_info *fi)
{
    if (!powered || offset + (off_t)n > size)
        return -EIO;
    memcpy (buf, platter + offset, n);
    /* The disk reads ahead, which hides the gap between two sequential requests. */
    occupy (seek_time (head, offset, READ_SEEK_S) + (double)n / BYTES_PER_S,
            offset == head ? 0.002 : 0);
    head = offset + (off_t)n;
    return (int)n;
}

static int disk_write (const char *path, const char *buf, size_t n, off_t offset,
                       struct fuse_file_info *fi)
{
    if (!powered || offset + (off_t)n > size)
        return -EIO;
    for (off_t at = offset / BLOCK * BLOCK; at < offset + (off_t)n;
         at += BLOCK, unflushed++) {
        undo[unflushed % CACHE_BLOCKS].offset = at;
        memcpy (undo[unflushed % CACHE_BLOCKS].data, platter + at, BLOCK);
    }
    memcpy (platter + offset, buf, n);

    /* The cache sorts writes, so a write that continues a recent one needs no seek. */
    static int oldest;
    int stream = -1;
    double seek = WRITE_SEEK_S;
    for (int i = 0; i < STREAMS; i++)
        if (seek_time (stream_end[i], offset, WRITE_SEEK_S) < seek)
            seek = seek_time (stream_end[stream = i], offset, WRITE_SEEK_S);
    head = stream_end[stream >= 0 ? stream : oldest++ % STREAMS] = offset + (off_t)n;
    occupy (seek + (double)n / BYTES_PER_S, CACHE_S);
    return (int)n;
}

static int disk_flush (const char *path, int data_only, struct fuse_file_info *fi)
{
    if (!powered)
        return -EIO;
    if (unflushed)
        occupy (FLUSH_S, 0);
    unflushed = 0;
    return 0;
}

static int disk_power (const char *path, const char *name, const char *value, size_t n,
                       int flags)
{
    powered = n == 2 && !memcmp (value, "on", 2);
    for (size_t i = 0; !powered && i < unflushed && i < CACHE_BLOCKS; i++) {
        size_t slot = (unflushed - 1 - i) % CACHE_BLOCKS;
        if (random () % 2)
            memcpy (platter + undo[slot].offset, undo[slot].data, BLOCK);
    }
    unflushed = 0;
    return 0;
}

static int disk_stat (const char *path, struct stat *st, struct fuse_file_info *fi)
{
    *st = (struct stat){.st_mode = S_IFREG | 0600, .st_nlink = 1, .st_size = size};
    return 0;
}

static int disk_open (const char *path, struct fuse_file_info *fi)
{
    fi->direct_io = 1;
    return 0;
}

int main (int argc, char **argv)
{
    if (argc != 4)
        return 2;
    timed = !strcmp (argv[1], "hdd");
    size = (off_t)atoi (argv[2]) << 30;
    platter = mmap (NULL, (size_t)size, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (platter == MAP_FAILED)
        return 1;
    madvise (platter, (size_t)size, MADV_HUGEPAGE);
    srandom ((unsigned)getpid ());
    static const struct fuse_operations operations = {.getattr = disk_stat,
                                                      .open = disk_open,
                                                      .read = disk_read,
                                                      .write = disk_write,
                                                      .fsync = disk_flush,
                                                      .setxattr = disk_power};
    char *args[] = {argv[0], "-s", argv[3]};
    return fuse_main (3, args, &operations, NULL);
}
