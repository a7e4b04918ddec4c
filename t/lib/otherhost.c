/* SPDX-License-Identifier: MPL-2.0 */
/* Preloaded: a file below the directory $OTHERHOST replaces the file of /proc or /sys
 * with the same path, if the process opens that file with fopen (). */
#include <dlfcn.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

FILE *fopen (const char *path, const char *mode)
{
    FILE *(*real) (const char *, const char *);
    const char *root = getenv ("OTHERHOST");
    char other[PATH_MAX];

    *(void **)&real = dlsym (RTLD_NEXT, "fopen");
    if (!root || (strncmp (path, "/proc/", 6) != 0 && strncmp (path, "/sys/", 5) != 0))
        return real (path, mode);
    snprintf (other, sizeof other, "%s%s", root, path);
    return real (access (other, F_OK) == 0 ? other : path, mode);
}
