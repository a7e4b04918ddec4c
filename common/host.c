/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the files of /proc and /sys, for both versions of cgroups. */
#include "common/host.h"

#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <linux/btrfs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define UNKNOWN UINT64_MAX

/* Returns the number after KEY in the first line of PATH that starts with KEY. */
static uint64_t read_number (const char *path, const char *key)
{
    FILE *file = fopen (path, "re");
    uint64_t number = UNKNOWN;
    char line[256], *end;

    if (!file)
        return UNKNOWN;
    while (fgets (line, sizeof line, file)) {
        if (strncmp (line, key, strlen (key)) != 0)
            continue;
        number = strtoull (line + strlen (key), &end, 10);
        if (end == line + strlen (key)) /* such as "max" */
            number = UNKNOWN;
        break;
    }
    fclose (file);
    return number;
}

/* Each subvolume has an anonymous device number, so the device comes from sysfs. */
static dev_t btrfs_device (int fd)
{
    struct btrfs_ioctl_fs_info_args info = {0};
    char pattern[96] = "/sys/fs/btrfs/";
    unsigned high = 0, low = 0;
    glob_t found = {0};

    if (ioctl (fd, BTRFS_IOC_FS_INFO, &info) < 0)
        return 0;
    for (size_t i = 0; i < sizeof info.fsid; i++)
        sprintf (strchr (pattern, 0), "%s%02x",
                 i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "", info.fsid[i]);
    strcat (pattern, "/devices/*/uevent");
    if (glob (pattern, 0, NULL, &found) == 0) {
        high = (unsigned)read_number (found.gl_pathv[0], "MAJOR=");
        low = (unsigned)read_number (found.gl_pathv[0], "MINOR=");
    }
    globfree (&found);
    return high == UINT_MAX || low == UINT_MAX ? 0 : makedev (high, low);
}

dev_t host_block_device (const char *path)
{
    struct stat st;

    if (stat (path, &st) < 0)
        return 0;
    if (major (st.st_dev) != 0)
        return st.st_dev;
    const int fd = open (path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return 0;
    const dev_t device = btrfs_device (fd);
    close (fd);
    return device;
}

int host_disk_rotates (const char *path)
{
    /* A partition has no queue of its own, but its parent has one. */
    static const char *const queues[] = {"queue", "../queue"};
    const dev_t device = host_block_device (path);

    for (size_t i = 0; i < sizeof queues / sizeof queues[0]; i++) {
        char name[96];

        snprintf (name, sizeof name, "/sys/dev/block/%u:%u/%s/rotational",
                  major (device), minor (device), queues[i]);
        const uint64_t flag = read_number (name, "");
        if (flag <= 1)
            return (int)flag;
    }
    return -1;
}

static uint64_t smaller (uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Returns the lowest limit in the file NAME of GROUP and of its ancestors. */
static uint64_t lowest_limit (const char *mount, const char *group, const char *name)
{
    uint64_t limit = UNKNOWN;
    char path[PATH_MAX];

    for (const char *end = strchr (group, 0); end;
         end = memrchr (group, '/', (size_t)(end - group))) {
        snprintf (path, sizeof path, "%s%.*s/%s", mount, (int)(end - group), group,
                  name);
        limit = smaller (limit, read_number (path, ""));
    }
    return limit;
}

static uint64_t cgroup_limit (void)
{
    FILE *file = fopen ("/proc/self/cgroup", "re");
    uint64_t limit = UNKNOWN;
    char line[1024];

    if (!file)
        return UNKNOWN;
    while (fgets (line, sizeof line, file)) {
        line[strcspn (line, "\n")] = 0;
        const char *v1 = strstr (line, ":memory:");

        if (v1)
            limit = smaller (limit, lowest_limit ("/sys/fs/cgroup/memory",
                                                  v1 + strlen (":memory:"),
                                                  "memory.limit_in_bytes"));
        if (strncmp (line, "0::", 3) != 0)
            continue;
        limit =
            smaller (limit, lowest_limit ("/sys/fs/cgroup", line + 3, "memory.max"));
        limit =
            smaller (limit, lowest_limit ("/sys/fs/cgroup", line + 3, "memory.high"));
    }
    fclose (file);
    return limit;
}

uint64_t host_cache_available (void)
{
    const uint64_t host_kib = read_number ("/proc/meminfo", "MemAvailable:");
    const uint64_t own_kib = read_number ("/proc/self/status", "RssAnon:");
    uint64_t limit = cgroup_limit ();

    if (limit != UNKNOWN && own_kib != UNKNOWN)
        limit -= smaller (limit, own_kib * 1024);
    return host_kib == UNKNOWN ? limit : smaller (limit, host_kib * 1024);
}
