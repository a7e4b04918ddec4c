/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the size of the databases with the page cache that the broker can use. On a
 * rotating disk, each page outside the cache stops the storage thread for a seek. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "broker/state/storage_private.h"
#include "common/clock.h"
#include "common/host.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"

#define CHECK_INTERVAL (4 * SEC)

/* Returns the size of the database NAME, or 0 unless it is on a rotating disk. */
static uint64_t rotating_bytes (const char *dir, const char *name)
{
    char *path = memory_printf ("%s/%s/data.mdb", dir, name);
    struct stat st;
    const bool counts = host_disk_rotates (path) == 1 && stat (path, &st) == 0;

    free (path);
    return counts ? (uint64_t)st.st_size : 0;
}

void storage_check_cache (storage_t *self)
{
    const uint64_t now = clock_mono ();

    if (self->cache_checked_at && now - self->cache_checked_at < CHECK_INTERVAL)
        return;
    self->cache_checked_at = now;
    const uint64_t bytes = rotating_bytes (self->config.dir, "namespace") +
                           rotating_bytes (self->config.dir, "locations");
    const uint64_t cache = bytes ? host_cache_available () : UINT64_MAX;
    const bool was_short = storage_lacks_cache (self);
    /* The available memory varies, so the warning ends only with a margin. */
    const bool is_short = (was_short ? bytes + bytes / 10 : bytes) > cache;

    if (is_short && !was_short)
        log_warn ("metadata_exceeds_cache", "bytes=%" PRIu64 " cache=%" PRIu64, bytes,
                  cache);
    atomic_store (&self->lacks_cache, is_short);
}

bool storage_lacks_cache (const storage_t *self)
{
    return atomic_load (&self->lacks_cache);
}
