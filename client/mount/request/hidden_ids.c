/* SPDX-License-Identifier: MPL-2.0 */
/* A copy uses up the source that matches it best. Many entries can have the same time,
 * so their paths decide. A process serves one mount. */
#include "client/mount/request/hidden_ids.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/internal.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/history_reader.h"
#include "common/memory.h"
#include "common/units.h"

#define SOURCES_MAX 16384
#define TEMP_SUFFIX (sizeof ".XXXXXX" - 1) /* rsync writes NAME as .NAME.XXXXXX */

/* A file, and the program that uses it. */
typedef struct source {
    uint32_t process, mode;
    pid_t process_group;
    uint64_t inode, size;
    int64_t mtime_ns;
    node_origin_t origin;
    size_t path_len;
    char tail[128]; /* the end of the path, without the leading dot of the name */
    TAILQ_ENTRY (source) link;
} source_t;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the next two */
static TAILQ_HEAD (source_list, source) sources = TAILQ_HEAD_INITIALIZER (sources);
static size_t n_sources;

/* Returns the process of the caller, or 0 if the mount does not follow its copies. */
static uint32_t process_of (const request_t *request)
{
    return mount_hides_ids (request->mount->shared) && !request->mount->backup
               ? caller_process (request->caller, 0)
               : 0;
}

static void set_path (const request_t *request, bool is_temporary, source_t *self)
{
    char *path = node_table_path (request->mount->nodes, request->node, "");
    char *slash = path ? strrchr (path, '/') : NULL;

    if (slash && slash[1] == '.') {
        memmove (slash + 1, slash + 2, strlen (slash + 1));
        char *suffix = strrchr (slash, '.');
        if (is_temporary && suffix && strlen (suffix) == TEMP_SUFFIX)
            *suffix = 0;
    }
    if (slash) {
        const size_t len = self->path_len = strlen (path);
        snprintf (self->tail, sizeof self->tail, "%s",
                  path + (len < sizeof self->tail ? 0 : len + 1 - sizeof self->tail));
    }
    free (path);
}

static source_t describe (const request_t *request, uint32_t process, bool is_copy)
{
    dfs_attr_t attr;

    node_table_last_attr (request->mount->nodes, request->node, &attr);
    source_t self = {.process = process,
                     .process_group = getpgid (request->caller),
                     .inode = request->node->inode,
                     .origin = request->node->origin,
                     .mode = attr.mode,
                     .size = S_ISDIR (attr.mode) ? 0 : attr.size,
                     .mtime_ns = attr.mtime_ns};
    set_path (request, is_copy && S_ISREG (attr.mode), &self);
    return self;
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
    const uint32_t process = process_of (request);

    if (!process)
        return;
    source_t *source = memory_alloc (sizeof *source);
    *source = describe (request, process, false);
    if (S_ISDIR (source->mode) && request->node->time_setter == process) {
        free (source); /* the process sets the times of a tree */
        return;
    }
    pthread_mutex_lock (&lock);
    TAILQ_INSERT_HEAD (&sources, source, link);
    if (++n_sources > SOURCES_MAX)
        forget (TAILQ_LAST (&sources, source_list));
    pthread_mutex_unlock (&lock);
}

void hidden_ids_note_new (const request_t *request, node_t *node)
{
    node->writer = process_of (request);
}

/* A compressor changes the size, and bzip2 also drops the fraction of the second. rsync
 * reads and writes in different processes. MODE_BITS must be equal. */
static bool is_copy (const source_t *copy, const source_t *source, uint32_t mode_bits)
{
    const bool same_time = copy->mtime_ns == source->mtime_ns;

    if ((copy->mode ^ source->mode) & mode_bits ||
        (copy->inode == source->inode && !source->origin.time_id))
        return false;
    if (copy->process == source->process)
        return same_time ||
               copy->mtime_ns == source->mtime_ns - source->mtime_ns % (int64_t)SEC;
    return same_time && copy->size == source->size &&
           copy->process_group == source->process_group;
}

/* Prefers the source whose path ends with the most names of the copy. Among the rest,
 * the newest source of the copy's own process wins, and then the top of a tree. */
static int64_t rank (const source_t *copy, const source_t *source)
{
    size_t i = strlen (copy->tail), k = strlen (source->tail);
    int64_t names = 0;

    while (i > 0 && k > 0 && copy->tail[--i] == source->tail[--k])
        names += copy->tail[i] == '/';
    return names * UINT32_MAX -
           (copy->process == source->process ? 0 : (int64_t)source->path_len + 1);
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

static bool take_source (const source_t *copy, uint32_t mode_bits, source_t *out)
{
    source_t *source, *best = NULL;

    pthread_mutex_lock (&lock);
    TAILQ_FOREACH (source, &sources, link)
    if (is_copy (copy, source, mode_bits) &&
        (!best || rank (copy, source) > rank (copy, best)) &&
        getpgid ((pid_t)source->process) >= 0) /* the reader is still running */
        best = source;
    const bool found = best && (mode_bits != S_IFMT || !is_updated (copy));
    if (found) {
        *out = *best;
        forget (best);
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

static int copy_group (request_t *request, const source_t *copy, uint32_t mode_bits)
{
    dfs_attr_t to = {0};
    source_t source;
    uint32_t current;

    if (!take_source (copy, mode_bits, &source))
        return 0;
    request->node->writer = 0; /* rsync sets the time of a directory twice */
    /* The group matters only if the mode distinguishes it from others. */
    if (!((source.mode >> 3 ^ source.mode) & S_IRWXO))
        return 0;
    int rc = find_group (request, &source, &to.gid);
    if (rc == 0 && to.gid && (rc = find_group (request, copy, &current)) == 0) {
        request->node->group_copier = request->caller;
        if (current != to.gid)
            rc = dfs_at_setattr (request->mount->dfs, at_name (request->node, ""), &to,
                                 DFS_ATTR_GID, NULL, &request->err);
    }
    return rc == DFS_EPERM || rc == DFS_ESTALE || rc == DFS_EPRUNED ? 0 : rc;
}

int hidden_ids_set_time (request_t *request, int64_t mtime_ns)
{
    const uint32_t process = process_of (request);
    const bool is_new = process && request->node->writer == process;

    request->node->time_setter = is_new ? 0 : process;
    if (!is_new)
        return 0;
    source_t copy = describe (request, process, true);
    copy.mtime_ns = mtime_ns;
    return copy_group (request, &copy, S_IFMT);
}

int hidden_ids_set_mode (request_t *request, uint32_t mode)
{
    const uint32_t process = request->node->time_setter;

    if (!process || process != process_of (request))
        return 0;
    source_t copy = describe (request, process, true);
    if (!((copy.mode ^ mode) & ACCESSPERMS))
        return 0;
    copy.mode = (copy.mode & S_IFMT) | (mode & ACCESSPERMS);
    return copy_group (request, &copy, S_IFMT | ACCESSPERMS);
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
