/* SPDX-License-Identifier: MPL-2.0 */
/* Each open file caches its size limit. Far from a quota, the files that an owner
 * writes in one directory share a reply, so that a small file needs no request of its
 * own. */
#include "client/mount/request/quota.h"

#include <sys/param.h>

#include "common/clock.h"
#include "common/map.h"
#include "common/units.h"

#define MAX_AGE       (1 * SEC)
#define REPLY_TIMEOUT (5 * SEC)  /* programs can fill the buffer during an outage */
#define OUTAGE_PAUSE  (30 * SEC) /* before a file tries again after that timeout */
#define AMPLE_SPACE   (1024 * MIB)

/* Returns the slot for the directory and owner of FILE. It contains *TAG if they have
 * had ample space in the current period of MAX_AGE. */
static atomic_ullong *ample_slot (const request_t *request, const open_file_t *file,
                                  uint64_t *tag)
{
    mount_t *mount = request->mount;
    dfs_attr_t attr;

    dfs_file_stat (file->file, &attr, NULL);
    const uint64_t key = map_hash (
        map_hash (node_table_directory (mount->nodes, file->node)) ^ attr.uid);
    *tag = key + request->started_at / MAX_AGE;
    return &mount->ample_space[key % MOUNT_AMPLE_SLOTS];
}

static void fetch_limit (request_t *request, open_file_t *file)
{
    uint64_t limit, left, tag;
    atomic_ullong *slot = ample_slot (request, file, &tag);

    request->deadline = clock_mono () + REPLY_TIMEOUT;
    const int rc = dfs_file_quota (file->file, &limit, &left, NULL);
    request->deadline = 0;
    const bool outage = rc == DFS_ECANCELED || rc == DFS_ETIMEOUT;
    file->size_limit = rc < 0 ? UINT64_MAX : limit;
    file->size_limit_until = clock_mono () + (outage ? OUTAGE_PAUSE : MAX_AGE);
    *slot = rc == 0 && left >= AMPLE_SPACE ? tag : 0;
}

static uint64_t size_after (const open_file_t *file, uint64_t offset, size_t size)
{
    const uint64_t before = dfs_file_size (file->file);

    return offset == QUOTA_APPEND ? before + size : MAX (before, offset + size);
}

int quota_check_write (request_t *request, open_file_t *file, uint64_t offset,
                       size_t size)
{
    mount_t *mount = request->mount;
    const uint64_t wanted = size_after (file, offset, size);
    uint64_t tag;

    if (request->started_at >= file->size_limit_until) {
        const uint64_t known = *ample_slot (request, file, &tag);
        if (known == tag && wanted <= AMPLE_SPACE)
            return 0;
        fetch_limit (request, file);
    }
    if (wanted <= file->size_limit)
        return 0;
    /* Another machine may have cut the file. */
    open_files_refresh (mount->open_files, file, 0, NULL);
    fetch_limit (request, file);
    return size_after (file, offset, size) <= file->size_limit ? 0 : DFS_EQUOTA;
}

void quota_forget (const request_t *request, open_file_t *file)
{
    uint64_t tag;

    file->size_limit_until = 0;
    *ample_slot (request, file, &tag) = 0;
}
