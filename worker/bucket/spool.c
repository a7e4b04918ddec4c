/* SPDX-License-Identifier: MPL-2.0 */
/* Provides the temporary files that hold objects in transit, so that memory does not
 * depend on the size of chunks. Any thread may call these functions. A file loses its
 * name before it gets any content, so a crash leaves no data behind. */
#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#include "common/units.h"
#include "worker/bucket/bucket_private.h"

#define SPOOL_BYTES (512 * MIB)
#define SPOOL_FILES 128

bool bucket_spool_reserve (bucket_t *self, spool_t *spool, uint64_t bytes)
{
    pthread_mutex_lock (&self->lock);
    bool fits = spool->files < SPOOL_FILES && spool->bytes + bytes <= SPOOL_BYTES;
    if (fits) {
        spool->files++;
        spool->bytes += bytes;
    }
    pthread_mutex_unlock (&self->lock);
    return fits;
}

bool bucket_spool_has_spare (bucket_t *self, uint64_t bytes)
{
    pthread_mutex_lock (&self->lock);
    bool spare = self->downloads.files < SPOOL_FILES / 4 &&
                 self->downloads.bytes + bytes <= SPOOL_BYTES / 2;
    pthread_mutex_unlock (&self->lock);
    return spare;
}

void bucket_spool_release (bucket_t *self, spool_t *spool, uint64_t bytes)
{
    pthread_mutex_lock (&self->lock);
    spool->files--;
    spool->bytes -= bytes;
    pthread_mutex_unlock (&self->lock);
}

int bucket_spool_open (bucket_t *self, dfs_error_t *err)
{
    char path[PATH_MAX];

    snprintf (path, sizeof path, "%s/spool-%u", self->config.dirs[0],
              self->spool_number++);
    int fd = open (path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0)
        return fail (err, DFS_EUNAVAIL, "cannot create %s: %m", path);
    unlink (path);
    return fd;
}
