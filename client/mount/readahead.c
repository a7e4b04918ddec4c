/* SPDX-License-Identifier: MPL-2.0 */
/* Sets the read-ahead of the mount's backing device in sysfs. */
#include "client/mount/readahead.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/stat.h>

#define READAHEAD_KIB "1024" /* the size of the largest request */

void readahead_init (readahead_t *self, const char *target)
{
    struct statx st;

    /* Use only the attributes that the kernel has cached, because no thread serves
     * requests yet. */
    if (statx (AT_FDCWD, target, AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT, 0, &st) != 0)
        return;
    self->major = st.stx_dev_major;
    self->minor = st.stx_dev_minor;
}

/* Without permission to write to sysfs, the kernel keeps reading in smaller pieces. */
void readahead_raise (readahead_t *self)
{
    char path[64];

    if (atomic_exchange (&self->done, true))
        return;
    snprintf (path, sizeof path, "/sys/class/bdi/%u:%u/read_ahead_kb", self->major,
              self->minor);
    FILE *file = fopen (path, "we");
    if (!file)
        return;
    fputs (READAHEAD_KIB, file);
    fclose (file);
}
