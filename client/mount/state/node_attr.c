/* SPDX-License-Identifier: MPL-2.0 */
/* Records the attributes, pages and symlink targets that the kernel has of each node.
 */
#include "client/mount/state/node_table_private.h"

#include <sys/param.h>
#include <sys/stat.h>

#include "client/lib/dfs_fs.h"
#include "common/clock.h"
#include "common/memory.h"

#define KEEP_MIN (1 * MIB) /* fewer pages are cheap to fetch again */
/* A request for uncached attributes takes as long as the transfer of so many bytes. */
#define OPEN_COST   (2 * KIB)
#define CLOSED_COST (64 * KIB)

static bool keeps_pages (const entry_t *entry)
{
    return !entry->node.pages_suspect &&
           MIN (entry->node.read_bytes, entry->size) >= KEEP_MIN &&
           (!entry->open || dfs_file_own_version (entry->open));
}

/* Returns true if the kernel should not store ATTR, which then differs from its own
 * attributes only in the times. The kernel may ignore any reply, so this is never known
 * again after one other change. */
static bool should_hide (entry_t *entry, const dfs_attr_t *attr)
{
    const uint64_t cost = entry->open ? OPEN_COST : CLOSED_COST;

    if (!entry->version)
        entry->own_version = attr->version;
    else if ((!entry->open && attr->version != entry->own_version) ||
             attr->mode != entry->mode || attr->uid != entry->uid ||
             attr->gid != entry->gid || attr->nlink != 1)
        entry->node.pages_suspect = true;
    const bool hide = keeps_pages (entry) && attr->size == entry->kernel_size &&
                      entry->credit >= cost;
    entry->credit = hide ? entry->credit - cost : 0;
    entry->hid_mtime |= hide;
    return hide;
}

enum report node_table_report_attr (node_table_t *self, node_t *node,
                                    const dfs_attr_t *attr, bool from_file)
{
    entry_t *entry = entry_of (node);
    enum report result = REPORT_OPEN;

    pthread_mutex_lock (&self->lock);
    entry->reported_at = clock_mono ();
    TAILQ_REMOVE (&self->reported, entry, link);
    TAILQ_INSERT_HEAD (&self->reported, entry, link);
    if (from_file || !entry->open) {
        const bool hide = should_hide (entry, attr);
        /* The kernel drops the pages itself when the size or the mtime changes. */
        bool silent_change =
            entry->version != attr->version &&
            ((entry->hid_mtime && entry->kernel_size == attr->size) ||
             (entry->size == attr->size && entry->mtime_ns == attr->mtime_ns));
        if (entry->open && silent_change)
            entry->silent_change = attr->version;
        result = entry->cached_version >= entry->silent_change ? REPORT_OK
                 : attr->size > entry->kernel_size             ? REPORT_GROWN
                                                               : REPORT_STALE_PAGES;
        if (keeps_pages (entry))
            result = hide ? REPORT_OWN_WRITE : REPORT_OK;
        if (entry->open && (entry->mode != attr->mode || entry->uid != attr->uid ||
                            entry->gid != attr->gid))
            node->mode_changed = true;
        if (!entry->version || attr->size < entry->least_size)
            entry->least_size = attr->size;
        entry->size = entry->kernel_size = attr->size;
        entry->version = attr->version;
        entry->mtime_ns = attr->mtime_ns;
        entry->ctime_ns = attr->ctime_ns;
        entry->mode = attr->mode;
        entry->uid = attr->uid;
        entry->gid = attr->gid;
        node_records_save (entry);
        node->names_estimate = attr->below_files ? attr->below_files + attr->nlink : 0;
    }
    pthread_mutex_unlock (&self->lock);
    return result;
}

cached_node_t *node_table_cached (node_table_t *self, size_t *n)
{
    const uint64_t now = clock_mono ();
    cached_node_t *list = NULL;
    size_t cap = 0;

    *n = 0;
    pthread_mutex_lock (&self->lock);
    for (entry_t *entry = TAILQ_FIRST (&self->reported);
         entry && entry->reported_at + self->cache_ns + WALK_SLACK > now;
         entry = TAILQ_NEXT (entry, link)) {
        if (entry->node.origin.time_id)
            continue;
        entry->refs++;
        ARRAY_GROW (list, cap, *n);
        list[(*n)++] =
            (cached_node_t){.node = &entry->node,
                            .parent = entry->parent,
                            .name = entry->name ? memory_strdup (entry->name) : NULL,
                            .generation = entry->open ? entry->generation : UINT64_MAX,
                            .directory = S_ISDIR (entry->mode)};
    }
    pthread_mutex_unlock (&self->lock);
    return list;
}

uint64_t node_table_least_size (node_table_t *self, node_t *node)
{
    pthread_mutex_lock (&self->lock);
    const uint64_t size = entry_of (node)->least_size;
    pthread_mutex_unlock (&self->lock);
    return size;
}

void node_table_note_truncate (node_table_t *self, node_t *node, uint64_t size)
{
    pthread_mutex_lock (&self->lock);
    entry_of (node)->least_size = MIN (entry_of (node)->least_size, size);
    pthread_mutex_unlock (&self->lock);
}

void node_table_note_write (node_table_t *self, node_t *node, uint64_t size)
{
    pthread_mutex_lock (&self->lock);
    if (size > entry_of (node)->kernel_size)
        entry_of (node)->kernel_size = size;
    entry_of (node)->least_size = MAX (entry_of (node)->least_size, size);
    entry_of (node)->credit = MIN (node->read_bytes, entry_of (node)->kernel_size);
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

void node_table_set_open (node_table_t *self, node_t *node, const dfs_file_t *file,
                          uint64_t generation)
{
    entry_t *entry = entry_of (node);

    pthread_mutex_lock (&self->lock);
    if (!file)
        entry->own_version = dfs_file_own_version (entry->open);
    else if (dfs_file_own_version (file) != entry->own_version)
        node->pages_suspect = true;
    node->mode_changed = false;
    entry->open = file;
    entry->generation = generation;
    entry->silent_change = 0;
    pthread_mutex_unlock (&self->lock);
}

bool node_table_keeps_pages (node_table_t *self, node_t *node)
{
    pthread_mutex_lock (&self->lock);
    const bool keeps = keeps_pages (entry_of (node));
    pthread_mutex_unlock (&self->lock);
    return keeps;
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
