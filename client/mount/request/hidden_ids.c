/* SPDX-License-Identifier: MPL-2.0 */
/* A copy uses up the newest source that matches it. A directory is finished after its
 * entries, so it finds its own source even if their times are equal. A process serves
 * one mount. */
#include "client/mount/request/hidden_ids.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/internal.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/history_reader.h"
#include "common/memory.h"
#include "common/units.h"

#define SOURCES_MAX 16384

/* A file, and the program that uses it. */
typedef struct source {
    uint32_t process, mode;
    pid_t process_group;
    uint64_t inode, size;
    int64_t mtime_ns;
    node_origin_t origin;
    TAILQ_ENTRY (source) link;
} source_t;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the next two */
static TAILQ_HEAD (source_list, source) sources = TAILQ_HEAD_INITIALIZER (sources);
static size_t n_sources;

static source_t describe (const request_t *request)
{
    dfs_attr_t attr;

    node_table_last_attr (request->mount->nodes, request->node, &attr);
    return (source_t){.process = caller_process (request->caller, 0),
                      .process_group = getpgid (request->caller),
                      .inode = request->node->inode,
                      .origin = request->node->origin,
                      .mode = attr.mode,
                      .size = S_ISDIR (attr.mode) ? 0 : attr.size,
                      .mtime_ns = attr.mtime_ns};
}

/* The caller holds the lock. */
static void forget (source_t *source)
{
    TAILQ_REMOVE (&sources, source, link);
    n_sources--;
    free (source);
}

void hidden_ids_note_source (const request_t *request)
{
    if (!mount_hides_ids (request->mount->shared) || request->mount->backup ||
        request->caller <= 0)
        return;
    source_t *source = memory_alloc (sizeof *source);
    *source = describe (request);
    pthread_mutex_lock (&lock);
    TAILQ_INSERT_HEAD (&sources, source, link);
    if (++n_sources > SOURCES_MAX)
        forget (TAILQ_LAST (&sources, source_list));
    pthread_mutex_unlock (&lock);
}

/* A compressor changes the size, and bzip2 also drops the fraction of the second. rsync
 * reads and writes in different processes. */
static bool is_copy (const source_t *copy, const source_t *source)
{
    const bool same_time = copy->mtime_ns == source->mtime_ns;

    if ((copy->mode ^ source->mode) & S_IFMT ||
        (copy->inode == source->inode && !source->origin.time_id))
        return false;
    if (copy->process == source->process)
        return same_time ||
               copy->mtime_ns == source->mtime_ns - source->mtime_ns % (int64_t)SEC;
    return same_time && copy->size == source->size &&
           copy->process_group == source->process_group;
}

/* A process that has read an entry updates it, and must not regroup it after an
 * unrelated one with the same time. The caller holds the lock. */
static bool is_updated (const source_t *copy)
{
    const source_t *source;

    TAILQ_FOREACH (source, &sources, link)
    if (source->inode == copy->inode && !source->origin.time_id &&
        source->process == copy->process)
        return true;
    return false;
}

static bool take_source (const source_t *copy, source_t *out)
{
    pthread_mutex_lock (&lock);
    source_t *source = TAILQ_FIRST (&sources);
    while (source && !is_copy (copy, source))
        source = TAILQ_NEXT (source, link);
    const bool found = source && !is_updated (copy);
    if (found) {
        *out = *source;
        forget (source);
    }
    pthread_mutex_unlock (&lock);
    return found;
}

static int find_group (request_t *request, const source_t *source, uint32_t *gid)
{
    dfs_t *dfs;
    int rc = history_reader_acquire (request, source->origin, &dfs);

    if (rc < 0)
        return rc;
    rc = at_group (dfs, (dfs_at_t){source->inode, ""}, gid, &request->err);
    history_reader_release (request, dfs);
    return rc;
}

int hidden_ids_copy_group (request_t *request, int64_t mtime_ns)
{
    mount_t *mount = request->mount;
    dfs_attr_t to = {0};
    source_t source;
    uint32_t current;

    if (!mount_hides_ids (mount->shared) || request->caller <= 0)
        return 0;
    source_t copy = describe (request);
    copy.mtime_ns = mtime_ns;
    /* The group matters only if the mode distinguishes it from others. */
    if (!take_source (&copy, &source) || !((source.mode >> 3 ^ source.mode) & S_IRWXO))
        return 0;
    int rc = find_group (request, &source, &to.gid);
    if (rc == 0 && to.gid && (rc = find_group (request, &copy, &current)) == 0) {
        request->node->group_copier = request->caller;
        if (current != to.gid)
            rc = dfs_at_setattr (mount->dfs, at_name (request->node, ""), &to,
                                 DFS_ATTR_GID, NULL, &request->err);
    }
    return rc == DFS_EPERM || rc == DFS_ESTALE || rc == DFS_EPRUNED ? 0 : rc;
}

int hidden_ids_filter (const request_t *request, const dfs_attr_t *to, int set)
{
    dfs_attr_t attr;

    if (!(set & (DFS_ATTR_UID | DFS_ATTR_GID)) ||
        !mount_hides_ids (request->mount->shared))
        return set;
    node_table_last_attr (request->mount->nodes, request->node, &attr);
    if (to->uid == getuid () && attr.uid == UINT32_MAX)
        set &= ~DFS_ATTR_UID;
    /* An administrator's copy has stored IDs, and gzip sets its group after the time.
     */
    if (to->gid == getgid () &&
        (attr.gid == UINT32_MAX ||
         (request->caller > 0 && request->node->group_copier == request->caller)))
        set &= ~DFS_ATTR_GID;
    return set;
}
