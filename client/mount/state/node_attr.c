/* SPDX-License-Identifier: MPL-2.0 */
/* Records the attributes, pages and symlink targets that the kernel has of each node.
 */
#include "client/mount/state/node_table_private.h"

#include "common/memory.h"

enum report node_table_report_attr (node_table_t *self, node_t *node,
                                    const dfs_attr_t *attr, bool from_file)
{
    entry_t *entry = entry_of (node);
    enum report result = REPORT_OPEN;

    pthread_mutex_lock (&self->lock);
    if (from_file || !entry->open) {
        /* The kernel drops the pages itself when the size or the mtime changes. */
        bool silent_change = entry->version != attr->version &&
                             entry->size == attr->size &&
                             entry->mtime_ns == attr->mtime_ns;
        if (entry->open && silent_change)
            entry->silent_change = attr->version;
        result = entry->cached_version >= entry->silent_change ? REPORT_OK
                 : attr->size > entry->kernel_size             ? REPORT_GROWN
                                                               : REPORT_STALE_PAGES;
        entry->size = entry->kernel_size = attr->size;
        entry->version = attr->version;
        entry->mtime_ns = attr->mtime_ns;
        entry->ctime_ns = attr->ctime_ns;
        entry->mode = attr->mode;
        entry->uid = attr->uid;
        entry->gid = attr->gid;
        node->names_estimate = attr->below_files ? attr->below_files + attr->nlink : 0;
    }
    pthread_mutex_unlock (&self->lock);
    return result;
}

void node_table_note_write (node_table_t *self, node_t *node, uint64_t size)
{
    pthread_mutex_lock (&self->lock);
    if (size > entry_of (node)->kernel_size)
        entry_of (node)->kernel_size = size;
    pthread_mutex_unlock (&self->lock);
}

void node_table_note_setattr (node_table_t *self, node_t *node, uint64_t version)
{
    pthread_mutex_lock (&self->lock);
    if (entry_of (node)->version != version)
        entry_of (node)->silent_change = version;
    pthread_mutex_unlock (&self->lock);
}

void node_table_last_attr (node_table_t *self, node_t *node, dfs_attr_t *attr)
{
    const entry_t *entry = entry_of (node);

    pthread_mutex_lock (&self->lock);
    *attr = (dfs_attr_t){.inode = node->inode,
                         .size = entry->size,
                         .version = entry->version,
                         .mode = entry->mode,
                         .uid = entry->uid,
                         .gid = entry->gid,
                         .mtime_ns = entry->mtime_ns,
                         .atime_ns = entry->mtime_ns,
                         .ctime_ns = entry->ctime_ns};
    pthread_mutex_unlock (&self->lock);
}

void node_table_set_open (node_table_t *self, node_t *node, bool open,
                          uint64_t generation)
{
    pthread_mutex_lock (&self->lock);
    entry_of (node)->open = open;
    entry_of (node)->generation = generation;
    entry_of (node)->silent_change = 0;
    pthread_mutex_unlock (&self->lock);
}

bool node_table_is_cached (node_table_t *self, node_t *node, uint64_t version)
{
    pthread_mutex_lock (&self->lock);
    bool same = entry_of (node)->cached_version == version &&
                entry_of (node)->version == version;
    pthread_mutex_unlock (&self->lock);
    return same;
}

void node_table_set_cached (node_table_t *self, node_t *node, uint64_t version)
{
    pthread_mutex_lock (&self->lock);
    if (version == 0 || version > entry_of (node)->cached_version)
        entry_of (node)->cached_version = version;
    pthread_mutex_unlock (&self->lock);
}

const char *node_table_symlink_target (node_table_t *self, node_t *node,
                                       const char *target)
{
    entry_t *entry = entry_of (node);

    pthread_mutex_lock (&self->lock);
    if (target && !entry->target)
        entry->target = memory_strdup (target);
    target = entry->target;
    pthread_mutex_unlock (&self->lock);
    return target;
}
